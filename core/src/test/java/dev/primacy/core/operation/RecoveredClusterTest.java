package dev.primacy.core.operation;

import static dev.primacy.core.given.ClusterBuilder.aCluster;
import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.core.cluster.AllClusters;
import dev.primacy.core.cluster.AllClusters.Outcome;
import dev.primacy.core.cluster.ClusterState;
import dev.primacy.core.cluster.Entry;
import dev.primacy.core.cluster.Entry.Change.InCluster;
import dev.primacy.core.cluster.Entry.Change.RecoverCluster;
import dev.primacy.core.cluster.Node;
import dev.primacy.core.cluster.ReplicatedCommand;
import dev.primacy.core.config.NodeSettings;
import dev.primacy.core.durability.DurabilityRule;
import dev.primacy.core.given.ClusterBuilder;
import dev.primacy.core.given.Texts;
import dev.primacy.core.id.RecoveryGeneration;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests a cluster's record after managers that had lost it have taken it over from the agents. */
final class RecoveredClusterTest {

  private static final RecoveryGeneration SECOND = RecoveryGeneration.FIRST.next(5);

  private final ClusterState record =
      aCluster().withPrimary("a").withStandby("b").withStandby("c").state();

  private static AllClusters.Applied recover(
      AllClusters states, ClusterState record, RecoveryGeneration generation, String gone) {
    return states.apply(
        new Entry(new RecoverCluster(record, generation, Texts.nodes(gone)), 77), 9);
  }

  private ClusterState recovered(String gone) {
    return recover(AllClusters.NONE, record, SECOND, gone).states().find(record.id()).orElseThrow();
  }

  @Test
  void goesOnAsItWasUnderANewGeneration() {
    ClusterState after = recovered("nobody");
    assertThat(after.generation()).isEqualTo(SECOND);
    assertThat(after.epoch()).isEqualTo(record.epoch());
    assertThat(after.operation()).isEqualTo(record.operation());
    assertThat(after.primaryEpochs()).isEqualTo(record.primaryEpochs());
    assertThat(after.nodes()).isEqualTo(record.nodes());
    assertThat(after.history()).isEqualTo(record.history());
  }

  /**
   * Agents compare all these numbers for ever, although the log of the new managers begins at 0.
   */
  @Test
  void everyNumberIsAboveTheEarlierOnes() {
    AllClusters states = recover(AllClusters.NONE, record, SECOND, "nobody").states();
    ClusterState after = states.find(record.id()).orElseThrow();
    assertThat(after.revision()).isGreaterThan(record.revision());
    assertThat(after.lastGrant()).isGreaterThan(record.lastGrant() + 100);
    ReplicatedCommand rule =
        new ReplicatedCommand.ChangeRule(
            DurabilityRule.anyOf(
                1, List.of(record.nodes().grantOf(Texts.node("b")).orElseThrow())));
    ClusterState next =
        states
            .apply(new Entry(new InCluster(record.id(), after.revision(), rule), 0), 10)
            .states()
            .find(record.id())
            .orElseThrow();
    assertThat(next.revision()).isEqualTo(after.revision() + 1);
    assertThat(next.primaryEpochs().getLast().newestRule().number()).isEqualTo(next.revision());
  }

  /** Only a missing node may know what the managers in between have numbered. */
  @Test
  void aRecordThatIsRecoveredAgainLeavesTheNumbersOfTheFirstRecoveryFree() {
    ClusterState first = recovered("a");
    ClusterState again =
        recover(AllClusters.NONE, record, SECOND.next(1), "a")
            .states()
            .find(record.id())
            .orElseThrow();
    assertThat(again.lastGrant()).isGreaterThan(first.lastGrant() + 100);
    assertThat(again.epoch().number()).isGreaterThan(first.epoch().number() + 1);
  }

  /** The nodes given up may have been promoted in epochs that no other node knows. */
  @Test
  void anEpochBeginsFarAboveWhereNodesAreDiscarded() {
    ClusterState after = recovered("a");
    assertThat(after.epoch().number()).isGreaterThan(record.epoch().number() + 1);
    assertThat(after.operation()).isInstanceOf(Operation.ChoosingPrimary.class);
    assertThat(after.primaryEpochs()).isEqualTo(record.primaryEpochs());
    assertThat(after.nodes().byId().values()).allMatch(node -> node.grant().isEmpty());
    assertThat(after.history().getLast().problem())
        .contains(OperationProblem.forLostManagers(List.of(Texts.node("a"))));
  }

  @Test
  void whatADiscardedNodeHoldsIsVoidUntilItIsReplaced() {
    ClusterState after = recovered("a");
    assertThat(isVoid(after, "a")).isTrue();
    assertThat(isVoid(after, "b")).isFalse();
    ReplicatedCommand again =
        new ReplicatedCommand.Register(Texts.node("a"), NodeSettings.forAddress("a:5432"), false);
    ClusterState reenrolled = after.apply(again, after.revision(), after.revision() + 1, 0);
    assertThat(isVoid(reenrolled, "a")).as("also when its agent lost its memory").isTrue();
  }

  @Test
  void theDataOfANodeThatMissedTheRecoveryAreVoidFromItsRegistrationOn() {
    ClusterState after = recovered("a");
    for (boolean outdated : List.of(true, false)) {
      ReplicatedCommand register =
          new ReplicatedCommand.Register(
              Texts.node("late"), NodeSettings.forAddress("late:5432"), outdated);
      ClusterState registered = after.apply(register, after.revision(), after.revision() + 1, 0);
      assertThat(isVoid(registered, "late")).isEqualTo(outdated);
    }
  }

  private static boolean isVoid(ClusterState state, String name) {
    return state
        .nodes()
        .find(Texts.node(name))
        .flatMap(Node::rebuild)
        .filter(Node.Rebuild::voidsData)
        .isPresent();
  }

  @Test
  void anOlderGenerationTakesNothingOver() {
    AllClusters states = recover(AllClusters.NONE, record, SECOND, "nobody").states();
    for (RecoveryGeneration generation :
        List.of(RecoveryGeneration.FIRST, RecoveryGeneration.FIRST.next(4), SECOND)) {
      AllClusters.Applied second = recover(states, record, generation, "nobody");
      assertThat(second.outcome()).as("generation " + generation).isEqualTo(Outcome.STALE);
      assertThat(second.states()).isEqualTo(states);
    }
    assertThat(recover(states, record, SECOND.next(0), "nobody").outcome()).isEqualTo(Outcome.DONE);
  }

  @Test
  void numbersOfAGenerationAreAboveAllEarlierOnes() {
    assertThat(RecoveryGeneration.FIRST.toGlobalIndex(17)).isEqualTo(17);
    assertThat(SECOND.toGlobalIndex(0))
        .isGreaterThan(RecoveryGeneration.FIRST.toGlobalIndex(1L << 39));
    assertThat(SECOND.next(0).toGlobalIndex(0)).isGreaterThan(SECOND.toGlobalIndex(1L << 39));
  }

  @Test
  void onlyTheLastOperationsAreKeptByAgents() {
    ClusterBuilder cluster = aCluster().withPrimary("a").withStandby("b");
    for (int i = 0; i < 5; i++) {
      cluster.begin();
    }
    ClusterState short3 = cluster.state().withLastOperations(3);
    assertThat(short3.history()).hasSize(3).endsWith(cluster.state().history().getLast());
    assertThat(short3.withLastOperations(9)).isEqualTo(short3);
  }
}
