package dev.primacy.core.safeguard;

/**
 * A check in the product's code that a test can switch off. Such a test, a canary, expects the
 * simulator to find the damage. This shows that the check is needed, that the product's code makes
 * it, and that the simulator can see the fault.
 *
 * <p>The argument for a safeguard stands beside the code that uses its constant. In production all
 * are on, so read {@code isOn(...)} there as true and {@code isOff(...)} as false.
 */
public enum Safeguard implements SafeguardSwitch {

  // The replicated record of a cluster.

  /** A command applies only to the revision that its proposer saw. */
  COMPARE_AND_SET,

  /** At most one node is chosen in an epoch. */
  ONE_CHOICE_PER_EPOCH,

  /** No grant number is given twice. */
  UNIQUE_GRANTS,

  /** An operator's statements in a forced failover are valid for one epoch only. */
  FORCE_LASTS_ONE_EPOCH,

  /** A promotion whose choice is proven complete is marked so, and keeps the failover slots. */
  PROVEN_PROMOTION_LOSES_NOTHING,

  // The failure detector. These keep a working primary from being replaced.

  /** The primary is alive if it answers a single manager. */
  ALIVE_IF_ONE_MANAGER_CONNECTS,

  /** The primary is alive if a standby still receives from it. */
  ALIVE_IF_STANDBY_RECEIVES,

  /** The primary is alive if it answers a standby's agent. */
  ALIVE_IF_STANDBY_CONNECTS,

  /** The primary is unreachable only if a majority of managers could not reach it. */
  UNREACHABLE_NEEDS_MAJORITY,

  // The managers' decisions.

  /**
   * A durability rule becomes active only after W of its standbys have flushed the position that
   * was read at loading.
   */
  BARRIER_BEFORE_ACTIVATION,

  /** With {@code synchronous.other_zone}, no standby in the primary's zone enters a rule. */
  RULE_NAMES_OTHER_ZONES,

  /** Under a durability rule with W = 0, a candidate must hold the WAL from before that rule. */
  ASYNC_FLOOR,

  /** Fence and completeness need evidence for every durability rule that may be in effect. */
  PROVE_PENDING_RULES,

  /** Completeness needs evidence for every epoch since the last confirmed one. */
  PROVE_EVERY_EPOCH,

  /** A standby counts only for grants issued after its data was last wiped, cloned or rewound. */
  STANDBY_DATA_INTACT,

  /**
   * A standby also counts for a grant that it never used, because it acknowledged nothing under it.
   */
  UNUSED_GRANT_COUNTS,

  /** A former primary is evidence for its own epoch only with the data that it had as primary. */
  PRIMARY_DATA_INTACT,

  /**
   * For a later reinstatement, only its epoch marker counts as evidence, not WAL on its timeline.
   */
  REINSTATEMENT_NEEDS_MARKER,

  /** A node's position counts only after it has detached under this epoch's BEGIN. */
  DETACH_BEFORE_COUNTING,

  /** A primary is not reinstated if a higher timeline number has been assigned. */
  REINSTATE_ON_HIGHEST_TIMELINE,

  /** The chosen node has the highest (timeline, end) of all candidates. */
  CHOOSE_HIGHEST_POSITION,

  /** Completeness needs its own evidence, even if the old primary is fenced. */
  COMPLETENESS_BEFORE_CHOICE,

  /** A node is chosen only after every earlier primary is fenced. */
  FENCE_BEFORE_CHOICE,

  /** A host that was restored to an older state is evidence for nothing. */
  DETECT_RESTORED_HOST,

  /** A forced failover fences the old primary only if the operator stated that it is down. */
  FORCE_NEEDS_PRIMARY_DOWN,

  /**
   * The loss of a forced failover is measured again at CHOOSE, and must not exceed what the
   * operator accepted.
   */
  FORCE_RECHECKS_LOSS,

  /**
   * A standby counts for a grant only if it holds all WAL that the managers saw acknowledged under
   * that name.
   */
  STANDBY_HOLDS_ACKNOWLEDGED,

  /** A primary that acknowledged commits alone is fenced only after its lease has expired. */
  WAIT_FOR_LEASE_EXPIRY,

  /** An expired lease is a fence only if the primary is known to have been under a lease. */
  LEASE_KNOWN_TO_PRIMARY,

  /** The managers wait for the longest lease that the primary may hold, not the configured one. */
  WAIT_FOR_LONGEST_LEASE,

  /** A new leader assumes that a lease was granted just before it became leader. */
  NEW_LEADER_ASSUMES_LEASE,

  /** A leader grants a lease only if it has proven its leadership since the agent asked. */
  LEASE_NEEDS_PROVEN_LEADER,

  /** The managers assume that the other nodes have extended a lease until one of them detached. */
  LEASE_COUNTS_FROM_DETACH,

  /**
   * A node's detach ends the extensions of a lease only if the primary is known to have heard of
   * that node.
   */
  DETACHED_NODE_KNOWN_TO_PRIMARY,

  /** A host counts as off only if its fence command has confirmed that. A failure never counts. */
  HOST_OFF_IS_CONFIRMED,
  /** A site that sees its successor stops its primary, and chooses no other. */
  REPLACED_SITE_STEPS_DOWN,
  /** After a start, no primary is chosen until an agent has asked the other site. */
  ASK_OTHER_SITE_FIRST,
  /** A fence command is tried before a failover relies on a lease that no watchdog backs. */
  FENCE_COMMAND_BEFORE_LEASE,
  /** A lease grows with the managers' election timeout. */
  LEASE_OUTLASTS_ELECTION,

  // The agent's decisions.

  /** The agent refuses every order older than the newest one that it has accepted. */
  REFUSE_OLDER_ORDERS,

  /**
   * An agent without a state file refuses orders issued before it enrolled, and does not promote in
   * the epoch in which it enrols.
   */
  REFUSE_ORDERS_BEFORE_ENROLMENT,

  /**
   * The agent attaches, promotes and rebuilds only for a leader that has proven its leadership
   * during this incarnation.
   */
  ORDER_NEEDS_PROVEN_LEADER,

  /** The agent saves the attempt before it promotes, and never repeats it. */
  PROMOTE_ONCE_PER_EPOCH,

  /** The agent promotes only a server that holds the position recorded by CHOOSE. */
  PROMOTE_NEEDS_CHOSEN_POSITION,

  /** The agent loads the first durability rule before it writes the epoch marker. */
  RULE_BEFORE_MARKER,

  /** No standby streams under a grant while it holds WAL outside the primary's history. */
  CHECK_HISTORY_BEFORE_ATTACH,

  /** A rebuilt node counts for no grant from before the rebuild. */
  REBUILD_VOIDS_GRANTS,

  /** A server that may acknowledge commits alone is stopped when its lease expires. */
  STOP_AT_LEASE_EXPIRY,

  /** A durability rule with W = 0 is loaded only under a lease, if the goal requires one. */
  ASYNC_RULE_NEEDS_LEASE,
  /** A server begins to acknowledge commits alone only with half of its lease left. */
  FIRST_LEASE_IS_FRESH,

  /**
   * A running primary accepts an order that requires a new or shorter lease only when it holds such
   * a lease.
   */
  LEASE_BEFORE_ITS_ORDER,

  /** The agent saves its state file before it reports or does anything that depends on it. */
  SAVE_BEFORE_ACTING,

  /**
   * The agent reads the server's state again after each change of its state file and each effect,
   * before it decides or reports anything else.
   */
  OBSERVE_AFTER_CHANGE,

  /** The agent waits for a missing data directory before it treats it as lost. */
  WAIT_FOR_DATA_DIRECTORY,

  /**
   * After an adoption, only the primary's own WAL is complete until a durability rule is active.
   */
  ADOPTION_BEGINS_IN_DOUBT,

  /** Data that were discarded at an adoption count for nothing, also in later epochs. */
  DISCARD_VOIDS_DATA,

  /** A node's own WAL is discarded only with a proof, within a limit, or with consent. */
  REBUILD_NEEDS_JUSTIFICATION,
  /** A standby's copy of a replication slot advances only as far as the primary's slot. */
  SLOT_COPY_FOLLOWS_ORIGINAL,
  /** The agent stops a server immediately if its shutdown makes no progress. */
  HUNG_SHUTDOWN_IS_ENDED,

  /** A switchover stops the primary cleanly if the first commit needs it as a standby. */
  NEEDED_PRIMARY_IS_NOT_DRAINED,

  // The handling of PostgreSQL.

  /** A promotion skips each timeline number that an earlier ordered promotion may have taken. */
  SKIP_ORDERED_TIMELINES,

  /** A promotion skips each timeline number that an agent has found in the WAL archive. */
  SKIP_ARCHIVED_TIMELINES,

  /** The agent restores the settings that Primacy owns on a running server. */
  OWNED_SETTINGS_ARE_REVERTED,

  /** The agent resumes a paused replay that keeps its standby from getting WAL. */
  PAUSED_REPLAY_IS_RESUMED,
}
