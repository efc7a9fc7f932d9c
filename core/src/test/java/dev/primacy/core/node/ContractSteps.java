package dev.primacy.core.node;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.core.durability.DurabilityRule;
import dev.primacy.core.durability.SyncStandbyGrant;
import dev.primacy.core.effect.LocalEffect;
import dev.primacy.core.effect.LocalEffect.Attach;
import dev.primacy.core.effect.LocalEffect.Detach;
import dev.primacy.core.effect.LocalEffect.LoadRule;
import dev.primacy.core.effect.LocalEffect.Promote;
import dev.primacy.core.effect.LocalServer;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.node.ContractWorld.Commit;
import dev.primacy.core.report.LocalFacts;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.wal.Lineage;
import dev.primacy.core.wal.Timeline;
import java.time.Duration;
import java.util.List;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;

/** Short methods for the steps of a contract test. */
abstract class ContractSteps {

  static final Duration LONG = Duration.ofMillis(400);
  ContractWorld world;
  private long numbers = 1000;

  /** Creates a world in which no server exists yet. */
  protected abstract ContractWorld newWorld() throws Exception;

  @BeforeEach
  void found() throws Exception {
    world = newWorld();
    world.found();
  }

  @AfterEach
  void end() {
    if (world != null) {
      world.close();
    }
  }

  LocalServer server(String node) {
    return world.server(node);
  }

  LocalFacts facts(String node) {
    return server(node).observeAndMaintain();
  }

  ObservedServer.Standby standby(String node) {
    return (ObservedServer.Standby) facts(node).server();
  }

  ObservedServer.Primary primary(String node) {
    return (ObservedServer.Primary) facts(node).server();
  }

  long number() {
    return numbers++;
  }

  void perform(String node, LocalEffect effect) {
    boolean done = server(node).perform(effect);
    assertThat(done).as("%s: %s, %s", node, effect, facts(node)).isTrue();
  }

  long load(String node, DurabilityRule rule) {
    long number = number();
    perform(node, new LoadRule(number, rule));
    return number;
  }

  SyncStandbyGrant attach(String node, String primary) {
    SyncStandbyGrant grant = new SyncStandbyGrant(new NodeId(node), number());
    attach(grant, primary);
    return grant;
  }

  void attach(SyncStandbyGrant grant, String primary) {
    String name = grant.applicationName();
    ObservedServer.Upstream upstream = new ObservedServer.Upstream(world.address(primary), name);
    perform(grant.node().name(), new Attach(upstream, grant.number(), Lineage.FIRST));
    world.await(
        name + " streams",
        () ->
            primary(primary)
                .findWalsender(name)
                .filter(ObservedServer.Walsender::streaming)
                .isPresent());
  }

  ObservedServer.Standby detach(String node) {
    perform(node, new Detach());
    world.await(node + " is detached", () -> standby(node).isDetached() && standby(node).settled());
    return standby(node);
  }

  void promote(String node, Timeline timeline, DurabilityRule rule) {
    detach(node);
    perform(node, new Promote(timeline, number(), rule));
  }

  Commit acknowledged(Commit commit) {
    world.await("the commit is acknowledged", commit::isAcknowledged);
    return commit;
  }

  Commit neverAcknowledged(Commit commit) {
    world.pass(LONG);
    assertThat(commit.isAcknowledged()).as("the commit is acknowledged").isFalse();
    return commit;
  }

  /** Waits while all agents look after their servers. */
  void awaitWithReconciliation(String what, BooleanSupplier condition) {
    world.await(
        what,
        () -> {
          List.of("a", "b", "c").forEach(this::facts);
          return condition.getAsBoolean();
        });
  }
}
