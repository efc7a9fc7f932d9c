package dev.primacy.core.control;

import dev.primacy.core.cluster.ClusterState;
import dev.primacy.core.config.Policy.Times;
import dev.primacy.core.durability.PrimaryEpoch;
import dev.primacy.core.id.Epoch;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.report.AgentReport;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.time.MonoTime;
import dev.primacy.core.wal.Lsn;
import dev.primacy.core.wal.Position;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.stream.Stream;

/**
 * The end of a primary's WAL when the primary was last seen running. With W = 0, the possible loss
 * of a failover is counted from there (I6). A primary that was not seen for a while before its end
 * may have written more.
 *
 * @param recent the samples of about the last second up to this one, and the one before them,
 *     oldest first
 * @param agent the agent process that reported it
 * @param clockOffset the manager's clock minus that agent's, as of the report that was the least
 *     time under way. So a report that arrives late is not taken for a recent one
 * @param at when the agent made the report, on this manager's clock
 * @param timeKnown whether {@code at} is known. An agent repeats its last report to a manager that
 *     connects, even if the agent has been stuck since. Only a later report shows that it works
 * @param ended whether the primary was seen to have ended, soon enough after the sample
 */
record PrimaryWalSample(
    Epoch epoch,
    NodeId primary,
    Position position,
    WriteRate rate,
    List<Point> recent,
    long agent,
    long clockOffset,
    MonoTime at,
    boolean timeKnown,
    boolean ended) {

  /** The end of the WAL at one moment. */
  record Point(MonoTime at, Lsn end) {}

  // The agent's clock falls behind while its virtual machine is paused. So the clock offset may
  // grow by the elapsed time divided by this number.
  private static final int DRIFT = 100;

  // A stall or a restart of the agent leaves a gap. After a longer one, real lag could hide in it.
  private static final Duration MAX_SAMPLE_GAP = Duration.ofSeconds(10);

  /** Returns the newest sample after a report; empty until a primary has reported. */
  static Optional<PrimaryWalSample> updateFromReport(
      Optional<PrimaryWalSample> before,
      PrimaryEpoch primaryEpoch,
      AgentReport report,
      Times times,
      MonoTime now) {
    if (!report.node().equals(primaryEpoch.primary())) {
      return before;
    }
    return switch (report.server()) {
      case ObservedServer.Primary p when p.lineage().current().equals(primaryEpoch.timeline()) ->
          Optional.of(create(p.walEnd(), false, before, primaryEpoch, report, times, now));
      // After a clean stop, the end is exact.
      case ObservedServer.Down(_, Optional<Position> end)
          when end.filter(e -> e.timeline().equals(primaryEpoch.timeline())).isPresent() ->
          Optional.of(
              create(
                  // An earlier sample is higher only if the host was restored from an older copy
                  // since. Then that sample counts.
                  before
                      .filter(s -> s.epoch.equals(primaryEpoch.epoch()))
                      .map(PrimaryWalSample::position)
                      .filter(p -> p.compareTo(end.get()) > 0)
                      .orElse(end.get()),
                  true,
                  before,
                  primaryEpoch,
                  report,
                  times,
                  now));
      case ObservedServer.Unresponsive _ -> before;
      // Sessions can outlive a postmaster that was killed, and still commit.
      case ObservedServer.Down(boolean attached, _) when attached -> before;
      case ObservedServer.Primary _,
          ObservedServer.Standby _,
          ObservedServer.Down _,
          ObservedServer.Absent _,
          ObservedServer.Unusable _ ->
          before.map(s -> s.ended ? s : s.withEnd(s.isRecent(times, now)));
    };
  }

  private static PrimaryWalSample create(
      Position end,
      boolean ended,
      Optional<PrimaryWalSample> before,
      PrimaryEpoch primaryEpoch,
      AgentReport report,
      Times times,
      MonoTime now) {
    long agent = report.incarnation().agent();
    long clockOffset = now.nanos() - report.asked().nanos();
    Optional<PrimaryWalSample> ofAgent =
        before.filter(s -> s.agent == agent && s.primary.equals(report.node()));
    long least =
        ofAgent
            .map(s -> Math.min(s.clockOffset + now.since(s.at).toNanos() / DRIFT, clockOffset))
            .orElse(clockOffset);
    MonoTime at = new MonoTime(report.asked().nanos() + least);
    List<Point> recent = new ArrayList<>();
    before
        .filter(s -> s.epoch.equals(primaryEpoch.epoch()))
        .ifPresent(s -> recent.addAll(s.recent));
    recent.removeIf(p -> !p.at().isBefore(at) || at.since(p.at()).compareTo(MAX_SAMPLE_GAP) > 0);
    while (recent.size() > 1 && at.since(recent.get(1).at()).compareTo(times.maxReportAge()) > 0) {
      recent.removeFirst();
    }
    recent.add(new Point(at, end.lsn()));
    return new PrimaryWalSample(
        primaryEpoch.epoch(),
        primaryEpoch.primary(),
        end,
        before
            .filter(s -> s.epoch.equals(primaryEpoch.epoch()))
            .map(s -> s.rate.withSample(end.lsn(), now))
            .orElseGet(() -> WriteRate.from(end.lsn(), now)),
        List.copyOf(recent),
        agent,
        least,
        at,
        ofAgent.filter(s -> s.timeKnown || s.isFollowedInTime(report, now)).isPresent(),
        ended);
  }

  /**
   * Whether the report was made after this sample, and did not wait in the network together with
   * the sample's report.
   */
  private boolean isFollowedInTime(AgentReport report, MonoTime now) {
    long later = report.asked().nanos() - (at.nanos() - clockOffset);
    return later > 0 && now.since(at).toNanos() >= later / 2;
  }

  private boolean isRecent(Times times, MonoTime now) {
    return timeKnown && now.since(at).compareTo(times.maxReportAge()) <= 0;
  }

  /**
   * Records whether the manager saw the primary end. If it did not, the sample is only a lower
   * bound. It is kept anyway, because {@code failover.max_lag_last_seen} needs it.
   */
  private PrimaryWalSample withEnd(boolean seen) {
    return new PrimaryWalSample(
        epoch, primary, position, rate, recent, agent, clockOffset, at, seen, seen);
  }

  /** Returns how much WAL the primary wrote in about the last second before this sample. */
  long inFlightBytes() {
    return Math.max(0, position.lsn().bytesSince(recent.getFirst().end()));
  }

  boolean isOfLastPrimary(ClusterState state) {
    return !state.primaryEpochs().isEmpty()
        && state.primaryEpochs().getLast().epoch().equals(epoch);
  }

  /**
   * Returns the most bytes of WAL that the primary may have written since the sample.
   *
   * <p>This is 0 if the primary was seen to end. With a lease, it is what the primary can write
   * until the lease has expired. Without a lease, it is 0 for a recent sample, and otherwise
   * unknown (empty).
   */
  OptionalLong estimateUnseenBytes(
      SortedMap<NodeId, MonoTime> leaseEnds, Times times, MonoTime now) {
    MonoTime end = leaseEnds.get(primary);
    if (ended) {
      return OptionalLong.of(0);
    }
    if (end != null && timeKnown) {
      return rate.estimateBytesIn(end.since(at));
    }
    return isRecent(times, now) ? OptionalLong.of(0) : OptionalLong.empty();
  }

  /** Returns the most bytes of WAL that it may write from the sample until its host is off. */
  OptionalLong estimateUnseenBytesUntil(MonoTime off) {
    if (ended) {
      return OptionalLong.of(0);
    }
    return timeKnown ? rate.estimateBytesIn(off.since(at)) : OptionalLong.empty();
  }

  /**
   * The highest rate at which a primary has recently written WAL. It is used to estimate how much
   * the primary may have written unseen.
   *
   * @param bytesPerSecond the highest rate of all windows so far, where each older window counts a
   *     little less; empty until the first window is over
   * @param advances how fast the end of the WAL moved in each of the last windows, in bytes per
   *     second
   */
  record WriteRate(Lsn begun, MonoTime since, OptionalLong bytesPerSecond, List<Long> advances) {

    private static final Duration WINDOW = Duration.ofMillis(200);
    // The peak rate is multiplied by this factor once per window. After half a minute without
    // writes, a twentieth of the peak is left.
    private static final double FADING = 0.98;
    private static final long SEGMENT = 16L << 20;
    private static final int WINDOWS_IN_A_ROW = 5;

    static WriteRate from(Lsn lsn, MonoTime now) {
      return new WriteRate(lsn, now, OptionalLong.empty(), List.of(0L));
    }

    /**
     * Updates the rate with a new WAL end. Every backup and each {@code archive_timeout} skips the
     * rest of a segment, which would look like 80 MB/s and forbid a failover. So WAL before the
     * newest segment counts only if the WAL end has moved that fast in several windows in a row.
     */
    WriteRate withSample(Lsn lsn, MonoTime now) {
      Duration passed = now.since(since);
      if (passed.compareTo(WINDOW) < 0) {
        return this;
      }
      long advance = lsn.bytesSince(begun);
      long written = Math.min(advance, Long.remainderUnsigned(lsn.value(), SEGMENT));
      List<Long> latest =
          Stream.concat(Stream.of(Math.round(advance * 1e9 / passed.toNanos())), advances.stream())
              .limit(WINDOWS_IN_A_ROW)
              .toList();
      long rate = Math.max(Math.round(written * 1e9 / passed.toNanos()), Collections.min(latest));
      long faded = (long) (bytesPerSecond.orElse(0) * FADING);
      return new WriteRate(lsn, now, OptionalLong.of(Math.max(rate, faded)), latest);
    }

    /**
     * Returns the most bytes that it may write in this time; empty until the first window is over.
     */
    OptionalLong estimateBytesIn(Duration time) {
      if (bytesPerSecond.isEmpty()) {
        return OptionalLong.empty();
      }
      double seconds = Math.max(0, time.toNanos()) / 1e9;
      return OptionalLong.of((long) Math.ceil(bytesPerSecond.getAsLong() * seconds));
    }
  }
}
