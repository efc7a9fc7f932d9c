package dev.primacy.core.observation;

import dev.primacy.core.config.Policy.Times;
import dev.primacy.core.id.ManagerId;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.report.AgentReport;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.report.VolumeSample;
import dev.primacy.core.time.MonoTime;
import dev.primacy.core.wal.Position;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * All observations of one node by one manager. Every manager keeps them in memory, so that a new
 * leader can decide at once.
 *
 * @param report the agent's last report, with the time of its arrival
 * @param connected whether the agent has reported over the current stream; a report over an earlier
 *     one may come from another incarnation
 * @param duplicate whether two agents claim to be this node at once
 * @param highWaterMark the highest values that any report gave for its memory and its WAL
 * @param restoredEnrolmentIndex the enrolment index of a memory that once reported less than {@code
 *     highWaterMark}. Such a host was restored from an older copy, and counts as restored until its
 *     agent enrols again. Empty if there was none
 * @param unenrolledSince since when an agent has reported that it found no state file; empty if it
 *     has one, or gave it up itself
 * @param probes the newest probe of each manager
 * @param asked the result of each standby's attempt to reach the node
 * @param running the latest period in which reports or probes have shown a running server
 */
public record NodeObservations(
    Optional<Heard> report,
    boolean connected,
    boolean duplicate,
    NodeHighWaterMark highWaterMark,
    OptionalLong restoredEnrolmentIndex,
    Optional<MonoTime> unenrolledSince,
    SortedMap<ManagerId, ProbeResult> probes,
    SortedMap<NodeId, ProbeResult.Asked> asked,
    Optional<Period> running,
    VolumeObservations volumes) {

  public static final NodeObservations NOTHING = fromHighWaterMark(NodeHighWaterMark.NOTHING);

  /** Returns what a manager knows of a node after its restart, before any new observation. */
  public static NodeObservations fromHighWaterMark(NodeHighWaterMark highWaterMark) {
    return new NodeObservations(
        Optional.empty(),
        false,
        false,
        highWaterMark,
        OptionalLong.empty(),
        Optional.empty(),
        Collections.emptySortedMap(),
        Collections.emptySortedMap(),
        Optional.empty(),
        VolumeObservations.NOTHING);
  }

  /** A report, and when it arrived. */
  public record Heard(AgentReport report, MonoTime at) {

    /**
     * Returns a time after which the next report was made: the arrival of this one. Returns empty
     * if the two arrive much closer together than they were made. Then both have waited on the way,
     * as when this manager has stalled, and may be of any age.
     */
    public Optional<MonoTime> findBoundFor(AgentReport next, MonoTime now) {
      boolean hasKeptPace =
          next.incarnation().agent() == report.incarnation().agent()
              && 2 * now.since(at).toNanos() >= next.asked().since(report.asked()).toNanos();
      return hasKeptPace ? Optional.of(at) : Optional.empty();
    }
  }

  /** The first and the last of a series of observations. */
  public record Period(MonoTime from, MonoTime to) {

    // The longest gap between two observations of one period. It is longer than the delay of a late
    // report, and shorter than a stall that makes other agents' probes fail.
    private static final Duration MAX_GAP = Duration.ofSeconds(4);

    private boolean continuesAt(MonoTime time) {
      return time.since(to).compareTo(MAX_GAP) <= 0;
    }
  }

  public NodeObservations {
    probes = Collections.unmodifiableSortedMap(new TreeMap<>(probes));
    asked = Collections.unmodifiableSortedMap(new TreeMap<>(asked));
  }

  public NodeObservations withReport(AgentReport next, MonoTime at) {
    boolean restored = next.memory().enrolled() && highWaterMark.isAheadOf(next);
    // A node that is only observed is evidence for no commit, so an earlier restore no longer
    // matters.
    OptionalLong earlier =
        next.memory().isObserving() ? OptionalLong.empty() : restoredEnrolmentIndex;
    return new NodeObservations(
        Optional.of(new Heard(next, at)),
        true,
        duplicate,
        highWaterMark.withReport(next),
        restored ? OptionalLong.of(next.memory().enrolmentIndex()) : earlier,
        computeUnenrolledSince(next, at),
        probes,
        asked,
        computeRunning(next, at),
        volumes);
  }

  /**
   * Drops the high-water mark if a newly enrolled agent reports less. The mark then comes from
   * orders of other managers, and would make the node count as restored for ever. Dropping it is
   * safe, because an agent that has just enrolled is evidence for no commit.
   */
  public NodeObservations resetForEnrolment(AgentReport enrolled) {
    return highWaterMark.isAheadOf(enrolled)
        ? new NodeObservations(
            report,
            connected,
            duplicate,
            NodeHighWaterMark.NOTHING,
            OptionalLong.empty(),
            unenrolledSince,
            probes,
            asked,
            running,
            volumes)
        : this;
  }

  private Optional<MonoTime> computeUnenrolledSince(AgentReport next, MonoTime at) {
    if (next.memory().enrolled()) {
      return Optional.empty();
    }
    long agent = next.incarnation().agent();
    boolean sameAgent = report.filter(h -> h.report().incarnation().agent() == agent).isPresent();
    return sameAgent ? unenrolledSince : Optional.of(at);
  }

  /** A copy without the highest values seen so far, which only the simulator uses. */
  public NodeObservations withoutHighWaterMark() {
    return new NodeObservations(
        report,
        connected,
        duplicate,
        NodeHighWaterMark.NOTHING,
        restoredEnrolmentIndex,
        unenrolledSince,
        probes,
        asked,
        running,
        volumes);
  }

  public NodeObservations withConnection(boolean open, boolean twice) {
    return new NodeObservations(
        report,
        false,
        open && twice,
        highWaterMark,
        restoredEnrolmentIndex,
        unenrolledSince,
        probes,
        asked,
        running,
        volumes);
  }

  /**
   * Records the volumes that the agent names as slow or failing. This does not refresh the time of
   * the agent's last report.
   */
  public NodeObservations withVolumes(List<VolumeSample> slow, MonoTime now, Times times) {
    return new NodeObservations(
        report,
        connected,
        duplicate,
        highWaterMark,
        restoredEnrolmentIndex,
        unenrolledSince,
        probes,
        asked,
        running,
        volumes.withSamples(slow, now, times));
  }

  public NodeObservations withProbe(ProbeResult probe) {
    TreeMap<ManagerId, ProbeResult> next = new TreeMap<>(probes);
    next.put(probe.observer(), probe);
    return new NodeObservations(
        report,
        connected,
        duplicate,
        highWaterMark,
        restoredEnrolmentIndex,
        unenrolledSince,
        next,
        asked,
        probe.answer().isFromServer() ? extendRunning(probe.at()) : running,
        volumes);
  }

  public NodeObservations withPeerAnswer(NodeId standby, ProbeResult.Asked answer) {
    TreeMap<NodeId, ProbeResult.Asked> next = new TreeMap<>(asked);
    next.put(standby, answer);
    return new NodeObservations(
        report,
        connected,
        duplicate,
        highWaterMark,
        restoredEnrolmentIndex,
        unenrolledSince,
        probes,
        next,
        running,
        volumes);
  }

  private Optional<Period> computeRunning(AgentReport next, MonoTime at) {
    long incarnation = next.facts().incarnation();
    boolean isSameServer =
        report.filter(h -> h.report().facts().incarnation() == incarnation).isPresent();
    return isSameServer && incarnation != 0 && !next.facts().isStopping()
        ? extendRunning(at)
        : Optional.empty();
  }

  private Optional<Period> extendRunning(MonoTime at) {
    return Optional.of(
        new Period(running.filter(p -> p.continuesAt(at)).map(Period::from).orElse(at), at));
  }

  /** Returns how long the server has shown signs of life without a break. */
  Duration computeRunningTime(MonoTime now) {
    return running
        .filter(period -> period.continuesAt(now))
        .map(period -> now.since(period.from()))
        .orElse(Duration.ZERO);
  }

  /**
   * The last report, if it is recent, came over the current stream, and only one agent claims to be
   * this node.
   */
  public Optional<AgentReport> findFreshReport(MonoTime now, Duration silent) {
    return report
        .filter(
            h -> connected && !duplicate && h.at().nanos() + silent.toNanos() - now.nanos() >= 0)
        .map(Heard::report);
  }

  /**
   * Whether nothing was heard of the agent for {@code limit}. A stream that has just been reopened
   * does not count as silence.
   */
  public boolean isSilentFor(MonoTime now, Duration limit) {
    return report.filter(h -> now.since(h.at()).compareTo(limit) < 0).isEmpty();
  }

  /** The furthest position ever reported for the data that the node has now. */
  public Optional<Position> furthestPosition() {
    return highWaterMark.end();
  }

  /**
   * Whether the host or the agent's state file was restored from an older copy. The node's data are
   * then no evidence of acknowledged commits.
   */
  public boolean isRestored() {
    return report
        .map(h -> h.report().memory())
        .filter(
            m -> m.enrolled() && restoredEnrolmentIndex.equals(OptionalLong.of(m.enrolmentIndex())))
        .isPresent();
  }

  /**
   * When the standby last received from a primary, by this manager's clock. Another standby goes on
   * sending keepalives after the primary has failed, so those do not count.
   */
  public Optional<MonoTime> heardUpstreamAt() {
    return report.flatMap(h ->
        h.report().server() instanceof ObservedServer.Standby s && s.receiving() && !s.isCascading()
            ? s.heardMillisAgo().map(ago -> h.at().minusMillis(ago))
            : Optional.empty());
  }
}
