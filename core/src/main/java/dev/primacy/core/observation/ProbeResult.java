package dev.primacy.core.observation;

import dev.primacy.core.evidence.Observation.Seen;
import dev.primacy.core.id.ManagerId;
import dev.primacy.core.time.MonoTime;

/**
 * The result of one manager's attempt to reach a node's PostgreSQL over a new connection.
 *
 * @param at when the attempt ended, by the clock of the process that holds this value
 */
public record ProbeResult(ManagerId observer, Answer answer, MonoTime at) {

  /** The answer of the server, or of its host. */
  public enum Answer {
    /** The server is ready for a new session: it asked the client to authenticate. */
    ANSWERED,
    /**
     * The server answered but refused the session: it is full, starting or shutting down, or {@code
     * pg_hba.conf} does not admit the client. It is alive.
     */
    REJECTED,
    /** The host answered that no process listens on the port. */
    REFUSED,
    RESET,
    /** There was no answer at all. */
    TIMED_OUT,
    /** The host accepted the connection, but the server sent nothing, as when it is frozen. */
    MUTE,
    /** The server is alive, but the probing node refuses its certificate, and cannot follow it. */
    UNVERIFIED;

    /** Whether the server itself answered. */
    public boolean isFromServer() {
      return canBeFollowed() || this == UNVERIFIED;
    }

    /** Whether a standby on the probing host could connect. */
    public boolean canBeFollowed() {
      return this == ANSWERED || this == REJECTED;
    }

    /** This answer as evidence in the log. */
    public Seen toEvidence() {
      return switch (this) {
        case ANSWERED, REJECTED -> Seen.ANSWERED;
        case REFUSED -> Seen.REFUSED;
        case RESET -> Seen.RESET;
        case TIMED_OUT -> Seen.TIMED_OUT;
        case MUTE -> Seen.MUTE;
        case UNVERIFIED -> Seen.UNVERIFIED;
      };
    }
  }

  /**
   * The result of the same attempt by a standby's agent, which may reach a node that no manager
   * reaches.
   *
   * @param at when the answer arrived, by the clock of the process that holds this value
   */
  public record Asked(Answer answer, MonoTime at) {}
}
