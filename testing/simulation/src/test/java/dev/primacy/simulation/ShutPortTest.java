package dev.primacy.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.core.evidence.Verdict;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.operation.Operation;
import dev.primacy.core.safeguard.Safeguards;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests a failover to a node whose PostgreSQL port a firewall shuts. */
@Tag("full")
final class ShutPortTest {

  private final Stage stage = new Stage(Safeguards.ALL, 3, 1);

  private NodeId failOver() {
    stage.commits(5);
    stage.agent(stage.primary()).host().killServer();
    stage.until(
        "another node is chosen", () -> stage.state().operation() instanceof Operation.Promoting);
    return stage.primary();
  }

  private List<Verdict> verdicts() {
    return stage.state().history().stream().map(operation -> operation.cause().verdict()).toList();
  }

  @Test
  void anotherNodeBecomesPrimary() {
    NodeId chosen = failOver();
    stage.shutPort(chosen, true);
    stage.commits(5);
    assertThat(stage.primary()).isNotEqualTo(chosen);
    assertThat(verdicts()).contains(Verdict.NOT_FOLLOWED);
  }

  /** Other primaries could not be followed either, and each would leave WAL of its own. */
  @Test
  void nothingChangesIfAllPortsAreShut() {
    NodeId chosen = failOver();
    stage.nodes().forEach(node -> stage.shutPort(node, true));
    stage.pass(3_000);
    assertThat(stage.primary()).isEqualTo(chosen);
    assertThat(verdicts()).doesNotContain(Verdict.NOT_FOLLOWED);
    stage.nodes().forEach(node -> stage.shutPort(node, false));
    stage.commits(5);
    assertThat(stage.primary()).isEqualTo(chosen);
  }
}
