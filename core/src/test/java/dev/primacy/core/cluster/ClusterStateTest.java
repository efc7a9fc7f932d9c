package dev.primacy.core.cluster;

import static dev.primacy.core.given.ClusterBuilder.aCluster;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.tuple;

import dev.primacy.core.config.NodeSettings;
import dev.primacy.core.config.Policy;
import dev.primacy.core.durability.DurabilityRule;
import dev.primacy.core.durability.LoggedDurabilityRule;
import dev.primacy.core.durability.PrimaryEpoch;
import dev.primacy.core.durability.SyncStandbyGrant;
import dev.primacy.core.evidence.PrimaryChoice;
import dev.primacy.core.given.ClusterBuilder;
import dev.primacy.core.given.Texts;
import dev.primacy.core.id.ClusterId;
import dev.primacy.core.id.Epoch;
import dev.primacy.core.operation.Operation.Promoting;
import dev.primacy.core.operation.Operation.Steady;
import dev.primacy.core.operation.OperationRecord;
import dev.primacy.core.wal.Timeline;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Tests what each command changes. {@link RecordPromise} lists what no command may ever change. */
final class ClusterStateTest {

  @Test
  void aNewClusterBeginsWithEpochOneAndNothingToLose() {
    ClusterState state = aCluster().withPrimary("a").state();
    PrimaryEpoch primaryEpoch = state.primaryEpoch().orElseThrow();
    assertThat(state.epoch()).isEqualTo(new Epoch(1));
    assertThat(primaryEpoch.timeline()).isEqualTo(Timeline.FIRST);
    assertThat(primaryEpoch.newestRule().rule()).isEqualTo(DurabilityRule.NONE_REQUIRED);
    assertThat(primaryEpoch.newestRule().floor())
        .hasValue(new LoggedDurabilityRule.Floor.FirstWal(Timeline.FIRST));
    assertThat(state.lastConfirmedEpoch()).hasValue(primaryEpoch);
  }

  @Test
  void aRegistrationVoidsWhateverRightsThereWere() {
    ClusterState state = trio().reenrolled("b").state();
    assertThat(state.nodes().grantOf(Texts.node("b"))).isEmpty();
    assertThat(state.nodes().find(Texts.node("b")).orElseThrow().registrationIndex())
        .isEqualTo(state.revision());
    assertThat(state.primaryEpochs().getLast().newestRule().rule().includes(Texts.node("b")))
        .as("what it acknowledged is still asked of it, or of the others")
        .isTrue();
  }

  @Test
  void whoLeavesTheRuleLosesItsGrant() {
    ClusterState state = trio().pendingRule(1, "b").state();
    assertThat(state.nodes().grantOf(Texts.node("b"))).isPresent();
    assertThat(state.nodes().grantOf(Texts.node("c"))).isEmpty();
  }

  @Test
  void aNewerGrantSurvivesTheOlderOnesRule() {
    ClusterState state = trio().grantSyncStandby("c").pendingRule(1, "b").state();
    assertThat(state.nodes().grantOf(Texts.node("c")))
        .hasValue(new SyncStandbyGrant(Texts.node("c"), 4));
  }

  @Test
  void anActiveRuleForgetsTheOlderOnesAndNoNewerOne() {
    ClusterBuilder cluster = trio().pendingRule(1, "b c").pendingRule(1, "b c");
    List<Long> numbers =
        cluster.state().primaryEpochs().getLast().rules().stream()
            .map(LoggedDurabilityRule::number)
            .toList();
    cluster.apply(new ReplicatedCommand.ActivateRule(numbers.get(1), Optional.empty()));
    assertThat(cluster.state().primaryEpochs().getLast().rules())
        .extracting(LoggedDurabilityRule::number, LoggedDurabilityRule::stage)
        .containsExactly(
            tuple(numbers.get(1), LoggedDurabilityRule.Stage.ACTIVE),
            tuple(numbers.get(2), LoggedDurabilityRule.Stage.PENDING));
  }

  @Test
  void aChoiceGivesEachFollowerANewGrantAndItsOwnToTheCandidate() {
    ClusterState state = chosen(1, "c").state();
    PrimaryEpoch primaryEpoch = state.primaryEpoch().orElseThrow();
    assertThat(primaryEpoch.grant()).isEqualTo(4);
    assertThat(primaryEpoch.newestRule().rule())
        .isEqualTo(DurabilityRule.anyOf(1, List.of(new SyncStandbyGrant(Texts.node("c"), 5))));
    assertThat(primaryEpoch.newestRule().stage()).isEqualTo(LoggedDurabilityRule.Stage.ACTIVE);
    assertThat(primaryEpoch.timeline()).isEqualTo(Texts.timeline(2));
    assertThat(state.operation()).isInstanceOf(Promoting.class);
    assertThat(state.nodes().grantOf(Texts.node("b"))).isEmpty();
  }

  @Test
  void olderPrimaryEpochsAreKeptUntilConfirm() {
    ClusterBuilder cluster = chosen(1, "c");
    assertThat(cluster.state().primaryEpochs()).hasSize(2);
    assertThat(cluster.state().lastConfirmedEpoch().map(PrimaryEpoch::epoch))
        .hasValue(new Epoch(1));
    ClusterState confirmed = cluster.confirm("1:98 2").state();
    assertThat(confirmed.primaryEpochs()).hasSize(1);
    assertThat(confirmed.lastConfirmedEpoch().map(PrimaryEpoch::epoch)).hasValue(new Epoch(2));
    assertThat(confirmed.primaryEpochs().getLast().lineage()).isEqualTo(Texts.lineage("1:98 2"));
    assertThat(confirmed.operation()).isEqualTo(new Steady());
  }

  @Test
  void aRuleThatAsksNobodyBeginsWithTheFirstWalOfANewTimelineOrTheMarkerOfAnOldOne() {
    assertThat(chosen(0, "").state().primaryEpochs().getLast().newestRule().floor())
        .hasValue(new LoggedDurabilityRule.Floor.FirstWal(Texts.timeline(2)));
    ClusterState reinstated =
        trio().begin().choose(PrimaryEpoch.Origin.REINSTATED, "a", "1:100", "", 0).state();
    assertThat(reinstated.primaryEpochs().getLast().newestRule().floor())
        .hasValue(new LoggedDurabilityRule.Floor.Marker(new Epoch(2)));
    assertThat(reinstated.primaryEpochs().getLast().timeline()).isEqualTo(Timeline.FIRST);
  }

  @Test
  void everyFenceIsRecordedExceptThatOfTheReinstated() {
    assertThat(chosen(1, "c").state().primaryEpochs().getFirst().fenced()).isTrue();
    assertThat(
            trio()
                .begin()
                .choose(PrimaryEpoch.Origin.REINSTATED, "a", "1:100", "b", 1)
                .state()
                .primaryEpochs()
                .getFirst()
                .fenced())
        .isFalse();
  }

  @Test
  void remembersWhatBecameOfEachOperation() {
    ClusterBuilder cluster = chosen(1, "c").begin();
    assertThat(cluster.state().history())
        .extracting(OperationRecord::outcome)
        .containsExactly(OperationRecord.Outcome.SUPERSEDED, OperationRecord.Outcome.UNDER_WAY);
    cluster.choosePromotion("c", "1:100", "", 1).confirm("1:100 3");
    assertThat(cluster.state().history().getLast().outcome())
        .isEqualTo(OperationRecord.Outcome.CONFIRMED);
    assertThat(cluster.state().history().getLast().choice().map(PrimaryChoice::candidate))
        .hasValue(Texts.node("c"));
  }

  @Test
  void remembersOnlySoMuch() {
    ClusterBuilder cluster = trio();
    for (int i = 0; i < 40; i++) {
      cluster.begin();
    }
    assertThat(cluster.state().history()).hasSize(32);
    assertThat(cluster.state().history().getLast().epoch()).isEqualTo(new Epoch(41));
  }

  @Test
  void aChoiceThatMakesNoSenseCannotBeWrittenDown() {
    ClusterBuilder cluster = trio().begin();
    assertThatIllegalArgumentException()
        .isThrownBy(() -> cluster.choosePromotion("b", "1:100", "c c", 1));
    assertThatIllegalArgumentException()
        .isThrownBy(() -> cluster.choosePromotion("b", "1:100", "b", 1));
    assertThatIllegalArgumentException()
        .isThrownBy(() -> cluster.choosePromotion("b", "1:100", "c", -1));
  }

  @Test
  void clustersOfOneLogDoNotTouchEachOther() {
    ClusterId orders = new ClusterId("orders");
    ClusterId other = new ClusterId("other");
    ReplicatedCommand register =
        new ReplicatedCommand.Register(Texts.node("a"), NodeSettings.forAddress("a:1"));
    AllClusters states = AllClusters.NONE;
    var created = states.apply(entry(new Entry.Change.CreateCluster(orders, Policy.QUORUM)), 1);
    assertThat(created.outcome()).isEqualTo(AllClusters.Outcome.DONE);
    var twice =
        created.states().apply(entry(new Entry.Change.CreateCluster(orders, Policy.ASYNC)), 2);
    assertThat(twice.outcome()).isEqualTo(AllClusters.Outcome.EXISTS);
    assertThat(twice.states()).isEqualTo(created.states());
    assertThat(
            created
                .states()
                .apply(entry(new Entry.Change.InCluster(other, 1, register)), 2)
                .outcome())
        .isEqualTo(AllClusters.Outcome.UNKNOWN_CLUSTER);
    assertThat(
            created
                .states()
                .apply(entry(new Entry.Change.InCluster(orders, 7, register)), 2)
                .outcome())
        .isEqualTo(AllClusters.Outcome.STALE);
    var done = created.states().apply(entry(new Entry.Change.InCluster(orders, 1, register)), 2);
    assertThat(done.outcome()).isEqualTo(AllClusters.Outcome.DONE);
    assertThat(done.states().find(orders).orElseThrow().revision()).isEqualTo(2);
  }

  @Test
  void theFeatureLevelOnlyRises() {
    AllClusters high =
        AllClusters.NONE.apply(entry(new Entry.Change.RaiseFeatureLevel(3)), 1).states();
    assertThat(high.featureLevel()).isEqualTo(3);
    assertThat(high.apply(entry(new Entry.Change.RaiseFeatureLevel(2)), 2).states().featureLevel())
        .isEqualTo(3);
  }

  private static Entry entry(Entry.Change change) {
    return new Entry(change, 0);
  }

  private static ClusterBuilder trio() {
    return aCluster().withPrimary("a").withStandby("b").withStandby("c");
  }

  private static ClusterBuilder chosen(int required, String followers) {
    return trio().begin().choosePromotion("b", "1:100", followers, required);
  }

  @Test
  void keepsEachOfTheLatestOrdersOnce() {
    AllClusters all = AllClusters.NONE;
    for (int i = 0; i <= AllClusters.REQUESTS_KEPT; i++) {
      Entry order =
          entry(new Entry.Change.RecordRequest(new RecordedRequest(i, "", "alice", "o", "a")));
      all = all.apply(order, 1).states().apply(order, 2).states();
    }
    assertThat(all.requests()).hasSize(AllClusters.REQUESTS_KEPT).doesNotHaveDuplicates();
    assertThat(all.requests().getFirst().atMillis()).isEqualTo(1);
  }
}
