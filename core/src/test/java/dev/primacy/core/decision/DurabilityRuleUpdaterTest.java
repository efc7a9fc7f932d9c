package dev.primacy.core.decision;

import static dev.primacy.core.given.ClusterBuilder.aCluster;
import static dev.primacy.core.given.Policies.withLease;
import static dev.primacy.core.given.StandbyBuilder.aStandby;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import dev.primacy.core.cluster.ReplicatedCommand;
import dev.primacy.core.cluster.ReplicatedCommand.ActivateRule;
import dev.primacy.core.cluster.ReplicatedCommand.ChangeRule;
import dev.primacy.core.config.AsyncFallbackPolicy;
import dev.primacy.core.config.KeyValues;
import dev.primacy.core.config.LossPolicy;
import dev.primacy.core.config.Policy;
import dev.primacy.core.decision.Decision.Commit;
import dev.primacy.core.decision.Decision.Hold;
import dev.primacy.core.durability.DurabilityRule;
import dev.primacy.core.durability.LeaseTerms;
import dev.primacy.core.durability.LoggedDurabilityRule;
import dev.primacy.core.given.ClusterBuilder;
import dev.primacy.core.given.Policies;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.report.ObservedServer.Unresponsive;
import dev.primacy.core.report.ObservedServer.Upstream;
import dev.primacy.core.view.NoActionReason;
import java.time.Duration;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

final class DurabilityRuleUpdaterTest {

  @ParameterizedTest(name = "{0}")
  @MethodSource
  void dropsTheDead(String why, ClusterBuilder cluster, String expected) {
    assertThat(said(cluster)).as(why).isEqualTo(expected);
  }

  static Stream<Arguments> dropsTheDead() {
    return Stream.of(
        arguments("all stream", trio(), "NOTHING_TO_DO"),
        arguments(
            "it got the tag acknowledge: false", trio().neverAcknowledges("c"), "rule 1 of (b_2)"),
        arguments(
            "all got that tag: writes must not stop",
            trio().neverAcknowledges("b").neverAcknowledges("c"),
            "NOTHING_TO_DO"),
        arguments(
            "its walsender is gone, for less than a second",
            trio().primary(p -> p.noWalsender("c_3")).missing("c", 999),
            "NOTHING_TO_DO"),
        arguments(
            "its walsender is gone for a second",
            trio().primary(p -> p.noWalsender("c_3")).missing("c", 1000),
            "rule 1 of (b_2)"),
        arguments(
            "its agent saw the server exit: no need to wait",
            trio().sees("c", new ObservedServer.Down(false)),
            "rule 1 of (b_2)"),
        arguments(
            "its agent is silent, for less than ten seconds",
            trio().silent("c", 9_999).given(v -> v.operationMillis(60_000)),
            "NOTHING_TO_DO"),
        arguments(
            "it streams, but in a failover its silent agent could not say what it holds",
            trio().silent("c", 10_000).given(v -> v.operationMillis(60_000)),
            "rule 1 of (b_2)"),
        arguments(
            "this manager has just started, and has not heard of it yet",
            trio().unheard("c").given(v -> v.operationMillis(9_999)),
            "NOTHING_TO_DO"),
        arguments(
            "both agents are silent: both stay named",
            trio().silent("b", 60_000).silent("c", 60_000).given(v -> v.operationMillis(60_000)),
            "NOTHING_TO_DO"),
        arguments(
            "it came back without memory: its grant is void",
            trio().reenrolled("c"),
            "rule 1 of (b_2)"),
        arguments(
            "it flushed more than the primary has: it acknowledges falsely",
            trio().primary(p -> p.walsender("c_3", 101)),
            "rule 1 of (b_2)"),
        arguments(
            "something that is no server uses its name",
            trio().primary(p -> p.nonServerClient("c_3", 100)),
            "rule 1 of (b_2)"),
        arguments(
            "it falls behind, yet it streams: what it acknowledged counts",
            trio().primary(p -> p.at("1:9000000").walsender("b_2", 9_000_000)),
            "NOTHING_TO_DO"),
        arguments(
            "the last one stays named, for it may come back",
            duo(new AsyncFallbackPolicy.Never()).missing("b", 60_000),
            "NOTHING_TO_DO"),
        arguments(
            "both are gone: both stay named, either may come back",
            trio()
                .primary(p -> p.noWalsender("b_2").noWalsender("c_3"))
                .missing("b", 60_000)
                .missing("c", 60_000),
            "NOTHING_TO_DO"),
        arguments(
            "its data was made again: it never comes back under that grant",
            twoOfTwo(new AsyncFallbackPolicy.Never())
                .withNode("d", aStandby().streamingFrom("a", "d_4").build())
                .grantSyncStandby("d")
                .reenrolled("c")
                .primary(p -> p.noWalsender("b_2").noWalsender("c_3").walsender("d_4", 100))
                .missing("b", 60_000),
            "rule 2 of (b_2 d_4)"),
        arguments(
            "the last one acknowledges falsely: rather nobody acknowledges",
            duo(new AsyncFallbackPolicy.Never()).primary(p -> p.walsender("b_2", 101)),
            "rule 1 of ()"));
  }

  @ParameterizedTest(name = "{0}")
  @MethodSource
  void keepsAStandbyWhoseDiskIsBusy(String why, ClusterBuilder cluster, String expected) {
    assertThat(said(cluster)).as(why).isEqualTo(expected);
  }

  static Stream<Arguments> keepsAStandbyWhoseDiskIsBusy() {
    String stays = "NOTHING_TO_DO";
    String leaves = "rule 1 of (b_2)";
    return Stream.of(
        arguments("it does not reply", withBusyStandby(), stays),
        arguments(
            "the last test writes were quick", withBusyStandby().busyVolume("c", 5000), stays),
        arguments("its agent waits for the disk too", withBusyStandby().silent("c", 5000), stays),
        arguments(
            "so does a query", withBusyStandby().sees("c", new Unresponsive("timeout")), stays),
        arguments("its stream may be dead as well", withBusyStandby().missing("c", 10_000), leaves),
        arguments("the disk was busy long ago", withBusyStandby().busyVolume("c", 10_001), leaves),
        arguments(
            "its host is lost", withBusyStandby().busyVolume("c", 3000).silent("c", 3000), leaves),
        arguments("the disk hangs", withBusyStandby().hungVolume("c"), leaves),
        arguments("it has no receiver", withBusyStandby().sees("c", aStandby().build()), leaves),
        arguments(
            "it cannot connect",
            withBusyStandby().sees("c", aStandby().streamingFrom("a", "c_3").lacksWal().build()),
            leaves),
        arguments(
            "the fallback is due",
            duo(new AsyncFallbackPolicy.After(Duration.ofSeconds(3)))
                .primary(p -> p.noWalsender("b_2"))
                .missing("b", 3000)
                .busyVolume("b", 0)
                .given(v -> v.shortFor(3000)),
            "rule " + DurabilityRule.NONE_REQUIRED));
  }

  @Test
  void onlyABusyStandbyKeepsItsGrantOutsideTheRule() {
    assertThat(keepsGrant(withBusyStandby())).isTrue();
    assertThat(keepsGrant(withBusyStandby().hungVolume("c"))).isFalse();
    assertThat(keepsGrant(withBusyStandby().busyVolume("c", 10_001))).isFalse();
    assertThat(keepsGrant(withBusyStandby().primary(p -> p.walsender("c_3", 101)))).isFalse();
  }

  private static boolean keepsGrant(ClusterBuilder cluster) {
    var node = cluster.grant("c").node();
    Commit change = (Commit) DurabilityRuleUpdater.decide(cluster.missing("c", 10_000).view());
    return cluster.apply(change.command()).state().nodes().grantOf(node).isPresent();
  }

  private static ClusterBuilder withBusyStandby() {
    return trio().primary(p -> p.noWalsender("c_3")).missing("c", 9_999).busyVolume("c", 0);
  }

  @ParameterizedTest(name = "{0}")
  @MethodSource
  void takesInWhoHasCaughtUp(String why, ClusterBuilder cluster, String expected) {
    assertThat(said(cluster)).as(why).isEqualTo(expected);
  }

  static Stream<Arguments> takesInWhoHasCaughtUp() {
    return Stream.of(
        arguments(
            "it streams, and has everything",
            withNewcomer().primary(p -> p.walsender("c_3", 100)),
            "rule 1 of (b_2 c_3)"),
        arguments("it does not stream yet", withNewcomer(), "NOTHING_TO_DO"),
        arguments(
            "it still fetches what it missed",
            withNewcomer().primary(p -> p.catchingUp("c_3", 100)),
            "NOTHING_TO_DO"),
        arguments(
            "it streams, a little behind",
            withNewcomer()
                .primary(p -> p.at("1:2000000").walsender("b_2", 100).walsender("c_3", 951_424)),
            "rule 1 of (b_2 c_3)"),
        arguments(
            "it lacks megabytes, but they are less than a second old",
            withNewcomer()
                .primary(p -> p.at("1:9000000").walsender("b_2", 100).walsender("c_3", 100))
                .given(v -> v.inFlight(22_000_000)),
            "rule 1 of (b_2 c_3)"),
        arguments(
            "it streams, too far behind",
            withNewcomer()
                .primary(p -> p.at("1:2000000").walsender("b_2", 100).walsender("c_3", 951_423)),
            "NOTHING_TO_DO"),
        arguments(
            "it has more than the primary: another history",
            withNewcomer().primary(p -> p.walsender("c_3", 101)),
            "NOTHING_TO_DO"),
        arguments(
            "another program streams under its name",
            withNewcomer().primary(p -> p.nonServerClient("c_3", 100)),
            "NOTHING_TO_DO"),
        arguments(
            "without fsync it would lose what it acknowledged",
            withNewcomer().primary(p -> p.walsender("c_3", 100)).facts("c", f -> f.fsync(false)),
            "NOTHING_TO_DO"),
        arguments(
            "its agent is silent: whether it has fsync is not known",
            withNewcomer().primary(p -> p.walsender("c_3", 100)).silent("c", 60_000),
            "NOTHING_TO_DO"),
        arguments(
            "it is not to acknowledge",
            withNewcomer().neverAcknowledges("c").primary(p -> p.walsender("c_3", 100)),
            "NOTHING_TO_DO"),
        arguments(
            "it streams under an older grant of its own",
            withNewcomer().grantSyncStandby("c").primary(p -> p.walsender("c_3", 100)),
            "NOTHING_TO_DO"),
        arguments(
            "the first standby of a new cluster makes the rule rise from W = 0",
            firstStandby().primary(p -> p.walsender("b_2", 100)),
            "rule 1 of (b_2)"),
        arguments(
            "two are asked for, one has come: one is better than none",
            aCluster(policy(2, new AsyncFallbackPolicy.Never()))
                .withPrimary("a")
                .withNode("b", aStandby().streamingFrom("a", "b_2").build())
                .grantSyncStandby("b")
                .primary(p -> p.walsender("b_2", 100)),
            "rule 1 of (b_2)"),
        arguments(
            "without a standby there is no rule to rise to",
            firstStandby(),
            "TOO_FEW_SYNC_STANDBYS"),
        arguments(
            "asynchronous by choice",
            aCluster(Policy.ASYNC).withPrimary("a").withStandby("b"),
            "NOTHING_TO_DO"),
        arguments(
            "the dead goes and the newcomer comes in one step",
            withNewcomer()
                .primary(p -> p.noWalsender("b_2").walsender("c_3", 100))
                .missing("b", 60_000),
            "rule 1 of (c_3)"));
  }

  @ParameterizedTest(name = "{0}")
  @MethodSource
  void degradesOnlyWhereThePolicySaysSo(String why, ClusterBuilder cluster, String expected) {
    assertThat(said(cluster)).as(why).isEqualTo(expected);
  }

  static Stream<Arguments> degradesOnlyWhereThePolicySaysSo() {
    AsyncFallbackPolicy afterTen = new AsyncFallbackPolicy.After(Duration.ofSeconds(10));
    return Stream.of(
        arguments(
            "a single standby, gone for ten seconds",
            lonely(10_000).missing("b", 10_000),
            "rule nobody"),
        arguments("a single standby, gone for less", lonely(9_999), "NOTHING_TO_DO"),
        arguments(
            "its grant has been void for a moment, and its walsender is gone for long",
            lonely(5).missing("b", 60_000).reenrolled("b"),
            "rule 1 of ()"),
        arguments(
            "nobody is named, for a moment",
            duo(new AsyncFallbackPolicy.BySize())
                .pendingRule(1, "")
                .activate()
                .given(v -> v.operationMillis(60_000).shortFor(5)),
            "TOO_FEW_SYNC_STANDBYS"),
        arguments(
            "with two standbys never",
            trio()
                .primary(p -> p.noWalsender("b_2").noWalsender("c_3"))
                .given(v -> v.shortFor(60_000))
                .missing("b", 60_000)
                .missing("c", 60_000),
            "NOTHING_TO_DO"),
        arguments(
            "two of two are asked for and one is left: one is better than none",
            twoOfTwo(afterTen)
                .primary(p -> p.noWalsender("c_3"))
                .given(v -> v.shortFor(10_000))
                .missing("c", 10_000),
            "rule 1 of (b_2)"),
        arguments(
            "two of two are asked for and both are there", twoOfTwo(afterTen), "NOTHING_TO_DO"),
        arguments(
            "who cannot follow before its data was replaced goes, even where nobody is left",
            duo(new AsyncFallbackPolicy.Never())
                .missing("b", 60_000)
                .promised("b")
                .sees("b", aStandby().at("2*:110").lineage("1:90 2*").build()),
            "rule 1 of ()"),
        arguments(
            "degraded, it stays so while nobody comes: it does not swing back",
            twoOfTwo(afterTen).pendingRule(1, "b").activate().loaded(100),
            "TOO_FEW_SYNC_STANDBYS"),
        arguments(
            "degraded, a lost standby leaves the rule although commits do not wait for it",
            twoOfTwo(afterTen)
                .pendingRule(1, "b c")
                .activate()
                .loaded(100)
                .primary(p -> p.noWalsender("c_3"))
                .missing("c", 1000),
            "rule 1 of (b_2)"),
        arguments(
            "degraded, it rises with the next that comes",
            twoOfTwo(afterTen)
                .pendingRule(1, "b")
                .activate()
                .loaded(100)
                .grantSyncStandby("c")
                .primary(p -> p.walsender("c_4", 100)),
            "rule 2 of (b_2 c_4)"));
  }

  @ParameterizedTest(name = "{0}")
  @MethodSource
  void activatesBehindTheBarrier(String why, ClusterBuilder cluster, String expected) {
    assertThat(said(cluster)).as(why).isEqualTo(expected);
  }

  static Stream<Arguments> activatesBehindTheBarrier() {
    return Stream.of(
        arguments(
            "the primary has not loaded it: the older rule is still in effect",
            trio().pendingRule(1, "b"),
            "WAITING_FOR_RULE"),
        arguments(
            "loaded, but what was acknowledged before is not with the new acknowledgers",
            trio().primary(p -> p.at("1:200")).pendingRule(1, "b").loaded(200),
            "WAITING_FOR_BARRIER"),
        arguments(
            "another's flush does not count",
            trio()
                .primary(p -> p.at("1:200").walsender("c_3", 200))
                .pendingRule(1, "b")
                .loaded(200),
            "WAITING_FOR_BARRIER"),
        arguments(
            "flushed up to the barrier",
            trio()
                .primary(p -> p.at("1:200").walsender("b_2", 200))
                .pendingRule(1, "b")
                .loaded(200),
            "active 1 of (b_2)"),
        arguments(
            "W of them must have reached it",
            twoOfTwo(new AsyncFallbackPolicy.Never())
                .primary(p -> p.at("1:200").walsender("b_2", 200))
                .pendingRule(2, "b c")
                .loaded(200),
            "WAITING_FOR_BARRIER"),
        arguments(
            "nobody is asked: the barrier becomes the floor",
            lonely(60_000).missing("b", 60_000).pendingRule(0, "").loaded(150),
            "active nobody floor 1:0/96"));
  }

  @ParameterizedTest(name = "{0}")
  @MethodSource
  void followsAChangedPolicy(String why, ClusterBuilder cluster, String expected) {
    assertThat(said(cluster)).as(why).isEqualTo(expected);
  }

  static Stream<Arguments> followsAChangedPolicy() {
    return Stream.of(
        arguments("more", trio().policy(Policies.standbys(2)), "rule 2 of (b_2 c_3)"),
        arguments("none", trio().policy(Policy.ASYNC), "rule nobody"),
        arguments(
            "more, but one has just failed: writes go on",
            trio().policy(Policies.standbys(2)).sees("c", new ObservedServer.Down(false)),
            "rule 1 of (b_2)"),
        arguments(
            "fewer, to end a wait for a lost standby",
            twoOfTwo(new AsyncFallbackPolicy.Never()).missing("c", 60_000).policy(Policy.QUORUM),
            "rule 1 of (b_2)"),
        arguments(
            "none, while the primary is silent: its failover stays possible",
            trio().policy(Policies.delayed(0, 10)).silent("a", 3_000),
            "NOTHING_TO_DO"),
        arguments(
            "a lease: the same rule is logged again",
            aCluster(Policy.ASYNC)
                .withPrimary("a")
                .policy(withLease(Policy.ASYNC, LeaseTerms.DEFAULT)),
            "rule nobody"));
  }

  @Test
  void keepsTheNumberOfRulesInQuestionSmall() {
    ClusterBuilder cluster = trio();
    for (int more = 0; more < 3; more++) {
      cluster.pendingRule(1, "b c");
    }
    cluster.sees("c", new ObservedServer.Down(false));
    assertThat(cluster.state().primaryEpochs().getLast().rules()).hasSize(4);
    assertThat(said(cluster)).isEqualTo("WAITING_FOR_RULE");
  }

  @Test
  void aLoadedRuleThatWaitsForSomebodyWhoIsGoneIsReplacedAllTheSame() {
    ClusterBuilder cluster =
        trio().sees("c", new ObservedServer.Down(false)).primary(p -> p.at("1:200"));
    for (int i = 0; i < 3; i++) {
      cluster.pendingRule(2, "b c");
    }
    assertThat(said(cluster)).isEqualTo("WAITING_FOR_RULE");
    assertThat(said(cluster.loaded(200))).isEqualTo("rule 1 of (b_2)");
  }

  @Test
  void changesNothingWithoutThePrimarysOwnWord() {
    assertThat(said(trio().sees("c", new ObservedServer.Down(false)).silent("a", 60_000)))
        .isEqualTo("PRIMARY_SUSPECTED");
  }

  @Test
  void commitsWaitForAClosedStandbyOnlyIfTheOthersDoNotSuffice() {
    Unresponsive closed = new Unresponsive("closed", Optional.of(new Upstream("a:5432", "c_3")));
    ClusterBuilder cluster =
        aCluster().withPrimary("a").withStandby("b").withStandby("c").sees("c", closed);
    assertThat(rule(cluster)).hasToString("1 of (b_2)");
    cluster.primary(p -> p.noWalsender("b_2")).missing("b", 60_000);
    assertThat(rule(cluster)).hasToString("1 of (c_3)");
  }

  private static DurabilityRule rule(ClusterBuilder cluster) {
    return DurabilityRuleUpdater.decide(cluster.view())
            instanceof Decision.Commit(ChangeRule(DurabilityRule changed, _, _, _))
        ? changed
        : cluster.state().primaryEpoch().orElseThrow().newestRule().rule();
  }

  private static Policy policy(int required, AsyncFallbackPolicy degrade) {
    return new Policy(
        required,
        degrade,
        LossPolicy.AUTO,
        Policy.QUORUM.times(),
        Policy.QUORUM.lease(),
        Policy.QUORUM.budget(),
        Optional.empty(),
        KeyValues.DEFAULTS);
  }

  private static ClusterBuilder trio() {
    return aCluster().withPrimary("a").withStandby("b").withStandby("c");
  }

  private static ClusterBuilder duo(AsyncFallbackPolicy degrade) {
    return aCluster(policy(1, degrade)).withPrimary("a").withStandby("b");
  }

  private static ClusterBuilder twoOfTwo(AsyncFallbackPolicy degrade) {
    return aCluster(policy(2, degrade)).withPrimary("a").withStandby("b").withStandby("c");
  }

  /** A cluster whose only standby has had no walsender for this long. */
  private static ClusterBuilder lonely(long millis) {
    return duo(new AsyncFallbackPolicy.BySize())
        .primary(p -> p.noWalsender("b_2"))
        .given(v -> v.operationMillis(60_000).shortFor(millis));
  }

  /** Node b is in the durability rule. Node c has the grant c_3 and is not in the rule yet. */
  private static ClusterBuilder withNewcomer() {
    return aCluster()
        .withPrimary("a")
        .withStandby("b")
        .withNode("c", aStandby().streamingFrom("a", "c_3").build())
        .grantSyncStandby("c");
  }

  private static ClusterBuilder firstStandby() {
    return aCluster()
        .withPrimary("a")
        .withNode("b", aStandby().streamingFrom("a", "b_2").build())
        .grantSyncStandby("b");
  }

  private static String said(ClusterBuilder cluster) {
    return switch (DurabilityRuleUpdater.decide(cluster.view())) {
      case Hold(NoActionReason reason) -> reason.name();
      case Commit(ChangeRule(var rule, _, _, _)) -> "rule " + rule;
      case Commit(ActivateRule(long number, var floor)) -> {
        LoggedDurabilityRule newest = cluster.state().primaryEpochs().getLast().newestRule();
        assertThat(number).isEqualTo(newest.number());
        yield "active "
            + newest.rule()
            + floor
                .map(f -> " floor " + (f instanceof LoggedDurabilityRule.Floor.At(var at) ? at : f))
                .orElse("");
      }
      case Commit(ReplicatedCommand other) -> other.toString();
    };
  }
}
