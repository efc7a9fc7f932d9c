package dev.primacy.core.reconciliation.slots;

import dev.primacy.core.time.MonoTime;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * What a {@link SlotPlan} knows of earlier rounds, by the names of the slots.
 *
 * @param unreadSince since when a slot has held rows while no program read it
 */
public record SlotTimers(Map<String, MonoTime> droppedAt, Map<String, MonoTime> unreadSince) {

  public static final SlotTimers NONE =
      new SlotTimers(Collections.emptyMap(), Collections.emptyMap());

  // How long an absent standby may hold back vacuum. This lets its logical slots survive a restart.
  private static final Duration XMIN_GRACE_PERIOD = Duration.ofMinutes(1);
  // How long a slot that was dropped to protect the disk is not created again. A slow standby would
  // take the new slot at once, and be cut off again.
  private static final Duration RECREATE_BACKOFF = Duration.ofMinutes(1);

  /** Takes a reading of the slots into account. */
  public SlotTimers withReading(SlotFacts facts, MonoTime now) {
    Map<String, MonoTime> unread = new TreeMap<>();
    facts.slots().stream()
        .filter(slot -> !slot.active() && slot.holdsRows())
        .forEach(slot -> unread.put(slot.name(), unreadSince.getOrDefault(slot.name(), now)));
    return new SlotTimers(droppedAt, unread);
  }

  /** Records the slots that were dropped to protect the disk. */
  public SlotTimers withDropped(List<SlotChange.DropForDiskSpace> made, MonoTime now) {
    Map<String, MonoTime> all = new TreeMap<>(droppedAt);
    made.forEach(slot -> all.put(slot.name(), now));
    return new SlotTimers(all, unreadSince);
  }

  /** Whether time alone may change the next plan. */
  public boolean isRunning(MonoTime now) {
    return !unreadSince.isEmpty()
        || droppedAt.keySet().stream().anyMatch(slot -> isPostponed(slot, now));
  }

  boolean isPostponed(String slot, MonoTime now) {
    return droppedAt.containsKey(slot) && now.isBefore(droppedAt.get(slot).plus(RECREATE_BACKOFF));
  }

  boolean isAbandoned(String slot, MonoTime now) {
    return !now.isBefore(unreadSince.getOrDefault(slot, now).plus(XMIN_GRACE_PERIOD));
  }
}
