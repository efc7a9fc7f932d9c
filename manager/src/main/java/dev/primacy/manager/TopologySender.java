package dev.primacy.manager;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnknownFieldSet;
import dev.primacy.api.v1.TopologyHeartbeat;
import dev.primacy.api.v1.WatchTopologyResponse;
import dev.primacy.core.cluster.ClusterId;
import dev.primacy.core.cluster.ClusterTopology;
import dev.primacy.core.control.TopologySubscriber;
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
import java.util.SortedMap;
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

  private final ScheduledExecutorService thread;
  private final SortedMap<ClusterId, ClusterTopology> topologies;
  private final LongSupplier nanoTime;

  private final AtomicLong changes = new AtomicLong();
  private final AtomicBoolean isUrgent = new AtomicBoolean();
  // While the thread is busy, any number of changes queues only one task.
  private final AtomicBoolean isWoken = new AtomicBoolean();
  private final AtomicReference<@Nullable Heartbeat> heartbeatDue = new AtomicReference<>();

  // Only the thread uses these. The order of arrival is also the order in memory, which is faster.
  private final Set<Subscriber> subscribers = new LinkedHashSet<>();
  private boolean isInRound;
  private long changesSent;
  private long restsUntil;
  private @Nullable Future<?> timer;

  /** A heartbeat that waits for a round. Its message is made when it is sent. */
  private record Heartbeat(Supplier<TopologyHeartbeat> message, long latestNanos) {}

  /** What a subscriber is sent, and its state afterwards. */
  private record Update(SubscriberStream.Messages messages, TopologySubscriber after) {}

  /**
   * @param topologies the newest states, which another thread changes
   */
  TopologySender(
      ScheduledExecutorService thread,
      SortedMap<ClusterId, ClusterTopology> topologies,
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
      new Updates(Optional.of(heartbeat)).sendTo(subscriber);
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

  /** Disconnects the subscribers that were sent this cluster. Any thread may call this. */
  void disconnect(ClusterId cluster, RuntimeException why) {
    changed(false); // so that a running round does not send the cluster any more
    thread.execute(() -> {
      for (Subscriber subscriber : List.copyOf(subscribers)) {
        if (subscriber.feed.sent().containsKey(cluster)) {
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
    new Round(Optional.ofNullable(heartbeatDue.getAndSet(null)).map(Heartbeat::message), hasChanged)
        .run();
  }

  /** One pass over all subscribers, a batch at a time. */
  private final class Round implements Runnable {
    private final Iterator<Subscriber> waiting = List.copyOf(subscribers).iterator();
    private final long begun = nanoTime.getAsLong();
    private final Optional<Supplier<TopologyHeartbeat>> heartbeat;
    private final boolean withChanges;
    private long changesSeen = changes.get();
    private Updates updates;

    Round(Optional<Supplier<TopologyHeartbeat>> heartbeat, boolean withChanges) {
      this.heartbeat = heartbeat;
      this.withChanges = withChanges;
      updates = new Updates(heartbeat);
      changesSent = changesSeen;
      isInRound = true;
    }

    @Override
    public void run() {
      if (changesSeen != changes.get()) { // the rest gets the newest state
        changesSeen = changes.get();
        updates = new Updates(heartbeat);
      }
      long batchEnds = nanoTime.getAsLong() + BATCH_NANOS;
      for (int i = 0; i < BATCH && waiting.hasNext(); i++) {
        updates.sendTo(waiting.next());
        if (nanoTime.getAsLong() - batchEnds > 0) {
          break;
        }
      }
      if (waiting.hasNext()) {
        // Netty reads its sockets before a scheduled task, but not before an executed one.
        var _ = thread.schedule(this, 0, TimeUnit.NANOSECONDS);
      } else {
        end();
      }
    }

    private void end() {
      long now = nanoTime.getAsLong();
      long rest = withChanges ? Math.min(REST_PER_WORK * (now - begun), LONGEST_REST_NANOS) : 0;
      restsUntil = now + Math.max(rest, restsUntil - now);
      isInRound = false;
      plan();
    }
  }

  /** The messages that are due now. Most subscribers are in the same state, and share them. */
  private final class Updates {
    private final Optional<Supplier<TopologyHeartbeat>> heartbeat;
    private final Map<TopologySubscriber, Update> ofEqual = new HashMap<>();
    // Comparing two states takes longer than sending, but most also share the same object.
    private final IdentityHashMap<TopologySubscriber, Update> ofSame = new IdentityHashMap<>();

    /**
     * @param heartbeat follows the topologies; only with it, a changed lag is sent
     */
    Updates(Optional<Supplier<TopologyHeartbeat>> heartbeat) {
      this.heartbeat = heartbeat;
    }

    /** A subscriber that does not read gets nothing. When it reads again, it gets the newest. */
    void sendTo(Subscriber subscriber) {
      subscriber.wasSkipped = subscriber.hasLeft || !subscriber.stream.isReady();
      if (subscriber.wasSkipped) {
        return;
      }
      try {
        Update update =
            ofSame.computeIfAbsent(
                subscriber.feed, feed -> ofEqual.computeIfAbsent(feed, this::update));
        subscriber.stream.send(update.messages());
        subscriber.feed = update.after();
      } catch (RuntimeException | OutOfMemoryError e) {
        // The others must still get theirs. The JVM does not exit if only Netty's memory is full.
        LOG.error(
            "a subscriber could not be sent the topology, and is disconnected so that it asks"
                + " another manager; no data is lost; if this repeats, restart this manager",
            e);
        subscriber.disconnect(
            Status.UNAVAILABLE
                .withDescription("the manager could not send the topology; use another manager")
                .asRuntimeException());
      }
    }

    private Update update(TopologySubscriber feed) {
      List<WatchTopologyResponse> messages = new ArrayList<>();
      TopologySubscriber after = feed;
      for (ClusterTopology topology : feed.next(topologies, heartbeat.isPresent())) {
        messages.add(
            encoded(
                WatchTopologyResponse.TOPOLOGY_FIELD_NUMBER,
                TopologyMapper.of(topology).toByteString()));
        after = after.having(topology);
      }
      if (heartbeat.isPresent()) {
        messages.add(
            encoded(
                WatchTopologyResponse.HEARTBEAT_FIELD_NUMBER,
                heartbeat.get().get().toByteString()));
      }
      return new Update(new SubscriberStream.Messages(messages), after);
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

    private void resume() {
      resumeDue.set(false);
      if (wasSkipped) {
        new Updates(Optional.empty()).sendTo(this);
      }
    }

    private void disconnect(RuntimeException why) {
      leave();
      stream.fail(why);
    }

    private void leave() {
      hasLeft = true;
      if (subscribers.remove(this)) {
        onLeaving.run();
      }
    }
  }
}
