package dev.primacy.manager.operator;

import static dev.primacy.core.given.ClusterBuilder.aCluster;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.primacy.api.v1.RemoveNodeRequest;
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

  private void remove(String node) {
    new RemoveNodeHandler(FakeLog.applyingTo(cluster))
        .handle(RemoveNodeRequest.newBuilder().setCluster("orders").setNode(node).build());
  }
}
