package dev.primacy.manager.operator;

import static dev.primacy.core.given.ClusterBuilder.aCluster;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.primacy.api.Refusal;
import dev.primacy.api.v1.RemoveNodeRequest;
import dev.primacy.core.cluster.ClusterState;
import dev.primacy.core.config.AsyncFallbackPolicy;
import dev.primacy.core.config.ConfigurationKeys;
import dev.primacy.core.config.KeyValues;
import dev.primacy.core.config.Policy;
import dev.primacy.core.durability.DurabilityRule;
import dev.primacy.core.given.ClusterBuilder;
import dev.primacy.core.given.Texts;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.manager.control.FakeLog;
import java.time.Duration;
import org.junit.jupiter.api.Test;

/** Tests which nodes the leader forgets on request. Commits wait for b or c, and never for d. */
final class RemoveNodeHandlerTest {
  private final ClusterBuilder cluster =
      aCluster()
          .withPrimary("a")
          .withStandby("b")
          .withStandby("c")
          .withNode("d", new ObservedServer.Absent());

  @Test
  void aSynchronousStandbyStaysAlthoughItIsSilent() {
    cluster.silent("b", 60_000);
    assertThatThrownBy(() -> remove("b")).hasMessageContaining("may still need it");
    assertThat(cluster.state().nodes().ids()).contains(Texts.node("b"));
  }

  @Test
  void anotherNodeIsRemovedOnceItsAgentHasStopped() {
    assertThatThrownBy(() -> remove("d")).hasMessageContaining("its agent runs");
    cluster.silent("d", 60_000);
    remove("d");
    assertThat(cluster.state().nodes().ids()).containsExactlyElementsOf(Texts.nodes("a b c"));
  }

  @Test
  void commitsStopWaitingForTheLastStandbyAtOnce() {
    ClusterBuilder duo = aCluster().withPrimary("a").withStandby("b").silent("b", 6_000);
    assertThatThrownBy(() -> remove(duo, "b")).hasMessageContaining("Stop its PostgreSQL");
    assertThat(newestRule(duo).isAsync()).as("it still acknowledges").isFalse();

    duo.primary(p -> p.noWalsender("b_2"));
    assertAsksFirst(duo, "b", "no standby is left");
    assertThatThrownBy(() -> remove(duo, "b", true)).hasMessageContaining("may still need it");
    assertThat(newestRule(duo).isAsync()).isTrue();
  }

  @Test
  void aRemovalCausesNoFallbackThatThePolicyForbids() {
    cluster.pendingRule(1, "b").activate().silent("b", 6_000).silent("c", 60_000);
    cluster.primary(p -> p.noWalsender("b_2").noWalsender("c_3"));
    assertThatThrownBy(() -> remove("b")).hasMessageContaining("lower synchronous.standbys");
    assertThat(newestRule(cluster).isAsync()).isFalse();
  }

  @Test
  void asksBeforeThreeNodesBecomeTwo() {
    ClusterBuilder trio = loseB(Policy.QUORUM, "b c");
    assertAsksFirst(trio, "b", "after 10s; new commits may then be only on the primary");

    remove(trio, "b", true);
    assertThat(trio.state().nodes().ids()).containsExactlyElementsOf(Texts.nodes("a c"));
  }

  @Test
  void aReplacementCountsOnlyOnceItHasItsCopy() {
    assertAsksFirst(
        loseB(Policy.QUORUM, "b c").withNode("d", new ObservedServer.Absent()), "b", "after 10s");
    assertRemovesB(loseB(Policy.QUORUM, "b c d"));
  }

  @Test
  void asksNothingIfCommitsNeverFallBack() {
    assertRemovesB(loseB(withFallback(new AsyncFallbackPolicy.Never()), "b c"));
  }

  @Test
  void asksIfAChosenFallbackIsThenOneFailureAway() {
    Policy policy = withFallback(new AsyncFallbackPolicy.After(Duration.ofSeconds(30)));
    assertRemovesB(loseB(policy, "b c d"));
    assertAsksFirst(loseB(policy, "b c"), "b", "after 30s");
    assertAsksFirst(loseB(policy, "b c d").silent("d", 60_000), "b", "after 30s");
    assertAsksFirst(
        loseB(policy.withOtherZone(true), "b c d").inZones("x y y x"), "b", "after 30s");
  }

  @Test
  void asksBeforeTheLastOtherZoneGoes() {
    assertAsksFirst(
        loseB(Policy.QUORUM, "b c d").inZones("x y x x"), "b", "nodes are in the zone x");
    assertRemovesB(loseB(Policy.QUORUM, "b c d").inZones("x x x x"));
  }

  @Test
  void anAsynchronousClusterAsksOnlyForItsLastStandby() {
    assertRemovesB(loseB(Policy.ASYNC, "b c"));
    assertAsksFirst(loseB(Policy.ASYNC, "b"), "b", "no standby is left");
  }

  private static Policy withFallback(AsyncFallbackPolicy fallback) {
    return Policy.of(KeyValues.DEFAULTS.with(ConfigurationKeys.SYNCHRONOUS_FALLBACK, fallback));
  }

  /** Returns a cluster whose standby b is gone, and is no longer waited for. */
  private static ClusterBuilder loseB(Policy policy, String standbys) {
    ClusterBuilder built = aCluster(policy).withPrimary("a");
    Texts.nodes(standbys).forEach(node -> built.withStandby(node.name()));
    if (policy.synchronousStandbys() > 0) {
      built.pendingRule(1, "c").activate();
    }
    return built.silent("b", 60_000);
  }

  private static void assertRemovesB(ClusterBuilder cluster) {
    remove(cluster, "b");
    assertThat(cluster.state().nodes().ids()).doesNotContain(Texts.node("b"));
  }

  private static void assertAsksFirst(ClusterBuilder cluster, String node, String risk) {
    ClusterState before = cluster.state();
    assertThatThrownBy(() -> remove(cluster, node))
        .hasMessageContainingAll("this weakens durability", risk)
        .matches(e ->
            Refusal.fromFailure(e).orElseThrow().reason() == Refusal.Reason.NEEDS_CONFIRMATION);
    assertThat(cluster.state()).isEqualTo(before);
  }

  private static DurabilityRule newestRule(ClusterBuilder cluster) {
    return cluster.state().primaryEpochs().getLast().newestRule().rule();
  }

  private void remove(String node) {
    remove(cluster, node);
  }

  private static void remove(ClusterBuilder cluster, String node) {
    remove(cluster, node, false);
  }

  private static void remove(ClusterBuilder cluster, String node, boolean isConfirmed) {
    new RemoveNodeHandler(FakeLog.applyingTo(cluster))
        .handle(
            RemoveNodeRequest.newBuilder()
                .setCluster("orders")
                .setNode(node)
                .setConfirmed(isConfirmed)
                .build());
  }
}
