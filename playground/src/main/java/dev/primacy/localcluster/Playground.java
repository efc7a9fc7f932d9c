package dev.primacy.localcluster;

import dev.primacy.core.id.Address;
import dev.primacy.operatorclient.CommandFailure;
import dev.primacy.operatorclient.Exit;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Supplier;

/** Starts and stops a playground: the local cluster, its discovery file and the test writer. */
public final class Playground {

  private static final Duration READY_TIMEOUT = Duration.ofMinutes(3);
  private static final Duration WRITE_INTERVAL = Duration.ofMillis(20);

  private final PlaygroundDiscoveryDirectory markers;
  private final boolean isKept;
  private final AtomicBoolean isStopping = new AtomicBoolean();
  private final Ports.Reservations pagePort = new Ports.Reservations(); // guarded by this
  // Guarded by this. So a stop finds the cluster either completely prepared or not begun yet.
  private Optional<LocalCluster> prepared = Optional.empty();
  private volatile Optional<Thread> preparing = Optional.empty();
  private volatile Optional<Path> marker = Optional.empty();
  private volatile Optional<WriterHistory> writer = Optional.empty();
  private volatile boolean hasFailed;

  /**
   * Describes a playground without starting it.
   *
   * @param markers where other commands look for it
   * @param isKept whether its files stay when it is stopped
   */
  public Playground(PlaygroundDiscoveryDirectory markers, boolean isKept) {
    this.markers = markers;
    this.isKept = isKept;
  }

  /** Writes all files that the processes need, unless the playground is already being stopped. */
  public synchronized LocalCluster prepare(
      Supplier<LocalClusterLayout.Spec> spec, CertificateIssuer issuer) {
    preparing = Optional.of(Thread.currentThread());
    try {
      if (isStopping()) {
        throw new CommandFailure(Exit.FAILED, "stopped before anything was started");
      }
      LocalCluster cluster = LocalCluster.prepare(spec.get(), issuer);
      prepared = Optional.of(cluster);
      return cluster;
    } finally {
      preparing = Optional.empty();
    }
  }

  /** Chooses the address of the status page. No other local cluster takes it until the stop. */
  public synchronized Address reservePageAddress() {
    return Ports.ofThisHost(pagePort).allocate(LocalClusterLayout.STATUS_PAGE);
  }

  /** Whether {@link #stop} was called. */
  public boolean isStopping() {
    return isStopping.get();
  }

  /** Starts all processes, and returns when all standbys stream and the test writer writes. */
  public WriterHistory start(LocalCluster cluster, Consumer<String> progress) {
    try {
      return startAll(cluster, progress);
    } catch (CommandFailure e) {
      hasFailed = !isStopping();
      throw e;
    }
  }

  private WriterHistory startAll(LocalCluster cluster, Consumer<String> progress) {
    writeDiscoveryFile(cluster);
    cluster.startManagers(progress);
    writeDiscoveryFile(cluster);
    cluster.startNodes(Map.of(), progress);
    writeDiscoveryFile(cluster);
    awaitNodes(cluster, progress);
    cluster.createApplicationDatabase();
    try {
      WriterHistory history = new WriterHistory(cluster.connectionString(), WRITE_INTERVAL);
      writer = Optional.of(history);
      return history;
    } catch (SQLException e) {
      throw new CommandFailure(
          Exit.FAILED, "the writer cannot reach the primary: " + e.getMessage());
    }
  }

  /** The states on the way look like faults, so they are shown only if the start fails. */
  private void awaitNodes(LocalCluster cluster, Consumer<String> progress) {
    List<String> states = new ArrayList<>();
    try {
      cluster.awaitSteady(READY_TIMEOUT, states::add);
    } catch (CommandFailure e) {
      if (!isStopping()) {
        states.forEach(progress);
      }
      throw e;
    }
  }

  /** Restarts processes that have ended, as systemd would do, and returns their names. */
  public List<String> restartEnded(LocalCluster cluster) {
    List<String> restarted = cluster.processes().restartEnded();
    if (!restarted.isEmpty()) {
      writeDiscoveryFile(cluster);
    }
    return restarted;
  }

  /** Writes the discovery file for other commands and for the next playground. */
  private synchronized void writeDiscoveryFile(LocalCluster cluster) {
    if (isStopping()) {
      return; // the file was already removed
    }
    LocalClusterLayout plan = cluster.plan();
    try {
      marker =
          Optional.of(
              markers.write(
                  new PlaygroundDiscoveryFile(
                      PlaygroundDiscoveryFile.Running.of(ProcessHandle.current()),
                      plan.directory(),
                      plan.managerAddresses(),
                      plan.binDir(),
                      cluster.processes().all().stream()
                          .flatMap(child -> child.findProcess().stream())
                          .map(PlaygroundDiscoveryFile.Running::of)
                          .toList(),
                      plan.nodes().stream().map(LocalClusterLayout.PlannedNode::dataDir).toList(),
                      isKept)));
    } catch (IOException e) {
      throw new CommandFailure(
          Exit.FAILED,
          "cannot write the file by which other commands find the playground: " + e.getMessage());
    }
  }

  /** Stops all processes and removes all files. Further calls do nothing. */
  public void stop(Consumer<String> progress) {
    if (!isStopping.compareAndSet(false, true)) {
      return;
    }
    preparing.ifPresent(Thread::interrupt);
    synchronized (this) {
      prepared.ifPresent(cluster -> stop(cluster, progress));
      pagePort.close();
    }
  }

  private void stop(LocalCluster cluster, Consumer<String> progress) {
    progress.accept("stopping");
    writer.ifPresent(WriterHistory::close);
    cluster.close();
    boolean isWanted = isKept || hasFailed; // after a failure, the logs show the reason
    try {
      if (!isWanted) {
        cluster.removeFiles();
      }
      if (marker.isPresent()) {
        Files.deleteIfExists(marker.get());
      }
      progress.accept(
          isWanted
              ? "stopped; data and logs are in " + cluster.plan().directory()
              : "stopped; nothing is left");
    } catch (IOException | CommandFailure e) {
      progress.accept("stopped, but some files could not be removed: " + e.getMessage());
    }
  }
}
