package dev.primacy.core.cluster;

import dev.primacy.core.config.ClusterConfiguration;
import dev.primacy.core.config.Policy;
import dev.primacy.core.id.ClusterId;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.id.RecoveryGeneration;
import dev.primacy.core.operation.Outage;
import java.util.List;

/**
 * One entry of the replicated log.
 *
 * @param atMillis the proposer's wall clock, for the audit record only: no decision depends on it
 */
public record Entry(Change change, long atMillis) {

  /** The change that an entry makes. */
  public sealed interface Change {

    /** Creates a cluster without nodes. If it is {@code observed}, it waits for an adoption. */
    record CreateCluster(ClusterId cluster, ClusterConfiguration configuration, boolean observed)
        implements Change {
      public CreateCluster(ClusterId cluster, ClusterConfiguration configuration) {
        this(cluster, configuration, false);
      }

      public CreateCluster(ClusterId cluster, Policy policy) {
        this(cluster, ClusterConfiguration.createInitial(policy));
      }
    }

    /**
     * Forgets a cluster, except for its {@link AllClusters.Tombstone}.
     *
     * @param basis the revision that the proposer saw
     */
    record DeleteCluster(ClusterId cluster, long basis) implements Change {}

    /**
     * Changes one cluster.
     *
     * @param basis the revision that the proposer saw
     */
    record InCluster(ClusterId cluster, long basis, ReplicatedCommand command) implements Change {}

    /**
     * Takes over a cluster's record from its agents, because these managers have lost it or have an
     * older generation of it.
     *
     * @param gone the nodes that did not answer and that an operator declared lost; data that only
     *     they hold are lost
     */
    record RecoverCluster(ClusterState record, RecoveryGeneration generation, List<NodeId> gone)
        implements Change {
      public RecoverCluster {
        gone = List.copyOf(gone);
      }
    }

    /** Records a request of an operator, after it was accepted or refused. */
    record RecordRequest(RecordedRequest request) implements Change {}

    /** Makes the managers refuse a certificate, for good. */
    record RevokeCertificate(Revocation revocation) implements Change {}

    /** Records what the leader has observed of a pooler or a slot. */
    record Track(ClusterId cluster, TrackedItem item) implements Change {}

    /** Records the beginning or the end of a period without writes. */
    record RecordOutage(ClusterId cluster, Outage outage) implements Change {}

    /** Dismisses the warning about a missing pooler or a lost slot, at an operator's request. */
    record Dismiss(ClusterId cluster, TrackedItem.Kind kind, String name) implements Change {}

    /** Records that every manager understands the commands up to this level. */
    record RaiseFeatureLevel(int level) implements Change {}
  }
}
