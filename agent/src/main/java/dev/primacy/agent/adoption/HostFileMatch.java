package dev.primacy.agent.adoption;

import dev.primacy.os.DurableFiles;
import dev.primacy.os.linux.RunningProcesses;
import dev.primacy.postgres.config.HostOwnedFiles;
import dev.primacy.postgres.datadir.LocalServerSettings;
import dev.primacy.postgres.datadir.TestedVersions;
import dev.primacy.postgres.process.Postmaster;
import java.io.IOException;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Compares the host's file with the running server. The agent's next start must give the same
 * server.
 */
record HostFileMatch(LocalServerSettings config, AdoptionPlan plan) {

  /** Checks what needs no session. Returns whether a login is worth trying. */
  boolean checkProcess(Optional<Postmaster> running) throws IOException {
    var untested = TestedVersions.checkHost(config.dataDir(), config.binDir());
    if (untested.isPresent()) {
      plan.addObstacle(untested.get().cause(), untested.get().remedy());
      return false;
    }
    if (running.isEmpty()) {
      return false; // the managers report a stopped server
    }
    if (running.get().isWarmStandby()) {
      plan.addObstacle(
          "this standby runs with hot_standby = off, so its agent cannot ask it anything",
          "set hot_standby = on, and restart this standby");
      return false;
    }
    Path program = RunningProcesses.readExecutable(running.get().pid());
    Path own = config.binaryPath("postgres");
    if (Files.notExists(own)
        || !isSame(DurableFiles.parentOf(own.toRealPath()), DurableFiles.parentOf(program))) {
      addMismatchObstacle("runs from", DurableFiles.parentOf(program), "bin_dir", config.binDir());
    }
    List<String> lines = Files.readAllLines(config.dataDir().resolve("postmaster.pid"));
    if (!running.get().acceptsSessions()) {
      plan.addObstacle(
          "PostgreSQL is " + running.get().status(), "wait until it accepts connections");
    } else if (!lines.get(3).equals(Integer.toString(config.listen().port()))) {
      addMismatchObstacle("has the port", lines.get(3), "listen", config.listen().port());
    } else if (lines.get(4).isBlank()) {
      plan.addObstacle(
          "PostgreSQL has no Unix socket, which its agent needs",
          "set unix_socket_directories, and restart PostgreSQL");
    } else if (Files.notExists(config.socketPath())) {
      addMismatchObstacle(
          "has its socket in",
          config.dataDir().resolve(lines.get(4)).normalize(),
          "admin.socket",
          config.admin().socketDir());
    } else {
      return true;
    }
    return false;
  }

  /** Returns whether the agent would edit the files that the server reads. */
  boolean checkPaths(ExistingSettings settings) throws IOException {
    boolean same = checkPath(settings, "config_file", config.configFile(), "postgresql.conf");
    same &= checkPath(settings, "hba_file", config.hbaFile(), "pg_hba.conf");
    if (!isSame(Path.of(settings.getValue("data_directory")), config.dataDir())) {
      addMismatchObstacle(
          "at the agent's socket has its data in",
          settings.getValue("data_directory"),
          "data_dir",
          config.dataDir());
      return false;
    }
    checkWritable(config.directory().autoConfFile());
    if (!config.ident().isEmpty()) {
      checkWritable(Path.of(settings.getValue("ident_file")));
    }
    return same;
  }

  private boolean checkPath(ExistingSettings settings, String key, Path own, String usualName)
      throws IOException {
    Path real = Path.of(settings.getValue(key));
    if (!isSame(real, own)) {
      addMismatchObstacle("reads", real, key, own);
      return false;
    }
    Path usual = config.dataDir().resolve(usualName);
    if (own.startsWith(config.dataDir()) && !own.equals(usual)) {
      plan.addObstacle(
          "%s is in the data directory, where a clone expects %s".formatted(own, usual),
          "move it there, leave a link in its old place, and remove agent.postgres." + key);
    }
    checkWritable(own);
    return true;
  }

  /** A file is replaced as a whole, so that a crash never leaves half of it. */
  private void checkWritable(Path file) throws IOException {
    if (Files.notExists(file)) {
      return;
    }
    Path real = file.toRealPath();
    String user = Files.getOwner(config.dataDir()).getName();
    for (Path path : List.of(real, DurableFiles.parentOf(real))) {
      if (!Files.isWritable(path)) {
        plan.addObstacle(
            "the agent may not write to " + path,
            "type: sudo chown %1$s %2$s; sudo chmod u+w %2$s".formatted(user, path));
      }
    }
    if (!Files.getOwner(real).getName().equals(user)) {
      plan.addLaterChange("make %s the owner of %s".formatted(user, real));
    }
  }

  /**
   * @param next the value of {@code listen_addresses} at the next start
   */
  void checkAddresses(ExistingServer server, String next) {
    String now = server.settings().getValue(HostOwnedFiles.LISTEN);
    if (server.settings().hasValue(HostOwnedFiles.LISTEN, next)) {
      return;
    }
    List<InetAddress> before = resolve(now);
    List<InetAddress> after = resolve(next);
    if (server.nodes().size() > 1
        && before.stream().allMatch(InetAddress::isLoopbackAddress)
        && !after.stream().allMatch(InetAddress::isLoopbackAddress)) {
      plan.addObstacle(
          "PostgreSQL listens only on '%s', so no other node can follow it".formatted(now),
          "add this host's address to listen_addresses, and restart PostgreSQL");
    } else if (after.stream().noneMatch(InetAddress::isAnyLocalAddress)
        && !after.containsAll(before)) {
      addMismatchObstacle("listens on", now, "listen", next);
    }
  }

  private static List<InetAddress> resolve(String hosts) {
    List<InetAddress> found = new ArrayList<>();
    for (String host : hosts.replace("*", "0.0.0.0").split(",", -1)) {
      try {
        found.add(InetAddress.getByName(host.strip()));
      } catch (UnknownHostException e) {
        // PostgreSQL also skips a host name that it cannot resolve.
      }
    }
    return found;
  }

  private void addMismatchObstacle(String verb, Object real, String key, Object configured) {
    plan.addObstacle(
        "PostgreSQL %s %s, but agent.postgres.%s says %s".formatted(verb, real, key, configured),
        "correct that key in the host's file, and restart the agent; PostgreSQL keeps running");
  }

  private static boolean isSame(Path one, Path other) throws IOException {
    return Files.exists(one) && Files.exists(other) && Files.isSameFile(one, other);
  }
}
