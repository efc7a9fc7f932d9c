package dev.primacy.simulation.operator;

import dev.primacy.core.cluster.ClusterState;
import dev.primacy.core.cluster.Node;
import dev.primacy.core.cluster.PromotionPriority;
import dev.primacy.core.cluster.ZonePromise;
import dev.primacy.core.durability.LoggedDurabilityRule;
import dev.primacy.core.durability.PrimaryEpoch;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.operation.Operation;
import dev.primacy.core.wal.Position;
import dev.primacy.simulation.cluster.World;
import dev.primacy.simulation.postgres.SimulatedHost;
import dev.primacy.simulation.postgres.SimulatedWalRecord;
import dev.primacy.simulation.scenario.HostSettings;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Checks whether a simulated cluster is right to stay down until an operator acts.
 *
 * <p>It is right if more was permanently lost than its durability rule survives. Then the remaining
 * nodes cannot prove that they hold all acknowledged commits, or too few are left to acknowledge
 * new ones. Waiting avoids a loss of data.
 */
public final class UnavoidableOutageCheck {

  private final World world;

  public UnavoidableOutageCheck(World world) {
    this.world = world;
  }

  public boolean holds() {
    if (!world.raft().isLost() && (areTooFew(world.present()) || mayNoneBePromoted())) {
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
    return isBeyondProof(state);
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
  public boolean areTooFew(Set<NodeId> present) {
    ClusterState state = world.raft().state();
    ZonePromise zones = new ZonePromise(state);
    long left =
        state
            .primary()
            .filter(present::contains)
            .map(primary ->
                zones.filterAllowed(primary, present).stream()
                    .filter(n -> !n.equals(primary) && canAcknowledge(n))
                    .count())
            .orElse(present.size() - 1L);
    return left < state.policy().required() && state.asyncFallbackDelay().isEmpty();
  }

  /** Does not ask the production code, whose answer is under test. */
  public boolean canAcknowledge(NodeId node) {
    HostSettings host = world.scenario().host(node.name());
    return host.acknowledge() && !(host.delayed() && world.raft().state().policy().remoteApply());
  }

  /**
   * Whether a primary is needed, and no node without {@code promotion: must_not} has or can stream
   * the newest WAL.
   */
  private boolean mayNoneBePromoted() {
    ClusterState state = world.raft().state();
    if (state.systemId().isEmpty()
        || state
            .primary()
            .filter(n ->
                world.host(n).isPrimary()
                    && isEvidenceFor(n, state.primaryEpochs().getLast().grant()))
            .isPresent()) {
      return false;
    }
    List<SimulatedHost> withData =
        world.present().stream()
            .filter(n -> !isGivenUp(n))
            .map(world::host)
            .filter(host -> host.hasDataOf(state.systemId()))
            .toList();
    List<SimulatedHost> excluded =
        withData.stream()
            .filter(host -> world.settingsOf(host.id()).promotion() == PromotionPriority.MUST_NOT)
            .toList();
    return !excluded.isEmpty()
        && withData.stream()
            .allMatch(host ->
                excluded.contains(host)
                    || excluded.stream()
                        .anyMatch(
                            other -> end(host).isBefore(end(other)) && !other.canSendWalTo(host)));
  }

  /** WAL from after a promotion by hand does not count. */
  private Position end(SimulatedHost host) {
    SimulatedWalRecord last = host.wal().orElseThrow();
    return world.raft().state().primaryEpochs().stream()
        .map(
            epoch -> epoch.writtenLineage().findLastSharedPosition(last.lineage(), last.position()))
        .max(Comparator.naturalOrder())
        .orElse(last.position());
  }

  private boolean isBeyondProof(ClusterState state) {
    return switch (state.operation()) {
      case Operation.Created _,
          Operation.Observing _,
          Operation.Adopting _,
          Operation.Following _,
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
    if (primaryEpoch.origin() == PrimaryEpoch.Origin.SOURCE) {
      return !hasHolderOf(primaryEpoch.start());
    }
    return !isEvidenceFor(primaryEpoch.primary(), primaryEpoch.grant())
        && (world.raft().state().pauses().leavesInDoubt(primaryEpoch)
            || primaryEpoch.listRulesToProve(world.raft().state().primaryEpochs()).stream()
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

  public boolean hasHolderOf(Position wanted) {
    return listWalEnds().anyMatch(wal -> wal.lineage().holds(wal.position(), wanted));
  }

  /** Leaves out the nodes that are lost or given up. */
  public Stream<SimulatedWalRecord> listWalEnds() {
    return world.present().stream()
        .filter(node -> !isGivenUp(node))
        .flatMap(node -> world.host(node).wal().stream());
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
