package dev.primacy.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.core.durability.DurabilityRule;
import dev.primacy.core.effect.LocalEffect;
import dev.primacy.core.effect.LocalServer;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.node.ContractWorld;
import dev.primacy.core.safeguard.Safeguards;
import dev.primacy.simulation.cluster.Network;
import dev.primacy.simulation.engine.EventScheduler;
import dev.primacy.simulation.engine.SeededRandom;
import dev.primacy.simulation.engine.Trace;
import dev.primacy.simulation.postgres.GlobalObserver;
import dev.primacy.simulation.postgres.SimulatedArchive;
import dev.primacy.simulation.postgres.SimulatedDurations;
import dev.primacy.simulation.postgres.SimulatedHost;
import dev.primacy.simulation.postgres.SimulatedReplayBlockReason;
import dev.primacy.simulation.postgres.SimulatedServer;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;

/** Three simulated servers without agents or managers, driven by hand. */
final class SimulatedBench implements ContractWorld {

  private static final SimulatedDurations PACE =
      new SimulatedDurations(
          500,
          200,
          1000,
          1000,
          5000,
          0,
          10_000,
          100_000,
          2_000_000,
          16L << 20,
          400,
          Long.MAX_VALUE);

  private record Sent(long number, AtomicBoolean acknowledged) implements Commit {
    @Override
    public boolean isAcknowledged() {
      return acknowledged.get();
    }
  }

  private final EventScheduler clock = new EventScheduler();
  private final SortedMap<String, SimulatedHost> hosts = new TreeMap<>();
  private final SortedMap<String, SimulatedServer> servers = new TreeMap<>();
  private final SimulatedArchive archive = new SimulatedArchive();
  private long numbers;

  SimulatedBench() {
    SeededRandom random = new SeededRandom(7);
    Network network = new Network(clock, random, 200, 0);
    for (String node : List.of("a", "b", "c")) {
      SimulatedHost host =
          new SimulatedHost(
              new NodeId(node),
              clock,
              random,
              new Trace(clock, 0),
              network,
              GlobalObserver.BLIND,
              PACE,
              Safeguards.ALL);
      network.add(host);
      hosts.put(node, host);
      servers.put(node, new SimulatedServer(host));
    }
  }

  @Override
  public void found() {
    perform("a", new LocalEffect.CreateDatabaseCluster(1));
    perform("a", new LocalEffect.LoadRule(1, DurabilityRule.NONE_REQUIRED));
    for (String node : List.of("b", "c")) {
      perform(node, new LocalEffect.Clone(address("a"), 1));
      perform(node, new LocalEffect.StartDetached());
    }
  }

  private void perform(String node, LocalEffect effect) {
    assertThat(server(node).perform(effect)).as("%s: %s", node, effect).isTrue();
  }

  SimulatedHost host(String node) {
    return Optional.ofNullable(hosts.get(node)).orElseThrow();
  }

  @Override
  public LocalServer server(String node) {
    return Optional.ofNullable(servers.get(node)).orElseThrow();
  }

  @Override
  public String address(String node) {
    return Network.address(node);
  }

  @Override
  public Commit commit(String node, int bytes) {
    Sent commit = new Sent(++numbers, new AtomicBoolean());
    host(node).commit(commit.number, bytes, () -> commit.acknowledged.set(true));
    return commit;
  }

  @Override
  public boolean shows(String node, Commit commit) {
    return commit instanceof Sent(long number, var _) && host(node).shows(number);
  }

  @Override
  public void crash(String node) {
    host(node).killServer();
  }

  @Override
  public void freeze(String node) {
    host(node).freeze();
  }

  @Override
  public void thaw(String node) {
    host(node).thaw();
  }

  @Override
  public void holdReplay(Hold hold, String standby, String primary) {
    host(standby)
        .holdReplay(
            switch (hold) {
              case PAUSED -> SimulatedReplayBlockReason.PAUSED;
              case IN_CONFLICT -> SimulatedReplayBlockReason.IN_CONFLICT;
              case DELAYED -> SimulatedReplayBlockReason.DELAYED;
            });
  }

  @Override
  public void releaseReplay(String standby) {
    host(standby).holdReplay(SimulatedReplayBlockReason.NONE);
  }

  @Override
  public void archive(String primary) {
    archive.take(host(primary));
  }

  @Override
  public void restoreFromArchive(String standby) {
    host(standby).restoreFrom(archive);
    await("the archive is asked", () -> archive.isAsked());
  }

  @Override
  public void stallArchive(boolean stalled) {
    archive.stall(stalled);
  }

  @Override
  public void clearUpstreamByReloadAlone(String node) {
    host(node).clearUpstream();
    pass(Duration.ofMillis(200));
  }

  @Override
  public void nameNodes(String... nodes) {
    servers.values().forEach(server -> server.setNodes(Set.of(nodes)));
  }

  @Override
  public boolean keepsWalFor(String node, String slot) {
    return host(node).slots().flatMap(slots -> slots.findPosition(slot)).isPresent();
  }

  @Override
  public void removeWal(String primary) {
    host(primary).keepWal(0);
    host(primary).load(1 << 20);
    pass(Duration.ofSeconds(1));
  }

  @Override
  public void promoteByHand(String node) {
    host(node).byHand().promote();
  }

  @Override
  public void awaitSent(String primary, String standby) {
    pass(Duration.ofMillis(50));
  }

  @Override
  public void await(String what, BooleanSupplier condition) {
    long deadline = clock.micros() + 60_000_000;
    while (!condition.getAsBoolean()) {
      assertThat(clock.micros()).as(what).isLessThan(deadline);
      clock.runUntil(clock.micros() + 500);
    }
  }

  @Override
  public void pass(Duration time) {
    clock.runUntil(clock.micros() + time.toNanos() / 1000);
  }

  @Override
  public void close() {}
}
