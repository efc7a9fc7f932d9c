package dev.primacy.core.report;

/**
 * A problem that an agent has with its server. An agent reports only one at a time.
 *
 * @param kind what decisions read
 * @param message the text for operators, which no decision reads
 */
public record Trouble(Kind kind, String message) {

  /** What the problem is about. */
  public enum Kind {
    /** The last effect, such as a start or a rewind, has failed, and none has succeeded since. */
    EFFECT_FAILED,
    /** The rebuilt data cannot start. */
    REBUILD_FAILED,
    /** A standby was started without standby.signal, and wrote WAL of its own. */
    DATA_DIVERGED,
    /** Processes of the server hold up its shutdown. */
    SHUTDOWN_HELD_UP,
    /** A standby accepts no connections until it has replayed more WAL. */
    STANDBY_NOT_OPEN,
    /** A standby answers no session, because replay has locked a system catalog. */
    CATALOG_LOCKED,
    /** A standby cannot tell the end of its WAL, because its replay is blocked. */
    REPLAY_BLOCKED,
    /** The upstream refuses this standby, or a server that is only observed refuses its agent. */
    LOGIN_REFUSED,
    /** A primary's replication role has another password, or is locked, limited or expires soon. */
    REPLICATION_ROLE_LOCKED,
    /** An operator must repair a role, a right or a database that Primacy needs on a primary. */
    CATALOG_NEEDS_REPAIR,
    /** The agent cannot read a file, or cannot finish a periodic check or repair. */
    CHECK_FAILED,
    /** The agent has stopped a primary that had been replaced, or that may have been. */
    ISOLATED,
    /** A newer agent has reported a kind that this manager does not know. */
    UNKNOWN;

    /** Whether a step itself has failed, rather than a check or something that it waits for. */
    public boolean isFailedStep() {
      return this == EFFECT_FAILED || this == REBUILD_FAILED || this == DATA_DIVERGED;
    }

    /**
     * Whether the managers stop expecting that the node finishes its present step soon, such as a
     * start, a detach or a rebuild. A failover then does not wait for it in the hope of a better
     * choice, unless asynchronous commits are at stake. The evidence that a choice needs never
     * depends on this.
     */
    public boolean blocksProgress() {
      return switch (this) {
        // The step itself has failed.
        case EFFECT_FAILED, REBUILD_FAILED, DATA_DIVERGED -> true;
        // The server waits for something, and the agent cannot tell for how long.
        case SHUTDOWN_HELD_UP, STANDBY_NOT_OPEN, CATALOG_LOCKED, REPLAY_BLOCKED -> true;
        // Replication may not work until an operator acts.
        case LOGIN_REFUSED, REPLICATION_ROLE_LOCKED, CATALOG_NEEDS_REPAIR -> true;
        // The consequences are unknown, and writes should not wait for a guess.
        case CHECK_FAILED, UNKNOWN -> true;
        case ISOLATED -> false;
      };
    }
  }
}
