package dev.primacy.manager.overview;

import dev.primacy.api.v1.ClusterSummary;
import dev.primacy.api.v1.ManagerRole;
import dev.primacy.api.v1.Phase;
import dev.primacy.api.v1.StatusResponse;
import dev.primacy.manager.diagnostics.DiagnosticCode;
import dev.primacy.manager.diagnostics.Diagnostics;
import java.util.List;
import java.util.Optional;

/** What people are told about a table of many clusters, and about the manager that answered. */
public final class FleetOverview {

  /** A pooler whose adapter has just gone is no problem yet, but its clients may fail. */
  static final Statement ONLY_AT_DATABASE =
      new Statement(Rating.UNSETTLED, "steady at the database");

  static final Statement UNKNOWN_HEALTH = new Statement(Rating.UNSETTLED, "health unknown");

  private FleetOverview() {}

  /** Says so if the answer is not the leader's. Without a leader, a diagnostic says that. */
  public static Optional<String> findCaveat(StatusResponse status) {
    return status.getManagersList().stream()
        .filter(manager -> manager.getRole() == ManagerRole.MANAGER_ROLE_LEADER)
        .filter(leader -> !leader.getId().equals(status.getAnsweredBy()))
        .findFirst()
        .map(leader ->
            "%s has answered in place of the leader %s, and may not know every problem"
                .formatted(status.getAnsweredBy(), leader.getId()));
  }

  public static Statement describeHealth(StatusResponse status) {
    if (DiagnosticCode.NO_LEADER.isIn(status.getDiagnosticsList())) {
      return new Statement(Rating.BAD, FailoverOutlook.IMPOSSIBLE + " in any cluster");
    }
    List<ClusterSummary> all = status.getSummariesList();
    if (status.getDiagnosticsList().stream().anyMatch(Diagnostics::isProblem)
        || all.stream().anyMatch(FleetOverview::needsOperator)) {
      return new Statement(Rating.BAD, NodeOverview.NEEDS_ATTENTION);
    }
    if (all.stream().anyMatch(cluster -> cluster.getProblems() > 0)) {
      return new Statement(Rating.UNSETTLED, "a pause or routine work");
    }
    if (all.stream().anyMatch(ClusterSummary::getWritesImpaired)) {
      return ONLY_AT_DATABASE;
    }
    boolean isKnown =
        findCaveat(status).isEmpty() && all.stream().allMatch(ClusterSummary::hasTakesWrites);
    return isKnown
        ? new Statement(all.isEmpty() ? Rating.NEUTRAL : Rating.GOOD, "steady")
        : UNKNOWN_HEALTH;
  }

  private static boolean needsOperator(ClusterSummary cluster) {
    return cluster.getProblems() > cluster.getRoutineProblems();
  }

  public static String countClusters(StatusResponse status) {
    long troubled = status.getSummariesList().stream().filter(c -> c.getProblems() > 0).count();
    return "%d clusters, %s with problems"
        .formatted(status.getSummariesCount(), troubled == 0 ? "none" : troubled);
  }

  public static Statement describeWrites(ClusterSummary cluster) {
    if (cluster.getPhase() == Phase.PHASE_FOLLOWING) {
      return new Statement(Rating.NEUTRAL, "standby cluster");
    }
    if (!cluster.hasTakesWrites()) {
      return new Statement(Rating.UNSETTLED, "unknown");
    }
    if (!cluster.getTakesWrites()) {
      return new Statement(needsOperator(cluster) ? Rating.BAD : Rating.UNSETTLED, "fail");
    }
    return cluster.getWritesImpaired()
        ? new Statement(Rating.UNSETTLED, "impaired")
        : new Statement(Rating.GOOD, "work");
  }

  public static Statement describeProblem(ClusterSummary cluster) {
    if (cluster.getProblems() == 0) {
      return new Statement(
          Rating.NEUTRAL, cluster.getPhase() == Phase.PHASE_OBSERVING ? "only observed" : "");
    }
    String more =
        cluster.getProblems() > 1 ? " (and %d more)".formatted(cluster.getProblems() - 1) : "";
    return new Statement(
        cluster.getTakesWrites() || !needsOperator(cluster) ? Rating.UNSETTLED : Rating.BAD,
        cluster.getFirstProblem() + more);
  }
}
