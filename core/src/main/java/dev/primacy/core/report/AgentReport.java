package dev.primacy.core.report;

import dev.primacy.core.cluster.ClusterState;
import dev.primacy.core.config.NodeSettings;
import dev.primacy.core.config.Policy;
import dev.primacy.core.id.Address;
import dev.primacy.core.id.Epoch;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.id.RecoveryGeneration;
import dev.primacy.core.operation.Operation;
import dev.primacy.core.order.Goal;
import dev.primacy.core.order.Incarnation;
import dev.primacy.core.time.MonoTime;
import java.util.Optional;

/**
 * An agent's report on itself and its server. The agent reads the facts only after it has saved the
 * accepted order. Therefore a report that no WAL receiver runs can make a standby a failover
 * candidate.
 *
 * @param asked when the agent began to collect the report, on its own monotonic clock; a {@code
 *     Lease} is counted from then
 */
public record AgentReport(
    NodeId node,
    NodeSettings settings,
    Incarnation incarnation,
    AgentMemory memory,
    LocalFacts facts,
    MonoTime asked) {

  public ObservedServer server() {
    return facts.server();
  }

  public AgentReport with(NodeSettings changed) {
    return new AgentReport(node, changed, incarnation, memory, facts, asked);
  }

  public AgentReport with(LocalFacts changed) {
    return new AgentReport(node, settings, incarnation, memory, changed, asked);
  }

  /** Whether the data directory holds nothing that could be lost. */
  public boolean isEmpty() {
    return server() instanceof ObservedServer.Absent && facts.token().isEmpty();
  }

  public Epoch promisedEpoch() {
    return memory.accepted().epoch();
  }

  /**
   * Whether the agent has promised the current epoch to managers of the current generation. A
   * paused agent enforces nothing, so its promise does not count.
   */
  public boolean hasPromised(ClusterState state) {
    return memory.accepted().generation().equals(state.generation())
        && !memory.isPassive()
        && promisedEpoch().equals(state.epoch());
  }

  /** Whether an agent that enrolled later has been registered under this one's name. */
  public boolean isReplaced(ClusterState state) {
    return memory.enrolled()
        && state
            .nodes()
            .find(node)
            .filter(n -> memory.enrolmentIndex() < n.enrolmentIndex())
            .isPresent();
  }

  /** Whether the agent has enrolled, and the cluster's record has not changed since. */
  public boolean hasJustEnrolled(ClusterState state) {
    return memory.goal() instanceof Goal.Enrol
        && hasPromised(state)
        && memory.enrolmentIndex() == state.revision();
  }

  /**
   * Whether the agent has ever heard of a primary. If not, its node holds nothing that could be
   * lost.
   */
  public boolean knowsOfAPrimary() {
    if (memory.isObserving()) {
      return true;
    }
    return memory.enrolled()
        && !(promisedEpoch().equals(Epoch.NONE)
            && memory.accepted().generation().equals(RecoveryGeneration.FIRST));
  }

  /**
   * Whether the agent has obeyed managers that knew more about the cluster than this record. Either
   * the cluster was recovered since, or it was lost and created again under the same name.
   */
  public boolean isBeyond(ClusterState state) {
    if (state.operation() instanceof Operation.Adopting || state.isStandbyCluster()) {
      // Only the generations are compared here, because the agent may hear of the first epoch
      // before this manager does.
      return state.generation().isBefore(memory.accepted().generation());
    }
    return state.generation().isBefore(memory.accepted().generation())
        || (state.epoch().equals(Epoch.NONE) && !promisedEpoch().equals(Epoch.NONE))
        // A cluster with the name of a deleted one begins at that cluster's last epoch.
        || (state.primaryEpochs().isEmpty()
            && state.generation().equals(memory.accepted().generation())
            && state.epoch().isBefore(promisedEpoch()));
  }

  /**
   * Whether the agent promised {@code epoch} under an order based on the log at {@code index} or
   * later.
   */
  public boolean obeys(Epoch epoch, long index) {
    return hasAccepted(epoch, index) && !memory.isPassive();
  }

  /** Like {@link #obeys}, but the order may be a pause, in which the agent enforces nothing. */
  public boolean hasAccepted(Epoch epoch, long index) {
    return memory.enrolled()
        && memory.accepted().epoch().equals(epoch)
        && memory.accepted().index() >= index;
  }

  /**
   * Returns the primary to which this agent must confirm that it still follows. A primary needs
   * that to extend its lease without managers. Usually the standby's server confirms it, so the
   * agent answers only while its server does not stream.
   *
   * @param lastHeard the primary that the managers last named to this process
   */
  public Optional<Address> findPrimaryToAnswer(Policy policy, Optional<Address> lastHeard) {
    if (policy.lease().isEmpty()) {
      return Optional.empty();
    }
    return switch (memory.goal()) {
      case Goal.BeStandby standby ->
          server() instanceof ObservedServer.Standby own && own.receiving()
              ? Optional.empty()
              : Address.parse(standby.primary().orElse(standby.upstream()));
      case Goal.Rebuild rebuild -> Address.parse(rebuild.source());
      case Goal.Detached _, Goal.Stopped _, Goal.CatchUp _ -> lastHeard;
      case Goal.Paused _ ->
          server() instanceof ObservedServer.Primary ? Optional.empty() : lastHeard;
      case Goal.Enrol _,
          Goal.Bootstrap _,
          Goal.BePrimary _,
          Goal.PrepareSwitchover _,
          Goal.StopPrimary _,
          Goal.PromiseOnly _,
          Goal.Observe _,
          Goal.Adopt _,
          Goal.FollowSource _,
          Goal.FollowStandbyLeader _,
          Goal.Drill _ ->
          Optional.empty();
    };
  }

  /** Whether this report differs from {@code earlier} in more than the time. */
  public boolean differsFrom(AgentReport earlier) {
    return !withTimesResetTo(earlier.asked).equals(earlier.withTimesResetTo(earlier.asked));
  }

  private AgentReport withTimesResetTo(MonoTime when) {
    return new AgentReport(node, settings, incarnation, memory, facts.withoutTimes(), when);
  }
}
