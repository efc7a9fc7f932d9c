package dev.primacy.manager;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnknownFieldSet;
import dev.primacy.api.v1.GetTopologyRequest;
import dev.primacy.api.v1.GetTopologyResponse;
import dev.primacy.api.v1.TopologyHeartbeat;
import dev.primacy.api.v1.TopologyPoint;
import dev.primacy.api.v1.TopologyServiceGrpc;
import dev.primacy.api.v1.WatchTopologyRequest;
import dev.primacy.api.v1.WatchTopologyResponse;
import dev.primacy.consensus.LogStatus;
import dev.primacy.core.cluster.ClusterId;
import dev.primacy.core.cluster.ClusterTopology;
import dev.primacy.core.cluster.Epoch;
import dev.primacy.core.cluster.ManagerId;
import dev.primacy.core.cluster.Names;
import dev.primacy.core.control.TopologyBuilder;
import dev.primacy.core.control.TopologySubscriber;
import dev.primacy.manager.ControlLoop.Snapshot;
import dev.primacy.wire.TopologyMapper;
import io.grpc.Status;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;

/**
 * Sends the topology to subscribers. Every manager does this, with or without a leader.
 *
 * <p>A separate thread sends the updates, to each subscriber only as fast as it reads. So the
 * control thread never waits for a subscriber.
 */
final class TopologyPublisher extends TopologyServiceGrpc.TopologyServiceImplBase
    implements AutoCloseable {

  /** So two managers can serve 10,000. */
  static final int MOST_SUBSCRIBERS = 6000;

  private static final long HEARTBEAT_MILLIS = 1000;
  // Agents share the port's threads. Their messages wait for at most so many subscribers.
  private static final int BATCH = 100;
  // A subscriber with more unsent bytes gets nothing new.
  private static final int UNSENT_BYTES = 1024;
  private static final int UNKNOWN_CLUSTERS = 16;

  private final ManagerId self;
  private final Supplier<LogStatus> log;
  private final ConcurrentSkipListMap<ClusterId, ClusterTopology> topologies =
      new ConcurrentSkipListMap<>();
  private final Set<Subscriber> subscribers = ConcurrentHashMap.newKeySet();
  private final ScheduledExecutorService pusher;
  // While the pushing thread is busy, any number of updates queues only one task.
  private final AtomicBoolean pushDue = new AtomicBoolean();
  private final AtomicLong changes = new AtomicLong();
  private final AtomicBoolean newPrimary = new AtomicBoolean();

  /** What a subscriber is sent, and its state afterwards. */
  private record Update(List<WatchTopologyResponse> messages, TopologySubscriber after) {}

  TopologyPublisher(ManagerId self, Supplier<LogStatus> log) {
    this(self, log, pushingThread());
  }

  TopologyPublisher(ManagerId self, Supplier<LogStatus> log, ScheduledExecutorService pusher) {
    this.self = self;
    this.log = log;
    this.pusher = pusher;
    var _ =
        pusher.scheduleWithFixedDelay(
            this::beat, HEARTBEAT_MILLIS, HEARTBEAT_MILLIS, TimeUnit.MILLISECONDS);
  }

  private static ScheduledExecutorService pushingThread() {
    // Updates that arrive while the manager closes are dropped.
    return new ScheduledThreadPoolExecutor(
        1,
        Thread.ofPlatform().name("topology").daemon().factory(),
        new ThreadPoolExecutor.DiscardPolicy());
  }

  /** Takes the newest state of a cluster. It is pushed at once, unless only the lag has changed. */
  void published(Snapshot snapshot) {
    if (snapshot.view().isSuperseded()) {
      withdraw(snapshot.view().state().id());
      return;
    }
    ClusterTopology topology = TopologyBuilder.of(snapshot.view());
    ClusterTopology before = topologies.put(topology.cluster(), topology);
    if (before == null || !before.equalsButForLag(topology)) {
      changes.incrementAndGet();
      if (before != null && !before.epoch().equals(topology.epoch())) {
        newPrimary.set(true);
      }
      if (pushDue.compareAndSet(false, true)) {
        pusher.execute(this::push);
      }
    }
  }

  /**
   * Stops publishing a cluster that other managers have taken over. Its subscribers are
   * disconnected, so that they look for another manager.
   */
  private void withdraw(ClusterId cluster) {
    if (topologies.remove(cluster) != null) {
      pusher.execute(() -> subscribers.forEach(s -> s.end(cluster)));
    }
  }

  private void push() {
    newPrimary.set(false);
    pushDue.set(false); // cleared first, so that any later update queues another push
    send(subscribers, false);
  }

  /**
   * Sends what is due; a changed lag only together with a heartbeat. A subscriber that does not
   * read gets nothing. When it reads again, it gets the newest state.
   */
  private void send(Collection<Subscriber> receivers, boolean withHeartbeat) {
    // Most subscribers are in the same state, so they share one update.
    Map<TopologySubscriber, Update> updates = new HashMap<>();
    // Comparing two states takes longer than sending, but most also share the same object.
    IdentityHashMap<TopologySubscriber, Update> same = new IdentityHashMap<>();
    long version = changes.get();
    int count = 0;
    for (Subscriber subscriber : receivers) {
      if (subscriber.reads()) {
        subscriber.take(
            same.computeIfAbsent(
                subscriber.feed,
                state -> updates.computeIfAbsent(state, feed -> update(feed, withHeartbeat))));
      }
      if (++count % BATCH == 0) {
        ApiPort.awaitWrites();
        if (withHeartbeat && newPrimary.getAndSet(false)) {
          send(subscribers, false); // heartbeats can wait
        }
        if (version != changes.get()) { // the next batch gets the newest state
          version = changes.get();
          updates.clear();
          same.clear();
        }
      }
    }
  }

  private Update update(TopologySubscriber feed, boolean withHeartbeat) {
    List<WatchTopologyResponse> messages = new ArrayList<>();
    TopologySubscriber after = feed;
    for (ClusterTopology topology : feed.next(topologies, withHeartbeat)) {
      messages.add(
          WatchTopologyResponse.newBuilder().setTopology(TopologyMapper.of(topology)).build());
      after = after.having(topology);
    }
    if (withHeartbeat) {
      messages.add(heartbeat());
    }
    return new Update(messages.stream().map(TopologyPublisher::encoded).toList(), after);
  }

  /** Returns a message with the same bytes, which need not be encoded again for each subscriber. */
  private static WatchTopologyResponse encoded(WatchTopologyResponse message) {
    ByteString event =
        message.hasTopology()
            ? message.getTopology().toByteString()
            : message.getHeartbeat().toByteString();
    UnknownFieldSet.Field field =
        UnknownFieldSet.Field.newBuilder().addLengthDelimited(event).build();
    return WatchTopologyResponse.newBuilder()
        .setUnknownFields(
            UnknownFieldSet.newBuilder()
                .addField(message.getEventCase().getNumber(), field)
                .build())
        .build();
  }

  @Override
  public void get(GetTopologyRequest request, StreamObserver<GetTopologyResponse> answer) {
    if (!request.getCluster().isEmpty() && find(request.getCluster()).isEmpty()) {
      answer.onError(unknown(request.getCluster()));
      return;
    }
    GetTopologyResponse.Builder response =
        GetTopologyResponse.newBuilder().setRevision(revision(log.get())).setManager(self.name());
    topologies.forEach((id, topology) -> {
      if (request.getCluster().isEmpty() || request.getCluster().equals(id.name())) {
        response.addClusters(TopologyMapper.of(topology));
      }
    });
    answer.onNext(response.build());
    answer.onCompleted();
  }

  @Override
  public void watch(WatchTopologyRequest request, StreamObserver<WatchTopologyResponse> answer) {
    if (!request.getCluster().isEmpty() && find(request.getCluster()).isEmpty()) {
      answer.onError(unknown(request.getCluster()));
      return;
    }
    if (subscribers.size() >= MOST_SUBSCRIBERS) {
      answer.onError(
          Status.RESOURCE_EXHAUSTED
              .withDescription(
                  "manager %s has %d subscribers already; use another manager"
                      .formatted(self, MOST_SUBSCRIBERS))
              .asException());
      return;
    }
    Subscriber subscriber =
        new Subscriber((ServerCallStreamObserver<WatchTopologyResponse>) answer, feed(request));
    subscribers.add(subscriber);
    pusher.execute(() -> send(List.of(subscriber), true));
  }

  /**
   * Returns how far this manager has come. After a recovery from the agents' records, the revisions
   * of a cluster are higher than all indices of the new log.
   */
  private long revision(LogStatus status) {
    return topologies.values().stream()
        .mapToLong(ClusterTopology::revision)
        .reduce(status.applied(), Math::max);
  }

  @Override
  public void close() {
    pusher.shutdownNow();
  }

  private void beat() {
    send(subscribers, true);
  }

  private WatchTopologyResponse heartbeat() {
    LogStatus status = log.get();
    return WatchTopologyResponse.newBuilder()
        .setHeartbeat(
            TopologyHeartbeat.newBuilder()
                .addAllManagers(
                    status.hasCommittedMembers() ? OtherManagers.addresses(status) : List.of())
                .setRevision(revision(status))
                .setManager(self.name())
                .setHasLeader(status.leader().isPresent()))
        .build();
  }

  private Optional<ClusterTopology> find(String cluster) {
    return Names.isName(cluster)
        ? Optional.ofNullable(topologies.get(new ClusterId(cluster)))
        : Optional.empty();
  }

  private RuntimeException unknown(String cluster) {
    return UnknownClusterRefusal.named(cluster, topologies.keySet()).toException();
  }

  private TopologySubscriber feed(WatchTopologyRequest request) {
    SortedMap<ClusterId, ClusterTopology.Point> seen = new TreeMap<>();
    for (TopologyPoint point : request.getSeenList()) {
      // A request may name thousands of clusters that do not exist.
      boolean hasRoom = seen.size() < UNKNOWN_CLUSTERS || find(point.getCluster()).isPresent();
      if (hasRoom && Names.isName(point.getCluster()) && point.getEpoch() >= 0) {
        seen.put(
            new ClusterId(point.getCluster()),
            new ClusterTopology.Point(new Epoch(point.getEpoch()), point.getRevision()));
      }
    }
    return TopologySubscriber.of(
        request.getCluster().isEmpty()
            ? Optional.empty()
            : Optional.of(new ClusterId(request.getCluster())),
        seen);
  }

  /** One subscriber's stream. Only the pushing thread uses it, except to remove it when it ends. */
  private final class Subscriber {
    private final ServerCallStreamObserver<WatchTopologyResponse> stream;
    private final AtomicBoolean resumeDue = new AtomicBoolean();
    private TopologySubscriber feed;

    Subscriber(ServerCallStreamObserver<WatchTopologyResponse> stream, TopologySubscriber feed) {
      this.stream = stream;
      this.feed = feed;
      stream.setOnReadyThreshold(UNSENT_BYTES);
      stream.setOnCancelHandler(() -> subscribers.remove(this));
      stream.setOnReadyHandler(() -> {
        if (resumeDue.compareAndSet(false, true)) {
          pusher.execute(this::resume);
        }
      });
    }

    /**
     * Disconnects the subscriber if it was sent this cluster. It then looks for another manager.
     */
    void end(ClusterId cluster) {
      if (feed.sent().containsKey(cluster) && subscribers.remove(this)) {
        stream.onError(unknown(cluster.name()));
      }
    }

    private void resume() {
      resumeDue.set(false);
      send(List.of(this), false);
    }

    boolean reads() {
      return subscribers.contains(this) && stream.isReady();
    }

    void take(Update update) {
      update.messages().forEach(stream::onNext);
      feed = update.after();
    }
  }
}
