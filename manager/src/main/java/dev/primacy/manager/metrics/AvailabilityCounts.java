package dev.primacy.manager.metrics;

import dev.primacy.api.v1.ClusterAvailability;
import dev.primacy.api.v1.GetAvailabilityRequest;
import dev.primacy.api.v1.GetAvailabilityResponse;
import dev.primacy.api.v1.ManagerServiceGrpc;
import dev.primacy.consensus.LogStatus;
import dev.primacy.core.availability.AvailabilityMeter;
import dev.primacy.core.availability.AvailabilityTotals;
import dev.primacy.core.id.ClusterId;
import dev.primacy.core.time.MonoTime;
import dev.primacy.core.view.ClusterView;
import dev.primacy.manager.peers.PeerManagers;
import dev.primacy.metrics.ManagerMetric;
import dev.primacy.metrics.Metrics;
import dev.primacy.os.BackgroundTask;
import dev.primacy.os.DurableFiles;
import dev.primacy.os.FailureText;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs an {@link AvailabilityMeter} for each cluster: it asks the other managers for their totals,
 * and saves and exports its own.
 *
 * <p>The control thread takes this object's lock, so nobody holds it during I/O.
 */
public final class AvailabilityCounts implements AutoCloseable {

  private static final Logger LOGGER = LoggerFactory.getLogger(AvailabilityCounts.class);
  private static final Map<ManagerMetric, Function<AvailabilityTotals, Duration>> COUNTERS =
      Map.of(
          ManagerMetric.CLUSTER_AVAILABLE, AvailabilityTotals::available,
          ManagerMetric.CLUSTER_UNAVAILABLE, AvailabilityTotals::unavailable,
          ManagerMetric.CLUSTER_UNOBSERVED, AvailabilityTotals::unobserved);

  private final Path file;
  private final String group;
  private final Metrics metrics;
  private final Supplier<MonoTime> now;
  private final LongSupplier wallMillis;
  private final BackgroundTask task = BackgroundTask.create("availability");
  // Both are guarded by this. A cluster's saved totals are kept until its first round, because
  // the replay of the log may first create and delete an older cluster of its name.
  private final Map<String, AvailabilityTotals> saved = new HashMap<>();
  private final Map<String, AvailabilityMeter> meters = new HashMap<>();
  private Set<String> exported = Set.of();

  /**
   * @param directory the manager's own directory
   * @param group the Raft group to which the manager belongs
   */
  public AvailabilityCounts(
      Path directory,
      String group,
      Metrics metrics,
      Supplier<MonoTime> now,
      LongSupplier wallMillis) {
    this.file = directory.resolve("availability");
    this.group = group;
    this.metrics = metrics;
    this.now = now;
    this.wallMillis = wallMillis;
    load();
  }

  private void load() {
    try {
      var found = GetAvailabilityResponse.parseFrom(Files.readAllBytes(file));
      MonoTime writtenAt =
          now.get().minusMillis(Math.max(0, wallMillis.getAsLong() - found.getWrittenAtMillis()));
      found
          .getClustersMap()
          .forEach((cluster, totals) -> saved.put(cluster, read(totals, writtenAt)));
    } catch (NoSuchFileException e) {
      // A new manager gets the totals from the others.
    } catch (IOException e) {
      LOGGER.warn("{} is damaged and will be replaced: {}", file, FailureText.describe(e));
    }
  }

  /** Takes the newest view of a cluster. */
  public synchronized void observe(ClusterView view) {
    meters
        .computeIfAbsent(
            view.state().id().name(),
            cluster -> new AvailabilityMeter(Optional.ofNullable(saved.get(cluster)), view.now()))
        .observe(view);
  }

  /** Forgets a deleted cluster. */
  public synchronized void onClusterRemoved(ClusterId cluster) {
    meters.remove(cluster.name());
  }

  /** Returns this manager's totals, for the others and for its file. */
  public synchronized GetAvailabilityResponse buildAnswer() {
    MonoTime at = now.get();
    var answer =
        GetAvailabilityResponse.newBuilder()
            .setGroup(group)
            .setWrittenAtMillis(wallMillis.getAsLong());
    saved.forEach((cluster, totals) -> answer.putClusters(cluster, write(totals, at)));
    meters.forEach((cluster, meter) ->
        meter.totals().ifPresent(totals -> answer.putClusters(cluster, write(totals, at))));
    return answer.build();
  }

  /** Runs the rounds from now on. */
  public void start(PeerManagers peers, Supplier<LogStatus> log) {
    task.repeat(
        AvailabilityMeter.ROUND,
        AvailabilityMeter.ROUND,
        () ->
            runRound(
                () ->
                    peers
                        .askEach(
                            ManagerServiceGrpc.getGetAvailabilityMethod(),
                            GetAvailabilityRequest.getDefaultInstance())
                        .values(),
                log.get().role() == LogStatus.Role.LEADER));
  }

  void runRound(Supplier<Collection<Optional<GetAvailabilityResponse>>> askOthers, boolean isLeader)
      throws IOException {
    // Counted from the answer, the end of the totals would move on with each exchange.
    MonoTime askedAt = now.get();
    Collection<Optional<GetAvailabilityResponse>> asked = askOthers.get();
    List<GetAvailabilityResponse> answers =
        asked.stream().flatMap(Optional::stream).filter(a -> a.getGroup().equals(group)).toList();
    if (2 * (answers.size() + 1) <= asked.size() + 1) {
      return;
    }
    Map<String, AvailabilityTotals> counted = finishRound(answers, isLeader, askedAt);
    // This comes first: Prometheus would take a lower value after a restart for a count from zero.
    DurableFiles.write(file, buildAnswer().toByteArray());
    COUNTERS.forEach((metric, value) -> {
      counted.forEach((cluster, totals) -> metrics.setTotal(metric, value.apply(totals), cluster));
      exported.stream()
          .filter(cluster -> !counted.containsKey(cluster))
          .forEach(cluster -> metrics.removeTotal(metric, cluster));
    });
    exported = counted.keySet();
  }

  private synchronized Map<String, AvailabilityTotals> finishRound(
      List<GetAvailabilityResponse> answers, boolean isLeader, MonoTime askedAt) {
    Map<String, AvailabilityTotals> counted = new HashMap<>();
    meters.forEach((cluster, meter) -> {
      List<AvailabilityTotals> others =
          answers.stream()
              .filter(answer -> answer.containsClusters(cluster))
              .map(answer -> read(answer.getClustersOrThrow(cluster), askedAt))
              .toList();
      counted.put(cluster, meter.finishRound(others, isLeader, askedAt));
      saved.remove(cluster);
    });
    return counted;
  }

  private static ClusterAvailability write(AvailabilityTotals totals, MonoTime at) {
    return ClusterAvailability.newBuilder()
        .setAvailableMillis(totals.available().toMillis())
        .setUnavailableMillis(totals.unavailable().toMillis())
        .setUnobservedMillis(totals.unobserved().toMillis())
        .setAgeMillis(Math.ceilDiv(at.since(totals.countedUntil()).toNanos(), 1_000_000))
        .build();
  }

  private static AvailabilityTotals read(ClusterAvailability totals, MonoTime writtenAt) {
    return new AvailabilityTotals(
        Duration.ofMillis(totals.getAvailableMillis()),
        Duration.ofMillis(totals.getUnavailableMillis()),
        Duration.ofMillis(totals.getUnobservedMillis()),
        writtenAt.minusMillis(totals.getAgeMillis()));
  }

  @Override
  public void close() {
    task.cancel();
  }
}
