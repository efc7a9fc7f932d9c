package dev.primacy.harness;

import dev.primacy.api.v1.ClusterStatus;
import dev.primacy.api.v1.StatusResponse;
import dev.primacy.api.v1.Verdict;
import java.time.Duration;
import java.util.Collections;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Collectors;

/** Polls the managers' verdict on the primary, and counts how often it changes. */
public final class VerdictPoller implements AutoCloseable {

  private static final Duration INTERVAL = Duration.ofMillis(50);

  private static final Set<Verdict> FAILURE_VERDICTS =
      EnumSet.of(
          Verdict.VERDICT_CRASHED,
          Verdict.VERDICT_SHUT_DOWN,
          Verdict.VERDICT_LEASE_EXPIRED,
          Verdict.VERDICT_UNREACHABLE,
          Verdict.VERDICT_FROZEN,
          Verdict.VERDICT_STORAGE_HUNG,
          Verdict.VERDICT_REFUSES_CLIENTS,
          Verdict.VERDICT_STATE_LOST);

  private final ChaosCluster cluster;
  private final Thread thread;
  private volatile boolean isWatching = true;

  // Guarded by this.
  private final SortedMap<Verdict, Integer> times = new TreeMap<>();
  private Optional<Verdict> last = Optional.empty();

  private VerdictPoller(ChaosCluster cluster) {
    this.cluster = cluster;
    this.thread = Thread.ofPlatform().name("verdicts").daemon().unstarted(this::watch);
  }

  public static VerdictPoller of(ChaosCluster cluster) {
    VerdictPoller seen = new VerdictPoller(cluster);
    seen.thread.start();
    return seen;
  }

  private void watch() {
    while (isWatching) {
      cluster.fetchStatus().map(VerdictPoller::verdict).ifPresent(this::saw);
      LockSupport.parkNanos(INTERVAL.toNanos());
    }
  }

  private static Verdict verdict(StatusResponse status) {
    return status.getClustersList().stream()
        .findFirst()
        .map(ClusterStatus::getVerdict)
        .orElse(Verdict.VERDICT_UNSPECIFIED);
  }

  private synchronized void saw(Verdict verdict) {
    if (last.filter(verdict::equals).isEmpty()) {
      times.merge(verdict, 1, Integer::sum);
      last = Optional.of(verdict);
    }
  }

  /** Returns how often the verdict changed to each value. */
  public synchronized SortedMap<Verdict, Integer> times() {
    return Collections.unmodifiableSortedMap(new TreeMap<>(times));
  }

  /** Returns the observed verdicts that lead to a failover. */
  public List<Verdict> failureVerdicts() {
    return times().keySet().stream().filter(FAILURE_VERDICTS::contains).toList();
  }

  /** Returns how often the verdict changed to anything but healthy. */
  public int suspicions() {
    return times().entrySet().stream()
        .filter(entry -> entry.getKey() != Verdict.VERDICT_HEALTHY)
        .mapToInt(Map.Entry::getValue)
        .sum();
  }

  @Override
  public String toString() {
    return times().entrySet().stream()
        .map(e -> "%s %d".formatted(e.getKey().name().substring("VERDICT_".length()), e.getValue()))
        .collect(Collectors.joining(", "));
  }

  @Override
  public void close() {
    isWatching = false;
    try {
      thread.join(Duration.ofSeconds(10));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
