package dev.primacy.core.decision;

import static dev.primacy.core.candidate.LostPrimaryClusters.election;
import static dev.primacy.core.given.ClusterBuilder.aCluster;
import static dev.primacy.core.given.PrimaryBuilder.aPrimary;
import static dev.primacy.core.given.StandbyBuilder.aStandby;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import dev.primacy.core.cluster.ReplicatedCommand;
import dev.primacy.core.decision.Decision.Commit;
import dev.primacy.core.decision.Decision.Hold;
import dev.primacy.core.given.ClusterBuilder;
import dev.primacy.core.given.Texts;
import dev.primacy.core.order.Goal;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.view.NoActionReason;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** Tests what new managers decide after a recovery, and what the old managers may still do. */
final class AfterRecoveryTest {

  @ParameterizedTest(name = "{0}")
  @MethodSource
  void decidesNothingAgainstLaterManagers(String why, ClusterBuilder cluster, boolean superseded) {
    assertThat(DecisionMaker.decide(cluster.view()).equals(new Hold(NoActionReason.SUPERSEDED)))
        .as(why)
        .isEqualTo(superseded);
  }

  static Stream<Arguments> decidesNothingAgainstLaterManagers() {
    return Stream.of(
        arguments("nobody has heard of others", trio(), false),
        arguments("an agent obeys others", trio().memory("c", m -> m.generation(1)), true),
        arguments("agents obey these managers", trio().recovered("nobody").promised("a b"), false),
        arguments("some agents do not obey them yet", trio().recovered("nobody"), false),
        arguments(
            "a lost cluster was created again under its old name",
            aCluster().withNode("a", new ObservedServer.Absent()).withNode("b", aStandby().build()),
            true));
  }

  /**
   * The node may hold the most WAL, and may have been promoted in an epoch that is not in the
   * recovered record.
   */
  @Test
  void whatADiscardedNodeHoldsIsNoProof() {
    String two = "b promoted: QuorumDetached 1, QuorumIntact 1, followers c, W 1";
    ClusterBuilder cluster = returned();
    assertThat(election(cluster)).isEqualTo(two);
    assertThat(election(cluster.memory("a", m -> m.rebuilt(cluster.state().revision()))))
        .as("with new data it is one like the others")
        .startsWith("a promoted");
  }

  @Test
  void aDiscardedPrimaryIsNotReinstated() {
    ClusterBuilder cluster = returned().sees("a", aPrimary().marker(1).build());
    assertThat(goal(cluster, "a")).isEqualTo(new Goal.Detached());
  }

  /** A rewind would trust the timelines of the node's old data. */
  @Test
  void aDiscardedNodeIsCopiedAgain() {
    ClusterBuilder cluster = returned().choosePromotion("b", "1:100", "c", 1);
    cluster.confirm("1:100 11");
    assertThat(goal(cluster, "a"))
        .isInstanceOfSatisfying(Goal.Rebuild.class, goal -> assertThat(goal.cloneOnly()).isTrue());
  }

  /** The node is missing from the recovered record, so the origin of its data is unknown. */
  @Test
  void aNodeThatTheRecordDoesNotKnowIsCopiedAgain() {
    ClusterBuilder cluster = trio().recovered("nobody").promised("a b c");
    cluster.withUnregisteredNode("d", aStandby().build());
    assertThat(registers(cluster).outdated()).isTrue();
    assertThat(registers(cluster.promised("d")).outdated()).as("it joined later").isFalse();
  }

  private static ReplicatedCommand.Register registers(ClusterBuilder cluster) {
    return (ReplicatedCommand.Register)
        ((Commit) NodeProvisioning.decide(cluster.view())).command();
  }

  /** Node a was given up and has come back with more WAL than the others. */
  private static ClusterBuilder returned() {
    return trio()
        .recovered("a")
        .candidate("a", "1:200")
        .candidate("b", "1:100")
        .candidate("c", "1:90");
  }

  private static Goal goal(ClusterBuilder cluster, String name) {
    return NodeGoals.computeGoal(cluster.view(), Texts.node(name)).orElseThrow();
  }

  private static ClusterBuilder trio() {
    return aCluster().withPrimary("a").withStandby("b").withStandby("c");
  }
}
