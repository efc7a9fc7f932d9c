package dev.primacy.core.decision;

import static dev.primacy.core.given.ClusterBuilder.aCluster;
import static dev.primacy.core.given.PrimaryBuilder.aPrimary;
import static dev.primacy.core.given.StandbyBuilder.aStandby;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import dev.primacy.core.cluster.ReplicatedCommand;
import dev.primacy.core.config.NodeSettings;
import dev.primacy.core.decision.Decision.Commit;
import dev.primacy.core.decision.Decision.Hold;
import dev.primacy.core.given.ClusterBuilder;
import dev.primacy.core.given.FactsBuilder;
import dev.primacy.core.given.Texts;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.order.Goal;
import dev.primacy.core.rebuild.RebuildJustification;
import dev.primacy.core.rebuild.RebuildReason;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.view.NoActionReason;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

final class NodeProvisioningTest {

  private static final String NOTHING = "NOTHING_TO_DO";

  @ParameterizedTest(name = "{0}")
  @MethodSource
  void registers(String why, ClusterBuilder cluster, String expected) {
    assertThat(said(cluster)).as(why).isEqualTo(expected);
  }

  @Test
  void aRemovedNodeThatStillHadToBeClonedComesBackAsOutdated() {
    ClusterBuilder cluster =
        trio()
            .withUnregisteredNode("d", aStandby().build())
            .memory("d", m -> m.goal(new Goal.Rebuild(7, "a:5432", 3, true)));
    assertThat(NodeProvisioning.decide(cluster.view()).toString()).contains("outdated=true");
  }

  @Test
  void onlyANodeForWhichNoCommitMayWaitIsRemovable() {
    assertThat(trio().state().isRemovable(new NodeId("a"))).isFalse();
    assertThat(trio().pendingRule(1, "b").state().isRemovable(new NodeId("c"))).isFalse();
    assertThat(trio().pendingRule(1, "b").activate().state().isRemovable(new NodeId("c"))).isTrue();
  }

  static Stream<Arguments> registers() {
    return Stream.of(
        arguments("everybody is known", trio(), NOTHING),
        arguments(
            "a newcomer",
            trio().withUnregisteredNode("d", new ObservedServer.Absent()),
            "register d"),
        arguments(
            "a new agent knows nothing yet: it enrols first",
            trio()
                .withUnregisteredNode("d", new ObservedServer.Absent())
                .memory("d", m -> m.unenrolled()),
            NOTHING),
        arguments(
            "it was enrolled again after it was registered: its rights are void",
            trio().memory("c", m -> m.enrolmentIndex(50)),
            "register c"),
        arguments(
            "a second order to enrol crossed its registration",
            trio().memory("c", m -> m.enrolmentIndex(1)),
            "register c"),
        arguments(
            "it brings the data of another cluster",
            trio().withUnregisteredNode("d", aStandby().build()).facts("d", f -> f.systemId(5)),
            NOTHING),
        arguments(
            "two agents claim the name",
            trio().withUnregisteredNode("d", new ObservedServer.Absent()).duplicate("d"),
            NOTHING),
        arguments(
            "it says something else of itself: its rights stand",
            trio().says("c", NodeSettings.forAddress("elsewhere.example:5432")),
            "describe c"),
        arguments(
            "even while an epoch begins",
            trio().begin().withUnregisteredNode("d", new ObservedServer.Absent()),
            "register d"));
  }

  @ParameterizedTest(name = "{0}")
  @MethodSource
  void founds(String why, ClusterBuilder cluster, String expected) {
    assertThat(said(cluster)).as(why).isEqualTo(expected);
  }

  static Stream<Arguments> founds() {
    return Stream.of(
        arguments("nobody has joined", aCluster(), NOTHING),
        arguments(
            "the first that joined, not the first by name",
            aCluster()
                .withNode("b", new ObservedServer.Absent())
                .withNode("a", new ObservedServer.Absent()),
            "found b"),
        arguments(
            "only an empty directory is filled",
            aCluster().withNode("b", aStandby().build()).withNode("a", new ObservedServer.Absent()),
            "found a"),
        arguments(
            "nobody's data is overwritten",
            aCluster()
                .withNode("b", new ObservedServer.Down(false))
                .withNode("a", new ObservedServer.Unusable("x")),
            NOTHING),
        arguments(
            "who joined and went silent is not waited for",
            aCluster()
                .withNode("b", new ObservedServer.Absent())
                .withNode("a", new ObservedServer.Absent())
                .silent("b", 60_000),
            "found a"),
        arguments("the first primary is not up yet", founding(), NOTHING),
        arguments(
            "its host has been lost for a minute: another one is founded on",
            founding()
                .withNode("b", new ObservedServer.Absent())
                .silent("a", 60_000)
                .given(v -> v.operationMillis(60_000)),
            "found b"),
        arguments(
            "its host has been silent for less",
            founding()
                .withNode("b", new ObservedServer.Absent())
                .silent("a", 59_999)
                .given(v -> v.operationMillis(60_000)),
            NOTHING),
        arguments(
            "it was silent when it was chosen, and is given time",
            founding()
                .withNode("b", new ObservedServer.Absent())
                .silent("a", 60_000)
                .given(v -> v.operationMillis(59_999)),
            NOTHING),
        arguments(
            "the first primary is up, and has a system identifier",
            founding().sees("a", aPrimary().build()).facts("a", f -> f.systemId(42)),
            "founded 42"),
        arguments(
            "what came up is on another timeline",
            founding()
                .sees("a", aPrimary().at("2:9").lineage("1:5 2").build())
                .facts("a", f -> f.systemId(42)),
            NOTHING));
  }

  @ParameterizedTest(name = "{0}")
  @MethodSource
  void grants(String why, ClusterBuilder cluster, String expected) {
    assertThat(said(cluster)).as(why).isEqualTo(expected);
  }

  static Stream<Arguments> grants() {
    ObservedServer standby = aStandby().at("1:50").build();
    return Stream.of(
        arguments("it ends on the primary's history", with(standby).promised("d"), "grant d"),
        arguments(
            "it has not promised this epoch",
            with(standby).memory("d", m -> m.accepted(0, 1, 99)),
            NOTHING),
        arguments(
            "it still receives", with(aStandby().stillReceiving().build()).promised("d"), NOTHING),
        arguments(
            "where it ends is not counted yet",
            with(aStandby().unsettled().build()).promised("d"),
            NOTHING),
        arguments("it is not up", with(new ObservedServer.Down(false)).promised("d"), NOTHING),
        arguments(
            "it left the history before the fork: it may follow",
            promotedB().promised("a").sees("a", aStandby().at("1:100").build()),
            "grant a"),
        arguments(
            "it went on past the fork: it may not",
            promotedB().promised("a").sees("a", aStandby().at("1:101").build()),
            "rebuild a DIVERGED"),
        arguments(
            "before CONFIRM as well, behind the position that was chosen",
            chosenB().promised("a").sees("a", aStandby().at("1:100").build()),
            "grant a"),
        arguments(
            "before CONFIRM nobody is rebuilt",
            chosenB().promised("a").sees("a", aStandby().at("1:101").build()),
            NOTHING),
        arguments(
            "what it has of the new timeline came from the new primary",
            chosenB().promised("a").sees("a", aStandby().at("2:105").lineage("1:100 2").build()),
            "grant a"),
        arguments(
            "something that is no server uses its name: it gets another one",
            trio().primary(p -> p.nonServerClient("c_3", 100)),
            "grant c"),
        arguments(
            "while an epoch begins nobody gets a grant",
            trio().begin().candidate("b", "1:50"),
            NOTHING));
  }

  @ParameterizedTest(name = "{0}")
  @MethodSource
  void rebuilds(String why, ClusterBuilder cluster, String expected) {
    assertThat(said(cluster)).as(why).isEqualTo(expected);
  }

  static Stream<Arguments> rebuilds() {
    ObservedServer diverged = aStandby().at("1:101").build();
    return Stream.of(
        arguments(
            "there is no data",
            with(new ObservedServer.Absent()).promised("d"),
            "rebuild d NO_DATA"),
        arguments(
            "whatever is in there is not ours",
            with(new ObservedServer.Unusable("half of one")).promised("d"),
            NOTHING),
        arguments(
            "a stopped server may have all: it is started first",
            with(new ObservedServer.Down(false)).promised("d"),
            NOTHING),
        arguments(
            "no primary to copy from answers",
            with(new ObservedServer.Absent()).promised("d").silent("a", 60_000),
            NOTHING),
        arguments(
            "the order has been given",
            with(new ObservedServer.Absent())
                .promised("d")
                .apply(
                    new ReplicatedCommand.OrderRebuild(
                        id("d"), RebuildReason.NO_DATA, RebuildJustification.NO_DATA)),
            NOTHING),
        arguments(
            "copied as ordered, it gets a grant",
            with(new ObservedServer.Absent())
                .apply(
                    new ReplicatedCommand.OrderRebuild(
                        id("d"), RebuildReason.NO_DATA, RebuildJustification.NO_DATA))
                .candidate("d", "1:50")
                .memory("d", m -> m.rebuilt(1_000)),
            "grant d"),
        arguments(
            "what lies there before the copy is done gets no grant",
            with(new ObservedServer.Absent())
                .apply(
                    new ReplicatedCommand.OrderRebuild(
                        id("d"), RebuildReason.NO_DATA, RebuildJustification.NO_DATA))
                .candidate("d", "1:50"),
            NOTHING),
        arguments(
            "a rule in question names it: it may be asked for what it holds",
            promotedB()
                .grantSyncStandby("a")
                .pendingRule(1, "a c")
                .pendingRule(1, "c")
                .promised("a")
                .sees("a", diverged),
            NOTHING),
        arguments(
            "it lost its memory since that rule was made: it would not be believed",
            promotedB()
                .grantSyncStandby("a")
                .pendingRule(1, "a c")
                .pendingRule(1, "c")
                .reenrolled("a")
                .promised("a")
                .sees("a", diverged),
            "rebuild a DIVERGED"),
        arguments(
            "somebody promoted it by hand, and nothing proves that it has acknowledged no commit",
            promotedB().promised("a").sees("a", aStandby().at("2*:110").lineage("1:90 2*").build()),
            NOTHING),
        arguments(
            "it has committed nothing since that promotion",
            promotedB()
                .promised("a")
                .sees("a", aStandby().at("2*:110").lineage("1:90 2*").build())
                .facts("a", f -> f.noCommitAfter(90)),
            "rebuild a DIVERGED"),
        arguments(
            "somebody started it as a primary",
            with(new ObservedServer.Absent())
                .promised("d")
                .facts("d", f -> f.systemId(FactsBuilder.SYSTEM_ID)),
            NOTHING),
        arguments(
            "only a copy can acknowledge again: nobody else is left",
            promotedB().pendingRule(1, "").promised("c").sees("c", diverged),
            "rebuild c DIVERGED"),
        arguments(
            "before CONFIRM nothing is rewritten where somebody can acknowledge the marker",
            chosenB().promised("a").sees("a", diverged),
            NOTHING),
        arguments(
            "where nobody can, waiting for CONFIRM would be waiting for ever",
            chosenB()
                .silent("c", 60_000)
                .promised("a")
                .sees("a", diverged)
                .given(v -> v.operationMillis(2000)),
            "rebuild a DIVERGED"),
        arguments(
            "a standby that never acknowledges is no reason to wait for CONFIRM",
            chosenB()
                .neverAcknowledges("c")
                .promised("a")
                .sees("a", diverged)
                .given(v -> v.operationMillis(2000)),
            "rebuild a DIVERGED"),
        arguments(
            "the only second copy of a commit is not rewound",
            chosenB()
                .sees("c", aStandby().at("1:99").build())
                .silent("c", 60_000)
                .promised("a")
                .sees("a", diverged)
                .given(v -> v.operationMillis(2000)),
            "rebuild a DIVERGED_BUT_NEEDED"),
        arguments(
            "of two diverged nodes, the second waits for the rewind of the first",
            chosenB()
                .withNode("d", diverged)
                .apply(
                    new ReplicatedCommand.OrderRebuild(
                        id("a"), RebuildReason.DIVERGED, RebuildJustification.NEVER_ACKNOWLEDGED))
                .sees("c", aStandby().at("1:99").build())
                .silent("c", 60_000)
                .promised("a d")
                .sees("a", diverged)
                .sees("d", diverged)
                .given(v -> v.operationMillis(2000)),
            NOTHING),
        arguments(
            "but not for a moment's silence",
            chosenB()
                .silent("c", 60_000)
                .promised("a")
                .sees("a", diverged)
                .given(v -> v.operationMillis(1999)),
            NOTHING),
        arguments(
            "one that may not be touched does not stand in the way of the next",
            promotedB()
                .withNode("d", new ObservedServer.Absent())
                .grantSyncStandby("a")
                .pendingRule(1, "a c")
                .pendingRule(1, "c")
                .promised("a d")
                .sees("a", diverged)
                .sees("d", new ObservedServer.Absent()),
            "rebuild d NO_DATA"));
  }

  @Test
  void waitsForAFallbackThatIsDueInsteadOfCloningTheOnlyOtherNode() {
    ClusterBuilder pair =
        aCluster()
            .withPrimary("a")
            .withStandby("b")
            .begin()
            .candidate("b", "1:100")
            .choosePromotion("b", "1:100", "", 1)
            .promised("a b")
            .sees("b", aPrimary().at("2:110").lineage("1:100 2").build())
            .sees("a", aStandby().at("1:101").build());

    assertThat(said(pair.given(v -> v.operationMillis(4000)))).isEqualTo(NOTHING);
    assertThat(said(pair.given(v -> v.operationMillis(60_000))))
        .isEqualTo("rebuild a DIVERGED_BUT_NEEDED");
  }

  @Test
  void waitsForALongRewindOnlyWhileItAdvances() {
    ObservedServer diverged = aStandby().at("1:101").build();
    ClusterBuilder cluster =
        chosenB()
            .withNode("d", diverged)
            .apply(
                new ReplicatedCommand.OrderRebuild(
                    id("a"), RebuildReason.DIVERGED, RebuildJustification.NEVER_ACKNOWLEDGED))
            .sees("c", aStandby().at("1:99").build())
            .silent("c", 60_000)
            .promised("a d")
            .sees("a", diverged)
            .sees("d", diverged)
            .given(v -> v.operationMillis(3_600_000));

    assertThat(said(cluster)).isEqualTo("rebuild d DIVERGED_BUT_NEEDED");
    assertThat(said(cluster.facts("a", f -> f.rebuildAdvancing()))).isEqualTo(NOTHING);
    assertThat(said(cluster.facts("a", f -> f.rebuildAdvancing().trouble("no space"))))
        .isEqualTo("rebuild d DIVERGED_BUT_NEEDED");
  }

  private static NodeId id(String name) {
    return Texts.node(name);
  }

  private static ClusterBuilder trio() {
    return aCluster().withPrimary("a").withStandby("b").withStandby("c");
  }

  private static ClusterBuilder with(ObservedServer server) {
    return trio().withNode("d", server);
  }

  private static ClusterBuilder founding() {
    return aCluster()
        .withNode("a", new ObservedServer.Absent())
        .apply(new ReplicatedCommand.Bootstrap(id("a")));
  }

  /**
   * Node b was promoted at 1:100 for epoch 2 and runs, but its epoch marker is still missing. Node
   * c follows b.
   */
  private static ClusterBuilder chosenB() {
    return trio()
        .begin()
        .candidate("b", "1:100")
        .candidate("c", "1:100")
        .choosePromotion("b", "1:100", "c", 1)
        .promised("b c")
        .sees("b", aPrimary().at("2:110").lineage("1:100 2").build());
  }

  private static ClusterBuilder promotedB() {
    return chosenB().confirm("1:100 2");
  }

  private static String said(ClusterBuilder cluster) {
    return switch (NodeProvisioning.decide(cluster.view())) {
      case Hold(NoActionReason reason) -> reason.name();
      case Commit(ReplicatedCommand command) -> {
        assertThat(
                cluster
                    .state()
                    .apply(command, cluster.state().revision(), cluster.state().revision() + 1, 0))
            .as("a decision that the log would refuse")
            .isNotEqualTo(cluster.state());
        yield switch (command) {
          case ReplicatedCommand.Register(var node, _, boolean outdated, _, _) ->
              "register " + node + (outdated ? " outdated" : "");
          case ReplicatedCommand.UpdateSettings(var node, _) -> "describe " + node;
          case ReplicatedCommand.Bootstrap(var node) -> "found " + node;
          case ReplicatedCommand.Bootstrapped(long systemId) -> "founded " + systemId;
          case ReplicatedCommand.GrantSyncStandby(var node) -> "grant " + node;
          case ReplicatedCommand.OrderRebuild(var node, var reason, _, _, _) ->
              "rebuild " + node + " " + reason;
          case ReplicatedCommand other -> String.valueOf(other);
        };
      }
    };
  }
}
