package dev.primacy.core.upkeep.slots;

import dev.primacy.core.upkeep.Change;
import dev.primacy.core.upkeep.ChangeKind;
import dev.primacy.core.upkeep.Plan;
import dev.primacy.core.upkeep.Schedule;
import dev.primacy.core.upkeep.Turn;
import dev.primacy.core.wal.Lsn;
import java.time.Duration;
import java.util.List;
import java.util.SortedMap;

/**
 * Releases the slot that a clone or rewind has on its source, once the source has hardly more WAL
 * than this node. Its facts are those slots, each with the end of its source's WAL.
 *
 * @param caughtUpBytes the size of a WAL segment
 */
public record CloneSlotPlan(long caughtUpBytes)
    implements Plan<SortedMap<String, Lsn>, CloneSlotPlan.Release> {

  private static final Duration INTERVAL = Duration.ofSeconds(10);

  /** Drops the slot on its source. */
  public record Release(String slot) implements Change {
    @Override
    public ChangeKind kind() {
      return ChangeKind.WAL_RETENTION;
    }
  }

  @Override
  public Schedule schedule(Turn turn) {
    return Schedule.every(INTERVAL).anewWhen(turn.facts().incarnation()).onlyIf(turn.answers());
  }

  @Override
  public List<Release> decide(SortedMap<String, Lsn> sourceEnds, Turn turn) {
    return sourceEnds.entrySet().stream()
        .filter(slot -> slot.getValue().bytesSince(turn.walEnd()) <= caughtUpBytes)
        .map(slot -> new Release(slot.getKey()))
        .toList();
  }
}
