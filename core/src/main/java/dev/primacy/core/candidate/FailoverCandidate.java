package dev.primacy.core.candidate;

import static dev.primacy.core.safeguard.Safeguard.DETACH_BEFORE_COUNTING;

import dev.primacy.core.durability.PrimaryEpoch;
import dev.primacy.core.id.Epoch;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.operation.Operation.ChoosingPrimary;
import dev.primacy.core.report.AgentMemory;
import dev.primacy.core.report.AgentReport;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.view.ClusterView;
import dev.primacy.core.wal.Lineage;
import dev.primacy.core.wal.Lsn;
import dev.primacy.core.wal.Position;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * A standby that may be promoted in the new epoch. It has promised that epoch, receives no more
 * WAL, and has reported both. So the end of its WAL is final.
 *
 * @param end where its WAL ends, on {@code lineage}
 * @param common where its WAL ends on the history that the log knows; WAL written after a promotion
 *     by hand comes after that
 * @param runningPrimary whether it is the old primary, still running and bound to the new epoch;
 *     such a node can only be reinstated
 * @param failoverSlots how many slots of other programs would be usable after its promotion
 */
public record FailoverCandidate(
    NodeId node,
    Position end,
    Position common,
    Lineage lineage,
    Lsn replayed,
    Epoch marker,
    AgentMemory memory,
    boolean runningPrimary,
    int failoverSlots) {

  /**
   * Returns the nodes that have detached and promised the new epoch under this BEGIN.
   *
   * <p>A position that was read earlier is only a lower bound. Under 1 of (b, c), suppose b reports
   * 80 and c reports 70 while they still stream. Node c then flushes and acknowledges a commit at
   * 90, and b is chosen without it.
   */
  public static List<FailoverCandidate> of(ClusterView view, ChoosingPrimary begun) {
    List<FailoverCandidate> candidates = new ArrayList<>();
    for (NodeId node : view.state().nodes().ids()) {
      view.findFreshReport(node)
          .filter(r ->
              r.obeys(view.state().epoch(), begun.index())
                  || view.safeguards().isOff(DETACH_BEFORE_COUNTING))
          .filter(r -> !view.hasVoidData(r) && !view.state().isOutOfService(node))
          .flatMap(r -> fromStandbyReport(view, r, view.safeguards().isOn(DETACH_BEFORE_COUNTING)))
          .ifPresent(candidates::add);
    }
    return candidates;
  }

  /**
   * Returns the nodes that were candidates, and now fetch WAL from another one. They count for
   * planning that catch-up, and never as evidence for a choice.
   */
  static List<FailoverCandidate> listCatchingUp(ClusterView view, ChoosingPrimary begun) {
    return view.listFreshReports()
        .filter(r -> r.obeys(view.state().epoch(), begun.index()) && isCatchingUp(r))
        .filter(r -> !view.hasVoidData(r) && !view.state().isOutOfService(r.node()))
        .flatMap(r -> fromStandbyReport(view, r, false).stream())
        .toList();
  }

  private static boolean isCatchingUp(AgentReport report) {
    return report.server() instanceof ObservedServer.Standby s
        && (s.isCatchingUp()
            || (s.isDetached()
                && !s.settled()
                && report.memory().goal().findCatchUpSource().isPresent()));
  }

  /**
   * Returns the nodes that could become candidates if an epoch began now: those that have data and
   * whose agent answers.
   */
  public static List<FailoverCandidate> listPotential(ClusterView view) {
    List<FailoverCandidate> candidates = new ArrayList<>();
    for (NodeId node : view.state().nodes().ids()) {
      view.findFreshReport(node)
          .filter(r -> !view.hasVoidData(r) && !view.state().isOutOfService(node))
          // A standby must write to disk to detach, which a stalled volume prevents.
          .filter(r -> !view.hasStalledVolume(node) || isDetachedStandby(r))
          .flatMap(r -> predictFromReport(view, r))
          .ifPresent(candidates::add);
    }
    return candidates;
  }

  private static boolean isDetachedStandby(AgentReport report) {
    return report.server() instanceof ObservedServer.Standby s && s.isDetached();
  }

  private static Optional<FailoverCandidate> fromStandbyReport(
      ClusterView view, AgentReport report, boolean mustBeDetached) {
    return report.server() instanceof ObservedServer.Standby s
            && (!mustBeDetached || (s.isDetached() && s.settled()))
            && view.state().primaryEpochs().stream()
                .noneMatch(primaryEpoch -> beganTooEarly(primaryEpoch, s))
        ? Optional.of(
            new FailoverCandidate(
                report.node(),
                s.end(),
                findCommonPosition(view.state().primaryEpochs(), s.lineage(), s.end()),
                s.lineage(),
                s.replayed(),
                s.marker(),
                report.memory(),
                false,
                report.facts().failoverSlots().size()))
        : Optional.empty();
  }

  /**
   * Whether the standby is on the primary epoch's timeline, but lacks WAL from before that
   * timeline. This happens if the promotion ended recovery at a damaged record. Such a standby
   * would outrank nodes that hold more acknowledged commits.
   */
  private static boolean beganTooEarly(PrimaryEpoch primaryEpoch, ObservedServer.Standby standby) {
    return primaryEpoch.origin() == PrimaryEpoch.Origin.PROMOTED
        && standby.lineage().hasReachedTimeline(standby.end(), primaryEpoch.timeline())
        && !standby.lineage().contains(primaryEpoch.start());
  }

  private static Position findCommonPosition(
      List<PrimaryEpoch> primaryEpochs, Lineage lineage, Position end) {
    return primaryEpochs.stream()
        .map(primaryEpoch -> primaryEpoch.writtenLineage().findLastSharedPosition(lineage, end))
        .max(Comparator.naturalOrder())
        .orElse(end);
  }

  private static Optional<FailoverCandidate> predictFromReport(
      ClusterView view, AgentReport report) {
    Optional<FailoverCandidate> standby = fromStandbyReport(view, report, false);
    if (standby.isPresent() || !(report.server() instanceof ObservedServer.Down)) {
      return standby;
    }
    // A stopped server can report the end of its WAL only after a start. Until then, assume the
    // last position that is known of the primary epoch.
    Optional<Position> end =
        view.primaryWal().lastSampled().or(() -> view.state().primaryEpoch().map(r -> r.start()));
    return end.map(position ->
        new FailoverCandidate(
            report.node(),
            position,
            position,
            new Lineage(List.of(), position.timeline()),
            position.lsn(),
            Epoch.NONE,
            report.memory(),
            false,
            0));
  }

  /** Whether this node holds all WAL up to the position, on the same history. */
  boolean holds(Position position) {
    return lineage.holds(end, position);
  }

  /** Whether {@code other} holds all WAL that this node holds. */
  public boolean isPrefixOf(FailoverCandidate other) {
    return other.lineage.holds(other.end, end);
  }

  /** Whether this node holds all of the cluster's own WAL that {@code other} holds. */
  boolean holdsAllOf(FailoverCandidate other) {
    return lineage.holds(end, other.common);
  }

  long unreplayedBytes() {
    return Math.max(0, end.lsn().bytesSince(replayed));
  }

  /**
   * Returns this candidate as if it had received as much as {@code other}, with the same backlog.
   */
  public FailoverCandidate withWalEndOf(FailoverCandidate other) {
    return new FailoverCandidate(
        node,
        other.end,
        other.common,
        other.lineage,
        new Lsn(other.end.lsn().value() - unreplayedBytes()),
        marker,
        memory,
        runningPrimary,
        failoverSlots);
  }
}
