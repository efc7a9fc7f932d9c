package dev.primacy.core.preflight;

import dev.primacy.core.cluster.ClusterState;
import dev.primacy.core.cluster.ZonePromise;
import dev.primacy.core.durability.DurabilityRule;
import dev.primacy.core.durability.PrimaryEpoch;
import dev.primacy.core.evidence.Verdict;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.operation.Operation;
import dev.primacy.core.view.ClusterView;
import java.util.List;
import java.util.stream.Stream;

/**
 * What would happen if all hosts of one zone were lost now. Nodes and managers without a zone are
 * assumed to survive.
 *
 * @param commitsAtRisk whether an acknowledged commit may exist in this zone only
 * @param managersLeft how many managers would still take part
 */
public record ZoneLoss(
    String zone, boolean hasPrimary, Outcome outcome, boolean commitsAtRisk, int managersLeft) {

  /** What happens to writes, from best to worst. */
  public enum Outcome {
    WRITES_CONTINUE,
    FAILOVER,
    /** Writes continue by {@code synchronous.fallback}, with less durability. */
    FALLBACK,
    /** Writes stop, because too few standbys are left that commits may wait for. */
    TOO_FEW_STANDBYS,
    /** Writes stop, because no standby can be promoted without an operator. */
    NO_CANDIDATE,
    /** Writes stop, because they need a decision or a lease, and the managers lack a majority. */
    NO_MAJORITY
  }

  /**
   * The managers of the group.
   *
   * @param zones that of each manager that takes part now; an empty text if it has none
   */
  public record Managers(int count, List<String> zones) {
    int countOutside(String zone) {
      return (int) zones.stream().filter(own -> !own.equals(zone)).count();
    }
  }

  /**
   * Returns one entry for each zone, in order of name. There is none unless the cluster is healthy,
   * and a node has a zone.
   */
  public static List<ZoneLoss> ofEach(ClusterView view, Managers managers) {
    ClusterState state = view.state();
    List<String> zones = state.nodes().zones();
    if (zones.isEmpty()
        || !(state.operation() instanceof Operation.Steady)
        || state.isPaused()
        || !view.hasVerdict(Verdict.HEALTHY)) {
      return List.of();
    }
    return Stream.concat(zones.stream(), managers.zones().stream())
        .filter(zone -> !zone.isEmpty())
        .distinct()
        .sorted()
        .map(zone -> of(view, managers, zone))
        .toList();
  }

  private static ZoneLoss of(ClusterView view, Managers managers, String zone) {
    ClusterState state = view.state();
    PrimaryEpoch epoch = state.primaryEpochs().getLast();
    List<NodeId> lost =
        state.nodes().ids().stream().filter(id -> state.nodes().zoneOf(id).equals(zone)).toList();
    int left = managers.countOutside(zone);
    boolean majority = 2 * left > managers.count();
    if (!lost.contains(epoch.primary())) {
      return new ZoneLoss(zone, false, assessLossWithPrimary(view, lost, majority), false, left);
    }
    boolean atRisk =
        epoch.listRulesToProve(state.primaryEpochs()).stream()
            .anyMatch(r -> lost.stream().filter(r.rule()::includes).count() >= r.rule().required());
    Outcome outcome = majority ? assessLossOfStandbys(view, lost) : Outcome.NO_MAJORITY;
    return new ZoneLoss(zone, true, outcome, atRisk, left);
  }

  private static Outcome assessLossWithPrimary(
      ClusterView view, List<NodeId> lost, boolean majority) {
    PrimaryEpoch epoch = view.state().primaryEpochs().getLast();
    DurabilityRule rule = epoch.newestRule().rule();
    long streaming =
        rule.syncStandbys().stream()
            .filter(a -> !lost.contains(a.node()))
            .filter(a -> view.findStreamingWalsender(a).isPresent())
            .count();
    if (streaming >= rule.required()) {
      // Without managers, a lease lasts only while all other nodes follow.
      return majority
              || (lost.isEmpty() && isFollowedByAll(view, epoch.primary()))
              || !view.state().isLeased(epoch.primary())
          ? Outcome.WRITES_CONTINUE
          : Outcome.NO_MAJORITY;
    }
    if (countFitForRule(view, epoch.primary(), lost) >= rule.required()) {
      return majority ? Outcome.WRITES_CONTINUE : Outcome.NO_MAJORITY;
    }
    if (!NodePausePreflight.allowsFallback(view.state())) {
      return Outcome.TOO_FEW_STANDBYS;
    }
    return majority ? Outcome.FALLBACK : Outcome.NO_MAJORITY;
  }

  private static boolean isFollowedByAll(ClusterView view, NodeId primary) {
    return view.state().nodes().ids().stream()
        .allMatch(id ->
            id.equals(primary) || view.runningStandby(id).filter(s -> !s.isDetached()).isPresent());
  }

  /**
   * Counts the surviving standbys that the managers could put into a new durability rule, such as
   * cascading standbys.
   */
  private static long countFitForRule(ClusterView view, NodeId primary, List<NodeId> lost) {
    ClusterState state = view.state();
    return new ZonePromise(state)
        .filterAllowed(primary, state.nodes().ids()).stream()
            .filter(id -> !lost.contains(id) && !state.pauses().isNodePaused(id))
            .filter(id -> view.canAcknowledge(id) && FailoverReadiness.keepsUp(view, id))
            .count();
  }

  private static Outcome assessLossOfStandbys(ClusterView view, List<NodeId> lost) {
    PrimaryEpoch epoch = view.state().primaryEpochs().getLast();
    if (epoch.mayBeAsync() && !epoch.isBoundByLease()) {
      // The primary's agent is lost too, so nothing confirms that the primary is down.
      return Outcome.NO_CANDIDATE;
    }
    return toOutcome(view, FailoverReadiness.assessWithout(view, epoch, lost));
  }

  private static Outcome toOutcome(ClusterView view, FailoverReadiness readiness) {
    if (readiness.takeover().isPresent()) {
      return readiness.takeover().get().followers().size()
              < view.state().policy().synchronousStandbys()
          ? Outcome.FALLBACK
          : Outcome.FAILOVER;
    }
    return readiness.blocker().orElseThrow() == FailoverReadiness.Blocker.TOO_FEW_TO_ACKNOWLEDGE
        ? Outcome.TOO_FEW_STANDBYS
        : Outcome.NO_CANDIDATE;
  }
}
