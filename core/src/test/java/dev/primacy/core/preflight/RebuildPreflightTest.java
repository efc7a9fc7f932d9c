package dev.primacy.core.preflight;

import static dev.primacy.core.given.ClusterBuilder.aCluster;
import static dev.primacy.core.given.PrimaryBuilder.aPrimary;
import static dev.primacy.core.given.StandbyBuilder.aStandby;
import static dev.primacy.core.given.Texts.node;
import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.core.cluster.Pauses;
import dev.primacy.core.cluster.ReplicatedCommand;
import dev.primacy.core.config.KeyValues;
import dev.primacy.core.config.LossPolicy;
import dev.primacy.core.config.Policy;
import dev.primacy.core.config.PostgresConfiguration;
import dev.primacy.core.durability.PrimaryEpoch;
import dev.primacy.core.evidence.Completeness;
import dev.primacy.core.evidence.FencingEvidence;
import dev.primacy.core.evidence.PrimaryChoice;
import dev.primacy.core.given.ClusterBuilder;
import dev.primacy.core.given.Texts;
import dev.primacy.core.id.Epoch;
import dev.primacy.core.rebuild.RebuildJustification;
import dev.primacy.core.rebuild.Rebuilds;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.wal.Lineage;
import dev.primacy.core.wal.Timeline.PossibleLoss;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;

/**
 * Tests the justifications within one site. {@code StandbyClusterTest} has those of a second site.
 */
final class RebuildPreflightTest {
  private static final Epoch FIRST = new Epoch(1);
  private static final Completeness LIMITED =
      new Completeness.FloorHeld(FIRST, 1, node("b"), 0, OptionalLong.of(0));
  private static final Completeness ACCEPTED =
      new Completeness.LossAccepted(FIRST, node("b"), Optional.empty(), 0, "an operator");
  private static final ObservedServer BY_HAND = aStandby().at("2*:150").lineage("1:90 2*").build();

  private final ClusterBuilder cluster =
      aCluster().withPrimary("a").withStandby("b").withStandby("c").keepTimelineIds();

  @Test
  void aLimitCoversOnlyWhatIsReallyWithinIt() {
    promote("b", 2, LIMITED);
    cluster.candidate("a", "1:150");
    assertThat(check("a").needsConsent()).isTrue();
    setLimit(49);
    assertThat(check("a").needsConsent()).isTrue();
    setLimit(50);
    assertThat(check("a").findJustification()).contains(RebuildJustification.FAILOVER_LIMIT);
  }

  @Test
  void aSecondChoiceDoesNotTurnAnAcceptedLossIntoAProof() {
    promote("b", 2, ACCEPTED);
    promote("c", 3, new Completeness.LaterPosition(FIRST, new Epoch(2), node("c")));
    cluster.candidate("a", "1:150");
    assertThat(check("a").findJustification()).contains(RebuildJustification.LOSS_ACCEPTED);
  }

  @Test
  void aRecoveryWithoutSomeNodesProvesNothingToAnotherSite() {
    cluster.recovered("a");
    promote("b", 12, new Completeness.FinalPosition(FIRST, node("b"), Texts.at("1:100")));
    assertThat(
            cluster
                .state()
                .primaryEpochs()
                .getLast()
                .timeline()
                .hasPossibleLoss(PossibleLoss.ACCEPTED))
        .isTrue();
    assertThat(cluster.state().rebuilds().history())
        .extracting(Rebuilds.Ordered::justification)
        .containsExactly(RebuildJustification.RECOVER);
  }

  @Test
  void noFailoverCoversATimelineThatWasBegunByHand() {
    promote("b", 3, ACCEPTED);
    cluster.promised("c").sees("c", BY_HAND);
    assertThat(check("c").needsConsent()).isTrue();
    assertThat(ReinitPreflight.findObstacle(cluster.view(), node("c")))
        .as("before CONFIRM")
        .isEmpty();
  }

  @Test
  void theConsentAtTheEndOfAPauseLastsUntilTheNodeFollowsAgain() {
    pause().sees("c", BY_HAND);
    resumeWithoutC();
    assertThat(check("c").findJustification()).contains(RebuildJustification.RESUME);
    cluster.grantSyncStandby("c").sees("c", BY_HAND);
    assertThat(check("c").needsConsent()).isTrue();
  }

  @Test
  void resumingWithoutASilentNodeDiscardsNoneOfItsCommits() {
    pause().silent("c", 60_000);
    resumeWithoutC();
    cluster.silent("c", 0).sees("c", BY_HAND);
    assertThat(check("c").needsConsent()).isTrue();
  }

  private ClusterBuilder pause() {
    return cluster
        .apply(
            new ReplicatedCommand.BeginPause(
                Optional.empty(), new Pauses.Pause("an operator", "", 0, OptionalLong.empty())))
        .promised("a b c");
  }

  private void resumeWithoutC() {
    cluster.apply(
        new ResumePreflight(cluster.view(), Optional.empty(), Optional.empty(), List.of(node("c")))
            .buildCommand()
            .orElseThrow());
  }

  private void setLimit(long bytes) {
    Policy p = cluster.state().policy();
    cluster.apply(
        new ReplicatedCommand.ChangeConfiguration(
            new Policy(
                p.synchronousStandbys(),
                p.synchronousFallback(),
                LossPolicy.ofDataLoss(bytes),
                p.times(),
                p.lease(),
                p.budget(),
                p.isolationLimit(),
                KeyValues.of(p)),
            PostgresConfiguration.NONE));
  }

  private void promote(String name, int timeline, Completeness evidence) {
    // The log requires evidence for every epoch. Only the given piece can mean a loss.
    List<FencingEvidence> fences = new ArrayList<>();
    List<Completeness> completeness = new ArrayList<>(List.of(evidence));
    for (PrimaryEpoch old : cluster.state().primaryEpochs()) {
      fences.add(new FencingEvidence.AgentConfirmed(old.epoch(), old.primary()));
      completeness.add(new Completeness.FinalPosition(old.epoch(), node(name), old.start()));
    }
    var choice =
        new PrimaryChoice(
            node(name),
            PrimaryEpoch.Origin.PROMOTED,
            Texts.at("1:100"),
            Lineage.FIRST,
            fences,
            completeness,
            List.of(),
            List.of(),
            1,
            timeline,
            0);
    cluster.begin().apply(new ReplicatedCommand.Choose(cluster.state().epoch(), choice));
    cluster
        .promised(name)
        .sees(
            name,
            aPrimary().lineage(cluster.state().primaryEpochs().getLast().writtenLineage()).build());
  }

  private RebuildPreflight check(String name) {
    return new RebuildPreflight(cluster.view(), node(name));
  }
}
