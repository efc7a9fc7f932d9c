package dev.primacy.manager.operator;

import dev.primacy.api.v1.ServerActivity;
import dev.primacy.core.id.ClusterId;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.node.Defect.Kind;
import dev.primacy.manager.agents.AgentStreams;
import dev.primacy.manager.control.ReplicatedClusters;
import dev.primacy.os.Deadline;
import dev.primacy.wire.FitnessMapper;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.locks.LockSupport;

/**
 * Lets agents inspect their servers, and waits until their reports have the defects that they
 * found. So the decisions know whatever an operator is then shown.
 */
record ServerInspections(ReplicatedClusters clusters, AgentStreams agents)
    implements SwitchoverHandler.Inquiry {
  private static final Duration FOR_REPORTS = Duration.ofMillis(500);
  private static final Duration INTERVAL = Duration.ofMillis(10);
  private static final Set<Kind> INSPECTED = Set.of(Kind.COLLATION_MISMATCH, Kind.MISSING_SOFTWARE);

  @Override
  public List<Optional<ServerActivity>> queryActivity(ClusterId cluster, List<NodeId> nodes) {
    List<Optional<ServerActivity>> found = agents.questions().queryActivity(cluster, nodes);
    Deadline deadline = Deadline.after(FOR_REPORTS);
    for (int i = 0; i < nodes.size(); i++) {
      while (found.get(i).isPresent()
          && !isReported(cluster, nodes.get(i), found.get(i).orElseThrow())
          && !deadline.hasPassed()) {
        LockSupport.parkNanos(INTERVAL.toNanos());
      }
    }
    return found;
  }

  private boolean isReported(ClusterId cluster, NodeId node, ServerActivity found) {
    return clusters.view(cluster.name()).fitness().listDefects(node).stream()
        .filter(d -> INSPECTED.contains(d.kind()))
        .toList()
        .equals(FitnessMapper.readDefects(found.getInventory().getDefectsList()));
  }
}
