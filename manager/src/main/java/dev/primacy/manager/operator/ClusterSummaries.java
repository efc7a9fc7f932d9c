package dev.primacy.manager.operator;

import dev.primacy.api.v1.CertificateStatus;
import dev.primacy.api.v1.ClusterStatus;
import dev.primacy.api.v1.ClusterSummary;
import dev.primacy.api.v1.NodeStatus;
import dev.primacy.api.v1.Phase;
import dev.primacy.api.v1.StatusResponse;
import dev.primacy.api.v1.Verdict;
import dev.primacy.manager.rpc.LimitedAnswers;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * Reduces the status of many clusters to one line for each, those with problems first.
 *
 * @param problems says in words what is wrong, the most urgent first
 */
public record ClusterSummaries(Function<StatusResponse, List<String>> problems) {

  private static final int LONGEST_PROBLEM = 300;
  private static final Set<String> WORKING = Set.of("running", "streaming");
  private static final Set<Phase> BETWEEN_PRIMARIES =
      Set.of(Phase.PHASE_CHOOSING_PRIMARY, Phase.PHASE_PROMOTING);
  private static final Set<Verdict> IN_DOUBT =
      Set.of(
          Verdict.VERDICT_UNKNOWN,
          Verdict.VERDICT_SUSPECTED,
          Verdict.VERDICT_DUPLICATE,
          Verdict.VERDICT_STATE_LOST);
  private static final Comparator<ClusterSummary> URGENT_FIRST =
      Comparator.comparing((ClusterSummary each) -> each.getProblems() == 0)
          .thenComparing(ClusterSummary::getTakesWrites)
          .thenComparing(ClusterSummary::getName);

  /** Returns the same status if it has only one cluster, or none. */
  public StatusResponse of(StatusResponse status) {
    if (status.getClustersCount() < 2) {
      return status;
    }
    Map<Optional<String>, List<CertificateStatus>> certificates =
        status.getCertificatesList().stream()
            .collect(Collectors.groupingBy(LimitedAnswers::clusterOf));
    StatusResponse.Builder brief =
        status.toBuilder()
            .clearClusters()
            .clearCertificates()
            .addAllCertificates(certificates.getOrDefault(Optional.empty(), List.of()));
    status.getCertificatesList().stream()
        .filter(each -> LimitedAnswers.clusterOf(each).isPresent())
        .min(Comparator.comparingLong(CertificateStatus::getRemainingSeconds))
        .ifPresent(brief::addCertificates);
    status.getClustersList().stream()
        .map(each -> of(each, certificates.getOrDefault(Optional.of(each.getName()), List.of())))
        .sorted(URGENT_FIRST)
        .forEach(brief::addSummaries);
    return brief.build();
  }

  private ClusterSummary of(ClusterStatus cluster, List<CertificateStatus> certificates) {
    List<String> found =
        new ArrayList<>(problems.apply(StatusResponse.newBuilder().addClusters(cluster).build()));
    found.addAll(
        problems.apply(StatusResponse.newBuilder().addAllCertificates(certificates).build()));
    List<NodeStatus> nodes = cluster.getNodesList();
    ClusterSummary.Builder summary =
        ClusterSummary.newBuilder()
            .setName(cluster.getName())
            .setPrimary(BETWEEN_PRIMARIES.contains(cluster.getPhase()) ? "" : cluster.getPrimary())
            .setPhase(cluster.getPhase())
            .setNodes(nodes.size())
            .setWorkingNodes(
                (int) nodes.stream().filter(each -> WORKING.contains(each.getState())).count())
            .setProblems(found.size());
    takesWrites(cluster).ifPresent(summary::setTakesWrites);
    nodes.stream()
        .filter(NodeStatus::hasLagBytes)
        .mapToLong(NodeStatus::getLagBytes)
        .max()
        .ifPresent(summary::setLagBytes);
    if (!found.isEmpty()) {
      summary.setFirstProblem(oneLine(found.getFirst(), cluster.getName() + ": "));
    }
    return summary.build();
  }

  private static Optional<Boolean> takesWrites(ClusterStatus cluster) {
    if (cluster.hasCommitWait()) {
      return Optional.of(false);
    }
    if (cluster.getFailoverBudget().getPrimaryUp()) {
      return Optional.of(true);
    }
    boolean isUnknown =
        cluster.getPhase() == Phase.PHASE_OBSERVING
            || (cluster.getPhase() == Phase.PHASE_STEADY
                && IN_DOUBT.contains(cluster.getVerdict()));
    return isUnknown ? Optional.empty() : Optional.of(false);
  }

  private static String oneLine(String problem, String prefix) {
    String line =
        (problem.startsWith(prefix) ? problem.substring(prefix.length()) : problem)
            .replaceAll("\\s+", " ");
    return line.length() <= LONGEST_PROBLEM ? line : line.substring(0, LONGEST_PROBLEM) + "...";
  }
}
