package dev.primacy.core.decision;

import static dev.primacy.core.given.Sites.aStandbyCluster;
import static dev.primacy.core.given.Sites.aWritableSite;
import static dev.primacy.core.given.Sites.withSource;
import static dev.primacy.core.given.Texts.at;
import static dev.primacy.core.given.Texts.lineage;
import static dev.primacy.core.given.Texts.lsn;
import static dev.primacy.core.given.Texts.node;
import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.core.cluster.ReplicatedCommand;
import dev.primacy.core.given.ClusterBuilder;
import dev.primacy.core.given.Sites;
import dev.primacy.core.order.Goal;
import dev.primacy.core.preflight.SitePreflight;
import dev.primacy.core.preflight.SitePreflight.Result;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.view.OtherSite;
import dev.primacy.core.wal.Timeline;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class ReplacedSiteTest {
  private static final String SUCCESSOR = "x primary 1:90 12^";

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          # the other site           | with a primary  | in a failover
          nobody                     | PRIMARY_HEALTHY | Choose
          x starting; y standby 1    | PRIMARY_HEALTHY | Choose
          x primary 1:90 2           | PRIMARY_HEALTHY | Choose
          x primary 1:90 13=         | PRIMARY_HEALTHY | Choose
          x foreign 1:90 12^         | PRIMARY_HEALTHY | Choose
          z primary 1:90 12^         | PRIMARY_HEALTHY | Choose
          x primary 1:90 12^         | StepDown        | StepDown
          x primary 1:90 12^:95 13=  | StepDown        | StepDown
          x primary 1:90 12?         | PRIMARY_HEALTHY | SITE_REPLACED
          x standby 1:90 12?         | PRIMARY_HEALTHY | Choose
          x standby 1:90 12^         | PRIMARY_HEALTHY | SITE_REPLACED
          x primary 1:90 12^:95 13   | PRIMARY_HEALTHY | SITE_REPLACED
          """)
  void givesWayOnlyToALaterPromotion(String other, String withPrimary, String inFailover) {
    assertThat(decide(withSource(aWritableSite(), other))).isEqualTo(withPrimary);
    assertThat(decide(withSource(detach(aWritableSite().begin()), other))).isEqualTo(inFailover);
  }

  @ParameterizedTest
  @CsvSource({"x primary 1:90 12?, Choose", "x primary 1:90 12^, StepDown"})
  void reinstatesOnlyAPrimaryThatMayGoOn(String other, String decision) {
    ClusterBuilder site =
        aWritableSite()
            .begin()
            .candidate("b", "1:100")
            .candidate("c", "1:100")
            .promised("a")
            .memory("a", memory -> memory.goal(new Goal.PromiseOnly()));
    assertThat(decide(withSource(site, other))).isEqualTo(decision);
  }

  @Test
  void waitsForTheFirstAnswersOfOneAgent() {
    ClusterBuilder site = detach(aWritableSite().begin());
    assertThat(decide(site)).isEqualTo("WAITING_FOR_OTHER_SITE");
    site.facts("b", facts -> facts.source(Sites.parseSource("nobody")));
    assertThat(decide(site)).isEqualTo("Choose");
  }

  @Test
  void stopsCleanlyAndStaysReadOnlyWhenTheSuccessorFallsSilent() {
    ClusterBuilder site = stepDown().memory("a", memory -> memory.goal(new Goal.PromiseOnly()));
    assertThat(NodeGoals.computeGoal(site.view(), node("a"))).contains(Goal.StopPrimary.CLEANLY);
    site.sees("a", new ObservedServer.Down(false, Optional.of(at("1:100"))));
    assertThat(NodeGoals.computeGoal(site.view(), node("a"))).contains(new Goal.Detached());
    assertThat(decide(withSource(detach(site), "nobody"))).isEqualTo("SITE_REPLACED");
  }

  @Test
  void stepsDownAgainAfterAPromotionByHand() {
    ClusterBuilder site = withSource(stepDown(), "nobody").paused();
    site.apply(
        new ReplicatedCommand.ResumeCluster(
            Optional.of(
                new ReplicatedCommand.ResumeCluster.PromotedByHand(
                    node("b"), site.view().nextEpoch(), lineage("1:100 2*"), lsn(110)))));
    assertThat(decide(site)).isEqualTo("StepDown");
  }

  @Test
  void takesTheWritesBackOnlyByForceAndWithALaterPromotion() {
    ClusterBuilder site = withSource(stepDown(), "nobody");
    assertThat(new SitePreflight(site.view()).checkPromotion(false))
        .isEqualTo(new Result.Refused(SitePreflight.Obstacle.REPLACED));
    promote(site);
    assertThat(NodeGoals.computeGoal(site.view(), node("a")))
        .as("no reinstatement")
        .contains(new Goal.Stopped());

    Timeline taken = commit(withSource(detach(site), SUCCESSOR)).state().sitePromotions().own();
    assertThat(taken.isSitePromotion()).isTrue();
    assertThat(taken.hasPossibleLoss(Timeline.PossibleLoss.ACCEPTED)).isTrue();
    assertThat(taken.number()).isEqualTo(23);
  }

  @ParameterizedTest
  @CsvSource({
    "x primary 1, Choose",
    "x primary 1:50 2^:150 30=, Choose",
    "x primary 1:150 23^, StepDown"
  })
  void theSuccessorIsHeldOnlyByALaterPromotion(String old, String decision) {
    ClusterBuilder site = promote(withSource(aStandbyCluster(), "nobody"));
    assertThat(decide(withSource(detach(site), old))).isEqualTo(decision);
  }

  @ParameterizedTest
  @CsvSource({"x primary 1, true", "x standby 1, false"})
  void aForcedPromotionLetsOnlyAPrimaryGoOnThatAnswered(String old, boolean goesOn) {
    ClusterBuilder site = commit(detach(promote(withSource(aStandbyCluster(), old))));
    assertThat(site.state().sitePromotions().own().isBesidePrimary()).isEqualTo(goesOn);
  }

  @Test
  void remembersWhetherApplicationsMayHaveStayed() {
    ClusterBuilder crashed = commit(withSource(detach(aWritableSite().begin()), SUCCESSOR));
    assertThat(new OtherSite(crashed.view()).hasSteppedDownWhileRunning()).isFalse();
    assertThat(new OtherSite(stepDown().view()).hasSteppedDownWhileRunning()).isTrue();
  }

  private static ClusterBuilder stepDown() {
    return commit(withSource(aWritableSite(), SUCCESSOR));
  }

  private static ClusterBuilder promote(ClusterBuilder site) {
    return site.apply(
        ((Result.Passed) new SitePreflight(site.view()).checkPromotion(true)).command());
  }

  private static ClusterBuilder detach(ClusterBuilder site) {
    return site.candidate("a", "1:100").candidate("b", "1:100").candidate("c", "1:100");
  }

  private static ClusterBuilder commit(ClusterBuilder site) {
    return site.apply(((Decision.Commit) Failover.decide(site.view())).command());
  }

  private static String decide(ClusterBuilder site) {
    return switch (Failover.decide(site.view())) {
      case Decision.Commit(var command) -> command.getClass().getSimpleName();
      case Decision.Hold(var reason) -> reason.name();
    };
  }
}
