package dev.primacy.cli.terminal;

import dev.primacy.api.v1.Seen;
import dev.primacy.api.v1.Standing;

/** Turns the API's enum values into text for people. */
public final class EnumText {

  private EnumText() {}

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
