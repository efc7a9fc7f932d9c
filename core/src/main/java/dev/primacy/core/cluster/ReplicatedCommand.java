package dev.primacy.core.cluster;

import dev.primacy.core.config.NodeSettings;
import dev.primacy.core.config.Policy;
import dev.primacy.core.config.PostgresConfiguration;
import dev.primacy.core.durability.DurabilityRule;
import dev.primacy.core.durability.LoggedDurabilityRule;
import dev.primacy.core.evidence.EpochCause;
import dev.primacy.core.evidence.PrimaryChoice;
import dev.primacy.core.id.Epoch;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.operation.Adoption;
import dev.primacy.core.operation.ForcedFailover;
import dev.primacy.core.operation.OperationProblem;
import dev.primacy.core.operation.PhaseTime;
import dev.primacy.core.operation.SiteDrill;
import dev.primacy.core.operation.Switchover;
import dev.primacy.core.rebuild.RebuildJustification;
import dev.primacy.core.rebuild.RebuildReason;
import dev.primacy.core.wal.DivergedWal;
import dev.primacy.core.wal.Lineage;
import dev.primacy.core.wal.Lsn;
import dev.primacy.core.wal.Timeline;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * A change of one cluster's record. It applies only to the revision that its proposer saw, so that
 * no report about an older epoch changes the log after {@link BeginEpoch}.
 */
public sealed interface ReplicatedCommand {

  /**
   * Adds a node, or registers it again after its agent lost its memory. Its earlier grants become
   * void.
   *
   * @param outdated whether the agent's memory is of an earlier generation, and the node was
   *     missing when the record was recovered. Its data then count for nothing until they are
   *     replaced
   * @param observed whether it brings data that Primacy has neither made nor adopted
   * @param enrolmentIndex the log index at which the node's agent enrolled. Agents of this name
   *     that enrolled earlier are refused; 0 refuses none
   */
  record Register(
      NodeId node, NodeSettings settings, boolean outdated, boolean observed, long enrolmentIndex)
      implements ReplicatedCommand {
    public Register(NodeId node, NodeSettings settings, boolean outdated) {
      this(node, settings, outdated, false, 0);
    }

    public Register(NodeId node, NodeSettings settings) {
      this(node, settings, false);
    }
  }

  /** Updates a node's settings; its grant stays valid. */
  record UpdateSettings(NodeId node, NodeSettings settings) implements ReplicatedCommand {}

  /** Makes the next version of the configuration, unless it equals the current one. */
  record ChangeConfiguration(Policy policy, PostgresConfiguration postgres)
      implements ReplicatedCommand {}

  /** Chooses the node that is to become the first primary. */
  record Bootstrap(NodeId node) implements ReplicatedCommand {}

  /** Records that the first primary is running. */
  record Bootstrapped(long systemId) implements ReplicatedCommand {}

  /** Announces a switchover. */
  record PrepareSwitchover(Switchover request) implements ReplicatedCommand {}

  /** Cancels an announced switchover before it has changed anything. */
  record CancelSwitchover(OperationProblem problem) implements ReplicatedCommand {}

  /** Begins an announced switchover: the next epoch starts, at first for the old primary alone. */
  record StopPrimary(Epoch epoch) implements ReplicatedCommand {}

  /**
   * Extends the epoch of a switchover to the standbys, so that a primary can be chosen as in a
   * failover. The old primary has been stopped and its WAL has arrived, or the switchover has gone
   * wrong.
   *
   * @param preferred the node to choose among equals: the target, or the old primary if the
   *     switchover is aborted
   * @param problem what went wrong; empty if nothing did
   */
  record BeginSwitchoverEpoch(NodeId preferred, Optional<OperationProblem> problem)
      implements ReplicatedCommand {}

  /**
   * Begins the epoch of a failover. From here on, older epochs lose the power to acknowledge
   * commits.
   */
  record BeginEpoch(Epoch epoch, EpochCause cause) implements ReplicatedCommand {}

  /**
   * Begins the epoch of a forced failover, in which the operator's statements replace missing
   * evidence.
   */
  record BeginForcedFailover(ForcedFailover request, EpochCause cause)
      implements ReplicatedCommand {}

  /** Records the choice of the next primary, with the evidence that it is safe. */
  record Choose(Epoch epoch, PrimaryChoice choice) implements ReplicatedCommand {}

  /** Confirms the new primary, whose epoch marker was acknowledged. Subscribers may now see it. */
  record Confirm(Epoch epoch, Lineage lineage, List<PhaseTime> phaseTimes)
      implements ReplicatedCommand {
    public Confirm {
      phaseTimes = List.copyOf(phaseTimes);
    }
  }

  /** Records how much WAL only a lost primary had, as reported after its return. */
  record MeasureLoss(long operation, NodeId primary, long bytes) implements ReplicatedCommand {}

  /**
   * Adds a new durability rule as pending. A node that it no longer names loses its grant.
   *
   * @param watchdog the timeout of the watchdog that backs the rule's lease
   * @param shortestLease the lease is at least this long, whatever the policy says
   * @param busyStandbys standbys that keep their grants, and so their connections, although the
   *     rule no longer names them
   */
  record ChangeRule(
      DurabilityRule rule,
      Optional<Duration> watchdog,
      Duration shortestLease,
      List<NodeId> busyStandbys)
      implements ReplicatedCommand {
    public ChangeRule {
      busyStandbys = List.copyOf(busyStandbys);
    }

    public ChangeRule(DurabilityRule rule) {
      this(rule, Optional.empty(), Duration.ZERO, List.of());
    }
  }

  /**
   * Makes a rule active after it was loaded and its barrier was reached. The log forgets older
   * rules.
   */
  record ActivateRule(long number, Optional<LoggedDurabilityRule.Floor> floor)
      implements ReplicatedCommand {}

  /** Gives a node the next grant number. */
  record GrantSyncStandby(NodeId node) implements ReplicatedCommand {}

  /**
   * Allows a node's data directory to be replaced.
   *
   * @param takenTimeline a timeline number that would be forgotten with the data, as after a
   *     promotion by hand; 0 for none
   * @param wal the WAL that is discarded, for the history
   */
  record OrderRebuild(
      NodeId node,
      RebuildReason reason,
      RebuildJustification justification,
      int takenTimeline,
      Optional<DivergedWal> wal)
      implements ReplicatedCommand {
    public OrderRebuild(NodeId node, RebuildReason reason, RebuildJustification justification) {
      this(node, reason, justification, 0, Optional.empty());
    }
  }

  /**
   * Sets the count of automatic failovers back to 0. An operator requested it, or a primary has
   * lasted for long enough.
   */
  record ResumeFailovers() implements ReplicatedCommand {}

  /** Forgets a node that nothing depends on. If its agent reports again, it is a new node. */
  record RemoveNode(NodeId node) implements ReplicatedCommand {}

  /**
   * Pauses one standby, or the whole cluster if no node is given. It replaces an earlier pause of
   * the same standby or cluster.
   */
  record BeginPause(Optional<NodeId> node, Pauses.Pause pause) implements ReplicatedCommand {}

  /**
   * Ends the pause of one node. With {@code discardAllowed}, it may lose WAL that the primary
   * lacks.
   */
  record ResumeNode(NodeId node, boolean discardAllowed) implements ReplicatedCommand {}

  /**
   * Ends the pause of the whole cluster. The nodes in {@code discardAllowed} may lose their own
   * WAL.
   */
  record ResumeCluster(Optional<PromotedByHand> primary, List<NodeId> discardAllowed)
      implements ReplicatedCommand {
    public ResumeCluster {
      discardAllowed = List.copyOf(discardAllowed);
    }

    public ResumeCluster(Optional<PromotedByHand> primary) {
      this(primary, List.of());
    }

    /**
     * A server that an operator has promoted during the pause, and that is primary from {@code
     * epoch} on.
     */
    public record PromotedByHand(NodeId node, Epoch epoch, Lineage lineage, Lsn flushed) {}
  }

  /**
   * Lets the agents prepare their servers. In a managed cluster, it concerns only the nodes that
   * have joined with data of their own.
   */
  record BeginAdoption(Adoption request) implements ReplicatedCommand {}

  /**
   * Makes the running primary of an adoption the confirmed primary of a new epoch.
   *
   * @param syncStandbys the standbys of the first durability rule; none for W = 0
   * @param empty the nodes without data, which are cloned
   * @param takenTimeline the highest timeline number that any node knows of this database
   */
  record Adopted(
      Lineage lineage,
      Lsn flushed,
      List<NodeId> syncStandbys,
      List<NodeId> empty,
      int takenTimeline)
      implements ReplicatedCommand {
    public Adopted {
      syncStandbys = List.copyOf(syncStandbys);
      empty = List.copyOf(empty);
    }
  }

  /** Ends the adoption of a node that has joined a managed cluster. */
  record NodeAdopted(NodeId node) implements ReplicatedCommand {}

  /**
   * Ends any operation and pause. From now on, the agents only observe.
   *
   * @param primary the node whose server may start as a primary from now on
   */
  record Release(Optional<NodeId> primary) implements ReplicatedCommand {}

  /** A command of a standby cluster, or one that changes the role of a site (decision 0049). */
  sealed interface SiteCommand extends ReplicatedCommand {}

  /** Makes the cluster a standby cluster at once. If it is one, only its accepted forks change. */
  record FollowSource(List<Lsn> acceptedForks) implements SiteCommand {
    public FollowSource {
      acceptedForks = List.copyOf(acceptedForks);
    }
  }

  /** Ends this site's part of a planned move: its primary has stopped cleanly at {@code end}. */
  record HandOver(Lsn end) implements SiteCommand {}

  /**
   * Chooses the node that streams from the source. The first such command also records the
   * database's system identifier.
   */
  record ChooseStandbyLeader(NodeId node, long systemId) implements SiteCommand {}

  /**
   * Ends the rebuild of a node in a standby cluster. Elsewhere the node's next grant ends it, but a
   * standby cluster gives no grants.
   */
  record CompleteRebuild(NodeId node) implements SiteCommand {}

  /** Begins a drill. It voids the node's data, and orders the rebuild that follows the drill. */
  record BeginDrill(SiteDrill drill) implements SiteCommand {}

  /** Ends a drill, so that its node is rebuilt. */
  record EndDrill() implements SiteCommand {}

  /**
   * Begins the epoch in which a standby cluster gets a primary.
   *
   * @param preferred the node to choose if it can be
   * @param end the WAL that the new primary must hold, on {@code lineage}
   * @param takenTimeline the highest timeline number that the source may have taken
   * @param handedOver whether the source is known to have stopped at {@code end}
   * @param besidePrimary whether the source's primary still answers, and the operator lets it keep
   *     running beside the new primary
   */
  record PromoteSite(
      Epoch epoch,
      NodeId preferred,
      Lineage lineage,
      Lsn end,
      int takenTimeline,
      boolean handedOver,
      boolean besidePrimary)
      implements SiteCommand {}

  /**
   * Begins an epoch without a primary, because the other site has taken the writes with the
   * timeline {@code successor}.
   *
   * @param wasServing whether this site has had a primary since then
   */
  record StepDown(Epoch epoch, Timeline successor, boolean wasServing) implements SiteCommand {}

  /**
   * Begins the epoch in which a replaced site gets a primary again, at an operator's request.
   *
   * @param takenTimeline the highest timeline number that the other site may have taken
   */
  record TakeWritesBack(Epoch epoch, int takenTimeline) implements SiteCommand {}
}
