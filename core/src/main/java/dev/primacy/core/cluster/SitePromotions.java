package dev.primacy.core.cluster;

import dev.primacy.core.wal.Timeline;

/**
 * The timelines with which each site last took the writes, as far as this site has logged them. The
 * site with the later one may have a primary (decision 0051).
 *
 * @param own the timeline of this site's last promotion. Until its primary is chosen, this is the
 *     lowest timeline that the promotion can begin
 * @param underWay whether this site's promotion has no confirmed primary yet
 * @param other the promotion for which this site has last stepped down
 * @param wasServing whether this site had a primary after that promotion, so that applications may
 *     have stayed here
 */
public record SitePromotions(Timeline own, boolean underWay, Timeline other, boolean wasServing) {
  public static final SitePromotions NONE =
      new SitePromotions(Timeline.FIRST, false, Timeline.FIRST, false);

  /**
   * Whether a primary may be reinstated on this timeline. A site's promotion needs a new timeline,
   * because the other site learns of it only from that.
   */
  public boolean allowsReinstating(Timeline timeline) {
    return !underWay || timeline.equals(own);
  }

  boolean isOtherLater() {
    return other.compareTo(own) > 0;
  }

  SitePromotions withOwnUnderWay(Timeline timeline) {
    return new SitePromotions(timeline, true, other, wasServing);
  }

  SitePromotions withNoneUnderWay() {
    return new SitePromotions(own, false, other, wasServing);
  }

  SitePromotions withOther(Timeline timeline, boolean serving) {
    return new SitePromotions(own, false, timeline, serving);
  }
}
