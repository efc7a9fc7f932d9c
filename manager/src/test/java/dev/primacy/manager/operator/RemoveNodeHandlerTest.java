package dev.primacy.manager.operator;

import static dev.primacy.core.given.ClusterBuilder.aCluster;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.primacy.api.v1.RemoveNodeRequest;
import dev.primacy.core.durability.DurabilityRule;
import dev.primacy.core.given.ClusterBuilder;
import dev.primacy.core.given.Texts;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.manager.control.FakeLog;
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
    assertThatThrownBy(() -> remove(duo, "b")).hasMessageContaining("may still need it");
    assertThat(newestRule(duo).isAsync()).isTrue();
  }

  @Test
  void aRemovalCausesNoFallbackThatThePolicyForbids() {
    cluster.pendingRule(1, "b").activate().silent("b", 6_000).silent("c", 60_000);
    cluster.primary(p -> p.noWalsender("b_2").noWalsender("c_3"));
    assertThatThrownBy(() -> remove("b")).hasMessageContaining("lower synchronous.standbys");
    assertThat(newestRule(cluster).isAsync()).isFalse();
  }

  private static DurabilityRule newestRule(ClusterBuilder cluster) {
    return cluster.state().primaryEpochs().getLast().newestRule().rule();
  }

  private void remove(String node) {
    remove(cluster, node);
  }

  private static void remove(ClusterBuilder cluster, String node) {
    new RemoveNodeHandler(FakeLog.applyingTo(cluster))
        .handle(RemoveNodeRequest.newBuilder().setCluster("orders").setNode(node).build());
  }
}
