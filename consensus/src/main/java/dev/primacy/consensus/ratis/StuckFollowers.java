package dev.primacy.consensus.ratis;

import dev.primacy.consensus.LogStatus;
import dev.primacy.core.id.ManagerId;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;

/**
 * Finds the followers that lack committed entries and receive none. Ratis sends heartbeats and
 * entries over separate connections, so a follower may answer although a firewall has forgotten the
 * connection for its entries.
 */
final class StuckFollowers {

  private record Lag(long matched, long sinceNanos) {}

  private Map<ManagerId, Lag> lags = Map.of();

  /** Returns the lagging members whose log has not grown for {@code limit}; none on a follower. */
  Set<ManagerId> find(LogStatus status, Duration limit, long nowNanos) {
    Map<ManagerId, Lag> next = new HashMap<>();
    Set<ManagerId> stuck = new HashSet<>();
    for (LogStatus.Member member : status.members()) {
      long matched = member.matched().orElse(Long.MAX_VALUE);
      if (status.role() != LogStatus.Role.LEADER || matched >= status.committed()) {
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
