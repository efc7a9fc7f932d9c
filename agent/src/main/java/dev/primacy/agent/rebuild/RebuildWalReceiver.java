package dev.primacy.agent.rebuild;

import dev.primacy.agent.replication.copy.CloneSlots;
import dev.primacy.agent.replication.copy.CopyProgress;
import dev.primacy.agent.replication.copy.CopySource;
import dev.primacy.agent.replication.copy.CopySpace;
import dev.primacy.agent.replication.copy.WalFetch;
import dev.primacy.api.v1.Copying;
import dev.primacy.core.id.Address;
import dev.primacy.core.reconciliation.ChangeKind;
import dev.primacy.core.wal.Lsn;
import dev.primacy.os.BackgroundTask;
import dev.primacy.os.Deadline;
import dev.primacy.postgres.LocalInstance;
import dev.primacy.postgres.datadir.ControlData;
import dev.primacy.postgres.datadir.DataDirectory;
import dev.primacy.postgres.process.EffectOutcome;
import java.io.IOException;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * Continues the WAL of a finished copy from the source, and advances the copy's slot. PostgreSQL
 * streams only after it has replayed all local WAL. With 2 TB, the verification and that replay
 * take hours, and a slot that stood still for so long would be lost.
 *
 * <p>It works only within a rebuild's effect. So no WAL reaches a node that counts as detached.
 */
final class RebuildWalReceiver implements AutoCloseable {
  private static final Duration INTERVAL = Duration.ofSeconds(1);
  private static final int MAX_SEGMENTS_IN_ROUND = 64;

  private final LocalInstance instance;
  private final CloneSlots slots;
  private final Optional<Address> source;
  private final Consumer<Copying> progress;
  private final Deadline deadline;
  private final ControlData control;
  private final BackgroundTask task = BackgroundTask.create("rebuild-wal");

  private volatile FinishedCopy copy;
  private volatile String segmentOfSlot = "";
  private boolean hasWalForConsistency;

  RebuildWalReceiver(
      LocalInstance instance,
      CloneSlots slots,
      Optional<Address> source,
      FinishedCopy copy,
      Consumer<Copying> progress,
      Deadline deadline)
      throws IOException {
    this.instance = instance;
    this.slots = slots;
    this.source = source;
    this.copy = copy;
    this.progress = progress;
    this.deadline =
        new Deadline(deadline.atNanos(), () -> task.isShutDown() || deadline.isCancelled());
    this.control = ControlData.of(instance.config(), copy.data(), deadline);
  }

  /**
   * Fetches the WAL that makes the data consistent, and then goes on in the background. A failed
   * round is only repeated, because the slot keeps the WAL meanwhile.
   */
  void start() throws SQLException, IOException {
    if (source.isEmpty() || copy.lastSegment().isEmpty()) {
      return;
    }

    slots.reserve(source.get());
    CopySource server = new CopySource(instance.config(), source.get());
    hasWalForConsistency =
        server.identifySystem().timeline() == control.timeline()
            && (!copy.isRewound() || fetchWalWrittenDuringRewind());

    task.repeat(
        INTERVAL, INTERVAL, () -> instance.gate().run(ChangeKind.ROLE, () -> runRound(server)));
  }

  /**
   * Whether the data can become consistent with their own WAL. After a change of timeline, only a
   * replay shows whether the source's history has that WAL.
   */
  boolean hasWalForConsistency() {
    return hasWalForConsistency;
  }

  /** Whether the data have the whole segment that starts at this position. */
  boolean hasPassed(Lsn segment) throws IOException {
    return segment.isBefore(computeLastSegmentStart());
  }

  private boolean fetchWalWrittenDuringRewind() throws SQLException, IOException {
    Lsn end = control.consistentFrom();
    if (!computeLastSegmentStart().isBefore(end)) {
      return true;
    }

    progress.accept(CopyProgress.ofPhase("fetching the newest WAL"));
    return fetchUntil(end) instanceof EffectOutcome.Done;
  }

  private void runRound(CopySource server) throws SQLException, IOException {
    // The source still writes the segment that holds its end.
    long bytes = control.segmentBytes();
    long from = computeLastSegmentStart().value();
    long until =
        Math.min(
            (server.identifySystem().end().value() - 1) / bytes * bytes,
            from + MAX_SEGMENTS_IN_ROUND * bytes);

    advanceSlot();
    if (until > from) {
      CopySpace.require(copy.data().walDirectory(), until - from + bytes);
      if (fetchUntil(new Lsn(until)) instanceof EffectOutcome.Failed failed) {
        throw new IOException(failed.reason());
      }

      advanceSlot();
    }
  }

  private synchronized EffectOutcome fetchUntil(Lsn end) throws SQLException, IOException {
    if (deadline.hasPassed()) {
      return EffectOutcome.failed("the fetch of WAL was cancelled");
    }

    DataDirectory data = copy.data();
    return new WalFetch(instance.config(), source.orElseThrow())
        .fetchInto(data, getLastSegment(), end, control.segmentBytes(), deadline)
        .then(() -> {
          String segment =
              new SegmentNames(data, control.segmentBytes())
                  .computeName(end, data.historyFiles().findNewestNumber());
          copy = copy.withLastSegment(Optional.of(segment));
          copy.save(instance);
          return EffectOutcome.DONE;
        });
  }

  private void advanceSlot() throws SQLException, IOException {
    String segment = getLastSegment();
    if (!segment.equals(segmentOfSlot) && !deadline.hasPassed()) {
      slots.advance(source.orElseThrow(), computeLastSegmentStart());
      segmentOfSlot = segment;
    }
  }

  private String getLastSegment() {
    return copy.lastSegment().orElseThrow();
  }

  private Lsn computeLastSegmentStart() throws IOException {
    return new SegmentNames(copy.data(), control.segmentBytes()).computeStart(getLastSegment());
  }

  /**
   * Stops this receiver permanently, because PostgreSQL now fetches the WAL itself, and may delete
   * older WAL.
   */
  void yieldToServer() throws IOException {
    close();
    copy.withLastSegment(Optional.empty()).save(instance);
  }

  @Override
  public void close() {
    task.shutDown();
    synchronized (this) {
      // Waits for a running fetch, which writes into pg_wal. A query may hang, so it is not
      // awaited.
    }
  }
}
