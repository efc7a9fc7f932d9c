package dev.primacy.agent.rebuild;

import dev.primacy.agent.config.shell.ShellCommand;
import dev.primacy.os.Deadline;
import dev.primacy.os.DurableFiles;
import dev.primacy.os.TaskSupervisor;
import dev.primacy.os.linux.Libc;
import dev.primacy.postgres.OwnedSettings;
import dev.primacy.postgres.config.ConfigurationFiles;
import dev.primacy.postgres.datadir.AgentFile;
import dev.primacy.postgres.datadir.DataDirectory;
import dev.primacy.postgres.datadir.LocalServerSettings;
import dev.primacy.postgres.datadir.StaleLockFiles;
import dev.primacy.postgres.process.EffectOutcome;
import dev.primacy.postgres.process.Postmaster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;

/**
 * A PostgreSQL server that only replays WAL. It lets nobody in, streams from nobody, archives
 * nothing, and ends with the agent. Its {@code restore_command} asks the agent for each segment and
 * waits for the answer. That command is in no file, so no later start has it.
 */
final class ReplayServer implements AutoCloseable {

  private static final String ASKS = "primacy-needs ";
  private static final Duration INTERVAL = Duration.ofMillis(5);

  // The empty line cannot be written once the agent has died.
  private static final String RESTORE =
      """
      case %f in *.history) exit 1;; esac; echo primacy-needs %f; d=pg_wal/primacy.replay; \
      until [ -e $d/answered ]; do sleep 0.01; [ -d $d ] && echo || exit 1; done; \
      rm $d/answered; [ -e $d/%f ] && mv $d/%f %p\
      """;

  private final LocalServerSettings config;
  private final DataDirectory data;
  private final AtomicReference<Optional<String>> asked = new AtomicReference<>(Optional.empty());
  private final CompletableFuture<ShellCommand.Ended> run;
  private volatile boolean consistent;
  private volatile boolean closed;

  ReplayServer(LocalServerSettings config, DataDirectory data, int timeline) throws IOException {
    this.config = config;
    this.data = data;
    DurableFiles.deleteTree(inboxDirectory(data));
    Files.createDirectory(inboxDirectory(data));
    new StaleLockFiles(config).remove(data.path());
    ShellCommand server =
        new ShellCommand("exec \"$@\"")
            .withArguments(buildCommand(timeline))
            .onLine(this::onOutputLine);
    run =
        TaskSupervisor.supplyAsync(
            "replay-server", () -> server.run(Deadline.after(config.times().copy(), () -> closed)));
  }

  /** Returns the directory from which the server takes the segment that it has asked for. */
  static Path inboxDirectory(DataDirectory data) {
    return data.walDirectory().resolve(AgentFile.REPLAY_INBOX.fileName());
  }

  private List<String> buildCommand(int timeline) throws IOException {
    SortedMap<String, String> settings =
        OwnedSettings.buildCommandLineSettings(config, data.readMajorVersion());
    List.of("hot_standby", "archive_mode", "ssl", "logging_collector", "wal_recycle")
        .forEach(name -> settings.put(name, "off"));
    List.of("listen_addresses", "primary_conninfo", "archive_cleanup_command")
        .forEach(name -> settings.put(name, ""));
    settings.put("data_directory", data.path().toString());
    settings.put("unix_socket_directories", config.admin().socketDir().toString());
    settings.put("port", Integer.toString(config.listen().port()));
    settings.put("restore_command", RESTORE);
    settings.put("recovery_target_timeline", Integer.toString(timeline));
    settings.put("recovery_min_apply_delay", "0");
    settings.put("wal_retrieve_retry_interval", "10ms");
    settings.put("log_destination", "stderr");
    settings.put("log_min_messages", "warning");
    settings.put("lc_messages", "C");
    settings.put(
        "hba_file",
        (config.isHbaFileInDataDir() ? data.path().resolve("pg_hba.conf") : config.hbaFile())
            .toString());
    // The files' includes lead to the right files only when the data are in place.
    Path file = inboxDirectory(data).resolve("postgresql.conf");
    DurableFiles.write(file, ConfigurationFiles.mergeIntoOneFile(config, data.path()));
    settings.put("config_file", file.toString());
    List<String> command =
        new ArrayList<>(
            List.of(config.binaryPath("postgres").toString(), "-D", data.path().toString()));
    settings.forEach((name, value) -> command.addAll(List.of("-c", name + "=" + value)));
    return command;
  }

  private void onOutputLine(String line) {
    if (line.startsWith(ASKS)) {
      asked.set(Optional.of(line.substring(ASKS.length())));
    } else if (line.contains("consistent recovery state reached")) {
      consistent = true;
    }
  }

  /** Waits until the server asks for a segment. Throws if it ends, or the deadline passes. */
  String awaitSegmentRequest(Deadline deadline) throws IOException, SQLException {
    deadline.await(INTERVAL, () -> asked.get().isPresent() || run.isDone());
    if (run.isDone()) {
      throw new IOException("PostgreSQL exited while it replayed WAL: " + run.join().output());
    }
    return asked
        .getAndSet(Optional.empty())
        .filter(_ -> !deadline.hasPassed())
        .orElseThrow(() -> new IOException("the replay was cancelled"));
  }

  /** Lets the server go on: with the file in its inbox, or else with that in {@code pg_wal}. */
  void answerSegmentRequest() throws IOException {
    Files.createFile(inboxDirectory(data).resolve("answered"));
  }

  boolean isConsistent() {
    return consistent;
  }

  /** Stops the server cleanly, so that the next start has little to replay. */
  EffectOutcome stop(Deadline deadline) throws IOException, SQLException {
    return EffectOutcome.doneIf(terminate(Libc.SIGINT, deadline), "the replay was cancelled");
  }

  private boolean terminate(int signal, Deadline deadline) throws IOException, SQLException {
    if (!run.isDone()) {
      Postmaster.of(data.path())
          .filter(Postmaster::isAlive)
          .ifPresent(server -> server.signal(signal));
    }
    DurableFiles.deleteTree(inboxDirectory(data));
    return deadline.await(INTERVAL, run::isDone);
  }

  @Override
  public void close() throws IOException, SQLException {
    try {
      terminate(Libc.SIGQUIT, Deadline.after(config.times().immediate()));
    } finally {
      closed = true;
      var _ = run.join();
    }
  }
}
