package dev.primacy.core.view;

import dev.primacy.core.evidence.Verdict;
import java.util.Optional;

/**
 * Why the leader commits no command to the log at the moment. Messages for operators are written
 * elsewhere.
 */
public enum NoActionReason {
  /** Agents already obey managers of a later generation. */
  SUPERSEDED,
  NOTHING_TO_DO,
  PRIMARY_HEALTHY,
  PRIMARY_SUSPECTED,
  AGENT_SILENT_DATABASE_ANSWERS,
  STANDBY_HEARS_PRIMARY,
  PRIMARY_NO_LOCAL_ANSWER,
  WRITING_CHECKPOINT,
  WAITING_FOR_CHECKPOINT,
  WAITING_FOR_POOLERS,
  WAITING_FOR_PRIMARY_TO_STOP,
  WAITING_FOR_TARGET,
  NODE_CLAIMED_TWICE,
  NOBODY_COULD_REPLACE_IT,
  PAUSED,
  /** After many failovers in a row, the next one waits: see {@code FailoverBackoff}. */
  TOO_MANY_FAILOVERS,
  /**
   * The primary has a fault, but the managers have just replaced its predecessor because of a
   * fault.
   */
  FAILOVER_DID_NOT_HELP,
  /** The primary has a fault, but {@code failover.when_degraded} is false. */
  DEGRADED_PRIMARY_KEPT,
  NO_NODE_TO_BOOTSTRAP,
  BOOTSTRAPPING,
  OBSERVING,
  ADOPTING,
  /** The cluster is a standby cluster. */
  FOLLOWING,
  /** The other site was promoted later than this one. */
  SITE_REPLACED,
  /** No agent has asked the other site since its start or stall. */
  WAITING_FOR_OTHER_SITE,
  WAITING_FOR_CANDIDATES,
  OLD_PRIMARY_NOT_FENCED,
  WAITING_FOR_LEASE,
  WAITING_FOR_FENCE_COMMAND,
  FENCE_COMMAND_FAILED,
  CANDIDATES_INCOMPLETE,
  LOSS_BEYOND_ACCEPTED,
  ONLY_EXCLUDED_NODES_ARE_COMPLETE,
  /** The next primary fetches the WAL that it lacks from another failover candidate. */
  CATCHING_UP,
  WAITING_FOR_OLD_PRIMARY,
  /** A node could be promoted, but another one may be better in a moment. */
  WAITING_FOR_BETTER_CHOICE,
  /** Without the old primary as its standby, the next primary could commit only after a clone. */
  OLD_PRIMARY_NEEDED_AS_STANDBY,
  PROMOTING,
  WAITING_FOR_FIRST_COMMIT,
  /** No other node can connect to the new primary, so its first commit is not acknowledged. */
  NEW_PRIMARY_NOT_FOLLOWED,
  WAITING_FOR_RULE,
  WAITING_FOR_BARRIER,
  TOO_FEW_SYNC_STANDBYS;

  /**
   * Returns the reason why a primary with this verdict is not replaced. Empty if the primary is
   * lost, so that a failover is due.
   */
  public static Optional<NoActionReason> forVerdict(Verdict verdict) {
    return switch (verdict) {
      case HEALTHY -> Optional.of(PRIMARY_HEALTHY);
      case AGENT_SILENT -> Optional.of(AGENT_SILENT_DATABASE_ANSWERS);
      case NO_LOCAL_ANSWER -> Optional.of(PRIMARY_NO_LOCAL_ANSWER);
      case STOPPING -> Optional.of(WAITING_FOR_PRIMARY_TO_STOP);
      case CUT_OFF -> Optional.of(STANDBY_HEARS_PRIMARY);
      case DUPLICATE -> Optional.of(NODE_CLAIMED_TWICE);
      case SUSPECTED, UNKNOWN, REPLACED_ON_REQUEST, BECOMING_PRIMARY ->
          Optional.of(PRIMARY_SUSPECTED);
      case CRASHED,
          SHUT_DOWN,
          LEASE_EXPIRED,
          UNREACHABLE,
          FROZEN,
          STORAGE_HUNG,
          REFUSES_CLIENTS,
          STATE_LOST,
          PROMOTION_FAILED,
          NOT_FOLLOWED,
          DEGRADED ->
          Optional.empty();
    };
  }
}
