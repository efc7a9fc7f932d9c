package dev.primacy.simulation.postgres;

/** The reason why a simulated standby does not replay the WAL that it has received. */
public enum SimulatedReplayBlockReason {
  NONE,
  /** Replay is far behind, and no agent can speed it up. */
  BACKLOG,
  /** A person paused the replay, until the server ends or is promoted. */
  PAUSED,
  /** A reader conflicts with the next record, until that reader is ended. */
  IN_CONFLICT,
  /** A setting delays the replay of commits for long. It survives a restart. */
  DELAYED,
  /** The agent overrides that setting, because writes need this standby. */
  DELAY_SUSPENDED;

  /**
   * Whether the replay is held. A pause also holds a server that waits for more WAL; the others
   * hold only at a record.
   */
  boolean holds(boolean allReplayed) {
    return this == PAUSED || (this != NONE && this != DELAY_SUSPENDED && !allReplayed);
  }

  /** The hold that remains at the next start. */
  SimulatedReplayBlockReason afterRestart() {
    return this == DELAYED || this == DELAY_SUSPENDED ? this : NONE;
  }

  SimulatedReplayBlockReason withoutReaders() {
    return this == IN_CONFLICT ? NONE : this;
  }

  /** Whether a promotion has to wait. It ignores a pause or a delay, but waits for a reader. */
  boolean holdsPromotion() {
    return this == IN_CONFLICT || this == BACKLOG;
  }
}
