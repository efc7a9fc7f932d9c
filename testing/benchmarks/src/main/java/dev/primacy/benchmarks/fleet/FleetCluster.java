package dev.primacy.benchmarks.fleet;

import dev.primacy.core.id.ClusterId;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.safeguard.Safeguards;
import dev.primacy.simulation.engine.EventScheduler;
import dev.primacy.simulation.engine.SeededRandom;
import dev.primacy.simulation.engine.Trace;
import dev.primacy.simulation.postgres.GlobalObserver;
import dev.primacy.simulation.postgres.SimulatedDurations;
import dev.primacy.simulation.postgres.SimulatedHost;
import dev.primacy.simulation.postgres.SimulatedServerNetwork;
import java.io.IOException;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;

/** Three simulated nodes, the network between their servers, and a client that writes. */
final class FleetCluster implements SimulatedServerNetwork {

  /** In microseconds, roughly as on a small real server. */
  static final SimulatedDurations DURATIONS =
      new SimulatedDurations(
          5000,
          1000,
          2000,
          2000,
          200_000,
          50_000,
          100_000,
          1_000_000,
          2_000_000,
          16L << 20,
          2000,
          Long.MAX_VALUE);

  private static final int NODES = 3;
  private static final long LATENCY_MICROS = 200;
  // Often enough that no standby is idle: all agents report at their full rate.
  private static final long COMMIT_MICROS = 200_000;
  private static final long RETRY_MICROS = 20_000;

  private final EventScheduler clock;
  private final SeededRandom random;
  private final List<FleetAgent> agents = new ArrayList<>();
  private final AtomicInteger stalls = new AtomicInteger();
  private Optional<FleetAgent> stalled = Optional.empty();
  private long commits;
  private volatile boolean awaitsPrimary;

  FleetCluster(Fleet fleet, ClusterId id, int number) throws IOException {
    clock = fleet.clock();
    random = new SeededRandom(number);
    for (int i = 1; i <= NODES; i++) {
      SimulatedHost host =
          new SimulatedHost(
              new NodeId("n" + i),
              clock,
              random,
              new Trace(clock, 0),
              this,
              GlobalObserver.BLIND,
              DURATIONS,
              Safeguards.ALL);
      // Each host has its own address, because a manager limits the connections from one.
      InetAddress address =
          InetAddress.ofLiteral("127.%d.%d.%d".formatted(1 + number / 256, number % 256, i));
      agents.add(new FleetAgent(fleet, this, id, host, address));
    }
  }

  void start() {
    agents.forEach(FleetAgent::start);
    clock.after(random.between(1, COMMIT_MICROS), this::write);
  }

  private void write() {
    for (FleetAgent agent : agents) {
      if (agent.host().takesWrites()) {
        agent.host().commit(++commits, () -> acknowledgedBy(agent));
      }
    }
    clock.after(awaitsPrimary ? RETRY_MICROS : COMMIT_MICROS, this::write);
  }

  private void acknowledgedBy(FleetAgent agent) {
    if (stalled.filter(old -> old != agent).isPresent()) {
      awaitsPrimary = false;
    }
  }

  /** Any thread may call this, before the stall. */
  void expectFailover() {
    stalls.incrementAndGet();
    awaitsPrimary = true;
  }

  void stallPrimary() {
    stalled = agents.stream().filter(agent -> agent.host().isPrimary()).findFirst();
    stalled.ifPresent(FleetAgent::freezeHost);
  }

  void endStall() {
    stalled.ifPresent(FleetAgent::thawHost);
    stalled = Optional.empty();
  }

  boolean awaitsPrimary() {
    return awaitsPrimary;
  }

  long needlessFailovers() {
    long epoch = agents.stream().mapToLong(FleetAgent::epoch).max().orElseThrow();
    return Math.max(0, epoch - 1 - stalls.get());
  }

  SeededRandom random() {
    return random;
  }

  Optional<FleetAgent> agentAt(String address) {
    return agents.stream().filter(agent -> agent.address().equals(address)).findFirst();
  }

  @Override
  public Optional<SimulatedHost> at(String address) {
    return agentAt(address).map(FleetAgent::host);
  }

  @Override
  public boolean reaches(SimulatedHost from, SimulatedHost to) {
    return true;
  }

  @Override
  public boolean isPortOpen(SimulatedHost host) {
    return true;
  }

  @Override
  public long latency() {
    return LATENCY_MICROS;
  }

  void close() {
    agents.forEach(FleetAgent::close);
  }
}
