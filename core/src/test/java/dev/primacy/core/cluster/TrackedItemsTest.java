package dev.primacy.core.cluster;

import static dev.primacy.core.cluster.TrackedItem.Kind.LOST_SLOT;
import static dev.primacy.core.cluster.TrackedItem.Kind.POOLER;
import static dev.primacy.core.cluster.TrackedItem.ofLostSlot;
import static dev.primacy.core.cluster.TrackedItem.ofPooler;
import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

final class TrackedItemsTest {
  @Test
  void aLateObservationDoesNotUndoADismissal() {
    TrackedItems dismissed =
        TrackedItems.NONE.with(ofPooler("x", false)).withDismissed(POOLER, "x");

    assertThat(dismissed.with(ofPooler("x", true)).all()).isEmpty();
  }

  @Test
  void poolersAreLimitedAndCannotHideASlot() {
    TrackedItems items = TrackedItems.NONE;
    for (int i = 0; i <= TrackedItems.MAX_POOLERS; i++) {
      items = items.with(ofPooler("p" + i, false));
    }

    items = items.with(ofLostSlot("p0", 7)).with(ofPooler("p1", true));

    assertThat(items.list(POOLER)).hasSize(TrackedItems.MAX_POOLERS).contains(ofPooler("p1", true));
    assertThat(items.withDismissed(POOLER, "p0").all()).contains(ofLostSlot("p0", 7));
  }

  @Test
  void onlyADismissedSlotMakesRoomForAnother() {
    TrackedItems items = TrackedItems.NONE;
    for (int i = 0; i < TrackedItems.MAX_LOST_SLOTS; i++) {
      items = items.with(ofLostSlot("s" + i, 7));
    }
    TrackedItem next = ofLostSlot("next", 8);

    assertThat(items.with(next)).isEqualTo(items);
    assertThat(items.withDismissed(LOST_SLOT, "s5").with(next).all())
        .hasSize(TrackedItems.MAX_LOST_SLOTS)
        .allMatch(TrackedItem::problem)
        .endsWith(next);
  }
}
