package dev.primacy.manager.diagnostics;

import static dev.primacy.api.v1.ServerFindingKind.SERVER_FINDING_KIND_DISK_FULL;
import static dev.primacy.api.v1.ServerFindingKind.SERVER_FINDING_KIND_UNVERIFIED_SERVER;
import static dev.primacy.manager.diagnostics.DiagnosticCode.FAILOVER_IMPOSSIBLE;
import static dev.primacy.manager.diagnostics.DiagnosticCode.FAILOVER_READY;
import static dev.primacy.manager.diagnostics.DiagnosticCode.MANAGERS_ON_PRIMARY;
import static dev.primacy.manager.diagnostics.DiagnosticCode.NEXT_PRIMARY_UNFIT;
import static dev.primacy.manager.diagnostics.DiagnosticCode.STANDBY_UNFIT;
import static java.util.stream.Collectors.joining;

import dev.primacy.api.v1.ClusterStatus;
import dev.primacy.api.v1.Diagnostic;
import dev.primacy.api.v1.ManagerRole;
import dev.primacy.api.v1.ManagerStatus;
import dev.primacy.api.v1.NoActionReason;
import dev.primacy.api.v1.NodeState;
import dev.primacy.api.v1.NodeStatus;
import dev.primacy.api.v1.Role;
import dev.primacy.api.v1.TakeoverObstacle;
import dev.primacy.core.config.LossPolicy;
import dev.primacy.core.id.Address;
import dev.primacy.core.preflight.DurabilityAdvice;
import dev.primacy.wire.ConfigurationMapper;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** Decides whether a failover would work now, and says why not. */
final class TakeoverDiagnostics {

  private static final Set<TakeoverObstacle> COULD_FOLLOW =
      Set.of(
          TakeoverObstacle.TAKEOVER_OBSTACLE_UNSPECIFIED,
          TakeoverObstacle.TAKEOVER_OBSTACLE_NOT_STREAMING,
          TakeoverObstacle.TAKEOVER_OBSTACLE_NOT_SYNC_STANDBY,
          TakeoverObstacle.TAKEOVER_OBSTACLE_PROMOTION_FORBIDDEN);

  private TakeoverDiagnostics() {}

  static void addTo(List<Diagnostic> found, ClusterStatus cluster, List<ManagerStatus> managers) {
    if (cluster.hasFailoverPossible()
        && !cluster.getFailoverPossible()
        && !PauseDiagnostics.isPaused(cluster)) {
      found.add(explainBlocker(cluster));
    } else if (losesManagersWithPrimary(cluster, managers)) {
      found.add(
          MANAGERS_ON_PRIMARY.create(
              "if the host of %s fails, there is no failover, because too few managers run elsewhere"
                  .formatted(cluster.getPrimary()),
              "keep three managers running on different hosts; to add one: primacy managers add"));
    } else if (!WriteGapDiagnostics.isShort(cluster.getWriteGap())) {
      found.add(WriteGapDiagnostics.explainLongGap(cluster));
    } else if (cluster.hasWriteGap() && isBeyondDoubt(cluster)) {
      found.add(FAILOVER_READY.create(WriteGapDiagnostics.describeShortGap(cluster), ""));
    }
    if (needsDisconnectedStandby(cluster)) {
      found.add(
          DiagnosticCode.FAILOVER_IN_DOUBT.create(
              describeDoubt(cluster)
                  + ", because a new primary would need a standby that receives no WAL now",
              "repair that standby"));
    }
  }

  static String describeDoubt(ClusterStatus cluster) {
    return "if %s fails now, writes may stop".formatted(cluster.getPrimary());
  }

  static String describeStop(String failing) {
    return "if %s fails now, writes stop until it is back".formatted(failing);
  }

  /** The forecast assumes that each running standby can connect to a new primary. */
  private static boolean needsDisconnectedStandby(ClusterStatus cluster) {
    int required = cluster.getWriteGap().getRequired();
    if (required == 0 || cluster.getPolicy().getSynchronousFallback().hasAfter()) {
      return false;
    }
    List<NodeStatus> standbys =
        cluster.getNodesList().stream()
            .filter(node ->
                node.getRole() == Role.ROLE_STANDBY
                    && COULD_FOLLOW.contains(node.getTakeoverObstacle()))
            .toList();
    long disconnected =
        standbys.stream()
            .filter(node -> node.getState() == NodeState.NODE_STATE_CONNECTING)
            .filter(node ->
                node.getTakeoverObstacle() != TakeoverObstacle.TAKEOVER_OBSTACLE_UNSPECIFIED)
            .filter(node -> !node.getDetails().getReplayPace().getWaitsForDelay())
            .count();
    // Subtract one, because one of the connected standbys would be the new primary.
    return disconnected > 0 && standbys.size() - disconnected - 1 < required;
  }

  static boolean wouldWork(ClusterStatus cluster, List<ManagerStatus> managers) {
    return cluster.getFailoverPossible()
        && !losesManagersWithPrimary(cluster, managers)
        && isBeyondDoubt(cluster);
  }

  /** Whether nothing else in the status speaks against the forecast of a failover. */
  private static boolean isBeyondDoubt(ClusterStatus cluster) {
    return !needsDisconnectedStandby(cluster)
        && cluster.getNodesList().stream()
            .filter(node -> node.getName().equals(cluster.getPrimary()))
            .allMatch(node -> node.getTrouble().isEmpty())
        && NodeStatuses.countWithFinding(cluster, SERVER_FINDING_KIND_UNVERIFIED_SERVER) == 0
        && !NEXT_PRIMARY_UNFIT.isIn(cluster.getDiagnosticsList())
        && cluster.getNodesList().stream()
            .filter(node -> node.getName().equals(cluster.getWriteGap().getCandidate()))
            .noneMatch(node ->
                StandbyDiagnostics.isObstacle(node.getTakeoverObstacle())
                    || NodeStatuses.hasFinding(node, SERVER_FINDING_KIND_DISK_FULL));
  }

  /** Whether the working managers on other hosts than the primary's are no majority. */
  private static boolean losesManagersWithPrimary(
      ClusterStatus cluster, List<ManagerStatus> managers) {
    Optional<String> host =
        NodeStatuses.find(cluster, cluster.getPrimary())
            .flatMap(node -> parseHost(node.getAddress()));
    long left =
        managers.stream()
            .filter(m ->
                m.getRole() == ManagerRole.MANAGER_ROLE_LEADER
                    || m.getRole() == ManagerRole.MANAGER_ROLE_FOLLOWER)
            .filter(m -> !parseHost(m.getAddress()).equals(host))
            .count();
    return cluster.getFailoverPossible() && host.isPresent() && 2 * left <= managers.size();
  }

  /** A loopback address names no host. */
  static Optional<String> parseHost(String address) {
    return Address.parse(address).filter(a -> !a.isLoopback()).map(Address::host);
  }

  /** Says what would happen if the primary failed now, or what happens if it has. */
  private static Diagnostic explainBlocker(ClusterStatus cluster) {
    String primary = cluster.getPrimary();
    String host = "the host of " + primary;
    if (cluster.getWaiting() == NoActionReason.NO_ACTION_REASON_NOBODY_COULD_REPLACE_IT) {
      return FAILOVER_IMPOSSIBLE.create(
          "writes stop until %s is back, or a standby can take over".formatted(primary),
          "start the missing nodes");
    }
    return switch (cluster.getFailoverBlocker()) {
      case FAILOVER_BLOCKER_NO_FENCE ->
          buildDiagnostic(
              host,
              "commits wait for no standby, and nothing would fence the primary",
              describeFenceRemedy(cluster));
      case FAILOVER_BLOCKER_LOSS_ABOVE_LIMIT ->
          ConfigurationMapper.readLossInForce(cluster.getPolicy()).limitsOnlyLag()
              ? buildDiagnostic(
                  host,
                  "every standby is too far behind",
                  DurabilityAdvice.describe(
                      "let one catch up, or let a failover lose more acknowledged commits",
                      "set " + cluster.getName() + " failover.max_lag_last_seen=SIZE"))
              : buildDiagnostic(
                  host,
                  "the standbys' lag and what the primary may write until it is fenced exceed failover.max_data_loss",
                  describeStrictLimitRemedy(cluster));
      case FAILOVER_BLOCKER_TOO_FEW_TO_ACKNOWLEDGE ->
          buildDiagnostic(
              primary,
              "too few standbys would be left to acknowledge the commits of a new primary",
              suggestMoreStandbys(cluster));
      case FAILOVER_BLOCKER_PAUSED,
          FAILOVER_BLOCKER_NO_CANDIDATE,
          FAILOVER_BLOCKER_UNSPECIFIED,
          UNRECOGNIZED ->
          buildDiagnostic(
              primary,
              "no standby can take over",
              "repair the standbys, or add one that may be promoted");
    };
  }

  private static Diagnostic buildDiagnostic(String failing, String cause, String remedy) {
    return FAILOVER_IMPOSSIBLE.create(describeStop(failing) + ", because " + cause, remedy);
  }

  private static String describeFenceRemedy(ClusterStatus cluster) {
    LossPolicy loss = ConfigurationMapper.readLossInForce(cluster.getPolicy());
    if (!loss.allowsLoss()) {
      return describeStrictLimitRemedy(cluster);
    }
    String orLease =
        DurabilityAdvice.describe(
            ", or accept a weaker fence; a frozen primary may then wake up and acknowledge commits that are lost",
            "set " + cluster.getName() + " failover.fence=lease");
    return switch (loss.fence()) {
      case LEASE -> "wait until the primary has confirmed its lease";
      case WATCHDOG -> "give the primary a usable agent.watchdog" + orLease;
      case COMMAND -> "add its fence command to manager.fences" + orLease;
    };
  }

  private static String describeStrictLimitRemedy(ClusterStatus cluster) {
    return cluster.getPolicy().getSynchronousStandbys() > 0
        ? "this ends when a standby is synchronous again"
        : DurabilityAdvice.describe(
            "to lose no commit: primacy config set %s synchronous.standbys=1; or let a failover lose the primary's last seconds of commits"
                .formatted(cluster.getName()),
            "unset " + cluster.getName() + " failover.max_data_loss");
  }

  private static String suggestMoreStandbys(ClusterStatus cluster) {
    if (cluster.getPausesCount() > 0) {
      return "end the pause: "
          + PauseDiagnostics.formatResumeCommand(cluster.getName(), cluster.getPauses(0));
    }
    for (NodeStatus node : cluster.getNodesList()) {
      if (StandbyDiagnostics.isObstacle(node.getTakeoverObstacle()) && !Rejoins.isAdvancing(node)) {
        return "bring %s back as a standby".formatted(node.getName());
      }
    }
    return "start or add a standby with acknowledge: true"
        + (cluster.getPolicy().getOtherZone() ? " in a further zone" : "")
        + "; as a last resort, "
        + (cluster.getDurability().getRequired() > 1 ? "lower synchronous.standbys, or " : "")
        + DurabilityAdvice.describeFallback(cluster.getName());
  }

  /** Returns the names of the standbys that could take over, besides the best one. */
  static String describeOtherReadyStandbys(ClusterStatus cluster) {
    return cluster.getNodesList().stream()
        .filter(node -> node.getRole() == Role.ROLE_STANDBY)
        .filter(
            node -> node.getTakeoverObstacle() == TakeoverObstacle.TAKEOVER_OBSTACLE_UNSPECIFIED)
        .map(NodeStatus::getName)
        .filter(name -> !name.equals(cluster.getWriteGap().getCandidate()))
        .filter(name ->
            cluster.getDiagnosticsList().stream()
                .noneMatch(d -> STANDBY_UNFIT.matches(d) && d.getNodesList().contains(name)))
        .collect(joining(", "));
  }
}
