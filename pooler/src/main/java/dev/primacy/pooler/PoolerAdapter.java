package dev.primacy.pooler;

import dev.primacy.api.PriorityCaller;
import dev.primacy.api.v1.PoolerInstruction;
import dev.primacy.api.v1.PoolerReport;
import dev.primacy.api.v1.Topology;
import dev.primacy.api.v1.TopologyPrimary;
import dev.primacy.core.id.Address;
import dev.primacy.os.Deadline;
import dev.primacy.os.InstalledProgram;
import dev.primacy.tls.TlsFiles;
import java.io.IOException;
import java.math.BigInteger;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The process beside a pooler. It listens to all managers at once, because one of them may be lost
 * together with the primary. It gives their newest instruction to the {@link Pooler}.
 */
public final class PoolerAdapter implements AutoCloseable {

  private static final Logger LOGGER = LoggerFactory.getLogger(PoolerAdapter.class);
  private static final Duration INTERVAL = Duration.ofSeconds(1);
  private static final Duration MANAGERS_TIMEOUT = Duration.ofSeconds(30);

  private static final Comparator<PoolerInstruction> OLDEST_TOPOLOGY_FIRST =
      Comparator.comparingLong((PoolerInstruction i) -> i.getTopology().getEpoch())
          .thenComparingLong(i -> i.getTopology().getRevision());

  // Only the leader asks for a pause, so its instruction wins over another of the same revision.
  private static final Comparator<PoolerInstruction> OLDEST_FIRST =
      OLDEST_TOPOLOGY_FIRST.thenComparingLong(PoolerInstruction::getPauseFor);

  /**
   * Which cluster an adapter follows, and through which managers.
   *
   * @param name the pooler's name in warnings for operators
   */
  public record Settings(
      String cluster, String name, List<Address> managers, Optional<TlsFiles> tls) {}

  private final Settings settings;
  private final Pooler pooler;
  private final Map<String, AdapterConnection> connections = new TreeMap<>();
  private final AtomicReference<PoolerInstruction> newest =
      new AtomicReference<>(PoolerInstruction.getDefaultInstance());
  private final BlockingQueue<Boolean> changes = new ArrayBlockingQueue<>(1);
  private volatile boolean running = true;
  private String lastProblem = "";
  private Optional<BigInteger> presentedSerial = Optional.empty();

  public PoolerAdapter(Settings settings, Pooler pooler) {
    this.settings = settings;
    this.pooler = pooler;
  }

  /**
   * Follows the cluster until {@link #close}.
   *
   * @param onReady called once, when the pooler may start: its file names the current primary, or
   *     there is none, or no manager has named it in time
   */
  public void run(Runnable onReady) throws InterruptedException {
    Deadline forManagers = Deadline.after(MANAGERS_TIMEOUT);
    boolean isReady = false;
    try {
      send(PoolerReport.newBuilder().setProblem("its pooler adapter is still starting").build());
      // The first manager that answers may be behind the others.
      var _ = changes.poll(INTERVAL.toMillis(), TimeUnit.MILLISECONDS);
      Thread.sleep(INTERVAL);
      while (running) {
        applyNewestInstruction();
        if (!isReady && mayPoolerStart(forManagers)) {
          isReady = true;
          onReady.run();
        }
        var _ = changes.poll(INTERVAL.toMillis(), TimeUnit.MILLISECONDS);
      }
    } finally {
      disconnect();
    }
  }

  private boolean mayPoolerStart(Deadline forManagers) {
    PoolerInstruction instruction = newest.get();
    Topology topology = instruction.getTopology();
    if (!topology.hasPrimary()) {
      return instruction.hasTopology() || forManagers.hasPassed();
    }
    // The file is updated only for a primary that is certain, and that may take long. So the wait
    // for an uncertain primary ends at the deadline.
    return pooler.wouldStartWith(topology.getPrimary())
        || (!topology.getPrimary().getCertain() && forManagers.hasPassed());
  }

  private synchronized void disconnect() {
    connections.values().forEach(AdapterConnection::close);
  }

  private synchronized void applyNewestInstruction() {
    if (!running) {
      return;
    }
    // The permission to keep the primary up is used only once, so it ends when no manager repeats
    // it.
    PoolerInstruction instruction =
        newest.getAndUpdate(known -> known.toBuilder().clearMayKeepPrimary().build());
    try {
      PoolerReport report = pooler.applyInstruction(instruction);
      send(report);
      if (!report.getProblem().equals(lastProblem)) {
        lastProblem = report.getProblem();
        if (lastProblem.isEmpty()) {
          LOGGER.info("the pooler follows the primary again");
        } else {
          LOGGER.warn(lastProblem);
        }
      }
    } catch (IOException e) {
      String problem = "the pooler may not follow the primary: " + describeFailure(e);
      if (!problem.equals(lastProblem)) {
        lastProblem = problem;
        LOGGER.error(problem);
      }
      PoolerReport.Builder report =
          pooler.hasClientsToHold()
              ? PoolerReport.newBuilder()
                  .setFailedFor(newest.get().getPauseFor())
                  .setCannotPause(true)
                  .addWarnings(problem)
              : buildReportWithoutHold(problem).toBuilder();
      send(report.setProblem(describeFailure(e)).build());
    }
  }

  private static String describeFailure(IOException failure) {
    return Objects.requireNonNullElse(failure.getMessage(), "it does not answer");
  }

  /** The report of a pooler for which no switchover has to wait. */
  static PoolerReport buildReportWithoutHold(String why) {
    return PoolerReport.newBuilder().setPausedFor(Long.MAX_VALUE).addWarnings(why).build();
  }

  /**
   * Adds a problem to the report. A closed port is reported only if there is no other problem,
   * because the playbook {@code patch} continues in spite of a closed port.
   */
  public static PoolerReport addProblem(
      PoolerReport.Builder report, Optional<String> problem, Optional<String> closedPort) {
    return report
        .setProblem(problem.or(() -> closedPort).orElse(""))
        .setDrained(problem.isEmpty() && closedPort.isPresent())
        .build();
  }

  public static List<Address> listAddresses(Topology topology) {
    return topology.getNodesList().stream()
        .flatMap(node -> Address.parse(node.getAddress()).stream())
        .toList();
  }

  public static Address parseAddress(TopologyPrimary primary) throws IOException {
    return Address.parse(primary.getAddress())
        .orElseThrow(() -> new IOException("the managers know no address of " + primary.getNode()));
  }

  private synchronized void send(PoolerReport state) {
    PoolerReport report =
        state.toBuilder()
            .setCluster(settings.cluster())
            .setName(settings.name())
            .setNotRestarted(InstalledProgram.isReplaced())
            .build();
    Optional<BigInteger> serial = settings.tls().map(TlsFiles::readSerialNumber);
    if (!serial.equals(presentedSerial)) {
      presentedSerial = serial;
      disconnect();
      connections.clear();
    }
    Set<String> managers = new TreeSet<>(newest.get().getManagersList());
    settings.managers().forEach(manager -> managers.add(manager.toString()));
    for (String manager : managers) {
      connections.computeIfAbsent(
          manager,
          _ ->
              new AdapterConnection(
                  manager,
                  PriorityCaller.createChannelCredentials(settings.tls()),
                  this::onInstruction));
    }
    connections.values().forEach(connection -> connection.send(report));
  }

  private boolean onInstruction(PoolerInstruction instruction) {
    PoolerInstruction before =
        newest.getAndUpdate(
            known -> OLDEST_FIRST.compare(known, instruction) > 0 ? known : instruction);
    if (OLDEST_FIRST.compare(before, instruction) < 0) {
      boolean _ = changes.offer(true);
    }
    return OLDEST_TOPOLOGY_FIRST.compare(before, instruction) <= 0;
  }

  /** Ends the adapter, and leaves no client waiting. */
  @Override
  public synchronized void close() {
    running = false;
    if (!pooler.hasClientsToHold()) {
      // Tell the managers not to wait for this pooler, because its last report stays valid for some
      // seconds. If this host shuts down with the primary, the other poolers would otherwise hold
      // their clients for that long.
      send(PoolerReport.newBuilder().setPausedFor(Long.MAX_VALUE).build());
      Deadline forDelivery = Deadline.after(INTERVAL);
      connections.values().forEach(connection -> connection.finish(forDelivery));
    }
    try {
      pooler.releaseClients();
    } catch (IOException e) {
      LOGGER.warn(
          "cannot resume the pooler: {}; if clients wait, restart the pooler adapter",
          describeFailure(e));
    }
  }
}
