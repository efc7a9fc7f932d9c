package dev.primacy.chaos;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.primacy.api.v1.CompletenessKind;
import dev.primacy.api.v1.Fencing;
import dev.primacy.api.v1.FencingEvidenceKind;
import dev.primacy.api.v1.OperationRecord;
import dev.primacy.core.id.NodeId;
import dev.primacy.harness.ChaosCluster;
import dev.primacy.harness.ChaosWriter;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Tests a forced failover after the primary and one of its two synchronous standbys are lost
 * together. The other standby cannot prove that it holds every commit, so an operator decides, as
 * the program advises.
 */
@Tag(RealCluster.SHARING)
class ForcedFailoverIT {

  private static final Duration SOON = RealCluster.SOON;

  @RegisterExtension static final RealCluster CLUSTER = RealCluster.SHARED;

  @Test
  void theOperatorIsToldWhatToTypeAndLaterWhatWasLost() throws SQLException {
    ChaosCluster cluster = CLUSTER.cluster();
    var _ = CLUSTER.awaitSteady();
    NodeId old = cluster.findPrimary();
    List<NodeId> standbys =
        cluster.plan().nodes().stream().map(n -> n.id()).filter(n -> !n.equals(old)).toList();
    NodeId left = standbys.getFirst();
    NodeId lost = standbys.getLast();
    try (ChaosWriter writer = ChaosWriter.start(cluster.connectionString(), Duration.ofMillis(2))) {
      await().atMost(SOON).until(() -> writer.countAcknowledged() > 100);
      cluster.killHost(lost);
      cluster.killHost(old);
    }
    // For a moment, the last probe of a standby still shows the old primary alive.
    await()
        .atMost(SOON)
        .until(
            () -> cluster.explain().getBestLeft(),
            plan ->
                plan.getTo().equals(left.name())
                    && plan.getFencing() == Fencing.FENCING_NEEDS_STATEMENT);

    Run refused = Run.of(cluster, "failover", "--to", left.name(), "--yes");
    System.out.println(String.join("\n", refused.out()) + "\n" + refused.sentence());
    assertThat(refused.exit()).isEqualTo(1);
    assertThat(refused.sentence()).contains("--accept-data-loss ", "--primary-is-down");

    Run requested = Run.of(cluster, suggestedCommand(refused, "--yes", "--wait", "2"));
    System.out.println(requested.sentence());
    assertThat(requested.exit()).as("nobody is left to acknowledge").isEqualTo(4);
    cluster.startAgent(lost);
    await().atMost(SOON).until(() -> cluster.findPrimary().equals(left));
    OperationRecord forced = CLUSTER.operation();
    assertThat(forced.getForced().getFromIsDown()).isTrue();
    assertThat(RealCluster.fences(forced))
        .containsExactly(FencingEvidenceKind.FENCING_EVIDENCE_KIND_OPERATOR_OVERRIDE);
    assertThat(forced.getChoice().getCompletenessList())
        .extracting(c -> c.getKind())
        .containsExactly(CompletenessKind.COMPLETENESS_KIND_LOSS_ACCEPTED);

    cluster.startAgent(old);
    var _ = CLUSTER.awaitSteady();
    await()
        .atMost(SOON)
        .untilAsserted(() ->
            assertThat(String.join(" ", Run.of(cluster, "history").out()))
                .containsPattern("failover to .* bytes +lost"));
  }

  /** The words of the command that the program offers, and some more. */
  private static String[] suggestedCommand(Run refused, String... more) {
    String advice = refused.sentence();
    String command = advice.substring(advice.indexOf("primacy failover") + "primacy ".length());
    List<String> words = new ArrayList<>(List.of(command.strip().split("\\s+", -1)));
    words.addAll(List.of(more));
    return words.toArray(String[]::new);
  }
}
