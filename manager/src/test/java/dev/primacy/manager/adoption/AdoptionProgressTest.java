package dev.primacy.manager.adoption;

import static dev.primacy.core.given.PrimaryBuilder.aPrimary;
import static dev.primacy.core.given.StandbyBuilder.aStandby;
import static dev.primacy.core.given.Texts.node;
import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.api.v1.AdoptionStatus;
import dev.primacy.core.cluster.ReplicatedCommand;
import dev.primacy.core.decision.Decision;
import dev.primacy.core.decision.DecisionMaker;
import dev.primacy.core.decision.NodeGoals;
import dev.primacy.core.given.ClusterBuilder;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.order.Goal;
import dev.primacy.core.preflight.AdoptionPreflight;
import dev.primacy.core.report.ObservedServer;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

final class AdoptionProgressTest {
  private final ClusterBuilder cluster = ClusterBuilder.aCluster().withPrimary("a");

  @Test
  void nothingIsPromisedBeforeTheFirstRuleIsActive() {
    adopt();
    assertThat(status().getGuarantees()).isEmpty();
    assertThat(status().getWaitsForList()).singleElement().asString().contains("not in effect yet");
    cluster.activate();
    assertThat(status().getGuarantees()).contains("there is no failover");
  }

  @Test
  void aCloneIsNotAwaitedAndPromisesNothing() {
    cluster.withStandby("b");
    adopt(node("b"));
    cluster.activate();
    assertThat(status().getWaitsForList()).isEmpty();
    assertThat(status().getGuarantees()).contains("Commits wait for no standby");
  }

  @Test
  void anAsynchronousStandbyIsAwaitedUntilCommitsWaitForIt() {
    cluster.withStandby("b").primary(p -> p.standbyNames(""));
    adopt();
    // On a slow host, a standby loses its first grant before it has connected.
    cluster
        .activate()
        .grantSyncStandby("b")
        .primary(p -> p.walsender(cluster.grant("b").applicationName(), 100));
    assertThat(status().getWaitsForList()).containsExactly("b: commits do not wait for it yet");
    cluster.pendingRule(1, "b").activate();
    assertThat(status().getGuarantees())
        .contains("loses no acknowledged commit", "synchronous.fallback");
  }

  @Test
  void anotherPrimaryNeedsAnotherRequest() {
    cluster.withStandby("b");
    begin();
    assertThat(status().getOutdated()).isFalse();
    cluster.sees("a", aStandby().build()).sees("b", aPrimary().build());
    assertThat(status().getOutdated()).isTrue();
  }

  @Test
  void thePlanSaysThatDamagedDataAreNotReplacedByThemselves() {
    cluster.withStandby("b");
    begin(node("b"));
    cluster.sees("b", new ObservedServer.Unusable("pg_control is cut short"));
    AdoptionPlans plans =
        new AdoptionPlans(new AdoptionPreflight(cluster.view(), List.of(node("b"))));
    assertThat(plans.combineWith(Map.of()).getLast().getChanges(0))
        .contains("only after you", "cut short");
  }

  @Test
  void aSilentNodeIsAwaitedAndMayBeDiscardedOnlyBesideAPrimary() {
    cluster.withStandby("b").apply(new ReplicatedCommand.Release(Optional.of(node("a"))));
    obey();
    cluster.unheard("b");
    assertThat(plans().listSilentNodes(Map.of())).containsExactly("b");
    assertThat(plans().combineWith(Map.of()).toString()).contains("--discard b");

    cluster.unheard("a");
    assertThat(plans().listSilentNodes(Map.of())).containsExactly("a", "b");
    assertThat(plans().combineWith(Map.of()).toString()).doesNotContain("--discard", "remove-node");
  }

  @Test
  void anAgentThatWasStillStartingWhenItWasAskedIsAwaited() {
    cluster.withStandby("b").apply(new ReplicatedCommand.Release(Optional.of(node("a"))));
    AdoptionPreflight before = plans().found(); // the agents report, but do not observe yet
    obey();
    assertThat(plans().listSilentNodes(Map.of())).isEmpty();
    assertThat(AdoptHandler.listSilentNodes(before, plans().found(), Map.of()))
        .containsExactly("a", "b");
  }

  private AdoptionPlans plans() {
    return new AdoptionPlans(new AdoptionPreflight(cluster.view(), List.of()));
  }

  private void begin(NodeId... discarded) {
    cluster.apply(new ReplicatedCommand.Release(Optional.of(node("a"))));
    obey();
    cluster.apply(
        new AdoptionPreflight(cluster.view(), List.of(discarded))
            .buildCommand("an operator")
            .orElseThrow());
  }

  private void adopt(NodeId... discarded) {
    begin(discarded);
    obey();
    cluster.apply(((Decision.Commit) DecisionMaker.decide(cluster.view())).command());
  }

  private void obey() {
    for (NodeId id : cluster.state().nodes().ids()) {
      Goal goal = NodeGoals.computeGoal(cluster.view(), id).orElseThrow();
      cluster.promised(id.name()).memory(id.name(), m -> m.goal(goal));
      if (goal instanceof Goal.Adopt adopt) {
        cluster
            .memory(id.name(), m -> m.token(adopt.token()))
            .facts(id.name(), f -> f.token(adopt.token()));
      }
    }
  }

  private AdoptionStatus status() {
    return new AdoptionProgress(cluster.view()).buildStatus().orElseThrow();
  }
}
