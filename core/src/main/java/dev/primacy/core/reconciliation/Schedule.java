package dev.primacy.core.reconciliation;

import java.time.Duration;

/**
 * Says when a round of reconciliation is due. The {@link ReconciliationRunner} asks for it in each
 * turn, so it may change at any time.
 *
 * @param wanted whether a round may begin in this turn at all
 * @param interval the time from the beginning of one round to the next
 * @param situation any value on which the rounds depend, such as the server's incarnation. It is
 *     compared by {@code equals}. When it changes, the next round is due after {@code delay},
 *     whenever the last one ran
 * @param delay the time from a new situation to its first round
 */
public record Schedule(boolean wanted, Duration interval, Object situation, Duration delay) {
  public static final Schedule EACH_TURN = every(Duration.ZERO);
  public static final Schedule NEVER = EACH_TURN.onlyIf(false);

  /** A round at once, and then one in each interval. */
  public static Schedule every(Duration interval) {
    return new Schedule(true, interval, "", Duration.ZERO);
  }

  /**
   * Begins no round while the condition is false. The interval keeps running meanwhile, so a round
   * may be due as soon as the condition is true again.
   */
  public Schedule onlyIf(boolean condition) {
    return new Schedule(wanted && condition, interval, situation, delay);
  }

  /** Makes a round due at once when this value changes. */
  public Schedule rerunOnChange(Object changed) {
    return rerunOnChange(changed, Duration.ZERO);
  }

  /** Makes a round due so long after this value has changed, and none before. */
  public Schedule rerunOnChange(Object changed, Duration after) {
    return new Schedule(wanted, interval, changed, after);
  }
}
