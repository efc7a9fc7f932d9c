package dev.primacy.manager.operator;

import static dev.primacy.core.given.ClusterBuilder.aCluster;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.primacy.api.v1.RecoverClusterRequest;
import dev.primacy.api.v1.RecoverClusterResponse;
import dev.primacy.consensus.SubmissionResult;
import dev.primacy.consensus.codec.ClusterRecordText;
import dev.primacy.core.cluster.AllClusters;
import dev.primacy.core.cluster.ClusterState;
import dev.primacy.core.cluster.Entry;
import dev.primacy.core.cluster.Entry.Change.RecoverCluster;
import dev.primacy.core.given.ClusterBuilder;
import dev.primacy.core.given.Texts;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.order.OrderStamp;
import dev.primacy.core.order.RecordCopy;
import dev.primacy.core.report.AgentReport;
import dev.primacy.manager.control.FakeLog;
import dev.primacy.manager.control.ReplicatedClusters;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.Test;

/**
 * Tests how new managers take over a cluster whose primary is a, and whose standbys are b and c.
 */
final class ClusterRecoveryTest {
  private final ClusterBuilder cluster =
      aCluster().withPrimary("a").withStandby("b").withStandby("c");
  private final SortedMap<NodeId, RecordCopy> copies = new TreeMap<>();
  private final SortedMap<NodeId, OrderStamp> promises = new TreeMap<>();
  private final List<RecoverCluster> logged = new ArrayList<>();
  private Runnable beforePromise = () -> {};
  private Optional<ClusterState> known = Optional.empty();

  @Test
  void theAdviceToAdoptComesAfterItsRisk() {
    assertThatThrownBy(() -> recover(""))
        .hasMessageMatching(".*silent host may hold the newest commits.*create orders --adopt");
  }

  @Test
  void eachMissingNodeMustBeDeclaredLostIfThePrimaryIsAmongThem() {
    keepRecordOn("b");

    assertThat(recover("").getMissingList()).containsExactly("a", "c");
    assertThat(recover("a").getRecovered()).isFalse();
    assertThat(promises).as("the agents still obey their old managers").isEmpty();

    assertThat(recover("a c").getRecovered()).isTrue();
    assertThat(logged)
        .singleElement()
        .satisfies(entry -> {
          assertThat(entry.gone()).isEqualTo(Texts.nodes("a c"));
          assertThat(promises.values())
              .map(OrderStamp::generation)
              .containsExactly(entry.generation());
        });
  }

  @Test
  void aNodeThatAnswersCannotBeDeclaredLost() {
    keepRecordOn("b c");

    assertThatThrownBy(() -> recover("a b")).hasMessageContaining("b cannot be declared lost");
    assertThat(promises).isEmpty();
  }

  @Test
  void aDryRunAsksForNoPromise() {
    keepRecordOn("a b c");

    assertThat(send(aRequest().setDryRun(true)).getPrimary()).isEqualTo("a");
    assertThat(promises).isEmpty();
    assertThat(logged).isEmpty();
  }

  @Test
  void aPrimaryThatFallsSilentMeanwhileStopsTheRecovery() {
    keepRecordOn("a b c");
    beforePromise = () -> copies.put(Texts.node("a"), RecordCopy.NONE);

    assertThat(recover("").getMissingList()).containsExactly("a");
    assertThat(logged).isEmpty();
  }

  @Test
  void anOrderOfTheOldManagersThatArrivesBeforeThePromiseCounts() {
    keepRecordOn("a b c");
    cluster.begin();
    beforePromise = () -> keepRecordOn("c");

    assertThat(recover("").getRecovered()).isTrue();
    assertThat(logged)
        .map(entry -> entry.record().epoch())
        .containsExactly(cluster.state().epoch());
  }

  @Test
  void anUnreadableCopyIsNotSkipped() {
    keepRecordOn("a b");
    copies.put(Texts.node("c"), new RecordCopy("of a newer version"));

    assertThatThrownBy(() -> recover("")).hasMessageContaining("cluster state that c keeps");
    assertThat(promises).isEmpty();
  }

  /** Otherwise one agent's key would be enough to replace the record of any cluster. */
  @Test
  void aCopyOfAnotherClusterIsRefused() {
    keepRecordOn("a b c"); // the record of orders

    assertThatThrownBy(() -> send(aRequest().setCluster("billing")))
        .hasMessageContaining("the agent of a sent the state of another cluster, 'orders'");
    assertThat(promises).isEmpty();
    assertThat(logged).isEmpty();
  }

  @Test
  void aClusterThatObeysTheseManagersIsLeftAlone() {
    keepRecordOn("a b c");
    known = Optional.of(cluster.state());

    assertThat(recover("").getRecovered()).isTrue();
    assertThat(promises).isEmpty();
    assertThat(logged).isEmpty();
  }

  /** Only an agent with a copy is connected. */
  private void keepRecordOn(String nodes) {
    var copy =
        new RecordCopy(ClusterRecordText.write(new ClusterRecordText.Kept(cluster.state(), 0)));
    Texts.nodes(nodes).forEach(node -> copies.put(node, copy));
  }

  private RecoverClusterResponse recover(String gone) {
    return send(aRequest().addAllGone(Texts.words(gone)));
  }

  private static RecoverClusterRequest.Builder aRequest() {
    return RecoverClusterRequest.newBuilder().setCluster("orders");
  }

  private RecoverClusterResponse send(RecoverClusterRequest.Builder request) {
    return new ClusterRecovery(
            _ -> collectReports(),
            (_, nodes) ->
                nodes.stream().map(node -> Optional.ofNullable(copies.get(node))).toList(),
            (_, node, order) -> {
              beforePromise.run();
              promises.put(node, order.stamp());
            },
            _ -> known,
            new ReplicatedClusters(new Log(), TreeMap::new))
        .handle(request.build());
  }

  private SortedMap<NodeId, AgentReport> collectReports() {
    promises.forEach((node, stamp) -> cluster.memory(node.name(), m -> m.accepted(stamp)));
    SortedMap<NodeId, AgentReport> reports = new TreeMap<>();
    copies
        .keySet()
        .forEach(node -> reports.put(node, cluster.observationsByNode().report(node.name())));
    return reports;
  }

  private final class Log extends FakeLog {
    @Override
    public CompletionStage<SubmissionResult<AllClusters.Outcome>> submit(Entry entry, long term) {
      logged.add((RecoverCluster) entry.change());
      return CompletableFuture.completedStage(
          new SubmissionResult.Applied<>(1, 1, AllClusters.Outcome.DONE));
    }
  }
}
