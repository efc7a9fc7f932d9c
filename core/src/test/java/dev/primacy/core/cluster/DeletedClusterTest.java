package dev.primacy.core.cluster;

import static dev.primacy.core.given.ClusterBuilder.aCluster;
import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.core.cluster.Entry.Change;
import dev.primacy.core.config.NodeSettings;
import dev.primacy.core.config.Policy;
import dev.primacy.core.id.ClusterId;
import dev.primacy.core.id.Epoch;
import dev.primacy.core.id.NodeId;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class DeletedClusterTest {

  private final ClusterState old = aCluster().withPrimary("a").withStandby("b").state();
  private final ClusterId id = old.id();
  private AllClusters all =
      new AllClusters(new TreeMap<>(Map.of(id, old)), new TreeMap<>(), 2, List.of());
  private long index = old.revision();

  @Test
  void onlyTheStateThatWasSeenIsDeleted() {
    assertThat(apply(new Change.DeleteCluster(id, old.revision() - 1)))
        .isEqualTo(AllClusters.Outcome.STALE);
    assertThat(wasDeleted(old)).isFalse();
    assertThat(delete()).isEqualTo(AllClusters.Outcome.DONE);
    assertThat(all.byId()).isEmpty();
    assertThat(apply(new Change.DeleteCluster(id, old.revision())))
        .isEqualTo(AllClusters.Outcome.UNKNOWN_CLUSTER);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aNewClusterOfTheNameBeginsAboveTheOldOne(boolean wasRecovered) {
    if (wasRecovered) {
      apply(new Change.RecoverCluster(old, old.generation().next(7), List.of()));
    }
    ClusterState last = state();
    delete();
    apply(new Change.CreateCluster(id, Policy.QUORUM));
    assertThat(wasDeleted(state())).isFalse();
    NodeId node = new NodeId("a");
    apply(
        new Change.InCluster(
            id,
            state().revision(),
            new ReplicatedCommand.Register(node, NodeSettings.forAddress("a:5432"), false)));
    apply(new Change.InCluster(id, state().revision(), new ReplicatedCommand.Bootstrap(node)));

    assertThat(state().epoch()).isEqualTo(last.epoch().next());
    assertThat(state().revision()).isGreaterThan(last.revision());
    assertThat(List.of(old, last)).allMatch(this::wasDeleted);
  }

  @Test
  void aClusterThatOtherManagersTookFurtherDoesNotCountAsDeleted() {
    delete();

    assertThat(all.wasDeleted(id, old.generation(), old.epoch().next(), 1)).isFalse();
    assertThat(all.wasDeleted(id, old.generation().next(7), Epoch.NONE, 1)).isFalse();
  }

  @Test
  void aRecordWithoutAPrimaryIsOutdatedIfAnAgentHasPromisedALaterEpoch() {
    delete();
    apply(new Change.CreateCluster(id, Policy.QUORUM));
    var cluster = aCluster().withPrimary("a").withStandby("b");
    NodeId node = new NodeId("b");
    assertThat(cluster.view().findFreshReport(node).orElseThrow().isBeyond(state())).isFalse();
    cluster.memory("b", memory -> memory.accepted(5, 1, 100));
    assertThat(cluster.view().findFreshReport(node).orElseThrow().isBeyond(state())).isTrue();
  }

  private boolean wasDeleted(ClusterState state) {
    return all.wasDeleted(id, state.generation(), state.epoch(), state.revision());
  }

  private ClusterState state() {
    return all.find(id).orElseThrow();
  }

  private AllClusters.Outcome delete() {
    return apply(new Change.DeleteCluster(id, state().revision()));
  }

  private AllClusters.Outcome apply(Change change) {
    AllClusters.Applied applied = all.apply(new Entry(change, 0), ++index);
    all = applied.states();
    return applied.outcome();
  }
}
