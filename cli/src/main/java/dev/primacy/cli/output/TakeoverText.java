package dev.primacy.cli.output;

import static java.util.stream.Collectors.joining;

import dev.primacy.api.v1.ClusterStatus;
import dev.primacy.api.v1.FailoverBlocker;
import dev.primacy.api.v1.ManagerStatus;
import dev.primacy.api.v1.NoActionReason;
import dev.primacy.api.v1.NodeStatus;
import dev.primacy.api.v1.PreflightWarning;
import dev.primacy.api.v1.PreflightWarningKind;
import dev.primacy.api.v1.Role;
import dev.primacy.api.v1.ServerFindingKind;
import dev.primacy.api.v1.TakeoverObstacle;
import dev.primacy.api.v1.Verdict;
import dev.primacy.core.cluster.LossPolicy;
import dev.primacy.core.id.Address;
import dev.primacy.wire.ValueMapper;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** Tells operators which standbys could replace the primary now, and why the others could not. */
final class TakeoverText {

  static final String IMPOSSIBLE = "no failover possible";

  private static final String UNRESPONSIVE = "unresponsive"; // a node's state

  private TakeoverText() {}

  /** Whether the managers say that no failover would work now, for another reason than a pause. */
  static boolean isImpossible(ClusterStatus cluster) {
    return cluster.hasFailoverPossible()
        && !cluster.getFailoverPossible()
        && !PauseText.isPaused(cluster);
  }

  /** Whether a failover is expected to work, and nothing else in the status speaks against that. */
  static boolean isAssured(ClusterStatus cluster) {
    return cluster.hasWriteGap()
        && !cluster.hasCommitWait()
        && cluster.getNodesList().stream()
            .filter(node -> node.getName().equals(cluster.getPrimary()))
            .allMatch(node -> node.getTrouble().isEmpty())
        && cluster.getNodesList().stream()
            .flatMap(node -> node.getDetails().getFindingsList().stream())
            .noneMatch(f -> f.getKind() == ServerFindingKind.SERVER_FINDING_KIND_UNVERIFIED_SERVER)
        && cluster.getWarningsList().stream().noneMatch(TakeoverText::breaksApplications)
        && cluster.getNodesList().stream()
            .filter(node -> node.getName().equals(cluster.getWriteGap().getCandidate()))
            .noneMatch(node -> isObstacle(node.getTakeoverObstacle()));
  }

  /** Whether the managers on other hosts than the primary's are no majority. */
  static boolean losesManagersWithPrimary(ClusterStatus cluster, List<ManagerStatus> managers) {
    Optional<String> host =
        cluster.getNodesList().stream()
            .filter(node -> node.getName().equals(cluster.getPrimary()))
            .findFirst()
            .flatMap(node -> hostOf(node.getAddress()));
    long lost =
        managers.stream()
            .filter(m -> host.isPresent() && hostOf(m.getAddress()).equals(host))
            .count();
    return cluster.getFailoverPossible() && lost > 0 && 2 * lost >= managers.size();
  }

  /** A loopback address names no host. */
  private static Optional<String> hostOf(String address) {
    return Address.parse(address).filter(a -> !a.isLoopback()).map(Address::host);
  }

  static boolean breaksApplications(PreflightWarning warning) {
    return warning.getKind() == PreflightWarningKind.PREFLIGHT_WARNING_KIND_MISSING_ON_HOST;
  }

  /** Returns the obstacle in a few words, for a table. */
  static String brief(TakeoverObstacle obstacle) {
    return switch (obstacle) {
      case TAKEOVER_OBSTACLE_PAUSED -> "paused";
      case TAKEOVER_OBSTACLE_AGENT_SILENT -> "agent silent";
      case TAKEOVER_OBSTACLE_BEING_REBUILT -> "being rebuilt";
      case TAKEOVER_OBSTACLE_SERVER_NOT_RUNNING -> "not running";
      case TAKEOVER_OBSTACLE_PROMOTION_FORBIDDEN -> "never promoted";
      case TAKEOVER_OBSTACLE_NOT_STREAMING -> "not streaming";
      case TAKEOVER_OBSTACLE_NOT_SYNC_STANDBY -> "not synchronous";
      case TAKEOVER_OBSTACLE_NEVER_SYNC_STANDBY -> "never synchronous";
      case TAKEOVER_OBSTACLE_SETTINGS_TOO_LOW -> "settings too low";
      case TAKEOVER_OBSTACLE_UNSPECIFIED, UNRECOGNIZED -> "cannot take over";
    };
  }

  /** Returns what would happen if the primary failed now, or what happens if it has. */
  static String ofImpossible(ClusterStatus cluster) {
    return cluster.getWaiting() == NoActionReason.NO_ACTION_REASON_NOBODY_COULD_REPLACE_IT
        ? "writes stop until %s is back, or a standby can take over".formatted(cluster.getPrimary())
        : "if %s fails now, writes stop until it is back, because %s"
            .formatted(
                (isAboutSilentHost(cluster) ? "the host of " : "") + cluster.getPrimary(),
                blocker(cluster));
  }

  private static String blocker(ClusterStatus cluster) {
    return switch (cluster.getFailoverBlocker()) {
      case FAILOVER_BLOCKER_PAUSED -> "the cluster is paused";
      case FAILOVER_BLOCKER_NO_FENCE ->
          "commits wait for no standby, and nothing would fence it; " + fenceRemedy(cluster);
      case FAILOVER_BLOCKER_LOSS_ABOVE_LIMIT -> lossAboveLimit(cluster);
      case FAILOVER_BLOCKER_TOO_FEW_TO_ACKNOWLEDGE ->
          "too few standbys would be left to acknowledge the commits of a new primary; "
              + moreStandbys(cluster);
      case FAILOVER_BLOCKER_NO_CANDIDATE, FAILOVER_BLOCKER_UNSPECIFIED, UNRECOGNIZED ->
          "no standby can take over";
    };
  }

  private static boolean isAboutSilentHost(ClusterStatus cluster) {
    return cluster.getFailoverBlocker() == FailoverBlocker.FAILOVER_BLOCKER_NO_FENCE
        || cluster.getFailoverBlocker() == FailoverBlocker.FAILOVER_BLOCKER_LOSS_ABOVE_LIMIT;
  }

  private static String fenceRemedy(ClusterStatus cluster) {
    LossPolicy loss = ValueMapper.readLossInForce(cluster.getPolicy());
    if (!loss.allowsLoss()) {
      return strictLimitRemedy(cluster);
    }
    String orLease =
        ", or: primacy config set %s failover.fence=lease".formatted(cluster.getName());
    return switch (loss.fence()) {
      case LEASE -> "wait until it has confirmed its lease";
      case WATCHDOG -> "give it a usable agent.watchdog" + orLease;
      case COMMAND -> "add its fence command to manager.fences" + orLease;
    };
  }

  private static String lossAboveLimit(ClusterStatus cluster) {
    return ValueMapper.readLossInForce(cluster.getPolicy()).limitsOnlyLag()
        ? "every standby is too far behind; let one catch up, or: primacy config set %s failover.max_lag_last_seen=SIZE"
            .formatted(cluster.getName())
        : "the standbys' lag and what it may write until it is fenced exceed failover.max_data_loss; "
            + strictLimitRemedy(cluster);
  }

  private static String strictLimitRemedy(ClusterStatus cluster) {
    return cluster.getPolicy().getRequired() > 0
        ? "this ends when a standby is synchronous again"
        : "to limit only the lag last seen: primacy config unset %s failover.max_data_loss"
            .formatted(cluster.getName());
  }

  private static String moreStandbys(ClusterStatus cluster) {
    if (cluster.getPausesCount() > 0) {
      return "end the pause: " + PauseText.resume(cluster.getName(), cluster.getPauses(0));
    }
    for (NodeStatus node : cluster.getNodesList()) {
      if (node.getTakeoverObstacle() == TakeoverObstacle.TAKEOVER_OBSTACLE_BEING_REBUILT
          || Set.of("rebuilding", "catching_up").contains(node.getState())) {
        return "wait until %s streams".formatted(node.getName());
      }
    }
    return "start or add a standby with acknowledge: true"
        + (cluster.getPolicy().getOtherZone() ? " in a further zone" : "")
        + (cluster.getDurability().getRequired() > 1 ? ", or lower synchronous.standbys" : "")
        + "; or let commits do without one: "
        + StalledCommitsText.allowFallback(cluster);
  }

  static boolean isUnexpectedPrimary(NodeStatus node) {
    return node.getState().equals("unexpected_primary");
  }

  /** Returns why a standby could not take over; empty if it could, or was never meant to. */
  static Optional<String> obstacle(ClusterStatus cluster, NodeStatus node) {
    if (node.getObserved() && !ObservedText.isObserved(cluster)) {
      return Optional.of(
          "%1$s is only observed, because Primacy has neither made nor adopted its data; to keep them: primacy adopt %2$s; to replace them: primacy reinit %2$s %1$s"
              .formatted(node.getName(), cluster.getName()));
    }
    return node.getRole() == Role.ROLE_STANDBY && isObstacle(node.getTakeoverObstacle())
        ? Optional.of("%s cannot take over: %s".formatted(node.getName(), reason(cluster, node)))
        : Optional.empty();
  }

  /** Returns the names of the standbys that could take over, besides the best one. */
  static String alsoReady(ClusterStatus cluster) {
    return cluster.getNodesList().stream()
        .filter(node -> node.getRole() == Role.ROLE_STANDBY)
        .filter(
            node -> node.getTakeoverObstacle() == TakeoverObstacle.TAKEOVER_OBSTACLE_UNSPECIFIED)
        .map(NodeStatus::getName)
        .filter(name -> !name.equals(cluster.getWriteGap().getCandidate()))
        .collect(joining(", "));
  }

  private static boolean isObstacle(TakeoverObstacle obstacle) {
    return obstacle != TakeoverObstacle.TAKEOVER_OBSTACLE_UNSPECIFIED
        && obstacle != TakeoverObstacle.TAKEOVER_OBSTACLE_PAUSED
        && obstacle != TakeoverObstacle.TAKEOVER_OBSTACLE_PROMOTION_FORBIDDEN
        && obstacle != TakeoverObstacle.TAKEOVER_OBSTACLE_NEVER_SYNC_STANDBY;
  }

  private static String reason(ClusterStatus cluster, NodeStatus node) {
    if (isUnexpectedPrimary(node)) {
      return "it runs as a primary, although the managers chose %s; see: primacy %s"
          .formatted(
              cluster.getPrimary(),
              PauseText.isPaused(cluster)
                  ? "resume " + cluster.getName() + " --dry-run"
                  : "explain " + cluster.getName());
    }
    return switch (node.getTakeoverObstacle()) {
      case TAKEOVER_OBSTACLE_PAUSED -> "paused";
      case TAKEOVER_OBSTACLE_AGENT_SILENT ->
          node.getVerdict() == Verdict.VERDICT_SUSPECTED
                  || node.getVerdict() == Verdict.VERDICT_UNREACHABLE
              ? "its agent is silent, and its host may be down or cut off; if the host runs: systemctl start primacy-agent"
              : "its agent is silent; start it on its host: systemctl start primacy-agent";
      case TAKEOVER_OBSTACLE_BEING_REBUILT ->
          node.getTrouble().isEmpty()
              ? "its data is being replaced; wait until that is done"
              : "its rebuild is held up by the error that its agent reports";
      case TAKEOVER_OBSTACLE_SERVER_NOT_RUNNING ->
          "its PostgreSQL server %s; see its PostgreSQL log"
              .formatted(
                  node.getState().equals(UNRESPONSIVE)
                      ? "does not answer"
                      : "is not running (%s)".formatted(node.getState().replace('_', ' ')));
      case TAKEOVER_OBSTACLE_NOT_STREAMING ->
          node.getState().equals("catching_up")
              ? "it still fetches older WAL; wait until it has caught up"
              : "it does not receive WAL from %s; %s"
                  .formatted(
                      cluster.getPrimary(),
                      WriteGapText.replay(node).isPresent()
                          ? "it connects only when it has replayed its WAL"
                          : "see its PostgreSQL log");
      case TAKEOVER_OBSTACLE_NOT_SYNC_STANDBY ->
          "commits do not wait for it yet; Primacy adds it when it has caught up";
      case TAKEOVER_OBSTACLE_SETTINGS_TOO_LOW ->
          "one of its settings is lower than the primary's, so it replays no more WAL; type:"
              + " primacy"
              + " restart %s --node %s".formatted(cluster.getName(), node.getName());
      case TAKEOVER_OBSTACLE_PROMOTION_FORBIDDEN, TAKEOVER_OBSTACLE_NEVER_SYNC_STANDBY ->
          "its settings forbid it";
      case TAKEOVER_OBSTACLE_UNSPECIFIED, UNRECOGNIZED ->
          "a reason unknown to this version of primacy";
    };
  }
}
