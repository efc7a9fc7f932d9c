package dev.primacy.core.operation;

import dev.primacy.core.evidence.EpochCause;
import dev.primacy.core.evidence.PrimaryChoice;
import dev.primacy.core.evidence.Verdict;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.wal.Lsn;
import java.util.List;
import java.util.Optional;

/**
 * The operation that is under way in a cluster, such as a failover or a switchover; {@link Steady}
 * if there is none. There is never more than one. It is replicated, so that the next leader resumes
 * it where it stands.
 */
public sealed interface Operation {

  /** The cluster has a name and no primary yet. */
  record Created() implements Operation {}

  /** The first primary is being created. */
  record Bootstrapping() implements Operation {}

  /** A confirmed primary is serving, and no operation is under way. */
  record Steady() implements Operation {}

  /**
   * A switchover is announced. The primary still serves, and prepares for a quick stop.
   *
   * @param index the log index of the request, which is also the operation's number
   */
  record PreparingSwitchover(Switchover request, long index) implements Operation {}

  /**
   * The next epoch has begun for the old primary only. Its agent stops it, while the standbys go on
   * acknowledging commits under the last epoch.
   *
   * @param index the log index at which this epoch began
   */
  record StoppingPrimary(Switchover request, long index) implements Operation {}

  /**
   * The next epoch has begun, and its primary is not chosen yet. The old primary must lose the
   * power to acknowledge commits before another node gains it.
   *
   * @param index the log index at which this phase began; only standbys detached under this index
   *     or a later one count as candidates
   * @param preferred the node to choose if it is as safe as any other: the target of an operator's
   *     request, or the old primary after an aborted switchover
   * @param forced the operator's statements that replace missing evidence
   */
  record ChoosingPrimary(
      EpochCause cause, long index, Optional<NodeId> preferred, Optional<ForcedFailover> forced)
      implements Operation {

    /**
     * Whether this is part of a switchover: no node has failed, and the old primary can soon serve
     * again.
     */
    public boolean isPlanned() {
      return preferred.isPresent() && forced.isEmpty() && !followsSwitchoverForFault();
    }

    /**
     * Whether the old primary was ordered to stop because of a fault. It is not reinstated then.
     */
    public boolean followsSwitchoverForFault() {
      return preferred.isPresent()
          && forced.isEmpty()
          && cause.verdict() != Verdict.REPLACED_ON_REQUEST;
    }
  }

  /** The next primary is chosen, and not confirmed yet. */
  record Promoting(PrimaryChoice choice, long index) implements Operation {}

  /**
   * The agents only observe their servers: the cluster was created for an adoption, or was
   * released.
   *
   * @param primary the node that was released as the primary; empty if none was
   */
  record Observing(Optional<NodeId> primary) implements Operation {}

  /** The agents prepare their servers for an adoption. Replication goes on as it was. */
  record Adopting(Adoption request, Observing before) implements Operation {}

  /**
   * The cluster is a standby cluster: it follows another site, and never promotes a node by itself.
   *
   * @param id a number that differs between sites, and changes each time that this site becomes a
   *     standby cluster
   * @param leader the standby leader, which streams from the other site
   * @param handover present if the cluster demoted its primary in a planned move
   * @param acceptedForks an operator has discarded all WAL that leaves the source's history at
   *     these positions
   * @param drill present during a drill, which ends at the latest with this operation
   */
  record Following(
      long id,
      Optional<NodeId> leader,
      Optional<Handover> handover,
      List<Lsn> acceptedForks,
      Optional<SiteDrill> drill)
      implements Operation {
    public Following {
      acceptedForks = List.copyOf(acceptedForks);
    }

    public Following withLeader(Optional<NodeId> next) {
      return new Following(id, next, handover, acceptedForks, drill);
    }

    /** Returns a copy with another drill, or without one. */
    public Following withDrill(Optional<SiteDrill> next) {
      return new Following(id, leader, handover, acceptedForks, next);
    }
  }
}
