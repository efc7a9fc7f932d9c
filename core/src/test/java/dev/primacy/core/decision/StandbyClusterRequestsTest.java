package dev.primacy.core.decision;

import static dev.primacy.core.given.PrimaryBuilder.aPrimary;
import static dev.primacy.core.given.StandbyBuilder.aStandby;
import static dev.primacy.core.given.Texts.node;
import static dev.primacy.core.given.Texts.nodes;
import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.core.cluster.ReplicatedCommand;
import dev.primacy.core.config.Policy;
import dev.primacy.core.config.PostgresConfiguration;
import dev.primacy.core.config.SourceSettings;
import dev.primacy.core.given.ClusterBuilder;
import dev.primacy.core.given.FactsBuilder;
import dev.primacy.core.given.Sites;
import dev.primacy.core.given.Texts;
import dev.primacy.core.order.Goal;
import dev.primacy.core.preflight.AdoptionPreflight;
import dev.primacy.core.preflight.AdoptionPreflight.Finding;
import dev.primacy.core.preflight.AdoptionPreflight.Obstacle;
import dev.primacy.core.preflight.ReinitPreflight;
import dev.primacy.core.preflight.ReleasePreflight;
import dev.primacy.core.preflight.ResumePreflight;
import dev.primacy.core.rebuild.RebuildJustification;
import dev.primacy.core.rebuild.RebuildReason;
import dev.primacy.core.recovery.ClusterRecoverySource;
import dev.primacy.core.recovery.RecoveryPlan;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.report.ObservedServer.Upstream;
import dev.primacy.core.topology.ClusterTopology;
import dev.primacy.core.topology.TopologyBuilder;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Adoption, release, pause, reinit and recovery of a standby cluster. */
final class StandbyClusterRequestsTest {

  private static final ObservedServer PROMOTED = aPrimary().at("2:200").lineage("1:100 2").build();

  private final ClusterBuilder cluster =
      Sites.withSource(Sites.aStandbyCluster(), "x primary 1")
          .sees("a", aStandby().streamingFrom(Upstream.forSource("x")).build());

  private void release() {
    cluster.apply(new ReleasePreflight(cluster.view()).buildCommand(false).orElseThrow());
    obey("a b c");
  }

  private AdoptionPreflight adopting() {
    return new AdoptionPreflight(cluster.view(), List.of());
  }

  private void adopt(String names) {
    cluster.apply(adopting().buildCommand("an operator").orElseThrow());
    obey(names);
    commit();
  }

  private void commit() {
    cluster.apply(((Decision.Commit) DecisionMaker.decide(cluster.view())).command());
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

  private void configure(SourceSettings source) {
    cluster.apply(
        new ReplicatedCommand.ChangeConfiguration(
            Policy.QUORUM, PostgresConfiguration.NONE.withSource(source)));
  }

  private ResumePreflight resuming(String discarded) {
    return new ResumePreflight(
        cluster.view(), Optional.empty(), Optional.empty(), nodes(discarded));
  }

  private static ObservedServer following(String name) {
    return aStandby().streamingFrom(ClusterBuilder.address(name), "").build();
  }

  @Test
  void theNodeThatStreamsFromTheSourceLeadsAndAllCountAsJoined() {
    release();
    assertThat(goal("a")).isEqualTo(new Goal.Observe(false, true));
    assertThat(TopologyBuilder.build(cluster.view()).nodes())
        .allMatch(ClusterTopology.Member::readable);
    cluster.withNode("d", aStandby().streamingFrom("x", "d").build()).sees("a", following("d"));
    Sites.withSource(cluster, "x primary 1");
    obey("d");

    adopt("d a b c");

    assertThat(cluster.state().standbyLeader()).contains(node("d"));
    assertThat(cluster.state().nodes().countJoinedStandbys()).isEqualTo(3);
    assertThat(goal("d")).isInstanceOf(Goal.FollowSource.class);
  }

  @Test
  void anArchiveIsEnoughAsASource() {
    release();
    cluster.sees("a", aStandby().streamingFrom(Upstream.ARCHIVE).lacksWal().build());
    assertThat(adopting().findObstacle()).contains(Obstacle.NO_STANDBY_LEADER);
    configure(new SourceSettings(List.of(), true, "slot"));

    adopt("a b c");

    assertThat(cluster.state().standbyLeader()).contains(node("a"));
  }

  @ParameterizedTest
  @CsvSource({
    "nobody, NO_SOURCE_PRIMARY",
    "x standby 1, NO_SOURCE_PRIMARY",
    "x primary 1; y primary 1:100 2, NO_SOURCE_PRIMARY",
    "x foreign 1, SOURCE_HAS_OTHER_SYSTEM_ID",
    "x primary 1:90 2, SOURCE_DIVERGED",
    "x wildcard 1, SOURCE_COUNTS_ANY_STANDBY"
  })
  void aBadSourceIsTheOnlyObstacle(String source, Obstacle obstacle) {
    release();
    Sites.withSource(cluster, source);

    assertThat(adopting().findObstacle()).contains(obstacle);
    assertThat(nodes("a b c")).map(adopting()::checkNode).containsOnly(Finding.STANDBY);
  }

  @Test
  void aNodeWithWalOfItsOwnIsNotAdopted() {
    release();
    cluster
        .sees("b", aStandby().at("2:200").lineage("1:100 2").build())
        .sees("c", aStandby().build());

    assertThat(nodes("b c"))
        .map(adopting()::checkNode)
        .containsExactly(Finding.DIVERGED, Finding.NOT_STREAMING);
  }

  @Test
  void aSiteWhosePrimaryIsStoppedIsNoStandbyCluster() {
    release();
    cluster.sees("a", new ObservedServer.Down(false));

    assertThat(adopting().findObstacle()).contains(Obstacle.NO_PRIMARY);
  }

  @Test
  void aPromotionByHandEndsTheAdoption() {
    release();
    cluster.apply(adopting().buildCommand("an operator").orElseThrow());
    obey("a b c");
    cluster.sees("a", aPrimary().walsender("b_2", 100).walsender("c_3", 100).build());
    assertThat(DecisionMaker.decide(cluster.view())).isInstanceOf(Decision.Hold.class);

    adopt("a b c");

    assertThat(cluster.state().primary()).contains(node("a"));
  }

  @Test
  void aNewcomerKeepsItsData() {
    cluster
        .withUnregisteredNode("d", aStandby().build())
        .memory("d", m -> m.goal(new Goal.Enrol(0)));
    commit();
    obey("d");

    adopt("d");

    assertThat(goal("d")).isInstanceOf(Goal.FollowStandbyLeader.class);
    assertThat(cluster.state().nodes().countJoinedStandbys()).isEqualTo(3);
  }

  @Test
  void aPauseEndsAlsoWithoutTheSource() {
    Sites.withSource(cluster, "nobody").paused().sees("b", new ObservedServer.Down(false));

    cluster.apply(resuming("").buildCommand().orElseThrow());

    assertThat(goal("a")).isInstanceOf(Goal.FollowSource.class);
  }

  @Test
  void aServerThatWasPromotedInAPauseNeedsADecision() {
    Sites.withSource(cluster, "x primary 1:120 2:150 3").paused();
    for (ObservedServer server :
        List.of(
            PROMOTED,
            new ObservedServer.Down(false, Optional.of(Texts.at("2:200"))),
            aStandby().at("2:200").lineage("1:100 2").build())) {
      cluster.sees("b", server);
      assertThat(resuming("").buildCommand()).as("%s", server).isEmpty();
      assertThat(resuming("b").buildCommand()).isPresent();
    }

    cluster.sees("b", aStandby().at("2:160").lineage("1:120 2").build());
    assertThat(resuming("").buildCommand()).as("a timeline of the source").isPresent();
  }

  @Test
  void aCrashedServerNeedsADecisionUnlessTheSourceKnowsItsTimeline() {
    cluster.paused().sees("b", new ObservedServer.Down(false)).facts("b", f -> f.storedTimeline(2));
    assertThat(resuming("").buildCommand()).isEmpty();

    Sites.withSource(cluster, "x primary 1:120 2:150 3");
    assertThat(resuming("").buildCommand()).isPresent();
  }

  @Test
  void withoutTheSourceOnlyAnotherStandbyCanConfirmATimeline() {
    ObservedServer onTimeline2 = aStandby().at("2:200").lineage("1:100 2").build();
    Sites.withSource(cluster, "nobody").paused().sees("b", onTimeline2);
    assertThat(resuming("").checkNode(node("b"))).isEqualTo(ResumePreflight.Finding.OWN_WAL);

    cluster.sees("a", onTimeline2);
    assertThat(resuming("").buildCommand()).isPresent();
  }

  @Test
  void onlyForceReleasesAServerThatWasPromotedInAPause() {
    cluster.paused();
    obey("a b c");
    ReleasePreflight found = new ReleasePreflight(cluster.sees("a", PROMOTED).view());

    assertThat(found.buildCommand(false)).isEmpty();
    assertThat(found.buildCommand(true))
        .contains(new ReplicatedCommand.Release(Optional.of(node("a"))));
  }

  @Test
  void theOnlyCopyOfSomeWalIsNotReplaced() {
    cluster.sees("a", aStandby().at("1:150").build());
    assertThat(ReinitPreflight.findObstacle(cluster.view(), node("a"))).isEmpty();

    Sites.withSource(cluster, "nobody");

    assertThat(ReinitPreflight.findObstacle(cluster.view(), node("a")))
        .contains(ReinitPreflight.Obstacle.IS_ONLY_COPY);
    assertThat(ReinitPreflight.findObstacle(cluster.view(), node("b"))).isEmpty();
  }

  @Test
  void aNewCopyOfTheLeaderCrossesTheSitesOnlyIfTheNextLeaderGetsNoWal() {
    cluster.apply(
        new ReplicatedCommand.OrderRebuild(
            node("a"), RebuildReason.REQUESTED, RebuildJustification.REINIT));
    assertThat(goal("a")).isEqualTo(new Goal.Detached());

    cluster.apply(new ReplicatedCommand.ChooseStandbyLeader(node("b"), FactsBuilder.SYSTEM_ID));
    assertThat(((Goal.Rebuild) goal("a")).source()).isEqualTo(ClusterBuilder.address("b"));

    cluster
        .sees("b", aStandby().streamingFrom(Upstream.forSource("x")).lacksWal().build())
        .given(view -> view.operationMillis(60_000));
    assertThat(((Goal.Rebuild) goal("a")).source()).isEqualTo("x");
  }

  @Test
  void aMissingNodeMayHaveBeenPromotedSinceTheRecoveredRecord() {
    List<ClusterRecoverySource> all =
        nodes("a b c").stream()
            .map(id ->
                new ClusterRecoverySource(
                    cluster.view().findFreshReport(id).orElseThrow(), cluster.state(), 0))
            .toList();

    assertThat(RecoveryPlan.of(all).orElseThrow().doubt()).isEmpty();
    assertThat(RecoveryPlan.of(all.subList(0, 2)).orElseThrow().doubt()).isPresent();
    assertThat(cluster.recovered("c").state().isStandbyCluster()).isTrue();
  }
}
