package dev.primacy.client;

import dev.primacy.api.ConnectionSecurity;
import dev.primacy.api.v1.TopologyHeartbeat;
import dev.primacy.api.v1.TopologyPoint;
import dev.primacy.api.v1.WatchTopologyRequest;
import dev.primacy.api.v1.WatchTopologyResponse;
import dev.primacy.tls.TlsFiles;
import io.grpc.ChannelCredentials;
import java.math.BigInteger;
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
  private final Optional<TlsFiles> tls;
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
  private Optional<BigInteger> presentedSerial = Optional.empty();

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
      Optional<TlsFiles> tls,
      TopologyCache cache,
      ManagerRotation rotation,
      ScheduledExecutorService thread,
      List<String> inUse) {
    this.inUse = inUse;
    this.cluster = cluster;
    this.silenceNanos = silence.toNanos();
    this.tls = tls;
    this.credentials = ConnectionSecurity.createChannelCredentials(tls);
    this.cache = cache;
    this.rotation = rotation;
    this.thread = thread;
  }

  void start() {
    thread.execute(closeOnException(this::connectToNext));
    long period = Math.max(1, silenceNanos / 4);
    var unused =
        thread.scheduleWithFixedDelay(
            closeOnException(this::check), period, period, TimeUnit.NANOSECONDS);
  }

  /** Ends the subscription for good. Only the follower's thread may call this. */
  void stop() {
    if (stream != null) {
      stream.close();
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
    presentedSerial = tls.map(TlsFiles::readSerialNumber);
    String next = rotation.next();
    if (inUse.contains(next)) {
      next = rotation.next();
    }
    inUse.add(next);
    received.clear();
    stream =
        TopologySubscription.open(
            next,
            credentials,
            request.build(),
            this,
            task -> thread.execute(closeOnException(task)));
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
        forwardUpdate(from, topology);
        if (managerIsCurrent) {
          confirmCurrent(from);
        }
      }
      case HEARTBEAT -> {
        managerIsCurrent = isCurrent(response.getHeartbeat());
        if (managerIsCurrent) {
          received.values().forEach(topology -> forwardUpdate(from, topology));
          rotation.updateManagers(response.getHeartbeat().getManagersList());
          confirmCurrent(from);
        } else {
          manager = Optional.empty();
        }
      }
      case EVENT_NOT_SET -> {} // an event of a newer version: the manager is alive
    }
  }

  @Override
  public void onEnded(TopologySubscription which, String why) {
    if (which == stream) {
      leaveManager(which, why);
    }
  }

  /** Each manager observes the standbys by itself. Only the oldest subscription's view counts. */
  private void forwardUpdate(TopologySubscription from, Topology update) {
    boolean isNewer =
        cache
            .find(update.cluster())
            .map(known -> known.topology().isOlderThan(update))
            .orElse(true);
    if (isNewer || inUse.get(0).equals(from.manager())) {
      cache.update(update);
    }
  }

  private boolean isCurrent(TopologyHeartbeat heartbeat) {
    return heartbeat.getHasLeader() && heartbeat.getRevision() >= cache.highestRevision();
  }

  private void confirmCurrent(TopologySubscription by) {
    confirmedAtNanos = heardAtNanos;
    manager = Optional.of(by.manager());
    rotation.resetBackoff();
    cache.confirmCurrent();
  }

  private void check() {
    TopologySubscription present = stream;
    if (present == null) {
      return;
    }
    long now = System.nanoTime();
    if (now - heardAtNanos > silenceNanos) {
      leaveManager(present, "silent");
    } else if (now - confirmedAtNanos > 2 * silenceNanos && rotation.hasOthers()) {
      leaveManager(present, "without a leader, or behind");
    } else if (!presentedSerial.equals(tls.map(TlsFiles::readSerialNumber))) {
      leaveManager(present, "left in order to present a renewed certificate");
    }
  }

  private void leaveManager(TopologySubscription present, String why) {
    trouble = Optional.of(present.manager() + ": " + why);
    manager = Optional.empty();
    stream = null;
    present.close();
    inUse.remove(present.manager());
    var unused =
        thread.schedule(
            closeOnException(this::connectToNext),
            rotation.computeNextBackoff().toMillis(),
            TimeUnit.MILLISECONDS);
  }

  /**
   * Closes the client after an unexpected exception, so that it does not silently stop following.
   */
  private Runnable closeOnException(Runnable task) {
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
