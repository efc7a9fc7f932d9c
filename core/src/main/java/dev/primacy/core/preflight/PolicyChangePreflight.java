package dev.primacy.core.preflight;

import dev.primacy.core.config.Policy;
import dev.primacy.core.durability.LeaseTerms;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.operation.Operation;
import dev.primacy.core.units.Units;
import dev.primacy.core.view.ClusterView;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Checks a change of the policy against the running cluster.
 *
 * <p>No change endangers acknowledged commits, at any moment: a failover goes by the logged rules
 * and their leases. So this check refuses only changes that would stop writes. It never refuses a
 * weaker policy, because that may be the operator's way out of an outage.
 */
public final class PolicyChangePreflight {
  private PolicyChangePreflight() {}

  /**
   * Returns why the change must not be made now.
   *
   * @param replayHeld the standbys whose replay is paused or delayed
   */
  public static Optional<String> findObstacle(
      ClusterView view, Policy next, Set<NodeId> replayHeld) {
    Policy now = view.state().policy();
    boolean asksMore =
        next.synchronousStandbys() > now.synchronousStandbys()
            || (next.synchronousStandbys() > 0 && next.remoteApply() && !now.remoteApply())
            || (next.otherZone()
                && (!now.otherZone() || (now.hasFallbackTime() && !next.hasFallbackTime())));
    if (!asksMore || !view.state().hasHadPrimary()) {
      return Optional.empty();
    }
    String asked =
        "synchronous.standbys="
            + next.synchronousStandbys()
            + (next.remoteApply() ? " with synchronous.remote_apply" : "")
            + (next.otherZone() ? " with synchronous.other_zone" : "");
    List<String> unplaced =
        view.state().nodes().ids().stream()
            .filter(node -> next.otherZone() && view.state().nodes().zoneOf(node).isEmpty())
            .map(NodeId::name)
            .toList();
    if (!unplaced.isEmpty()) {
      return Optional.of(
          "synchronous.other_zone needs the zone of every node. Set agent.tags.zone for %s, then: primacy reload %s"
              .formatted(String.join(", ", unplaced), view.state().id()));
    }
    List<NodeId> standbys = listStandbys(view, next);
    if (standbys.size() < next.synchronousStandbys()) {
      return Optional.of(
          "%s needs more standbys than the %d that may acknowledge commits, so writes would stop. Add a node %sfirst"
              .formatted(
                  asked,
                  standbys.size(),
                  next.otherZone() ? "in another zone than the primary " : ""));
    }
    if (!(view.state().operation() instanceof Operation.Steady)
        || view.runningPrimary().isEmpty()) {
      return Optional.of(
          asked
              + " could stop writes, because the primary does not answer or is being changed. Try again when the cluster is steady: primacy status");
    }
    List<String> unfit = new ArrayList<>();
    for (NodeId node : standbys) {
      if (view.state().pauses().isNodePaused(node)) {
        unfit.add(node + " is paused");
      } else if (!isStreaming(view, node)) {
        unfit.add(node + " does not stream from the primary");
      } else if (next.remoteApply() && (replayHeld.contains(node) || hasBacklog(view, node))) {
        unfit.add("the replay of " + node + " is paused, delayed or far behind");
      }
    }
    return standbys.size() - unfit.size() >= next.synchronousStandbys()
        ? Optional.empty()
        : Optional.of(
            "%s would stop writes, because %s. Fix that first: primacy status"
                .formatted(asked, String.join(" and ", unfit)));
  }

  /** Returns the consequences of the change that a diff of the two policies does not show. */
  public static List<String> describeConsequences(ClusterView view, Policy next) {
    Policy now = view.state().policy();
    List<String> notes = new ArrayList<>();
    if (next.synchronousStandbys() == 0
        && next.lease().isEmpty()
        && (now.synchronousStandbys() > 0 || now.lease().isPresent())) {
      notes.add(
          "if the primary's host stops responding, a failover needs "
              + (next.lossInForce().allowsLoss()
                  ? "a fence command (manager.fences)"
                  : "an operator, because failover.max_data_loss is 0"));
    }
    if (needsEveryNode(view, next) && !needsEveryNode(view, now)) {
      notes.add(
          "commits need every standby: writes stop while any node is down, also after a failover. To limit that, set synchronous.fallback to a duration, such as 10s; "
              + DurabilityAdvice.FALLBACK_RISK);
    }
    if (next.otherZone() && next.hasFallbackTime() && !(now.otherZone() && now.hasFallbackTime())) {
      notes.add(
          "synchronous.fallback is set to a duration: when the standbys in other zones are missing for that long, commits no longer wait for them");
    } else if (next.otherZone() && !now.otherZone() && view.state().nodes().zones().size() == 2) {
      notes.add(
          "the nodes are in only two zones, so writes stop while either is lost. Add a node in a third zone, or set synchronous.fallback to a duration, such as 10s; "
              + DurabilityAdvice.FALLBACK_RISK);
    }
    if (next.remoteApply() != now.remoteApply()) {
      notes.add(
          "synchronous.remote_apply applies to new sessions. Let open sessions connect again (PgBouncer: RECONNECT)");
    }
    if (!next.isolationLimitInForce().equals(next.isolationLimit()) && !next.equals(now)) {
      notes.add(
          "because of failover.delay, failover.isolation_limit counts as %s"
              .formatted(Units.formatTime(next.isolationLimitInForce().orElseThrow())));
    }
    if (next.lease().isPresent() && !next.lease().equals(now.lease())) {
      LeaseTerms lease = next.lease().get();
      notes.add(
          "a primary whose commits wait for no standby stops if for %s neither the managers nor all other nodes confirm that it is still the primary"
              .formatted(
                  Units.formatTime(lease.withLengthAtLeast(view.leases().shortest()).length())));
    }
    if (next.lease().filter(LeaseTerms::needsWatchdog).isPresent()
        && !next.lease().equals(now.lease())) {
      notes.add(
          "the lease is a fence only on hosts with agent.watchdog; to see which have one: primacy check");
    }
    if (view.state().isPaused() && !next.equals(now)) {
      notes.add(
          "the cluster is paused, so the synchronous standbys stay as they are until: primacy resume");
    }
    return notes;
  }

  private static boolean needsEveryNode(ClusterView view, Policy policy) {
    return policy.synchronousStandbys() > 0
        && view.state().hasHadPrimary()
        && policy.synchronousStandbys() >= listStandbys(view, policy.withOtherZone(false)).size()
        && policy.asyncFallbackDelay(view.state().nodes().countJoinedStandbys()).isEmpty();
  }

  private static List<NodeId> listStandbys(ClusterView view, Policy policy) {
    NodeId primary = view.state().primaryEpochs().getLast().primary();
    return view.state().nodes().ids().stream()
        .filter(node -> !node.equals(primary) && view.canAcknowledge(node))
        .filter(
            node -> !policy.otherZone() || view.state().nodes().areInDifferentZones(primary, node))
        .toList();
  }

  private static boolean isStreaming(ClusterView view, NodeId node) {
    return view.runningStandby(node).isPresent()
        && view.state().nodes().grantOf(node).flatMap(view::findStreamingWalsender).isPresent();
  }

  private static boolean hasBacklog(ClusterView view, NodeId node) {
    return view.runningStandby(node).filter(s -> !view.isUsualLag(s.unreplayedBytes())).isPresent();
  }
}
