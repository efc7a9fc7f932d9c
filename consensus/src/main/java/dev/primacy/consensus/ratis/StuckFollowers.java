package dev.primacy.consensus.ratis;

import dev.primacy.consensus.LogStatus;
import dev.primacy.core.id.ManagerId;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;

/**
 * Finds the followers that lack entries of the leader and receive none. Ratis sends heartbeats and
 * entries over separate connections, so a follower may answer although a firewall has forgotten the
 * connection for its entries.
 */
final class StuckFollowers {

  private record Lag(long matched, long sinceNanos) {}

  private Map<ManagerId, Lag> lags = Map.of();

  /**
   * Returns the lagging members whose log has not grown for {@code limit}; none on a follower.
   *
   * @param lastIndex the end of the leader's log. The commit index would not do, because it stands
   *     still if a majority is stuck
   */
  Set<ManagerId> find(LogStatus status, long lastIndex, Duration limit, long nowNanos) {
    Map<ManagerId, Lag> next = new HashMap<>();
    Set<ManagerId> stuck = new HashSet<>();
    for (LogStatus.Member member : status.members()) {
      // A reconnect can lose an acknowledgement, and a heartbeat brings only the commit index.
      long matched =
          Math.max(member.matched().orElse(Long.MAX_VALUE), member.committed().orElse(0));
      if (status.role() != LogStatus.Role.LEADER || matched >= lastIndex) {
        continue;
      }

      Lag before = lags.get(member.id());
      Lag lag = before != null && before.matched() == matched ? before : new Lag(matched, nowNanos);
      next.put(member.id(), lag);
      if (nowNanos - lag.sinceNanos() > limit.toNanos()) {
        stuck.add(member.id());
      }
    }

    lags = next;
    return stuck;
  }
}
