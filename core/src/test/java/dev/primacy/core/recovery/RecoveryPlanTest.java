package dev.primacy.core.recovery;

import static dev.primacy.core.given.ClusterBuilder.aCluster;
import static dev.primacy.core.given.Policies.withLease;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import dev.primacy.core.cluster.ClusterState;
import dev.primacy.core.cluster.ReplicatedCommand;
import dev.primacy.core.config.Policy;
import dev.primacy.core.durability.LeaseTerms;
import dev.primacy.core.given.ClusterBuilder;
import dev.primacy.core.given.Texts;
import dev.primacy.core.id.RecoveryGeneration;
import dev.primacy.core.operation.Switchover;
import dev.primacy.core.report.ObservedServer;
import java.util.ArrayList;
import java.util.List;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

final class RecoveryPlanTest {

  private static final String NONE = "nothing";

  /** The last record that each agent received, in the order in which the managers decided. */
  static final class Kept {
    private final ClusterBuilder cluster;
    private final List<ClusterRecoverySource> sources = new ArrayList<>();

    Kept(ClusterBuilder cluster) {
      this.cluster = cluster;
    }

    /** These agents receive the current record. */
    Kept sentTo(String names) {
      for (String name : Texts.words(names)) {
        sources.removeIf(t -> t.node().name().equals(name));
        cluster.promised(name);
        sources.add(
            new ClusterRecoverySource(
                cluster.observationsByNode().report(name),
                cluster.state(),
                cluster.state().revision() * 1000));
      }
      return this;
    }

    /** The managers decide this, and no agent has received it yet. */
    Kept then(UnaryOperator<ClusterBuilder> change) {
      var _ = change.apply(cluster);
      return this;
    }

    Kept silent(String names) {
      sources.removeIf(t -> Texts.nodes(names).contains(t.node()));
      return this;
    }

    String plan() {
      return RecoveryPlan.of(sources)
          .map(plan ->
              "%s of epoch %s, missing %s, doubt %s"
                  .formatted(
                      plan.record().operation().getClass().getSimpleName(),
                      plan.record().epoch(),
                      plan.missing(),
                      plan.doubt().map(Enum::name).orElse(NONE)))
          .orElse("no record");
    }
  }

  @ParameterizedTest(name = "{0}")
  @MethodSource
  void beginsWithTheNewestRecordThatAnAgentKeeps(String why, Kept kept, String plan) {
    assertThat(kept.plan()).as(why).isEqualTo(plan);
  }

  static Stream<Arguments> beginsWithTheNewestRecordThatAnAgentKeeps() {
    return Stream.of(
        arguments(
            "all were told the same",
            trio().sentTo("a b c"),
            "Steady of epoch 1, missing [], doubt nothing"),
        arguments(
            "what nobody was told had no effect",
            trio().sentTo("a b c").then(ClusterBuilder::begin),
            "Steady of epoch 1, missing [], doubt nothing"),
        arguments(
            "an agent missed the last operation",
            trio().sentTo("c").then(RecoveryPlanTest::failover).sentTo("a b"),
            "Steady of epoch 2, missing [], doubt nothing"),
        arguments(
            "one alone knows of a newer epoch",
            trio().sentTo("a b c").then(ClusterBuilder::begin).sentTo("c"),
            "ChoosingPrimary of epoch 2, missing [], doubt nothing"),
        arguments(
            "a promotion is under way",
            trio()
                .sentTo("a b c")
                .then(ClusterBuilder::begin)
                .sentTo("b c")
                .then(c -> c.choosePromotion("b", "1:100", "c", 1))
                .sentTo("b"),
            "Promoting of epoch 2, missing [], doubt nothing"),
        arguments(
            "a switchover is under way",
            trio().sentTo("a b c").then(RecoveryPlanTest::prepare).sentTo("a"),
            "PreparingSwitchover of epoch 1, missing [], doubt nothing"),
        arguments("nobody keeps anything", trio(), "no record"),
        arguments(
            "there never was a primary, so no node holds data that could be lost",
            new Kept(aCluster().withNode("a", new ObservedServer.Absent())).sentTo("a"),
            "no record"));
  }

  @ParameterizedTest(name = "{0}")
  @MethodSource
  void doubtsWhatOnlyMissingNodesCanKnow(String why, Kept kept, String missing, String doubt) {
    assertThat(kept.silent(missing).plan()).as(why).endsWith("doubt " + doubt);
  }

  static Stream<Arguments> doubtsWhatOnlyMissingNodesCanKnow() {
    return Stream.of(
        arguments(
            "too few are missing to have fenced the primary", trio().sentTo("a b c"), "c", NONE),
        arguments(
            "all acknowledgers are missing: one of them may be the primary by now",
            trio().sentTo("a b c"),
            "b c",
            "PRIMARY_REPLACEABLE"),
        arguments(
            "the primary may have been told another rule",
            trio().sentTo("a b c"),
            "a",
            "PRIMARY_MISSING"),
        arguments(
            "an agent was offline for weeks, and answers alone",
            trio().sentTo("c").then(RecoveryPlanTest::failover).sentTo("a b"),
            "a b",
            "PRIMARY_MISSING"),
        arguments(
            "the one that is chosen answers, but the epoch is open",
            trio()
                .then(ClusterBuilder::begin)
                .sentTo("b c")
                .then(c -> c.choosePromotion("b", "1:100", "c", 1))
                .sentTo("b"),
            "a",
            "EPOCH_BEGUN"),
        arguments(
            "a switchover that has not stopped the primary changes nothing",
            trio().then(RecoveryPlanTest::prepare).sentTo("a b c"),
            "c",
            NONE),
        arguments(
            "the primary was stopped for a switchover",
            trio().then(RecoveryPlanTest::retire).sentTo("a b c"),
            "b",
            "EPOCH_BEGUN"),
        arguments(
            "a pending rule asks fewer: they are all that is missing",
            trio().then(c -> c.pendingRule(1, "b")).sentTo("a b c"),
            "b",
            "PRIMARY_REPLACEABLE"),
        arguments(
            "nobody acknowledges, so that only its own agent can say that the primary is down",
            alone(Policy.ASYNC).sentTo("a b"),
            "b",
            NONE),
        arguments(
            "nobody acknowledges, and its lease may be over",
            alone(withLease(Policy.ASYNC, LeaseTerms.DEFAULT)).sentTo("a b"),
            "b",
            "PRIMARY_REPLACEABLE"),
        arguments(
            "the primary was down: a failover may have been forced to the one missing node",
            trio().then(c -> c.sees("a", new ObservedServer.Down(false))).sentTo("a b c"),
            "c",
            "PRIMARY_STOPPED"),
        arguments(
            "the primary has lost its memory since",
            trio().then(c -> c.memory("a", m -> m.highestVoidGrant(99))).sentTo("a b c"),
            "c",
            "PRIMARY_MISSING"),
        arguments(
            "the agent of another cluster of that name does not count",
            trio().sentTo("a b c").then(c -> c.facts("a", f -> f.systemId(5))).sentTo("a"),
            "nobody",
            "PRIMARY_MISSING"));
  }

  @Test
  void whatIsInDoubtIsForAnOperatorToDiscard() {
    Kept kept = trio().sentTo("a b c").silent("a c");
    RecoveryPlan plan = RecoveryPlan.of(kept.sources).orElseThrow();
    assertThat(plan.isPossible(List.of())).isFalse();
    assertThat(plan.isPossible(Texts.nodes("a"))).isFalse();
    assertThatThrownBy(() -> plan.buildLogEntry(Texts.nodes("a"), RecoveryGeneration.FIRST.next(1)))
        .isInstanceOf(IllegalStateException.class);
    assertThat(plan.buildLogEntry(Texts.nodes("a c"), RecoveryGeneration.FIRST.next(1)).gone())
        .isEqualTo(Texts.nodes("a c"));
  }

  @Test
  void noNodeIsDiscardedWhereNothingIsInDoubt() {
    RecoveryPlan plan = RecoveryPlan.of(trio().sentTo("a b c").silent("c").sources).orElseThrow();
    assertThat(plan.buildLogEntry(List.of(), RecoveryGeneration.FIRST.next(1)).gone()).isEmpty();
    assertThat(plan.buildLogEntry(Texts.nodes("c"), RecoveryGeneration.FIRST.next(1)).gone())
        .isEmpty();
  }

  /** In an interrupted recovery, agents promise a generation that no record contains yet. */
  @Test
  void theNextGenerationIsAboveAllThatWasEverPromised() {
    Kept kept = trio().sentTo("a b");
    kept.cluster.memory("b", m -> m.generation(3));
    ClusterRecoverySource broken =
        new ClusterRecoverySource(
            kept.cluster.observationsByNode().report("b"), kept.cluster.state(), 0);
    assertThat(RecoveryPlan.nextGeneration(List.of(kept.sources.getFirst(), broken), 7))
        .isEqualTo(new RecoveryGeneration(4, 7));
  }

  /**
   * The managers can recover a record in the middle of any operation, and go on as a new leader
   * would.
   */
  @Test
  void theRecordIsTakenOverAsItIs() {
    Kept kept = trio().sentTo("a b c").then(ClusterBuilder::begin).sentTo("b");
    RecoveryPlan plan = RecoveryPlan.of(kept.sources).orElseThrow();
    ClusterState newest = kept.cluster.state();
    assertThat(plan.record()).isEqualTo(newest);
    assertThat(plan.orderedAt()).isEqualTo(newest.revision() * 1000);
  }

  private static Kept trio() {
    return new Kept(aCluster().withPrimary("a").withStandby("b").withStandby("c"));
  }

  private static Kept alone(Policy policy) {
    return new Kept(aCluster(policy).withPrimary("a").withStandby("b"));
  }

  private static ClusterBuilder failover(ClusterBuilder cluster) {
    return cluster.begin().choosePromotion("b", "1:100", "c", 1).confirm("1:100 2");
  }

  private static ClusterBuilder prepare(ClusterBuilder cluster) {
    return cluster.apply(
        new ReplicatedCommand.PrepareSwitchover(
            new Switchover(Texts.node("a"), Texts.node("b"), "an operator")));
  }

  private static ClusterBuilder retire(ClusterBuilder cluster) {
    prepare(cluster);
    return cluster.apply(new ReplicatedCommand.StopPrimary(cluster.state().epoch().next()));
  }
}
