package dev.primacy.cli.output;

import static dev.primacy.api.v1.NodeState.NODE_STATE_STREAMING;
import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.api.v1.CertificateStatus;
import dev.primacy.api.v1.ClusterStatus;
import dev.primacy.api.v1.Phase;
import dev.primacy.api.v1.StatusResponse;
import dev.primacy.cli.terminal.TerminalCapabilities;
import dev.primacy.manager.diagnostics.Diagnostics;
import dev.primacy.manager.operator.ClusterSummaries;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

final class ClusterTableTextTest {

  /** The last three clusters have a problem, each a worse one than that before it. */
  static StatusResponse fleet(int size) {
    StatusResponse.Builder status = Answers.status().toBuilder().clearClusters();
    for (int i = 0; i < size; i++) {
      ClusterStatus.Builder cluster = Answers.cluster().toBuilder().setName("c%03d".formatted(i));
      cluster.getFailoverBudgetBuilder().setPrimaryUp(i < size - 1).setAllowed(3);
      if (i == size - 1) {
        cluster.setPhase(Phase.PHASE_CHOOSING_PRIMARY);
      } else if (i < size - 2) {
        cluster.getNodesBuilder(2).clearTrouble().setState(NODE_STATE_STREAMING);
      }
      status.addClusters(cluster);
      status.addCertificates(
          CertificateStatus.newBuilder()
              .setHolder("agent " + cluster.getName() + "/n1")
              .setRenewalOverdue(i == size - 3)
              .setRemainingSeconds(Duration.ofDays(i == size - 3 ? 9 : 99).toSeconds()));
    }
    return Diagnostics.addTo(status.build(), 0);
  }

  @Test
  void clustersWithoutWritesComeFirstThenThoseWithOtherProblems() {
    List<String> lines =
        StatusText.format(ClusterSummaries.summarize(fleet(4)), TerminalCapabilities.PLAIN);

    assertThat(lines.get(0)).matches("CLUSTER +WRITES +PRIMARY +NODES +LAG +FIRST PROBLEM");
    assertThat(lines.get(1))
        .matches("c003 +fail +- .* there is no primary at the moment .* \\(and 1 more\\)");
    assertThat(lines.get(2))
        .matches("c001 +work .* the certificate of agent c001/n1 expires in 9 days.*");
    assertThat(lines.get(3))
        .matches("c002 +work +n2 +2 of 3 .* n3: pg_basebackup failed: no space left.*");
    assertThat(lines.get(4)).matches("c000 +work +n2 +3 of 3 +2.* Mi?B");
    assertThat(lines)
        .contains("4 clusters, 3 with problems; to see one with its nodes: primacy status c003")
        .anyMatch(line -> line.contains("m3 does not answer"));
  }

  @Test
  void aThousandClustersFitIntoASmallMessageAndTheirProblemsOnAScreen() {
    StatusResponse brief = ClusterSummaries.summarize(fleet(1000));

    assertThat(brief.getSerializedSize()).isLessThan(64 * 1024);
    assertThat(StatusText.format(brief, TerminalCapabilities.PLAIN, false))
        .hasSizeGreaterThan(1000);
    List<String> screen = StatusText.format(brief, TerminalCapabilities.PLAIN, true);
    assertThat(screen)
        .hasSizeLessThan(40)
        .contains("and 975 more; to see all: primacy status | less");
    assertThat(screen.get(1)).startsWith("c999");
  }

  @Test
  void theOnlyClusterIsShownWithItsNodes() {
    assertThat(ClusterSummaries.summarize(Answers.status())).isEqualTo(Answers.status());
  }
}
