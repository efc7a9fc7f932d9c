package dev.primacy.core.decision;

import static dev.primacy.core.config.ConfigurationKeys.SYNCHRONOUS_REMOTE_APPLY;
import static dev.primacy.core.given.ClusterBuilder.aCluster;
import static dev.primacy.core.given.StandbyBuilder.aStandby;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import dev.primacy.core.cluster.ReplicatedCommand.ChangeRule;
import dev.primacy.core.config.AsyncFallbackPolicy;
import dev.primacy.core.config.KeyValues;
import dev.primacy.core.config.Policy;
import dev.primacy.core.given.ClusterBuilder;
import dev.primacy.core.given.Texts;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.order.Goal;
import dev.primacy.core.report.ObservedServer;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** Tests when the managers detach a standby whose limit is too low, so that it restarts. */
final class LimitRestartsTest {
  private static final Policy NEVER = policy(new AsyncFallbackPolicy.Never(), false);

  @ParameterizedTest(name = "{0}")
  @MethodSource
  void restartsOnlyIfCommitsCanDoWithoutItOrWaitingGainsNothing(
      String why, ClusterBuilder cluster, String rule, boolean restarts) {
    cluster.facts("b", f -> f.limitTooLow(true));
    assertThat(settleRule(cluster)).as(why).isEqualTo(rule);
    assertThat(isDetached(cluster, "b")).as(why).isEqualTo(restarts);
  }

  static Stream<Arguments> restartsOnlyIfCommitsCanDoWithoutItOrWaitingGainsNothing() {
    Policy fallback = policy(new AsyncFallbackPolicy.After(Duration.ofSeconds(30)), false);
    Policy remoteApply = policy(new AsyncFallbackPolicy.Never(), true);
    return Stream.of(
        arguments("another standby acknowledges", duo(NEVER).withStandby("c"), "1 of [c]", true),
        arguments("the other standby is down", withLostNode(NEVER), "1 of [b]", false),
        arguments("waiting keeps the second copy", withLostNode(fallback), "1 of [b]", false),
        arguments("remote_apply waits for replay", withLostNode(remoteApply), "1 of [b]", true),
        arguments(
            "its WAL fills its disk",
            withLostNode(NEVER).facts("b", f -> f.defects("disk_low")),
            "1 of [b]",
            true),
        arguments("a rewind may still end in time", withBacklog(3), "1 of [b]", false),
        arguments("a forced restart would take too long", withBacklog(5), "1 of [b]", true),
        arguments("two nodes fall back first", duo(Policy.QUORUM), "0 of []", true),
        arguments("two nodes have no better moment", duo(NEVER), "1 of [b]", true),
        arguments("commits are asynchronous", duo(Policy.ASYNC), "0 of []", true),
        arguments("it has just returned", returningTo(duo(NEVER, "c")), "1 of [c]", true),
        arguments(
            "it has just returned, and commits wait",
            returningTo(duo(NEVER, "c")).sees("c", new ObservedServer.Down(false)),
            "1 of [b]",
            false));
  }

  @Test
  void twoStandbysRestartOneAfterTheOther() {
    ClusterBuilder cluster = duo(NEVER).withStandby("c").facts("c", f -> f.limitTooLow(true));
    cluster.facts("b", f -> f.limitTooLow(true));
    assertThat(settleRule(cluster)).isEqualTo("1 of [c]");
    assertThat(List.of(isDetached(cluster, "b"), isDetached(cluster, "c")))
        .containsExactly(true, false);

    stream(cluster.facts("b", f -> f.limitTooLow(false)), "b");
    assertThat(settleRule(cluster)).isEqualTo("1 of [b]");
    assertThat(List.of(isDetached(cluster, "b"), isDetached(cluster, "c")))
        .containsExactly(false, true);
  }

  /** Commits the changes of the rule, which the primary loads, and returns the last one. */
  private static String settleRule(ClusterBuilder cluster) {
    for (int step = 0; step < 8; step++) {
      if (!(DurabilityRuleUpdater.decide(cluster.view()) instanceof Decision.Commit(var command))) {
        var rule = cluster.state().primaryEpochs().getLast().newestRule().rule();
        return rule.required()
            + " of "
            + rule.syncStandbys().stream().map(grant -> grant.node().name()).toList();
      }
      cluster.apply(command);
      if (command instanceof ChangeRule) {
        cluster.loaded(100);
      }
    }
    throw new AssertionError("the rule keeps changing");
  }

  private static boolean isDetached(ClusterBuilder cluster, String name) {
    NodeId node = Texts.node(name);
    return NodeGoals.computeGoal(cluster.view(), node).orElseThrow() instanceof Goal.Detached;
  }

  private static ClusterBuilder duo(Policy policy) {
    return duo(policy, "b");
  }

  private static ClusterBuilder duo(Policy policy, String standby) {
    return aCluster(policy).withPrimary("a").withStandby(standby);
  }

  private static ClusterBuilder withLostNode(Policy policy) {
    return duo(policy).withStandby("c").pendingRule(1, "b").activate().silent("c", 60_000);
  }

  private static ClusterBuilder withBacklog(long gigabytes) {
    ClusterBuilder cluster = withLostNode(NEVER);
    String grant = cluster.grant("b").applicationName();
    long end = gigabytes << 30;
    var standby = aStandby().streamingFrom(ClusterBuilder.address("a"), grant);
    return cluster
        .sees("b", standby.at("1:" + end).replayed(100).build())
        .primary(p -> p.at("1:" + end).replaying(grant, end, 100));
  }

  private static ClusterBuilder returningTo(ClusterBuilder cluster) {
    return stream(cluster.withNode("b", aStandby().build()), "b");
  }

  private static ClusterBuilder stream(ClusterBuilder cluster, String name) {
    String grant = cluster.grantSyncStandby(name).grant(name).applicationName();
    return cluster
        .sees(name, aStandby().streamingFrom(ClusterBuilder.address("a"), grant).build())
        .primary(p -> p.walsender(grant, 100));
  }

  private static Policy policy(AsyncFallbackPolicy fallback, boolean remoteApply) {
    Policy p = Policy.QUORUM;
    return new Policy(
        1,
        fallback,
        p.loss(),
        p.times(),
        p.lease(),
        p.budget(),
        p.isolationLimit(),
        KeyValues.DEFAULTS.with(SYNCHRONOUS_REMOTE_APPLY, remoteApply));
  }
}
