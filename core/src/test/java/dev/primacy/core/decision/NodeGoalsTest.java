package dev.primacy.core.decision;

import static dev.primacy.core.given.ClusterBuilder.aCluster;
import static dev.primacy.core.given.PrimaryBuilder.aPrimary;
import static dev.primacy.core.given.StandbyBuilder.aStandby;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import dev.primacy.core.cluster.ReplicatedCommand;
import dev.primacy.core.durability.PrimaryEpoch;
import dev.primacy.core.given.ClusterBuilder;
import dev.primacy.core.given.Texts;
import dev.primacy.core.order.Goal;
import dev.primacy.core.rebuild.RebuildJustification;
import dev.primacy.core.rebuild.RebuildReason;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.view.ClusterView;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

final class NodeGoalsTest {

  @ParameterizedTest(name = "{0}")
  @MethodSource
  void followFromTheLog(String why, ClusterBuilder cluster, String goals) {
    assertThat(said(cluster)).as(why).isEqualTo(goals);
  }

  static Stream<Arguments> followFromTheLog() {
    return Stream.of(
        arguments(
            "nothing before the first order",
            aCluster().withNode("a", new ObservedServer.Absent()),
            "a:-"),
        arguments(
            "only the first node is made; the others wait",
            aCluster()
                .withNode("a", new ObservedServer.Absent())
                .withNode("b", new ObservedServer.Absent())
                .apply(new ReplicatedCommand.Bootstrap(Texts.node("a"))),
            "a:Bootstrap(1) b:-"),
        arguments(
            "the primary gets the newest rule, and each node with a grant is a standby",
            trio(),
            "a:BePrimary(1 by 1 of (b_2 c_3)) b:BeStandby(b_2) c:BeStandby(c_3)"),
        arguments(
            "a rule that is only pending is to be loaded",
            trio().pendingRule(1, "b"),
            "a:BePrimary(1 by 1 of (b_2)) b:BeStandby(b_2) c:Detached"),
        arguments(
            "a node without a grant waits, detached, to be compared",
            trio().withNode("d", aStandby().build()),
            "a:BePrimary(1 by 1 of (b_2 c_3)) b:BeStandby(b_2) c:BeStandby(c_3) d:Detached"),
        arguments(
            "only an order in the log lets data go",
            trio()
                .withNode("d", new ObservedServer.Absent())
                .apply(
                    new ReplicatedCommand.OrderRebuild(
                        Texts.node("d"), RebuildReason.NO_DATA, RebuildJustification.NO_DATA)),
            "a:BePrimary(1 by 1 of (b_2 c_3)) b:BeStandby(b_2) c:BeStandby(c_3) d:Rebuild(a, 3)"),
        arguments(
            "an operator's order waits as long as a rule names the node: its data are evidence",
            trio()
                .apply(
                    new ReplicatedCommand.OrderRebuild(
                        Texts.node("c"), RebuildReason.REQUESTED, RebuildJustification.REINIT)),
            "a:BePrimary(1 by 1 of (b_2 c_3)) b:BeStandby(b_2) c:Detached"),
        arguments(
            "then the node is cloned, not rewound",
            trio()
                .apply(
                    new ReplicatedCommand.OrderRebuild(
                        Texts.node("c"), RebuildReason.REQUESTED, RebuildJustification.REINIT))
                .pendingRule(1, "b")
                .activate(),
            "a:BePrimary(1 by 1 of (b_2)) b:BeStandby(b_2) c:Clone(a, 3)"));
  }

  @ParameterizedTest(name = "{0}")
  @MethodSource
  void afterBegin(String why, ClusterBuilder cluster, String goals) {
    assertThat(said(cluster)).as(why).isEqualTo(goals);
  }

  static Stream<Arguments> afterBegin() {
    return Stream.of(
        arguments(
            "standbys are detached; the old primary, silent, is left alone",
            trio().begin().silent("a", 60_000),
            "a:- b:Detached c:Detached"),
        arguments(
            "it runs: it is asked to promise and go on, for it may be reinstated",
            trio().begin(),
            "a:PromiseOnly b:Detached c:Detached"),
        arguments(
            "it runs, and has forgotten its own epoch: nothing to be reinstated",
            trio().begin().memory("a", m -> m.highestVoidGrant(1)),
            "a:Stopped b:Detached c:Detached"),
        arguments(
            "it promised late, and is about to be reinstated",
            trio()
                .begin()
                .candidate("b", "1:100")
                .promised("a")
                .memory("a", m -> m.goal(new Goal.PromiseOnly()))
                .given(v -> v.operationMillis(10_000)),
            "a:PromiseOnly b:Detached c:Detached"),
        arguments(
            "it promised, and is not reinstated: it stands in the way",
            trio()
                .begin()
                .candidate("b", "1:200")
                .promised("a")
                .memory("a", m -> m.goal(new Goal.PromiseOnly()))
                .given(v -> v.operationMillis(2_000)),
            "a:Stopped b:Detached c:Detached"),
        arguments(
            "its server does not answer: it is stopped",
            trio().begin().sees("a", new ObservedServer.Unresponsive("frozen")),
            "a:Stopped b:Detached c:Detached"),
        arguments(
            "it crashed, and the others may do without it: it stays down",
            trio().begin().sees("a", new ObservedServer.Down(false)),
            "a:Stopped b:Detached c:Detached"),
        arguments(
            "it crashed, and the others cannot do without it: it is started, detached",
            trio()
                .begin()
                .sees("a", new ObservedServer.Down(false))
                .candidate("b", "1:100")
                .silent("c", 60_000),
            "a:Detached b:Detached c:-"),
        arguments(
            "it was started because it is needed, and its recovery takes longer than an effect",
            trio()
                .begin()
                .sees("a", new ObservedServer.Unresponsive("starting"))
                .promised("a")
                .memory("a", m -> m.goal(new Goal.Detached()))
                .silent("c", 60_000),
            "a:Detached b:Detached c:-"),
        arguments(
            "it crashed, and the others are enough",
            trio()
                .begin()
                .sees("a", new ObservedServer.Down(false))
                .candidate("b", "1:100")
                .candidate("c", "1:100"),
            "a:Stopped b:Detached c:Detached"),
        arguments(
            "it crashed, and somebody takes too long",
            trio()
                .begin()
                .sees("a", new ObservedServer.Down(false))
                .candidate("b", "1:100")
                .given(v -> v.operationMillis(2_000)),
            "a:Detached b:Detached c:Detached"),
        arguments(
            "it is a standby by now: a candidate like any other",
            trio().begin().sees("a", aStandby().build()),
            "a:Detached b:Detached c:Detached"));
  }

  @ParameterizedTest(name = "{0}")
  @MethodSource
  void afterChoose(String why, ClusterBuilder cluster, String goals) {
    assertThat(said(cluster)).as(why).isEqualTo(goals);
  }

  static Stream<Arguments> afterChoose() {
    return Stream.of(
        arguments(
            "what is made again before CONFIRM keeps the old data until the copy is complete",
            chosen()
                .sees("a", aStandby().at("1:101").build())
                .apply(
                    new ReplicatedCommand.OrderRebuild(
                        Texts.node("a"),
                        RebuildReason.DIVERGED_BUT_NEEDED,
                        RebuildJustification.NEVER_ACKNOWLEDGED)),
            "a:Clone(b, 5) b:BePrimary(2 by 1 of (c_5)) c:BeStandby(c_5)"),
        arguments(
            "it is rewound if other nodes hold its commits",
            chosen()
                .sees("a", aStandby().at("1:101").build())
                .apply(
                    new ReplicatedCommand.OrderRebuild(
                        Texts.node("a"),
                        RebuildReason.DIVERGED,
                        RebuildJustification.NEVER_ACKNOWLEDGED)),
            "a:Rebuild(b, 5) b:BePrimary(2 by 1 of (c_5)) c:BeStandby(c_5)"),
        arguments(
            "the followers are standbys with new grants; the old primary's disk is left in peace",
            chosen(),
            "a:Stopped b:BePrimary(2 by 1 of (c_5)) c:BeStandby(c_5)"),
        arguments(
            "later the old primary may be needed to follow",
            chosen().given(v -> v.operationMillis(2_000)),
            "a:Detached b:BePrimary(2 by 1 of (c_5)) c:BeStandby(c_5)"),
        arguments(
            "after CONFIRM it waits to be compared",
            chosen().confirm("1:100 2"),
            "a:Detached b:BePrimary(2 by 1 of (c_5)) c:BeStandby(c_5)"),
        arguments(
            "the next epoch takes all rights away; who runs may be reinstated",
            chosen().begin(),
            "a:Detached b:PromiseOnly c:Detached"),
        arguments(
            "who led before a promotion was ordered is not asked to go on, though it runs",
            chosen().begin().sees("a", aPrimary().build()),
            "a:Detached b:PromiseOnly c:Detached"),
        arguments(
            "reinstated, it leads the new epoch",
            trio().begin().choose(PrimaryEpoch.Origin.REINSTATED, "a", "1:100", "b", 1),
            "a:BePrimary(2 by 1 of (b_5)) b:BeStandby(b_5) c:Detached"));
  }

  @ParameterizedTest(name = "{0}")
  @MethodSource
  void dependOnWhoIsAsked(String why, ClusterBuilder cluster, String goals) {
    assertThat(said(cluster)).as(why).isEqualTo(goals);
  }

  static Stream<Arguments> dependOnWhoIsAsked() {
    return Stream.of(
        arguments(
            "a new agent enrols first, and learns what it is no evidence for",
            trio()
                .withUnregisteredNode("d", new ObservedServer.Absent())
                .memory("d", m -> m.unenrolled()),
            "a:BePrimary(1 by 1 of (b_2 c_3)) b:BeStandby(b_2) c:BeStandby(c_3) d:Enrol(3)"),
        arguments(
            "the volume with the state file of a known node may be mounted late",
            trio()
                .sees("c", new ObservedServer.Down(false))
                .given(v -> v.unenrolledFor("c", 29_000)),
            "a:BePrimary(1 by 1 of (b_2 c_3)) b:BeStandby(b_2) c:-"),
        arguments(
            "after 30 s the node joins as a new one",
            trio()
                .sees("c", new ObservedServer.Down(false))
                .given(v -> v.unenrolledFor("c", 30_000)),
            "a:BePrimary(1 by 1 of (b_2 c_3)) b:BeStandby(b_2) c:Enrol(3)"),
        arguments(
            "its server runs, and only an enrolled agent controls it",
            trio().given(v -> v.unenrolledFor("c", 1)),
            "a:BePrimary(1 by 1 of (b_2 c_3)) b:BeStandby(b_2) c:Enrol(3)"),
        arguments(
            "so does one whose host was set back",
            trio().setBack("c"),
            "a:BePrimary(1 by 1 of (b_2 c_3)) b:BeStandby(b_2) c:Enrol(3)"),
        arguments(
            "enrolled again, and not registered since: no goal of its former self",
            trio().memory("c", m -> m.enrolmentIndex(50)),
            "a:BePrimary(1 by 1 of (b_2 c_3)) b:BeStandby(b_2) c:-"),
        arguments(
            "two agents claim to be it: neither is told anything",
            trio().duplicate("a"),
            "a:- b:BeStandby(b_2) c:BeStandby(c_3)"),
        arguments(
            "data of another cluster is left alone",
            trio().facts("c", f -> f.systemId(5)),
            "a:BePrimary(1 by 1 of (b_2 c_3)) b:BeStandby(b_2) c:-"),
        arguments(
            "a new agent with the data of another cluster as well",
            trio().facts("c", f -> f.systemId(5)).memory("c", m -> m.unenrolled()),
            "a:BePrimary(1 by 1 of (b_2 c_3)) b:BeStandby(b_2) c:-"),
        arguments(
            "the log does not know it yet",
            trio().withUnregisteredNode("d", new ObservedServer.Absent()),
            "a:BePrimary(1 by 1 of (b_2 c_3)) b:BeStandby(b_2) c:BeStandby(c_3) d:-"));
  }

  @Test
  void beforeConfirmAFollowerMayHaveLeftTheOldTimelineByTheChosenPosition() {
    assertThat(reach(chosen(), "1:100")).isTrue();
    assertThat(reach(chosen(), "1:101")).isFalse();
  }

  @Test
  void aFollowerThatWasCutOffBeforeConfirmMayComeBack() {
    assertThat(reach(chosen(), "2:105")).isTrue();
  }

  @Test
  void afterConfirmTheForkCounts() {
    assertThat(reach(chosen().confirm("1:98 2"), "1:98")).isTrue();
    assertThat(reach(chosen().confirm("1:98 2"), "1:99")).isFalse();
    assertThat(reach(chosen().confirm("1:98 2"), "2:500")).isTrue();
    assertThat(reach(chosen().confirm("1:98 2"), "3:99")).isFalse();
  }

  private static boolean reach(ClusterBuilder cluster, String end) {
    return NodeGoals.computeFollowLimit(cluster.state()).orElseThrow().includes(Texts.at(end));
  }

  @Test
  void aPromotionGoalNamesItsStartPosition() {
    assertThat(NodeGoals.computeGoal(chosen().view(), Texts.node("b")))
        .hasValueSatisfying(goal -> {
          Goal.BePrimary bePrimary = (Goal.BePrimary) goal;
          assertThat(bePrimary.from()).isEqualTo(Texts.at("1:100"));
          assertThat(bePrimary.timeline()).isEqualTo(Texts.timeline(2));
          assertThat(bePrimary.origin()).isEqualTo(PrimaryEpoch.Origin.PROMOTED);
        });
  }

  private static ClusterBuilder trio() {
    return aCluster().withPrimary("a").withStandby("b").withStandby("c");
  }

  private static ClusterBuilder chosen() {
    return trio()
        .begin()
        .sees("a", new ObservedServer.Down(false))
        .candidate("b", "1:100")
        .candidate("c", "1:100")
        .choosePromotion("b", "1:100", "c", 1)
        .sees("b", aPrimary().at("2:110").lineage("1:100 2").build());
  }

  private static String said(ClusterBuilder cluster) {
    ClusterView view = cluster.view();
    return String.join(
        " ",
        view.observationsByNode().keySet().stream()
            .map(id -> id + ":" + NodeGoals.computeGoal(view, id).map(g -> say(g)).orElse("-"))
            .toList());
  }

  private static String say(Goal goal) {
    return switch (goal) {
      case Goal.FollowSource _, Goal.FollowStandbyLeader _ -> "follow";
      case Goal.Drill _ -> "drill";

      case Goal.Enrol(long highest) -> "Enrol(" + highest + ")";
      case Goal.Bootstrap(long token) -> "Bootstrap(" + token + ")";
      case Goal.BePrimary bePrimary ->
          "BePrimary(" + bePrimary.epoch() + " by " + bePrimary.rule() + ")";
      case Goal.BeStandby beStandby -> "BeStandby(" + beStandby.grant() + ")";
      case Goal.CatchUp _ -> "catch up";
      case Goal.Detached _ -> "Detached";
      case Goal.Observe _ -> "Observe";
      case Goal.Adopt _ -> "Adopt";
      case Goal.Paused _ -> "Paused";
      case Goal.PromiseOnly _ -> "PromiseOnly";
      case Goal.PrepareSwitchover(var bePrimary, _, _) ->
          "PrepareSwitchover(" + bePrimary.epoch() + ")";
      case Goal.StopPrimary _ -> "StopPrimary";
      case Goal.Stopped _ -> "Stopped";
      case Goal.Rebuild(_, var source, long highest, boolean cloneOnly, _) ->
          "%s(%s, %d)"
              .formatted(
                  cloneOnly ? "Clone" : "Rebuild",
                  source.substring(0, source.indexOf('.')),
                  highest);
    };
  }
}
