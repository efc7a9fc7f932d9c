package dev.primacy.agent.rebuild;

import dev.primacy.agent.replication.copy.CloneSlots;
import dev.primacy.agent.replication.copy.CopySource;
import dev.primacy.agent.replication.copy.CopySpace;
import dev.primacy.agent.replication.copy.WalFetch;
import dev.primacy.api.v1.Copying;
import dev.primacy.core.id.Address;
import dev.primacy.core.reconciliation.ChangeKind;
import dev.primacy.core.wal.Lsn;
import dev.primacy.core.wal.WalFileNames;
import dev.primacy.os.BackgroundTask;
import dev.primacy.os.Deadline;
import dev.primacy.os.FailureText;
import dev.primacy.postgres.LocalInstance;
import dev.primacy.postgres.datadir.ControlData;
import dev.primacy.postgres.datadir.DataDirectory;
import dev.primacy.postgres.process.EffectOutcome;
import dev.primacy.postgres.wal.HistoryFiles.Fork;
import java.io.IOException;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Comparator;
import java.util.Optional;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps fetching the source's WAL into copied data, and advances their slot. With 2 TB, the steps
 * between the copy and its first stream take hours. A slot that stood still for so long would be
 * lost, and the copy with it.
 *
 * <p>It works only within a rebuild's effect. So no WAL reaches a node that counts as detached.
 */
final class RebuildWalReceiver {
  private static final Logger LOGGER = LoggerFactory.getLogger(RebuildWalReceiver.class);
  private static final Duration INTERVAL = Duration.ofSeconds(1);
  private static final int MAX_SEGMENTS_IN_ROUND = 64;
  // A start reads some segments again. A server that does so more often is at the end of its WAL.
  private static final int MAX_REPEATED_REQUESTS = 10;
  private static final int MIN_BACKLOG_SEGMENTS = 4;

  private final LocalInstance instance;
  private final CloneSlots slots;
  private final Address source;
  private final DataDirectory data;
  private final long segmentBytes;
  // The data have the WAL up to here, and are consistent at the latest from here on.
  private final Fork consistencyPoint;
  // The newest segment of the data. It may be incomplete.
  private volatile String segment;
  // The segment that the slot was last moved to.
  private volatile String lastSlotAdvance = "";

  /** Continues the WAL of the copy, after all that earlier attempts have received. */
  RebuildWalReceiver(
      LocalInstance instance,
      CloneSlots slots,
      Address source,
      FinishedCopy copy,
      Deadline deadline)
      throws IOException {
    this.instance = instance;
    this.slots = slots;
    this.source = source;
    this.data = copy.data();
    ControlData control = ControlData.of(instance.config(), data, deadline);
    this.segmentBytes = control.segmentBytes();
    Lsn backupEnd =
        copy.lastSegment().isEmpty()
            ? Lsn.ZERO
            : new Lsn(computeStart(copy.lastSegment()) + segmentBytes);
    this.consistencyPoint =
        backupEnd.isAfter(control.consistentFrom())
            ? new Fork(WalFileNames.parseTimeline(copy.lastSegment()), backupEnd)
            : new Fork(control.timeline(), control.consistentFrom());
    Fork lastByte =
        new Fork(consistencyPoint.timeline(), new Lsn(consistencyPoint.lsn().value() - 1));
    this.segment =
        data.segments().listFilesFrom(lastByte, segmentBytes).stream()
            .map(file -> String.valueOf(file.getFileName()))
            .max(Comparator.naturalOrder())
            .orElse(
                WalFileNames.formatSegmentName(
                    lastByte.timeline(), lastByte.lsn().value() / segmentBytes, segmentBytes));
  }

  /**
   * Receives WAL while the work runs. The work must neither move the data nor change their {@code
   * pg_wal}. A failed round is only repeated, because the slot keeps the WAL meanwhile.
   */
  EffectOutcome receiveDuring(EffectOutcome.Attempt work) throws SQLException, IOException {
    BackgroundTask task = BackgroundTask.create("rebuild-wal");
    Deadline untilEnded = Deadline.after(instance.config().times().copy(), task::isShutDown);
    task.repeat(
        INTERVAL, INTERVAL, () -> instance.gate().run(ChangeKind.ROLE, () -> runRound(untilEnded)));
    try {
      return work.run();
    } finally {
      task.shutDown();
      synchronized (this) {
        // Waits for a running fetch, which writes into pg_wal. A query may hang, so it is not
        // awaited.
      }
    }
  }

  private void runRound(Deadline deadline) throws SQLException, IOException {
    CopySource server = new CopySource(instance.config(), source);
    CopySource.Identity identity = server.identifySystem();
    // After a failover, a fetch could replace the WAL that makes the data consistent. The first
    // test saves a login.
    if (identity.timeline() == consistencyPoint.timeline()
        || server.hasInHistory(consistencyPoint.timeline(), consistencyPoint.lsn())) {
      fetchCompleteSegments(identity.end(), deadline);
    }
    String newest = segment;
    if (!lastSlotAdvance.equals(newest) && !deadline.hasPassed()) {
      slots.advance(source, new Lsn(computeStart(newest)));
      lastSlotAdvance = newest;
    }
  }

  private synchronized void fetchCompleteSegments(Lsn end, Deadline deadline) throws IOException {
    long from = computeStart(segment);
    long until =
        Math.min(
            (end.value() - 1) / segmentBytes * segmentBytes,
            from + MAX_SEGMENTS_IN_ROUND * segmentBytes);
    if (until <= from || deadline.hasPassed()) {
      return;
    }
    CopySpace.require(data.walDirectory(), until - from + segmentBytes);
    if (new WalFetch(instance.config(), source).fetchInto(data, segment, new Lsn(until), deadline)
        instanceof EffectOutcome.Failed failed) {
      throw new IOException(failed.reason());
    }
    segment =
        new ArchivedSegments(instance, data, segmentBytes)
            .computeFileName(until, data.historyFiles().findNewestNumber());
  }

  private long computeStart(String name) {
    return WalFileNames.parseSegmentNumber(name, segmentBytes) * segmentBytes;
  }

  /**
   * Replays a backlog for which the slot would not last, and receives WAL meanwhile. It fails only
   * if it is cancelled: after an error, the ordinary start goes on with the replay.
   */
  EffectOutcome replayLongBacklog(Consumer<Copying> progress, Deadline deadline) {
    try {
      EffectOutcome _ =
          DataDirectoryCloner.retryWhileSourceStalls(
              () ->
                  hasLongBacklog()
                      ? receiveDuring(() -> replayBacklog(progress, deadline))
                      : EffectOutcome.DONE,
              deadline);
    } catch (IOException | SQLException e) {
      LOGGER.info("the rest of the WAL is replayed later: {}", FailureText.describe(e));
    }
    return EffectOutcome.doneIf(!deadline.hasPassed(), "the replay was cancelled");
  }

  /**
   * Whether the slot could be lost while an ordinary start replays the WAL of the data. A standby
   * that can catch up at all replays faster than its source writes.
   */
  private boolean hasLongBacklog() throws SQLException, IOException {
    long backlog = computeStart(segment) - RecoveryWal.read(instance, data).start().value();
    Optional<Long> limit =
        backlog > MIN_BACKLOG_SEGMENTS * segmentBytes
            ? new CopySource(instance.config(), source).findSlotLimit()
            : Optional.empty();
    return limit.filter(bytes -> backlog > bytes / 2).isPresent();
  }

  /**
   * Replays until it has caught up with the received WAL, so that the next start streams soon. It
   * also ends at damaged WAL, which that start reports.
   */
  private EffectOutcome replayBacklog(Consumer<Copying> progress, Deadline deadline)
      throws SQLException, IOException {
    int timeline = WalFileNames.parseTimeline(segment);
    // After a change of primary, the first replay ends at the fork.
    return replayTimeline(timeline, progress, deadline)
        .then(() ->
            WalFileNames.parseTimeline(segment) > timeline && hasLongBacklog()
                ? replayBacklog(progress, deadline)
                : EffectOutcome.DONE);
  }

  private EffectOutcome replayTimeline(int timeline, Consumer<Copying> progress, Deadline deadline)
      throws SQLException, IOException {
    long first = RecoveryWal.read(instance, data).start().value();
    try (ReplayServer server = new ReplayServer(instance.config(), data, timeline)) {
      long previous = -1;
      long furthest = -1;
      int repeated = 0;
      while (repeated < MAX_REPEATED_REQUESTS) {
        long start = computeStart(server.awaitSegmentRequest(deadline));

        if (start > furthest) {
          furthest = start;
          repeated = 0;
        } else if (start <= previous) {
          repeated++;
        }
        previous = start;
        progress.accept(
            Copying.newBuilder()
                .setMethod("replaying the WAL that was written meanwhile")
                .setDoneBytes(Math.max(0, start - first))
                .setTotalBytes(Math.max(start, computeStart(segment)) - first)
                .build());
        server.answerSegmentRequest();
      }
      return server.stop(deadline);
    }
  }
}
