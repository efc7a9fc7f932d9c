package dev.primacy.simulation.postgres;

/**
 * The usual durations of operations on the simulated servers of one run, in microseconds.
 *
 * @param step one part of a local effect
 * @param flush from writing a record to its flush
 * @param reload until a process has read changed settings
 * @param replay one round of replay
 * @param start from the start of a server to its first answer
 * @param promotion from the request of a promotion to the end of recovery, besides the replay
 * @param retry between two connection attempts of a receiver
 * @param status between two replies of an idle receiver
 * @param senderTimeout after which a silent standby counts as not connected
 * @param segmentBytes size of a WAL segment; the start of a stream is rounded down to it
 * @param polls how often an effect checks its condition before it fails
 * @param walKept how many bytes of flushed WAL a server keeps for its standbys
 */
public record SimulatedDurations(
    long step,
    long flush,
    long reload,
    long replay,
    long start,
    long promotion,
    long retry,
    long status,
    long senderTimeout,
    long segmentBytes,
    int polls,
    long walKept) {

  /**
   * The plans have production's time limits, so the clock of the reconciliation runs this much
   * faster.
   */
  public static final int RECONCILIATION_SPEED = 3;

  /** How long a shutdown may wait for a silent standby: the agent's 3 s, and some observations. */
  public static final long STALLED_SHUTDOWN = 3_000_000 / RECONCILIATION_SPEED + 450_000;
}
