package dev.primacy.manager.control;

import dev.primacy.core.id.ClusterId;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.time.MonoTime;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Measures the longest recent gap between two reports of each agent. Operators choose {@code
 * failover.delay} from it; no decision reads it.
 *
 * <p>A gap also counts if it ends after a failover or on a new connection, because long stalls end
 * like that. Only the control thread records, and any thread may read.
 */
public final class ReportGaps {

  // A gap is shown in the window in which it ends, and in the next. A longer gap is an outage.
  private static final Duration WINDOW = Duration.ofMinutes(5);

  private record Key(ClusterId cluster, NodeId node) {}

  /** The last report of an agent, with the longest gaps of its window and of the one before. */
  private record Heard(long agent, MonoTime at, long longestNanos, long earlierNanos) {

    long findLongestIn(long window) {
      long age = toWindow(at) - window;
      return age == 0 ? longestNanos : age == 1 ? earlierNanos : 0;
    }
  }

  private final Map<Key, Heard> heard = new ConcurrentHashMap<>();
  private final Duration ownStallThreshold;
  private MonoTime ranAt;
  private MonoTime listensSince;

  /**
   * @param ownStallThreshold this manager has stalled if its loop does not run for longer
   */
  public ReportGaps(Duration ownStallThreshold, MonoTime now) {
    this.ownStallThreshold = ownStallThreshold;
    ranAt = now;
    listensSince = now;
  }

  /** Notes that this manager runs. If it has stalled, it must not blame the agents for the gap. */
  void recordIteration(MonoTime now) {
    if (now.since(ranAt).compareTo(ownStallThreshold) > 0) {
      listensSince = now;
    }
    if (toWindow(now) != toWindow(ranAt)) {
      heard.values().removeIf(last -> isOutdated(last, now));
    }
    ranAt = now;
  }

  /**
   * @param agent a number that differs with each start of the agent's process
   */
  public void recordReport(ClusterId cluster, NodeId node, long agent, MonoTime now) {
    Key key = new Key(cluster, node);
    Heard last = heard.getOrDefault(key, new Heard(agent, now, 0, 0));
    Duration gap = now.since(last.at());
    boolean isSilence =
        last.agent() == agent && !last.at().isBefore(listensSince) && gap.compareTo(WINDOW) <= 0;
    long window = toWindow(now);
    long longest = Math.max(last.findLongestIn(window), isSilence ? gap.toNanos() : 0);
    heard.put(key, new Heard(agent, now, longest, last.findLongestIn(window - 1)));
  }

  /** Returns the longest recent gap; empty if the node's agent has not reported recently. */
  public Optional<Duration> findLongest(ClusterId cluster, NodeId node, MonoTime now) {
    long window = toWindow(now);
    return Optional.ofNullable(heard.get(new Key(cluster, node)))
        .filter(last -> !isOutdated(last, now))
        .map(last -> Math.max(last.findLongestIn(window), last.findLongestIn(window - 1)))
        .map(Duration::ofNanos);
  }

  private static boolean isOutdated(Heard last, MonoTime now) {
    return toWindow(last.at()) < toWindow(now) - 1;
  }

  private static long toWindow(MonoTime time) {
    return Math.floorDiv(time.nanos(), WINDOW.toNanos());
  }
}
