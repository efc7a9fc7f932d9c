package dev.primacy.manager.operator;

import dev.primacy.api.v1.ActivityFound;
import dev.primacy.core.id.ClusterId;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.report.Defect.Kind;
import dev.primacy.core.view.Fitness;
import dev.primacy.manager.agents.AgentStreams;
import dev.primacy.manager.control.ReplicatedClusters;
import dev.primacy.os.Deadline;
import dev.primacy.wire.ApiEnums;
import dev.primacy.wire.FitnessMapper;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.locks.LockSupport;

/**
 * Lets agents inspect their servers, and waits until their reports have what they found. So the
 * decisions know whatever an operator is then shown.
 */
record ServerInspections(ReplicatedClusters clusters, AgentStreams agents)
    implements SwitchoverHandler.Inquiry {
  private static final Duration REPORT_TIMEOUT = Duration.ofMillis(500);
  private static final Duration INTERVAL = Duration.ofMillis(10);
  private static final Set<Kind> INSPECTED = Set.of(Kind.COLLATION_MISMATCH, Kind.MISSING_SOFTWARE);

  @Override
  public List<ActivityFound> queryActivity(ClusterId cluster, List<NodeId> nodes) {
    List<ActivityFound> found = agents.questions().queryActivity(cluster, nodes);
    Deadline deadline = Deadline.after(REPORT_TIMEOUT);
    for (int i = 0; i < nodes.size(); i++) {
      while (!isReported(cluster, nodes.get(i), found.get(i)) && !deadline.hasPassed()) {
        LockSupport.parkNanos(INTERVAL.toNanos());
      }
    }
    return found;
  }

  private boolean isReported(ClusterId cluster, NodeId node, ActivityFound answer) {
    Fitness fitness = clusters.view(cluster.name()).fitness();
    if (ApiEnums.CLIENT_PROBE_STATE
        .find(answer.getClientProbe())
        .filter(state -> state != fitness.conditionOf(node).clientProbe().state())
        .isPresent()) {
      return false;
    }
    return !answer.hasFound()
        || fitness.listDefects(node).stream()
            .filter(d -> INSPECTED.contains(d.kind()))
            .toList()
            .equals(FitnessMapper.readDefects(answer.getFound().getInventory().getDefectsList()));
  }
}
