package dev.primacy.manager;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnknownFieldSet;
import dev.primacy.api.v1.TopologyHeartbeat;
import dev.primacy.api.v1.WatchTopologyResponse;
import dev.primacy.core.cluster.ClusterId;
import dev.primacy.core.cluster.ClusterTopology;
import dev.primacy.core.control.PublishedTopologies;
import dev.primacy.core.control.TopologySubscriber;
import dev.primacy.core.control.TopologySubscriber.UpdatePart;
import dev.primacy.wire.TopologyMapper;
import io.grpc.Status;
import io.grpc.stub.ServerCallStreamObserver;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends the topology to the subscribers whose connections one thread serves. It works on that
 * thread, because handing each message to another thread is much slower.
 *
 * <p>A round gives each subscriber the newest state. A round with thousands of subscribers takes
 * long enough to slow down a failover. So the sender rests after each round of changes, unless a
 * change is urgent. With few subscribers, rounds and rests take almost no time.
 */
final class TopologySender {

  private static final Logger LOG = LoggerFactory.getLogger(TopologySender.class);

  private static final long LONGEST_REST_NANOS = Duration.ofMillis(500).toNanos();
  // The holder of a virtual IP address expects a message every 1.5 s.
  private static final long HEARTBEAT_REST_NANOS = Duration.ofMillis(250).toNanos();
  private static final int REST_PER_WORK = 3;
  // Agents share the thread. Their messages wait for at most so many subscribers, or this long.
  static final int BATCH = 50;
  private static final long BATCH_NANOS = Duration.ofMillis(5).toNanos();
  private static final int MOST_CACHED_PARTS = 2000; // a few MiB

  private final ScheduledExecutorService thread;
  private final Supplier<PublishedTopologies> topologies;
  private final LongSupplier nanoTime;

  private final AtomicLong changes = new AtomicLong();
  private final AtomicBoolean isUrgent = new AtomicBoolean();
  // While the thread is busy, any number of changes queues only one task.
  private final AtomicBoolean isWoken = new AtomicBoolean();
  private final AtomicReference<@Nullable Heartbeat> heartbeatDue = new AtomicReference<>();

  // Only the thread uses these. The order of arrival is also the order in memory, which is faster.
  private final Set<Subscriber> subscribers = new LinkedHashSet<>();
  // New subscribers, and subscribers that read again. They do not wait for a round.
  private Set<Subscriber> waitingToCatchUp = new LinkedHashSet<>();
  private boolean isCatchingUp;
  private PartCache parts = new PartCache(PublishedTopologies.NONE);
  private boolean isInRound;
  private long changesSent;
  private long restsUntil;
  private @Nullable Future<?> timer;

  /** A heartbeat that waits for a round. Its message is made when it is sent. */
  private record Heartbeat(Supplier<TopologyHeartbeat> message, long latestNanos) {}

  /**
   * @param topologies the newest states, which another thread changes
   */
  TopologySender(
      ScheduledExecutorService thread,
      Supplier<PublishedTopologies> topologies,
      LongSupplier nanoTime) {
    this.thread = thread;
    this.topologies = topologies;
    this.nanoTime = nanoTime;
    restsUntil = nanoTime.getAsLong();
  }

  /**
   * Takes a new subscriber. Only the thread that handles its call may call this.
   *
   * @param onLeaving runs once, when the subscriber is gone
   */
  void add(
      ServerCallStreamObserver<WatchTopologyResponse> call,
      Optional<DataFrameWriter> frames,
      TopologySubscriber feed,
      Supplier<TopologyHeartbeat> heartbeat,
      Runnable onLeaving) {
    Subscriber subscriber = new Subscriber(call, frames, feed, onLeaving);
    thread.execute(() -> {
      subscribers.add(subscriber);
      subscriber.unsentHeartbeat = heartbeat;
      waitingToCatchUp.add(subscriber);
      catchUp();
    });
  }

  /** Notes that a topology has changed. Any thread may call this, and none waits. */
  void changed(boolean urgent) {
    changes.incrementAndGet();
    if (urgent) {
      isUrgent.set(true);
    }
    wake();
  }

  /** Adds a heartbeat to a round soon. Any thread may call this, and none waits. */
  void beat(Supplier<TopologyHeartbeat> message) {
    heartbeatDue.compareAndSet(
        null, new Heartbeat(message, nanoTime.getAsLong() + HEARTBEAT_REST_NANOS));
    wake();
  }

  private void wake() {
    if (isWoken.compareAndSet(false, true)) {
      thread.execute(() -> {
        isWoken.set(false); // cleared first, so that any later change queues another task
        plan();
      });
    }
  }

  /** Disconnects the subscribers that want this cluster. Any thread may call this. */
  void disconnect(ClusterId cluster, RuntimeException why) {
    thread.execute(() -> {
      for (Subscriber subscriber : List.copyOf(subscribers)) {
        if (subscriber.feed.wants(cluster)) {
          subscriber.disconnect(why);
        }
      }
    });
  }

  /** Begins a round if one is due, or sets the timer for the end of the rest. */
  private void plan() {
    if (isInRound) {
      return;
    }
    if (timer != null) {
      timer.cancel(false);
    }
    boolean urgent = isUrgent.getAndSet(false);
    boolean hasChanged = changesSent != changes.get();
    long now = nanoTime.getAsLong();
    Heartbeat heartbeat = heartbeatDue.get();
    long rest = restsUntil - now;
    if (heartbeat != null) {
      rest = Math.min(rest, heartbeat.latestNanos() - now);
    }
    if (!hasChanged && heartbeat == null) {
      return;
    }
    if (rest > 0 && !(urgent && hasChanged)) {
      timer = thread.schedule(this::plan, rest, TimeUnit.NANOSECONDS);
      return;
    }
    // A heartbeat that waits goes along, because a round of its own would cost as much again.
    Optional<Supplier<TopologyHeartbeat>> message =
        Optional.ofNullable(heartbeatDue.getAndSet(null)).map(Heartbeat::message);
    changesSent = changes.get();
    isInRound = true;
    sendInBatches(List.copyOf(subscribers).iterator(), message, () -> endRound(now, hasChanged));
  }

  private void endRound(long begun, boolean withChanges) {
    long now = nanoTime.getAsLong();
    long rest = withChanges ? Math.min(REST_PER_WORK * (now - begun), LONGEST_REST_NANOS) : 0;
    restsUntil = now + Math.max(rest, restsUntil - now);
    isInRound = false;
    plan();
  }

  /** Thousands of subscribers may connect or read again at once, so they need batches too. */
  private void catchUp() {
    if (isCatchingUp || waitingToCatchUp.isEmpty()) {
      return;
    }
    isCatchingUp = true;
    Iterator<Subscriber> waiting = waitingToCatchUp.iterator();
    waitingToCatchUp = new LinkedHashSet<>();
    sendInBatches(waiting, Optional.empty(), () -> afterSocketReads(this::endCatchingUp));
  }

  private void endCatchingUp() {
    isCatchingUp = false;
    catchUp();
  }

  private void sendInBatches(
      Iterator<Subscriber> waiting,
      Optional<Supplier<TopologyHeartbeat>> heartbeat,
      Runnable atEnd) {
    PublishedTopologies newest = topologies.get();
    if (parts.published.version() != newest.version() || parts.isFull()) {
      parts = new PartCache(newest);
    }
    long batchEnds = nanoTime.getAsLong() + BATCH_NANOS;
    for (int i = 0; i < BATCH && waiting.hasNext(); i++) {
      waiting.next().update(heartbeat);
      if (nanoTime.getAsLong() - batchEnds > 0) {
        break;
      }
    }
    if (waiting.hasNext()) {
      afterSocketReads(() -> sendInBatches(waiting, heartbeat, atEnd));
    } else {
      atEnd.run();
    }
  }

  /** Netty reads its sockets before a scheduled task, but not before an executed one. */
  private void afterSocketReads(Runnable task) {
    var _ = thread.schedule(task, 0, TimeUnit.NANOSECONDS);
  }

  /** The encoded parts of one version. Subscribers at the same position share them. */
  private static final class PartCache {
    private final PublishedTopologies published;
    private final Map<TopologySubscriber, EncodedPart> ofEqual = new HashMap<>();
    // Comparing two states is slow, but most subscribers also share the same object.
    private final IdentityHashMap<TopologySubscriber, EncodedPart> ofSame = new IdentityHashMap<>();

    PartCache(PublishedTopologies published) {
      this.published = published;
    }

    boolean isFull() {
      return ofSame.size() > MOST_CACHED_PARTS;
    }

    EncodedPart next(TopologySubscriber feed) {
      EncodedPart part = ofSame.get(feed);
      if (part == null) {
        part = ofEqual.computeIfAbsent(feed, _ -> new EncodedPart(feed.next(published)));
        ofSame.put(feed, part);
      }
      return part;
    }
  }

  /** The messages of one part of an update. */
  private static final class EncodedPart {
    private final UpdatePart content;
    private final SubscriberStream.Messages topologies;
    private @Nullable Supplier<TopologyHeartbeat> lastHeartbeat;
    private SubscriberStream.Messages withLastHeartbeat;

    EncodedPart(UpdatePart content) {
      this.content = content;
      List<WatchTopologyResponse> messages = new ArrayList<>();
      for (ClusterTopology topology : content.topologies()) {
        messages.add(
            encoded(
                WatchTopologyResponse.TOPOLOGY_FIELD_NUMBER,
                TopologyMapper.of(topology).toByteString()));
      }
      topologies = new SubscriberStream.Messages(messages);
      withLastHeartbeat = topologies;
    }

    SubscriberStream.Messages followedBy(Supplier<TopologyHeartbeat> heartbeat) {
      if (!heartbeat.equals(lastHeartbeat)) {
        withLastHeartbeat =
            topologies.followedBy(
                encoded(
                    WatchTopologyResponse.HEARTBEAT_FIELD_NUMBER, heartbeat.get().toByteString()));
        lastHeartbeat = heartbeat;
      }
      return withLastHeartbeat;
    }
  }

  /** Returns a message with one field, which need not be encoded again for each subscriber. */
  private static WatchTopologyResponse encoded(int field, ByteString value) {
    return WatchTopologyResponse.newBuilder()
        .setUnknownFields(
            UnknownFieldSet.newBuilder()
                .addField(
                    field, UnknownFieldSet.Field.newBuilder().addLengthDelimited(value).build())
                .build())
        .build();
  }

  /** One subscriber's stream. */
  private final class Subscriber {
    private final SubscriberStream stream;
    private final Runnable onLeaving;
    private final AtomicBoolean resumeDue = new AtomicBoolean();
    private TopologySubscriber feed;
    private @Nullable Supplier<TopologyHeartbeat> unsentHeartbeat;
    private boolean hasLeft;
    private boolean wasSkipped;

    Subscriber(
        ServerCallStreamObserver<WatchTopologyResponse> call,
        Optional<DataFrameWriter> frames,
        TopologySubscriber feed,
        Runnable onLeaving) {
      this.stream = new SubscriberStream(call, frames);
      this.feed = feed;
      this.onLeaving = onLeaving;
      call.setOnCancelHandler(() -> thread.execute(this::leave));
      call.setOnReadyHandler(() -> {
        if (resumeDue.compareAndSet(false, true)) {
          thread.execute(this::resume);
        }
      });
    }

    /**
     * Sends what is due, as long as the subscriber reads. When it reads again, it gets the rest.
     */
    private void update(Optional<Supplier<TopologyHeartbeat>> heartbeat) {
      if (heartbeat.isPresent()) {
        unsentHeartbeat = heartbeat.get();
      }
      try {
        while (!hasLeft && (unsentHeartbeat != null || !feed.isUpToDate(parts.published))) {
          wasSkipped = !stream.isReady();
          if (wasSkipped) {
            return;
          }
          send(parts.next(feed));
        }
      } catch (RuntimeException | OutOfMemoryError e) {
        // The others must still get theirs. The JVM does not exit if only Netty's memory is full.
        LOG.error(
            "a subscriber could not be sent the topology, and is disconnected so that it asks"
                + " another manager; no data is lost; if this repeats, restart this manager",
            e);
        disconnect(
            Status.UNAVAILABLE
                .withDescription("the manager could not send the topology; use another manager")
                .asRuntimeException());
      }
    }

    /** A heartbeat tells the subscriber that it is up to date, so it waits until that is true. */
    private void send(EncodedPart part) {
      if (unsentHeartbeat != null && part.content.after().isUpToDate(parts.published)) {
        stream.send(part.followedBy(unsentHeartbeat));
        unsentHeartbeat = null;
      } else {
        stream.send(part.topologies);
      }
      feed = part.content.after();
    }

    private void resume() {
      resumeDue.set(false);
      if (wasSkipped) {
        waitingToCatchUp.add(this);
        catchUp();
      }
    }

    private void disconnect(RuntimeException why) {
      leave();
      stream.fail(why);
    }

    private void leave() {
      hasLeft = true;
      waitingToCatchUp.remove(this);
      if (subscribers.remove(this)) {
        onLeaving.run();
      }
    }
  }
}
