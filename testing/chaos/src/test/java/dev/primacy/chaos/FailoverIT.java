package dev.primacy.chaos;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.primacy.api.v1.ClusterStatus;
import dev.primacy.api.v1.FencingEvidenceKind;
import dev.primacy.api.v1.OperationRecord;
import dev.primacy.api.v1.Outcome;
import dev.primacy.api.v1.StatusResponse;
import dev.primacy.api.v1.Verdict;
import dev.primacy.core.id.ManagerId;
import dev.primacy.core.id.NodeId;
import dev.primacy.harness.ChaosCluster;
import dev.primacy.harness.ChaosWriter;
import dev.primacy.localcluster.FrozenProcesses;
import dev.primacy.localcluster.LocalCluster;
import dev.primacy.metrics.Page;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Tests failovers of one cluster of real processes. A client writes numbered rows during every
 * fault. In the end, the primary must hold every row that was acknowledged.
 */
@Tag(RealCluster.SHARING)
class FailoverIT {

  private static final Duration GAP = RealCluster.SOON;

  @RegisterExtension static final RealCluster CLUSTER = RealCluster.SHARED;

  private ChaosCluster cluster;
  private ChaosWriter writer;

  @BeforeEach
  void startWriter() throws SQLException {
    cluster = CLUSTER.cluster();
    writer = CLUSTER.startWriterWithLongTimeout();
  }

  @AfterEach
  void everyAcknowledgedRowIsOnTheFinalPrimary() throws SQLException {
    CLUSTER.requireAllRows(writer);
  }

  @Test
  @Tag("basic")
  void aCrashedPrimaryIsReplacedByOneOfItsStandbys() throws InterruptedException {
    NodeId old = cluster.findPrimary();
    long epoch = CLUSTER.epoch();
    var _ = cluster.server(old).kill();
    assertThat(writer.awaitGap(0, GAP)).isPresent();
    ClusterStatus status = CLUSTER.awaitSteady();
    assertThat(status.getPrimary()).isNotEqualTo(old.name());
    assertThat(status.getEpoch()).isEqualTo(epoch + 1);
    OperationRecord operation = CLUSTER.operation();
    assertThat(operation.getOutcome()).isEqualTo(Outcome.OUTCOME_CONFIRMED);
    assertThat(operation.getCause().getNode()).isEqualTo(old.name());
    assertThat(RealCluster.fences(operation))
        .containsExactly(FencingEvidenceKind.FENCING_EVIDENCE_KIND_QUORUM_DETACHED);
    assertThat(operation.getChoice().getRankingCount()).isEqualTo(2);
    assertThat(operation.getPhaseTimesList()).isNotEmpty();
    tellOfTheCrash(ScrapedMetrics.of(cluster), epoch + 1);
  }

  private static void tellOfTheCrash(ScrapedMetrics scraped, long epoch) {
    assertThat(scraped.managers())
        .allSatisfy(page ->
            assertThat(page.of("primacy_operations_total"))
                .anyMatch(series ->
                    series.contains("fence=\"quorum_detached\"")
                        && series.contains("verdict=\"crashed\"")
                        && series.contains("outcome=\"confirmed\"")));
    assertThat(scraped.managers())
        .anyMatch(page -> page.only("primacy_cluster_unavailable_seconds_total") > 0);
    Page leader = scraped.leader();
    assertThat(leader.only("primacy_cluster_epoch")).isEqualTo((double) epoch);
    assertThat(leader.only("primacy_cluster_primary_up")).isEqualTo(1);
    assertThat(leader.of("primacy_node_lag_seconds")).hasSize(2 * 3);
    assertThat(leader.of("primacy_operation_phase_seconds_count"))
        .anyMatch(series -> series.contains("phase=\"promoted\""));
    assertThat(scraped.agents())
        .filteredOn(
            page -> page.of("primacy_agent_server_state").toString().contains("\"primary\""))
        .hasSize(1)
        .allMatch(page -> !page.of("primacy_agent_commit_probe_seconds_count").isEmpty());
  }

  @Test
  @Tag("basic")
  void theNextLeaderFinishesWhenOneDiesTogetherWithThePrimary() throws InterruptedException {
    int earlierGaps = writer.gaps().size();
    NodeId old = cluster.findPrimary();
    ManagerId leader = LocalCluster.findLeader(cluster.fetchStatus().orElseThrow()).orElseThrow();
    double before = sumAvailableSecondsWithout(leader);
    var _ = cluster.server(old).kill();
    cluster.killManager(leader);

    assertThat(writer.awaitGap(earlierGaps, GAP)).isPresent();
    cluster.startManager(leader);
    assertThat(CLUSTER.awaitSteady().getPrimary()).isNotEqualTo(old.name());

    cluster.awaitManagers(RealCluster.RECOVERY_TIMEOUT);
    assertThat(sumAvailableSecondsWithout(leader))
        .as("the next leader continues to count")
        .isGreaterThan(before);
  }

  private double sumAvailableSecondsWithout(ManagerId restarted) {
    String metric = "primacy_cluster_available_seconds_total";
    return ScrapedMetrics.of(cluster).managers().stream()
        .filter(page -> !page.of(metric).toString().contains('"' + restarted.name() + '"'))
        .mapToDouble(page -> page.only(metric))
        .sum();
  }

  @Test
  @Tag("nightly")
  void aHostOfWhichOnlyTheKernelIsLeftIsReplaced() throws InterruptedException {
    NodeId old = cluster.findPrimary();
    cluster.killHost(old);
    assertThat(writer.awaitGap(0, GAP)).isPresent();
    OperationRecord operation = CLUSTER.operation();
    cluster.startAgent(old);
    assertThat(operation.getCause().getVerdict()).isEqualTo(Verdict.VERDICT_CRASHED);
    assertThat(RealCluster.fences(operation))
        .containsExactly(FencingEvidenceKind.FENCING_EVIDENCE_KIND_QUORUM_DETACHED);
  }

  @Test
  @Tag("basic")
  void aFrozenPrimaryIsReplacedAndAcknowledgesNothingWhenItThaws() throws SQLException {
    writer.close();
    writer = CLUSTER.startWriter(); // a patient one would wait ten seconds for the frozen server
    NodeId old = cluster.findPrimary();
    OperationRecord operation;
    try (FrozenProcesses _ = cluster.freezeHost(old)) {
      assertThat(writer.awaitGap(0, GAP)).isPresent();
      operation = CLUSTER.operation();
    }
    assertThat(operation.getCause().getVerdict()).isEqualTo(Verdict.VERDICT_FROZEN);
    assertThat(RealCluster.fences(operation))
        .containsExactly(FencingEvidenceKind.FENCING_EVIDENCE_KIND_QUORUM_DETACHED);
    assertThat(CLUSTER.awaitSteady().getPrimary()).isNotEqualTo(old.name());
  }

  @Test
  void aFrozenServerWhoseAgentRunsIsReplaced() throws InterruptedException {
    NodeId old = cluster.findPrimary();
    try (FrozenProcesses _ = cluster.freezeServer(old)) {
      assertThat(writer.awaitGap(0, GAP)).isPresent();
    }
    OperationRecord operation = CLUSTER.operation();
    assertThat(operation.getCause().getVerdict()).isEqualTo(Verdict.VERDICT_FROZEN);
  }

  @Test
  void aFrozenAgentAloneIsNoReasonForAFailover() {
    NodeId primary = cluster.findPrimary();
    long epoch = CLUSTER.epoch();
    try (FrozenProcesses _ = cluster.freezeAgent(primary)) {
      cluster.await(
          "the verdict that the agent is silent",
          GAP,
          s -> s.getClusters(0).getVerdict() == Verdict.VERDICT_AGENT_SILENT);
      int before = writer.countAcknowledged();
      await().atMost(GAP).until(() -> writer.countAcknowledged() > before + 1000);
    }
    assertThat(writer.gaps()).isEmpty();
    assertThat(CLUSTER.epoch()).isEqualTo(epoch);
  }

  @Test
  @Tag("nightly")
  void aSecondCrashDuringTheRecoveryFromTheFirstLosesNothing() throws InterruptedException {
    NodeId first = cluster.findPrimary();
    long epoch = CLUSTER.epoch();
    var _ = cluster.server(first).kill();
    // As soon as another node is primary, before the first one has rejoined.
    await()
        .atMost(GAP)
        .pollInterval(Duration.ofMillis(5))
        .until(() -> !cluster.findPrimary().equals(first));
    var _ = cluster.server(cluster.findPrimary()).kill();
    assertThat(CLUSTER.awaitSteady().getEpoch()).isGreaterThanOrEqualTo(epoch + 2);
    assertThat(writer.awaitGap(0, GAP)).isPresent();
  }

  @Test
  void aDeadStandbyLeavesTheRuleAndComesBack() {
    NodeId primary = cluster.findPrimary();
    NodeId standby = CLUSTER.testbed().standby(_ -> true);
    cluster.killAgent(standby); // this server is not started again
    var _ = cluster.server(standby).kill();
    cluster.await(
        "the dead standby to leave the rule",
        GAP,
        s ->
            s.getClusters(0).getDurability().getSyncStandbysList().size() == 1
                && !syncStandbys(s).contains(standby.name()));
    int before = writer.countAcknowledged();
    await().atMost(GAP).until(() -> writer.countAcknowledged() > before + 100);
    cluster.startAgent(standby);
    cluster.await(
        "the standby to be synchronous again",
        RealCluster.RECOVERY_TIMEOUT,
        s -> syncStandbys(s).contains(standby.name()));
    assertThat(cluster.findPrimary()).isEqualTo(primary);
  }

  @Test
  void writesGoOnWhileAllManagersAreGone() {
    NodeId primary = cluster.findPrimary();
    List<ManagerId> managers =
        cluster.fetchStatus().orElseThrow().getManagersList().stream()
            .map(m -> new ManagerId(m.getId()))
            .toList();
    managers.forEach(cluster::killManager);
    int before = writer.countAcknowledged();
    await().atMost(GAP).until(() -> writer.countAcknowledged() > before + 1000);
    assertThat(writer.gaps()).isEmpty();
    managers.forEach(cluster::startManager);
    var _ = CLUSTER.awaitSteady();
    assertThat(cluster.findPrimary()).isEqualTo(primary);
    assertThat(writer.gaps()).isEmpty();
  }

  private static List<String> syncStandbys(StatusResponse status) {
    return status.getClusters(0).getDurability().getSyncStandbysList();
  }
}
