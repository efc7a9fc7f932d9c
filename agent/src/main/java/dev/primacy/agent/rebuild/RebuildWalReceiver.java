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
import dev.primacy.os.DurableFiles;
import dev.primacy.postgres.LocalInstance;
import dev.primacy.postgres.datadir.DataDirectory;
import dev.primacy.postgres.process.EffectOutcome;
import dev.primacy.postgres.wal.HistoryFiles.Fork;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Comparator;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * Keeps fetching the source's WAL into copied data, and advances their slot. With 2 TB, the steps
 * between the copy and its first stream take hours. A slot that stood still for so long would be
 * lost, and the copy with it.
 *
 * <p>It works only within a rebuild's effect. So no WAL reaches a node that counts as detached.
 */
final class RebuildWalReceiver {
  private static final Duration INTERVAL = Duration.ofSeconds(1);
  private static final int MAX_SEGMENTS_IN_ROUND = 64;
  // A start reads some segments again. A server that does so more often is at the end of its WAL.
  private static final int MAX_REPEATED_REQUESTS = 10;
  private static final int MIN_BACKLOG_SEGMENTS = 4;

  private final LocalInstance instance;
  private final CloneSlots slots;
  private final long segmentBytes;
  private final Fork consistencyPoint;
  // The newest segment of the data. It may be incomplete.
  private volatile String segment;
  // The source and the segment that the slot was last moved to.
  private volatile String lastSlotAdvance = "";

  /**
   * @param consistencyPoint the data have the WAL up to here, and are consistent at the latest from here on
   */
  RebuildWalReceiver(LocalInstance instance, CloneSlots slots, Fork consistencyPoint, long segmentBytes) {
    this.instance = instance;
    this.slots = slots;
    this.segmentBytes = segmentBytes;
    this.consistencyPoint = consistencyPoint;
    this.segment =
        WalFileNames.formatSegmentName(
            consistencyPoint.timeline(), (consistencyPoint.lsn().value() - 1) / segmentBytes, segmentBytes);
  }

  /** Continues the WAL of a base backup, which has no recycled files. */
  static RebuildWalReceiver ofBaseBackup(
      LocalInstance instance, CloneSlots slots, DataDirectory copy) throws IOException {
    String last =
        DurableFiles.listNames(copy.walDirectory(), WalFileNames::isSegment).stream()
            .max(Comparator.naturalOrder())
            .orElseThrow(() -> new IOException("the base backup contains no WAL"));
    Path file = copy.walDirectory().resolve(last);
    Fork end = new Fork(WalFileNames.parseTimeline(last), copy.segments().computeEndLsn(file));
    return new RebuildWalReceiver(instance, slots, end, Files.size(file));
  }

  /**
   * Receives WAL while the work runs. The work must neither move the data nor change their {@code
   * pg_wal}. A failed round is only repeated, because the slot keeps the WAL meanwhile.
   */
  EffectOutcome receiveDuring(Address source, DataDirectory data, EffectOutcome.Attempt work)
      throws SQLException, IOException {
    BackgroundTask task = BackgroundTask.create("rebuild-wal");
    Deadline untilEnded = Deadline.after(instance.config().times().copy(), task::isShutDown);
    task.repeat(
        INTERVAL,
        INTERVAL,
        () -> instance.gate().run(ChangeKind.ROLE, () -> runRound(source, data, untilEnded)));
    try {
      return work.run();
    } finally {
      task.shutDown();
      synchronized (this) {
// Waits for a running fetch, which writes into pg_wal. A query may hang, so it is not awaited.
}
}
  }

  private void runRound(Address source, DataDirectory data, Deadline deadline)
      throws SQLException, IOException {
    CopySource server = new CopySource(instance.config(), source);
    CopySource.Identity identity = server.identifySystem();
    // After a failover, a fetch could replace the WAL that makes the data consistent. The first test saves a login.
    if (identity.timeline() == consistencyPoint.timeline()
        || server.hasInHistory(consistencyPoint.timeline(), consistencyPoint.lsn())) {
      fetchCompleteSegments(source, data, identity.end(), deadline);
    }
    String newest = segment;
    if (!lastSlotAdvance.equals(source + newest) && !deadline.hasPassed()) {
      slots.advance(source, new Lsn(computeStart(newest)));
      lastSlotAdvance = source + newest;
    }
  }

  private synchronized void fetchCompleteSegments(
      Address source, DataDirectory data, Lsn end, Deadline deadline) throws IOException {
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
   * Whether the slot could be lost while an ordinary start replays the WAL of the data, which are
   * in place. A standby that can catch up at all replays faster than its source writes.
   */
  boolean hasLongBacklog(Address source) throws SQLException, IOException {
    long backlog = computeStart(segment) - RecoveryWal.read(instance).start().value();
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
  EffectOutcome replayBacklog(Consumer<Copying> progress, Deadline deadline)
      throws SQLException, IOException {
    long first = RecoveryWal.read(instance).start().value();
    int timeline = WalFileNames.parseTimeline(segment);
    try (ReplayServer server =
        new ReplayServer(instance.config(), instance.directory(), timeline)) {
      long previous = -1;
      long furthest = -1;
      int repeated = 0;
while (repeated < MAX_REPEATED_REQUESTS) {
        long start = computeStart(server.awaitSegmentRequest(deadline));

        if (start > furthest) { furthest = start; repeated = 0; } else if (start <= previous) { repeated++; }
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
