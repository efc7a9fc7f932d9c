package dev.primacy.manager.overview;

import static dev.primacy.api.v1.NodeState.NODE_STATE_CATCHING_UP;
import static dev.primacy.api.v1.NodeState.NODE_STATE_CONNECTING;
import static dev.primacy.api.v1.NodeState.NODE_STATE_DETACHED;
import static dev.primacy.api.v1.NodeState.NODE_STATE_DOWN;
import static dev.primacy.api.v1.NodeState.NODE_STATE_FOREIGN;
import static dev.primacy.api.v1.NodeState.NODE_STATE_STREAMING;
import static dev.primacy.api.v1.NodeState.NODE_STATE_UNEXPECTED_PRIMARY;
import static dev.primacy.manager.diagnostics.DiagnosticCode.OBSERVED_NODE_NOT_READY;

import dev.primacy.api.v1.ClusterStatus;
import dev.primacy.api.v1.Diagnostic;
import dev.primacy.api.v1.NodeState;
import dev.primacy.api.v1.NodeStatus;
import dev.primacy.api.v1.Phase;
import dev.primacy.api.v1.Role;
import dev.primacy.api.v1.TakeoverObstacle;
import dev.primacy.api.v1.Verdict;
import dev.primacy.manager.diagnostics.Diagnostics;
import dev.primacy.manager.diagnostics.ObservedClusterDiagnostics;
import dev.primacy.manager.diagnostics.Rejoins;
import dev.primacy.wire.EnumMapping;
import java.util.Collections;
import java.util.List;
import java.util.Set;

/** What people are told about one node. */
public record NodeOverview(ClusterStatus cluster, NodeStatus node) {

  static final String NEEDS_ATTENTION = "needs attention";

  /** Returns the worse of its state and its verdict. */
  public Rating rate() {
    return Collections.max(List.of(describeState().rating(), describeVerdict().rating()));
  }

  public String describeRole() {
    return node.getName().equals(cluster.getSite().getStandbyLeader())
        ? "standby leader"
        : EnumMapping.toWords(node.getRole());
  }

  public Statement describeState() {
    NodeState state = node.getState();
    if (Rejoins.isAdvancing(node) && state != NODE_STATE_STREAMING) {
      return new Statement(
          Rating.UNSETTLED, EnumMapping.toWords(node.getDetails().getRejoin().getStep()));
    }
    return new Statement(
        Rating.of(state) == Rating.BAD && isStoppedAsPlanned()
            ? Rating.UNSETTLED
            : Rating.of(state),
        state == NODE_STATE_STREAMING && !node.getUpstream().isEmpty()
            ? "streaming from " + node.getUpstream()
            : EnumMapping.toWords(state));
  }

  /** A pause excuses a stopped standby, but no stopped primary, because writes fail then. */
  private boolean isStoppedAsPlanned() {
    if (isLastPrimary()) {
      return Writes.FAIL.findCause(cluster).filter(Diagnostic::getExpected).isPresent();
    }
    return isPaused() && node.getState() != NODE_STATE_UNEXPECTED_PRIMARY;
  }

  private boolean isPaused() {
    return (node.getTakeoverObstacle() == TakeoverObstacle.TAKEOVER_OBSTACLE_PAUSED
            && !node.getObserved())
        || (node.getAgentPaused() && node.getState() == NODE_STATE_DOWN);
  }

  private boolean isLastPrimary() {
    return node.getName().equals(cluster.getPrimary())
        && cluster.getPhase() != Phase.PHASE_FOLLOWING;
  }

  /** A primary is "healthy" only if commits work, and a standby only if it could take over. */
  public Statement describeVerdict() {
    // A server that an operator has stopped has not crashed.
    if (isPaused()) {
      return new Statement(isLastPrimary() ? Rating.BAD : Rating.UNSETTLED, "paused");
    }
    if (Rejoins.isAdvancing(node)) {
      return new Statement(Rating.UNSETTLED, "rejoining");
    }
    if (node.getVerdict() == Verdict.VERDICT_HEALTHY) {
      Writes writes = cluster.hasCommitWait() ? Writes.HANG : Writes.of(cluster);
      if (node.getRole() == Role.ROLE_PRIMARY
          && (writes == Writes.HANG || writes == Writes.UNKNOWN)) {
        return writes.describe(cluster);
      }
      if (node.getState() == NODE_STATE_UNEXPECTED_PRIMARY) {
        return new Statement(Rating.BAD, NEEDS_ATTENTION);
      }
      if (node.getObserved() && !ObservedClusterDiagnostics.isObserved(cluster)) {
        return new Statement(Rating.UNSETTLED, "only observed");
      }
      if (node.getState() == NODE_STATE_CATCHING_UP
          && cluster.getPhase() != Phase.PHASE_FOLLOWING) {
        return new Statement(Rating.UNSETTLED, "behind");
      }
      if (node.getTakeoverObstacle() != TakeoverObstacle.TAKEOVER_OBSTACLE_UNSPECIFIED) {
        return new Statement(Rating.UNSETTLED, formatObstacle(node.getTakeoverObstacle()));
      }
      if (cluster.getDiagnosticsList().stream()
          .anyMatch(each ->
              Diagnostics.needsOperator(each)
                  && !OBSERVED_NODE_NOT_READY.matches(each)
                  && each.getNodesList().contains(node.getName()))) {
        return new Statement(Rating.BAD, NEEDS_ATTENTION);
      }
      if (node.getState() == NODE_STATE_CONNECTING
          || (node.getObserved()
              && Set.of(NODE_STATE_DETACHED, NODE_STATE_FOREIGN).contains(node.getState()))) {
        return new Statement(Rating.UNSETTLED, "not streaming");
      }
    }
    return new Statement(Rating.of(node.getVerdict()), EnumMapping.toWords(node.getVerdict()));
  }

  /** Returns the obstacle in a few words, for a table. */
  public static String formatObstacle(TakeoverObstacle obstacle) {
    return switch (obstacle) {
      case TAKEOVER_OBSTACLE_PAUSED -> "paused";
      case TAKEOVER_OBSTACLE_AGENT_SILENT -> "agent silent";
      case TAKEOVER_OBSTACLE_VOLUME_HUNG -> "volume hung";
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
}
