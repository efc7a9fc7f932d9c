package dev.primacy.simulation;

import dev.primacy.core.cluster.ClusterState;
import dev.primacy.core.cluster.Node;
import dev.primacy.core.cluster.ZonePromise;
import dev.primacy.core.durability.LoggedDurabilityRule;
import dev.primacy.core.durability.PrimaryEpoch;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.operation.Operation;

/**
 * Checks whether a simulated cluster is right to stay down until an operator acts.
 *
 * <p>It is right if more was permanently lost than its durability rule survives. Then the remaining
 * nodes cannot prove that they hold all acknowledged commits, or too few are left to acknowledge
 * new ones. Waiting avoids a loss of data.
 */
final class UnavoidableOutageCheck {

  private final World world;

  UnavoidableOutageCheck(World world) {
    this.world = world;
  }

  boolean holds() {
    if (!world.raft().isLost() && lacksOtherZones(world.raft().state())) {
      return true;
    }
    if (isIntact()) {
      return false;
    }
    if (world.raft().isLost()) {
      // So much is lost that an operator has to decide which data counts.
      return true;
    }
    ClusterState state = world.raft().state();
    return areTooFew(state) || isBeyondProof(state);
  }

  /** Whether nothing is lost, and no operator has given a node up. Such a cluster never waits. */
  private boolean isIntact() {
    return !world.faultScheduler().hasDestroyed()
        && world.agents().keySet().stream()
            .allMatch(n -> world.agent(n).isPowered() && !isGivenUp(n));
  }

  /**
   * Whether too few standbys are left to acknowledge a commit, and the policy does not allow
   * commits to wait for fewer.
   */
  private boolean areTooFew(ClusterState state) {
    return world.present().size() - 1 < state.policy().required()
        && state.policy().fallbackInForce().waitWith(state.nodes().size() - 1).isEmpty();
  }

  /** Whether commits must wait for more standbys than are left outside the primary's zone. */
  private boolean lacksOtherZones(ClusterState state) {
    ZonePromise zones = new ZonePromise(state);
    return zones.isMade()
        && !zones.mayFallBack()
        && state
            .primary()
            .filter(primary -> world.agent(primary).isPowered())
            .filter(primary ->
                zones.allowed(primary, world.present()).size() < state.policy().required())
            .isPresent();
  }

  private boolean isBeyondProof(ClusterState state) {
    return switch (state.operation()) {
      case Operation.Created _,
          Operation.Observing _,
          Operation.Adopting _,
          Operation.Bootstrapping _ ->
          world.faultScheduler().hasDestroyed();
      case Operation.Steady _,
          Operation.PreparingSwitchover _,
          Operation.StoppingPrimary _,
          Operation.ChoosingPrimary _,
          Operation.Promoting _ ->
          state.primaryEpochs().stream().anyMatch(this::isBeyondProof);
    };
  }

  private boolean isBeyondProof(PrimaryEpoch primaryEpoch) {
    return !isEvidenceFor(primaryEpoch.primary(), primaryEpoch.grant())
        && (world.raft().state().pauses().leavesInDoubt(primaryEpoch)
            || primaryEpoch.rulesToProve(world.raft().state().primaryEpochs()).stream()
                .anyMatch(this::isBeyondProof));
  }

  private boolean isBeyondProof(LoggedDurabilityRule logged) {
    long left =
        logged.rule().syncStandbys().stream()
            .filter(a -> isEvidenceFor(a.node(), a.number()))
            .filter(a -> !world.faultScheduler().wasNameTaken(a))
            .count();
    return logged.rule().isAsync() || left < logged.rule().candidatesNeeded();
  }

  private boolean isGivenUp(NodeId node) {
    return world.raft().state().isObserved(node)
        || world
            .raft()
            .state()
            .nodes()
            .find(node)
            .flatMap(Node::rebuild)
            .filter(Node.Rebuild::voidsData)
            .isPresent();
  }

  private boolean isEvidenceFor(NodeId node, long number) {
    return !isGivenUp(node)
        && world.agent(node).isPowered()
        && world.agent(node).stateFile().isEvidenceFor(number)
        && world.host(node).hasDataOf(world.raft().state().systemId());
  }
}
