package dev.primacy.manager.agents;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;
import static org.awaitility.Awaitility.await;

import dev.primacy.api.v1.Diagnostic;
import dev.primacy.api.v1.PoolerInstruction;
import dev.primacy.api.v1.PoolerReport;
import dev.primacy.api.v1.PoolerServiceGrpc;
import dev.primacy.api.v1.PoolerStatus;
import dev.primacy.consensus.LogStatus;
import dev.primacy.core.cluster.ReplicatedCommand;
import dev.primacy.core.cluster.TrackedItem;
import dev.primacy.core.cluster.TrackedItems;
import dev.primacy.core.config.PromotionPriority;
import dev.primacy.core.control.ControllerInput;
import dev.primacy.core.evidence.Verdict;
import dev.primacy.core.given.ClusterBuilder;
import dev.primacy.core.given.Sites;
import dev.primacy.core.id.ClusterId;
import dev.primacy.core.time.MonoTime;
import dev.primacy.core.view.PoolerHold;
import dev.primacy.manager.control.ControlLoop;
import dev.primacy.manager.diagnostics.Diagnostics;
import dev.primacy.manager.rpc.LoopbackServer;
import dev.primacy.manager.tracking.KnownPoolers;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.stub.BlockingClientCall;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

final class PoolerStreamsTest {
  private final ControlLoop.Snapshot snapshot =
      new ControlLoop.Snapshot(ClusterBuilder.aCluster().withPrimary("a").view(), Optional.empty());
  private final ClusterId cluster = snapshot.view().state().id();
  private final List<ControllerInput> inputs = new ArrayList<>();
  private final PoolerStreams streams =
      new PoolerStreams(
          () -> new TreeMap<>(Map.of(cluster, snapshot)),
          () ->
              new LogStatus(
                  LogStatus.Role.FOLLOWER, 1, Optional.empty(), 1, 1, List.of(), -1, true),
          (_, input) -> inputs.add(input));

  @Test
  void onlyAManagedSynchronousPrimaryIsKeptAgainstItsHealthChecks() {
    assertThat(mayKeepPrimary(buildSynchronous())).isTrue();
    assertThat(mayKeepPrimary(buildSynchronous().paused())).isFalse();
    assertThat(
            mayKeepPrimary(
                buildSynchronous().apply(new ReplicatedCommand.Release(Optional.empty()))))
        .isFalse();
    assertThat(mayKeepPrimary(buildSynchronous().pendingRule(0, ""))).isFalse();
    assertThat(
            PoolerStreams.mayKeepPrimary(
                new ControlLoop.Snapshot(
                    buildSynchronous().view(), Optional.empty(), Optional.empty(), true)))
        .isFalse();
  }

  @Test
  void aDeadOrReplacedPrimaryIsNotKept() {
    assertThat(mayKeepPrimary(buildSynchronous().given(v -> v.judged(Verdict.AGENT_SILENT))))
        .isTrue();
    assertThat(mayKeepPrimary(buildSynchronous().given(v -> v.judged(Verdict.CRASHED)))).isFalse();
    assertThat(mayKeepPrimary(Sites.withSource(Sites.aWritableSite(), "x standby 1:90 12^")))
        .isFalse();
  }

  @Test
  void anUnreachableNodeCountsOnlyIfItRunsAndMayBecomePrimary() {
    ClusterBuilder cluster =
        buildSynchronous()
            .withStandby("d")
            .withStandby("e")
            .promotion("d", PromotionPriority.MUST_NOT)
            .silent("c", 60_000);
    PoolerReport.Builder report = PoolerReport.newBuilder().setName("HAProxy");
    List.of("b", "c", "d", "stranger")
        .forEach(node -> report.putUnreachableNodes(node, "no route"));
    UnreachableNodes nodes = new UnreachableNodes(cluster.view(), List.of(report.build()));

    assertThat(nodes.listProblems())
        .singleElement()
        .matches(Diagnostics::isProblem)
        .matches(problem -> problem.getMessage().startsWith("HAProxy cannot reach b: no route"));
    assertThat(nodes.listSwitchoverWarnings()).hasSize(1).noneMatch(Diagnostics::isProblem);
  }

  private static ClusterBuilder buildSynchronous() {
    return ClusterBuilder.aCluster().withPrimary("a").withStandby("b").withStandby("c");
  }

  private static boolean mayKeepPrimary(ClusterBuilder cluster) {
    return PoolerStreams.mayKeepPrimary(new ControlLoop.Snapshot(cluster.view(), Optional.empty()));
  }

  @Test
  void manyEmptyWarningsWithALongNameStaySmall() throws Exception {
    PoolerReport report =
        PoolerReport.newBuilder()
            .setCluster(cluster.name())
            .setName("x".repeat(2000))
            .addAllWarnings(Collections.nCopies(1040, ""))
            .build();
    try (LoopbackServer server = new LoopbackServer(streams)) {
      ManagedChannel channel =
          Grpc.newChannelBuilder("127.0.0.1:" + server.port(), InsecureChannelCredentials.create())
              .build();
      List<BlockingClientCall<PoolerReport, PoolerInstruction>> adapters =
          Stream.generate(PoolerServiceGrpc.newBlockingV2Stub(channel)::follow).limit(10).toList();

      List<Diagnostic> warnings =
          await()
              .until(
                  () -> {
                    for (var adapter : adapters) {
                      adapter.write(report); // an adapter counts only while it reports
                    }
                    return streams.listStatuses(cluster).size() == adapters.size()
                        ? streams.listSwitchoverWarnings(cluster)
                        : List.<Diagnostic>of();
                  },
                  found -> !found.isEmpty());
      channel.shutdownNow();

      assertThat(warnings.stream().mapToLong(Diagnostic::getSerializedSize).sum())
          .isLessThan(200_000);
    }
  }

  @Test
  void aPoolerThatIsGoneStaysInTheListWithItsLastReport() throws Exception {
    reportAndLeave(
        PoolerReport.newBuilder()
            .setName("PgBouncer on pg1")
            .setProgram("pgbouncer")
            .setAddress("pg1:6432")
            .setReaderAddress("[::1]:6433")
            .setClients(54));
    var tracked =
        TrackedItems.NONE
            .with(TrackedItem.ofPooler("PgBouncer on pg1", false))
            .with(TrackedItem.ofPooler("HAProxy on pg2", false));

    assertThat(listPoolers(tracked))
        .extracting(
            PoolerStatus::getName,
            PoolerStatus::getProgram,
            PoolerStatus::getAddress,
            PoolerStatus::getReaderAddress,
            PoolerStatus::getClients,
            PoolerStatus::getGone)
        .containsExactly(
            tuple("HAProxy on pg2", "", "", "", 0, true),
            tuple("PgBouncer on pg1", "pgbouncer", "pg1:6432", "[::1]:6433", 54, true));
    assertThat(listPoolers(TrackedItems.NONE)).as("once they are dismissed").isEmpty();
  }

  @Test
  void whatIsNoAddressOrProgramIsDropped() throws Exception {
    reportAndLeave(
        PoolerReport.newBuilder()
            .setProgram("other")
            .setAddress("pg1:6432 sslmode=disable")
            .setReaderAddress("pg1")
            .setClients(-1));

    assertThat(streams.listLastReports(cluster).getFirst().status())
        .isEqualTo(PoolerStatus.newBuilder().setClients(10_000_000).build());
  }

  @Test
  void aPoolerThatHangsKeepsItsLastCountOfClients() throws Exception {
    reportAndLeave(PoolerReport.newBuilder().setClients(54));
    reportAndLeave(PoolerReport.newBuilder().setProblem("no answer"));
    assertThat(streams.listLastReports(cluster).getFirst().status().getClients()).isEqualTo(54);

    reportAndLeave(PoolerReport.newBuilder());
    assertThat(streams.listLastReports(cluster).getFirst().status().getClients()).isZero();
  }

  @Test
  void theEmptyReportOfAnAdapterThatEndsForgetsNeitherAddressNorDrain() throws Exception {
    reportAndLeave(
        PoolerReport.newBuilder().setProgram("haproxy").setAddress("pg1:5000").setDrained(true));
    reportAndLeave(PoolerReport.newBuilder());

    assertThat(streams.listLastReports(cluster).getFirst().status())
        .extracting(PoolerStatus::getProgram, PoolerStatus::getAddress, PoolerStatus::getDrained)
        .containsExactly("haproxy", "pg1:5000", true);
  }

  @Test
  void onlyTheLatestPoolersAreRemembered() {
    var reports = new LastPoolerReports();
    for (int i = 0; i < 300; i++) {
      var report = PoolerReport.newBuilder().setName("p" + i).build();
      var _ = reports.record(cluster, report, new MonoTime(i));
    }
    assertThat(reports.list(cluster)).hasSize(200);
    assertThat(reports.list(cluster).getFirst().status().getName()).isEqualTo("p100");
  }

  private List<PoolerStatus> listPoolers(TrackedItems tracked) {
    return new KnownPoolers(
            tracked, streams.listStatuses(cluster), streams.listLastReports(cluster))
        .listAll();
  }

  private void reportAndLeave(PoolerReport.Builder report) throws Exception {
    try (LoopbackServer server = new LoopbackServer(streams)) {
      ManagedChannel channel =
          Grpc.newChannelBuilder("127.0.0.1:" + server.port(), InsecureChannelCredentials.create())
              .build();
      BlockingClientCall<PoolerReport, PoolerInstruction> adapter =
          PoolerServiceGrpc.newBlockingV2Stub(channel).follow();
      adapter.write(report.setCluster(cluster.name()).build());
      adapter.halfClose();
      assertThat(adapter.read(1, TimeUnit.MINUTES)).as("the end of the stream").isNull();
      channel.shutdownNow();
    }
  }

  @Test
  void ofAnEndedStreamOnlyTheMissingPauseStays() throws Exception {
    reportAndLeave(PoolerReport.newBuilder().addWarnings("large"));

    assertThat(streams.listSwitchoverWarnings(cluster)).isEmpty();
    streams.onSnapshot(snapshot);
    assertThat(inputs).containsExactly(new ControllerInput.PoolersChanged(new PoolerHold(0, 0)));
  }
}
