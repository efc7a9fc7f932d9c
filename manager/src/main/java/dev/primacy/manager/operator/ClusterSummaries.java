package dev.primacy.manager.operator;

import static dev.primacy.api.v1.NodeState.NODE_STATE_RUNNING;
import static dev.primacy.api.v1.NodeState.NODE_STATE_STREAMING;

import dev.primacy.api.v1.ClusterStatus;
import dev.primacy.api.v1.ClusterSummary;
import dev.primacy.api.v1.Diagnostic;
import dev.primacy.api.v1.NodeState;
import dev.primacy.api.v1.NodeStatus;
import dev.primacy.api.v1.Phase;
import dev.primacy.api.v1.StatusResponse;
import dev.primacy.manager.diagnostics.DiagnosticCode;
import dev.primacy.manager.diagnostics.Diagnostics;
import dev.primacy.manager.overview.Writes;
import java.util.Comparator;
import java.util.List;
import java.util.Set;

/** Reduces the status of many clusters to one line for each, those with problems first. */
public final class ClusterSummaries {

  private static final int MAX_PROBLEM_LENGTH = 300;
  private static final Set<NodeState> WORKING = Set.of(NODE_STATE_RUNNING, NODE_STATE_STREAMING);
  private static final Set<Phase> BETWEEN_PRIMARIES =
      Set.of(Phase.PHASE_CHOOSING_PRIMARY, Phase.PHASE_PROMOTING);

  private static final Comparator<ClusterSummary> URGENT_FIRST =
      Comparator.comparing((ClusterSummary each) -> each.getProblems() == 0)
          .thenComparing(each -> each.getTakesWrites() || each.getPhase() == Phase.PHASE_FOLLOWING)
          .thenComparing(ClusterSummary::getName);

  private ClusterSummaries() {}

  /** Returns the same status if it has only one cluster, or none. */
  public static StatusResponse summarize(StatusResponse status) {
    if (status.getClustersCount() < 2) {
      return status;
    }
    StatusResponse.Builder brief = status.toBuilder().clearClusters().clearCertificates();
    status.getClustersList().stream()
        .map(ClusterSummaries::summarize)
        .sorted(URGENT_FIRST)
        .forEach(brief::addSummaries);
    return brief.build();
  }

  private static ClusterSummary summarize(ClusterStatus cluster) {
    List<Diagnostic> found =
        cluster.getDiagnosticsList().stream().filter(Diagnostics::isProblem).toList();
    List<NodeStatus> nodes = cluster.getNodesList();
    Writes writes = Writes.of(cluster);
    ClusterSummary.Builder summary =
        ClusterSummary.newBuilder()
            .setName(cluster.getName())
            .setPrimary(BETWEEN_PRIMARIES.contains(cluster.getPhase()) ? "" : cluster.getPrimary())
            .setPhase(cluster.getPhase())
            .setNodes(nodes.size())
            .setWorkingNodes(
                (int) nodes.stream().filter(each -> WORKING.contains(each.getState())).count())
            .setProblems(found.size())
            .setRoutineProblems((int) found.stream().filter(ClusterSummaries::isRoutine).count())
            .setWritesImpaired(writes == Writes.SLOW || writes == Writes.WORK_AT_DATABASE);
    writes.areTaken().ifPresent(summary::setTakesWrites);
    nodes.stream()
        .filter(NodeStatus::hasLagBytes)
        .mapToLong(NodeStatus::getLagBytes)
        .max()
        .ifPresent(summary::setLagBytes);
    if (!found.isEmpty()) {
      summary.setFirstProblem(shortenToOneLine(Diagnostics.describe(found.getFirst())));
    }
    return summary.build();
  }

  private static boolean isRoutine(Diagnostic problem) {
    return problem.getExpected() || DiagnosticCode.PAUSED.matches(problem);
  }

  private static String shortenToOneLine(String problem) {
    String line = problem.replaceAll("\\s+", " ");
    return line.length() <= MAX_PROBLEM_LENGTH
        ? line
        : line.substring(0, MAX_PROBLEM_LENGTH) + "...";
  }
}
