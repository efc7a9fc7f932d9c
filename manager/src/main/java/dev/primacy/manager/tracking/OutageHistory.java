package dev.primacy.manager.tracking;

import dev.primacy.api.v1.ServerDetails;
import dev.primacy.consensus.LogStatus;
import dev.primacy.consensus.ReplicatedLog;
import dev.primacy.core.cluster.AllClusters;
import dev.primacy.core.cluster.ClusterState;
import dev.primacy.core.cluster.Entry;
import dev.primacy.core.events.ObservedOutages;
import dev.primacy.core.id.ClusterId;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.operation.OperationProblem;
import dev.primacy.core.operation.OperationRecord;
import dev.primacy.core.operation.Outage;
import dev.primacy.core.units.Amounts;
import dev.primacy.manager.control.ReplicatedClusters;
import dev.primacy.os.BackgroundTask;
import dev.primacy.os.WallClock;
import io.grpc.StatusRuntimeException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the periods without writes. Every manager observes them, and the leader writes its own
 * observations to the Raft log, in the background and one at a time.
 */
public record OutageHistory(
    ReplicatedLog<Entry, AllClusters, AllClusters.Outcome> log,
    ReplicatedClusters clusters,
    Function<ClusterId, ObservedOutages> observed) {

  private static final Logger LOGGER = LoggerFactory.getLogger(OutageHistory.class);

  private static final Duration INTERVAL = Duration.ofSeconds(1);
  private static final Duration MAX_RECENT_AGE = Duration.ofHours(1);
  private static final int MAX_RECENT = 3;

  public BackgroundTask start() {
    BackgroundTask task = BackgroundTask.create("outage-history");
    task.repeat(INTERVAL, INTERVAL, () -> runRound(WallClock.millis()));
    return task;
  }

  void runRound(long nowMillis) {
    if (log.status().role() != LogStatus.Role.LEADER) {
      return;
    }
    try {
      for (ClusterId id : log.state().byId().keySet()) {
        observed
            .apply(id)
            .findUnrecorded(log.state().getOutages(id), nowMillis)
            .ifPresent(outage -> clusters.commit(new Entry.Change.RecordOutage(id, outage)));
      }
    } catch (StatusRuntimeException e) {
      LOGGER.debug("an outage was not recorded; the next round tries again", e);
    }
  }

  /**
   * Returns the outages, oldest first. They include those that wait for a leader, and each change
   * of primary that no manager has measured.
   */
  List<Outage> list(ClusterState state) {
    List<Outage> known = observed.apply(state.id()).addTo(log.state().getOutages(state.id())).all();
    Stream<Outage> unmeasured =
        state.history().stream()
            .filter(OperationRecord::hasStoppedWrites)
            .filter(each -> known.stream().noneMatch(outage -> OutageBounds.covers(outage, each)))
            .map(operation -> OutageBounds.deriveOutage(operation, state.history()));
    return Stream.concat(known.stream(), unmeasured)
        .sorted(Comparator.comparingLong(Outage::beganAtMillis))
        .toList();
  }

  /** Returns the outages, oldest first. Each that has ended has a length or a bound. */
  public List<dev.primacy.api.v1.Outage> listWithBounds(ClusterState state) {
    return list(state).stream().map(each -> OutageBounds.toMessage(each, state.history())).toList();
  }

  /** Returns the outage that this change of primary has ended. */
  public Optional<dev.primacy.api.v1.Outage> find(ClusterState state, OperationRecord operation) {
    return list(state).stream()
        .filter(each -> operation.hasStoppedWrites() && OutageBounds.covers(each, operation))
        .filter(each -> !each.isOngoing())
        .map(each -> OutageBounds.toMessage(each, state.history()))
        .findFirst();
  }

  /** Returns a line for each of the last outages of the past hour, newest first. */
  public List<String> describeRecent(
      ClusterState state, Map<NodeId, ServerDetails> details, long nowMillis) {
    var losses = new CancelledCommitLosses(state, details);
    List<Outage> recent =
        list(state).reversed().stream()
            .filter(outage -> outage.isOngoing() || isRecent(outage.endedAtMillis(), nowMillis))
            .toList();
    return describeFirst(recent, each -> describe(each, losses, nowMillis), state.id());
  }

  static boolean isRecent(long atMillis, long nowMillis) {
    return nowMillis - atMillis < MAX_RECENT_AGE.toMillis();
  }

  static <T> List<String> describeFirst(List<T> recent, Function<T, String> text, ClusterId id) {
    List<String> lines = new ArrayList<>(recent.stream().limit(MAX_RECENT).map(text).toList());
    if (recent.size() > MAX_RECENT) {
      lines.add(
          "and %d more in the last hour: primacy history %s"
              .formatted(recent.size() - MAX_RECENT, id));
    }
    return lines;
  }

  private static String describe(Outage outage, CancelledCommitLosses losses, long nowMillis) {
    var bounded = OutageBounds.toMessage(outage, losses.state().history());
    return "%s ago: %s; %s%s"
        .formatted(
            Amounts.formatMillis(Math.max(0, nowMillis - outage.beganAtMillis())),
            outage.cause(),
            outage.isOngoing() ? "no end seen yet" : describeLength(bounded),
            losses.state().history().stream()
                .filter(operation -> operation.id() == outage.operation())
                .findFirst()
                .map(operation -> "; " + describeLoss(operation, losses.countLostBy(operation)))
                .orElse(""));
  }

  /** Says whose outage it is, because the managers do not see when a client writes again. */
  public static String describeLength(dev.primacy.api.v1.Outage outage) {
    return "writes stopped for %s at the database".formatted(OutageBounds.formatLength(outage));
  }

  private static String describeLoss(OperationRecord operation, long cancelledCommits) {
    if (operation.hasProblem(OperationProblem.Kind.SITE_PROMOTED)
        || operation.hasProblem(OperationProblem.Kind.MANAGERS_LOST)
        || operation.losses().stream().anyMatch(loss -> loss.bytes().isEmpty())) {
      return "the last commits may be lost";
    }
    long bytes = operation.losses().stream().mapToLong(loss -> loss.bytes().orElseThrow()).sum();
    if (bytes == 0 && cancelledCommits > 0) {
      return "up to %d cancelled commit%s lost: see primacy history"
          .formatted(cancelledCommits, cancelledCommits == 1 ? "" : "s");
    }
    return bytes == 0 ? "no acknowledged commit lost" : Amounts.formatBytes(bytes) + " of WAL lost";
  }
}
