package dev.primacy.simulation.postgres;

import dev.primacy.core.cluster.Epoch;

/** The content of one simulated WAL record. */
public sealed interface SimulatedWalRecordPayload {

  /** The first record of a data directory. */
  record Initial() implements SimulatedWalRecordPayload {}

  /** A client's commit, with a number that is unique in the run. */
  record Commit(long number) implements SimulatedWalRecordPayload {}

  /** The epoch marker: a new row in {@code primacy.epoch}. */
  record Marker(Epoch epoch) implements SimulatedWalRecordPayload {}

  /** The end of recovery: the first record of a new timeline. */
  record Promotion() implements SimulatedWalRecordPayload {}

  /**
   * A record that the protocol ignores: a checkpoint, or the small commit that wakes the
   * walsenders.
   */
  record Noise() implements SimulatedWalRecordPayload {}
}
