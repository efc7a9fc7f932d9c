package dev.primacy.manager.tracking;

import dev.primacy.api.v1.PoolerStatus;
import dev.primacy.core.cluster.AllClusters;
import dev.primacy.core.cluster.TrackedItem;
import dev.primacy.core.cluster.TrackedItem.Kind;
import dev.primacy.core.cluster.TrackedItems;
import dev.primacy.core.id.ClusterId;
import dev.primacy.manager.agents.LastPoolerReports.Heard;
import dev.primacy.manager.agents.PoolerStreams;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The poolers of one cluster as one manager knows them: those that report, and those that the Raft
 * log remembers.
 */
public record KnownPoolers(
    TrackedItems tracked, List<PoolerStatus> connected, List<Heard> lastReports) {

  public static KnownPoolers collect(AllClusters state, ClusterId id, PoolerStreams streams) {
    return new KnownPoolers(
        state.getTracked(id), streams.listStatuses(id), streams.listLastReports(id));
  }

  /** Returns the last report of each tracked pooler that this manager has heard. */
  List<Heard> listTrackedReports() {
    return tracked.list(Kind.POOLER).stream()
        .flatMap(item -> findLastReport(item).stream())
        .toList();
  }

  boolean isConnected(Heard pooler) {
    return connected.stream().anyMatch(each -> each.getName().equals(pooler.status().getName()));
  }

  /** Returns all poolers, ordered by name. */
  public List<PoolerStatus> listAll() {
    return Stream.concat(connected.stream(), listAbsent().stream().map(this::toGoneStatus))
        .sorted(Comparator.comparing(PoolerStatus::getName))
        .toList();
  }

  private List<TrackedItem> listAbsent() {
    List<String> names = ItemTracker.listNames(connected);
    return tracked.list(Kind.POOLER).stream().filter(item -> !names.contains(item.name())).toList();
  }

  private Optional<Heard> findLastReport(TrackedItem pooler) {
    return lastReports.stream()
        .filter(heard -> ItemTracker.toSafeName(heard.status().getName()).equals(pooler.name()))
        .reduce((_, later) -> later);
  }

  private PoolerStatus toGoneStatus(TrackedItem pooler) {
    return findLastReport(pooler)
        .map(heard -> heard.status().toBuilder())
        .orElseGet(() -> PoolerStatus.newBuilder().setName(pooler.name()))
        .clearNotRestarted()
        .clearDrained()
        .clearCertificateProblem()
        .clearReaderWarning()
        .setProblem("its adapter does not report")
        .setGone(true)
        .build();
  }
}
