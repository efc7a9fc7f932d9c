package dev.primacy.core.cluster;

import dev.primacy.core.cluster.Entry.Change.CreateCluster;
import dev.primacy.core.cluster.Entry.Change.InCluster;
import dev.primacy.core.cluster.Entry.Change.RaiseFeatureLevel;
import dev.primacy.core.cluster.Entry.Change.RecoverCluster;
import dev.primacy.core.config.ClusterConfiguration;
import dev.primacy.core.id.ClusterId;
import dev.primacy.core.id.Epoch;
import dev.primacy.core.id.RecoveryGeneration;
import dev.primacy.core.operation.Outage;
import dev.primacy.core.operation.Outages;
import dev.primacy.core.safeguard.Safeguards;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The whole replicated state: all clusters of one manager group, in order of name.
 *
 * @param deleted for each name, the last cluster that was deleted under it
 * @param featureLevel the level to which the group was raised; see {@link #levelInUse}
 * @param requests the latest requests of operators, newest last
 * @param revocations the certificates that the managers refuse, newest last
 * @param tracked the poolers and lost slots of each cluster that has had any
 * @param outages the periods without writes. They are not part of {@link ClusterState}, so that
 *     recording one makes no command of a failover stale
 */
public record AllClusters(
    SortedMap<ClusterId, ClusterState> byId,
    SortedMap<ClusterId, Tombstone> deleted,
    int featureLevel,
    List<RecordedRequest> requests,
    List<Revocation> revocations,
    SortedMap<ClusterId, TrackedItems> tracked,
    SortedMap<ClusterId, Outages> outages) {

  /** The feature level of the first release. A group of managers has it until it is raised. */
  public static final int FIRST_LEVEL = 4;

  /**
   * The level of this build. Raise it with anything that an older manager or agent would misread.
   */
  public static final int NEWEST_LEVEL = 5;

  static final int REQUESTS_KEPT = 1000;

  public static final AllClusters NONE =
      new AllClusters(Collections.emptySortedMap(), Collections.emptySortedMap(), 1, List.of());

  public AllClusters {
    requests = List.copyOf(requests);
    revocations = List.copyOf(revocations);
    tracked = Collections.unmodifiableSortedMap(new TreeMap<>(tracked));
    outages = Collections.unmodifiableSortedMap(new TreeMap<>(outages));
    deleted = Collections.unmodifiableSortedMap(new TreeMap<>(deleted));
    byId = Collections.unmodifiableSortedMap(new TreeMap<>(byId));
  }

  /** Creates a state in which no certificate is revoked, and nothing is tracked. */
  public AllClusters(
      SortedMap<ClusterId, ClusterState> byId,
      SortedMap<ClusterId, Tombstone> deleted,
      int featureLevel,
      List<RecordedRequest> requests) {
    this(
        byId,
        deleted,
        featureLevel,
        requests,
        List.of(),
        Collections.emptySortedMap(),
        Collections.emptySortedMap());
  }

  /** The feature level that every manager and agent must know. Nothing newer may be written. */
  public int levelInUse() {
    return Math.max(FIRST_LEVEL, featureLevel);
  }

  public Optional<ClusterState> find(ClusterId id) {
    return Optional.ofNullable(byId.get(id));
  }

  public TrackedItems getTracked(ClusterId id) {
    return tracked.getOrDefault(id, TrackedItems.NONE);
  }

  public Outages getOutages(ClusterId id) {
    return outages.getOrDefault(id, Outages.NONE);
  }

  /**
   * The generation, epoch and revision that a cluster had reached when it was deleted. It is kept
   * forever, because an agent of that cluster may return at any time.
   *
   * <p>A new cluster of the same name continues these numbers. So every order of the old cluster is
   * at or below them, and every order of the new one has a higher revision. Subscribers, which
   * ignore lower epochs (I10), follow the new cluster too.
   */
  public record Tombstone(RecoveryGeneration generation, Epoch epoch, long revision) {}

  /** The highest revision that a deleted cluster had reached; 0 if none was deleted. */
  public long highestDeletedRevision() {
    return deleted.values().stream().mapToLong(Tombstone::revision).max().orElse(0);
  }

  /** Whether a record or an order with these numbers belongs to a cluster that was deleted. */
  public boolean wasDeleted(
      ClusterId id, RecoveryGeneration generation, Epoch epoch, long revision) {
    Tombstone last = deleted.get(id);
    if (last == null || last.generation().isBefore(generation)) {
      return false;
    }
    // A higher epoch with a lower revision comes from a lost log. That cluster can still be
    // recovered.
    return generation.isBefore(last.generation())
        || (revision <= last.revision() && !last.epoch().isBefore(epoch));
  }

  /** The result of applying a log entry. */
  public enum Outcome {
    DONE,
    /**
     * The cluster has changed since the entry was proposed, or the command never fitted its state.
     */
    STALE,
    EXISTS,
    UNKNOWN_CLUSTER
  }

  /** The state after a log entry, and the result of applying that entry. */
  public record Applied(AllClusters states, Outcome outcome) {}

  /**
   * Applies a log entry. This is the only way to change the state. It is deterministic and never
   * throws.
   */
  public Applied apply(Entry entry, long index) {
    return apply(entry, index, Safeguards.ALL);
  }

  /** Applies a log entry with some safeguards off, which only the simulator does. */
  public Applied apply(Entry entry, long index, Safeguards safeguards) {
    return switch (entry.change()) {
      case CreateCluster(ClusterId id, ClusterConfiguration configuration, boolean observed) ->
          byId.containsKey(id)
              ? new Applied(this, Outcome.EXISTS)
              : toDoneResult(withCluster(createCluster(id, configuration, observed, index)));
      case Entry.Change.DeleteCluster(ClusterId id, long basis) -> delete(id, basis);
      case InCluster(ClusterId id, long basis, ReplicatedCommand command) -> {
        ClusterState before = byId.get(id);
        if (before == null) {
          yield new Applied(this, Outcome.UNKNOWN_CLUSTER);
        }
        long number = before.generation().toGlobalIndex(index);
        ClusterState after = before.apply(command, basis, number, entry.atMillis(), safeguards);
        yield after.equals(before)
            ? new Applied(this, Outcome.STALE)
            : toDoneResult(withCluster(after));
      }
      case RecoverCluster change -> {
        ClusterState known = byId.get(change.record().id());
        // If two managers recover the same cluster at the same time, only one succeeds.
        yield known != null && !known.generation().isBefore(change.generation())
            ? new Applied(this, Outcome.STALE)
            : toDoneResult(
                withCluster(change.record().applyRecovery(change, index, entry.atMillis())));
      }
      case RaiseFeatureLevel(int level) ->
          toDoneResult(
              new AllClusters(
                  byId,
                  deleted,
                  Math.max(level, featureLevel),
                  requests,
                  revocations,
                  tracked,
                  outages));
      // A manager repeats the entry if its result is unknown.
      case Entry.Change.RecordRequest(RecordedRequest request) ->
          toDoneResult(requests.contains(request) ? this : withRequest(request));
      case Entry.Change.RevokeCertificate(Revocation revocation) -> revoke(revocation);
      case Entry.Change.Track(ClusterId id, TrackedItem item) ->
          track(id, getTracked(id).with(item));
      case Entry.Change.RecordOutage(ClusterId id, Outage outage) -> recordOutage(id, outage);
      case Entry.Change.Dismiss(ClusterId id, TrackedItem.Kind kind, String name) ->
          track(id, getTracked(id).withDismissed(kind, name));
    };
  }

  private Applied track(ClusterId id, TrackedItems items) {
    if (!byId.containsKey(id)) {
      return new Applied(this, Outcome.UNKNOWN_CLUSTER);
    }
    TreeMap<ClusterId, TrackedItems> next = new TreeMap<>(tracked);
    next.put(id, items);
    return toDoneResult(
        new AllClusters(byId, deleted, featureLevel, requests, revocations, next, outages));
  }

  private Applied recordOutage(ClusterId id, Outage outage) {
    if (!byId.containsKey(id)) {
      return new Applied(this, Outcome.UNKNOWN_CLUSTER);
    }
    TreeMap<ClusterId, Outages> next = new TreeMap<>(outages);
    next.put(id, getOutages(id).with(outage));
    return toDoneResult(
        new AllClusters(byId, deleted, featureLevel, requests, revocations, tracked, next));
  }

  private Applied revoke(Revocation revocation) {
    if (revocations.stream().anyMatch(old -> old.certificate().equals(revocation.certificate()))) {
      return new Applied(this, Outcome.EXISTS);
    }
    List<Revocation> next = new ArrayList<>(revocations);
    next.add(revocation);
    return toDoneResult(
        new AllClusters(byId, deleted, featureLevel, requests, next, tracked, outages));
  }

  private ClusterState createCluster(
      ClusterId id, ClusterConfiguration configuration, boolean observed, long index) {
    Tombstone last = deleted.get(id);
    return last == null
        ? ClusterState.create(
            id, configuration, observed, RecoveryGeneration.FIRST, Epoch.NONE, index)
        : ClusterState.create(id, configuration, observed, last.generation(), last.epoch(), index);
  }

  private Applied delete(ClusterId id, long basis) {
    TreeMap<ClusterId, ClusterState> remaining = new TreeMap<>(byId);
    ClusterState state = remaining.remove(id);
    if (state == null || state.revision() != basis) {
      return new Applied(this, state == null ? Outcome.UNKNOWN_CLUSTER : Outcome.STALE);
    }
    TreeMap<ClusterId, Tombstone> tombstones = new TreeMap<>(deleted);
    tombstones.put(id, new Tombstone(state.generation(), state.epoch(), state.revision()));
    TreeMap<ClusterId, TrackedItems> stillTracked = new TreeMap<>(tracked);
    stillTracked.remove(id);
    TreeMap<ClusterId, Outages> otherOutages = new TreeMap<>(outages);
    otherOutages.remove(id);
    return toDoneResult(
        new AllClusters(
            remaining,
            tombstones,
            featureLevel,
            requests,
            revocations,
            stillTracked,
            otherOutages));
  }

  private static Applied toDoneResult(AllClusters states) {
    return new Applied(states, Outcome.DONE);
  }

  private AllClusters withCluster(ClusterState state) {
    TreeMap<ClusterId, ClusterState> next = new TreeMap<>(byId);
    next.put(state.id(), state);
    return new AllClusters(next, deleted, featureLevel, requests, revocations, tracked, outages);
  }

  private AllClusters withRequest(RecordedRequest request) {
    List<RecordedRequest> next = new ArrayList<>(requests);
    next.add(request);
    if (next.size() > REQUESTS_KEPT) {
      next.removeFirst();
    }
    return new AllClusters(byId, deleted, featureLevel, next, revocations, tracked, outages);
  }
}
