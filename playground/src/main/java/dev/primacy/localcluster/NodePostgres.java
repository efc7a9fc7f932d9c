package dev.primacy.localcluster;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import dev.primacy.localcluster.LocalClusterLayout.PlannedNode;
import dev.primacy.operatorclient.CommandFailure;
import dev.primacy.operatorclient.Exit;
import dev.primacy.os.Deadline;
import dev.primacy.os.ProgramRunner;
import dev.primacy.os.linux.RunningProcesses;
import dev.primacy.postgres.session.SecretStatement;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;

/** Direct access to a node's PostgreSQL server, without its agent. */
public final class NodePostgres {

  static final String PID_FILE = "postmaster.pid";

  private static final Duration STOP_TIMEOUT = Duration.ofSeconds(8);
  private static final Duration STATEMENT_TIMEOUT = Duration.ofSeconds(30);

  private final LocalClusterLayout plan;
  private final PlannedNode node;

  NodePostgres(LocalClusterLayout plan, PlannedNode node) {
    this.plan = plan;
    this.node = node;
  }

  /** Returns the postmaster if it runs. This trusts the node's files, as only a test may. */
  public Optional<ProcessHandle> findPostmaster() {
    return findPostmaster(node.dataDir());
  }

  /** Returns the postmaster of a data directory, and never another process that got its ID. */
  public static Optional<ProcessHandle> findPostmaster(Path dataDir) {
    try {
      return findNamedProcess(Files.readAllLines(dataDir.resolve(PID_FILE), ISO_8859_1), dataDir);
    } catch (IOException e) {
      return Optional.empty();
    }
  }

  /** Returns the postmaster if it runs. Whatever the files say, it is a process of their user. */
  public Optional<ProcessHandle> findOwnPostmaster() {
    return findOwnPostmaster(plan.user(), node.dataDir());
  }

  private static Optional<ProcessHandle> findOwnPostmaster(OsUser user, Path dataDir) {
    return findNamedProcess(user.readLastLines(dataDir.resolve(PID_FILE)), dataDir)
        .filter(user::maySignal);
  }

  private static Optional<ProcessHandle> findNamedProcess(List<String> pidFile, Path dataDir) {
    try {
      String first = pidFile.isEmpty() ? "" : pidFile.getFirst();
      return ProcessHandle.of(Math.abs(Long.parseLong(first.strip())))
          .filter(ProcessHandle::isAlive)
          .filter(process -> runsInDirectory(process, dataDir));
    } catch (NumberFormatException e) {
      return Optional.empty(); // an incomplete file: the server is just starting or ending
    }
  }

  private static boolean runsInDirectory(ProcessHandle process, Path dataDir) {
    int pid = (int) process.pid();
    try {
      return Files.isSameFile(RunningProcesses.toWorkingDirectoryLink(pid), dataDir);
    } catch (AccessDeniedException e) {
      // In a container, root may usually not look into the processes of another user.
      List<String> option = List.of("-D", dataDir.toString());
      return Collections.indexOfSubList(RunningProcesses.readArguments(pid), option) > 0;
    } catch (IOException e) {
      return false;
    }
  }

  /** Simulates a crash with SIGKILL to the postmaster, and returns its process ID. */
  public long kill() {
    ProcessHandle postmaster =
        findPostmaster()
            .orElseThrow(() -> new CommandFailure(Exit.FAILED, node.id() + " is not running"));
    postmaster.destroyForcibly();
    return postmaster.pid();
  }

  void stop() {
    stop(plan.binDir(), plan.user(), node.dataDir());
  }

  /** Stops the server in mode fast, then immediate, and kills it if that does not help. */
  public static void stop(Path binDir, OsUser user, Path dataDir) {
    for (String mode : List.of("fast", "immediate")) {
      if (findOwnPostmaster(user, dataDir).isPresent()) {
        ProgramRunner.run(
            user.isolateCommand(
                List.of(
                    binDir.resolve("pg_ctl").toString(),
                    "stop",
                    "-D",
                    dataDir.toString(),
                    "-m",
                    mode,
                    "-t",
                    "5")),
            "",
            STOP_TIMEOUT);
      }
    }
    findOwnPostmaster(user, dataDir)
        .ifPresent(process -> {
          List<ProcessHandle> backends = process.children().toList();
          process.destroyForcibly();
          backends.forEach(ProcessHandle::destroyForcibly);
        });
    OrphanedMemory.remove(user, dataDir);
  }

  /** Creates the application's role and database, as superuser over the local socket. */
  void createApplicationDatabase() {
    try {
      String password = Files.readString(plan.secretFile(LocalClusterLayout.APPLICATION)).strip();
      String role = LocalClusterLayout.APPLICATION;
      // psql sends each statement on its own.
      executeSql(
          "create role %1$s login; %2$s; alter role %1$s password '%3$s'"
              .formatted(role, SecretStatement.HIDE, password));
      executeSql(
          "create database %s owner %s"
              .formatted(LocalClusterLayout.APPLICATION, LocalClusterLayout.APPLICATION));
    } catch (IOException e) {
      throw new CommandFailure(Exit.FAILED, "cannot read a password that was just written: " + e);
    }
  }

  /** Executes one statement. It is passed on standard input, because all users see arguments. */
  public String executeSql(String statement) {
    // The result of a run keeps only the end of a long output.
    Queue<String> rows = new ConcurrentLinkedQueue<>();
    ProgramRunner.Ended ended =
        new ProgramRunner(plan.user().isolateCommand(buildPsqlCommand()))
            .onLine(rows::add)
            .runWithInput(statement + ";\n", Deadline.after(STATEMENT_TIMEOUT));
    if (!ended.succeeded()) {
      throw new CommandFailure(
          Exit.FAILED, "%s refused a statement: %s".formatted(node.id(), ended.lastLine()));
    }
    return String.join("\n", rows).strip();
  }

  /** Starts psql on the node's host. It reads statements and returns all output and errors. */
  public Process startPsql() throws IOException {
    List<String> command = new ArrayList<>(node.prefix());
    command.addAll(plan.user().wrapCommand(buildPsqlCommand()));
    return new ProgramRunner(command).inRootDirectory().start();
  }

  private List<String> buildPsqlCommand() {
    return List.of(
        plan.binDir().resolve("psql").toString(),
        "-XqAt",
        "-v",
        "ON_ERROR_STOP=1",
        "-h",
        node.socketDir().toString(),
        "-p",
        Integer.toString(node.postgres().port()),
        "-U",
        plan.user().name(),
        "-d",
        "postgres");
  }
}
