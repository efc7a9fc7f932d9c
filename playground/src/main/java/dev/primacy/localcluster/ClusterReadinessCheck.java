package dev.primacy.localcluster;

import static dev.primacy.api.v1.NodeState.NODE_STATE_RUNNING;
import static dev.primacy.api.v1.NodeState.NODE_STATE_STREAMING;

import dev.primacy.api.v1.ClusterStatus;
import dev.primacy.api.v1.NodeState;
import dev.primacy.api.v1.NodeStatus;
import dev.primacy.api.v1.Phase;
import dev.primacy.api.v1.Role;
import dev.primacy.wire.EnumMapping;
import java.util.ArrayList;
import java.util.List;

/**
 * Finds what a new cluster still lacks to be ready. It is ready when the primary runs, all standbys
 * stream, and the intended durability rule is active.
 */
public record ClusterReadinessCheck(int nodes, boolean isAsync) {

  /** Returns what is still missing, in words; empty if the cluster is ready. */
  public List<String> listUnmetConditions(List<ClusterStatus> clusters) {
    return clusters.isEmpty()
        ? List.of("no cluster yet")
        : listUnmetConditions(clusters.getFirst());
  }

  private List<String> listUnmetConditions(ClusterStatus cluster) {
    List<String> missing = new ArrayList<>();
    if (cluster.getPhase() != Phase.PHASE_STEADY) {
      missing.add("no confirmed primary");
    }
    if (!cluster.getControllerFault().isEmpty()) {
      missing.add("a bug in the manager: " + cluster.getControllerFault());
    }
    if (cluster.hasCommitWait()) {
      missing.add("commits wait for standbys");
    }
    for (NodeStatus node : cluster.getNodesList()) {
      NodeState wanted =
          node.getRole() == Role.ROLE_PRIMARY ? NODE_STATE_RUNNING : NODE_STATE_STREAMING;
      if (node.getState() != wanted) {
        missing.add(node.getName() + " is " + EnumMapping.toWords(node.getState()));
      }
    }
    if (cluster.getNodesCount() < nodes) {
      missing.add("%d of %d nodes have joined".formatted(cluster.getNodesCount(), nodes));
    }
    if (missing.isEmpty() && !isRuleActive(cluster)) {
      missing.add("synchronous_standby_names is not in effect");
    }
    return missing;
  }

  private boolean isRuleActive(ClusterStatus cluster) {
    if (cluster.getDurability().getPendingCount() > 0) {
      return false;
    }
    boolean waitsForStandbys = !isAsync && nodes > 1;
    return cluster.getDurability().getRequired() == (waitsForStandbys ? 1 : 0)
        && (!waitsForStandbys
            || cluster.getDurability().getSyncStandbysCount()
                == countExpectedSyncStandbys(cluster));
  }

  private long countExpectedSyncStandbys(ClusterStatus cluster) {
    List<String> zones =
        cluster.getNodesList().stream()
            .filter(node -> node.getRole() == Role.ROLE_PRIMARY)
            .map(NodeStatus::getZone)
            .toList();
    return cluster.getPolicy().getOtherZone()
        ? cluster.getNodesList().stream().filter(node -> !zones.contains(node.getZone())).count()
        : nodes - 1;
  }
}
