package dev.primacy.chaos;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.primacy.api.v1.FencingEvidenceKind;
import dev.primacy.api.v1.NoActionReason;
import dev.primacy.api.v1.OperationRecord;
import dev.primacy.api.v1.Outcome;
import dev.primacy.api.v1.Phase;
import dev.primacy.api.v1.StatusResponse;
import dev.primacy.api.v1.Verdict;
import dev.primacy.core.id.ManagerId;
import dev.primacy.core.id.NodeId;
import dev.primacy.harness.ChaosWriter;
import dev.primacy.harness.ClusterUnderTest.Repair;
import dev.primacy.harness.LoopDisk;
import dev.primacy.harness.LoopDisks;
import dev.primacy.localcluster.LocalCluster;
import dev.primacy.localcluster.LocalClusterLayout.PlannedNode;
import dev.primacy.postgres.process.Postmaster;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Tests processes that run and answer, but whose disk accepts few writes or none. */
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@Tag("alone")
class HungStorageIT {

  private static final LoopDisks DISKS =
      new LoopDisks(LoopDisks.Feature.WAL_VOLUME, LoopDisks.Feature.LIMITS);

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
  void aPrimaryWhoseDataVolumeHangsIsReplacedAndComesBackByItself() {
    assertReplaced("data", DISKS::hang);
  }

  @Test
  @Tag("nightly")
  void soIsOneWhoseAgentCannotWriteEither() {
    assertReplaced("data", DISKS::hangAgentToo);
  }

  @Test
  @Tag("nightly")
  void soIsOneWhoseWalVolumeHangs() {
    assertReplaced("WAL", node -> DISKS.walVolume(node).hang());
  }

  /** PostgreSQL may crash of it first, so the verdict varies. */
  @Test
  @Tag("nightly")
  void soIsOneWhoseDataVolumeTurnsReadOnly() {
    NodeId old = CLUSTER.primary();
    ProcessHandle postmaster = findPostmaster(old);

    DISKS.dataVolume(old).turnReadOnly();

    awaitSuccessor(old, postmaster);
    awaitInCheck(old, "data", "refuses writes");
    CLUSTER.cluster().killAgent(old);
    LoopDisk.cutPower(List.of(DISKS.dataVolume(old)));
    CLUSTER.cluster().startAgent(old);
    assertThat(CLUSTER.awaitSteady().getPrimary()).isNotEqualTo(old.name());
  }

  @Test
  @Tag("nightly")
  void thePrimaryStaysIfAllVolumesHang() {
    long epoch = CLUSTER.epoch();
    NodeId primary = CLUSTER.primary();
    // The primary hangs last, and also wakes last.
    List<PlannedNode> nodes =
        CLUSTER.cluster().plan().nodes().stream()
            .sorted(Comparator.comparing(node -> node.id().equals(primary)))
            .toList();
    try (LoopDisks.Hung first = DISKS.hang(nodes.get(0).id());
        LoopDisks.Hung second = DISKS.hang(nodes.get(1).id());
        LoopDisks.Hung _ = DISKS.hang(nodes.get(2).id())) {
      var _ =
          CLUSTER
              .cluster()
              .await(
                  "the managers find no successor",
                  RealCluster.SOON,
                  s ->
                      s.getClusters(0).getWaiting()
                          == NoActionReason.NO_ACTION_REASON_NOBODY_COULD_REPLACE_IT);
      nodes.forEach(node -> awaitInCheck(node.id(), "data", "hangs"));
      List.of(first, second).forEach(LoopDisks.Hung::close);
      // Half of the time after which recovered standbys do replace the primary.
      await()
          .during(Duration.ofSeconds(5))
          .atMost(RealCluster.SOON)
          .until(() -> CLUSTER.epoch() == epoch);
    }
    assertThat(writer.awaitMore(10, RealCluster.SOON)).isTrue();
    assertThat(CLUSTER.awaitSteady().getEpoch()).isEqualTo(epoch);
  }

  @Test
  @Tag("nightly")
  @Order(Integer.MAX_VALUE - 1)
  void aSlowPrimaryKeepsItsUnloggedRows() {
    NodeId primary = CLUSTER.primary();
    long epoch = CLUSTER.epoch();
    CLUSTER.cluster().server(primary).executeSql("create unlogged table public.carts as select 1");
    Repair repair = DISKS.slowTo(primary, 5);
    try {
      await()
          .during(Duration.ofSeconds(35))
          .atMost(Duration.ofSeconds(45))
          .until(() -> CLUSTER.epoch() == epoch);
      await()
          .atMost(RealCluster.SOON)
          .untilAsserted(() ->
              assertThat(Run.of(CLUSTER.cluster(), "check").out())
                  .anyMatch(line -> line.matches(".*would lose the unlogged data of .*carts.*")));
    } finally {
      repair.apply();
    }
    await().atMost(RealCluster.SOON).until(() -> Run.of(CLUSTER.cluster(), "check").exit() == 0);
    CLUSTER.cluster().server(primary).executeSql("drop table public.carts");
  }

  /** It runs last, so that the agents know the usual times of their volumes. */
  @Test
  @Order(Integer.MAX_VALUE)
  void aPrimaryWhoseDiskIsSlowHandsOver() {
    NodeId old = CLUSTER.primary();
    ProcessHandle postmaster = findPostmaster(old);

    Repair repair = DISKS.slowTo(old, 5);
    try {
      awaitSuccessor(old, postmaster);
    } finally {
      repair.apply();
    }

    assertThat(CLUSTER.operation().getCause().getVerdict()).isEqualTo(Verdict.VERDICT_DEGRADED);
    assertThat(CLUSTER.awaitSteady().getPrimary()).as("when all follow").isNotEqualTo(old.name());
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

  private static ProcessHandle findPostmaster(NodeId node) {
    try {
      return ProcessHandle.of(Postmaster.of(DISKS.dataDirectory(node)).orElseThrow().pid())
          .orElseThrow();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private void awaitSuccessor(NodeId old, ProcessHandle postmaster) {
    long began = System.nanoTime();
    var _ =
        CLUSTER
            .cluster()
            .await(
                "another primary",
                RealCluster.SOON,
                s ->
                    s.getClusters(0).getPhase() == Phase.PHASE_STEADY
                        && !s.getClusters(0).getPrimary().equals(old.name()));
    assertThat(writer.awaitMore(2, RealCluster.SOON)).isTrue();
    System.out.println("writes are back after " + Duration.ofNanos(System.nanoTime() - began));
    await("the old server ends")
        .atMost(RealCluster.SOON)
        .until(() -> postmaster.info().command().isEmpty());
  }

  private static void awaitInCheck(NodeId node, String content, String problem) {
    await()
        .atMost(RealCluster.SOON)
        .untilAsserted(() ->
            assertThat(
                    String.join(" ", Run.of(CLUSTER.cluster(), "check").out())
                        .replaceAll(" +", " "))
                .containsPattern(
                    "%s: the %s volume \\(/\\S+\\) %s".formatted(node, content, problem)));
  }

  private void assertReplaced(String content, Function<NodeId, LoopDisks.Hung> fault) {
    NodeId old = CLUSTER.primary();
    ProcessHandle postmaster = findPostmaster(old);
    try (LoopDisks.Hung _ = fault.apply(old)) {
      awaitSuccessor(old, postmaster);
      awaitInCheck(old, content, "hangs");
    }
    OperationRecord operation = CLUSTER.operation();
    assertThat(operation.getOutcome()).isEqualTo(Outcome.OUTCOME_CONFIRMED);
    assertThat(operation.getCause().getVerdict()).isEqualTo(Verdict.VERDICT_STORAGE_HUNG);
    assertThat(RealCluster.fences(operation))
        .containsExactly(FencingEvidenceKind.FENCING_EVIDENCE_KIND_QUORUM_DETACHED);
    assertThat(CLUSTER.awaitSteady().getPrimary()).as("when all follow").isNotEqualTo(old.name());
    assertThat(Run.of(CLUSTER.cluster(), "explain").out())
        .anyMatch(line -> line.strip().equals("why         " + old + ": storage hung"))
        .anyMatch(line -> line.contains("the " + content + " volume ("));
    assertThat(String.join(" ", Run.of(CLUSTER.cluster(), "history").out()))
        .containsPattern(old + " storage hung +(outcome +)?confirmed");
  }
}
