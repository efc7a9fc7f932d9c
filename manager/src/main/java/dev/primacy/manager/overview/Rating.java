package dev.primacy.manager.overview;

import dev.primacy.api.v1.Diagnostic;
import dev.primacy.api.v1.NodeState;
import dev.primacy.api.v1.Phase;
import dev.primacy.api.v1.Verdict;

/** How good a piece of news is, which determines its colour. The worst comes last. */
public enum Rating {
  /** It is neither good nor bad, or nothing is known. */
  NEUTRAL,
  GOOD,
  UNSETTLED,
  BAD;

  /** Routine work is no reason for red. */
  public static Rating of(Diagnostic found) {
    return switch (found.getSeverity()) {
      case SEVERITY_PROBLEM -> found.getExpected() ? UNSETTLED : BAD;
      case SEVERITY_OK -> GOOD;
      case SEVERITY_WARNING, SEVERITY_UNSPECIFIED, UNRECOGNIZED -> UNSETTLED;
    };
  }

  public static Rating of(Verdict verdict) {
    return switch (verdict) {
      case VERDICT_HEALTHY -> GOOD;
      case VERDICT_CRASHED,
          VERDICT_SHUT_DOWN,
          VERDICT_LEASE_EXPIRED,
          VERDICT_UNREACHABLE,
          VERDICT_FROZEN,
          VERDICT_STORAGE_HUNG,
          VERDICT_REFUSES_CLIENTS,
          VERDICT_DUPLICATE,
          VERDICT_PROMOTION_FAILED,
          VERDICT_NOT_FOLLOWED,
          VERDICT_DEGRADED ->
          BAD;
      case VERDICT_AGENT_SILENT,
          VERDICT_CUT_OFF,
          VERDICT_NO_LOCAL_ANSWER,
          VERDICT_STOPPING,
          VERDICT_SUSPECTED,
          VERDICT_REPLACED_ON_REQUEST,
          VERDICT_BECOMING_PRIMARY,
          VERDICT_STATE_LOST ->
          UNSETTLED;
      case VERDICT_UNKNOWN, VERDICT_UNSPECIFIED, UNRECOGNIZED -> NEUTRAL;
    };
  }

  public static Rating of(Phase phase) {
    return switch (phase) {
      case PHASE_STEADY, PHASE_FOLLOWING -> GOOD;
      case PHASE_CREATED,
          PHASE_OBSERVING,
          PHASE_ADOPTING,
          PHASE_BOOTSTRAPPING,
          PHASE_PREPARING_SWITCHOVER,
          PHASE_STOPPING_PRIMARY,
          PHASE_CHOOSING_PRIMARY,
          PHASE_PROMOTING ->
          UNSETTLED;
      case PHASE_UNSPECIFIED, UNRECOGNIZED -> NEUTRAL;
    };
  }

  public static Rating of(NodeState state) {
    return switch (state) {
      case NODE_STATE_RUNNING, NODE_STATE_STREAMING -> GOOD;
      case NODE_STATE_CONNECTING,
          NODE_STATE_REBUILDING,
          NODE_STATE_DRILL,
          NODE_STATE_DETACHED,
          NODE_STATE_NOT_ENROLLED,
          NODE_STATE_CATCHING_UP,
          NODE_STATE_PROMOTING,
          NODE_STATE_UNCONFIRMED,
          NODE_STATE_UNKNOWN ->
          UNSETTLED;
      case NODE_STATE_UNEXPECTED_PRIMARY,
          NODE_STATE_UNRESPONSIVE,
          NODE_STATE_DYING,
          NODE_STATE_DOWN,
          NODE_STATE_ABSENT,
          NODE_STATE_UNUSABLE,
          NODE_STATE_SILENT,
          NODE_STATE_DUPLICATE,
          NODE_STATE_RESTORED,
          NODE_STATE_FOREIGN,
          NODE_STATE_UNSPECIFIED,
          UNRECOGNIZED ->
          BAD;
    };
  }
}
