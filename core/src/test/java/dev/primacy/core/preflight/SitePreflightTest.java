package dev.primacy.core.preflight;

import static dev.primacy.core.given.Sites.aStandbyCluster;
import static dev.primacy.core.given.Sites.aStoppedSite;
import static dev.primacy.core.given.Sites.aWritableSite;
import static dev.primacy.core.given.Sites.withSource;
import static dev.primacy.core.given.StandbyBuilder.aStandby;
import static dev.primacy.core.given.Texts.lsn;
import static dev.primacy.core.given.Texts.node;
import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.core.cluster.ReplicatedCommand;
import dev.primacy.core.given.ClusterBuilder;
import dev.primacy.core.given.Sites;
import dev.primacy.core.id.Epoch;
import dev.primacy.core.operation.Handover;
import dev.primacy.core.operation.Operation;
import dev.primacy.core.preflight.SitePreflight.Obstacle;
import dev.primacy.core.preflight.SitePreflight.Result;
import dev.primacy.core.rebuild.RebuildJustification;
import dev.primacy.core.rebuild.RebuildReason;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.report.ObservedSource;
import dev.primacy.core.wal.Lineage;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class SitePreflightTest {
  private final ClusterBuilder site = withSource(aStandbyCluster(), "x standby 1");
  private final Handover handover =
      new Handover(
          ((Operation.Following) site.state().operation()).id(),
          new Epoch(20),
          Lineage.FIRST,
          lsn(100),
          5);

  @Test
  void aTakeoverCountsOnFromTheNumbersOfTheSource() {
    assertThat(check(site).checkTakeover(handover)).isEqualTo(promotion(21, 100, 5, true));
  }

  @Test
  void aHandoverIsValidOnce() {
    site.apply(promotion(21, 100, 5, true).command());
    assertRefused(check(site).checkTakeover(handover), Obstacle.NOT_A_STANDBY_CLUSTER);
    site.apply(new ReplicatedCommand.FollowSource(List.of())).promised("a b c");
    assertRefused(check(site).checkTakeover(handover), Obstacle.HANDOVER_NOT_VALID);
  }

  @Test
  void aTakeoverNeedsAllWalOfTheHandover() {
    site.candidate("a", "1:99").candidate("b", "2:100").silent("c", 60_000);
    assertRefused(check(site).checkTakeover(handover), Obstacle.LACKS_WAL);
  }

  @Test
  void aHandoverIsVoidOnceItsSiteHasANewPrimary() {
    assertThat(check(withSource(site, "x primary 1")).checkTakeover(handover))
        .as("an answer from before the stop")
        .isInstanceOf(Result.Passed.class);
    assertRefused(
        check(withSource(site, "x primary 1:100 12")).checkTakeover(handover),
        Obstacle.SOURCE_TAKES_WRITES);
  }

  @Test
  void aHandoverIsVoidOnceTheWalGoesOnBehindIt() {
    site.sees("b", aStandby().at("12:150").lineage("1:100 12").build());
    assertRefused(check(site).checkTakeover(handover), Obstacle.HANDOVER_NOT_VALID);
  }

  @Test
  void aHandoverLeavesItsSiteOnlyAfterTheAgentsHaveSavedIt() {
    ClusterBuilder old = aStoppedSite().apply(new ReplicatedCommand.HandOver(lsn(100)));
    assertThat(check(old.promised("b c")).findHandover()).isEmpty();
    assertThat(check(old.promised("a")).findHandover())
        .contains(new Handover(7, old.state().epoch(), Lineage.FIRST, lsn(100), 1));
    assertThat(check(old.unheard("a").unheard("b").unheard("c")).findHandover()).isEmpty();
  }

  @Test
  void aPromotionKeepsTheMostWalAndLeavesNumbersFree() {
    withSource(site, "x standby 1:150 3").sees("c", aStandby().at("1:120").marker(30).build());
    assertThat(check(site).checkPromotion(true)).isEqualTo(promotion(41, 120, 13, false));
  }

  @Test
  void aPromotionNeedsForceWhileTheSourceMayTakeWrites() {
    assertRefused(check(aStandbyCluster()).checkPromotion(false), Obstacle.SOURCE_NOT_ASKED);
    assertRefused(
        check(withSource(aStandbyCluster(), "x standby 1")).checkPromotion(false),
        Obstacle.SOURCE_HAS_STANDBYS);
    assertRefused(
        check(withSource(aStandbyCluster(), "x starting")).checkPromotion(false),
        Obstacle.SOURCE_STARTING);
    site.facts(
        "b",
        facts ->
            facts.source(
                new ObservedSource(
                    List.of(), List.of(new ObservedSource.Refusal("y", "no login")))));
    assertRefused(check(site).checkPromotion(false), Obstacle.SOURCE_REFUSES);
    site.facts("c", facts -> facts.source(Sites.parseSource("y primary 1")));
    assertRefused(check(site).checkPromotion(false), Obstacle.SOURCE_TAKES_WRITES);
    assertThat(check(site).checkPromotion(true)).isInstanceOf(Result.Passed.class);
  }

  @Test
  void aMoveIsTakenBackOnlyWithAllItsWal() {
    ClusterBuilder old =
        withSource(aStoppedSite(), "nobody")
            .apply(new ReplicatedCommand.HandOver(lsn(100)))
            .candidate("b", "1:90");
    assertRefused(check(old).checkPromotion(false), Obstacle.LACKS_WAL);
    assertThat(check(old.candidate("a", "1:100")).checkPromotion(false))
        .isEqualTo(promotion(14, 100, 11, false));
  }

  @Test
  void aNodeThatAwaitsItsRewindIsTheLastResort() {
    site.apply(
        new ReplicatedCommand.OrderRebuild(
            node("a"), RebuildReason.DIVERGED, RebuildJustification.NEVER_ACKNOWLEDGED));
    assertThat(check(site).findNextPrimary()).contains(node("b"));
    assertThat(check(site.unheard("b").unheard("c")).findNextPrimary()).contains(node("a"));
  }

  @ParameterizedTest
  @CsvSource({
    "x standby 1, SOURCE_HAS_NO_PRIMARY",
    "x primary 1; y primary 1:90 2, SOURCE_HAS_SEVERAL_PRIMARIES",
    "x foreign 1, OTHER_SYSTEM_ID"
  })
  void aSiteFollowsOnlyOnePrimaryOfItsOwnDatabase(String source, Obstacle obstacle) {
    assertRefused(check(withSource(aWritableSite(), source)).checkFollowing(), obstacle);
  }

  @Test
  void followingAcceptsTheForkOfStoppedNodes() {
    ClusterBuilder returned =
        withSource(aWritableSite(), "x primary 1:90 12")
            .sees("a", new ObservedServer.Down(false))
            .unheard("b")
            .unheard("c");
    assertThat(check(returned).checkFollowing())
        .isEqualTo(new Result.Passed(new ReplicatedCommand.FollowSource(List.of(lsn(90)))));
  }

  private static Result.Passed promotion(
      long epoch, long end, int takenTimeline, boolean handedOver) {
    return new Result.Passed(
        new ReplicatedCommand.PromoteSite(
            new Epoch(epoch),
            node("a"),
            Lineage.FIRST,
            lsn(end),
            takenTimeline,
            handedOver,
            false));
  }

  private static SitePreflight check(ClusterBuilder cluster) {
    return new SitePreflight(cluster.view());
  }

  private static void assertRefused(Result result, Obstacle obstacle) {
    assertThat(result).isEqualTo(new Result.Refused(obstacle));
  }
}
