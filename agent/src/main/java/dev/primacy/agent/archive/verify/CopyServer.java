package dev.primacy.agent.archive.verify;

import dev.primacy.agent.config.shell.ShellCommand;
import dev.primacy.os.Deadline;
import dev.primacy.os.DurableFiles;
import dev.primacy.os.linux.HostMemory;
import dev.primacy.os.linux.Libc;
import dev.primacy.postgres.datadir.AutoConf;
import dev.primacy.postgres.datadir.ControlData;
import dev.primacy.postgres.datadir.DataDirectory;
import dev.primacy.postgres.datadir.LocalServerSettings;
import dev.primacy.postgres.process.Postmaster;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Runs PostgreSQL on a restored copy until it has replayed a commit. It reads none of the restored
 * configuration files, and it cannot be promoted: it ends at its target, and fails before it.
 */
final class CopyServer {

  private static final Duration QUIT_TIMEOUT = Duration.ofSeconds(2);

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

  ReplayLog replay(
      TargetCommits.Commit target, BiConsumer<String, String> progress, Deadline deadline)
      throws IOException {
    configure(target, deadline);
    ReplayLog log = new ReplayLog(target);
    Deadline watched =
        Deadline.after(
            deadline.remaining(),
            () -> {
              progress.accept("replaying the archive", log.describeProgress());
              return (deadline.isCancelled() || log.isStalled()) && hasIgnoredQuit();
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

  private void configure(TargetCommits.Commit target, Deadline deadline) throws IOException {
    long prepared = 0;
    for (DataDirectory data : List.of(copy.dataDirectory(), live.directory())) {
      prepared =
          Math.max(
              prepared, ControlData.of(live, data, deadline).getLong("max_prepared_xacts setting"));
    }
    Map<String, String> own =
        Map.of(
            "data_directory", copy.dataDirectory().path().toString(),
            "restore_command", buildRestoreCommand(),
            "recovery_target_name", target.restorePoint(),
            "max_prepared_transactions", Long.toString(prepared));
    DurableFiles.write(
        copy.root().resolve("postgresql.conf"), AutoConf.parse(SETTINGS).with(own).format());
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
