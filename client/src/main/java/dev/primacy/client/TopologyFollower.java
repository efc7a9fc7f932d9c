package dev.primacy.client;

import dev.primacy.api.ConnectionSecurity;
import dev.primacy.api.Refusal;
import dev.primacy.api.v1.TopologyHeartbeat;
import dev.primacy.api.v1.TopologyPoint;
import dev.primacy.api.v1.WatchTopologyRequest;
import dev.primacy.api.v1.WatchTopologyResponse;
import dev.primacy.tls.TlsFiles;
import dev.primacy.tls.WarningLimit;
import io.grpc.ChannelCredentials;
import java.io.IOException;
import java.math.BigInteger;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a topology subscription open at one of the managers. It moves to another manager when the
 * current one is silent, gone, without a leader, or behind what is already known. One thread runs
 * everything; others may only call {@link #manager} and {@link #lastFailure}.
 */
final class TopologyFollower implements TopologySubscription.Owner {

  private static final System.Logger LOGGER = System.getLogger(TopologyClient.class.getName());
  private static final int MAX_CAUSES = 20;

  private final Optional<String> cluster;
  private final long silenceNanos;
  private final Optional<TlsFiles> tls;
  private final ChannelCredentials credentials;
  private final TopologyCache cache;
  private final ManagerRotation rotation;
  private final ScheduledExecutorService thread;
  private final List<String> inUse;
  private final Map<String, Topology> received = new HashMap<>();
  private final WarningLimit errors = new WarningLimit(this::logError);

  private String address = "";
  private @Nullable TopologySubscription stream;
  private @Nullable Future<?> nextAttempt;
  private long heardAtNanos;
  private long confirmedAtNanos;
  private boolean managerIsCurrent;
  private Optional<BigInteger> presentedSerial = Optional.empty();

  private volatile Optional<String> manager = Optional.empty();
  private volatile Optional<IOException> lastFailure = Optional.empty();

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
    runOrRetry(this::connectToNext);
  }

  void stop() {
    manager = Optional.empty();
    inUse.remove(address);
    address = "";
    if (nextAttempt != null) {
      nextAttempt.cancel(false);
    }
    TopologySubscription ended = stream;
    stream = null;
    if (ended != null) {
      ended.close();
    }
  }

  /** The manager that currently confirms what the client knows. */
  Optional<String> manager() {
    return manager;
  }

  /** Why the client left the last manager. */
  Optional<IOException> lastFailure() {
    return lastFailure;
  }

  private void connectToNext() {
    address = rotation.next();
    if (inUse.contains(address) && !rotation.mayShare(address)) {
      address = rotation.next();
    }
    inUse.add(address);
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
    received.clear();
    stream =
        TopologySubscription.open(
            address,
            credentials,
            request.build(),
            this,
            task -> thread.execute(() -> runOrRetry(task)));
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
  public void onEnded(TopologySubscription which, String why, @Nullable Throwable cause) {
    if (which != stream) {
      return;
    }
    Optional<Refusal> overload =
        Optional.ofNullable(cause)
            .flatMap(Refusal::fromFailure)
            .filter(refusal -> refusal.reason() == Refusal.Reason.OVERLOADED);
    if (overload.isPresent()) {
      rotation.slowDown();
    }
    leaveManager(overload.map(Refusal::message).orElse(why), cause);
  }

  /**
   * Passes an update to the cache. Each manager observes the standbys by itself, so an update that
   * is not newer is accepted only from the oldest subscription.
   */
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
    return heartbeat.getHasLeader()
        && !heartbeat.getInElection()
        && heartbeat.getRevision() >= cache.highestRevision();
  }

  private void confirmCurrent(TopologySubscription by) {
    confirmedAtNanos = heardAtNanos;
    manager = Optional.of(by.manager());
    rotation.resetBackoff();
    cache.confirmCurrent();
  }

  /** Leaves a manager that has been of no use for too long. */
  void check() {
    if (stream == null) {
      return;
    }
    long now = System.nanoTime();
    if (now - heardAtNanos > silenceNanos) {
      runOrRetry(() -> leaveManager("silent", null));
    } else if (now - confirmedAtNanos > 2 * silenceNanos && rotation.hasOthers()) {
      runOrRetry(() -> leaveManager("without a leader, or behind", null));
    }
  }

  /** Reconnects if the certificate's file has changed since the handshake. */
  void presentRenewedCertificate() {
    if (stream != null && !presentedSerial.equals(tls.map(TlsFiles::readSerialNumber))) {
      runOrRetry(() -> leaveManager("left in order to present a renewed certificate", null));
    }
  }

  private void leaveManager(String why, @Nullable Throwable cause) {
    lastFailure = Optional.of(new IOException(address + ": " + why + describeRoot(cause), cause));
    stop();
    nextAttempt =
        thread.schedule(
            this::start, rotation.computeNextBackoff().toMillis(), TimeUnit.MILLISECONDS);
  }

  /** gRPC's own message is often only "io exception". */
  private static String describeRoot(@Nullable Throwable failure) {
    Throwable root = failure == null ? null : failure.getCause();
    for (int depth = 0; root != null && root.getCause() != null && depth < MAX_CAUSES; depth++) {
      root = root.getCause();
    }
    return root == null ? "" : ": " + root;
  }

  /**
   * The executor would keep an exception in a future that nobody reads. The client tries again,
   * because the cause may pass, such as a lack of memory in the application.
   */
  private void runOrRetry(Runnable task) {
    try {
      task.run();
    } catch (RuntimeException | Error e) {
      leaveManager(e.toString(), e);
      errors.accept("the client has failed, and tries again: " + e);
    }
  }

  private void logError(String message) {
    LOGGER.log(System.Logger.Level.ERROR, message, lastFailure.orElseThrow());
  }
}
