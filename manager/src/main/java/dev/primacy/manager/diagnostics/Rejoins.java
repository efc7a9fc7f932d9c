package dev.primacy.manager.diagnostics;

import static dev.primacy.api.v1.ServerFindingKind.SERVER_FINDING_KIND_NO_WAL_RECEIVED;

import dev.primacy.api.v1.Copying;
import dev.primacy.api.v1.NodeState;
import dev.primacy.api.v1.NodeStatus;
import dev.primacy.api.v1.NodeStatusOrBuilder;
import dev.primacy.api.v1.Rejoin;
import dev.primacy.api.v1.RejoinStep;
import dev.primacy.api.v1.Role;
import dev.primacy.api.v1.TakeoverObstacle;
import dev.primacy.api.v1.TroubleKind;
import dev.primacy.core.units.Amounts;

/** Judges and describes a standby's way back after a restart, a change of primary or a rebuild. */
public final class Rejoins {

  private static final long MAX_USUAL_LAG_BYTES = 16 << 20;

  private Rejoins() {}

  /** Corrects the agent's report of a rejoin by what only the managers know. */
  public static void judge(NodeStatus.Builder node) {
    judge(node, node.getRole() != Role.ROLE_PRIMARY && isAway(node));
  }

  /**
   * Like {@link #judge(NodeStatus.Builder)}, for a node that an order has just sent away from its
   * stream. It rejoins even before its agent says so.
   */
  public static void judgeAfterOrder(NodeStatus.Builder node, boolean isPrimaryStopping) {
    boolean isPrimary = node.getRole() == Role.ROLE_PRIMARY;
    // A server that no longer answers has a fault, unless it was told to stop.
    if (!node.getDetails().hasRejoin()
        && (isPrimary || node.getState() != NodeState.NODE_STATE_UNRESPONSIVE)) {
      node.getDetailsBuilder().getRejoinBuilder().setStep(findOrderedStep(node));
    }
    judge(
        node,
        (!isPrimary || isPrimaryStopping)
            && (isAway(node) || node.getState() == NodeState.NODE_STATE_UNKNOWN));
  }

  private static RejoinStep findOrderedStep(NodeStatusOrBuilder node) {
    return switch (node.getRebuild()) {
      case REBUILD_REASON_UNSPECIFIED ->
          switch (node.getState()) {
            case NODE_STATE_STREAMING, NODE_STATE_CATCHING_UP -> RejoinStep.REJOIN_STEP_CATCHING_UP;
            case NODE_STATE_CONNECTING, NODE_STATE_DETACHED, NODE_STATE_UNKNOWN ->
                RejoinStep.REJOIN_STEP_CONNECTING;
            default -> RejoinStep.REJOIN_STEP_RESTARTING;
          };
      case REBUILD_REASON_DIVERGED, REBUILD_REASON_DRILL -> RejoinStep.REJOIN_STEP_REWINDING;
      default -> RejoinStep.REJOIN_STEP_CLONING;
    };
  }

  private static void judge(NodeStatus.Builder node, boolean mayRejoin) {
    if (!node.getDetails().hasRejoin()) {
      return;
    }
    if (!mayRejoin || node.getObserved() || node.getKeepsData()) {
      node.getDetailsBuilder().clearRejoin();
      return;
    }
    if (node.getTroubleKind() == TroubleKind.TROUBLE_KIND_STANDBY_NOT_OPEN
        && node.getDetails().getRejoin().getStep() == RejoinStep.REJOIN_STEP_REPLAYING) {
      // The agent reports this trouble as soon as replaying one WAL file takes 10 s. The progress
      // of the rejoin is more informative.
      node.clearTrouble().clearTroubleKind();
    }
    if (hasError(node.build())) {
      node.getDetailsBuilder().getRejoinBuilder().setStalled(true);
    }
  }

  private static boolean isAway(NodeStatusOrBuilder node) {
    TakeoverObstacle obstacle = node.getTakeoverObstacle();
    if (obstacle == TakeoverObstacle.TAKEOVER_OBSTACLE_PAUSED
        || obstacle == TakeoverObstacle.TAKEOVER_OBSTACLE_VOLUME_HUNG
        || obstacle == TakeoverObstacle.TAKEOVER_OBSTACLE_SETTINGS_TOO_LOW) {
      return false;
    }
    return switch (node.getState()) {
      case NODE_STATE_STREAMING ->
          StandbyDiagnostics.isObstacle(obstacle) || node.getLagBytes() > MAX_USUAL_LAG_BYTES;
      case NODE_STATE_DOWN,
          NODE_STATE_DYING,
          NODE_STATE_ABSENT,
          NODE_STATE_UNRESPONSIVE,
          NODE_STATE_REBUILDING,
          NODE_STATE_DETACHED,
          NODE_STATE_CONNECTING,
          NODE_STATE_CATCHING_UP ->
          true;
      default -> false;
    };
  }

  private static boolean hasError(NodeStatus node) {
    return !node.getTrouble().isEmpty()
        || (node.getDetails().getRejoin().getStep() == RejoinStep.REJOIN_STEP_CONNECTING
            && NodeStatuses.hasFinding(node, SERVER_FINDING_KIND_NO_WAL_RECEIVED));
  }

  /** Whether the node rejoins and makes progress, so that an operator only has to wait. */
  public static boolean isAdvancing(NodeStatus node) {
    return node.getDetails().hasRejoin() && !node.getDetails().getRejoin().getStalled();
  }

  /** Returns the words that follow the node's name, with the progress and the time left. */
  public static String describe(Rejoin rejoin) {
    return switch (rejoin.getStep()) {
          case REJOIN_STEP_RESTARTING -> "restarts as a standby";
          case REJOIN_STEP_REPLAYING -> "replays its WAL";
          case REJOIN_STEP_REWINDING -> "is being rewound";
          case REJOIN_STEP_CLONING -> "is being cloned";
          case REJOIN_STEP_CONNECTING -> "connects to its upstream";
          case REJOIN_STEP_CATCHING_UP -> "catches up";
          case REJOIN_STEP_UNSPECIFIED, UNRECOGNIZED -> "rejoins";
        }
        + describeProgress(rejoin.getProgress());
  }

  /** Returns the phase and the amounts that are known, as the end of a sentence. */
  public static String describeProgress(Copying progress) {
    String phase = progress.getMethod().isEmpty() ? "" : ", " + progress.getMethod();
    long done = progress.getDoneBytes();
    long total = progress.getTotalBytes();
    if (total == 0) {
      return phase + (done > 0 ? ", %s so far".formatted(Amounts.formatBytes(done)) : "");
    }
    if (done >= total) {
      return "%s, all %s done".formatted(phase, Amounts.formatBytes(done));
    }
    return "%s, %s of %s (%d%%)%s"
        .formatted(
            phase,
            Amounts.formatBytes(done),
            Amounts.formatBytes(total),
            100 * done / total,
            progress.hasMillisLeft()
                ? ", about %s left".formatted(Amounts.formatMillis(progress.getMillisLeft()))
                : "");
  }
}
