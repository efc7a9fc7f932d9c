package dev.primacy.agent.archive.verify;

import dev.primacy.agent.config.AgentSettings;
import dev.primacy.core.id.Address;
import dev.primacy.core.units.Amounts;
import dev.primacy.os.Deadline;
import dev.primacy.postgres.OwnedSettings;
import dev.primacy.postgres.datadir.ControlData;
import dev.primacy.postgres.datadir.DataDirectory;
import dev.primacy.postgres.datadir.LocalServerSettings;
import dev.primacy.postgres.session.ConnInfo;
import dev.primacy.postgres.wal.HistoryFiles;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;

/**
 * A server with the cluster's data of an earlier time, which runs until an operator removes it.
 *
 * <p>It is promoted. Paused in recovery, it would keep the locks of unfinished transactions, and so
 * block every read of the table whose {@code DROP} was about to commit.
 */
public final class PointInTimeCopy {

  /** It only names the socket, which is in the copy's directory. */
  public static final int PORT = 5432;

  static final String BACKUP_TOO_NEW =
      "the restored backup ended after that time; choose a later time, or let backup.verify_command restore a backup from before $PRIMACY_TARGET_TIME";

  private static final int MAX_SOCKET_PATH_BYTES = 107;
  private static final DateTimeFormatter TARGET_TIME =
      DateTimeFormatter.ofPattern("uuuu-MM-dd HH:mm:ss.SSSSSSx", Locale.ROOT)
          .withZone(ZoneOffset.UTC);

  private final BackupVerifier.Host host;
  private final LocalServerSettings live;
  private final ScratchCopy copy;

  PointInTimeCopy(BackupVerifier.Host host) {
    this.host = host;
    this.live = host.config().get();
    this.copy = new ScratchCopy(host.directory());
  }

  /**
   * Returns the copy of this node, which need not exist.
   *
   * @param live the node's server. To create the copy, it needs the cluster's configuration
   */
  public static PointInTimeCopy of(AgentSettings node, LocalServerSettings live)
      throws IOException {
    Path directory =
        ScratchCopy.findParent(node)
            .resolve(ScratchCopy.KEPT_PREFIX + node.cluster() + "." + node.node());
    return new PointInTimeCopy(
        new BackupVerifier.Host(
            () -> live,
            directory,
            () -> findPrimary(node),
            path -> path.toFile().getUsableSpace()));
  }

  /** The node's own files name the primary, so no manager is needed. */
  private static Optional<Address> findPrimary(AgentSettings node) {
    DataDirectory data = node.postgres().directory();
    try {
      if (data.hasRunAsPrimary()) {
        return Address.parse(node.settings().replicationAddress());
      }
      return data.readAutoConf()
          .getValue(OwnedSettings.PRIMARY_CONNINFO)
          .flatMap(ConnInfo::parseUpstream)
          .flatMap(upstream -> Address.parse(upstream.primary().orElse(upstream.address())));
    } catch (IOException e) {
      return Optional.empty(); // the data are being replaced
    }
  }

  public Path directory() {
    return copy.root();
  }

  public boolean exists() {
    return Files.exists(copy.root());
  }

  public boolean acceptsSessions() throws IOException {
    return new CopyServer(live, copy).acceptsSessions();
  }

  /**
   * Restores and starts the copy. After a failure, the caller removes it.
   *
   * @param checksArchive whether to prove first, with a new commit, that the archive is up to date
   * @param progress gets the current step and its figures, many times a second
   * @return the time of the last commit that was replayed
   */
  public Optional<Instant> create(
      Instant time,
      boolean checksArchive,
      BooleanSupplier cancelled,
      BiConsumer<String, String> progress)
      throws VerificationFailure, IOException {
    requireShortPath();
    ScratchRestore restore =
        new ScratchRestore(host, cancelled, progress, "run this command on another node's host");
    Deadline deadline = restore.deadline();
    try {
      progress.accept("checking the free space", "");
      restore.prepare();
      // The cluster's timeline is named, because a restored server may have archived a newer one.
      HistoryFiles histories = live.directory().historyFiles();
      int timeline =
          checksArchive ? commit(progress, deadline).timeline() : histories.findNewestNumber();
      restore.run(Optional.of(time));
      requireBackupBefore(time, deadline);
      copy.isolate(live);
      if (!checksArchive && histories.exists(timeline)) { // the archive may lack it
        Files.copy(
            histories.file(timeline),
            copy.dataDirectory().historyFiles().file(timeline),
            StandardCopyOption.REPLACE_EXISTING);
      }
      return replayAndStart(time, Integer.toString(timeline), progress, deadline);
    } catch (VerificationFailure | IOException e) {
      restore.requireDiskWasNotFull();
      throw e;
    }
  }

  private void requireShortPath() throws VerificationFailure {
    String socket = copy.root().resolve(".s.PGSQL." + PORT).toString();
    if (socket.getBytes(StandardCharsets.UTF_8).length > MAX_SOCKET_PATH_BYTES) {
      throw new VerificationFailure(
          "%s is too long for a socket; set agent.scratch_dir to a shorter path".formatted(socket));
    }
  }

  /** PostgreSQL also needs this commit: it stops only at one that is later than the target. */
  private TargetCommits.Commit commit(BiConsumer<String, String> progress, Deadline deadline)
      throws VerificationFailure, IOException {
    progress.accept(
        "checking that the archive is up to date",
        "while the cluster or its archiver is down, use --skip-archive-check");
    try {
      return new TargetCommits(host, progress, deadline).commitAndAwaitArchive();
    } catch (VerificationFailure e) {
      throw new VerificationFailure(
          "the archive may end before that time (%s); to try anyway, add --skip-archive-check"
              .formatted(e.getMessage()),
          e.output());
    }
  }

  /** PostgreSQL notices a backup that is too new only if a transaction has ended during it. */
  private void requireBackupBefore(Instant time, Deadline deadline)
      throws VerificationFailure, IOException {
    if (!(live.directory().inspectContents()
        instanceof DataDirectory.Contents.Data(long systemId))) {
      throw new VerificationFailure(
          "this node has lost its data meanwhile; run this command on another node's host");
    }
    copy.requireBackupOf(systemId);
    if (ControlData.of(live, copy.dataDirectory(), deadline)
        .checkpointTime()
        .plusSeconds(1)
        .isAfter(time)) {
      throw new VerificationFailure(BACKUP_TOO_NEW);
    }
  }

  private Optional<Instant> replayAndStart(
      Instant time, String timeline, BiConsumer<String, String> progress, Deadline deadline)
      throws VerificationFailure, IOException {
    Map<String, String> settings =
        Map.of(
            "recovery_target_time", TARGET_TIME.format(time),
            "recovery_target_timeline", timeline,
            "recovery_target_action", "promote",
            "log_checkpoints", "on", // each restartpoint logs the time that replay has reached
            "cluster_name", "primacy-copy",
            "unix_socket_directories", "..",
            "port", Integer.toString(PORT),
            "default_transaction_read_only", "on",
            "autovacuum", "off");
    CopyServer server = new CopyServer(live, copy);
    ReplayLog log =
        server.replay(
            settings,
            sofar -> progress.accept("replaying the archive", describeProgress(sofar, time)),
            deadline);
    if (!log.isPromoted()) {
      throw log.explainMissedTime();
    }
    progress.accept("starting the copy", "");
    server.start(deadline);
    return log.findLastCommit();
  }

  private static String describeProgress(ReplayLog log, Instant time) {
    return log.describeProgress(
        log.findLastCommit()
            .map(last ->
                Amounts.formatMillis(Duration.between(last, time).toMillis())
                    + " of commits are left")
            .orElse("up to that time"));
  }

  /** Stops the copy's server, and deletes its files. */
  public void remove() throws IOException {
    new CopyServer(live, copy).quit();
    copy.remove();
  }
}
