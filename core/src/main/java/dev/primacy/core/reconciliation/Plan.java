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
  /** Says when the next round is due. A round reads the facts, decides, and applies the changes. */
  Schedule schedule(Turn turn);

  /**
   * Returns the changes in their order. The list may include changes that a pause forbids, because
   * the {@link Gate} refuses those.
   */
  List<C> decide(F facts, Turn turn);
}
