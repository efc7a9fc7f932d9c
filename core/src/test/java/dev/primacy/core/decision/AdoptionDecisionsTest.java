package dev.primacy.core.decision;

import static dev.primacy.core.given.PrimaryBuilder.aPrimary;
import static dev.primacy.core.given.StandbyBuilder.aStandby;
import static dev.primacy.core.given.Texts.node;
import static dev.primacy.core.given.Texts.nodes;
import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.core.candidate.FailoverCandidate;
import dev.primacy.core.cluster.ReplicatedCommand;
import dev.primacy.core.durability.DurabilityRule;
import dev.primacy.core.given.ClusterBuilder;
import dev.primacy.core.given.StandbyBuilder;
import dev.primacy.core.given.Texts;
import dev.primacy.core.given.ViewBuilder;
import dev.primacy.core.id.Epoch;
import dev.primacy.core.observation.StreamProgress;
import dev.primacy.core.order.Goal;
import dev.primacy.core.preflight.AdoptionPreflight;
import dev.primacy.core.preflight.AdoptionPreflight.Finding;
import dev.primacy.core.preflight.AdoptionPreflight.Obstacle;
import dev.primacy.core.preflight.ReleasePreflight;
import dev.primacy.core.rebuild.RebuildJustification;
import dev.primacy.core.rebuild.RebuildReason;
import dev.primacy.core.recovery.ClusterRecoverySource;
import dev.primacy.core.recovery.RecoveryPlan;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.topology.TopologyBuilder;
import dev.primacy.core.view.NoActionReason;
import dev.primacy.core.wal.Lsn;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class AdoptionDecisionsTest {
  private static final ObservedServer DOWN = new ObservedServer.Down(false);

  private final ClusterBuilder cluster =
      ClusterBuilder.aCluster().withPrimary("a").withStandby("b").withStandby("c");

  private void release() {
    cluster.apply(releasing().buildCommand(true).orElseThrow());
    obey("a b c");
  }

  private ReleasePreflight releasing() {
    return new ReleasePreflight(cluster.view());
  }

  private AdoptionPreflight adopting(String discarded) {
    return new AdoptionPreflight(cluster.view(), nodes(discarded));
  }

  private void begin(String discarded) {
    cluster.apply(adopting(discarded).buildCommand("an operator").orElseThrow());
  }

  private Goal goal(String name) {
    return NodeGoals.computeGoal(cluster.view(), node(name)).orElseThrow();
  }

  private void obey(String names) {
    for (String name : Texts.words(names)) {
      Goal goal = goal(name);
      cluster.promised(name).memory(name, m -> m.goal(goal));
      if (goal instanceof Goal.Adopt adopt) {
        cluster.memory(name, m -> m.token(adopt.token())).facts(name, f -> f.token(adopt.token()));
      }
    }
  }

  private void commit() {
    cluster.apply(((Decision.Commit) DecisionMaker.decide(cluster.view())).command());
  }

  private void assertWaits() {
    assertThat(DecisionMaker.decide(cluster.view()))
        .isEqualTo(new Decision.Hold(NoActionReason.ADOPTING));
  }

  private static StandbyBuilder streaming() {
    return aStandby().streamingFrom(ClusterBuilder.address("a"), "");
  }

  private void assertRefused(ObservedServer server, Finding finding) {
    cluster.sees("b", server);
    assertThat(adopting("").checkNode(node("b"))).isEqualTo(finding);
    assertThat(adopting("").buildCommand("an operator")).isEmpty();
  }

  @Test
  void aStandbyMustStreamFromThePrimary() {
    release();
    assertRefused(DOWN, Finding.STOPPED);
    assertRefused(aStandby().build(), Finding.NOT_STREAMING);
    assertRefused(aStandby().at("1:200").build(), Finding.DIVERGED);
    assertRefused(streaming().at("2:90").build(), Finding.DIVERGED);
    assertRefused(streaming().at("1:99000000").replayed(100).build(), Finding.FAR_BEHIND);
    assertRefused(
        aStandby().streamingFrom(ClusterBuilder.address("c"), "").build(), Finding.CASCADING);
    assertRefused(aStandby().streamingFrom("elsewhere:1", "b").build(), Finding.CASCADING);
    cluster.facts("b", f -> f.systemId(5));
    assertRefused(streaming().build(), Finding.OTHER_SYSTEM_ID);
    cluster.silent("b", 5000);
    assertThat(adopting("").checkNode(node("b"))).isEqualTo(Finding.AGENT_SILENT);
    assertThat(adopting("b").passes()).isTrue();
    assertThat(adopting("b x").passes()).isFalse();
  }

  /** The standby has received 100 MB in the time between its last two reports. */
  @ParameterizedTest(name = "{0}")
  @CsvSource({
    "a second of WAL to replay,     1000, 100,   0, STANDBY",
    "more than that,                2000, 100,   0, FAR_BEHIND",
    "reports in a burst prove none,   10, 100,   0, FAR_BEHIND",
    "its report is the older one,   1000,   0, 200, STANDBY",
    "it lacks more than that,       1000,   0, 201, FAR_BEHIND"
  })
  void underHeavyWritesItsLagIsJudgedByTime(
      String name, long millis, long backlogMegabytes, long lagMegabytes, Finding finding) {
    release();
    long end = 200_000_000;
    cluster.sees(
        "a", aPrimary().at("1:" + (end + lagMegabytes * 1_000_000)).walsender("b", end).build());
    cluster.sees("b", streaming().at("1:" + end / 2).build());
    StreamProgress first = addReport(StreamProgress.unknown(ViewBuilder.NOW), millis);
    cluster.sees(
        "b", streaming().at("1:" + end).replayed(end - backlogMegabytes * 1_000_000).build());
    StreamProgress second = addReport(first, 0);
    cluster.given(view -> view.progress("b", second));

    assertThat(adopting("").checkNode(node("b"))).isEqualTo(finding);
  }

  private StreamProgress addReport(StreamProgress before, long millisAgo) {
    return before.withReport(
        cluster.observationsByNode().report("b"),
        Lsn.ZERO,
        cluster.state().policy(),
        ViewBuilder.NOW.minusMillis(millisAgo));
  }

  @Test
  void itNeedsExactlyOnePrimary() {
    release();
    assertThat(adopting("a").findObstacle()).contains(Obstacle.NO_PRIMARY);
    cluster.sees("b", aPrimary().build());
    assertThat(adopting("").findObstacle()).contains(Obstacle.SEVERAL_PRIMARIES);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "b_2, Barman | 1 | barman",
        "ANY 2 (b_2,\"barman\") | 2 | barman",
        "first 2(b_2, c_3) | 2 | ''",
        "* | 1 | ''",
        "'' | 0 | ''"
      })
  void findsSynchronousStandbysWithoutAnAgent(String names, int required, String strangers) {
    release();
    cluster.primary(p -> p.standbyNames(names).nonServerClient("barman", 100));
    assertThat(adopting("").countCurrentlyRequiredStandbys()).isEqualTo(required);
    assertThat(adopting("").listSyncStandbysWithoutAgent()).isEqualTo(Texts.words(strangers));
    assertThat(adopting("").passes()).isEqualTo(strangers.isEmpty());
  }

  @Test
  void thePromiseOfAnotherZoneHoldsFromTheFirstRuleOn() {
    cluster.inZones("x x y").policy(cluster.state().policy().withOtherZone(true));
    release();
    assertThat(adopting("").chooseFirstSyncStandbys()).isEqualTo(nodes("c"));

    cluster.inZones("x x x");
    assertThat(adopting("").findObstacle())
        .contains(AdoptionPreflight.Obstacle.NO_STANDBY_IN_OTHER_ZONE);
  }

  @Test
  void aSynchronousClusterStaysSoAndSubscribersKeepTheirPrimary() {
    var published = TopologyBuilder.build(cluster.view()).primary();
    release();
    assertThat(TopologyBuilder.build(cluster.view()).primary()).isEqualTo(published);
    begin("");
    assertThat(TopologyBuilder.build(cluster.view()).primary()).isEqualTo(published);
    assertThat(NodeGoals.computeGoal(cluster.view(), node("b")))
        .as("before the primary is ready")
        .isEmpty();
    obey("a b");
    assertWaits();
    assertThat(adopting("").isUnderWay()).isTrue();
    obey("c");
    commit();
    DurabilityRule rule = DurabilityRule.anyOf(1, List.of(cluster.grant("b"), cluster.grant("c")));
    assertThat(goal("a").asPrimary().orElseThrow().rule()).isEqualTo(rule);
    assertThat(TopologyBuilder.build(cluster.view()).primary()).isEqualTo(published);
    assertThat(cluster.state().provenRule()).isEmpty();
    assertThat(cluster.activate().state().provenRule()).contains(rule);
  }

  @Test
  void itDoesNotGoOnWithOtherServersThanTheOperatorSaw() {
    release();
    begin("");
    obey("a b c");
    cluster.sees("a", DOWN);
    assertWaits();
    cluster.primary(p -> p.at("2:200").lineage("1:150 2"));
    assertWaits();
    assertThat(adopting("").isUnderWay()).isFalse();
    cluster.primary(p -> p.at("1:100").lineage("1").standbyNames("")).sees("b", DOWN);
    assertWaits();
    cluster.sees("b", aPrimary().build());
    assertWaits();
    assertThat(releasing().buildCommand(false))
        .contains(new ReplicatedCommand.Release(Optional.empty()));
  }

  @Test
  void subscribersKeepTheirPrimaryIfAnAdoptionEndsWithoutItsAgent() {
    var published = TopologyBuilder.build(cluster.view()).primary();
    release();
    begin("");
    cluster.silent("a", 5000);
    cluster.apply(releasing().buildCommand(false).orElseThrow());
    assertThat(TopologyBuilder.build(cluster.view()).primary()).isEqualTo(published);
  }

  @Test
  void aReleaseNamesTheAgentsThatCannotLetGo() {
    cluster
        .memory("a", m -> m.goal(new Goal.Enrol(0)))
        .sees("b", new ObservedServer.Absent())
        .facts("c", f -> f.token(99));
    assertThat(nodes("a b c"))
        .map(releasing()::checkNode)
        .containsOnly(Optional.of(ReleasePreflight.Finding.DATA_UNKNOWN));
  }

  @Test
  void aRestoredTokenDoesNotPassForReady() {
    release();
    long token =
        ((ReplicatedCommand.BeginAdoption) adopting("").buildCommand("an operator").orElseThrow())
            .request()
            .token();
    cluster.facts("a", f -> f.token(token));
    begin("");
    assertThat(cluster.state().adoptionToken(node("a")).orElseThrow()).isNotEqualTo(token);
  }

  @ParameterizedTest
  @CsvSource({"7000001, 5", "8, 1"})
  void discardedNodesAreClonedWhileThePrimaryTakesWrites(long systemId, int lastTimeline) {
    release();
    cluster
        .sees("a", aPrimary().standbyNames("b_2").build())
        .facts("a", f -> f.systemId(systemId))
        .sees("b", aPrimary().at("5:900").build());
    begin("b c");
    obey("a");
    commit();
    assertThat(goal("a").asPrimary().orElseThrow().rule().isAsync()).isTrue();
    assertThat(cluster.state().timelines().last()).isEqualTo(lastTimeline);
    assertThat(goal("b"))
        .matches(goal -> goal instanceof Goal.Rebuild rebuild && rebuild.cloneOnly());
    cluster.recovered("b");
    assertThat(goal("b")).isEqualTo(new Goal.Stopped());
    cluster.apply(releasing().buildCommand(true).orElseThrow());
    assertThat(goal("b")).isEqualTo(new Goal.Observe(false, false));
  }

  @Test
  void aRemovedNodeThatHasMissedAnAdoptionIsOnlyObserved() {
    cluster
        .apply(releasing().buildCommand(false).orElseThrow())
        .silent("c", 5000)
        .primary(p -> p.noWalsender("c_3"))
        .apply(new ReplicatedCommand.RemoveNode(node("c")));
    obey("a b");
    begin("");
    obey("a b");
    commit();
    cluster.silent("c", 0);
    cluster.apply(NodeProvisioning.register(cluster.view()).orElseThrow());
    assertThat(goal("c")).isEqualTo(new Goal.Observe(false, false));
  }

  private void joinWithData(ObservedServer server) {
    cluster.withUnregisteredNode("d", server).memory("d", m -> m.goal(new Goal.Enrol(0)));
    commit();
    obey("d");
  }

  @Test
  void aNewcomersDataStayUntilAnOperatorGivesThemUp() {
    joinWithData(aStandby().at("2:900").build());
    assertThat(goal("d")).isEqualTo(new Goal.Observe(false, false));
    assertThat(DecisionMaker.decide(cluster.view())).isInstanceOf(Decision.Hold.class);
    assertThat(FailoverCandidate.listPotential(cluster.view()))
        .noneMatch(c -> c.node().equals(node("d")));
    assertThat(adopting("").passes()).isFalse();
    cluster.apply(
        new ReplicatedCommand.OrderRebuild(
            node("d"), RebuildReason.REQUESTED, RebuildJustification.REINIT));
    assertThat(goal("d")).isInstanceOf(Goal.Rebuild.class);
  }

  @Test
  void aNewcomerIsAdoptedWithinTheEpoch() {
    joinWithData(streaming().build());
    begin("");
    obey("d");
    commit();
    assertThat(goal("d")).isEqualTo(new Goal.Detached());
    assertThat(cluster.state().epoch()).isEqualTo(new Epoch(1));
  }

  /**
   * Its agent would wait for ever until it has caught up, because only a managed node is attached.
   */
  @Test
  void aNewcomerThatDoesNotStreamIsRefused() {
    joinWithData(aStandby().build());
    assertThat(adopting("").checkNode(node("d"))).isEqualTo(Finding.NOT_STREAMING);
    cluster.sees("d", streaming().lacksWal().build());
    assertThat(adopting("").checkNode(node("d"))).isEqualTo(Finding.NOT_STREAMING);
    assertThat(adopting("").buildCommand("an operator")).isEmpty();
    assertThat(adopting("d").passes()).isTrue();
  }

  @Test
  void onlyForceReleasesAClusterThatIsNotFullyRedundant() {
    assertThat(releasing().passes()).isTrue();
    cluster
        .silent("b", 5000)
        .apply(
            new ReplicatedCommand.OrderRebuild(
                node("c"), RebuildReason.REQUESTED, RebuildJustification.REINIT));
    assertThat(releasing().checkNode(node("b"))).contains(ReleasePreflight.Finding.AGENT_SILENT);
    assertThat(releasing().checkNode(node("c"))).contains(ReleasePreflight.Finding.REBUILDING);
    assertThat(releasing().buildCommand(false)).isEmpty();
    cluster.paused().apply(releasing().buildCommand(true).orElseThrow());
    assertThat(goal("a")).isEqualTo(new Goal.Observe(true, true));
  }

  @Test
  void aPrimaryThatHasMissedAFailoverIsStoppedAndReleasedAsAStandby() {
    obey("a");
    cluster.begin().choosePromotion("b", "1:100", "c", 1);
    assertThat(releasing().findPrimary()).as("it is not promoted yet").isEmpty();
    cluster.sees("b", aPrimary().at("2:200").lineage("1:100 2").build());
    release();
    assertThat(goal("a")).isEqualTo(new Goal.Stopped());
    assertThat(goal("b")).isEqualTo(new Goal.Observe(true, true));
    assertThat(TopologyBuilder.build(cluster.view()).primary().orElseThrow().certain()).isFalse();
    cluster.sees("a", DOWN);
    assertThat(goal("a")).as("its WAL may have diverged").isEqualTo(besideB(Optional.empty()));
  }

  private static Goal besideB(Optional<String> name) {
    return new Goal.Observe(
        false, true, Optional.of(new Goal.OtherPrimary(ClusterBuilder.address("b"), name)));
  }

  private void promoteBInAPause() {
    cluster.paused();
    obey("a b c");
    cluster.sees("b", aPrimary().at("2:200").lineage("1:100 2").build());
  }

  @Test
  void theOthersFollowAPrimaryThatWasPromotedByHand() {
    promoteBInAPause();
    String name = cluster.grant("c").applicationName();
    cluster.sees(
        "a", new ObservedServer.Down(false, Optional.of(aStandby().at("1:100").build().end())));
    release();
    assertThat(goal("a")).isEqualTo(besideB(Optional.of("a")));
    assertThat(goal("c")).isEqualTo(besideB(Optional.of(name)));
  }

  @Test
  void aStandbyThatIsAheadOfTheReleasedPrimaryFollowsNobody() {
    promoteBInAPause();
    cluster.silent("a", 5000).sees("c", aStandby().at("1:150").build());
    assertThat(releasing().checkNode(node("a")))
        .contains(ReleasePreflight.Finding.OLD_PRIMARY_SILENT);
    assertThat(releasing().checkNode(node("c"))).contains(ReleasePreflight.Finding.CANNOT_FOLLOW);
    cluster.apply(releasing().buildCommand(true).orElseThrow());
    assertThat(goal("c")).isEqualTo(besideB(Optional.empty()));
  }

  @Test
  void notEvenForceReleasesTwoPrimaries() {
    promoteBInAPause();
    assertThat(releasing().buildCommand(true)).isEmpty();
  }

  @Test
  void aStoppedPrimaryStaysOneOnlyIfNoOtherCanHaveBeenPromoted() {
    cluster.paused().sees("a", DOWN);
    assertThat(releasing().findPrimary()).contains(node("a"));
    cluster.silent("b", 5000);
    assertThat(releasing().findPrimary()).isEmpty();
    cluster.silent("b", 0).sees("b", aStandby().at("2:200").lineage("1:100 2").build());
    assertThat(releasing().findPrimary()).isEmpty();
  }

  @Test
  void aRecoveredRecordStaysObserved() {
    release();
    ClusterRecoverySource standby =
        new ClusterRecoverySource(
            cluster.facts("b", f -> f.systemId(8)).view().findFreshReport(node("b")).orElseThrow(),
            cluster.state(),
            0);
    RecoveryPlan plan = RecoveryPlan.of(List.of(standby)).orElseThrow();
    assertThat(plan.missing()).isEqualTo(nodes("a c"));
    assertThat(plan.doubt()).isPresent();
    assertThat(cluster.recovered("a c").state().isObserved()).isTrue();
    assertThat(cluster.state().nodes().byId().values()).allMatch(n -> n.rebuild().isEmpty());
  }
}
