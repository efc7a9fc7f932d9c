package dev.primacy.core.reconciliation;

/** The part of a real or simulated server that a {@link Plan} looks after. It decides nothing. */
public interface Resource<F, C extends Change> {
  /** Reads the plan's facts, and changes nothing on the server. */
  F read(Turn turn) throws Exception;

  /** Makes a change that the gate has allowed. */
  void apply(C change) throws Exception;
}
