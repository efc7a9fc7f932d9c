package dev.primacy.cli.terminal;

import com.google.protobuf.ProtocolMessageEnum;
import dev.primacy.api.v1.NoActionReason;
import dev.primacy.api.v1.Phase;
import dev.primacy.api.v1.Seen;
import dev.primacy.api.v1.Standing;
import dev.primacy.api.v1.Verdict;
import dev.primacy.cli.terminal.TerminalCapabilities.Tone;
import java.util.Locale;

/** Turns the API's enum values into text for people. */
public final class EnumText {

  private EnumText() {}

  /** Returns the value's name without its type: {@code VERDICT_CUT_OFF} becomes "cut off". */
  public static String of(ProtocolMessageEnum value) {
    String type = value.getDescriptorForType().getName();
    String prefix = type.replaceAll("(?<=[a-z0-9])(?=[A-Z])", "_").toUpperCase(Locale.ROOT) + "_";
    String name = value.toString();
    return (name.startsWith(prefix) ? name.substring(prefix.length()) : name)
        .toLowerCase(Locale.ROOT)
        .replace('_', ' ');
  }

  public static Tone tone(Verdict verdict) {
    return switch (verdict) {
      case VERDICT_HEALTHY -> Tone.GOOD;
      case VERDICT_CRASHED,
          VERDICT_UNREACHABLE,
          VERDICT_FROZEN,
          VERDICT_STORAGE_HUNG,
          VERDICT_DUPLICATE,
          VERDICT_PROMOTION_FAILED,
          VERDICT_NOT_FOLLOWED ->
          Tone.BAD;
      case VERDICT_AGENT_SILENT,
          VERDICT_CUT_OFF,
          VERDICT_OVERLOADED,
          VERDICT_STOPPING,
          VERDICT_SUSPECTED,
          VERDICT_REPLACED_ON_REQUEST,
          VERDICT_BECOMING_PRIMARY,
          VERDICT_STATE_LOST ->
          Tone.UNSETTLED;
      case VERDICT_UNKNOWN, VERDICT_UNSPECIFIED, UNRECOGNIZED -> Tone.FAINT;
    };
  }

  public static Tone tone(Phase phase) {
    return switch (phase) {
      case PHASE_STEADY -> Tone.GOOD;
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

  /** Returns the tone for a node's state, a word that the API defines. */
  public static Tone stateTone(String state) {
    return switch (state) {
      case "running", "streaming" -> Tone.GOOD;
      case "connecting",
          "rebuilding",
          "detached",
          "not_enrolled",
          "catching_up",
          "promoting",
          "unconfirmed",
          "unknown" ->
          Tone.UNSETTLED;
      default -> Tone.BAD;
    };
  }

  /** Returns what an observer saw of a node. */
  public static String of(Seen seen) {
    return switch (seen) {
      case SEEN_EXIT_REPORTED -> "the server has ended";
      case SEEN_CLEAN_STOP_REPORTED -> "the server was shut down cleanly";
      case SEEN_RUNNING_REPORTED -> "the server runs";
      case SEEN_UNRESPONSIVE_REPORTED -> "the server does not answer its agent";
      case SEEN_COMMIT_STUCK -> "a test commit hangs on the server's disk";
      case SEEN_AGENT_SILENT -> "the agent is silent";
      case SEEN_MEMORY_LOST -> "the agent has lost its state";
      case SEEN_PROMOTION_FAILED -> "the promotion failed";
      case SEEN_ANSWERED -> "the server answered";
      case SEEN_UNVERIFIED -> "it answers, but its certificate is refused";
      case SEEN_REFUSED -> "connection refused";
      case SEEN_RESET -> "connection reset";
      case SEEN_TIMED_OUT -> "connection timed out";
      case SEEN_MUTE -> "connected, but the server did not answer";
      case SEEN_HEARD_BY_STANDBY -> "still hears from the primary";
      case SEEN_UNSPECIFIED, UNRECOGNIZED -> "an observation unknown to this version of primacy";
    };
  }

  public static String of(Standing standing) {
    return switch (standing) {
      case STANDING_CHOSEN -> "chosen";
      case STANDING_EQUAL ->
          "holds as much WAL, but its promotion priority, zone or name ranks it lower";
      case STANDING_BEHIND -> "holds less WAL";
      case STANDING_FEWER_SLOTS -> "holds as much WAL, but could serve fewer replication slots";
      case STANDING_MORE_TO_REPLAY -> "holds as much WAL, but has more of it left to replay";
      case STANDING_DELAYED -> "holds as much WAL, but has recovery_min_apply_delay";
      case STANDING_WAL_SOURCE ->
          "is less suitable, and sent the chosen node the WAL that it lacked";
      case STANDING_LEFT_AHEAD -> "holds more WAL, which could not be fetched; it will be rewound";
      case STANDING_EXCLUDED -> "its settings forbid its promotion";
      case STANDING_REINSTATABLE -> "was primary and still runs";
      case STANDING_UNSPECIFIED, UNRECOGNIZED -> "unknown to this version of primacy";
    };
  }

  /** Returns why the managers take no further action; empty if there is no problem. */
  public static String of(NoActionReason reason) {
    return switch (reason) {
      case NO_ACTION_REASON_NOTHING_TO_DO,
          NO_ACTION_REASON_PRIMARY_HEALTHY,
          NO_ACTION_REASON_UNSPECIFIED,
          UNRECOGNIZED ->
          "";
      case NO_ACTION_REASON_SUPERSEDED ->
          "other managers have taken over this cluster, and its agents no longer obey these; stop"
              + " these managers and empty their manager.data_dir";
      case NO_ACTION_REASON_PRIMARY_SUSPECTED ->
          "the primary may have failed; there is no failover until the observers agree";
      case NO_ACTION_REASON_AGENT_SILENT_DATABASE_ANSWERS ->
          "no failover: the primary's agent is silent, but its database answers; restart that"
              + " agent";
      case NO_ACTION_REASON_STANDBY_HEARS_PRIMARY ->
          "no failover: no manager reaches the primary, but a standby does; check the managers'"
              + " network";
      case NO_ACTION_REASON_PRIMARY_OVERLOADED ->
          "no failover: the primary does not answer its agent in time, but it answers others; check"
              + " its load";
      case NO_ACTION_REASON_WAITING_FOR_POOLERS ->
          "the poolers let open transactions end before the primary stops";
      case NO_ACTION_REASON_WAITING_FOR_CHECKPOINT ->
          "the primary writes a checkpoint before it stops";
      case NO_ACTION_REASON_WAITING_FOR_PRIMARY_TO_STOP -> "the old primary is being stopped";
      case NO_ACTION_REASON_WAITING_FOR_TARGET ->
          "waiting until the requested new primary is ready";
      case NO_ACTION_REASON_NODE_CLAIMED_TWICE ->
          "no failover: two agents claim to be the same node, so the managers trust neither; stop"
              + " the wrong one";
      case NO_ACTION_REASON_NOBODY_COULD_REPLACE_IT ->
          "the primary has failed, but no standby can safely replace it";
      case NO_ACTION_REASON_PAUSED -> "the cluster is paused, so there is no failover";

      case NO_ACTION_REASON_TOO_MANY_FAILOVERS ->
          "the primary has failed again; after so many failovers, it gets time to come back";
      case NO_ACTION_REASON_OBSERVING ->
          "the cluster is only observed, so Primacy does not fail over";
      case NO_ACTION_REASON_ADOPTING -> "the adoption waits until every node is ready";
      case NO_ACTION_REASON_NO_NODE_TO_BOOTSTRAP ->
          "no agent has joined yet; start the agents: systemctl start primacy-agent";
      case NO_ACTION_REASON_BOOTSTRAPPING -> "the first primary is being created";
      case NO_ACTION_REASON_WAITING_FOR_CANDIDATES ->
          "waiting until standbys have disconnected from the old primary";
      case NO_ACTION_REASON_OLD_PRIMARY_NOT_FENCED ->
          "no standby is promoted yet, because the old primary is not fenced: it may still"
              + " acknowledge commits";
      case NO_ACTION_REASON_WAITING_FOR_LEASE ->
          "waiting until the old primary's lease has expired";
      case NO_ACTION_REASON_WAITING_FOR_FENCE_COMMAND ->
          "waiting until the fence command confirms that the old primary's host is off";
      case NO_ACTION_REASON_FENCE_COMMAND_FAILED ->
          "no standby is promoted, because the fence command has failed and the old primary may"
              + " still acknowledge commits; the log of the leading manager says why";
      case NO_ACTION_REASON_CANDIDATES_INCOMPLETE ->
          "no standby is promoted, because no reachable node is known to hold every acknowledged"
              + " commit";
      case NO_ACTION_REASON_LOSS_BEYOND_ACCEPTED ->
          "no standby is promoted, because more would be lost than the operator accepted, or"
              + " another node holds more";
      case NO_ACTION_REASON_ONLY_EXCLUDED_NODES_ARE_COMPLETE ->
          "no standby is promoted, because only nodes with promotion: must_not hold every acknowledged commit, and no other can fetch their WAL; remove that tag on one of them, then: primacy reload";
      case NO_ACTION_REASON_CATCHING_UP ->
          "the next primary first fetches the WAL that it lacks from another standby; if this lasts, its PostgreSQL log says why";
      case NO_ACTION_REASON_WAITING_FOR_OLD_PRIMARY ->
          "waiting for another node that holds more WAL, or can be a synchronous standby of the new primary";
      case NO_ACTION_REASON_PROMOTING -> "the chosen node is being promoted";
      case NO_ACTION_REASON_WAITING_FOR_FIRST_COMMIT ->
          "waiting for the first commit of the new primary";
      case NO_ACTION_REASON_NEW_PRIMARY_NOT_FOLLOWED ->
          "the new primary runs, but no other node can connect to it, so writes wait; open its port"
              + " in the firewall, correct its certificate if primacy check says so, or promote another node:"
              + " primacy failover CLUSTER --to NODE";
      case NO_ACTION_REASON_WAITING_FOR_RULE ->
          "waiting until the primary has loaded the new durability rule";
      case NO_ACTION_REASON_WAITING_FOR_BARRIER ->
          "waiting until the synchronous standbys of the new durability rule have caught up";
      case NO_ACTION_REASON_TOO_FEW_SYNC_STANDBYS ->
          "fewer synchronous standbys than the policy requires; start or repair the missing ones";
    };
  }
}
