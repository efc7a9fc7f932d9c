package dev.primacy.core.evidence;

/** The conclusion from all observations of a node. */
public enum Verdict {
  /** Its agent reports a running server, or a manager's own probe was answered. */
  HEALTHY,
  /**
   * Its server is gone: its agent saw the exit, or its host refuses connections from a majority of
   * managers.
   */
  CRASHED,
  /**
   * Its server was stopped cleanly. Only displays use this verdict, in place of {@link #CRASHED}.
   */
  SHUT_DOWN,
  /** Its agent has stopped its server, because nobody renewed the lease. */
  LEASE_EXPIRED,
  /** Its agent is silent, yet its database answers. This is never a reason for a failover. */
  AGENT_SILENT,
  /**
   * No manager reaches it, yet a standby still receives from it: the managers' network is at fault.
   */
  CUT_OFF,
  /**
   * Its host answers neither a majority of managers nor any standby that could ask. Its power or
   * its network has failed.
   */
  UNREACHABLE,
  /** Its host accepts connections, but the server answers neither managers nor standbys. */
  FROZEN,
  /** Its clients need a volume that hangs or refuses writes, or its test commit is stuck. */
  STORAGE_HUNG,
  /** Its server runs, but a fault of its host or its network keeps new clients out. */
  REFUSES_CLIENTS,
  /**
   * Its server does not answer its own agent, but answers others. This is never a reason for a
   * failover.
   */
  NO_LOCAL_ANSWER,
  /** Its server shuts down. Its agent sees to it that this ends, and then a failover follows. */
  STOPPING,
  /** Nothing is wrong with it: an operator wants another node as primary. */
  REPLACED_ON_REQUEST,
  /** It is about to become primary, and nothing is wrong with it. */
  BECOMING_PRIMARY,
  /** Something is wrong, and the observers do not agree yet. */
  SUSPECTED,
  /**
   * Its agent lost its memory, or its host was restored from an older copy. Its data are no
   * evidence of acknowledged commits.
   */
  STATE_LOST,
  /** Two agents claim to be this node, as after copying a host. Neither is believed. */
  DUPLICATE,
  /** The chosen node could not become the primary of its epoch. */
  PROMOTION_FAILED,
  /**
   * The chosen node runs as primary, and no other node can connect to it. So no standby can
   * acknowledge its first commit.
   */
  NOT_FOLLOWED,
  /** Its volume or network has been slow without load, beside standbys that are healthy. */
  DEGRADED,
  /** There are no observations of it. */
  UNKNOWN
}
