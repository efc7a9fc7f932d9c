package dev.primacy.core.candidate;

import static dev.primacy.core.safeguard.Safeguard.HOST_OFF_IS_CONFIRMED;
import static dev.primacy.core.safeguard.Safeguard.LEASE_KNOWN_TO_PRIMARY;
import static dev.primacy.core.safeguard.Safeguard.PRIMARY_DATA_INTACT;
import static dev.primacy.core.safeguard.Safeguard.PROVE_PENDING_RULES;
import static dev.primacy.core.safeguard.Safeguard.WAIT_FOR_LEASE_EXPIRY;

import dev.primacy.core.cluster.Pauses;
import dev.primacy.core.durability.DurabilityRule;
import dev.primacy.core.durability.LoggedDurabilityRule;
import dev.primacy.core.durability.PrimaryEpoch;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.report.AgentMemory;
import dev.primacy.core.report.AgentReport;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.safeguard.Safeguards;
import dev.primacy.core.view.ClusterView;
import dev.primacy.core.wal.Position;
import java.util.List;
import java.util.Optional;

/**
 * What the managers know of a node that may have acknowledged commits. A node that was chosen but
 * never confirmed is one too, because it may have been promoted unseen.
 *
 * @param rules every rule by which it may have acknowledged a commit
 * @param isStopped its agent has promised the new epoch, and reports that it is no running primary
 * @param finalPosition where its WAL ends for good, as its agent reports after that promise
 * @param isHostOff its fence command has confirmed that its host is off
 * @param hasLeaseExpired its agent must have stopped the server by now, and nobody sees it run
 */
record OldPrimary(
    PrimaryEpoch logged,
    List<LoggedDurabilityRule> rules,
    boolean isStopped,
    Optional<Position> finalPosition,
    boolean isHostOff,
    boolean hasLeaseExpired,
    boolean hasWatchdog) {

  static OldPrimary observe(
      ClusterView view, PrimaryEpoch logged, List<FailoverCandidate> candidates) {
    NodeId node = logged.primary();
    Safeguards safeguards = view.safeguards();
    // An agent that has promised the new epoch does not start its server as a primary again.
    Optional<AgentReport> promised =
        view.findFreshReport(node).filter(report -> report.hasPromised(view.state()));
    // If the server answers all the same, the command has switched off another host, or the agent
    // has failed to stop the server.
    boolean isSeenAlive = OperatorEvidence.isSeenAlive(view, node);
    boolean isSwitchedOff =
        view.hostFences().isOff(node)
            || (view.hostFences().hasFailed(node) && safeguards.isOff(HOST_OFF_IS_CONFIRMED));
    boolean isLeaseOver = view.isLeaseOver(node) || safeguards.isOff(WAIT_FOR_LEASE_EXPIRY);
    return new OldPrimary(
        logged,
        listRulesInEffect(view, logged, candidates),
        promised.filter(OldPrimary::isServerDown).isPresent(),
        promised
            .filter(report -> hasItsData(report.memory(), logged, safeguards))
            .flatMap(OldPrimary::findEndOfStoppedServer)
            .filter(end -> end.timeline().equals(logged.timeline())),
        isSwitchedOff && !isSeenAlive,
        stopsWhenLeaseExpires(view, logged) && isLeaseOver && !isSeenAlive,
        view.state().isBackedByWatchdog(node));
  }

  NodeId node() {
    return logged.primary();
  }

  /**
   * The primary may have loaded a pending rule without any manager knowing. If 1 of (b) is active
   * and 1 of (b, c) is pending, a commit may be on c alone, so b is not enough.
   */
  private static List<LoggedDurabilityRule> listRulesInEffect(
      ClusterView view, PrimaryEpoch logged, List<FailoverCandidate> candidates) {
    Pauses pauses = view.state().pauses();
    if (pauses.leavesInDoubt(logged)) {
      // Assume the weakest rule. It has no floor, so only the primary's own WAL is complete.
      return List.of(
          new LoggedDurabilityRule(
              pauses.resumedAt(),
              DurabilityRule.NONE_REQUIRED,
              LoggedDurabilityRule.Stage.ACTIVE,
              Optional.empty()));
    }
    // The marker is written after the epoch's rule has replaced those of earlier epochs.
    boolean isMarked = candidates.stream().anyMatch(c -> c.marker().equals(logged.epoch()));
    return logged
        .listRulesToProve(isMarked ? List.of(logged) : view.state().primaryEpochs())
        .stream()
        .filter(rule ->
            view.safeguards().isOn(PROVE_PENDING_RULES)
                || rule.stage() == LoggedDurabilityRule.Stage.ACTIVE)
        .toList();
  }

  /** Whether the primary's agent is known to need a lease, and cannot be paused. */
  static boolean stopsWhenLeaseExpires(ClusterView view, PrimaryEpoch logged) {
    return (logged.isBoundByLease() || view.safeguards().isOff(LEASE_KNOWN_TO_PRIMARY))
        && !view.state().pauses().leavesInDoubt(logged);
  }

  /** Whether the node's data were not rewound, cloned or restored since it became primary. */
  static boolean hasItsData(AgentMemory memory, PrimaryEpoch logged, Safeguards safeguards) {
    return memory.isEvidenceFor(logged.grant()) || safeguards.isOff(PRIMARY_DATA_INTACT);
  }

  /** Whether the reported server is dead, or is a standby that follows no primary. */
  static boolean isServerDown(AgentReport report) {
    return switch (report.server()) {
      case ObservedServer.Down(boolean attached, _) -> !attached;
      case ObservedServer.Standby standby -> standby.isDetached() || standby.isCatchingUp();
      case ObservedServer.Absent _,
          ObservedServer.Unusable _,
          ObservedServer.Unresponsive _,
          ObservedServer.Primary _ ->
          false;
    };
  }

  private static Optional<Position> findEndOfStoppedServer(AgentReport report) {
    Optional<Position> drained = report.facts().stop().drainedWalEnd();
    if (report.server() instanceof ObservedServer.Down(boolean attached, var end)) {
      return attached ? Optional.empty() : end.or(() -> drained);
    }
    // Its agent has started the drained server again, as a standby that still replays.
    boolean isReplaying =
        report.server() instanceof ObservedServer.Unresponsive
            && report.memory().goal().detachesStandby()
            && !report.facts().isStopping();
    return isReplaying ? drained : Optional.empty();
  }
}
