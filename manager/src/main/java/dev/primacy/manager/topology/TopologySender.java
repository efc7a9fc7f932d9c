package dev.primacy.manager.topology;

import dev.primacy.api.v1.TopologyHeartbeat;
import dev.primacy.api.v1.WatchTopologyResponse;
import dev.primacy.core.id.ClusterId;
import dev.primacy.core.topology.ClusterTopology;
import dev.primacy.core.topology.PublishedTopologies;
import dev.primacy.core.topology.TopologySubscriber;
import dev.primacy.core.topology.TopologySubscriber.UpdatePart;
import dev.primacy.wire.TopologyMapper;
import io.grpc.Status;
import io.grpc.stub.ServerCallStreamObserver;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends the topology to all subscribers in turn, on a thread of its own. No method waits.
 *
 * <p>The thread's queue holds subscribers, each at most once, and no messages. In its turn, a
 * subscriber gets the newest state, if gRPC says that it is ready. So a slow subscriber skips
 * states, and needs little memory.
 */
final class TopologySender implements AutoCloseable {

  private static final Logger LOGGER = LoggerFactory.getLogger(TopologySender.class);

  /** Agents share the network threads. Their reports wait for at most so many messages. */
  static final int MAX_QUEUED_MESSAGES = 200;

  // A subscriber with more unsent bytes is not ready. gRPC's default is 32 KiB.
  private static final int MAX_UNSENT_BYTES = 1024;

  private final Supplier<PublishedTopologies> topologies;
  private final Runnable awaitNetwork;
  private final Set<Subscriber> subscribers = ConcurrentHashMap.newKeySet();
  private final AtomicBoolean isChangeQueued = new AtomicBoolean();
  private final AtomicInteger unfinishedRounds = new AtomicInteger();
  private final ExecutorService thread =
      new ThreadPoolExecutor(
          1,
          1,
          0,
          TimeUnit.SECONDS,
          new LinkedBlockingQueue<>(),
          Thread.ofPlatform().name("topology-sender").daemon().factory(),
          new ThreadPoolExecutor.DiscardPolicy()); // changes still arrive after close()
  private int queuedMessages;
  private volatile int lateRounds;

  /**
   * @param topologies the newest states, which another thread changes
   * @param awaitNetwork waits until the network threads have caught up
   */
  TopologySender(Supplier<PublishedTopologies> topologies, Runnable awaitNetwork) {
    this.topologies = topologies;
    this.awaitNetwork = awaitNetwork;
  }

  /**
   * Takes a new subscriber. Only the thread that handles its call may call this.
   *
   * @param onLeaving runs once, when the subscriber is gone
   */
  void add(
      ServerCallStreamObserver<WatchTopologyResponse> call,
      TopologySubscriber position,
      TopologyHeartbeat heartbeat,
      Runnable onLeaving) {
    Subscriber subscriber = new Subscriber(call, position, onLeaving);
    call.setOnReadyThreshold(MAX_UNSENT_BYTES);
    call.setOnReadyHandler(subscriber::enqueue);
    call.setOnCancelHandler(subscriber::unsubscribe);
    subscribers.add(subscriber);
    subscriber.queueHeartbeat(heartbeat);
  }

  /** Records that a topology has changed. */
  void onTopologyChanged() {
    executeOnce(isChangeQueued, () -> subscribers.forEach(Subscriber::enqueue));
  }

  /** Sends each subscriber all changes, and then this heartbeat. */
  void sendHeartbeat(TopologyHeartbeat heartbeat) {
    lateRounds = unfinishedRounds.getAndIncrement();
    subscribers.forEach(subscriber -> subscriber.queueHeartbeat(heartbeat));
    thread.execute(unfinishedRounds::decrementAndGet);
  }

  /** Returns how many heartbeats some subscribers still lacked when the last one was due. */
  int countLateRounds() {
    return lateRounds;
  }

  /** Disconnects the subscribers that want this cluster. */
  void disconnect(ClusterId cluster, RuntimeException why) {
    List<Subscriber> present = List.copyOf(subscribers);
    thread.execute(() ->
        present.stream()
            .filter(subscriber -> subscriber.position.isSubscribedTo(cluster))
            .forEach(subscriber -> subscriber.disconnect(why)));
  }

  @Override
  public void close() {
    thread.shutdownNow();
  }

  /** Queues a task, unless it is in the queue already. */
  private void executeOnce(AtomicBoolean isQueued, Runnable task) {
    if (isQueued.compareAndSet(false, true)) {
      thread.execute(() -> {
        isQueued.set(false); // cleared first, so that any later change queues the task again
        task.run();
      });
    }
  }

  private void countMessage() {
    if (++queuedMessages == MAX_QUEUED_MESSAGES) {
      queuedMessages = 0;
      awaitNetwork.run();
    }
  }

  /** One subscriber's call. Only the sender's thread writes to it. */
  private final class Subscriber {
    private final ServerCallStreamObserver<WatchTopologyResponse> call;
    private final Runnable onLeaving;
    private final AtomicBoolean isQueued = new AtomicBoolean();
    private final AtomicReference<@Nullable TopologyHeartbeat> unsentHeartbeat =
        new AtomicReference<>();
    private TopologySubscriber position;
    private long sentRevision;

    Subscriber(
        ServerCallStreamObserver<WatchTopologyResponse> call,
        TopologySubscriber position,
        Runnable onLeaving) {
      this.call = call;
      this.position = position;
      this.onLeaving = onLeaving;
    }

    void queueHeartbeat(TopologyHeartbeat heartbeat) {
      unsentHeartbeat.set(heartbeat);
      enqueue();
    }

    void enqueue() {
      executeOnce(isQueued, this::sendIfReady);
    }

    private void sendIfReady() {
      try {
        if (call.isReady()) {
          sendNextPart();
        }
      } catch (RuntimeException | OutOfMemoryError e) {
        // The JVM does not exit if only Netty's memory is full.
        LOGGER.error(
            "a subscriber could not be sent the topology, and is disconnected so that it asks"
                + " another manager; no data is lost; if this repeats, restart this manager",
            e);
        disconnect(
            Status.UNAVAILABLE
                .withDescription("the manager could not send the topology; use another manager")
                .asRuntimeException());
      }
    }

    private void sendNextPart() {
      // A heartbeat says that all earlier changes were sent. So it is read first, and sent last.
      TopologyHeartbeat heartbeat = unsentHeartbeat.get();
      PublishedTopologies newest = topologies.get();
      UpdatePart part = position.takeNextUpdatePart(newest);
      position = part.after();
      for (ClusterTopology topology : part.topologies()) {
        sentRevision = Math.max(sentRevision, topology.revision());
        send(WatchTopologyResponse.newBuilder().setTopology(TopologyMapper.write(topology)));
      }
      if (!position.isUpToDate(newest)) {
        enqueue();
      } else if (heartbeat != null) {
        unsentHeartbeat.compareAndSet(heartbeat, null);
        // The heartbeat's revision must not be lower than that of a topology already sent.
        // Otherwise the client would think that this manager is behind.
        long revision = Math.max(heartbeat.getRevision(), sentRevision);
        send(
            WatchTopologyResponse.newBuilder()
                .setHeartbeat(heartbeat.toBuilder().setRevision(revision)));
      }
    }

    private void send(WatchTopologyResponse.Builder message) {
      call.onNext(message.build());
      countMessage();
    }

    void disconnect(RuntimeException why) {
      unsubscribe();
      try {
        call.onError(why);
      } catch (IllegalStateException _) {
        // The call has ended already. gRPC ends it by itself if a message finds no memory.
      }
      countMessage();
    }

    void unsubscribe() {
      if (subscribers.remove(this)) {
        onLeaving.run();
      }
    }
  }
}
