package dev.primacy.core.reconciliation.slots;

import dev.primacy.core.reconciliation.Change;
import dev.primacy.core.reconciliation.ChangeKind;
import dev.primacy.core.reconciliation.Plan;
import dev.primacy.core.reconciliation.Schedule;
import dev.primacy.core.reconciliation.Turn;
import java.util.List;
import java.util.Optional;

/**
 * Decides on {@code primary_slot_name}. PostgreSQL does not stream while that slot is missing, lost
 * or in use, and commits might wait for it. So a standby goes without its slot until that is
 * usable.
 */
public final class StreamingSlotPlan
    implements Plan<StreamingSlotPlan.Facts, StreamingSlotPlan.UseSlot> {

  // A standby switches to its slot only while its replay backlog is small. The change restarts the
  // WAL receiver, which then fetches all unreplayed WAL a second time.
  private static final long SMALL_BACKLOG = 1 << 20;

  /**
   * What a standby knows of its slot.
   *
   * @param used the present setting
   * @param usable its slot, if the slot was just seen to be usable
   * @param refused whether its slot was just seen to be unusable, and the standby still does not
   *     stream
   * @param inFlightBytes how much WAL it has received since the last turn. Under heavy writes, its
   *     backlog is hardly ever smaller
   */
  public record Facts(String used, Optional<String> usable, boolean refused, long inFlightBytes) {}

  /** Sets {@code primary_slot_name}. An empty name means no slot. */
  public record UseSlot(String name) implements Change {
    @Override
    public ChangeKind kind() {
      return ChangeKind.SETTINGS;
    }
  }

  @Override
  public Schedule schedule(Turn turn) {
    return turn.primary().isPresent()
        ? Schedule.every(SlotSituation.INTERVAL)
            .rerunOnChange(turn.facts().incarnation(), SlotSituation.INTERVAL)
        : Schedule.EACH_TURN.onlyIf(turn.answers());
  }

  @Override
  public List<UseSlot> decide(Facts facts, Turn turn) {
    long maxBacklog = Math.max(SMALL_BACKLOG, facts.inFlightBytes());
    boolean mayReconnect =
        turn.standby().filter(s -> s.unreplayedBytes() <= maxBacklog).isPresent();
    String next = mayReconnect ? facts.usable().orElse(facts.used()) : facts.used();
    // A primary clears the setting, because a standby that is made from its backup would inherit
    // the slot name.
    String wanted = turn.primary().isPresent() || facts.refused() ? "" : next;
    return wanted.equals(facts.used()) ? List.of() : List.of(new UseSlot(wanted));
  }
}
