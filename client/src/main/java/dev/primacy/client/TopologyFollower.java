package dev.primacy.client;

import dev.primacy.api.v1.TopologyHeartbeat;
import dev.primacy.api.v1.TopologyPoint;
import dev.primacy.api.v1.WatchTopologyRequest;
import dev.primacy.api.v1.WatchTopologyResponse;
import io.grpc.ChannelCredentials;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a topology subscription open at one of the managers. It moves to another manager when the
 * current one is silent, gone, without a leader, or behind what is already known. One thread runs
 * everything.
 */
final class TopologyFollower implements TopologySubscription.Owner {

  private final Optional<String> cluster;
  private final long silenceNanos;
  private final ChannelCredentials credentials;
  private final TopologyCache cache;
  private final ManagerRotation rotation;
  private final ScheduledExecutorService thread;
  private final List<String> inUse;
  private final Map<String, Topology> received = new HashMap<>();

  private @Nullable TopologySubscription stream;
  private long heardAtNanos;
  private long confirmedAtNanos;
  private boolean managerIsCurrent;

  private volatile Optional<String> manager = Optional.empty();
  private volatile Optional<String> trouble = Optional.empty();

  /**
   * @param silence how long a manager may send nothing before the client leaves it; one that has no
   *     leader or is behind is left after twice that time
   * @param inUse the managers at which the followers of this thread have subscriptions
   */
  TopologyFollower(
      Optional<String> cluster,
      Duration silence,
      ChannelCredentials credentials,
      TopologyCache cache,
      ManagerRotation rotation,
      ScheduledExecutorService thread,
      List<String> inUse) {
    this.inUse = inUse;
    this.cluster = cluster;
    this.silenceNanos = silence.toNanos();
    this.credentials = credentials;
    this.cache = cache;
    this.rotation = rotation;
    this.thread = thread;
  }

  void start() {
    thread.execute(guarded(this::connectToNext));
    long period = Math.max(1, silenceNanos / 4);
    var unused =
        thread.scheduleWithFixedDelay(guarded(this::check), period, period, TimeUnit.NANOSECONDS);
  }

  /** Ends the subscription for good. Only the follower's thread may call this. */
  void stop() {
    if (stream != null) {
      stream.end();
      stream = null;
    }
  }

  /** The manager that currently confirms what the client knows. */
  Optional<String> manager() {
    return manager;
  }

  /** Why the client left the last manager. */
  Optional<String> trouble() {
    return trouble;
  }

  private void connectToNext() {
    WatchTopologyRequest.Builder request = WatchTopologyRequest.newBuilder();
    cluster.ifPresent(request::setCluster);
    cache
        .all()
        .forEach(known ->
            request.addSeen(
                TopologyPoint.newBuilder()
                    .setCluster(known.cluster())
                    .setEpoch(known.epoch())
                    .setRevision(known.revision())));
    heardAtNanos = System.nanoTime();
    confirmedAtNanos = heardAtNanos;
    managerIsCurrent = false;
    String next = rotation.next();
    if (inUse.contains(next)) {
      next = rotation.next();
    }
    inUse.add(next);
    received.clear();
    stream =
        TopologySubscription.open(
            next, credentials, request.build(), this, task -> thread.execute(guarded(task)));
  }

  @Override
  public void onResponse(TopologySubscription from, WatchTopologyResponse response) {
    if (from != stream) {
      return;
    }
    heardAtNanos = System.nanoTime();
    switch (response.getEventCase()) {
      case TOPOLOGY -> {
        Topology topology = TopologyMessageReader.read(response.getTopology());
        received.put(topology.cluster(), topology);
        passOn(from, topology);
        if (managerIsCurrent) {
          confirmCurrent(from);
        }
      }
      case HEARTBEAT -> {
        managerIsCurrent = isCurrent(response.getHeartbeat());
        if (managerIsCurrent) {
          received.values().forEach(topology -> passOn(from, topology));
          rotation.learn(response.getHeartbeat().getManagersList());
          confirmCurrent(from);
        } else {
          manager = Optional.empty();
        }
      }
      case EVENT_NOT_SET -> {} // an event of a newer version: the manager is alive
    }
  }

  @Override
  public void ended(TopologySubscription which, String why) {
    if (which == stream) {
      leave(which, why);
    }
  }

  /** Each manager observes the standbys by itself. Only the oldest subscription's view counts. */
  private void passOn(TopologySubscription from, Topology update) {
    boolean isNewer =
        cache.of(update.cluster()).map(known -> known.topology().isOlderThan(update)).orElse(true);
    if (isNewer || inUse.get(0).equals(from.manager())) {
      cache.learn(update);
    }
  }

  private boolean isCurrent(TopologyHeartbeat heartbeat) {
    return heartbeat.getHasLeader() && heartbeat.getRevision() >= cache.revision();
  }

  private void confirmCurrent(TopologySubscription by) {
    confirmedAtNanos = heardAtNanos;
    manager = Optional.of(by.manager());
    rotation.arrived();
    cache.confirmCurrent();
  }

  private void check() {
    TopologySubscription present = stream;
    if (present == null) {
      return;
    }
    long now = System.nanoTime();
    if (now - heardAtNanos > silenceNanos) {
      leave(present, "silent");
    } else if (now - confirmedAtNanos > 2 * silenceNanos && rotation.hasOthers()) {
      leave(present, "without a leader, or behind");
    }
  }

  private void leave(TopologySubscription present, String why) {
    trouble = Optional.of(present.manager() + ": " + why);
    manager = Optional.empty();
    stream = null;
    present.end();
    inUse.remove(present.manager());
    var unused =
        thread.schedule(
            guarded(this::connectToNext), rotation.pause().toMillis(), TimeUnit.MILLISECONDS);
  }

  /**
   * Closes the client after an unexpected exception, so that it does not silently stop following.
   */
  private Runnable guarded(Runnable task) {
    return () -> {
      try {
        task.run();
      } catch (RuntimeException bug) {
        cache.close("a bug ended the client: " + bug);
        stop();
        throw bug;
      }
    };
  }
}
