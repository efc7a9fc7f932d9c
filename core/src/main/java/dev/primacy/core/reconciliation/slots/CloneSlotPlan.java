package dev.primacy.core.reconciliation.slots;

import dev.primacy.core.reconciliation.Change;
import dev.primacy.core.reconciliation.ChangeKind;
import dev.primacy.core.reconciliation.Plan;
import dev.primacy.core.reconciliation.Schedule;
import dev.primacy.core.reconciliation.Turn;
import dev.primacy.core.wal.Lsn;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.SortedMap;

/**
 * Releases the slot that a clone or rewind has on its source, once this node has about the WAL that
 * the source had one round ago. The source's present WAL end is not used, because under heavy
 * writes the node never comes close to it.
 *
 * @param caughtUpBytes the size of a WAL segment
 */
public record CloneSlotPlan(long caughtUpBytes)
    implements Plan<CloneSlotPlan.Facts, CloneSlotPlan.Release> {

  private static final Duration INTERVAL = Duration.ofSeconds(10);

  /**
   * The slots, each with the end of its source's WAL.
   *
   * @param incarnation the incarnation of the local server, whose data may be replaced between two
   *     starts
   * @param earlierEnds the WAL ends of the round before, in the same incarnation
   */
  public record Facts(
      long incarnation, SortedMap<String, Lsn> ends, SortedMap<String, Lsn> earlierEnds) {
    public static final Facts NONE =
        new Facts(0, Collections.emptySortedMap(), Collections.emptySortedMap());

    /** Returns the facts of the next round. */
    public Facts withRound(long running, SortedMap<String, Lsn> found) {
      return new Facts(running, found, running == incarnation ? ends : NONE.ends);
    }
  }

  /** Drops the slot on its source. */
  public record Release(String slot) implements Change {
    @Override
    public ChangeKind kind() {
      return ChangeKind.WAL_RETENTION;
    }
  }

  @Override
  public Schedule schedule(Turn turn) {
    return Schedule.every(INTERVAL)
        .rerunOnChange(turn.facts().incarnation())
        .onlyIf(turn.answers());
  }

  @Override
  public List<Release> decide(Facts facts, Turn turn) {
    return facts.ends().entrySet().stream()
        .filter(slot ->
            facts
                    .earlierEnds()
                    .getOrDefault(slot.getKey(), slot.getValue())
                    .bytesSince(turn.walEnd())
                <= caughtUpBytes)
        .map(slot -> new Release(slot.getKey()))
        .toList();
  }
}
