package dev.primacy.manager.topology;

import dev.primacy.api.Refusal;
import dev.primacy.api.v1.GetTopologyRequest;
import dev.primacy.api.v1.GetTopologyResponse;
import dev.primacy.api.v1.TopologyHeartbeat;
import dev.primacy.api.v1.TopologyPoint;
import dev.primacy.api.v1.TopologyServiceGrpc;
import dev.primacy.api.v1.WatchTopologyRequest;
import dev.primacy.api.v1.WatchTopologyResponse;
import dev.primacy.consensus.LogStatus;
import dev.primacy.core.id.ClusterId;
import dev.primacy.core.id.Epoch;
import dev.primacy.core.id.ManagerId;
import dev.primacy.core.id.Names;
import dev.primacy.core.topology.ClusterTopology;
import dev.primacy.core.topology.PublishedTopologies;
import dev.primacy.core.topology.TopologyBuilder;
import dev.primacy.core.topology.TopologySubscriber;
import dev.primacy.manager.config.OtherManagers;
import dev.primacy.manager.control.ControlLoop.Snapshot;
import dev.primacy.manager.control.UnknownClusterRefusal;
import dev.primacy.manager.rpc.CallerCheck;
import dev.primacy.os.BackgroundTask;
import dev.primacy.os.Deadline;
import dev.primacy.wire.TopologyMapper;
import io.grpc.Status;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Sends the topology to subscribers. Every manager does this, with or without a leader.
 *
 * <p>The {@link TopologySender} sends the updates, to each subscriber only as fast as it reads. So
 * the control thread never waits for a subscriber.
 */
public final class TopologyPublisher extends TopologyServiceGrpc.TopologyServiceImplBase
    implements AutoCloseable {

  /** The most subscribers of one manager. With this limit, two managers can serve 10,000. */
  public static final int MAX_SUBSCRIBERS = 6000;

  private static final long HEARTBEAT_MILLIS = 1000;
  // Subscribers leave a manager without a leader. During an election, all would do that at once.
  private static final int TIMEOUTS_OF_AN_ELECTION = 5;
  private static final int UNKNOWN_CLUSTERS = 16;
  // The manager must remember each cluster in which a subscriber is ahead of it.
  private static final int MAX_CLUSTERS_AHEAD = 32;

  private final ManagerId self;
  private final Supplier<LogStatus> log;
  private final LongSupplier highestDeletedRevision;
  private final ConcurrentSkipListMap<ClusterId, ClusterTopology> topologies =
      new ConcurrentSkipListMap<>();
  // The topologies that subscribers are sent. Their lag is refreshed from the newest topologies
  // with each heartbeat.
  private final AtomicReference<PublishedTopologies> offered =
      new AtomicReference<>(PublishedTopologies.NONE);
  private final TopologySender sender;
  private final int maxSubscribers;
  private final Duration longestElection;
  private final Semaphore permits;
  // Ratis may be slow to tell its status, and the sender must not wait for it.
  private final BackgroundTask heartbeats = BackgroundTask.create("topology");
  private volatile Deadline electionEnds = Deadline.after(Duration.ZERO);

  /**
   * @param awaitNetwork waits until the network threads have caught up
   */
  public TopologyPublisher(
      ManagerId self,
      Supplier<LogStatus> log,
      LongSupplier highestDeletedRevision,
      int maxSubscribers,
      Duration electionTimeout,
      Runnable awaitNetwork) {
    this.self = self;
    this.log = log;
    this.highestDeletedRevision = highestDeletedRevision;
    this.maxSubscribers = maxSubscribers;
    longestElection = electionTimeout.multipliedBy(TIMEOUTS_OF_AN_ELECTION);
    permits = new Semaphore(maxSubscribers);
    sender = new TopologySender(offered::get, awaitNetwork);
    heartbeats.repeat(
        Duration.ofMillis(HEARTBEAT_MILLIS),
        Duration.ofMillis(HEARTBEAT_MILLIS),
        this::sendHeartbeat);
  }

  /** Takes the newest state of a cluster. */
  public void onSnapshot(Snapshot snapshot) {
    if (snapshot.isOutdated() || snapshot.view().isSuperseded()) {
      withdraw(snapshot.view().state().id());
    } else {
      publish(TopologyBuilder.build(snapshot.view()));
    }
  }

  /** A change of the lag alone waits for a heartbeat. */
  void publish(ClusterTopology topology) {
    ClusterTopology before = topologies.put(topology.cluster(), topology);
    if (before == null || !before.equalsIgnoringLag(topology)) {
      offered.updateAndGet(all -> all.with(List.of(topology)));
      sender.onTopologyChanged();
    }
  }

  /**
   * Stops publishing a cluster that is gone, or that other managers have taken over. Its
   * subscribers are disconnected, so that they look for another manager.
   */
  public void withdraw(ClusterId cluster) {
    if (topologies.remove(cluster) != null) {
      offered.updateAndGet(all -> all.without(cluster));
      sender.disconnect(cluster, buildUnknownClusterRefusal(cluster.name()));
    }
  }

  @Override
  public void get(GetTopologyRequest request, StreamObserver<GetTopologyResponse> answer) {
    if (!request.getCluster().isEmpty() && find(request.getCluster()).isEmpty()) {
      answer.onError(buildUnknownClusterRefusal(request.getCluster()));
      return;
    }
    GetTopologyResponse.Builder response =
        GetTopologyResponse.newBuilder()
            .setRevision(computeRevision(log.get()))
            .setManager(self.name());
    topologies.forEach((id, topology) -> {
      if (request.getCluster().isEmpty() || request.getCluster().equals(id.name())) {
        response.addClusters(TopologyMapper.write(topology));
      }
    });
    answer.onNext(response.build());
    answer.onCompleted();
  }

  @Override
  public void watch(WatchTopologyRequest request, StreamObserver<WatchTopologyResponse> answer) {
    if (!request.getCluster().isEmpty() && find(request.getCluster()).isEmpty()) {
      answer.onError(buildUnknownClusterRefusal(request.getCluster()));
      return;
    }
    TopologySubscriber feed = createSubscriber(request);
    if (feed.ahead().size() > MAX_CLUSTERS_AHEAD) {
      answer.onError(
          Status.UNAVAILABLE
              .withDescription(
                  "manager %s is behind this subscriber in %d clusters; use another manager"
                      .formatted(self, feed.ahead().size()))
              .asException());
      return;
    }
    LogStatus status = log.get();
    // This caller has had its handshake, so it is refused only if open streams are about to end.
    if (sender.countLateRounds() > 1) {
      refuse(answer, "is too slow for its %d subscribers".formatted(countSubscribers()));
      return;
    }
    if (!permits.tryAcquire()) {
      refuse(answer, "has %d subscribers already".formatted(maxSubscribers));
      return;
    }
    sender.add(
        (ServerCallStreamObserver<WatchTopologyResponse>) answer,
        feed,
        buildHeartbeat(status),
        permits::release);
    // The cluster may have been withdrawn since the check above.
    feed.only()
        .filter(cluster -> !topologies.containsKey(cluster))
        .ifPresent(
            cluster -> sender.disconnect(cluster, buildUnknownClusterRefusal(cluster.name())));
  }

  private void refuse(StreamObserver<WatchTopologyResponse> answer, String why) {
    answer.onError(
        Refusal.of(
                Refusal.Reason.OVERLOADED,
                "manager %s %s; use another manager".formatted(self, why))
            .toException());
  }

  /**
   * Returns how far this manager has come. After a recovery from the agents' records, the revisions
   * of a cluster are higher than all indices of the new log. A subscriber remembers them after that
   * cluster is deleted, and would take this manager for outdated if the number fell.
   */
  private long computeRevision(LogStatus status) {
    return topologies.values().stream()
        .mapToLong(ClusterTopology::revision)
        .reduce(Math.max(status.applied(), highestDeletedRevision.getAsLong()), Math::max);
  }

  /** Whether this manager has as many subscribers as its processor allows now. */
  public boolean areHeartbeatsLate() {
    return sender.countLateRounds() > 0;
  }

  public int countSubscribers() {
    return maxSubscribers - permits.availablePermits();
  }

  @Override
  public void close() {
    heartbeats.cancel();
    sender.close();
  }

  private void sendHeartbeat() {
    TopologyHeartbeat heartbeat = buildHeartbeat(log.get());
    offered.updateAndGet(all -> all.with(topologies.values()));
    sender.sendHeartbeat(heartbeat);
  }

  private TopologyHeartbeat buildHeartbeat(LogStatus status) {
    if (status.leader().isPresent()) {
      electionEnds = Deadline.after(longestElection);
    }
    boolean isInElection = status.leader().isEmpty() && !electionEnds.hasPassed();
    return TopologyHeartbeat.newBuilder()
        .addAllManagers(
            status.hasCommittedMembers() ? OtherManagers.listAddresses(status) : List.of())
        .setRevision(computeRevision(status))
        .setManager(self.name())
        .setHasLeader(status.leader().isPresent() || isInElection)
        .setInElection(isInElection)
        .build();
  }

  private Optional<ClusterTopology> find(String cluster) {
    return Names.isName(cluster)
        ? Optional.ofNullable(topologies.get(new ClusterId(cluster)))
        : Optional.empty();
  }

  private RuntimeException buildUnknownClusterRefusal(String cluster) {
    return UnknownClusterRefusal.build(cluster, topologies.keySet()).toException();
  }

  private TopologySubscriber createSubscriber(WatchTopologyRequest request) {
    SortedMap<ClusterId, ClusterTopology.Point> seen = new TreeMap<>();
    int unknown = 0;
    for (TopologyPoint point : request.getSeenList()) {
      String name = point.getCluster();
      boolean isWanted = request.getCluster().isEmpty() || request.getCluster().equals(name);
      if (!isWanted || !Names.isName(name) || point.getEpoch() < 0) {
        continue;
      }
      // Skip the clusters that the caller may not see. Otherwise the answer would reveal which
      // clusters other owners have.
      if (!CallerCheck.currentLimits().allowsCluster(name)) {
        continue;
      }
      // A request may name thousands of clusters that do not exist.
      if (find(name).isPresent() || ++unknown <= UNKNOWN_CLUSTERS) {
        seen.put(
            new ClusterId(point.getCluster()),
            new ClusterTopology.Point(new Epoch(point.getEpoch()), point.getRevision()));
      }
    }
    return TopologySubscriber.of(
        request.getCluster().isEmpty()
            ? Optional.empty()
            : Optional.of(new ClusterId(request.getCluster())),
        seen,
        offered.get());
  }
}
