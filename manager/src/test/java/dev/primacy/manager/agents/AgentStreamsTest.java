package dev.primacy.manager.agents;

import static dev.primacy.core.given.ClusterBuilder.aCluster;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.primacy.api.ConnectionSecurity;
import dev.primacy.api.Refusal;
import dev.primacy.api.v1.ActivityFound;
import dev.primacy.api.v1.AgentMessage;
import dev.primacy.api.v1.CertificateStatus;
import dev.primacy.api.v1.Lineage;
import dev.primacy.api.v1.Position;
import dev.primacy.api.v1.ReportUpdate;
import dev.primacy.api.v1.Server;
import dev.primacy.api.v1.ServerDetails;
import dev.primacy.api.v1.ServerFinding;
import dev.primacy.consensus.LogStatus;
import dev.primacy.core.cluster.AllClusters;
import dev.primacy.core.cluster.ClusterState;
import dev.primacy.core.cluster.ReplicatedCommand;
import dev.primacy.core.config.NodeSettings;
import dev.primacy.core.control.ControllerInput;
import dev.primacy.core.given.FactsBuilder;
import dev.primacy.core.given.MemoryBuilder;
import dev.primacy.core.id.ClusterId;
import dev.primacy.core.id.ManagerId;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.order.Goal;
import dev.primacy.core.order.Order;
import dev.primacy.core.order.OrderStamp;
import dev.primacy.core.report.AgentMemory;
import dev.primacy.core.report.LocalFacts;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.manager.CallingAgent;
import dev.primacy.manager.control.FakeLog;
import dev.primacy.manager.diagnostics.Diagnostics;
import dev.primacy.manager.rpc.LoopbackServer;
import dev.primacy.metrics.Metrics;
import dev.primacy.metrics.Page;
import dev.primacy.tls.CertificateHolder;
import dev.primacy.tls.CertificateRole;
import dev.primacy.tls.TestCa;
import dev.primacy.tls.TlsFiles;
import io.grpc.ChannelCredentials;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests how a manager handles agents that connect over real gRPC streams. */
final class AgentStreamsTest {

  private static final int SOON = 10;
  private static final AgentMemory ENROLLED = MemoryBuilder.aMemory().enrolmentIndex(5).build();

  private static final LogStatus.Member MEMBER =
      new LogStatus.Member(
          new ManagerId("m2"),
          1,
          "m2.example:7401",
          "m2.example:7400",
          OptionalLong.empty(),
          OptionalLong.empty(),
          OptionalLong.empty());

  private final ClusterState state = aCluster().withPrimary("a").withStandby("b").state();
  private volatile AllClusters all = FakeLog.only(state);
  private final BlockingQueue<ControllerInput> inbox = new ArrayBlockingQueue<>(1000);
  private final Metrics metrics = Metrics.ofManager("m1");
  private final AgentStreams streams =
      new AgentStreams(
          new ManagerId("m1"),
          () -> all,
          _ -> Optional.empty(),
          (_, input) -> inbox.add(input),
          () ->
              new LogStatus(
                  LogStatus.Role.FOLLOWER,
                  1,
                  Optional.of(new ManagerId("m2")),
                  7,
                  7,
                  List.of(MEMBER),
                  6,
                  true),
          metrics);
  private LoopbackServer server;

  @BeforeEach
  void serve() throws IOException {
    server = new LoopbackServer(streams);
  }

  @AfterEach
  void stop() {
    server.close();
  }

  @Test
  void anAgentCannotReportTheCertificateOfAnotherNode() {
    CallingAgent agent = agent("b", 1);
    agent.report(CertificateStatus.newBuilder().setHolder("agent orders/a").build());
    List<CertificateStatus> known =
        await()
            .atMost(SOON, TimeUnit.SECONDS)
            .until(
                () -> {
                  agent.report(ENROLLED, FactsBuilder.facts().build());
                  return streams.listCertificates(state.id());
                },
                all -> !all.isEmpty());
    assertThat(known).extracting(CertificateStatus::getHolder).containsExactly("agent orders/b");
  }

  @Test
  void theListsAndTextsOfAReportAreShortenedButNotALineage() {
    ServerDetails.Builder details = ServerDetails.newBuilder().setServerVersion("x".repeat(50_000));
    details.addAllFindings(Collections.nCopies(50_000, ServerFinding.getDefaultInstance()));
    CallingAgent agent = agent("b", 1);

    agent.report(ENROLLED, FactsBuilder.facts().build());
    agent.send(
        AgentMessage.newBuilder()
            .setUpdate(
                ReportUpdate.newBuilder()
                    .setDetails(details)
                    .setServer(Server.newBuilder().setAbsent(Server.Absent.getDefaultInstance())))
            .build());

    ServerDetails kept =
        await()
            .until(
                () ->
                    streams
                        .details(state.id())
                        .getOrDefault(new NodeId("b"), ServerDetails.getDefaultInstance()),
                found -> found.getFindingsCount() > 0);
    assertThat(kept.getFindingsCount()).isEqualTo(1000);
    assertThat(kept.getServerVersion()).hasSizeLessThanOrEqualTo(4000);

    Lineage old =
        Lineage.newBuilder()
            .addAllBranches(Collections.nCopies(5000, Position.getDefaultInstance()))
            .build();
    assertThat(ReportLimits.OF_AGENT.shorten(old)).isEqualTo(old);
  }

  @Test
  void anAgentIsHeardFromItsFirstReportOn() throws InterruptedException {
    CallingAgent agent = agent("b", 1);
    agent.report(ENROLLED, FactsBuilder.facts().build());
    assertThat(next()).isEqualTo(new ControllerInput.Connection(new NodeId("b"), true, false));
    assertThat(next()).isInstanceOf(ControllerInput.Reported.class);
  }

  @Test
  void onlyTheIntervalsAfterReportsOfAPrimaryAreMeasured() throws InterruptedException {
    LocalFacts primary = aCluster().withPrimary("a").observationsByNode().report("a").facts();
    LocalFacts absent = FactsBuilder.facts(new ObservedServer.Absent()).build();
    CallingAgent agent = agent("a", 1);
    List<LocalFacts> reports = List.of(primary, primary, absent, absent, absent);
    reports.forEach(facts -> agent.report(ENROLLED, facts));
    assertThat(next()).isInstanceOf(ControllerInput.Connection.class);
    for (int i = 0; i < reports.size(); i++) {
      assertThat(next()).isInstanceOf(ControllerInput.Reported.class);
    }
    Page page = Page.read(metrics.renderPage());
    assertThat(page.only("primacy_primary_report_interval_seconds_count")).isEqualTo(2);
    assertThat(page.only("primacy_primary_report_interval_seconds_sum"))
        .isStrictlyBetween(0.0, 20.0);
  }

  @Test
  void anAgentCannotUseTheCertificateOfAnotherNode(@TempDir Path files) throws Exception {
    TestCa ca = TestCa.create(files);
    CertificateHolder manager = new CertificateHolder(CertificateRole.MANAGER, "m1");
    CertificateHolder a = new CertificateHolder(CertificateRole.AGENT, state.id() + "/a");
    ca.issue(manager, 1);
    ca.issue(a, 1);
    ChannelCredentials credentials =
        ConnectionSecurity.createChannelCredentials(Optional.of(TlsFiles.open(files, a, _ -> {})));
    try (LoopbackServer secure =
        new LoopbackServer(List.of(streams), Optional.of(TlsFiles.open(files, manager, _ -> {})))) {
      CallingAgent other = new CallingAgent(secure.port(), credentials, state.id(), "b", 1);
      assertThat(other.refusal().reason()).isEqualTo(Refusal.Reason.NOT_ALLOWED);
      assertThat(other.refusal().message()).contains("certificate of agent " + a.name());
      CallingAgent own = new CallingAgent(secure.port(), credentials, state.id(), "a", 2);
      own.report(ENROLLED, FactsBuilder.facts().build());
      assertThat(next()).isEqualTo(new ControllerInput.Connection(new NodeId("a"), true, false));
      own.hangUp();
    }
  }

  @Test
  void anAgentIsAskedWhatGoesOnInItsServer() throws InterruptedException {
    agent("b", 1).report(ENROLLED, FactsBuilder.facts().build());
    assertThat(next()).isInstanceOf(ControllerInput.Connection.class);
    assertThat(
            streams
                .questions()
                .queryActivity(state.id(), List.of(new NodeId("a"), new NodeId("b"))))
        .as("the agent of a has no stream here")
        .map(ActivityFound::hasFound)
        .containsExactly(false, true);
  }

  @Test
  void anAgentWithoutMemoryDoesNotDisplaceARunningOne() throws InterruptedException {
    CallingAgent first = agent("b", 1);
    first.report(ENROLLED, FactsBuilder.facts().build());
    assertThat(next()).isEqualTo(new ControllerInput.Connection(new NodeId("b"), true, false));
    assertThat(next()).isInstanceOf(ControllerInput.Reported.class);

    CallingAgent second = agent("b", 2);
    second.report(AgentMemory.UNENROLLED, FactsBuilder.facts(new ObservedServer.Absent()).build());
    assertThat(second.refusal().reason()).isEqualTo(Refusal.Reason.NODE_CLAIMED_TWICE);
    assertThat(second.refusal().message()).contains("node b", "agent.node");

    first.report(ENROLLED, FactsBuilder.facts().incarnation(7).build());
    assertThat(next())
        .as("nothing else came of the second")
        .isInstanceOfSatisfying(
            ControllerInput.Reported.class,
            r -> assertThat(r.report().incarnation().server()).isEqualTo(7));
  }

  @Test
  void ofTwoAgentsThatRememberNeitherIsBelieved() throws InterruptedException {
    agent("b", 1).report(ENROLLED, FactsBuilder.facts().build());
    assertThat(next()).isEqualTo(new ControllerInput.Connection(new NodeId("b"), true, false));
    assertThat(next()).isInstanceOf(ControllerInput.Reported.class);
    CallingAgent second = agent("b", 2);
    second.report(ENROLLED, FactsBuilder.facts().build());
    assertThat(next()).isEqualTo(new ControllerInput.Connection(new NodeId("b"), true, true));
    assertThat(next()).isInstanceOf(ControllerInput.Reported.class);
    second.report(ENROLLED, FactsBuilder.facts().incarnation(7).build());
    assertThat(next())
        .as("a control loop that has just started may have missed it")
        .isEqualTo(new ControllerInput.Connection(new NodeId("b"), true, true));
    assertThat(Diagnostics.describe(streams.listRefusedAgents(state).getFirst()))
        .contains("host1:5432", "host2:5432", "127.0.0.1");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aReplacedHostIsStoppedAndDisturbsNobody(boolean successorRuns) throws InterruptedException {
    var successor =
        new ReplicatedCommand.Register(
            new NodeId("b"), NodeSettings.forAddress("host2:5432"), false, false, 50);
    all = FakeLog.only(state.apply(successor, state.revision(), 51, 0));
    if (successorRuns) {
      agent("b", 2)
          .report(MemoryBuilder.aMemory().enrolmentIndex(50).build(), FactsBuilder.facts().build());
      assertThat(next()).isInstanceOf(ControllerInput.Connection.class);
      assertThat(next()).isInstanceOf(ControllerInput.Reported.class);
    }

    CallingAgent old = agent("b", 1);
    old.report(ENROLLED, FactsBuilder.facts().build());

    assertThat(old.refusal().message()).contains("was replaced", "host1:5432", "host2:5432");
    assertThat(old.orders()).extracting(Order::goal).containsExactly(new Goal.Stopped());
    assertThat(Diagnostics.describe(streams.listRefusedAgents(state).getFirst()))
        .isEqualTo(old.refusal().message());
    assertThat(inbox).isEmpty();
  }

  @Test
  void anAgentThatRemembersTakesThePlaceOfOneThatDoesNot() throws InterruptedException {
    CallingAgent impostor = agent("b", 1);
    impostor.report(
        AgentMemory.UNENROLLED, FactsBuilder.facts(new ObservedServer.Absent()).build());
    assertThat(next()).isEqualTo(new ControllerInput.Connection(new NodeId("b"), true, false));
    assertThat(next()).isInstanceOf(ControllerInput.Reported.class);
    agent("b", 2).report(ENROLLED, FactsBuilder.facts().build());
    assertThat(impostor.refusal().reason()).isEqualTo(Refusal.Reason.NODE_CLAIMED_TWICE);
    assertThat(next()).isEqualTo(new ControllerInput.Connection(new NodeId("b"), true, false));
  }

  @Test
  void dataOfAnotherClusterIsRefusedWithBothIdentifiers() {
    CallingAgent agent = agent("d", 1);
    agent.report(
        AgentMemory.UNENROLLED,
        FactsBuilder.facts(new ObservedServer.Down(false)).systemId(5).build());
    assertThat(agent.refusal().reason()).isEqualTo(Refusal.Reason.FOREIGN_DATA);
    assertThat(agent.refusal().message())
        .contains("is 5", "is " + FactsBuilder.SYSTEM_ID, "agent.postgres.data_dir");
    assertThat(inbox).isEmpty();
  }

  @Test
  void anUnknownClusterIsRefusedWithTheCommandThatMakesIt() {
    CallingAgent agent = new CallingAgent(server.port(), new ClusterId("nope"), "b", 1);
    agent.report(AgentMemory.UNENROLLED, FactsBuilder.facts(new ObservedServer.Absent()).build());
    assertThat(agent.refusal().reason()).isEqualTo(Refusal.Reason.UNKNOWN_CLUSTER);
    assertThat(agent.refusal().message()).contains("primacy cluster create nope");
  }

  /** Such an agent has the only record of the cluster. */
  @Test
  void anAgentThatRemembersAnUnknownClusterIsAskedForItsRecord() {
    ClusterId lost = new ClusterId("lost");
    CallingAgent agent = new CallingAgent(server.port(), lost, "b", 1);
    AgentMemory obeying = MemoryBuilder.aMemory().accepted(1, 1, 1).build();
    agent.report(obeying, FactsBuilder.facts().build());

    long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(SOON);
    while (streams.listLostClusters().isEmpty() && deadline - System.nanoTime() > 0) {
      Thread.onSpinWait();
    }

    assertThat(streams.listLostClusters().get(lost)).containsExactly(new NodeId("b"));
    assertThat(streams.collectLastReports(lost)).containsOnlyKeys(new NodeId("b"));
    assertThat(streams.questions().fetchRecordCopies(lost, List.of(new NodeId("b"))))
        .containsExactly(Optional.of(CallingAgent.RECORD));
    assertThat(inbox).isEmpty();
  }

  @Test
  void ordersToAnAgentThatHasHungUpAreDropped() throws InterruptedException {
    CallingAgent agent = agent("b", 1);
    agent.report(ENROLLED, FactsBuilder.facts().build());
    assertThat(next()).isEqualTo(new ControllerInput.Connection(new NodeId("b"), true, false));
    assertThat(next()).isInstanceOf(ControllerInput.Reported.class);
    agent.hangUp();
    Order order = new Order(OrderStamp.NONE, new Goal.Detached(), Optional.empty());
    while (inbox.isEmpty()) { // until the manager notices, and also at that moment
      streams.send(state.id(), new NodeId("b"), order);
    }
    assertThat(next()).isEqualTo(new ControllerInput.Connection(new NodeId("b"), false, false));
    streams.send(state.id(), new NodeId("b"), order);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void anAgentOfADeletedClusterIsSentNothingAndRejected(boolean isCreatedAgain)
      throws InterruptedException {
    AgentMemory old = MemoryBuilder.aMemory().accepted(1, 1, state.revision()).build();
    CallingAgent agent = agent("b", 1);
    agent.report(old, FactsBuilder.facts().build());
    assertThat(next()).isInstanceOf(ControllerInput.Connection.class);
    assertThat(next()).isInstanceOf(ControllerInput.Reported.class);
    assertThat(streams.listConnectedNodes(state.id())).containsExactly(new NodeId("b"));

    all = FakeLog.afterDeleting(state, isCreatedAgain);
    assertThat(streams.questions().fetchRecordCopies(state.id(), List.of(new NodeId("b"))))
        .containsExactly(Optional.empty());
    agent.report(old, FactsBuilder.facts().build());

    assertThat(agent.refusal().message()).contains("was deleted", "data are untouched");
    assertThat(inbox)
        .containsExactly(new ControllerInput.Connection(new NodeId("b"), false, false));
    assertThat(streams.listConnectedNodes(state.id())).isEmpty();
    assertThat(streams.listLostClusters()).isEmpty();
  }

  private CallingAgent agent(String node, long instance) {
    return new CallingAgent(server.port(), state.id(), node, instance);
  }

  private ControllerInput next() throws InterruptedException {
    ControllerInput input = inbox.poll(SOON, TimeUnit.SECONDS);
    assertThat(input).as("an input within %d s", SOON).isNotNull();
    return input;
  }
}
