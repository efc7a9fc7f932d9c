package dev.primacy.core.control;

import static dev.primacy.core.safeguard.Safeguard.DETACHED_NODE_KNOWN_TO_PRIMARY;
import static dev.primacy.core.safeguard.Safeguard.LEASE_COUNTS_FROM_DETACH;
import static dev.primacy.core.safeguard.Safeguard.LEASE_KNOWN_TO_PRIMARY;
import static dev.primacy.core.safeguard.Safeguard.LEASE_OUTLASTS_ELECTION;
import static dev.primacy.core.safeguard.Safeguard.NEW_LEADER_ASSUMES_LEASE;
import static dev.primacy.core.safeguard.Safeguard.WAIT_FOR_LONGEST_LEASE;

import dev.primacy.core.cluster.ClusterState;
import dev.primacy.core.durability.LeaseTerms;
import dev.primacy.core.durability.PrimaryEpoch;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.operation.Operation.ChoosingPrimary;
import dev.primacy.core.operation.Operation.StoppingPrimary;
import dev.primacy.core.order.Goal;
import dev.primacy.core.order.Lease;
import dev.primacy.core.report.AgentReport;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.safeguard.Safeguards;
import dev.primacy.core.time.MonoTime;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Grants leases to primaries that acknowledge commits alone, and knows when each lease has expired
 * by this leader's clock. That includes leases that an earlier leader may have granted.
 *
 * <p>The agent counts a lease from before it asked, and the leader from after that request arrived.
 * So the agent's lease ends first, however long the messages take:
 *
 * <pre>
 * agent    asks |------ length ------| stops the server
 * leader       answers |------ length ------|- margin -| may choose a successor
 * </pre>
 *
 * <p>The clocks need not agree on the time. The margin must cover the difference of their rates,
 * and the time to stop the server. An agent that is dead or frozen stops nothing, so this fence is
 * weaker than a quorum, and counts only with a watchdog or if the policy accepts it.
 */
final class Leases {

  private final Safeguards safeguards;
  private final SortedMap<NodeId, Lease> granted = new TreeMap<>();
  private final SortedMap<NodeId, MonoTime> answered = new TreeMap<>();
  // When each node was first seen detached while the next primary is being chosen.
  private final SortedMap<NodeId, MonoTime> detached = new TreeMap<>();
  private final SortedMap<NodeId, MonoTime> lastHeard = new TreeMap<>();
  private Duration shortest = Duration.ZERO;
  private Optional<MonoTime> leadsSince = Optional.empty();

  Leases(Safeguards safeguards) {
    this.safeguards = safeguards;
  }

  void setShortest(Duration length) {
    shortest = length;
  }

  /** How long a lease must be to outlast an election. */
  Duration shortest() {
    return safeguards.isOn(LEASE_OUTLASTS_ELECTION) ? shortest : Duration.ZERO;
  }

  /** Records when this manager became the leader; empty if it no longer is. */
  void setLeaderSince(Optional<MonoTime> since) {
    leadsSince = since;
    granted.clear();
    answered.clear();
  }

  /** Records when a node has stopped confirming to the old primary that it follows. */
  void recordReport(AgentReport report, ClusterState state, MonoTime now) {
    lastHeard.put(report.node(), now);
    if (!report.hasPromised(state)) {
      detached.remove(report.node());
    } else if (state.operation() instanceof ChoosingPrimary
        && report.memory().goal() instanceof Goal.Detached
        && report.server() instanceof ObservedServer.Standby standby
        && standby.isDetached()) {
      detached.putIfAbsent(report.node(), now);
    }
  }

  void recordChange(ClusterState from, ClusterState to) {
    if (!from.primaryEpochs().equals(to.primaryEpochs())) {
      detached.clear();
    }
  }

  static Duration renewalInterval(ClusterState state) {
    return findHolder(state)
        .flatMap(state::findRequiredLease)
        .map(LeaseTerms::renewalInterval)
        .orElse(Duration.ZERO);
  }

  /** Returns the node whose lease must be renewed; empty while its successor is being chosen. */
  static Optional<NodeId> findHolder(ClusterState state) {
    // The lease is still renewed during a switchover's stop and after a release. A clean stop may
    // take longer than a lease lasts. So may the effect that an agent is performing when its
    // cluster is released.
    Optional<NodeId> primary =
        state.operation() instanceof StoppingPrimary switchover
            ? Optional.of(switchover.request().from())
            : state.primary().or(state::releasedPrimary);
    return primary.filter(state::isLeased);
  }

  /** Returns the old primary whose lease must expire before another node is chosen. */
  static Optional<NodeId> findAwaitedHolder(ClusterState state) {
    return state.operation() instanceof ChoosingPrimary
        ? Optional.of(state.primaryEpochs().getLast().primary()).filter(state::isLeased)
        : Optional.empty();
  }

  /** Returns the lease to send to the node with its goal; empty if it gets none. */
  Optional<Lease> grant(
      ClusterState state,
      NodeId node,
      Optional<ReportsToConfirmedLeader.Heard> heard,
      MonoTime now) {
    Optional<LeaseTerms> terms = state.findRequiredLease(node);
    if (findHolder(state).filter(node::equals).isEmpty() || heard.isEmpty() || terms.isEmpty()) {
      return Optional.empty();
    }
    Lease lease =
        new Lease(heard.get().incarnation().agent(), heard.get().asked(), terms.get().length());
    if (!lease.equals(granted.put(node, lease))) {
      answered.put(node, now);
    }
    return Optional.of(lease);
  }

  /**
   * Returns when the lease of each possible primary has certainly expired; empty if this manager is
   * not the leader.
   *
   * <p>Leases are not in the log, so a new leader does not know those of earlier leaders. But a
   * leader grants a lease only after it has committed an entry that it proposed after the request.
   * That is impossible once a successor is elected. So every earlier lease was asked for before
   * this leadership began, and it is safe to count from then.
   *
   * <p>The primary extends its lease itself while all other nodes follow it. So the end moves on
   * with {@code now} until one of them has detached.
   */
  SortedMap<NodeId, MonoTime> computeExpiryTimes(ClusterState state, MonoTime now) {
    SortedMap<NodeId, MonoTime> ends = new TreeMap<>();
    if (leadsSince.isEmpty()) {
      return ends;
    }
    for (PrimaryEpoch primaryEpoch : state.primaryEpochs()) {
      NodeId node = primaryEpoch.primary();
      Optional<LeaseTerms> terms =
          safeguards.isOn(WAIT_FOR_LONGEST_LEASE)
              ? state.findLongestLease(node)
              : state.policy().lease();
      if (safeguards.isOff(LEASE_KNOWN_TO_PRIMARY)) {
        terms = terms.or(state.policy()::lease);
      } else if (primaryEpoch.mayBeAsync() && !primaryEpoch.isBoundByLease()) {
        ends.remove(node);
        continue;
      }
      MonoTime last = answered.getOrDefault(node, leadsSince.get());
      boolean waits = safeguards.isOn(NEW_LEADER_ASSUMES_LEASE) || answered.containsKey(node);
      terms.ifPresent(t -> {
        MonoTime ofGrant = waits ? last.plus(t.lengthWithMargin()) : last;
        MonoTime ofExtension =
            computeLastFollowedTime(state, node, now).plus(t.waitTimeAfterDetach());
        boolean extended =
            ofGrant.isBefore(ofExtension) && safeguards.isOn(LEASE_COUNTS_FROM_DETACH);
        ends.put(node, extended ? ofExtension : ofGrant);
      });
    }
    return ends;
  }

  /**
   * Returns the last time at which all nodes may have followed this primary. A detached node counts
   * only while its reports arrive: if its host were restored from an image, it would confirm the
   * primary again.
   */
  private MonoTime computeLastFollowedTime(ClusterState state, NodeId primary, MonoTime now) {
    return detached.entrySet().stream()
        .filter(e ->
            !lastHeard
                .getOrDefault(e.getKey(), now)
                .plus(state.policy().times().responseTimeout())
                .isBefore(now))
        .filter(e ->
            state.isInFollowerCheckOf(primary, e.getKey())
                || safeguards.isOff(DETACHED_NODE_KNOWN_TO_PRIMARY))
        .map(Map.Entry::getValue)
        .reduce(now, (one, other) -> one.isBefore(other) ? one : other);
  }
}
