package dev.primacy.core.cluster;

/**
 * A pooler or a lost logical slot that the managers remember, so that its problem outlasts every
 * process. No decision about a cluster depends on it.
 *
 * @param timeline the ID of the timeline whose promotion has lost the slot; 0 for a pooler
 * @param problem whether the pooler's adapter is gone, or the slot's loss is not dismissed yet
 */
public record TrackedItem(Kind kind, String name, long timeline, boolean problem) {

  /** What an item is. */
  public enum Kind {
    POOLER,
    LOST_SLOT
  }

  public static TrackedItem ofPooler(String name, boolean isGone) {
    return new TrackedItem(Kind.POOLER, name, 0, isGone);
  }

  public static TrackedItem ofLostSlot(String name, long timeline) {
    return new TrackedItem(Kind.LOST_SLOT, name, timeline, true);
  }

  TrackedItem withProblem(boolean next) {
    return new TrackedItem(kind, name, timeline, next);
  }
}
