package dev.primacy.core.operation;

import dev.primacy.core.id.NodeId;
import dev.primacy.core.wal.Timeline;
import java.util.List;

/**
 * An operator's request to manage servers that already run. It is valid only for the primary that
 * the operator saw.
 *
 * @param primary in a standby cluster, its standby leader
 * @param token the number that each agent writes into its data directory when it is ready
 * @param standbys the nodes that keep their data, besides the primary
 * @param discarded the nodes whose data are replaced by a clone
 */
public record Adoption(
    NodeId primary,
    long systemId,
    Timeline timeline,
    long token,
    List<NodeId> standbys,
    List<NodeId> discarded,
    String requestedBy,
    boolean standbyCluster) {
  public Adoption {
    standbys = List.copyOf(standbys);
    discarded = List.copyOf(discarded);
  }

  public boolean keepsDataOf(NodeId node) {
    return primary.equals(node) || standbys.contains(node);
  }
}
