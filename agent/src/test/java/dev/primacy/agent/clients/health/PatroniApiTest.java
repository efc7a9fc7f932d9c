package dev.primacy.agent.clients.health;

import static dev.primacy.api.v1.NodeState.NODE_STATE_DOWN;
import static dev.primacy.api.v1.NodeState.NODE_STATE_RUNNING;
import static dev.primacy.api.v1.NodeState.NODE_STATE_SILENT;
import static dev.primacy.api.v1.NodeState.NODE_STATE_STREAMING;
import static dev.primacy.api.v1.NodeState.NODE_STATE_UNCONFIRMED;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.gson.JsonParser;
import dev.primacy.api.v1.ClusterStatus;
import dev.primacy.api.v1.FailoverBudget;
import dev.primacy.api.v1.NodeStanding;
import dev.primacy.api.v1.NodeState;
import dev.primacy.api.v1.NodeStatus;
import dev.primacy.api.v1.Pause;
import dev.primacy.api.v1.Role;
import dev.primacy.api.v1.ServerDetails;
import dev.primacy.api.v1.ServerFinding;
import dev.primacy.api.v1.ServerFindingKind;
import dev.primacy.core.given.ClusterBuilder;
import dev.primacy.core.given.StandbyBuilder;
import dev.primacy.core.id.Address;
import dev.primacy.core.id.ClusterId;
import dev.primacy.core.id.NodeId;
import dev.primacy.ports.HttpListener;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** MoveFromPatroniIT compares these answers with those of a real Patroni. */
final class PatroniApiTest {
  private static final ServerDetails WITH_SECRET =
      ServerDetails.newBuilder()
          .addFindings(
              ServerFinding.newBuilder()
                  .setKind(ServerFindingKind.SERVER_FINDING_KIND_RESTART_PENDING)
                  .setValue("hunter2")
                  .setOther("hunter2")
                  .setCause("hunter2"))
          .build();

  private final HealthChecks checks = new HealthChecks(() -> {});
  private final AtomicInteger questions = new AtomicInteger();
  private volatile CompletableFuture<Boolean> managersAnswer =
      CompletableFuture.completedFuture(true);
  private volatile Optional<ClusterStatus> status = Optional.empty();
  private final HttpListener http;

  PatroniApiTest() throws IOException {
    PatroniNode node = new PatroniNode(new ClusterId("orders"), new NodeId("b"), () -> WITH_SECRET);
    http =
        AgentPages.serveHealth(
            new Address("127.0.0.1", 0),
            Optional.empty(),
            new PatroniApi(checks, node, () -> count(Optional.empty()), () -> count(status)));
  }

  @AfterEach
  void stop() {
    http.close();
  }

  @ParameterizedTest
  @CsvSource({
    "GET, /patroni, 200", "HEAD, /patroni/, 200", "GET, /metrics, 200", "GET, /cluster, 503",
        "OPTIONS, /replica, 503",
    "GET, /primray, 404", "OPTIONS, /primary/x, 404", "GET, /config, 404", "POST, /switchover, 405",
        "PATCH, /patroni, 405"
  })
  void answersWithoutAReportOrManagers(String method, String path, int expected) throws Exception {
    assertThat(send(method, path).statusCode()).isEqualTo(expected);
  }

  @Test
  void aHealthCheckDescribesItsNodeAndAsksNobody() throws Exception {
    checks.onReport(
        ClusterBuilder.aCluster()
            .withPrimary("a")
            .withStandby("b")
            .inZones("east west")
            .sees(
                "b",
                StandbyBuilder.aStandby()
                    .at("1:300")
                    .replayed(200)
                    .streamingFrom("a:5432", "b_2")
                    .build())
            .observationsByNode()
            .report("b"));
    assertThat(get("/replica"))
        .contains("\"cluster_unlocked\":true")
        .doesNotContain("sync_standby");
    checks.onConfirmation(
        NodeStanding.newBuilder().setEpoch(1).setPrimary("a").setSyncStandby(true).build());

    assertThat(get("/replica"))
        .contains(
            "\"state\":\"running\",\"role\":\"replica\"",
            "\"sync_standby\":true",
            "\"site\":\"west\"",
            "\"pending_restart\":true")
        .doesNotContain("cluster_unlocked", "pause", "hunter2");
    assertThat(questions).hasValue(0);
    assertThat(get("/metrics").replace("{scope=\"orders\",name=\"b\"}", "").lines())
        .contains(
            "patroni_version 40000",
            "patroni_primary 0",
            "patroni_replica 1",
            "patroni_postgres_streaming 1",
            "patroni_xlog_received_location 300",
            "patroni_xlog_replayed_location 200");
  }

  @Test
  void listsTheMembersWithoutTheirSettings() throws Exception {
    status =
        Optional.of(
            ClusterStatus.newBuilder()
                .setName("orders")
                .setPrimary("a")
                .setFailoverBudget(FailoverBudget.newBuilder().setPrimaryUp(true))
                .addPauses(Pause.newBuilder().setReason("hunter2"))
                .addNodes(
                    node("a", NODE_STATE_RUNNING)
                        .setRole(Role.ROLE_PRIMARY)
                        .setDetails(WITH_SECRET))
                .addNodes(
                    node("b", NODE_STATE_STREAMING)
                        .setSyncStandby(true)
                        .setZone("west")
                        .setLsn("0/30")
                        .setLagBytes(21)
                        .setFlushLagBytes(5)
                        .setReplayLagBytes(21)
                        .setReplayBacklogBytes(16))
                .addNodes(node("c", NODE_STATE_DOWN).setTrouble("hunter2"))
                .build());

    assertThat(JsonParser.parseString(get("/cluster")))
        .isEqualTo(
            JsonParser.parseString(
                """
                {scope: orders, pause: true, members: [
                  {name: a, role: leader, state: running, host: a, port: 5432, timeline: 2, pending_restart: true},
                  {name: b, role: sync_standby, state: streaming, host: b, port: 5432, timeline: 2, site: west,
                   lsn: '0/30', lag: 5, receive_lsn: '0/30', receive_lag: 5, replay_lsn: '0/20', replay_lag: 21},
                  {name: c, role: replica, state: stopped, host: c, port: 5432, timeline: 2, lsn: unknown, lag: unknown,
                   receive_lsn: unknown, receive_lag: unknown, replay_lsn: unknown, replay_lag: unknown}]}
                """));
  }

  @Test
  void noMemberLeadsDuringAFailover() throws Exception {
    status =
        Optional.of(
            ClusterStatus.newBuilder()
                .setPrimary("a")
                .addNodes(node("a", NODE_STATE_RUNNING).setRole(Role.ROLE_UNKNOWN))
                .addNodes(node("b", NODE_STATE_UNCONFIRMED).setRole(Role.ROLE_PRIMARY))
                .build());

    assertThat(get("/cluster")).contains("replica").doesNotContain("leader");
  }

  @Test
  void noMemberLeadsWhileALostLeaderCannotBeReplaced() {
    var lost =
        ClusterStatus.newBuilder()
            .addNodes(node("a", NODE_STATE_SILENT).setRole(Role.ROLE_PRIMARY));
    assertThat(PatroniCluster.describe(lost.setPrimary("a").build()).toString())
        .doesNotContain("leader");

    lost.clearPrimary().getSiteBuilder().setStandbyLeader("a");
    assertThat(PatroniCluster.describe(lost.build()).toString()).doesNotContain("leader");
  }

  @Test
  void theClusterIsUnlockedWhileItsPrimaryIsDown() throws Exception {
    checks.onReport(
        ClusterBuilder.aCluster()
            .withPrimary("a")
            .withStandby("b")
            .observationsByNode()
            .report("b"));
    checks.onConfirmation(
        NodeStanding.newBuilder().setEpoch(1).setPrimary("a").setLeaderDown(true).build());

    assertThat(get("/patroni")).contains("\"cluster_unlocked\":true");
  }

  @Test
  void aStoppedServerHasNoRoleInTheMetrics() {
    String stopped =
        "{state: stopped, role: primary, patroni: {version: '4.0.0', scope: s, name: n}}";

    assertThat(PatroniMetrics.format(JsonParser.parseString(stopped).getAsJsonObject()))
        .doesNotContain("} 1");
  }

  @Test
  void manyCallersShareOneQuestionToTheManagers() throws Exception {
    long began = System.nanoTime();
    for (int i = 0; i < 20; i++) {
      var _ = get("/cluster");
    }
    assertThat(questions.longValue())
        .isBetween(1L, 1 + Duration.ofNanos(System.nanoTime() - began).toSeconds());
  }

  @Test
  void fewCallersWaitForSilentManagers() {
    managersAnswer = new CompletableFuture<>();
    try (ExecutorService callers = Executors.newVirtualThreadPerTaskExecutor()) {
      var calls = Stream.generate(() -> callers.submit(() -> get("/cluster"))).limit(25).toList();
      try {
        await()
            .atMost(Duration.ofSeconds(30))
            .until(() -> calls.stream().filter(Future::isDone).count() == 5);
      } finally {
        managersAnswer.complete(true);
      }
    }
  }

  private static NodeStatus.Builder node(String name, NodeState state) {
    return NodeStatus.newBuilder()
        .setName(name)
        .setAddress(name + ":5432")
        .setState(state)
        .setTimeline(2);
  }

  private <T> T count(T answer) {
    questions.incrementAndGet();
    var _ = managersAnswer.join();
    return answer;
  }

  private String get(String path) throws Exception {
    return send("GET", path).body();
  }

  private HttpResponse<String> send(String method, String path) throws Exception {
    URI page = URI.create("http://127.0.0.1:" + http.address().getPort() + path);
    try (HttpClient client = HttpClient.newHttpClient()) {
      return client.send(
          HttpRequest.newBuilder(page).method(method, HttpRequest.BodyPublishers.noBody()).build(),
          HttpResponse.BodyHandlers.ofString());
    }
  }
}
