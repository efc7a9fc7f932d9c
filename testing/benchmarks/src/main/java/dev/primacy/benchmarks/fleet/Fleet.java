package dev.primacy.benchmarks.fleet;

import dev.primacy.api.PriorityCaller;
import dev.primacy.certificates.PrivateCa;
import dev.primacy.core.id.Address;
import dev.primacy.core.id.ClusterId;
import dev.primacy.core.id.NodeId;
import dev.primacy.localcluster.LocalClusterLayout;
import dev.primacy.simulation.engine.EventScheduler;
import dev.primacy.tls.CertificateHolder;
import dev.primacy.tls.CertificateRole;
import dev.primacy.tls.TlsFiles;
import io.grpc.ChannelCredentials;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;

/**
 * Many simulated clusters that real managers control. One thread runs all their servers and agents,
 * with the simulator's clock tied to the real one.
 */
public final class Fleet implements AutoCloseable {

  private static final Duration TICK = Duration.ofMillis(2);
  // Time beyond this is lost. A real agent does not make up for missed reports either.
  private static final long LONGEST_STEP_MICROS = 50_000;

  private final LocalClusterLayout plan;
  private final EventScheduler clock = new EventScheduler();
  private final Queue<Runnable> inbox = new ConcurrentLinkedQueue<>();
  private final List<FleetCluster> clusters = new ArrayList<>();
  private final AtomicLong lostMicros = new AtomicLong();
  private final Thread thread = Thread.ofPlatform().name("fleet").daemon().unstarted(this::run);
  private volatile boolean isRunning = true;

  /**
   * @param plan names the managers, and the CA if they use TLS
   */
  public Fleet(LocalClusterLayout plan) {
    this.plan = plan;
    thread.start();
  }

  /** Starts the three agents of a cluster that the managers know. */
  public void add(ClusterId id) throws IOException {
    FleetCluster cluster = new FleetCluster(this, id, clusters.size());
    clusters.add(cluster);
    post(cluster::start);
  }

  public int size() {
    return clusters.size();
  }

  /** Freezes the primary's host in so many clusters, at the same moment. */
  public void stallPrimaries(int count) {
    List<FleetCluster> struck = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      struck.add(clusters.get(i * clusters.size() / count));
    }
    struck.forEach(FleetCluster::expectFailover);
    post(() -> struck.forEach(FleetCluster::stallPrimary));
  }

  /** Returns in how many of those clusters no other node has acknowledged a commit yet. */
  public long withoutPrimary() {
    return clusters.stream().filter(FleetCluster::awaitsPrimary).count();
  }

  public void endStalls() {
    clusters.forEach(cluster -> post(cluster::endStall));
  }

  /** Returns how many epochs the agents have heard of that no stall has called for. */
  public long needlessFailovers() {
    return clusters.stream().mapToLong(FleetCluster::needlessFailovers).sum();
  }

  /** Returns how much time the simulation has lost so far, because its thread was too slow. */
  public Duration lostTime() {
    if (!thread.isAlive()) {
      throw new IllegalStateException("the thread of the simulated clusters has ended");
    }
    return Duration.ofNanos(lostMicros.get() * 1000);
  }

  /** Runs {@code task} on the thread that owns all servers and agents. */
  void post(Runnable task) {
    inbox.add(task);
  }

  EventScheduler clock() {
    return clock;
  }

  List<Address> managers() {
    return plan.managerAddresses();
  }

  ChannelCredentials credentials(ClusterId cluster, NodeId node) throws IOException {
    if (!plan.hasTls()) {
      return PriorityCaller.createChannelCredentials(Optional.empty());
    }
    CertificateHolder agent = new CertificateHolder(CertificateRole.AGENT, cluster + "/" + node);
    Path file = PrivateCa.open(plan.tlsDirectory()).issue(agent, List.of("localhost"), 1);
    return PriorityCaller.createChannelCredentials(Optional.of(TlsFiles.open(file, _ -> {})));
  }

  private void run() {
    long began = System.nanoTime();
    while (isRunning) {
      for (Runnable task = inbox.poll(); task != null; task = inbox.poll()) {
        clock.after(0, task);
      }
      long behind = (System.nanoTime() - began) / 1000 - lostMicros.get() - clock.micros();
      lostMicros.addAndGet(Math.max(0, behind - LONGEST_STEP_MICROS));
      clock.runUntil(clock.micros() + Math.min(behind, LONGEST_STEP_MICROS));
      if (behind < LONGEST_STEP_MICROS) {
        LockSupport.parkNanos(TICK.toNanos());
      }
    }
  }

  @Override
  public void close() {
    isRunning = false;
    clusters.forEach(FleetCluster::close);
  }
}
