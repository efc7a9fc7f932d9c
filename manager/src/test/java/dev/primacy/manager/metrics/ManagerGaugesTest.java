package dev.primacy.manager.metrics;

import static dev.primacy.core.given.ClusterBuilder.aCluster;
import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.api.v1.LagTimes;
import dev.primacy.api.v1.ManagerRole;
import dev.primacy.api.v1.ServerDetails;
import dev.primacy.api.v1.StatusResponse;
import dev.primacy.consensus.LogStatus;
import dev.primacy.consensus.LogStatus.Role;
import dev.primacy.core.cluster.ReplicatedCommand;
import dev.primacy.core.config.Policy;
import dev.primacy.core.durability.DurabilityRule;
import dev.primacy.core.evidence.Verdict;
import dev.primacy.core.given.ClusterBuilder;
import dev.primacy.core.given.ViewBuilder;
import dev.primacy.core.id.ClusterId;
import dev.primacy.core.id.ManagerId;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.report.HostCondition;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.speed.ClientProbeResult;
import dev.primacy.core.view.NoActionReason;
import dev.primacy.manager.control.ControlLoop.Snapshot;
import dev.primacy.manager.control.ReportGaps;
import dev.primacy.manager.diagnostics.DiagnosticCode;
import dev.primacy.manager.diagnostics.Diagnostics;
import dev.primacy.manager.diagnostics.fitness.ClientDiagnostics;
import dev.primacy.manager.status.ClusterStatusMapper;
import dev.primacy.metrics.Metrics;
import dev.primacy.metrics.Page;
import dev.primacy.os.WallClock;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class ManagerGaugesTest {

  private final Map<NodeId, ServerDetails> details = new HashMap<>();
  private final ClusterBuilder cluster =
      aCluster().withPrimary("a").withStandby("b").withStandby("c");
  private final ReportGaps gaps = new ReportGaps(Duration.ZERO, ViewBuilder.NOW.minusMillis(9_000));
  private String primaryError = "";

  @Test
  void everyManagerTellsOfItself() {
    Page page = page(Role.FOLLOWER);
    assertThat(page.of("primacy_manager_role"))
        .containsExactly("primacy_manager_role{manager=\"m1\",role=\"follower\"}");
    assertThat(page.value("primacy_raft_term", "manager=\"m1\"")).isEqualTo(7);
    assertThat(page.value("primacy_raft_committed_index", "manager=\"m1\"")).isEqualTo(41);
    assertThat(page.value("primacy_raft_applied_index", "manager=\"m1\"")).isEqualTo(40);
    assertThat(page.value("primacy_raft_member_silent_seconds", "manager=\"m1\",peer=\"m2\""))
        .isEqualTo(0.25);
  }

  @Test
  void onlyTheLeaderTellsOfClusters() {
    assertThat(page(Role.LEADER).of("primacy_cluster_primary_up")).hasSize(1);
    assertThat(page(Role.FOLLOWER).samples().keySet())
        .noneMatch(series -> series.startsWith("primacy_cluster_"))
        .noneMatch(series -> series.startsWith("primacy_node_state"))
        .noneMatch(series -> series.startsWith("primacy_node_lag"))
        .anyMatch(series -> series.startsWith("primacy_node_agent_up"));
  }

  @Test
  void onlyThePrimaryTellsTheAgeOfTheLastBackup() {
    String metric = "primacy_cluster_backup_age_seconds";
    long now = WallClock.millis();
    details.put(new NodeId("b"), ServerDetails.newBuilder().setLastBackupMillis(now).build());
    assertThat(page(Role.LEADER).of(metric)).isEmpty();

    long dayAgo = now - Duration.ofDays(1).toMillis();
    details.put(new NodeId("a"), ServerDetails.newBuilder().setLastBackupMillis(dayAgo).build());
    assertThat(page(Role.LEADER).value(metric, "cluster=\"orders\",manager=\"m1\""))
        .isBetween(86_000.0, 90_000.0);
  }

  @Test
  void noFailoverIsPromisedWhileThePrimaryLocksOutItsStandbys() {
    assertThat(page(Role.LEADER).value("primacy_cluster_failover_possible", CLUSTER)).isEqualTo(1);
    primaryError = "the role replicator does not have the password";
    assertThat(page(Role.LEADER).value("primacy_cluster_failover_possible", CLUSTER)).isZero();
  }

  @Test
  void everyManagerReportsWhichAgentsItHears() {
    cluster.silent("b", 2_500);
    Page page = page(Role.FOLLOWER);
    assertThat(page.value("primacy_node_agent_up", of("a"))).isEqualTo(1);
    assertThat(page.value("primacy_node_agent_up", of("b"))).isZero();
    assertThat(page.value("primacy_node_report_age_seconds", of("b"))).isEqualTo(2.5);
  }

  @Test
  void everyManagerReportsTheLongestSilenceOfEachNode() {
    ClusterId id = cluster.state().id();
    gaps.recordReport(id, new NodeId("b"), 1, ViewBuilder.NOW.minusMillis(4_200));
    gaps.recordReport(id, new NodeId("b"), 1, ViewBuilder.NOW);
    Page page = page(Role.FOLLOWER);
    assertThat(page.of("primacy_node_longest_silence_seconds")).hasSize(1);
    assertThat(page.value("primacy_node_longest_silence_seconds", of("b"))).isEqualTo(4.2);
  }

  @Test
  void aSteadyClusterIsHealthy() {
    Page page = page(Role.LEADER);
    assertThat(page.value("primacy_cluster_primary_up", CLUSTER)).isEqualTo(1);
    assertThat(page.value("primacy_cluster_epoch", CLUSTER)).isEqualTo(1);
    assertThat(page.value("primacy_cluster_begun_epoch", CLUSTER)).isEqualTo(1);
    assertThat(page.value("primacy_cluster_sync_standbys", CLUSTER)).isEqualTo(2);
    assertThat(page.value("primacy_cluster_sync_standbys_streaming", CLUSTER)).isEqualTo(2);
    assertThat(page.value("primacy_cluster_rule_required_acknowledgements", CLUSTER)).isEqualTo(1);
    assertThat(page.value("primacy_cluster_durability_reduced", CLUSTER)).isZero();
    assertThat(page.of("primacy_cluster_phase"))
        .containsExactly("primacy_cluster_phase{" + CLUSTER + ",phase=\"steady\"}");
    assertThat(page.of("primacy_node_state"))
        .containsExactlyInAnyOrder(
            state("a", "primary", "running"),
            state("b", "standby", "streaming"),
            state("c", "standby", "streaming"));
  }

  @ParameterizedTest
  @CsvSource({
    "HEALTHY,1",
    "AGENT_SILENT,1",
    "NO_LOCAL_ANSWER,1",
    "CUT_OFF,1",
    "SUSPECTED,0",
    "CRASHED,0",
    "UNREACHABLE,0",
    "FROZEN,0",
    "STORAGE_HUNG,0"
  })
  void aPrimaryIsUpWhereNothingSpeaksAgainstIt(Verdict verdict, double up) {
    cluster.given(v -> v.judged(verdict));
    assertThat(page(Role.LEADER).value("primacy_cluster_primary_up", CLUSTER)).isEqualTo(up);
  }

  @Test
  void aPrimaryWhoseNewClientsFailIsNotUp() {
    var probe =
        new ClientProbeResult(
            ClientProbeResult.State.FAILED, "too many clients", Duration.ofSeconds(20));
    cluster.facts("a", f -> f.condition(HostCondition.UNKNOWN.withClientProbe(probe)));
    assertThat(page(Role.LEADER).value("primacy_cluster_primary_up", CLUSTER)).isZero();
  }

  @Test
  void aPrimaryThatOnlyItsOwnProbeCannotReachIsUp() {
    var probe =
        new ClientProbeResult(
            ClientProbeResult.State.PORT_FAULT, "127.0.0.1:5432 is silent", Duration.ofSeconds(20));
    cluster.facts("a", f -> f.condition(HostCondition.UNKNOWN.withClientProbe(probe)));
    assertThat(page(Role.LEADER).value("primacy_cluster_primary_up", CLUSTER)).isOne();
    assertThat(new ClientDiagnostics(cluster.view()).find())
        .singleElement()
        .matches(DiagnosticCode.CLIENT_PROBE_REFUSED::matches)
        .satisfies(found -> assertThat(found.toString()).contains("127.0.0.1:5432", "firewall"));
  }

  @Test
  void aPrimaryWhoseCommitsHangIsNotUp() {
    assertThat(page(Role.LEADER).value("primacy_cluster_commit_wait_seconds", CLUSTER)).isZero();
    cluster.given(v -> v.unacknowledged(100, 4_500));
    Page page = page(Role.LEADER);
    assertThat(page.value("primacy_cluster_commit_wait_seconds", CLUSTER)).isEqualTo(4.5);
    assertThat(page.value("primacy_cluster_primary_up", CLUSTER)).isZero();
  }

  @Test
  void thereIsNoPrimaryWhileAnotherIsPutInItsPlace() {
    cluster.begin();
    Page page = page(Role.LEADER);
    assertThat(page.value("primacy_cluster_primary_up", CLUSTER)).isZero();
    assertThat(page.value("primacy_cluster_epoch", CLUSTER)).isEqualTo(1);
    assertThat(page.value("primacy_cluster_begun_epoch", CLUSTER)).isEqualTo(2);
  }

  @Test
  void aWeakerRuleThatMayBeInEffectAlreadyIsDegraded() {
    cluster.apply(new ReplicatedCommand.ChangeRule(DurabilityRule.NONE_REQUIRED));
    Page page = page(Role.LEADER);
    assertThat(page.value("primacy_cluster_rule_required_acknowledgements", CLUSTER)).isZero();
    assertThat(page.value("primacy_cluster_durability_reduced", CLUSTER)).isEqualTo(1);
  }

  @Test
  void aRuleThatNamesThePrimarysZoneBreaksThePromise() {
    ClusterBuilder zoned =
        aCluster(Policy.QUORUM.withOtherZone(true)).withPrimary("a").withStandby("b");
    assertThat(page(Role.LEADER, zoned.inZones("x y")).of("primacy_diagnostic"))
        .noneMatch(series -> series.contains("zone"));
    assertThat(page(Role.LEADER, zoned.inZones("x x")).of("primacy_diagnostic"))
        .anyMatch(series -> series.matches(".*zone_promise_broken.*severity=\"problem\".*"));
    assertThat(page(Role.FOLLOWER, zoned).of("primacy_diagnostic")).isEmpty();
  }

  @Test
  void aClusterThatIsAsynchronousByChoiceIsNotDegraded() {
    ClusterBuilder async = aCluster(Policy.ASYNC).withPrimary("a").withStandby("b");
    assertThat(page(Role.LEADER, async).value("primacy_cluster_durability_reduced", CLUSTER))
        .isZero();
  }

  @Test
  void lagIsReportedForStreamingStandbys() {
    String b = cluster.grant("b").applicationName();
    String c = cluster.grant("c").applicationName();
    cluster.primary(p -> p.at("1:300").walsender(b, 180).noWalsender(c));
    Page page = page(Role.LEADER);
    assertThat(page.value("primacy_node_lag_bytes", of("b") + ",stage=\"flush\"")).isEqualTo(120);
    assertThat(page.of("primacy_node_lag_bytes")).hasSize(3).noneMatch(s -> s.contains(of("c")));
    assertThat(page.value("primacy_cluster_sync_standbys_streaming", CLUSTER)).isEqualTo(1);
  }

  @Test
  void lagInTimeIsWhatPostgresqlMeasured() {
    String b = cluster.grant("b").applicationName();
    LagTimes lag = LagTimes.newBuilder().setWriteMillis(2).setFlushMillis(5).build();
    details.put(new NodeId("a"), ServerDetails.newBuilder().putStandbyLags(b, lag).build());
    Page page = page(Role.LEADER);
    assertThat(page.value("primacy_node_lag_seconds", of("b") + ",stage=\"write\""))
        .isEqualTo(0.002);
    assertThat(page.value("primacy_node_lag_seconds", of("b") + ",stage=\"flush\""))
        .isEqualTo(0.005);
    assertThat(page.value("primacy_node_lag_seconds", of("b") + ",stage=\"replay\"")).isZero();
  }

  @Test
  void nobodyStreamsFromAPrimaryThatSaysNothing() {
    cluster.sees("a", new ObservedServer.Down(false));
    assertThat(page(Role.LEADER).of("primacy_cluster_sync_standbys_streaming")).isEmpty();
  }

  @Test
  void whatTheLeaderWaitsForIsReportedByName() {
    Snapshot waiting =
        new Snapshot(cluster.view(), Optional.of(NoActionReason.NOBODY_COULD_REPLACE_IT));
    assertThat(page(Role.LEADER, waiting).of("primacy_cluster_waiting"))
        .containsExactly(
            "primacy_cluster_waiting{" + CLUSTER + ",reason=\"nobody_could_replace_it\"}");
  }

  @Test
  void aFollowerReportsABugInItsController() {
    Snapshot failed = new Snapshot(cluster.view(), Optional.empty(), Optional.of("a bug"), false);
    assertThat(page(Role.FOLLOWER, failed).only("primacy_controller_failed")).isOne();
    assertThat(page(Role.FOLLOWER).of("primacy_controller_failed")).isEmpty();
  }

  @Test
  void anObservedClusterHasNothingThatAnAlertOnFailoverReads() {
    cluster.apply(new ReplicatedCommand.Release(Optional.of(new NodeId("a"))));
    Page page = page(Role.LEADER);
    assertThat(page.only("primacy_cluster_primary_up")).isOne();
    assertThat(page.samples().keySet())
        .noneMatch(name -> name.matches("primacy_cluster_(failover|durability|backup).*"));
    assertThat(
            page(Role.LEADER, cluster.sees("a", new ObservedServer.Down(false)))
                .only("primacy_cluster_primary_up"))
        .isZero();
    assertThat(page(Role.LEADER, cluster.silent("a", 60_000)).of("primacy_cluster_primary_up"))
        .isEmpty();
  }

  private static final String CLUSTER = "cluster=\"orders\",manager=\"m1\"";

  private static String of(String node) {
    return CLUSTER + ",node=\"" + node + "\"";
  }

  private static String state(String node, String role, String state) {
    return "primacy_node_state{%s,role=\"%s\",state=\"%s\"}".formatted(of(node), role, state);
  }

  private Page page(Role role) {
    return page(role, cluster);
  }

  private Page page(Role role, ClusterBuilder given) {
    return page(role, new Snapshot(given.view(), Optional.empty()));
  }

  private Page page(Role role, Snapshot snapshot) {
    TreeMap<ClusterId, Snapshot> snapshots = new TreeMap<>();
    snapshots.put(snapshot.view().state().id(), snapshot);
    LogStatus.Member peer =
        new LogStatus.Member(
            new ManagerId("m2"),
            1,
            "m2.example:7401",
            "m2.example:7400",
            OptionalLong.empty(),
            OptionalLong.empty(),
            OptionalLong.of(250));
    LogStatus status = new LogStatus(role, 7, Optional.empty(), 41, 40, List.of(peer), -1, true);
    Metrics metrics = Metrics.ofManager("m1");
    StatusResponse.Builder facts =
        StatusResponse.newBuilder()
            .addClusters(ClusterStatusMapper.write(snapshot.view(), snapshot.waiting(), details));
    facts.addManagersBuilder().setId("m1").setRole(ManagerRole.MANAGER_ROLE_LEADER);
    if (!primaryError.isEmpty()) {
      facts.getClustersBuilder(0).getNodesBuilder(0).setTrouble(primaryError);
    }
    metrics.setGaugeSource(
        new ManagerGauges(() -> status, () -> snapshots, _ -> details, gaps, () -> ViewBuilder.NOW)
            .andThen(
                new DiagnosticGauges(() -> status, () -> Diagnostics.addTo(facts.build(), 0))));
    return Page.read(metrics.renderPage());
  }
}
