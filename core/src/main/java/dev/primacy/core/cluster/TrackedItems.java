package dev.primacy.core.cluster;

import dev.primacy.core.cluster.TrackedItem.Kind;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * The tracked items of one cluster, oldest first. They are not part of {@link ClusterState}, so a
 * pooler that comes and goes makes no command of a failover stale.
 */
public record TrackedItems(List<TrackedItem> all) {
  public static final TrackedItems NONE = new TrackedItems(List.of());

  // Any client may report poolers. Each kind has its own limit, so that many poolers cannot push a
  // lost slot out of the list.
  static final int MAX_POOLERS = 200;
  static final int MAX_LOST_SLOTS = 1000;

  public TrackedItems {
    all = List.copyOf(all);
  }

  public List<TrackedItem> list(Kind kind) {
    return all.stream().filter(item -> item.kind() == kind).toList();
  }

  /** Takes over what the leader has observed. That never undoes a dismissal. */
  public TrackedItems with(TrackedItem seen) {
    if (all.contains(seen)) {
      return this;
    }
    return switch (seen.kind()) {
      case POOLER -> withPooler(seen);
      case LOST_SLOT -> withLostSlot(seen);
    };
  }

  private TrackedItems withPooler(TrackedItem seen) {
    TrackedItem before = seen.withProblem(!seen.problem());
    if (all.contains(before)) {
      return new TrackedItems(all.stream().map(item -> item.equals(before) ? seen : item).toList());
    }
    return seen.problem() || list(Kind.POOLER).size() >= MAX_POOLERS ? this : append(all, seen);
  }

  private TrackedItems withLostSlot(TrackedItem seen) {
    if (all.contains(seen.withProblem(false))) {
      return this;
    }
    List<TrackedItem> slots = list(Kind.LOST_SLOT);
    if (slots.size() < MAX_LOST_SLOTS) {
      return append(all, seen);
    }
    return slots.stream()
        .filter(slot -> !slot.problem())
        .findFirst()
        .map(oldest -> append(all.stream().filter(item -> !item.equals(oldest)).toList(), seen))
        .orElse(this);
  }

  private static TrackedItems append(List<TrackedItem> items, TrackedItem last) {
    return new TrackedItems(Stream.concat(items.stream(), Stream.of(last)).toList());
  }

  /**
   * Forgets a dismissed pooler. A dismissed slot stays in the list and is marked as no problem,
   * because its agent keeps reporting it.
   */
  public TrackedItems withDismissed(Kind kind, String name) {
    List<TrackedItem> next = new ArrayList<>();
    for (TrackedItem item : all) {
      if (item.kind() != kind || !item.name().equals(name)) {
        next.add(item);
      } else if (kind == Kind.LOST_SLOT) {
        next.add(item.withProblem(false));
      }
    }
    return new TrackedItems(next);
  }
}
