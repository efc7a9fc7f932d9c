package dev.primacy.core.cluster;

import dev.primacy.core.wal.OrderedTimeline;
import dev.primacy.core.wal.Timeline;
import java.util.List;

/**
 * The timelines that a cluster's promotions have used, so that no number is used twice.
 *
 * @param last the highest timeline number that a promotion may have taken
 * @param ordered the timelines of the last promotions, oldest first; a later promotion may skip any
 *     of them
 */
public record UsedTimelines(int last, List<OrderedTimeline> ordered) {
  static final UsedTimelines ONLY_FIRST = new UsedTimelines(Timeline.FIRST.number(), List.of());

  public UsedTimelines {
    ordered = List.copyOf(ordered);
  }
}
