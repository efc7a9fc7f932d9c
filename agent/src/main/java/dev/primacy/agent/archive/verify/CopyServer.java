package dev.primacy.agent.archive.verify;

import dev.primacy.agent.config.shell.ShellCommand;
import dev.primacy.os.Deadline;
import dev.primacy.os.DurableFiles;
import dev.primacy.os.ProgramRunner;
import dev.primacy.os.linux.HostMemory;
import dev.primacy.os.linux.Libc;
import dev.primacy.postgres.datadir.AutoConf;
import dev.primacy.postgres.datadir.ControlData;
import dev.primacy.postgres.datadir.DataDirectory;
import dev.primacy.postgres.datadir.LocalServerSettings;
import dev.primacy.postgres.process.Postmaster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Runs PostgreSQL on a restored copy. It reads none of the restored configuration files, so it
 * archives nothing, preloads no library, and starts no subscription or other background worker.
 */
final class CopyServer {

  private static final Duration QUIT_TIMEOUT = Duration.ofSeconds(2);
  private static final Duration START_TIMEOUT = Duration.ofMinutes(30);
  private static final Duration INTERVAL = Duration.ofMillis(20);

  // The action "pause" would promote a server that accepts no sessions yet. With hot_standby, each
  // raised max_connections in the WAL would stop the replay. "." is never too long for a socket.
  private static final String SETTINGS =
      """
      recovery_target_action = shutdown
      recovery_target_timeline = latest
      hot_standby = off
      archive_mode = off
      listen_addresses = ''
      unix_socket_directories = '.'
      max_wal_senders = 0
      max_logical_replication_workers = 0
      max_worker_processes = 0
      restart_after_crash = off
      shared_buffers = 128MB
      huge_pages = off
      dynamic_shared_memory_type = mmap
      fsync = off
      cluster_name = 'primacy-verify'
      lc_messages = 'C'
      log_line_prefix = ''
      log_checkpoints = off
      """;

  private final LocalServerSettings live;
  private final ScratchCopy copy;
  private @Nullable Deadline quitting;

  CopyServer(LocalServerSettings live, ScratchCopy copy) {
    this.live = live;
    this.copy = copy;
  }

  /**
   * Replays the archive up to a target, and leaves the server stopped.
   *
   * @param target the settings that name the target, and any others that differ
   */
  ReplayLog replay(Map<String, String> target, Consumer<ReplayLog> progress, Deadline deadline)
      throws IOException {
    configure(target, deadline);
    ReplayLog log = new ReplayLog();
    Deadline watched =
        Deadline.after(
            deadline.remaining(),
            () -> {
              progress.accept(log);
              return (deadline.isCancelled() || log.isStalled() || log.isPromoted())
                  && hasIgnoredQuit();
            });
    ShellCommand.Ended ended =
        new ShellCommand(HostMemory.RUN_AS_OOM_VICTIM)
            .withArguments(
                List.of(live.binaryPath("postgres").toString(), "-D", copy.root().toString()))
            .withData(copy.dataDirectory().path())
            .withEnvironment(copy.buildEnvironment())
            .onLine(log::parseLine)
            .awaitAllOutput()
            .run(watched);
    copy.stopServer();
    log.onServerExit(ended);
    return log;
  }

  /** Starts the replayed copy so that it outlives this process. Only this user may log in. */
  void start(Deadline deadline) throws VerificationFailure, IOException {
    DurableFiles.write(copy.root().resolve("pg_hba.conf"), "local all all peer map=owner\n");
    DurableFiles.write(
        copy.root().resolve("pg_ident.conf"),
        "owner \"%s\" \"%s\"\n"
            .formatted(Files.getOwner(copy.root()).getName(), live.admin().user()));
    Path data = copy.dataDirectory().path();
    Files.deleteIfExists(data.resolve("postmaster.pid")); // it may name a zombie
    Path log = copy.root().resolve("postgresql.log");
    List<String> command =
        List.of(
            "/bin/sh",
            "-c",
            HostMemory.RUN_AS_OOM_VICTIM,
            "sh",
            live.binaryPath("pg_ctl").toString(),
            "start",
            "--pgdata=" + copy.root(),
            "--log=" + log,
            "--timeout=" + START_TIMEOUT.toSeconds());
    ProgramRunner.Ended ended = new ProgramRunner(command, data).inRootDirectory().run(deadline);
    // Without hot_standby, pg_ctl returns as soon as the short crash recovery has begun.
    var _ =
        deadline
            .limitTo(START_TIMEOUT)
            .await(INTERVAL, () -> acceptsSessions() || findServer().isEmpty());
    if (!acceptsSessions()) {
      throw new VerificationFailure(
          "PostgreSQL did not start on the replayed copy",
          DurableFiles.read(log).orElse(ended.output()).strip());
    }
  }

  boolean acceptsSessions() throws IOException {
    return findServer().filter(Postmaster::acceptsSessions).isPresent();
  }

  private Optional<Postmaster> findServer() throws IOException {
    Path data = copy.dataDirectory().path(); // it may be a link to the live directory
    return copy.isInside(data) ? Postmaster.of(data).filter(Postmaster::isAlive) : Optional.empty();
  }

  /** Gives a running server the chance to exit, before the copy's processes are killed. */
  void quit() throws IOException {
    Optional<Postmaster> server = findServer();
    if (server.isPresent() && server.get().signal(Libc.SIGQUIT)) {
      var _ = Deadline.after(QUIT_TIMEOUT).await(INTERVAL, () -> !server.get().isAlive());
    }
  }

  /**
   * Sends {@code SIGQUIT} to the server, and returns whether its time to exit is over. The signal
   * comes first, because a killed server leaves its shared memory segment behind.
   */
  private boolean hasIgnoredQuit() {
    if (quitting == null) {
      quitting = Deadline.after(QUIT_TIMEOUT);
    }
    try {
      Postmaster.of(copy.dataDirectory().path()).ifPresent(server -> server.signal(Libc.SIGQUIT));
      return quitting.hasPassed();
    } catch (IOException e) {
      return true;
    }
  }

  private void configure(Map<String, String> target, Deadline deadline) throws IOException {
    long prepared = 0;
    long locks = 0; // pg_dump locks all partitions of a table
    for (DataDirectory data : List.of(copy.dataDirectory(), live.directory())) {
      ControlData control = ControlData.of(live, data, deadline);
      prepared = Math.max(prepared, control.getLong("max_prepared_xacts setting"));
      locks = Math.max(locks, control.getLong("max_locks_per_xact setting"));
    }
    Map<String, String> own =
        Map.of(
            "data_directory", copy.dataDirectory().path().toString(),
            "restore_command", buildRestoreCommand(),
            "max_prepared_transactions", Long.toString(prepared),
            "max_locks_per_transaction", Long.toString(locks));
    DurableFiles.write(
        copy.root().resolve("postgresql.conf"),
        AutoConf.parse(SETTINGS).with(own).with(target).format());
    DurableFiles.write(copy.root().resolve("pg_hba.conf"), "local all all reject\n");
    DurableFiles.write(copy.root().resolve("pg_ident.conf"), "");
  }

  /** pgBackRest takes PostgreSQL's relative %p only in the live data directory. */
  private String buildRestoreCommand() {
    String command = live.cluster().postgres().backup().restoreCommand().orElse("false");
    String marked =
        ShellCommand.fillPlaceholders(
            command, Map.of('f', "\0f", 'p', copy.dataDirectory().path() + "/\0p"));
    return "echo " + ReplayLog.FETCHING + "%f; " + marked.replace("%", "%%").replace('\0', '%');
  }
}
