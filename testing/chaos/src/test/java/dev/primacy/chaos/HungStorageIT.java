package dev.primacy.chaos;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.primacy.api.v1.FencingEvidenceKind;
import dev.primacy.api.v1.OperationRecord;
import dev.primacy.api.v1.Outcome;
import dev.primacy.api.v1.StatusResponse;
import dev.primacy.api.v1.Verdict;
import dev.primacy.core.id.ManagerId;
import dev.primacy.core.id.NodeId;
import dev.primacy.localcluster.LocalCluster;
import java.sql.SQLException;
import java.util.Optional;
import java.util.function.Function;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Tests processes that run and answer, but whose disk accepts no more writes. */
class HungStorageIT {

  private static final LoopDisks DISKS = new LoopDisks();

  @RegisterExtension static final RealCluster CLUSTER = RealCluster.on(DISKS, 3);

  private ChaosWriter writer;

  @BeforeEach
  void startWriter() throws SQLException {
    writer = CLUSTER.startWriter();
  }

  @AfterEach
  void everyAcknowledgedRowIsOnTheFinalPrimary() throws SQLException {
    CLUSTER.requireAllRows(writer);
  }

  @Test
  void aPrimaryWhoseDiskHangsIsReplacedAndComesBackByItself() {
    assertReplaced(DISKS::hang);
  }

  @Test
  @Tag("nightly")
  void soIsOneWhoseAgentCannotWriteEither() {
    assertReplaced(DISKS::hangAgentToo);
  }

  /** The manager goes on sending heartbeats, so only it can notice that it decides nothing. */
  @Test
  @Tag("nightly")
  void aLeadingManagerWhoseDiskHangsDoesNotHoldUpAFailover() {
    ManagerId leader =
        LocalCluster.findLeader(CLUSTER.cluster().fetchStatus().orElseThrow()).orElseThrow();
    NodeId old = CLUSTER.primary();
    long epoch = CLUSTER.epoch();
    try (LoopDisks.Hung _ = DISKS.hangManager(leader)) {
      var _ = CLUSTER.cluster().server(old).kill();
      assertThat(writer.awaitGap(0, RealCluster.SOON)).isPresent();
      StatusResponse status =
          CLUSTER
              .cluster()
              .await(
                  "a failover decided by another manager",
                  RealCluster.SOON,
                  s -> s.getClusters(0).getEpoch() > epoch);
      assertThat(LocalCluster.findLeader(status))
          .as("the leader")
          .isPresent()
          .isNotEqualTo(Optional.of(leader));
    }
    CLUSTER.cluster().awaitManagers(RealCluster.RECOVERY_TIMEOUT);
  }

  private void assertReplaced(Function<NodeId, LoopDisks.Hung> fault) {
    NodeId old = CLUSTER.primary();
    long epoch = CLUSTER.epoch();
    try (LoopDisks.Hung _ = fault.apply(old)) {
      await().atMost(RealCluster.SOON).until(() -> CLUSTER.epoch() > epoch);
      assertThat(writer.awaitGap(0, RealCluster.SOON)).isPresent();
      assertThat(CLUSTER.primary()).as("with the disk still hanging").isNotEqualTo(old);
    }
    OperationRecord operation = CLUSTER.operation();
    assertThat(operation.getOutcome()).isEqualTo(Outcome.OUTCOME_CONFIRMED);
    assertThat(operation.getCause().getVerdict()).isEqualTo(Verdict.VERDICT_STORAGE_HUNG);
    assertThat(RealCluster.fences(operation))
        .containsExactly(FencingEvidenceKind.FENCING_EVIDENCE_KIND_QUORUM_DETACHED);
    assertThat(CLUSTER.awaitSteady().getPrimary()).as("when all follow").isNotEqualTo(old.name());
    assertThat(Run.of(CLUSTER.cluster(), "explain").out())
        .anyMatch(line -> line.strip().equals("why         " + old + ": storage hung"));
    assertThat(Run.of(CLUSTER.cluster(), "history").out())
        .anyMatch(line -> line.contains(old + " storage hung") && line.contains("confirmed"));
  }
}
