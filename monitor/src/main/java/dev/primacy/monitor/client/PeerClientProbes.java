package dev.primacy.monitor.client;

import dev.primacy.api.v1.ReportsReceived;
import dev.primacy.core.id.Address;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.report.AgentReport;
import dev.primacy.core.report.LocalFacts;
import dev.primacy.core.speed.ClientProbeResult;
import dev.primacy.core.speed.PeerProbeResult;
import dev.primacy.core.speed.PeerProbeResult.State;
import dev.primacy.monitor.HostNames;
import dev.primacy.monitor.ObservedDuration;
import dev.primacy.os.BackgroundTask;
import dev.primacy.postgres.datadir.LocalServerSettings;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Supplier;

/**
 * Runs a {@link LargePacketProbe} regularly against each address of the other nodes. The node's own
 * {@link ClientProbe} never leaves its host. Any thread may call it, and no call waits.
 */
public final class PeerClientProbes implements AutoCloseable {

  // The interval is the same for all nodes. If a fault hits every host, the probes of the standbys
  // must show it before the primary is moved to one of them.
  private static final Duration INTERVAL = Duration.ofSeconds(3);
  private static final Duration RETRY_INTERVAL = Duration.ofSeconds(1);

  private record Target(String node, String address) {}

  private final Supplier<LocalServerSettings> settings;
  private final HostNames names = new HostNames();

  // All guarded by this.
  private final Map<Target, Series> all = new LinkedHashMap<>();
  private long observedAt = System.nanoTime();

  public PeerClientProbes(Supplier<LocalServerSettings> settings) {
    this.settings = settings;
  }

  /** Takes the nodes' addresses. */
  public synchronized void setNodes(ReportsReceived confirmation) {
    List<Target> targets = new ArrayList<>();
    for (var addresses :
        List.of(confirmation.getClientAddressesMap(), confirmation.getReplicationAddressesMap())) {
      new TreeMap<>(addresses).forEach((node, address) -> targets.add(new Target(node, address)));
    }
    all.keySet().retainAll(targets);
    targets.forEach(target -> all.computeIfAbsent(target, Series::new));
  }

  /**
   * Adds the results to a report, and begins the probes that are due. Call it at least twice a
   * second: a longer gap counts as a stall of the agent.
   */
  public synchronized AgentReport addResults(AgentReport report) {
    long now = System.nanoTime();
    Duration passed = ObservedDuration.countObservedTime(observedAt, now);
    observedAt = now;
    if (!report.memory().goal().managesServer() || report.memory().goal().followsOtherSite()) {
      return report;
    }
    List<PeerProbeResult> results = new ArrayList<>();
    for (Series series : all.values()) {
      if (!series.target.node().equals(report.node().name())) {
        series.advance(passed).ifPresent(results::add);
      }
    }
    LocalFacts facts = report.facts();
    return report.with(facts.withCondition(facts.condition().withPeerProbes(results)));
  }

  @Override
  public synchronized void close() {
    all.values().forEach(series -> series.task.cancel());
  }

  /** The probes of one address. */
  private final class Series {

    private final Target target;
    private final BackgroundTask task = BackgroundTask.create("peer-probe");

    // Empty until the address has answered once.
    private Optional<State> state = Optional.empty();
    private Duration lasting = Duration.ZERO;
    // Since the first probe began that has not succeeded yet.
    private Optional<Duration> inDoubt = Optional.empty();
    private boolean hasJustFailed;

    Series(Target target) {
      this.target = target;
    }

    Optional<PeerProbeResult> advance(Duration passed) {
      // The managers compare the whole time of a failure with the applications' last login.
      if (!state.equals(Optional.of(State.REACHED))
          || lasting.compareTo(ClientProbeResult.MAX_LASTING) < 0) {
        lasting = lasting.plus(passed);
      }
      inDoubt = inDoubt.map(passed::plus);
      task.start(RETRY_INTERVAL, this::probe);
      return state.map(found ->
          new PeerProbeResult(new NodeId(target.node()), target.address(), found, lasting));
    }

    private void probe() {
      synchronized (PeerClientProbes.this) {
        inDoubt = inDoubt.or(() -> Optional.of(Duration.ZERO));
      }
      // A dead name server is no fault of the other node.
      Address.parse(target.address())
          .flatMap(names::getCachedAndRefresh)
          .ifPresent(ip -> record(LargePacketProbe.probe(ip, settings.get().replication().user())));
    }

    private void record(Optional<State> outcome) {
      synchronized (PeerClientProbes.this) {
        if (outcome.isEmpty() && state.equals(Optional.of(State.LARGE_PACKETS_LOST))) {
          // An inconclusive probe does not clear the fault: clients whose commits hang may overload
          // the server.
          return;
        }
        boolean hasFailed = outcome.filter(found -> found != State.REACHED).isPresent();
        if (hasFailed) {
          recordFailure(outcome);
        } else if (outcome.isPresent() || state.isPresent()) {
          recordAnswer();
        }
        hasJustFailed = hasFailed;
        if (!hasFailed || state.isEmpty()) {
          task.postpone(INTERVAL);
        }
      }
    }

    private void recordAnswer() {
      if (!state.equals(Optional.of(State.REACHED))) {
        lasting = state.isEmpty() ? ClientProbeResult.MAX_LASTING : Duration.ZERO;
      }
      state = Optional.of(State.REACHED);
      inDoubt = Optional.empty();
    }

    /** Records a failed probe. A single failure means only a lost packet or a short stall. */
    private void recordFailure(Optional<State> outcome) {
      if (state.isPresent() && hasJustFailed) {
        state = outcome;
        lasting = inDoubt.orElseThrow();
      }
    }
  }
}
