package dev.primacy.core.decision;

import static dev.primacy.core.given.ClusterBuilder.aCluster;
import static dev.primacy.core.given.ClusterBuilder.address;
import static dev.primacy.core.given.PrimaryBuilder.aPrimary;
import static dev.primacy.core.given.StandbyBuilder.aStandby;
import static dev.primacy.core.given.Texts.node;
import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.core.candidate.FailoverCandidate;
import dev.primacy.core.candidate.PrimaryChoiceResult;
import dev.primacy.core.cluster.ReplicatedCommand;
import dev.primacy.core.cluster.ReplicatedCommand.ChangeRule;
import dev.primacy.core.cluster.UpstreamTags;
import dev.primacy.core.config.Policy;
import dev.primacy.core.durability.DurabilityRule;
import dev.primacy.core.durability.PrimaryEpoch;
import dev.primacy.core.given.ClusterBuilder;
import dev.primacy.core.given.Texts;
import dev.primacy.core.given.ViewBuilder;
import dev.primacy.core.observation.StreamProgress;
import dev.primacy.core.operation.Operation;
import dev.primacy.core.order.Goal;
import dev.primacy.core.rebuild.RebuildJustification;
import dev.primacy.core.rebuild.RebuildReason;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.topology.DisplayedNode;
import dev.primacy.core.wal.Lsn;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The primary is a. Its standbys are b and d, and c has the tag upstream: b. */
final class UpstreamsTest {
  private static final long STEADY = Policy.Times.SHORT.progressTimeout().toMillis();

  private final ClusterBuilder cluster =
      aCluster().withPrimary("a").withStandby("b").withStandby("d");
  private final Map<String, StreamProgress> progress = new TreeMap<>();

  @BeforeEach
  void addTaggedNode() {
    cluster.given(v -> v.operationMillis(60_000));
    streams("b", "a", STEADY);
    streams("d", "a", STEADY);
    addTagged("c");
  }

  @Test
  void followsItsUpstreamAndKnowsThePrimary() {
    assertThat(source("c")).isEqualTo("b");
    assertThat(goal("c").primary()).contains(address("a"));
  }

  @Test
  void leavesEveryRuleBeforeItLeavesThePrimary() {
    tag("d", "b");
    assertThat(source("d")).isEqualTo("a");
    DurabilityRule withoutD = DurabilityRule.anyOf(1, List.of(cluster.grant("b")));
    assertThat(DurabilityRuleUpdater.decide(cluster.view()))
        .isEqualTo(new Decision.Commit(new ChangeRule(withoutD)));

    cluster.apply(new ChangeRule(withoutD)).grantSyncStandby("d");
    assertThat(source("d")).as("while the old rule may be in effect").isEqualTo("a");
    cluster.activate();
    assertThat(source("d")).isEqualTo("b");
  }

  @Test
  void entersNoRuleWhileTheOthersSuffice() {
    streams("c", "a", 0);
    cluster.primary(p -> p.walsender(cluster.grant("c").applicationName(), 100));
    assertThat(DurabilityRuleUpdater.decide(cluster.view())).isInstanceOf(Decision.Hold.class);
  }

  @Test
  void substitutesWhenCommitsWouldWait() {
    streams("c", "b", STEADY);
    cluster.missing("b", 2000).missing("d", 2000).given(v -> v.shortFor(2000));
    assertThat(source("c")).isEqualTo("a");

    cluster.primary(p -> p.walsender(cluster.grant("c").applicationName(), 100));
    assertThat(DurabilityRuleUpdater.decide(cluster.view()))
        .isEqualTo(
            new Decision.Commit(
                new ChangeRule(DurabilityRule.anyOf(1, List.of(cluster.grant("c"))))));
  }

  @Test
  void substitutesForStandbysWhoseAgentsAreDead() {
    streams("c", "b", STEADY);
    cluster.silent("b", STEADY - 1).silent("d", STEADY - 1);
    assertThat(source("c")).isEqualTo("b");
    cluster.silent("b", 2 * STEADY).silent("d", 2 * STEADY);
    assertThat(source("c")).isEqualTo("a");
  }

  @Test
  void substitutesForStandbysThatShouldNotAcknowledge() {
    streams("c", "b", STEADY);
    cluster.neverAcknowledges("b").neverAcknowledges("d");
    assertThat(source("c")).isEqualTo("a");
  }

  @Test
  void aDelayedNodeSubstitutesAtOnceForAFirstCommit() {
    cluster.begin().choosePromotion("d", "1:100", "", 1).given(v -> v.operationMillis(0));
    assertThat(new Upstreams(cluster.view()).isNeededForCommits(node("c"))).isFalse();

    cluster.sees("c", aStandby().delayed().build());
    assertThat(new Upstreams(cluster.view()).isNeededForCommits(node("c"))).isTrue();
  }

  @Test
  void onlyAsManyAsNeededSubstituteAtFirst() {
    addTagged("e");
    streams("c", "b", STEADY);
    streams("e", "b", STEADY);
    cluster.given(v -> v.shortFor(2000));
    assertThat(List.of(source("c"), source("e"))).containsExactly("a", "b");
    cluster.given(v -> v.shortFor(STEADY));
    assertThat(List.of(source("c"), source("e"))).containsExactly("a", "a");
  }

  @Test
  void isNotAttachedToAnUpstreamThatIsFarBehindIt() {
    cluster.sees("c", aStandby().at("1:2000000000").build());
    reports("c", 0, 100);
    assertThat(source("c")).isEqualTo("a");
  }

  @Test
  void staysASynchronousStandbyIfItsTagIsWrong() {
    tag("d", "x");
    assertThat(DurabilityRuleUpdater.decide(cluster.view())).isInstanceOf(Decision.Hold.class);
    acknowledgesTheFirstCommitOnlyIfItMust("b c d", "c", "b d");
  }

  @Test
  void neverSubstitutesWithAcknowledgeFalse() {
    cluster.neverAcknowledges("c").given(v -> v.shortFor(2000));
    assertThat(source("c")).isEqualTo("b");
  }

  /** Node b still receives from the old primary, on the timeline that the reinstated one keeps. */
  @Test
  void followsNoStandbyThatWasAttachedInAnEarlierEpoch() {
    cluster
        .begin()
        .choose(PrimaryEpoch.Origin.REINSTATED, "a", "1:100", "b d", 1)
        .grantSyncStandby("c");
    assertThat(source("c")).isEqualTo("a");

    cluster.given(v -> v.operationMillis(100));
    assertThat(NodeGoals.computeGoal(cluster.view(), node("c"))).contains(new Goal.Detached());
    streams("b", "a", 0);
    assertThat(source("c")).isEqualTo("b");
  }

  @Test
  void leavesAnUpstreamThatIsDownOrPromotedOrPaused() {
    streams("c", "b", STEADY);
    for (ObservedServer server :
        List.of(
            new ObservedServer.Down(false),
            aPrimary().at("2:200").build(),
            aStandby().at("2:200").build())) {
      cluster.sees("b", server);
      assertThat(source("c")).as("%s", server).isEqualTo("a");
    }
    streams("b", "a", STEADY);
    cluster.paused("b");
    assertThat(source("c")).isEqualTo("a");
  }

  @Test
  void staysWithASilentAgentUntilNoWalArrives() {
    streams("c", "b", STEADY);
    cluster.silent("b", 60_000);
    assertThat(source("c")).isEqualTo("b");

    reports("c", 3000, 500);
    assertThat(source("c")).isEqualTo("a");
    assertThat(DisplayedNode.of(cluster.view(), node("c")).state())
        .isEqualTo(DisplayedNode.State.CONNECTING);
  }

  @Test
  void waitsLongerAfterEachFallback() {
    progress.remove("b");
    streams("b", "a", 4 * STEADY);
    streams("c", "b", 0);
    streams("c", "a", STEADY - 1);
    assertThat(source("c")).isEqualTo("a");
    streams("c", "b", STEADY);
    streams("c", "a", 2 * STEADY - 1);
    assertThat(source("c")).isEqualTo("a");
    streams("c", "b", STEADY);
    streams("c", "a", 4 * STEADY);
    assertThat(source("c")).isEqualTo("b");
  }

  /** Each restart of the upstream, for whatever reason, sends the node to the primary. */
  @Test
  void returnsWithinAMinuteHoweverOftenItsUpstreamWasDown() {
    for (int i = 0; i < 8; i++) {
      streams("c", "a", 0);
      streams("c", "b", STEADY / 2);
    }
    requireReturnAfter(4 * STEADY);
  }

  @Test
  void triesAnUnreachableUpstreamEverMoreRarely() {
    for (int i = 0; i < 8; i++) {
      streams("c", "a", 0);
      follows("c", "b");
      reports("c", STEADY + 1000, 500);
    }
    requireReturnAfter(64 * STEADY);
  }

  @Test
  void outagesOfTheLinkDoNotAddUpIfItWorksBetweenThem() {
    for (int i = 0; i < 8; i++) {
      streams("c", "a", 0);
      streams("c", "b", 2 * STEADY);
      reports("c", STEADY, 500);
    }
    requireReturnAfter(4 * STEADY);
  }

  @Test
  void aSiteNeedsOneStreamWithoutItsUpstream() {
    addTagged("e");
    cluster.sees("b", new ObservedServer.Down(false));
    streams("c", "a", STEADY);
    streams("e", "a", STEADY);
    assertThat(List.of(source("c"), source("e"))).containsExactly("a", "c");

    streams("e", "c", STEADY);
    streams("b", "a", STEADY);
    assertThat(List.of(source("c"), source("e"))).containsExactly("b", "b");
  }

  @ParameterizedTest
  @CsvSource({"c, d, ITSELF", "x, d, UNKNOWN_NODE", "b, c, CYCLE"})
  void followsThePrimaryIfItsTagIsWrong(String ofC, String ofB, UpstreamTags.Mistake mistake) {
    tag("c", ofC);
    tag("b", ofB);
    assertThat(cluster.state().upstreamTags().findMistake(node("c"))).contains(mistake);
    assertThat(source("c")).isEqualTo("a");
  }

  @Test
  void thePrimarysOwnTagMakesNoCycle() {
    tag("a", "c");
    tag("b", "a");
    assertThat(source("c")).isEqualTo("b");
  }

  @Test
  void keepalivesOfAStandbyAreNoSignOfThePrimary() {
    streams("c", "b", STEADY);
    assertThat(cluster.view().observations(node("c")).heardUpstreamAt()).isEmpty();
    assertThat(cluster.view().observations(node("b")).heardUpstreamAt()).isPresent();
  }

  @ParameterizedTest
  @CsvSource({"b c d, d, b", "c d, d, c", "b c d, b, c d"})
  void acknowledgesTheFirstCommitOnlyIfItMust(String running, String chosen, String followers) {
    cluster.begin();
    Texts.words(running).forEach(name -> cluster.candidate(name, "1:100"));
    List<FailoverCandidate> candidates =
        FailoverCandidate.of(
            cluster.view(), (Operation.ChoosingPrimary) cluster.state().operation());
    FailoverCandidate best =
        candidates.stream().filter(c -> c.node().equals(node(chosen))).findAny().orElseThrow();
    assertThat(PrimaryChoiceResult.chooseFollowers(cluster.view(), best, candidates))
        .isEqualTo(Texts.nodes(followers));
  }

  @Test
  void acknowledgesTheFirstCommitIfTheOthersAreFarBehind() {
    cluster
        .begin()
        .candidate("b", "1:100")
        .candidate("c", "1:900000000")
        .candidate("d", "1:900000000");
    List<FailoverCandidate> candidates =
        FailoverCandidate.of(
            cluster.view(), (Operation.ChoosingPrimary) cluster.state().operation());
    assertThat(
            PrimaryChoiceResult.chooseFollowers(cluster.view(), candidates.getLast(), candidates))
        .isEqualTo(Texts.nodes("b c"));
  }

  @Test
  void staysInTheRuleWhileTheOthersAreFarBehind() {
    cluster.pendingRule(1, "b c").activate().loaded(100);
    streams("b", "a", STEADY);
    streams("c", "a", STEADY);
    cluster.primary(p ->
        p.at("1:900000000")
            .noWalsender(cluster.grant("c").applicationName())
            .walsender(cluster.grant("c").applicationName(), 900_000_000));
    assertThat(DurabilityRuleUpdater.decide(cluster.view())).isInstanceOf(Decision.Hold.class);
  }

  @Test
  void ordersThatAlternateForAMomentCountAsOneFallback() {
    for (int i = 0; i < 5; i++) {
      streams("c", "b", 0);
      streams("c", "a", 0);
    }
    assertThat(cluster.view().progress(node("c")).fallbacks()).isEqualTo(1);
  }

  @Test
  void isClonedFromItsUpstream() {
    cluster.apply(
        new ReplicatedCommand.OrderRebuild(
            node("c"), RebuildReason.NO_DATA, RebuildJustification.NO_DATA));
    assertThat(NodeGoals.computeGoal(cluster.view(), node("c")).orElseThrow())
        .isInstanceOfSatisfying(
            Goal.Rebuild.class,
            goal -> assertThat(goal.options().standbys()).containsExactly(address("b")));
  }

  private void addTagged(String name) {
    cluster.withNode(name, aStandby().build()).grantSyncStandby(name);
    tag(name, "b");
  }

  private void tag(String name, String upstream) {
    cluster.settings(name, s -> s.withUpstream(Optional.of(node(upstream))));
  }

  /** Lets c fall back to the primary, while its upstream streams steadily. */
  private void requireReturnAfter(long millis) {
    StreamProgress before = progress.get("c");
    progress.remove("b");
    streams("b", "a", millis);
    streams("c", "a", millis - 1);
    assertThat(source("c")).isEqualTo("a");
    progress.put("c", before);
    streams("c", "a", millis);
    assertThat(source("c")).isEqualTo("b");
  }

  /** The node was told to follow {@code source} so long ago, and has had all WAL since. */
  private void streams(String name, String source, long millis) {
    follows(name, source);
    reports(name, millis, 100);
  }

  private void follows(String name, String source) {
    Goal.BeStandby goal =
        new Goal.BeStandby(
            address(source),
            cluster.grant(name),
            NodeGoals.computeFollowLimit(cluster.state()).orElseThrow(),
            Optional.of(address("a")).filter(_ -> !source.equals("a")),
            false);
    cluster
        .memory(name, m -> m.goal(goal))
        .sees(
            name,
            aStandby().streamingFrom(ObservedServer.Upstream.of(goal)).heardMillisAgo(0).build());
  }

  /** The node has sent its present report once a second for so long. */
  private void reports(String name, long millis, long primaryEnd) {
    StreamProgress seen = progress.getOrDefault(name, StreamProgress.unknown(ViewBuilder.NOW));
    for (long ago = millis; ago > -1000; ago -= 1000) {
      seen =
          seen.withReport(
              cluster.observationsByNode().report(name),
              new Lsn(primaryEnd),
              cluster.state().policy(),
              ViewBuilder.NOW.minusMillis(Math.max(0, ago)));
    }
    StreamProgress last = seen;
    progress.put(name, last);
    cluster.given(v -> v.progress(name, last));
  }

  private Goal.BeStandby goal(String name) {
    return (Goal.BeStandby) NodeGoals.computeGoal(cluster.view(), node(name)).orElseThrow();
  }

  private String source(String name) {
    return goal(name).upstream().substring(0, 1);
  }
}
