package dev.primacy.core.view;

import dev.primacy.core.evidence.Observation;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.observation.ProbeResult;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * Tells whether other nodes could recently connect to a node's PostgreSQL server. Their agents try
 * it when the managers ask them to. Only such an attempt shows whether a standby could follow a
 * node that was not primary before: a firewall may admit connections to the old primary only.
 */
public final class PeerConnections {

  private final ClusterView view;

  private PeerConnections(ClusterView view) {
    this.view = view;
  }

  public static PeerConnections of(ClusterView view) {
    return new PeerConnections(view);
  }

  /** Whether any node has recently connected to {@code node}. */
  public boolean isReached(NodeId node) {
    return listRecentProbes(node).anyMatch(e -> e.getValue().answer().canBeFollowed());
  }

  /** Whether the node has accepted a connection, and only its answer did not come in time. */
  public boolean isSlow(NodeId node) {
    return listRecentProbes(node).anyMatch(e -> e.getValue().answer() == ProbeResult.Answer.MUTE);
  }

  /** The nodes that have recently failed to connect to {@code node}. */
  public List<NodeId> listNodesThatCannotReach(NodeId node) {
    return listFailedProbes(node).map(Map.Entry::getKey).toList();
  }

  /** Returns the recent failures to connect to {@code node}, as evidence for the log. */
  public List<Observation> collectEvidenceAgainst(NodeId node) {
    return listFailedProbes(node)
        .map(e ->
            new Observation(
                "agent " + e.getKey(),
                e.getValue().answer().toEvidence(),
                view.now().millisSince(e.getValue().at())))
        .toList();
  }

  private Stream<Map.Entry<NodeId, ProbeResult.Asked>> listFailedProbes(NodeId node) {
    return listRecentProbes(node).filter(e -> !e.getValue().answer().canBeFollowed());
  }

  private Stream<Map.Entry<NodeId, ProbeResult.Asked>> listRecentProbes(NodeId node) {
    return view.observations(node).asked().entrySet().stream()
        .filter(e -> isRecent(e.getValue()) && view.findFreshReport(e.getKey()).isPresent());
  }

  private boolean isRecent(ProbeResult.Asked asked) {
    return view.now().since(asked.at()).compareTo(view.times().responseTimeout()) <= 0;
  }
}
