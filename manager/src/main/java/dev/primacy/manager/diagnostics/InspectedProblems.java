package dev.primacy.manager.diagnostics;

import dev.primacy.api.v1.Diagnostic;
import dev.primacy.core.id.ClusterId;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The problems that the last inspection of each cluster has found. An inspection opens a session in
 * every database and tests the fence commands, which is too much for each request of the page or
 * the metrics.
 */
public final class InspectedProblems {
  public static final Duration INTERVAL = Duration.ofMinutes(1);
  private static final int ROUNDS_WHILE_WELL = 10;

  private final Map<ClusterId, List<Diagnostic>> byCluster = new ConcurrentHashMap<>();
  private long round;

  /** Replaces what an earlier inspection has found. May be called from any thread. */
  public void put(ClusterId cluster, List<Diagnostic> found) {
    byCluster.put(cluster, found.stream().filter(Diagnostics::isProblem).toList());
  }

  public List<Diagnostic> get(ClusterId cluster) {
    return byCluster.getOrDefault(cluster, List.of());
  }

  /**
   * Returns the clusters to inspect now. Call it once in each {@link #INTERVAL}.
   *
   * @param led the clusters that this manager leads; all others are forgotten
   */
  public List<ClusterId> beginRound(Collection<ClusterId> led) {
    byCluster.keySet().retainAll(led);
    round++;
    return led.stream().filter(id -> round % ROUNDS_WHILE_WELL == 0 || !get(id).isEmpty()).toList();
  }
}
