package dev.primacy.simulation.safeguard;

import dev.primacy.core.safeguard.SafeguardSwitch;

/**
 * A check in the simulator's model that a canary can switch off. The product never reads these
 * constants. So their canaries show that a check is needed, but not that the product makes it.
 * {@code docs/design/safety-rules.md} names the product's code for each.
 */
public enum SimulatedSafeguard implements SafeguardSwitch {

  // The simulated agent and its handling of PostgreSQL.

  /** An agent confirms the primary in place of its server, if that does not follow right now. */
  AGENT_CONFIRMS_PRIMARY,

  /** A drain ends all sessions and workers before it reads the end of the WAL. */
  DRAIN_ENDS_SESSIONS,

  /** Detaching a standby ends its WAL receiver process. Clearing the setting is not enough. */
  DETACH_ENDS_WAL_RECEIVER,

  /** A server that was a primary starts as a standby. */
  START_AS_STANDBY,

  /** A durability rule counts as loaded only when every walsender and the checkpointer use it. */
  PROVE_RULE_LOADED,

  /** The WAL archive gets a history file for each skipped timeline number. */
  ARCHIVE_SKIPPED_TIMELINES,

  /**
   * The history file of a skipped number has the same bytes as the file that the skipped promotion
   * may have written.
   */
  SKIPPED_HISTORY_IS_EXACT,

  /** History files of a failed promotion are deleted before a start. */
  DELETE_STALE_HISTORY_FILES,

  /** A server counts as dead only when no process is attached to its shared memory. */
  DEAD_NEEDS_NO_PROCESSES,

  /**
   * A server that starts as a standby has a rule that no standby can satisfy, so that it
   * acknowledges nothing if it is promoted by hand.
   */
  SENTINEL_RULE_ON_STANDBY,

  /**
   * After a restart or use of the archive, a WAL position counts only when all local WAL is
   * replayed.
   */
  REPLAY_BEFORE_COUNTING,

  /**
   * A standby's second stream is refused while its first one exists. A real server does not refuse
   * it: see the notes in docs/design/safety-rules.md.
   */
  ONE_STREAM_PER_STANDBY,

  /** The epoch marker counts only when it is acknowledged under the loaded rule. */
  MARKER_NEEDS_ACKNOWLEDGEMENT,

  /** A timeline is identified by an ID, and not by its number alone. */
  TIMELINE_IDS,

  /**
   * Settings on which commits depend are on the server's command line, where ALTER SYSTEM cannot
   * change them.
   */
  SETTINGS_ON_COMMAND_LINE,

  /** The consumer of a failover slot gets a commit only after all synchronous standbys have it. */
  CONSUMERS_WAIT_FOR_STANDBYS,

  /** A promotion that may have lost commits drops the failover slots. */
  LOSSY_PROMOTION_DROPS_SLOTS,

  // The code around the Raft log.

  /**
   * A command is void if it enters the log in another Raft term than the one in which its leader
   * decided it.
   */
  COMMAND_BOUND_TO_TERM,

  /** Each order carries the cluster's record that it was derived from. */
  ORDER_CARRIES_RECORD,

  /**
   * Managers that lost the record recover it from agents only after these have promised to obey no
   * older managers.
   */
  RECOVERY_FENCES_OLD_MANAGERS,

  /**
   * The record is recovered without some nodes only if these cannot know anything relevant, or were
   * declared lost.
   */
  RECOVERY_WAITS_FOR_MISSING_NODES,
}
