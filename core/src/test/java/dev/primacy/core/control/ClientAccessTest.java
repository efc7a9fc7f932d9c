package dev.primacy.core.control;

import static dev.primacy.core.given.ClusterBuilder.aCluster;
import static dev.primacy.core.given.Texts.node;
import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.core.cluster.ReplicatedCommand;
import dev.primacy.core.config.NodeSettings;
import dev.primacy.core.config.PromotionPriority;
import dev.primacy.core.decision.Decision;
import dev.primacy.core.decision.DegradedPrimary;
import dev.primacy.core.decision.DegradedPrimary.Obstacle;
import dev.primacy.core.decision.Failover;
import dev.primacy.core.evidence.EpochCause;
import dev.primacy.core.evidence.Observation;
import dev.primacy.core.evidence.Verdict;
import dev.primacy.core.given.ClusterBuilder;
import dev.primacy.core.id.ManagerId;
import dev.primacy.core.observation.ProbeResult;
import dev.primacy.core.operation.Switchover;
import dev.primacy.core.report.AgentReport;
import dev.primacy.core.report.Defect;
import dev.primacy.core.report.HostCondition;
import dev.primacy.core.speed.ClientProbeResult;
import dev.primacy.core.speed.ClientProbeResult.State;
import dev.primacy.core.speed.PeerProbeResult;
import dev.primacy.core.time.MonoTime;
import dev.primacy.core.view.ClusterView;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests when the agents' probes show that no new client reaches a node. In a list of probes, {@code
 * b>a:NO_CONNECTION} is what b has found at the address of a.
 */
final class ClientAccessTest {

  private static final String BOTH_FAIL = "b>a:NO_CONNECTION c>a:NO_CONNECTION";
  private static final Duration LONG = Duration.ofMinutes(1);

  private final ClusterBuilder cluster =
      aCluster().withPrimary("a").withStandby("b").withStandby("c");
  private @Nullable Controller controller;
  private boolean hasSeparateAddresses;
  private MonoTime now = new MonoTime(5_000_000_000L);
  private Optional<MonoTime> failedAt = Optional.empty();
  private Optional<MonoTime> admittedAt = Optional.empty();
  private Optional<MonoTime> faultAt = Optional.empty(); // if empty, each probe has lasted LONG

  @ParameterizedTest(name = "{0}")
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          a firewall drops new connections | SUCCEEDED    | b>a:NO_CONNECTION c>a:NO_CONNECTION           | REFUSES_CLIENTS
          large packets get lost           | COMMIT_HANGS | b>a:LARGE_PACKETS_LOST c>a:LARGE_PACKETS_LOST | REFUSES_CLIENTS
          its agent is the second witness  | PORT_FAULT   | b>a:NO_CONNECTION                             | REFUSES_CLIENTS
          only its agent fails             | PORT_FAULT   | b>a:REACHED c>a:REACHED                       | HEALTHY
          nobody else was ever admitted    | PORT_FAULT   | ''                                            | HEALTHY
          one witness is too few           | SUCCEEDED    | b>a:NO_CONNECTION                             | HEALTHY
          one standby gets in              | PORT_FAULT   | b>a:NO_CONNECTION c>a:REACHED                 | HEALTHY
          a storm of connections           | FAILED       | b>a:NO_CONNECTION c>a:NO_CONNECTION           | HEALTHY
          hung commits fill the server     | FAILED       | b>a:LARGE_PACKETS_LOST c>a:LARGE_PACKETS_LOST | REFUSES_CLIENTS
          the server cannot fork           | HOST_FAULT   | b>a:REACHED c>a:REACHED                       | REFUSES_CLIENTS
          """)
  void theVerdictNeedsTwoWitnesses(String why, State own, String others, Verdict verdict) {
    setProbes("a", own, others);

    report(5_000, "a b c");

    assertThat(view().judgement().verdict()).as(why).isEqualTo(verdict);
  }

  @Test
  void theEvidenceNamesAllWitnesses() {
    setProbes("a", State.PORT_FAULT, BOTH_FAIL);

    report(5_000, "a b c");

    assertThat(view().judgement().evidence())
        .map(Observation::observer)
        .containsExactly("agent b", "agent c", "agent a");
    assertThat(view().fitness().clientProbeOf(node("a")).error())
        .isEqualTo("new connections from b and c to a.example:5432 fail");
  }

  /** The witnesses' reports still show the failures for a moment. */
  @Test
  void theTimeInWhichTheHostStalledDoesNotCount() {
    setProbes("a", State.SUCCEEDED, "");
    report(20_000, "a b c");
    setProbes("a", State.SUCCEEDED, BOTH_FAIL);
    report(20_000, "b c");

    report(3_000, "a b c");

    assertThat(view().judgement().verdict()).isEqualTo(Verdict.HEALTHY);
  }

  @Test
  void aPrimaryIsLeftAfterFifteenSeconds() {
    setProbes("a", State.SUCCEEDED, BOTH_FAIL + " a>b:NO_CONNECTION c>b:REACHED");

    report(15_000, "a b c");
    assertThat(findObstacle()).contains(Obstacle.TOO_EARLY);
    report(1_000, "a b c");
    assertThat(findObstacle()).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({
    "LARGE_PACKETS_LOST, true, true",
    "LARGE_PACKETS_LOST, false, false",
    "NO_CONNECTION, true, false"
  })
  void aPrimaryWhoseWalIsCutOffIsLeftAfterTenSeconds(
      String fault, boolean commitsWait, boolean isLeft) {
    if (commitsWait) {
      writeWalThatNoStandbyGets();
    }
    setProbes("a", State.SUCCEEDED, "b>a:%1$s c>a:%1$s".formatted(fault));

    report(10_000, "a b c");
    assertThat(isMoveDue()).isFalse();
    report(1_000, "a b c");
    assertThat(isMoveDue()).isEqualTo(isLeft);
  }

  @ParameterizedTest(name = "{0}")
  @CsvSource({
    "the WAL is cut off, true, a b c, false, true",
    "no commit waits, false, a b c, false, false",
    "the last report is old, true, b c, false, false",
    "the WAL has its own network, true, a b c, true, false"
  })
  void noDrainIsAwaitedIfTheWalIsCutOff(
      String why, boolean commitsWait, String reporting, boolean hasOwnNetwork, boolean failsOver) {
    if (commitsWait) {
      writeWalThatNoStandbyGets();
    }
    if (hasOwnNetwork) {
      separateAddresses();
    }
    var cause = new EpochCause(node("a"), Verdict.REFUSES_CLIENTS, List.of());
    cluster.apply(new ReplicatedCommand.PrepareSwitchover(Switchover.forFault(cause, node("b"))));
    setProbes("a", State.SUCCEEDED, "b>a:LARGE_PACKETS_LOST c>a:LARGE_PACKETS_LOST");
    report(8_000, "a b c");
    report(3_000, reporting);
    cluster.apply(new ReplicatedCommand.StopPrimary(cluster.state().epoch().next()));
    controller().acceptInput(new ControllerInput.Committed(cluster.state()), now);

    assertThat(Failover.decide(view()) instanceof Decision.Commit).as(why).isEqualTo(failsOver);
  }

  @Test
  void aPrimaryIsLeftAlsoIfTheFaultSilencesItsAgent() {
    cluster.inZones("east west west"); // so its last successful commit would keep it
    setProbes("a", State.SUCCEEDED, "b>a:LARGE_PACKETS_LOST c>a:LARGE_PACKETS_LOST");
    report(1_000, "a b c");

    for (int second = 0; second < 16; second++) {
      report(1_000, "b c");
      var answered = new ProbeResult(new ManagerId("m1"), ProbeResult.Answer.ANSWERED, now);
      controller().acceptInput(new ControllerInput.Probed(node("a"), answered), now);
    }

    assertThat(view().judgement().verdict()).isEqualTo(Verdict.REFUSES_CLIENTS);
    assertThat(findObstacle()).isEmpty();
  }

  @Test
  void aBrokenLinkDoesNotKeepAPrimaryThatCannotFork() {
    setProbes("a", State.HOST_FAULT, "c>b:NO_CONNECTION b>c:NO_CONNECTION");

    report(20_000, "a b c");

    assertThat(findObstacle()).isEmpty();
  }

  @Test
  void aFaultThatAllHostsShareCausesNoMove() {
    setProbes("a", State.SUCCEEDED, BOTH_FAIL + " c>b:NO_CONNECTION b>c:NO_CONNECTION");

    report(20_000, "a b c");

    assertThat(findObstacle()).contains(Obstacle.NO_BETTER_SUCCESSOR);
  }

  /** The applications may be in the primary's zone, and could not reach its successor. */
  @Test
  void aFirewallBetweenTwoZonesCausesNoMove() {
    cluster.inZones("east west west");
    setProbes("a", State.SUCCEEDED, BOTH_FAIL);

    report(20_000, "a b c");

    assertThat(findObstacle()).contains(Obstacle.NO_BETTER_SUCCESSOR);
  }

  @ParameterizedTest
  @CsvSource({"SUCCEEDED, HEALTHY", "COMMIT_HANGS, REFUSES_CLIENTS"})
  void aSeparateAddressForReplicationCountsOnlyIfCommitsHang(State own, Verdict verdict) {
    String replication = ClusterBuilder.address("a");
    cluster.says(
        "a",
        new NodeSettings(
            "a.clients:5432",
            replication,
            true,
            true,
            Optional.empty(),
            false,
            PromotionPriority.NEUTRAL,
            ""));
    setProbes("a", own, BOTH_FAIL);

    report(5_000, "a b c");

    assertThat(view().judgement().verdict()).isEqualTo(verdict);
  }

  @Test
  void aStandbyIsUnfitOnlyIfNobodyGetsIn() {
    setProbes("c", State.PORT_FAULT, "a>c:REACHED b>c:NO_CONNECTION");
    report(5_000, "a b c");
    assertThat(view().fitness().listDefects(node("c"))).isEmpty();

    setProbes("c", State.SUCCEEDED, "a>c:NO_CONNECTION b>c:NO_CONNECTION");
    report(250, "a b c");
    assertThat(view().fitness().listDefects(node("c")))
        .containsExactly(Defect.of(Defect.Kind.REFUSES_CLIENTS));
  }

  /** The witnesses have failed for a minute, and the move is due after 15 s. */
  @ParameterizedTest(name = "{0}")
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          # case                              | addresses | own probe    | last login, s ago | moves
          applications get in                 | 1         | SUCCEEDED    | 1  | false
          a full conntrack table admits some  | 1         | PORT_FAULT   | 14 | false
          none has got in for 15 s            | 1         | SUCCEEDED    | 15 | true
          they get in, but cannot commit      | 1         | COMMIT_HANGS | 1  | true
          a firewall admits only applications | 2         | SUCCEEDED    | 1  | false
          it shuts out the own agent too      | 2         | PORT_FAULT   | 1  | false
          their pool rarely connects          | 2         | SUCCEEDED    | 50 | false
          the login raced with the fault      | 2         | SUCCEEDED    | 59 | true
          only old sessions are left          | 2         | SUCCEEDED    | 90 | true
          """)
  void aPrimaryThatAdmitsApplicationsStays(
      String why, int addresses, State own, int seconds, boolean moves) {
    if (addresses == 2) {
      separateAddresses();
    }
    setProbes("a", own, BOTH_FAIL);
    report(20_000, "a b c");
    admittedAt = Optional.of(now.minusMillis(seconds * 1000L));
    setProbes("a", own, BOTH_FAIL);

    report(250, "a b c");

    assertThat(isMoveDue()).as(why).isEqualTo(moves);
    assertThat(view().fitness().clientAccessOf(node("a")).isClosedToWitnesses()).isTrue();
  }

  @Test
  void aLoginDoesNotExcuseTheLossOfLargePackets() {
    separateAddresses();
    admittedAt = Optional.of(now.plus(Duration.ofSeconds(19)));
    setProbes("a", State.SUCCEEDED, "b>a:LARGE_PACKETS_LOST c>a:LARGE_PACKETS_LOST");

    report(20_000, "a b c");

    assertThat(isMoveDue()).isTrue();
  }

  @Test
  void aFirewallOnAllHostsRaisesNoAlarmOnceAnApplicationHasPassedIt() {
    separateAddresses();
    faultAt = Optional.of(now);
    String all = BOTH_FAIL + " a>b:NO_CONNECTION c>b:NO_CONNECTION";
    setProbes("a", State.SUCCEEDED, all);
    report(10_000, "a b c");
    assertThat(view().fitness().listDefects(node("b"))).isNotEmpty();
    admittedAt = Optional.of(now);
    setProbes("a", State.SUCCEEDED, all);

    now = now.plus(Duration.ofDays(1));
    report(20_000, "a b c");

    assertThat(view().judgement().verdict()).isEqualTo(Verdict.HEALTHY);
    assertThat(view().fitness().listDefects(node("b"))).isEmpty();
    assertThat(view().fitness().clientAccessOf(node("b")).listFailingWitnesses(Duration.ZERO))
        .isEmpty();
  }

  @Test
  void aPrimaryBehindSuchAFirewallStaysWhileItsAgentIsDown() {
    separateAddresses();
    faultAt = Optional.of(now);
    setProbes("a", State.SUCCEEDED, BOTH_FAIL);
    report(10_000, "a b c");
    admittedAt = Optional.of(now);
    setProbes("a", State.SUCCEEDED, BOTH_FAIL);
    report(20_000, "a b c");

    for (int second = 0; second < 30; second++) {
      report(1_000, "b c");
      var answered = new ProbeResult(new ManagerId("m1"), ProbeResult.Answer.ANSWERED, now);
      controller().acceptInput(new ControllerInput.Probed(node("a"), answered), now);
    }

    assertThat(view().judgement().verdict()).isEqualTo(Verdict.AGENT_SILENT);
  }

  @ParameterizedTest
  @CsvSource({"SUCCEEDED", "PORT_FAULT"})
  void theWitnessesTimeCountsOnlyFromTheEndOfAStorm(State own) {
    setProbes("a", State.FAILED, BOTH_FAIL);
    report(20_000, "a b c");
    failedAt = Optional.of(now);
    setProbes("a", own, BOTH_FAIL);

    report(14_000, "a b c");
    assertThat(isMoveDue()).isFalse();
    report(1_000, "a b c");
    assertThat(isMoveDue()).isTrue();
  }

  @Test
  void aStormThatSilencesTheAgentCausesNoMove() {
    setProbes("a", State.FAILED, BOTH_FAIL);
    report(1_000, "a b c");

    for (int second = 0; second < 30; second++) {
      report(1_000, "b c");
      var answered = new ProbeResult(new ManagerId("m1"), ProbeResult.Answer.ANSWERED, now);
      controller().acceptInput(new ControllerInput.Probed(node("a"), answered), now);
    }

    assertThat(view().judgement().verdict()).isEqualTo(Verdict.AGENT_SILENT);
  }

  /** The probes then go to the address for clients. */
  private void separateAddresses() {
    for (String name : List.of("a", "b", "c")) {
      cluster.says(
          name,
          new NodeSettings(
              name + ".clients:5432",
              ClusterBuilder.address(name),
              true,
              true,
              Optional.empty(),
              false,
              PromotionPriority.NEUTRAL,
              ""));
    }
    hasSeparateAddresses = true;
  }

  private void writeWalThatNoStandbyGets() {
    cluster.primary(p -> p.at("1:9000"));
  }

  private boolean isMoveDue() {
    return DegradedPrimary.find(view()).filter(found -> found.findObstacle().isEmpty()).isPresent();
  }

  private void setProbes(String suspect, State own, String ofPeers) {
    for (String name : List.of("a", "b", "c")) {
      List<PeerProbeResult> results = new ArrayList<>();
      for (String probe : ofPeers.split(" ", -1)) {
        String[] parts = probe.split("[>:]", -1);
        if (parts[0].equals(name)) {
          var state = PeerProbeResult.State.valueOf(parts[2]);
          String address =
              hasSeparateAddresses ? parts[1] + ".clients:5432" : ClusterBuilder.address(parts[1]);
          results.add(new PeerProbeResult(node(parts[1]), address, state, LONG));
        }
      }
      var probe =
          name.equals(suspect)
              ? new ClientProbeResult(own, "", LONG, failedAt, admittedAt)
              : new ClientProbeResult(State.SUCCEEDED, "", LONG);
      cluster.facts(
          name,
          f -> f.condition(HostCondition.UNKNOWN.withClientProbe(probe).withPeerProbes(results)));
    }
  }

  /** These agents report four times a second. */
  private void report(long millis, String nodes) {
    for (long passed = 0; passed < millis; passed += 250) {
      now = now.plus(Duration.ofMillis(250));
      for (String name : nodes.split(" ", -1)) {
        controller().acceptInput(new ControllerInput.Reported(buildReport(name)), now);
      }
      var _ = controller().computeOutputs(now);
    }
  }

  private AgentReport buildReport(String name) {
    AgentReport given = cluster.observationsByNode().report(name);
    HostCondition condition = given.facts().condition();
    Duration lasting = faultAt.map(now::since).orElse(LONG);
    List<PeerProbeResult> probes =
        condition.peerProbes().stream()
            .map(p -> new PeerProbeResult(p.node(), p.address(), p.state(), lasting))
            .toList();
    return new AgentReport(
        given.node(),
        given.settings(),
        given.incarnation(),
        given.memory(),
        given.facts().withCondition(condition.withPeerProbes(probes)),
        now);
  }

  private Optional<Obstacle> findObstacle() {
    return DegradedPrimary.find(view()).orElseThrow().findObstacle();
  }

  private ClusterView view() {
    return controller().buildView(now);
  }

  private Controller controller() {
    if (controller == null) {
      controller = new Controller(cluster.state(), 3, new TreeMap<>());
    }
    return controller;
  }
}
