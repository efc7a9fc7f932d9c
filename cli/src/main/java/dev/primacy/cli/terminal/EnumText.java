package dev.primacy.cli.terminal;

import dev.primacy.api.v1.NodeState;
import dev.primacy.api.v1.Phase;
import dev.primacy.api.v1.Seen;
import dev.primacy.api.v1.Standing;
import dev.primacy.api.v1.Verdict;
import dev.primacy.cli.terminal.TerminalCapabilities.Tone;

/** Turns the API's enum values into text for people. */
public final class EnumText {

  private EnumText() {}

  public static Tone chooseTone(Verdict verdict) {
    return switch (verdict) {
      case VERDICT_HEALTHY -> Tone.GOOD;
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
          Tone.BAD;
      case VERDICT_AGENT_SILENT,
          VERDICT_CUT_OFF,
          VERDICT_NO_LOCAL_ANSWER,
          VERDICT_STOPPING,
          VERDICT_SUSPECTED,
          VERDICT_REPLACED_ON_REQUEST,
          VERDICT_BECOMING_PRIMARY,
          VERDICT_STATE_LOST ->
          Tone.UNSETTLED;
      case VERDICT_UNKNOWN, VERDICT_UNSPECIFIED, UNRECOGNIZED -> Tone.FAINT;
    };
  }

  public static Tone chooseTone(Phase phase) {
    return switch (phase) {
      case PHASE_STEADY, PHASE_FOLLOWING -> Tone.GOOD;
      case PHASE_CREATED,
          PHASE_OBSERVING,
          PHASE_ADOPTING,
          PHASE_BOOTSTRAPPING,
          PHASE_PREPARING_SWITCHOVER,
          PHASE_STOPPING_PRIMARY,
          PHASE_CHOOSING_PRIMARY,
          PHASE_PROMOTING ->
          Tone.UNSETTLED;
      case PHASE_UNSPECIFIED, UNRECOGNIZED -> Tone.FAINT;
    };
  }

  /** Returns the tone for a node's state. */
  public static Tone chooseTone(NodeState state) {
    return switch (state) {
      case NODE_STATE_RUNNING, NODE_STATE_STREAMING -> Tone.GOOD;
      case NODE_STATE_CONNECTING,
          NODE_STATE_REBUILDING,
          NODE_STATE_DRILL,
          NODE_STATE_DETACHED,
          NODE_STATE_NOT_ENROLLED,
          NODE_STATE_CATCHING_UP,
          NODE_STATE_PROMOTING,
          NODE_STATE_UNCONFIRMED,
          NODE_STATE_UNKNOWN ->
          Tone.UNSETTLED;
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
          Tone.BAD;
    };
  }

  /** Returns what an observer saw of a node. */
  public static String describe(Seen seen) {
    return switch (seen) {
      case SEEN_EXIT_REPORTED -> "the server has exited";
      case SEEN_LEASE_STOP_REPORTED -> "the server was stopped because its lease had expired";
      case SEEN_CLEAN_STOP_REPORTED -> "the server was shut down cleanly";
      case SEEN_RUNNING_REPORTED -> "the server runs";
      case SEEN_UNRESPONSIVE_REPORTED -> "the server does not answer its agent";
      case SEEN_COMMIT_STUCK -> "a test commit hangs on the server's disk";
      case SEEN_LOGIN_FAILED -> "a new connection fails";
      case SEEN_MEASURED -> "a measurement";
      case SEEN_AGENT_SILENT -> "the agent is silent";
      case SEEN_MEMORY_LOST -> "the agent has lost its state files";
      case SEEN_PROMOTION_FAILED -> "the promotion failed";
      case SEEN_ANSWERED -> "the server answered";
      case SEEN_UNVERIFIED -> "it answers, but its certificate is refused";
      case SEEN_REFUSED -> "connection refused";
      case SEEN_RESET -> "connection reset";
      case SEEN_TIMED_OUT -> "connection timed out";
      case SEEN_VOLUME_FAILED -> "a volume takes no test write";
      case SEEN_MUTE -> "connected, but the server did not answer";
      case SEEN_HEARD_BY_STANDBY -> "still hears from the primary";
      case SEEN_UNSPECIFIED, UNRECOGNIZED -> "an observation unknown to this version of primacy";
    };
  }

  public static String describe(Standing standing) {
    return switch (standing) {
      case STANDING_CHOSEN -> "chosen";
      case STANDING_EQUAL ->
          "holds as much WAL, but its promotion priority, zone or name ranks it lower";
      case STANDING_BEHIND -> "holds less WAL";
      case STANDING_FEWER_SLOTS -> "holds as much WAL, but could serve fewer replication slots";
      case STANDING_MORE_TO_REPLAY -> "holds as much WAL, but has more of it left to replay";
      case STANDING_CERTIFICATE_REFUSED ->
          "holds as much WAL, but other nodes refuse its certificate";
      case STANDING_LESS_FIT -> "its host would be a worse primary; to see why: primacy check";
      case STANDING_DELAYED -> "holds as much WAL, but has recovery_min_apply_delay";
      case STANDING_WAL_SOURCE ->
          "is less suitable, and sent the chosen node the WAL that it lacked";
      case STANDING_LEFT_AHEAD -> "holds more WAL, which could not be fetched; it will be rewound";
      case STANDING_EXCLUDED -> "its settings forbid its promotion";
      case STANDING_REINSTATABLE -> "was primary and still runs";
      case STANDING_UNSPECIFIED, UNRECOGNIZED -> "unknown to this version of primacy";
    };
  }
}
