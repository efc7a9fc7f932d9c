package dev.primacy.manager.diagnostics;

import dev.primacy.api.v1.Diagnostic;
import dev.primacy.core.id.ClusterId;
import dev.primacy.os.BackgroundTask;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The problems that the last inspection of each cluster has found. An inspection opens a session in
 * every database and tests the fence commands, which is too much for each request of the page or
 * the metrics.
 */
public final class InspectedProblems {
  public static final Duration INTERVAL = Duration.ofMinutes(1);
  private static final Logger LOGGER = LoggerFactory.getLogger(InspectedProblems.class);
  private static final int ROUNDS_WHILE_HEALTHY = 10;

  /**
   * What one inspection has found.
   *
   * @param isComplete false if the test of a fence command had not ended yet
   */
  public record Inspection(List<Diagnostic> found, boolean isComplete) {
    public static final Inspection NONE = new Inspection(List.of(), false);

    private List<Diagnostic> listProblems() {
      return found.stream().filter(Diagnostics::isProblem).toList();
    }
  }

  private final Map<ClusterId, Inspection> byCluster = new ConcurrentHashMap<>();
  private long round;

  /** Replaces what an earlier inspection has found. May be called from any thread. */
  public void put(ClusterId cluster, Inspection inspection) {
    byCluster.put(cluster, new Inspection(inspection.listProblems(), inspection.isComplete()));
  }

  public List<Diagnostic> get(ClusterId cluster) {
    return byCluster.getOrDefault(cluster, Inspection.NONE).found();
  }

  /**
   * Inspects the clusters that are due, one after the other, in each interval until the task is
   * cancelled.
   *
   * @param led the clusters that this manager leads; all others are forgotten
   */
  public BackgroundTask startInspecting(
      Duration interval,
      Supplier<Collection<ClusterId>> led,
      Function<ClusterId, Inspection> inspection) {
    BackgroundTask task = BackgroundTask.create("inspections");
    task.repeat(
        interval, interval, () -> beginRound(led.get()).forEach(id -> inspect(id, inspection)));
    return task;
  }

  private void inspect(ClusterId cluster, Function<ClusterId, Inspection> inspection) {
    try {
      put(cluster, inspection.apply(cluster));
    } catch (RuntimeException bug) {
      // Otherwise the clusters after this one would never be inspected.
      LOGGER
          .atError()
          .addKeyValue("cluster", cluster)
          .setCause(bug)
          .log(
              "a bug has interrupted the regular inspection; failovers are not affected; please report it with these lines");
    }
  }

  /** Returns the clusters to inspect now. */
  List<ClusterId> beginRound(Collection<ClusterId> led) {
    byCluster.keySet().retainAll(led);
    round++;
    return led.stream()
        .filter(id -> round % ROUNDS_WHILE_HEALTHY == 0 || !isKnownHealthy(id))
        .toList();
  }

  /**
   * Whether the cluster's last inspection was complete and found nothing. A cluster without an
   * inspection does not count, because a new leader does not know the problems that the old leader
   * reported.
   */
  private boolean isKnownHealthy(ClusterId cluster) {
    Inspection last = byCluster.getOrDefault(cluster, Inspection.NONE);
    return last.isComplete() && last.found().isEmpty();
  }
}
