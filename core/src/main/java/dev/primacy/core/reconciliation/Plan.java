package dev.primacy.core.reconciliation;

import java.util.List;

/**
 * The rules for one {@link Resource}, as pure functions. The real agent and the simulator run the
 * same plans.
 *
 * @param <F> the facts that it needs beyond the {@link Turn}
 * @param <C> its changes
 */
public interface Plan<F, C extends Change> {
  /** Says when the facts are worth reading. */
  Schedule schedule(Turn turn);

  /** Returns the changes in their order. Those that a pause forbids are left to the gate. */
  List<C> decide(F facts, Turn turn);
}
