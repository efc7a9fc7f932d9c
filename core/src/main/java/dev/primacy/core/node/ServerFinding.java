package dev.primacy.core.node;

/**
 * Something about a PostgreSQL server that an operator should know and perhaps correct. Most
 * findings are settings that differ from the host's configuration file, or from what Primacy needs.
 *
 * @param name the parameter or the replication slot; empty for a finding about a whole file
 * @param value the value that the server uses now
 * @param other the other value; {@link Kind} says where it comes from
 * @param cause where the cause is written, or PostgreSQL's own message; empty if not needed
 */
public record ServerFinding(Kind kind, String name, String value, String other, String cause) {

  /** The kind of finding. */
  public enum Kind {
    /** The server uses {@code other} only after a restart. */
    RESTART_PENDING,
    /**
     * The host's configuration file says {@code other}, but {@code cause} says {@code value}. The
     * server uses that, some settings only after its next start.
     */
    OVERRIDDEN,
    /** The setting was changed to {@code other} by hand, and the agent has changed it back. */
    CHANGED_BACK,
    /**
     * The line {@code cause} says {@code value}. The agent starts no server without {@code other}.
     */
    PREVENTS_START,
    /**
     * The server was started with more than {@code other}, the configured value, because a standby
     * cannot start with less than its primary had.
     */
    RAISED_TO_START,
    /** PostgreSQL cannot read a line of its configuration files, and ignores reloads. */
    UNREADABLE_SETTING,
    /** PostgreSQL cannot read a line of {@code pg_hba.conf}, and keeps the rules it had. */
    UNREADABLE_RULE,
    /** The agent was asked to read the host's configuration file again, and refused it. */
    HOST_FILE_REFUSED,
    /**
     * This standby has less than {@code other}, the value of the primary {@code cause}. It may have
     * stopped to replay WAL. Only managers find this, because they know both nodes.
     */
    LOWER_THAN_PRIMARY,
    /**
     * No program reads this replication slot, and for it the server keeps WAL that it would
     * otherwise delete. {@code value} is the number of bytes.
     */
    UNREAD_SLOT,
    /**
     * Clients use {@code value} of {@code other} connections, and the server refuses new ones. The
     * rest is reserved for superusers.
     */
    CONNECTIONS_TAKEN,
    /**
     * Debian's cluster {@code name} has the same data directory. Until its file {@code cause} says
     * "disabled", Debian's commands and packages can start and stop the server beside Primacy.
     */
    DEBIAN_CLUSTER
  }
}
