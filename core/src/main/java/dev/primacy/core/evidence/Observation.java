package dev.primacy.core.evidence;

/**
 * One observation of a node, recorded as evidence for a decision.
 *
 * @param observer a manager's name, or {@code agent} or {@code standby} and the node's name
 * @param millisAgo its age at the time of the decision, by the deciding manager's monotonic clock
 * @param heldUpBy the processes that held up the server's shutdown, in words; mostly empty
 * @param detail the cause of a crash, the failed volume or the measurement, in words; may be empty
 */
public record Observation(
    String observer, Seen seen, long millisAgo, String heldUpBy, String detail) {

  public Observation(String observer, Seen seen, long millisAgo) {
    this(observer, seen, millisAgo, "", "");
  }

  /** The kinds of observation. */
  public enum Seen {
    EXIT_REPORTED,
    /** The exit was no crash: somebody shut the server down. */
    CLEAN_STOP_REPORTED,
    /** The agent has stopped the server, because its lease had expired. */
    LEASE_STOP_REPORTED,
    RUNNING_REPORTED,
    AGENT_SILENT,
    MEMORY_LOST,
    ANSWERED,
    REFUSED,
    RESET,
    TIMED_OUT,
    /** The host accepted the connection, but the server sent nothing. */
    MUTE,
    UNRESPONSIVE_REPORTED,
    /** A commit of the agent's own waits for the server's disk. */
    COMMIT_STUCK,
    /** An agent has measured the speed of a volume, a link or a commit. */
    MEASURED,
    HEARD_BY_STANDBY,
    PROMOTION_FAILED,
    /** The server answered, with a certificate that the observer refuses. */
    UNVERIFIED,
    /** The agent's test writes hang or fail. The detail names the volume. */
    VOLUME_FAILED,
    /** The agent's client probe cannot connect. The detail has the error. */
    LOGIN_FAILED
  }

  @Override
  public String toString() {
    return "%s %s %d ms ago".formatted(observer, seen, millisAgo);
  }
}
