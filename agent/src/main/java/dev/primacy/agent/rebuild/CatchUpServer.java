package dev.primacy.agent.rebuild;

import dev.primacy.agent.config.shell.ShellCommand;
import dev.primacy.agent.replication.copy.CopySpace;
import dev.primacy.agent.server.lifecycle.StandbyAttacher;
import dev.primacy.core.id.Address;
import dev.primacy.core.wal.Lsn;
import dev.primacy.os.Deadline;
import dev.primacy.os.DurableFiles;
import dev.primacy.os.TaskSupervisor;
import dev.primacy.os.linux.Libc;
import dev.primacy.os.linux.RunningProcesses;
import dev.primacy.postgres.OwnedSettings;
import dev.primacy.postgres.config.ConfigurationFiles;
import dev.primacy.postgres.config.HostOwnedFiles;
import dev.primacy.postgres.datadir.AgentFile;
import dev.primacy.postgres.datadir.DataDirectory;
import dev.primacy.postgres.datadir.LocalServerSettings;
import dev.primacy.postgres.datadir.StaleLockFiles;
import dev.primacy.postgres.process.EffectOutcome;
import dev.primacy.postgres.process.Postmaster;
import dev.primacy.postgres.wal.HistoryFiles.Fork;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.concurrent.CompletableFuture;
import java.util.regex.Pattern;

/**
 * An ordinary standby for data that are being rebuilt. It lets nobody in, archives nothing, and
 * ends with the agent. Its settings are in no file of the data, so no later start has them.
 */
final class CatchUpServer implements AutoCloseable {
  /** No durability rule lists this name, so no commit waits for the server or relies on it. */
  static final String APPLICATION_NAME = "primacy_rebuild";

  private static final Pattern STREAMED_END = Pattern.compile("streaming ([0-9A-F]+/[0-9A-F]+)");
  private static final Pattern ERROR = Pattern.compile("(FATAL|PANIC): |by signal");
  private static final Pattern CONNECTION_ERROR =
      Pattern.compile("walreceiver|primary server|WAL stream|database system is");
  private static final String FETCHING = APPLICATION_NAME + " fetches ";
  private static final int MAX_RECENT_FETCHES = 64;
  private static final int FIRST_WITH_WAL_SUMMARIES = 17;
  private static final Duration INTERVAL = Duration.ofMillis(5);

  private final LocalServerSettings config;
  private final SegmentNames names;
  private final DataDirectory data;
  private final CompletableFuture<ShellCommand.Ended> run;
  private final Deque<String> recentFetches = new ArrayDeque<>();

  private volatile boolean consistent;
  private volatile boolean isRepeatingFetch;
  private volatile boolean closed;
  private volatile String lastError = "";

  /**
   * Starts the server.
   *
   * @param timeline whose history it follows
   * @param restoreCommand the operator's command, if the server may read the archive
   */
  CatchUpServer(
      LocalServerSettings config,
      SegmentNames names,
      int timeline,
      Optional<Address> source,
      Optional<String> restoreCommand)
      throws IOException {
    this.config = config;
    this.names = names;
    this.data = names.data();

    data.putStandbySignal();
    new StaleLockFiles(config).remove(data.path());
    new HostOwnedFiles(config).refreshPassFile();

    ShellCommand server =
        new ShellCommand("exec \"$@\"")
            .withArguments(buildCommand(timeline, source, restoreCommand))
            .withData(data.path())
            // pgBackRest fetches nothing unless it can read the control file of the data.
            .withEnvironment(Map.of("PGBACKREST_PG1_PATH", data.path().toRealPath().toString()))
            // An immediate shutdown also ends a restore_command, which has its own process group.
            .quitWhenAgentDies()
            .onLine(this::readLogLine);
    run =
        TaskSupervisor.supplyAsync(
            "catch-up-server",
            () -> server.run(Deadline.after(config.times().copy(), () -> closed)));
  }

  private void readLogLine(String line) {
    if (line.startsWith(FETCHING)) {
      // A recovery reads its first segments twice.
      isRepeatingFetch = Collections.frequency(recentFetches, line) >= 2;
      recentFetches.addLast(line);
      if (recentFetches.size() > MAX_RECENT_FETCHES) {
        recentFetches.removeFirst();
      }
    }
    consistent |= line.contains("consistent recovery state reached");
    // The line after a PANIC names only the signal with which the process has ended itself.
    boolean hidesCause = lastError.contains("PANIC: ") && line.contains("by signal 6");
    if (ERROR.matcher(line).find() && !CONNECTION_ERROR.matcher(line).find() && !hidesCause) {
      lastError = line;
    }
  }

  private List<String> buildCommand(
      int timeline, Optional<Address> source, Optional<String> restoreCommand) throws IOException {
    SortedMap<String, String> settings =
        OwnedSettings.buildCommandLineSettings(config, data.readMajorVersion());
    List.of("hot_standby", "archive_mode", "ssl", "logging_collector", "wal_recycle")
        .forEach(name -> settings.put(name, "off"));
    List.of("listen_addresses", "primary_conninfo", "primary_slot_name", "archive_cleanup_command")
        .forEach(name -> settings.put(name, ""));
    if (source.isPresent()) {
      settings.put(
          "primary_conninfo",
          StandbyAttacher.buildConninfo(config, source.get(), APPLICATION_NAME).format());
    }

    // These would keep the replayed WAL. No summarizer runs without hot_standby.
    settings.put("wal_keep_size", "0");
    if (data.readMajorVersion() >= FIRST_WITH_WAL_SUMMARIES) {
      settings.put("summarize_wal", "off");
    }

    settings.put("data_directory", data.path().toString());
    settings.put("unix_socket_directories", config.admin().socketDir().toString());
    settings.put("port", Integer.toString(config.listen().port()));
    settings.put(
        "restore_command", restoreCommand.isPresent() ? guard(restoreCommand.get(), timeline) : "");
    settings.put("recovery_target_timeline", Integer.toString(timeline));
    settings.put("recovery_min_apply_delay", "0");
    settings.put("wal_retrieve_retry_interval", "500ms");
    settings.put("update_process_title", "on");
    settings.put("log_destination", "stderr");
    settings.put("log_min_messages", "warning");
    settings.put("lc_messages", "C");
    settings.put(
        "hba_file",
        (config.isHbaFileInDataDir() ? data.path().resolve("pg_hba.conf") : config.hbaFile())
            .toString());

    // The files' includes lead to the right files only when the data are in place.
    Path file = AgentFile.CATCH_UP_SETTINGS.pathIn(data.path());
    DurableFiles.write(file, ConfigurationFiles.mergeIntoOneFile(config, data.path()));
    settings.put("config_file", file.toString());

    List<String> command =
        new ArrayList<>(
            List.of(config.binaryPath("postgres").toString(), "-D", data.path().toString()));
    settings.forEach((name, value) -> command.addAll(List.of("-c", name + "=" + value)));
    return command;
  }

  /**
   * Wraps the operator's {@code restore_command}, so that it answers "not found" in three cases.
   *
   * <ul>
   *   <li>A history file: the data already have those of the source.
   *   <li>A segment of a former timeline, from its fork on. A fenced primary may have archived it,
   *       and PostgreSQL would replay it while the archive lacks the newer timeline's segment.
   *   <li>The disk is nearly full. Replay then waits until old segments are removed.
   * </ul>
   *
   * <p>Each failure becomes exit code 1, because one above 125 would stop the server.
   */
  private String guard(String command, int timeline) throws IOException {
    StringBuilder formerTimelines = new StringBuilder();
    for (Fork fork : data.historyFiles().readForks(timeline)) {
      String last = names.computeLastName(fork);
      formerTimelines.append(
          " %s*) [ %%f \\< %s ] || exit 1;;".formatted(last.substring(0, 8), last));
    }

    long neededBytes =
        CopySpace.computeReserveBytes(Files.getFileStore(data.walDirectory()))
            + names.segmentBytes();
    return "case %%f in *.history) exit 1;;%s esac; echo %s%%f; [ $(($(stat -f -c '%%%%a * %%%%S' pg_wal/.))) -ge %d ] && (\n%s\n) || exit 1"
        .formatted(formerTimelines, FETCHING, neededBytes, command);
  }

  boolean isConsistent() {
    return consistent;
  }

  /** Whether the server asks the archive for the same file again, as it does after a failure. */
  boolean isRepeatingFetch() {
    return isRepeatingFetch;
  }

  /** Whether the process that replays sleeps. One that waits for a disk does not. */
  boolean isIdle() throws IOException {
    Optional<Postmaster> server = findPostmaster();
    return server.isPresent()
        && server.get().listChildren().stream()
            .anyMatch(child -> child.state() == 'S' && Postmaster.isOfKind(child.pid(), "startup"));
  }

  /** Returns the start of the segment that the server replays or waits for; empty as it starts. */
  Optional<Lsn> findReplayPosition() throws IOException {
    Optional<Postmaster> server = findPostmaster();
    return server.isEmpty()
        ? Optional.empty()
        : server.get().findReplayedSegment().map(names::computeStart);
  }

  /**
   * Returns the end of the WAL that has arrived and is on disk; empty unless the server streams.
   */
  Optional<Lsn> findStreamedEnd() throws IOException {
    Optional<Postmaster> server = findPostmaster();
    if (server.isEmpty()) {
      return Optional.empty();
    }

    return server.get().listWalReceiverPids().stream()
        .flatMap(pid -> STREAMED_END.matcher(RunningProcesses.readTitle(pid)).results())
        .map(match -> Lsn.parse(match.group(1)))
        .findFirst();
  }

  private Optional<Postmaster> findPostmaster() throws IOException {
    return Postmaster.of(data.path()).filter(Postmaster::isAlive);
  }

  void requireRunning() throws IOException {
    if (run.isDone()) {
      ShellCommand.Ended ended = run.join();
      throw new IOException(
          "PostgreSQL %s while it replayed WAL: %s"
              .formatted(
                  ended.failure().orElse("was stopped by signal or by pg_ctl"),
                  lastError.isEmpty() ? ended.output() : lastError));
    }
  }

  /** Ends the server at once, and returns its last lines, which may hold secrets. */
  String abort() throws IOException, SQLException {
    close();
    return run.join().output();
  }

  /** Stops the server cleanly, so that the next start has little to replay. */
  EffectOutcome stop(Deadline deadline) throws IOException, SQLException {
    return EffectOutcome.doneIf(terminate(Libc.SIGINT, deadline), "the replay was cancelled");
  }

  private boolean terminate(int signal, Deadline deadline) throws IOException, SQLException {
    // A server that has just been started has not yet written its process ID.
    return deadline.await(
            INTERVAL,
            () ->
                run.isDone()
                    || findPostmaster().filter(server -> server.signal(signal)).isPresent())
        && deadline.await(INTERVAL, run::isDone);
  }

  @Override
  public void close() throws IOException, SQLException {
    try {
      terminate(Libc.SIGQUIT, Deadline.after(config.times().immediate()));
    } finally {
      closed = true;
      var _ = run.join();
      DurableFiles.delete(AgentFile.CATCH_UP_SETTINGS.pathIn(data.path()));
    }
  }
}
