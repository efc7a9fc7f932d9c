package dev.primacy.core.speed;

import dev.primacy.core.time.MonoTime;
import java.time.Duration;
import java.util.Optional;

/**
 * What the agent's client probe has found: a new connection to the clients' port and, on a primary,
 * a commit.
 *
 * @param error why the last attempt failed, in PostgreSQL's own words if it gave any; otherwise
 *     empty
 * @param lasting how long all attempts have ended in this state, up to {@link #MAX_LASTING}. A
 *     success has the maximum at once unless it follows a host fault
 * @param failedAt when the state was last {@link State#FAILED}, or else the agent began, on the
 *     clock of the agent's reports
 * @param admittedAt when an application last logged in from another host, on the same clock. The
 *     agent looks for that only while the other agents cannot connect
 */
public record ClientProbeResult(
    State state,
    String error,
    Duration lasting,
    Optional<MonoTime> failedAt,
    Optional<MonoTime> admittedAt) {

  /**
   * The cap on {@code lasting}. It keeps the reports of a healthy node equal, so that only changes
   * have to be sent.
   */
  public static final Duration MAX_LASTING = Duration.ofHours(1);

  public static final ClientProbeResult PENDING =
      new ClientProbeResult(State.PENDING, "", Duration.ZERO);
  public static final ClientProbeResult SUCCEEDED =
      new ClientProbeResult(State.SUCCEEDED, "", MAX_LASTING);

  /** The outcomes of an attempt. */
  public enum State {
    /** No attempt has ended since the server started or changed its role. */
    PENDING,
    SUCCEEDED,
    /**
     * The server refuses the probe's own role or database, which says nothing about other clients.
     */
    LOCKED_OUT,
    /** The cause may follow the data or the load to another node, such as too many clients. */
    FAILED,
    /** The login works, but the commit does not end. */
    COMMIT_HANGS,
    /**
     * The server cannot start any session, and the cause lies on its host. There is a second
     * witness: the superuser fails in the same way on the Unix socket. Or the managers have found
     * two witnesses that new connections or large packets do not get through.
     */
    HOST_FAULT,
    /**
     * The port is silent, or refuses or closes the connection. Only probes from other hosts can
     * tell whether that is a fault of the host, or of the address that this probe uses.
     */
    PORT_FAULT
  }

  public ClientProbeResult(State state, String error, Duration lasting) {
    this(state, error, lasting, Optional.empty(), Optional.empty());
  }

  public ClientProbeResult withTimes(Optional<MonoTime> failed, Optional<MonoTime> admitted) {
    return new ClientProbeResult(state, error, lasting, failed, admitted);
  }

  public boolean hasSucceededFor(Duration time) {
    return state == State.SUCCEEDED && lasting.compareTo(time) >= 0;
  }

  /** Whether new clients fail. */
  public boolean hasFailed() {
    return state == State.FAILED || state == State.COMMIT_HANGS || isHostFault();
  }

  public boolean isHostFault() {
    return state == State.HOST_FAULT;
  }

  /** Whether this is a fault of the host, or would be one if other hosts failed too. */
  public boolean mayBeHostFault() {
    return isHostFault() || state == State.PORT_FAULT;
  }
}
