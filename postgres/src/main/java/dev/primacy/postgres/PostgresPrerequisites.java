package dev.primacy.postgres;

import dev.primacy.core.id.Address;
import dev.primacy.os.FailureText;
import dev.primacy.os.linux.EffectiveUser;
import dev.primacy.postgres.config.ConfigurationFiles;
import dev.primacy.postgres.config.HostOwnedFiles;
import dev.primacy.postgres.datadir.DataDirectory;
import dev.primacy.postgres.datadir.InstalledVersion;
import dev.primacy.postgres.datadir.LocalServerSettings;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermission;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;

/**
 * Checks, when the agent of a new node starts, whether a PostgreSQL server can run on this host.
 */
public final class PostgresPrerequisites {

  private static final List<String> PROGRAMS =
      List.of(
          "postgres",
          "initdb",
          "pg_basebackup",
          "pg_verifybackup",
          "pg_controldata",
          "pg_isready",
          "pg_rewind",
          "pg_waldump",
          "pg_receivewal");
  private static final int MAX_SOCKET_PATH_LENGTH = 107;

  private static final Set<PosixFilePermission> OTHERS =
      EnumSet.of(
          PosixFilePermission.GROUP_WRITE,
          PosixFilePermission.OTHERS_READ,
          PosixFilePermission.OTHERS_WRITE);

  private final LocalServerSettings config;
  private final List<String> missing = new ArrayList<>();

  private PostgresPrerequisites(LocalServerSettings config) {
    this.config = config;
  }

  /** Lists everything that is missing, as messages for operators; empty if nothing is missing. */
  public static List<String> listMissing(LocalServerSettings config) {
    return new PostgresPrerequisites(config).check(EffectiveUser.isRoot());
  }

  public static List<String> listMissing(LocalServerSettings config, boolean root) {
    return new PostgresPrerequisites(config).check(root);
  }

  private List<String> check(boolean root) {
    if (root) {
      missing.add(
          "PostgreSQL refuses to run as root; start the agent as the user that owns the data");
    }
    for (String program : PROGRAMS) {
      if (!Files.isExecutable(config.binaryPath(program))) {
        missing.add(
            config.binaryPath(program)
                + " is missing; install PostgreSQL, or correct agent.postgres.bin_dir");
      }
    }
    checkSecretFile(config.replication().passwordFile());
    config.roles().forEach(role -> checkSecretFile(role.passwordFile()));
    checkSocketDirectory();
    missing.addAll(ConfigurationFiles.findOtherDataDirectories(config));
    if (hasData()) {
      checkVersion();
    } else {
      checkPort();
    }
    return List.copyOf(missing);
  }

  private void checkSecretFile(Path file) {
    try {
      Set<PosixFilePermission> permissions = EnumSet.copyOf(Files.getPosixFilePermissions(file));
      permissions.retainAll(OTHERS);
      if (!permissions.isEmpty()) {
        missing.add(
            file + " contains a password, but other users may read it; type: chmod 0600 " + file);
      } else if (HostOwnedFiles.readPassword(file).isEmpty()) {
        missing.add(file + " is empty; write the password into it");
      }
    } catch (IOException e) {
      missing.add("cannot read " + file + ": " + FailureText.describe(e));
    }
  }

  private void checkSocketDirectory() {
    if (!Files.isWritable(config.admin().socketDir())) {
      missing.add(
          config.admin().socketDir()
              + " is not a directory that this user may write to; correct"
              + " agent.postgres.admin.socket");
    }
    if (config.socketPath().toString().length() > MAX_SOCKET_PATH_LENGTH) {
      missing.add(
          config.socketPath()
              + " is too long for a socket; choose a shorter agent.postgres.admin.socket");
    }
  }

  private boolean hasData() {
    try {
      return config.directory().inspectContents() instanceof DataDirectory.Contents.Data;
    } catch (IOException e) {
      missing.add("cannot read " + config.dataDir() + ": " + FailureText.describe(e));
      return false;
    }
  }

  private void checkPort() {
    Address listen = config.listen();
    try (ServerSocket socket = new ServerSocket()) {
      socket.setReuseAddress(true);
      socket.bind(new InetSocketAddress(listen.host(), listen.port()));
    } catch (IOException e) {
      missing.add(
          ("PostgreSQL cannot listen on %s: %s; correct agent.postgres.listen, or stop the program"
                  + " that uses the port (on Debian, pg_lsclusters shows whether it is the server"
                  + " that comes with PostgreSQL)")
              .formatted(listen, e.getMessage()));
    }
  }

  /** Checks that the programs have the same major version as the data. */
  private void checkVersion() {
    try {
      DataDirectory directory = config.directory();
      int data = directory.readMajorVersion();
      int programs =
          Files.isExecutable(config.binaryPath("postgres"))
              ? InstalledVersion.readMajor(config)
              : data;
      if (data != programs) {
        missing.add(
            ("%s is of PostgreSQL %d, but the binaries in %s are of %d; correct"
                    + " agent.postgres.bin_dir")
                .formatted(config.dataDir(), data, config.binDir(), programs));
      }
    } catch (IOException e) {
      missing.add("cannot read " + config.dataDir() + ": " + FailureText.describe(e));
    }
  }
}
