package dev.primacy.core.decision;

import static dev.primacy.core.given.ClusterBuilder.aCluster;
import static dev.primacy.core.given.StandbyBuilder.aStandby;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import dev.primacy.core.cluster.ReplicatedCommand.ChangeConfiguration;
import dev.primacy.core.cluster.ReplicatedCommand.ChangeRule;
import dev.primacy.core.cluster.ReplicatedCommand.OrderRebuild;
import dev.primacy.core.config.CloneSettings;
import dev.primacy.core.config.NodeSettings;
import dev.primacy.core.durability.DurabilityRule;
import dev.primacy.core.given.ClusterBuilder;
import dev.primacy.core.given.Texts;
import dev.primacy.core.order.CloneOptions;
import dev.primacy.core.order.Goal;
import dev.primacy.core.rebuild.RebuildJustification;
import dev.primacy.core.rebuild.RebuildReason;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.view.NoActionReason;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** Tests when a standby is cloned because the primary has removed WAL that it needs. */
final class RemovedWalTest {

  private static final Decision CLONED =
      new Decision.Commit(
          new OrderRebuild(
              Texts.node("d"), RebuildReason.WAL_REMOVED, RebuildJustification.PRIMARY_HAS_ALL));
  private static final Decision NOTHING = new Decision.Hold(NoActionReason.NOTHING_TO_DO);

  @ParameterizedTest(name = "{0}")
  @MethodSource
  void clonesWhatCannotFollowAnyMore(String why, ClusterBuilder cluster, Decision expected) {
    assertThat(NodeProvisioning.decide(cluster.view())).as(why).isEqualTo(expected);
  }

  static Stream<Arguments> clonesWhatCannotFollowAnyMore() {
    ObservedServer stuck = stuck("1:50");
    return Stream.of(
        arguments(
            "the primary has removed the WAL after its end",
            streaming().sees("d", stuck).primary(p -> p.noWalsender("d_4").oldestWal(51)),
            CLONED),
        arguments(
            "its walsender begins again and again, and sends nothing",
            streaming().sees("d", stuck).primary(p -> p.catchingUp("d_4", 0).oldestWal(51)),
            CLONED),
        arguments(
            "detached, it is not attached in vain first",
            with(aStandby().at("1:50").build()).primary(p -> p.oldestWal(51)),
            CLONED),
        arguments(
            "the WAL is still there: it is only connecting",
            streaming().sees("d", stuck).primary(p -> p.noWalsender("d_4").oldestWal(50)),
            NOTHING),
        arguments(
            "the primary's agent does not say which WAL is there",
            streaming().sees("d", stuck).primary(p -> p.noWalsender("d_4")),
            NOTHING),
        arguments(
            "it receives, though slowly: its walsender still reads a removed file",
            streaming().sees("d", stuck).primary(p -> p.catchingUp("d_4", 50).oldestWal(51)),
            NOTHING),
        arguments(
            "it has more WAL on its disk than it has replayed",
            streaming()
                .sees("d", aStandby().at("1:50").streamingFrom("a:5432", "d_4").build())
                .primary(p -> p.noWalsender("d_4").oldestWal(51)),
            NOTHING),
        arguments(
            "a rule in question names it: its WAL may be the proof of a commit",
            streaming()
                .pendingRule(1, "b c d")
                .sees("d", stuck)
                .primary(p -> p.noWalsender("d_4").oldestWal(51)),
            NOTHING));
  }

  /**
   * Both synchronous standbys were gone, and only b came back, too late for the WAL that is kept.
   * Its data are evidence while a rule names it, so it is cloned only if c leaves the newest rule.
   */
  @Test
  void aStandbyThatStaysAwayDoesNotPreventTheCloneForever() {
    ClusterBuilder cluster =
        aCluster()
            .withPrimary("a")
            .withStandby("b")
            .withStandby("c")
            .promised("b")
            .sees("b", aStandby().at("1:50").streamingFrom("a:5432", "b_2").lacksWal().build())
            .primary(p -> p.noWalsender("b_2").noWalsender("c_3").oldestWal(51))
            .missing("b", 60_000)
            .missing("c", 60_000);
    assertThat(rule(cluster.given(v -> v.shortFor(9_999)))).hasToString("1 of (c_3)");
    assertThat(rule(cluster.given(v -> v.shortFor(10_000)))).hasToString("1 of ()");
    assertThat(NodeProvisioning.decide(cluster.pendingRule(1, "").view()))
        .isEqualTo(
            new Decision.Commit(
                new OrderRebuild(
                    Texts.node("b"),
                    RebuildReason.WAL_REMOVED,
                    RebuildJustification.PRIMARY_HAS_ALL)));
  }

  @Test
  void aTaggedStandbyIsOfferedAsTheSource() {
    assertThat(options(withCloneSource("c"), "d"))
        .isEqualTo(new CloneOptions(true, true, List.of("c.example:5432")));
  }

  @Test
  void aStandbyThatHasPausedForALowLimitIsNoSource() {
    assertThat(options(withCloneSource("c").facts("c", f -> f.limitTooLow(true)), "d"))
        .isEqualTo(new CloneOptions(true, true, List.of()));
  }

  @Test
  void evidenceAndTheOnlySecondCopyAreNotOverwritten() {
    ClusterBuilder evidence =
        aCluster().withPrimary("a").withStandby("b").withStandby("c").pendingRule(1, "");
    assertThat(options(evidence, "b").mayOverwrite()).isFalse();
    ClusterBuilder two = aCluster().withPrimary("a").withNode("b", aStandby().build());
    assertThat(options(two, "b").mayOverwrite()).isFalse();
  }

  @Test
  void aSilentStandbyIsNoSecondCopy() {
    assertThat(options(streaming().silent("b", 60_000), "d").mayOverwrite()).isTrue();
    assertThat(options(streaming().silent("b", 60_000).silent("c", 60_000), "d").mayOverwrite())
        .isFalse();
  }

  private static ClusterBuilder withCloneSource(String node) {
    return streaming()
        .settings(
            node,
            s ->
                new NodeSettings(
                    s.address(),
                    s.replicationAddress(),
                    true,
                    true,
                    s.upstream(),
                    true,
                    s.promotion(),
                    ""));
  }

  private static CloneOptions options(ClusterBuilder cluster, String node) {
    var postgres = cluster.state().configuration().postgres();
    var delta =
        new CloneSettings(
            Optional.of("restore --delta %d"), CloneSettings.From.PRIMARY, Optional.empty());
    cluster.apply(
        new ChangeConfiguration(cluster.state().policy(), postgres.with(postgres.backup(), delta)));
    var view =
        cluster
            .apply(
                new OrderRebuild(
                    Texts.node(node),
                    RebuildReason.WAL_REMOVED,
                    RebuildJustification.PRIMARY_HAS_ALL))
            .view();
    return ((Goal.Rebuild) NodeGoals.computeGoal(view, Texts.node(node)).orElseThrow()).options();
  }

  private static DurabilityRule rule(ClusterBuilder cluster) {
    return DurabilityRuleUpdater.decide(cluster.view())
            instanceof Decision.Commit(ChangeRule(DurabilityRule changed, _, _, _))
        ? changed
        : cluster.state().primaryEpoch().orElseThrow().newestRule().rule();
  }

  private static ObservedServer stuck(String end) {
    return aStandby().at(end).streamingFrom("a:5432", "d_4").lacksWal().build();
  }

  /** Node d has a grant, but no durability rule names it. */
  private static ClusterBuilder streaming() {
    return with(aStandby().build()).grantSyncStandby("d").promised("d");
  }

  private static ClusterBuilder with(ObservedServer server) {
    return aCluster()
        .withPrimary("a")
        .withStandby("b")
        .withStandby("c")
        .withNode("d", server)
        .promised("d");
  }
}
