package dev.primacy.manager.overview;

import static dev.primacy.manager.diagnostics.DiagnosticCode.FAILOVER_IMPOSSIBLE;
import static dev.primacy.manager.diagnostics.DiagnosticCode.NO_LEADER;
import static dev.primacy.manager.diagnostics.DiagnosticCode.NO_PRIMARY;

import dev.primacy.api.v1.ClusterStatus;
import dev.primacy.api.v1.Diagnostic;
import dev.primacy.api.v1.Durability;
import dev.primacy.api.v1.Phase;
import dev.primacy.api.v1.Role;
import dev.primacy.api.v1.SiteStatus;
import dev.primacy.api.v1.StatusResponse;
import dev.primacy.manager.diagnostics.DiagnosticCode;
import dev.primacy.manager.diagnostics.Diagnostics;
import dev.primacy.manager.diagnostics.ObservedClusterDiagnostics;
import dev.primacy.manager.diagnostics.PauseDiagnostics;
import dev.primacy.wire.EnumMapping;
import java.util.List;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/** What people are told first about one cluster. */
public record ClusterOverview(StatusResponse status, ClusterStatus cluster) {

  /** Names the worst problem. A cluster is "steady" only if {@code check} would pass for it. */
  public Statement describeHealth() {
    List<Diagnostic> problems =
        Stream.concat(status.getDiagnosticsList().stream(), cluster.getDiagnosticsList().stream())
            .filter(Diagnostics::isProblem)
            .toList();
    Phase phase = cluster.getPhase();
    if (NO_LEADER.isIn(problems)) {
      return new Statement(Rating.BAD, FailoverOutlook.IMPOSSIBLE);
    }
    if (PauseDiagnostics.isPaused(cluster)) {
      return new Statement(NO_PRIMARY.isIn(problems) ? Rating.BAD : Rating.UNSETTLED, "paused");
    }
    if (phase != Phase.PHASE_STEADY && phase != Phase.PHASE_FOLLOWING) {
      return new Statement(Rating.of(phase), EnumMapping.toWords(phase));
    }
    if (problems.isEmpty()) {
      if (FleetOverview.findCaveat(status).isPresent()) {
        return FleetOverview.UNKNOWN_HEALTH;
      }
      return Writes.of(cluster) == Writes.WORK_AT_DATABASE
          ? FleetOverview.ONLY_AT_DATABASE
          : new Statement(Rating.GOOD, EnumMapping.toWords(phase));
    }
    if (DiagnosticCode.PRIMARY_DEGRADED.isIn(problems)) {
      return new Statement(Rating.BAD, "primary degraded");
    }
    boolean lacksFailover = FAILOVER_IMPOSSIBLE.isIn(problems);
    if (problems.stream().allMatch(Diagnostic::getExpected)) {
      return new Statement(
          Rating.UNSETTLED, lacksFailover ? FailoverOutlook.IMPOSSIBLE + " yet" : "routine work");
    }
    if (NO_PRIMARY.isIn(problems)) {
      return new Statement(Rating.BAD, "primary failed");
    }
    return new Statement(
        Rating.BAD, lacksFailover ? FailoverOutlook.IMPOSSIBLE : NodeOverview.NEEDS_ATTENTION);
  }

  public String describeEpoch() {
    return "epoch "
        + cluster.getEpoch()
        + (cluster.getBegunEpoch() > cluster.getEpoch()
            ? ", epoch %d begun".formatted(cluster.getBegunEpoch())
            : "");
  }

  /**
   * Names the primary, or the standby leader.
   *
   * @param emphasis marks that node's name
   */
  public String describePrimary(UnaryOperator<String> emphasis) {
    if (cluster.getPhase() == Phase.PHASE_FOLLOWING) {
      String leader = cluster.getSite().getStandbyLeader();
      return leader.isEmpty()
          ? "no standby leader yet"
          : "standby leader " + emphasis.apply(leader);
    }
    if (cluster.getPrimary().isEmpty()) {
      return ObservedClusterDiagnostics.isObserved(cluster) ? "primary unknown" : "no primary yet";
    }
    if (cluster.getPhase() != Phase.PHASE_CHOOSING_PRIMARY
        && cluster.getPhase() != Phase.PHASE_PROMOTING) {
      return "primary " + emphasis.apply(cluster.getPrimary());
    }
    return cluster.getNodesList().stream()
        .filter(node -> node.getRole() == Role.ROLE_PRIMARY)
        .findFirst()
        .map(node -> "primary %s, not confirmed yet".formatted(emphasis.apply(node.getName())))
        .orElse("no primary, was " + cluster.getPrimary());
  }

  public String describeDurability() {
    Durability durability = cluster.getDurability();
    String pending =
        durability.getPendingCount() == 0
            ? ""
            : ", changing to " + String.join(", then ", durability.getPendingList());
    if (durability.getRule().isEmpty()) {
      return "synchronous_standby_names is not set yet" + pending;
    }
    // During a change of primary, the durability rule may already be that of the next primary.
    String primary =
        cluster.getBegunEpoch() > cluster.getEpoch() ? "the primary" : cluster.getPrimary();
    if (durability.getRequired() == 0) {
      return "new commits are only on %s, and are lost with it%s".formatted(primary, pending);
    }
    if (durability.getSyncStandbysCount() == 0) {
      return "writes hang, because no standby can acknowledge them yet" + pending;
    }
    return "each commit is on %d nodes: %s and %d of (%s)%s%s%s"
        .formatted(
            durability.getRequired() + 1,
            primary,
            durability.getRequired(),
            String.join(" ", durability.getSyncStandbysList()),
            cluster.getPolicy().getOtherZone() && !durability.getZonePromiseBroken()
                ? " in another zone"
                : "",
            cluster.getPolicy().getRemoteApply() ? ", already replayed" : "",
            pending);
  }

  /** Says what a standby cluster follows, as the end of a sentence. */
  public String describeSource() {
    SiteStatus site = cluster.getSite();
    if (hasLeaderDiverged()) {
      return "does not follow its source";
    }
    if (site.getSourceHostsCount() == 0) {
      return "follows the archive";
    }
    return site.getSourcePrimary().isEmpty()
        ? "waits for a primary at " + String.join(" or ", site.getSourceHostsList())
        : "follows " + site.getSourcePrimary();
  }

  private boolean hasLeaderDiverged() {
    return cluster.getNodesList().stream()
        .anyMatch(
            n -> n.getKeepsData() && n.getName().equals(cluster.getSite().getStandbyLeader()));
  }
}
