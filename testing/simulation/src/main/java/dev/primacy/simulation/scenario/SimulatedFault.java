package dev.primacy.simulation.scenario;

/** The faults that the simulator can inject. */
public enum SimulatedFault {
  /** All processes of a server are killed. */
  KILL_SERVER,
  /** Only the postmaster is killed; its sessions continue unnoticed. */
  KILL_POSTMASTER,
  FREEZE_SERVER,
  /** The server is frozen so that not even a kill ends it. */
  FREEZE_BEYOND_SIGNALS,
  /** Existing connections keep working, but new ones fail. */
  OVERLOAD_SERVER,
  BLOCK_REPLAY,
  /** A person starts a server that is down, without its agent. */
  START_BY_HAND,
  /** A person stops a server cleanly, without its agent. */
  STOP_BY_HAND,
  /** A person restarts a server cleanly, without its agent. */
  RESTART_BY_HAND,
  CRASH_AGENT,
  FREEZE_AGENT,
  /** The agent's observation of its server takes long, or times out. */
  SLOW_OBSERVATIONS,
  /** Writes of the agent's state file hang until the fault ends. */
  HANG_STATE_DISK,
  /** Writes of the agent's state file fail. */
  BREAK_STATE_DISK,
  /** Agent and server are down for a while. */
  POWER_OFF,
  /** Agent and server are lost for good. */
  LOSE_HOST,
  FREEZE_HOST,
  LOSE_STATE_FILE,
  WIPE_DATA,
  /** A new, empty host takes the place and the name of the old one. */
  REPLACE_HOST,
  /** Data and state file are restored together from a backup. */
  RESTORE_HOST,
  /** Only the data directory is restored from a backup. */
  RESTORE_DATA,
  CUT_ONE_WAY,
  CUT_NODE,
  CUT_FROM_MANAGERS,
  /** A firewall refuses new connections to the server, from nodes and managers. */
  SHUT_PORT,
  CRASH_MANAGER,
  /** A manager is lost for good; a majority remains. */
  LOSE_MANAGER,
  FREEZE_MANAGER,
  CHANGE_LEADER,
  /** All managers lose their directories. An operator lets new managers take the cluster over. */
  LOSE_MANAGERS,
  /** An epoch is begun without a reason. */
  FALSE_SUSPICION,
  /** Not a fault: an operator orders a switchover while faults occur. */
  SWITCHOVER,
  /** Not a fault: an operator orders a failover and accepts some loss, or none. */
  FORCED_FAILOVER,
  /** An old order arrives once more. */
  STRAY_ORDER,
  /** A person promotes a standby, without its agent. */
  PROMOTE_BY_HAND,
  /** The host restarts, and its data volume is mounted after its agent has started. */
  LATE_VOLUME,
  /** All hosts restart at once, and each data volume is mounted late. */
  POWER_CUT,
  /** A person changes a setting that Primacy owns, with {@code ALTER SYSTEM}. */
  CHANGE_SETTING,
  /** Another program streams under a standby's name, and acknowledges all WAL. */
  STREAM_AS_STANDBY,
  /** Not a fault: an operator changes the policy, without any check. */
  CHANGE_POLICY,
  /** Not a fault: an operator switches the lease on or off, or changes its length. */
  CHANGE_LEASE,
  /** Not a fault: an operator lets the managers forget a node, which may come back. */
  REMOVE_NODE,
  /** A session or the archiver would keep a shutdown from ending. Often a person begins one. */
  HANG_SHUTDOWN,
  /** The agent finds some problems that leave its server running, such as a missing extension. */
  HOST_PROBLEMS
}
