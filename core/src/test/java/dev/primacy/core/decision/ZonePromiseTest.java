package dev.primacy.core.decision;

import static dev.primacy.core.given.ClusterBuilder.aCluster;
import static dev.primacy.core.given.StandbyBuilder.aStandby;
import static dev.primacy.core.given.Texts.node;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import dev.primacy.core.candidate.FailoverCandidate;
import dev.primacy.core.candidate.PrimaryChoiceResult;
import dev.primacy.core.cluster.ReplicatedCommand;
import dev.primacy.core.cluster.ZonePromise;
import dev.primacy.core.config.ClusterConfiguration;
import dev.primacy.core.config.Policy;
import dev.primacy.core.document.ConfigurationDiff;
import dev.primacy.core.document.ConfigurationEdit;
import dev.primacy.core.document.Setting;
import dev.primacy.core.events.ClusterEvents;
import dev.primacy.core.events.LogLine;
import dev.primacy.core.evidence.PrimaryChoice;
import dev.primacy.core.given.ClusterBuilder;
import dev.primacy.core.given.Texts;
import dev.primacy.core.given.ViewBuilder;
import dev.primacy.core.operation.Operation;
import dev.primacy.core.preflight.NodePausePreflight;
import dev.primacy.core.preflight.PolicyChangePreflight;
import dev.primacy.core.preflight.SwitchoverPreflight;
import dev.primacy.core.preflight.ZoneLoss;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.view.NoActionReason;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

/** The nodes are a, b, c and so on, and a is the primary. Their zones are x, y and z. */
final class ZonePromiseTest {
  private static final String ON = "other_zone=true";
  private static final String FALLBACK = ON + " fallback=30s";

  @ParameterizedTest(name = "{0}")
  @MethodSource
  void theRule(String why, ClusterBuilder cluster, String rule, boolean broken) {
    assertThat(ruleOf(settled(cluster))).as(why).isEqualTo(rule);
    assertThat(new ZonePromise(cluster.state()).isBroken()).isEqualTo(broken);
  }

  static Stream<Arguments> theRule() {
    return Stream.of(
        arguments("zones alone change nothing", cluster("x x y z", ""), "1 of (b c d)", false),
        arguments("only other zones are named", cluster("x x y z", ON), "1 of (c d)", false),
        arguments(
            "no zone is not another zone",
            cluster("x y z", ON).inZones("x - z"),
            "1 of (c)",
            false),
        arguments("a tag has changed", cluster("x y z", ON).inZones("x x z"), "1 of (c)", false),
        arguments("not even as a last resort", cluster("x y", ON).inZones("x x"), "1 of ()", true),
        arguments(
            "nor under a primary without a zone",
            cluster("x y", ON).inZones("- y"),
            "1 of ()",
            true),
        arguments(
            "auto never falls back", lose(cluster("x y", ON), "b", 60_000), "1 of (b)", false),
        arguments(
            "which it does without the key",
            lose(cluster("x y", ""), "b", 60_000),
            "nobody",
            false),
        arguments(
            "a fallback waits its time",
            lose(cluster("x x y", FALLBACK), "c", 29_999),
            "1 of (c)",
            false),
        arguments("and then takes the own zone", fallenBack(), "1 of (b)", true),
        arguments(
            "a pause does not wait for it",
            cluster("x x y", FALLBACK).paused("c"),
            "1 of (b)",
            true),
        arguments("or no standby", lose(cluster("x y", FALLBACK), "b", 30_000), "nobody", true),
        arguments(
            "it waits again for the own zone", lose(fallenBack(), "b", 29_999), "1 of (b)", true),
        arguments(
            "it ends when another zone is back", streams(fallenBack(), "c"), "1 of (c)", false),
        arguments(
            "one in another zone is better than two in the own",
            streams(
                settled(lose(cluster("x x x y z", FALLBACK + " standbys=2"), "d e", 30_000)), "d"),
            "1 of (d)",
            false));
  }

  @ParameterizedTest(name = "{0}")
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          the own zone may hold the most WAL | x x y z | other_zone=true              | 100 90 90 | b: 1 of [c, d]
          or the least                       | x x y z | other_zone=true              | 80 90 90  | c: 1 of [b, d]
          the new primary's zone is left out | x y y z | other_zone=true              | 90 90 90  | b: 1 of [d]
          also if no other is left           | x y y   | other_zone=true              | 90 90     | b: 1 of []
          and a fallback waits its time      | x y y   | other_zone=true fallback=30s | 90 90     | b: 1 of []
          a tie goes to one that can commit  | x - y z | other_zone=true              | 90 90 90  | c: 1 of [d]
          """)
  void theFirstRuleOfANewPrimary(String why, String zones, String keys, String ends, String rule) {
    assertThat(failOver(cluster(zones, keys), ends)).as(why).isEqualTo(rule);
  }

  @Test
  void aCascadeInThePrimarysZoneStaysWhileNoRuleCouldNameIt() {
    ClusterBuilder cluster = cluster("x y x", ON + " standbys=2 fallback=30s");
    cluster.settings("c", s -> s.withUpstream(Optional.of(Texts.node("b"))));
    cluster.pendingRule(1, "b").activate().given(v -> v.operationMillis(60_000).shortFor(0));

    assertThat(new Upstreams(cluster.view()).isNeededForCommits(Texts.node("c"))).isFalse();
  }

  @Test
  void theLogSaysWhenThePromiseEndsAndWhenItReturns() {
    List<LogLine> log = new ArrayList<>();
    ClusterEvents events =
        new ClusterEvents(NoActionReason::name, log::add, ViewBuilder.NOW.minusMillis(60_000));
    ClusterBuilder cluster = cluster("x x y", FALLBACK);
    events.logChanges(cluster.view(), Optional.empty(), 0);

    events.logChanges(settled(lose(cluster, "c", 30_000)).view(), Optional.empty(), 0);
    assertThat(log.toString()).contains("other_zone is not in force").doesNotContain("is in force");

    events.logChanges(settled(streams(cluster, "c")).view(), Optional.empty(), 0);
    assertThat(log.toString()).contains("other_zone is in force");
  }

  @Test
  void aFallbackLastsThroughAFirstRuleThatNamesNoStandby() {
    ClusterBuilder cluster = fallenBack().begin().choosePromotion("b", "1:100", "", 1);

    assertThat(new ZonePromise(cluster.state()).allowsNow(Texts.node("b"), Texts.node("a")))
        .isTrue();
  }

  @Test
  void aFailoverWaitsForAStandbyThatTheOnlyWritablePrimaryNeeds() {
    ClusterBuilder cluster = settled(cluster("x y y x x", ON + " standbys=2"));
    cluster.begin().unheard("a").candidate("b", "1:100").candidate("d", "1:100");
    cluster.reconnected("c").reconnected("e").silent("e", 60_000);
    assertThat(Failover.decide(cluster.view()))
        .isEqualTo(new Decision.Hold(NoActionReason.WAITING_FOR_BETTER_CHOICE));
  }

  @Test
  void aStandbyThatStillReplaysCountsForTheOnlyWritablePrimary() {
    ClusterBuilder cluster = settled(cluster("x y z y", ON + " standbys=2"));
    cluster.sees("d", aStandby().delayed().build());
    assertThat(failOver(cluster, "100 100")).isEqualTo("c: 2 of [b]");
  }

  @Test
  void aNewPrimaryDoesNotWaitForASecondFallback() {
    ClusterBuilder cluster = settled(lose(cluster("x x x y", FALLBACK), "d", 30_000));

    assertThat(failOver(cluster, "90 90")).isEqualTo("b: 1 of [c]");
  }

  @ParameterizedTest
  @CsvSource({"90, b: 1 of [c]", "900000000, b: 1 of [d]"})
  void afterAFallbackOnlyACaughtUpStandbyBringsThePromiseBack(String end, String rule) {
    ClusterBuilder cluster = settled(lose(cluster("x x x y", FALLBACK), "d", 30_000));

    assertThat(failOver(cluster, "900000000 900000000 " + end)).isEqualTo(rule);
  }

  @ParameterizedTest
  @CsvSource({"x x y, false", "z x y, true"})
  void beforeConfirmDataAreDiscardedOnlyInAnotherZone(String zones, boolean rebuilt) {
    ClusterBuilder cluster = cluster(zones, ON).begin().choosePromotion("b", "1:90", "c", 1);
    cluster.promised("a b").primary(p -> p.lineage("1:90 2").at("2:200"));
    cluster
        .unheard("c")
        .sees("a", aStandby().at("1:100").build())
        .given(v -> v.operationMillis(2000));

    assertThat(NodeProvisioning.decide(cluster.view()) instanceof Decision.Commit)
        .isEqualTo(rebuilt);
  }

  @ParameterizedTest
  @CsvSource({"x x y, 1 of (c)", "x z y, 1 of ()"})
  void anAbsentStandbyMakesRoomOnlyForACopyInAnotherZone(String zones, String rule) {
    ClusterBuilder cluster = cluster("x y z", ON).inZones(zones).promised("b");
    lose(cluster, "c", 60_000).sees("b", aStandby().at("2*:110").lineage("1:90 2*").build());
    cluster.missing("b", 60_000);

    if (DurabilityRuleUpdater.decide(cluster.view()) instanceof Decision.Commit(var command)) {
      cluster.apply(command);
    }
    assertThat(ruleOf(cluster)).isEqualTo(rule);
  }

  @ParameterizedTest(name = "{0} with {1}, managers in {2}")
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          x x y z | ''                           | x y z | x NO_CANDIDATE at risk, y WRITES_CONTINUE, z WRITES_CONTINUE
          x x y z | other_zone=true              | x y z | x FAILOVER, y WRITES_CONTINUE, z WRITES_CONTINUE
          x y z   | ''                           | x y z | x FAILOVER, y WRITES_CONTINUE, z WRITES_CONTINUE
          x y z   | other_zone=true              | x x y | x NO_MAJORITY, y WRITES_CONTINUE, z WRITES_CONTINUE
          x y z     | other_zone=true              | x y   | x NO_MAJORITY, y WRITES_CONTINUE, z WRITES_CONTINUE
          x x y y | other_zone=true              | x y z | x TOO_FEW_STANDBYS, y TOO_FEW_STANDBYS, z WRITES_CONTINUE
          x x y y | other_zone=true fallback=30s | x y z | x FALLBACK, y FALLBACK, z WRITES_CONTINUE
          x x y y | other_zone=true fallback=30s | x y y | x FALLBACK, y NO_MAJORITY
          x y     | standbys=0                   | x y z | x FAILOVER at risk, y WRITES_CONTINUE, z WRITES_CONTINUE
          x y     | standbys=0                   | x z z | x FAILOVER at risk, y WRITES_CONTINUE, z WRITES_CONTINUE
          x y     | standbys=0                   | x y y | x FAILOVER at risk, y NO_MAJORITY
          x y z z | other_zone=true standbys=2   | x y z | x FAILOVER, y WRITES_CONTINUE, z TOO_FEW_STANDBYS
          x x x   | ''                           | x y z | x NO_CANDIDATE at risk, y WRITES_CONTINUE, z WRITES_CONTINUE
          x x -   | ''                           | x y z | x NO_CANDIDATE at risk, y WRITES_CONTINUE, z WRITES_CONTINUE
          - - -   | ''                           | x y z | ''
          """)
  void theLossOfEachZone(String zones, String keys, String managers, String expected) {
    assertThat(
            ZoneLoss.ofEach(
                    cluster(zones, keys).view(), new ZoneLoss.Managers(3, Texts.words(managers)))
                .stream()
                .map(l -> l.zone() + " " + l.outcome() + (l.commitsAtRisk() ? " at risk" : ""))
                .collect(Collectors.joining(", ")))
        .isEqualTo(expected);
  }

  @Test
  void aStandbyOutsideTheRuleSubstitutesForALostZoneIfManagersAreLeft() {
    ClusterBuilder cluster = cluster("x y z", ON).pendingRule(1, "b").activate().loaded(100);
    streams(cluster, "c");

    assertThat(
            ZoneLoss.ofEach(cluster.view(), new ZoneLoss.Managers(3, Texts.words("x y z")))
                .get(1)
                .outcome())
        .isEqualTo(ZoneLoss.Outcome.WRITES_CONTINUE);
    assertThat(
            ZoneLoss.ofEach(cluster.view(), new ZoneLoss.Managers(3, Texts.words("x y y")))
                .get(1)
                .outcome())
        .isEqualTo(ZoneLoss.Outcome.NO_MAJORITY);
  }

  @Test
  void switchingItOnIsRefusedIfWritesWouldStop() {
    assertThat(obstacle(cluster("x x y", ""), ON)).isEmpty();
    assertThat(obstacle(cluster("x - y", ""), ON)).contains("Set agent.tags.zone for b");
    assertThat(obstacle(cluster("x x x", ""), ON)).contains("Add a node in another zone");
    assertThat(obstacle(lose(cluster("x x y", ""), "c", 0), ON)).contains("c does not stream");
    assertThat(obstacle(cluster("x x y", ON), ON + " standbys=2")).contains("writes would stop");
    assertThat(obstacle(fallenBack(), ON)).contains("c does not stream");
    assertThat(obstacle(lose(cluster("x x y", ON), "c", 0), "")).isEmpty();
  }

  @Test
  void givingItUpMustBeConfirmed() {
    assertThat(new ConfigurationDiff(configuration(ON), configuration("")).listWarnings(3))
        .singleElement()
        .asString()
        .contains("no longer wait for another zone");
    assertThat(new ConfigurationDiff(configuration(ON), configuration(FALLBACK)).listWarnings(1))
        .singleElement()
        .asString()
        .contains("stop waiting");
    assertThat(edit(ON + " standbys=0")).isInstanceOf(ConfigurationEdit.Result.Invalid.class);
  }

  @Test
  void aSwitchoverNeedsOtherZonesForItsTargetButNoPlaceInTheRule() {
    assertThat(SwitchoverPreflight.findFirstProblem(cluster("x x y", ON).view(), node("b")))
        .isEmpty();
    assertThat(SwitchoverPreflight.findFirstProblem(cluster("x y", ON).view(), node("b")))
        .isEmpty();
    assertThat(SwitchoverPreflight.check(cluster("x y y", ON + " standbys=2").view(), node("b")))
        .filteredOn(finding -> !finding.passed())
        .singleElement()
        .asString()
        .contains("commits need 2 standbys in another zone than b, and 1 run");
  }

  @ParameterizedTest
  @CsvSource({
    "x x y, a, WRITES_CONTINUE",
    "x x y, b, WRITES_CONTINUE",
    "x x y, c, WRITES_STOP",
    "x y y, a, WRITES_STOP",
    "x y,   b, WRITES_STOP"
  })
  void aPauseMustLeaveTwoZones(String zones, String paused, NodePausePreflight expected) {
    assertThat(NodePausePreflight.of(cluster(zones, ON).view(), node(paused))).isEqualTo(expected);
  }

  private static String failOver(ClusterBuilder cluster, String ends) {
    cluster.begin().unheard("a");
    List<String> each = Texts.words(ends);
    for (int i = 0; i < each.size(); i++) {
      cluster.candidate(name(i + 1), "1:" + each.get(i));
    }
    PrimaryChoice choice = choose(cluster).choice().orElseThrow();
    return "%s: %d of %s".formatted(choice.candidate(), choice.required(), choice.followers());
  }

  private static PrimaryChoiceResult choose(ClusterBuilder cluster) {
    var begun = (Operation.ChoosingPrimary) cluster.state().operation();
    return PrimaryChoiceResult.of(
        cluster.view(), begun, FailoverCandidate.of(cluster.view(), begun));
  }

  private static String obstacle(ClusterBuilder cluster, String keys) {
    return PolicyChangePreflight.findObstacle(
            cluster.view(), configuration(keys).policy(), Set.of())
        .orElse("");
  }

  private static ClusterBuilder fallenBack() {
    return settled(lose(cluster("x x y", FALLBACK), "c", 30_000));
  }

  /** All standbys stream, and the rule is the one that the managers make for these keys. */
  private static ClusterBuilder cluster(String zones, String keys) {
    ClusterBuilder cluster = aCluster().withPrimary("a");
    int size = Texts.words(zones).size();
    for (int i = 1; i < size; i++) {
      cluster.withStandby(name(i));
    }
    Policy policy = configuration(keys).policy();
    settled(keys.isEmpty() ? cluster.inZones(zones) : cluster.inZones(zones).policy(policy));
    for (int i = 1; i < size; i++) {
      if (cluster.state().nodes().grantOf(node(name(i))).isEmpty()) {
        streams(cluster, name(i));
      }
    }
    return cluster;
  }

  private static ClusterBuilder streams(ClusterBuilder cluster, String name) {
    String grant = cluster.grantSyncStandby(name).grant(name).applicationName();
    return cluster
        .sees(name, aStandby().streamingFrom(ClusterBuilder.address("a"), grant).build())
        .primary(p -> p.walsender(grant, 100));
  }

  private static ClusterBuilder lose(ClusterBuilder cluster, String names, long millis) {
    for (String name : Texts.words(names)) {
      String grant = cluster.grant(name).applicationName();
      cluster.primary(p -> p.noWalsender(grant)).sees(name, new ObservedServer.Down(false));
    }
    return cluster.given(v -> v.shortFor(millis));
  }

  /** Commits each change of the rule. After one, commits no longer lack a standby. */
  private static ClusterBuilder settled(ClusterBuilder cluster) {
    while (DurabilityRuleUpdater.decide(cluster.view())
        instanceof Decision.Commit(ReplicatedCommand command)) {
      cluster.apply(command).loaded(100);
      if (command instanceof ReplicatedCommand.ActivateRule) {
        cluster.given(v -> v.shortFor(0));
      }
    }
    return cluster;
  }

  private static String ruleOf(ClusterBuilder cluster) {
    return cluster
        .state()
        .primaryEpochs()
        .getLast()
        .newestRule()
        .rule()
        .toString()
        .replaceAll("_\\d+", "");
  }

  private static String name(int index) {
    return Character.toString('a' + index);
  }

  private static ClusterConfiguration configuration(String keys) {
    return ((ConfigurationEdit.Result.Valid) edit(keys)).configuration();
  }

  private static ConfigurationEdit.Result edit(String keys) {
    List<Setting> settings =
        Texts.words(keys).stream()
            .map(word -> word.split("=", 2))
            .map(pair -> new Setting("synchronous." + pair[0], List.of(pair[1]), ""))
            .toList();
    return new ConfigurationEdit(settings, List.of(), false)
        .applyTo(ClusterConfiguration.DEFAULT, true);
  }
}
