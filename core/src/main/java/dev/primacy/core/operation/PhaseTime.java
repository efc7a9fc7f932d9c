package dev.primacy.core.operation;

/** When an operation reached a phase, in milliseconds after the suspicion began. */
public record PhaseTime(Phase phase, long millis) {

  /** The phases of a failover, in order. */
  public enum Phase {
    SUSPECTED,
    BEGUN,
    CANDIDATES_READY,
    CHOSEN,
    PROMOTED,
    FIRST_COMMIT,
    CONFIRMED
  }
}
