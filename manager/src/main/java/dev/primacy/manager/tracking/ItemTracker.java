package dev.primacy.manager.tracking;

import static dev.primacy.manager.diagnostics.DiagnosticCode.LOGICAL_SLOT_LOST;
import static dev.primacy.manager.diagnostics.DiagnosticCode.POOLER_MISSING;

import dev.primacy.api.v1.Diagnostic;
import dev.primacy.api.v1.PoolerStatus;
import dev.primacy.api.v1.ServerDetails;
import dev.primacy.consensus.LogStatus;
import dev.primacy.consensus.ReplicatedLog;
import dev.primacy.core.cluster.AllClusters;
import dev.primacy.core.cluster.Entry;
import dev.primacy.core.cluster.TrackedItem;
import dev.primacy.core.cluster.TrackedItem.Kind;
import dev.primacy.core.cluster.TrackedItems;
import dev.primacy.core.id.ClusterId;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.time.MonoTime;
import dev.primacy.manager.control.ReplicatedClusters;
import dev.primacy.manager.diagnostics.Diagnostics;
import dev.primacy.os.BackgroundTask;
import io.grpc.StatusRuntimeException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes to the Raft log which poolers a cluster has, which of them are gone, and which logical
 * slots it has lost, while this manager leads. {@link DismissHandler} ends these problems.
 */
public final class ItemTracker {
  private static final Logger LOGGER = LoggerFactory.getLogger(ItemTracker.class);

  // How long a pooler may be absent before it counts as gone. This is longer than the restart of an
  // adapter. A new leader starts counting from zero.
  static final Duration POOLER_GRACE_PERIOD = Duration.ofMinutes(1);
  private static final Duration INTERVAL = Duration.ofSeconds(1);
  private static final int MAX_NAME_LENGTH = 200;
  // These characters are replaced, because the caller chooses the name and an operator pastes it
  // into a shell.
  private static final Pattern UNSAFE_CHARACTER = Pattern.compile("[^\\w ./:@()-]");

  private record Pooler(ClusterId cluster, String name) {}

  private final ReplicatedLog<Entry, AllClusters, AllClusters.Outcome> log;
  private final ReplicatedClusters clusters;
  private final Function<ClusterId, List<PoolerStatus>> poolers;
  private final Function<ClusterId, Map<NodeId, ServerDetails>> details;
  private Map<Pooler, MonoTime> absentSince = Map.of();

  public ItemTracker(
      ReplicatedLog<Entry, AllClusters, AllClusters.Outcome> log,
      ReplicatedClusters clusters,
      Function<ClusterId, List<PoolerStatus>> poolers,
      Function<ClusterId, Map<NodeId, ServerDetails>> details) {
    this.log = log;
    this.clusters = clusters;
    this.poolers = poolers;
    this.details = details;
  }

  public BackgroundTask start() {
    BackgroundTask task = BackgroundTask.create("item-tracker");
    task.repeat(INTERVAL, INTERVAL, () -> runRound(new MonoTime(System.nanoTime())));
    return task;
  }

  void runRound(MonoTime now) {
    Map<Pooler, MonoTime> absent = new HashMap<>();
    if (log.status().role() == LogStatus.Role.LEADER) {
      try {
        for (ClusterId cluster : log.state().byId().keySet()) {
          listLostSlots(cluster).forEach(item -> commitIfNew(cluster, item));
          observePoolers(cluster, now, absent).forEach(item -> commitIfNew(cluster, item));
        }
      } catch (StatusRuntimeException e) {
        LOGGER.debug("a pooler or a lost slot was not recorded; the next round tries again", e);
      }
    }
    absentSince = absent;
  }

  private List<TrackedItem> listLostSlots(ClusterId cluster) {
    return details.apply(cluster).values().stream()
        .flatMap(node -> node.getLostSlotsList().stream())
        .map(slot -> TrackedItem.ofLostSlot(toSafeName(slot.getName()), slot.getTimeline()))
        .toList();
  }

  private List<TrackedItem> observePoolers(
      ClusterId cluster, MonoTime now, Map<Pooler, MonoTime> absent) {
    List<PoolerStatus> connected = poolers.apply(cluster);
    List<String> names = listNames(connected);
    List<TrackedItem> seen = new ArrayList<>();
    for (TrackedItem known : log.state().getTracked(cluster).list(Kind.POOLER)) {
      if (names.contains(known.name())) {
        seen.add(TrackedItem.ofPooler(known.name(), false));
        continue;
      }
      Pooler pooler = new Pooler(cluster, known.name());
      MonoTime since = absentSince.getOrDefault(pooler, now);
      absent.put(pooler, since);
      if (now.since(since).compareTo(POOLER_GRACE_PERIOD) >= 0) {
        seen.add(TrackedItem.ofPooler(known.name(), true));
      }
    }
    // An adapter is tracked only once it has worked, so that a mistyped socket leaves no problem.
    listNames(connected.stream().filter(pooler -> pooler.getProblem().isEmpty()).toList())
        .forEach(name -> seen.add(TrackedItem.ofPooler(name, false)));
    return seen;
  }

  private void commitIfNew(ClusterId cluster, TrackedItem item) {
    TrackedItems known = log.state().getTracked(cluster);
    if (!known.with(item).equals(known)) {
      clusters.commit(new Entry.Change.Track(cluster, item));
      if (item.problem()) {
        LOGGER.warn("{}: {}", cluster, Diagnostics.describe(describe(cluster, item, List.of())));
      }
    }
  }

  /** A pooler that is back is no problem, even before the Raft log says so. */
  public static List<Diagnostic> listProblems(
      AllClusters state, ClusterId cluster, List<PoolerStatus> poolers) {
    List<String> names = listNames(poolers.stream().filter(each -> !each.getGone()).toList());
    return state.getTracked(cluster).all().stream()
        .filter(
            item -> item.problem() && !(item.kind() == Kind.POOLER && names.contains(item.name())))
        .map(item -> describe(cluster, item, poolers))
        .toList();
  }

  private static Diagnostic describe(
      ClusterId cluster, TrackedItem item, List<PoolerStatus> poolers) {
    int clients =
        poolers.stream()
            .filter(each -> toSafeName(each.getName()).equals(item.name()))
            .mapToInt(PoolerStatus::getClients)
            .sum();
    return switch (item.kind()) {
      case POOLER ->
          POOLER_MISSING.create(
              "the pooler adapter of %s is gone, so that pooler%s may be down, or may not follow the primary"
                  .formatted(item.name(), PoolerIncidents.describeClients(clients)),
              "start the adapter, or if you have removed it: primacy dismiss %s --pooler '%s'"
                  .formatted(cluster, item.name()));
      case LOST_SLOT ->
          LOGICAL_SLOT_LOST.create(
              "the logical slot %s was lost in a change of primary, so its consumer misses changes, even with a new slot"
                  .formatted(item.name()),
              "start a new copy of all its data, and then: primacy dismiss %s --slot '%s'"
                  .formatted(cluster, item.name()));
    };
  }

  static List<String> listNames(List<PoolerStatus> poolers) {
    return poolers.stream().map(pooler -> toSafeName(pooler.getName())).toList();
  }

  static String toSafeName(String name) {
    return UNSAFE_CHARACTER
        .matcher(name.substring(0, Math.min(name.length(), MAX_NAME_LENGTH)))
        .replaceAll("_");
  }
}
