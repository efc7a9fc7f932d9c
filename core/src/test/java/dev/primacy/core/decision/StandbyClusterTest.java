package dev.primacy.core.decision;

import static dev.primacy.core.given.Sites.aStandbyCluster;
import static dev.primacy.core.given.Sites.aStoppedSite;
import static dev.primacy.core.given.Sites.aWritableSite;
import static dev.primacy.core.given.Sites.withSource;
import static dev.primacy.core.given.StandbyBuilder.aStandby;
import static dev.primacy.core.given.Texts.lsn;
import static dev.primacy.core.given.Texts.node;
import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.core.cluster.ReplicatedCommand;
import dev.primacy.core.config.PostgresConfiguration;
import dev.primacy.core.config.PromotionPriority;
import dev.primacy.core.config.SourceSettings;
import dev.primacy.core.given.ClusterBuilder;
import dev.primacy.core.given.FactsBuilder;
import dev.primacy.core.given.Sites;
import dev.primacy.core.given.Texts;
import dev.primacy.core.id.Epoch;
import dev.primacy.core.operation.OperationProblem;
import dev.primacy.core.operation.Switchover;
import dev.primacy.core.order.Goal;
import dev.primacy.core.preflight.ForcedFailoverPreflight;
import dev.primacy.core.preflight.SitePreflight;
import dev.primacy.core.rebuild.RebuildJustification;
import dev.primacy.core.rebuild.RebuildReason;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.view.NoActionReason;
import dev.primacy.core.wal.DivergedWal;
import dev.primacy.core.wal.Lineage;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class StandbyClusterTest {
  private static final Decision HOLD = new Decision.Hold(NoActionReason.FOLLOWING);

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          1:100      | 1      | x primary 1:100 2                  | false | false
          1:99000000 | 1      | x primary 1:90 2=                  | true  | true
          1:100      | 1      | x primary 1:90 2=:150 3!           | true  | true
          1:100      | 1      | x primary 1:90 2                   | false | true
          1:100      | 1      | x primary 1:90 2~                  | false | true
          1:100      | 1      | x primary 1:90 2!                  | false | true
          1:100      | 1      | x primary 1:90 2*:95 3=            | false | true
          1:100      | 1      | x primary 1:80 2                   | false | false
          2:100      | 1:90 2 | x primary 1:90 3=                  | false | true
          2:100      | 1:90 2 | x primary 1                        | false | true
          1:100      | 1      | x standby 1:90 2                   | false | false
          1:100      | 1      | x foreign 1:90 2                   | false | false
          1:100      | 1      | x primary 1:90 2; y primary 1:90 3 | false | false
          """)
  void onlyWhatALosslessFailoverLeavesIsRewoundWithoutConsent(
      String end, String lineage, String source, boolean unasked, boolean withConsent) {
    ClusterBuilder site =
        withSource(aStandbyCluster(), source)
            .sees("a", aStandby().at(end).lineage(lineage).build());
    assertThat(mayRewind(site, "a")).isEqualTo(unasked);
    site.apply(new ReplicatedCommand.FollowSource(List.of(lsn(90))));
    assertThat(mayRewind(site, "a")).isEqualTo(withConsent);
  }

  @Test
  void walThatWasHandedOverIsNotRewoundWithoutConsent() {
    ClusterBuilder site =
        aStoppedSite().apply(new ReplicatedCommand.HandOver(lsn(100))).promised("b");
    assertThat(mayRewind(withSource(withLimit(site, 1000), "x primary 1:90 2"), "b")).isFalse();
  }

  @Test
  void theOperatorsLimitReplacesTheProof() {
    ClusterBuilder site = withSource(aStandbyCluster(), "x primary 1:90 2");
    assertThat(decide(withLimit(site, 9))).isEqualTo(HOLD);
    assertThat(decide(withLimit(site, 10)))
        .isEqualTo(new Decision.Commit(buildRewind(RebuildJustification.SOURCE_LIMIT)));
  }

  @Test
  void aConsentDoesNotCoverTheNextRestoreToTheSamePoint() {
    ClusterBuilder site =
        withSource(aStandbyCluster(), "x primary 1:90 2")
            .apply(new ReplicatedCommand.FollowSource(List.of(lsn(90))));
    for (String name : List.of("a", "b", "c")) {
      site.sees(
          name,
          aStandby().at("2:200").lineage("1:90 2").stillReceiving().heardMillisAgo(1).build());
    }
    site.apply(((Decision.Commit) decide(site)).command());
    assertThat(mayRewind(withSource(site, "x primary 1:90 3"), "a")).isFalse();
  }

  @Test
  void takesAnOrderBackIfTheSourceIsRestoredBeforeTheRewind() {
    ClusterBuilder site =
        aStandbyCluster().apply(buildRewind(RebuildJustification.NEVER_ACKNOWLEDGED));
    assertThat(decide(withSource(site, "x primary 1:50 3")))
        .isEqualTo(new Decision.Commit(new ReplicatedCommand.CompleteRebuild(node("a"))));
  }

  @Test
  void rewindsOneNodeFirst() {
    ClusterBuilder site = withSource(aStandbyCluster(), "x primary 1:90 2=");
    var first = buildRewind(RebuildJustification.NEVER_ACKNOWLEDGED);
    assertThat(decide(site)).isEqualTo(new Decision.Commit(first));
    assertThat(decide(site.apply(first))).isEqualTo(HOLD);
  }

  @Test
  void theNodeWithTheMostWalReplacesALeaderThatIsLostOrStuck() {
    ClusterBuilder site =
        withSource(aStandbyCluster(), "x primary 1")
            .candidate("c", "1:110")
            .given(view -> view.operationMillis(60_000));
    var replaced =
        new Decision.Commit(
            new ReplicatedCommand.ChooseStandbyLeader(node("c"), FactsBuilder.SYSTEM_ID));
    assertThat(decide(site)).isEqualTo(HOLD);
    assertThat(decide(site.silent("a", 60_000))).isEqualTo(replaced);
    assertThat(decide(site.sees("a", aStandby().lacksWal().build()))).isEqualTo(replaced);
  }

  @Test
  void aDivergedLeaderIsReplacedAlsoWhileTheSourceHasNoPrimary() {
    ClusterBuilder site =
        withSource(aStandbyCluster(), "x standby 1:90 2")
            .candidate("c", "1:80")
            .given(view -> view.operationMillis(60_000));
    assertThat(decide(site))
        .isEqualTo(
            new Decision.Commit(
                new ReplicatedCommand.ChooseStandbyLeader(node("c"), FactsBuilder.SYSTEM_ID)));
  }

  @Test
  void aLeaderStaysIfItIsOnlyTheFirstToSeeTheSourceStop() {
    ClusterBuilder site =
        withSource(aStandbyCluster(), "x primary 1")
            .candidate("a", "1:200")
            .facts("a", facts -> facts.source(Sites.parseSource("nobody")))
            .given(view -> view.operationMillis(60_000));

    assertThat(decide(site)).isEqualTo(HOLD);
    assertThat(decide(site.candidate("a", "1:199"))).isInstanceOf(Decision.Commit.class);
  }

  @Test
  void stopsAFormerPrimaryThatDoesNotAnswer() {
    Goal asPrimary = NodeGoals.computeGoal(aWritableSite().view(), node("a")).orElseThrow();
    ClusterBuilder site =
        aStandbyCluster()
            .memory("a", memory -> memory.goal(asPrimary))
            .sees("a", new ObservedServer.Unresponsive("busy"));
    assertThat(NodeGoals.computeGoal(site.view(), node("a"))).contains(new Goal.Stopped());
  }

  @Test
  void handsOverOnlyAfterACleanStopWithTheSameData() {
    var handOver = new Decision.Commit(new ReplicatedCommand.HandOver(lsn(100)));
    assertThat(decide(aStoppedSite())).isEqualTo(handOver);
    assertThat(decide(aStoppedSite().sees("a", new ObservedServer.Down(false))))
        .isNotEqualTo(handOver);
    assertThat(decide(aStoppedSite().memory("a", memory -> memory.highestVoidGrant(99))))
        .isNotEqualTo(handOver);
  }

  @Test
  void aPromotionWaitsForTheWalOfTheSourceOrStatesItsLoss() {
    ClusterBuilder site =
        beginPromotion().candidate("b", "1:90").candidate("c", "1:90").silent("a", 60_000);
    assertThat(decide(site)).isEqualTo(new Decision.Hold(NoActionReason.CANDIDATES_INCOMPLETE));
    assertThat(ForcedFailoverPreflight.of(site.view(), node("b")).lacks()).contains(10L);
    assertThat(decide(withSource(site.candidate("a", "1:100"), "nobody")))
        .isInstanceOf(Decision.Commit.class);
  }

  @Test
  void aSlowSuccessorIsNotStoppedLikeAnOldPrimary() {
    ClusterBuilder site = beginPromotion().sees("a", new ObservedServer.Unresponsive("busy"));
    assertThat(NodeGoals.computeGoal(site.view(), node("a"))).contains(new Goal.Detached());
  }

  @Test
  void theNodeThatAPromotionPrefersLeadsSoThatItHasTheLogicalSlots() {
    ClusterBuilder site =
        withSource(aStandbyCluster(), "x primary 1")
            .promotion("c", PromotionPriority.PREFER)
            .given(v -> v.operationMillis(60_000));

    assertThat(decide(site))
        .isEqualTo(
            new Decision.Commit(
                new ReplicatedCommand.ChooseStandbyLeader(node("c"), FactsBuilder.SYSTEM_ID)));
  }

  @Test
  void aFitNodeLeadsAndWouldBePromoted() {
    ClusterBuilder site =
        withSource(aStandbyCluster(), "x primary 1")
            .facts("a", f -> f.defects("collation_mismatch"))
            .facts("b", f -> f.defects("missing_software"))
            .given(v -> v.operationMillis(60_000));

    assertThat(new SitePreflight(site.view()).findNextPrimary()).contains(node("c"));
    assertThat(decide(site))
        .isEqualTo(
            new Decision.Commit(
                new ReplicatedCommand.ChooseStandbyLeader(node("c"), FactsBuilder.SYSTEM_ID)));
  }

  @Test
  void aMoveIsCancelledIfTheOtherSiteNoLongerStreams() {
    ClusterBuilder site =
        Sites.aWritableSite()
            .apply(
                new ReplicatedCommand.PrepareSwitchover(
                    new Switchover(node("a"), node("a"), "an operator", OptionalLong.of(7))));

    assertThat(decide(site.given(v -> v.operationMillis(600_000))))
        .isEqualTo(
            new Decision.Commit(
                new ReplicatedCommand.CancelSwitchover(
                    OperationProblem.of(OperationProblem.Kind.TARGET_NOT_STREAMING))));
    site.given(v -> v.operationMillis(0))
        .primary(p -> p.walsender(ObservedServer.Upstream.STANDBY_LEADER, 100));
    assertThat(decide(site)).isEqualTo(new Decision.Hold(NoActionReason.WAITING_FOR_CHECKPOINT));
  }

  @Test
  void aLeaderStaysThatLearnsOfTheSourcesFailoverAMomentLater() {
    ClusterBuilder site =
        withSource(aStandbyCluster(), "y primary 1:150 2")
            .facts("a", facts -> facts.source(Sites.parseSource("y standby 1")))
            .given(v -> v.operationMillis(60_000));

    assertThat(decide(site)).isEqualTo(HOLD);
  }

  private static ClusterBuilder beginPromotion() {
    return aStandbyCluster()
        .apply(
            new ReplicatedCommand.PromoteSite(
                new Epoch(9), node("a"), Lineage.FIRST, lsn(100), 1, true, false));
  }

  private static ReplicatedCommand buildRewind(RebuildJustification justification) {
    return new ReplicatedCommand.OrderRebuild(
        node("a"),
        RebuildReason.DIVERGED,
        justification,
        0,
        Optional.of(new DivergedWal(Texts.at("1:90"), 10, 110)));
  }

  private static ClusterBuilder withLimit(ClusterBuilder site, long bytes) {
    return site.apply(
        new ReplicatedCommand.ChangeConfiguration(
            site.state().policy(),
            PostgresConfiguration.NONE.withSource(
                new SourceSettings(Sites.HOSTS, false, "slot", bytes))));
  }

  private static Decision decide(ClusterBuilder site) {
    return DecisionMaker.decide(site.view());
  }

  private static boolean mayRewind(ClusterBuilder site, String name) {
    return StandbyCluster.of(site.view()).orElseThrow().mayRewind(node(name));
  }
}
