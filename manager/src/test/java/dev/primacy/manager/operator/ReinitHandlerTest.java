package dev.primacy.manager.operator;

import static dev.primacy.core.given.ClusterBuilder.aCluster;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.primacy.api.Refusal;
import dev.primacy.api.v1.ReinitNodeRequest;
import dev.primacy.api.v1.ReinitNodeResponse;
import dev.primacy.core.cluster.Node;
import dev.primacy.core.cluster.ReplicatedCommand.OrderRebuild;
import dev.primacy.core.given.ClusterBuilder;
import dev.primacy.core.given.StandbyBuilder;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.rebuild.RebuildJustification;
import dev.primacy.core.rebuild.RebuildReason;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.manager.control.FakeLog;
import dev.primacy.manager.control.ReplicatedClusters;
import org.junit.jupiter.api.Test;

/** Tests when a standby may be cloned by an operator's order. */
final class ReinitHandlerTest {

  private final ClusterBuilder cluster =
      aCluster().withPrimary("a").withStandby("b").withStandby("c");

  private ReinitNodeResponse request(String node) {
    return new ReinitHandler(FakeLog.applyingTo(cluster))
        .handle(ReinitNodeRequest.newBuilder().setCluster("orders").setNode(node).build());
  }

  @Test
  void aNodeWithAnotherDatabaseGetsNoOrderThatItWouldNeverObey() {
    cluster.facts("c", f -> f.systemId(5));

    assertThatThrownBy(() -> request("c")).hasMessageContaining("another database");
    assertThat(cluster.state().nodes().find(new NodeId("c")).flatMap(Node::rebuild)).isEmpty();
  }

  @Test
  void aStandbyIsClonedOnceHoweverOftenItIsRequested() {
    assertThat(request("c").getUnderWay()).isFalse();
    assertThat(cluster.state().nodes().find(new NodeId("c")).flatMap(Node::rebuild))
        .map(Node.Rebuild::reason)
        .contains(RebuildReason.REQUESTED);
    assertThat(request("c").getUnderWay()).isTrue();
  }

  @Test
  void aNodeThatOnlyLackedConsentIsRewoundAndEntersTheHistory() {
    cluster
        .pendingRule(1, "b")
        .activate()
        .sees("c", StandbyBuilder.aStandby().at("2*:150").lineage("1:90 2*").build());
    assertThat(request("c").getUnderWay()).isFalse();
    var entry = cluster.state().rebuilds().history().getLast();
    assertThat(entry.reason()).isEqualTo(RebuildReason.DIVERGED);
    assertThat(entry.justification()).isEqualTo(RebuildJustification.REINIT);
    assertThat(entry.wal().orElseThrow().bytes()).isEqualTo(60);
  }

  @Test
  void aCatchUpFromTheArchiveGivesWayButNotTheCloneAfterIt() {
    cluster
        .pendingRule(1, "b")
        .activate()
        .apply(
            new OrderRebuild(
                new NodeId("c"), RebuildReason.WAL_REMOVED, RebuildJustification.PRIMARY_HAS_ALL));
    cluster.sees("c", new ObservedServer.Absent());
    assertThat(request("c").getUnderWay()).isTrue();
    cluster.sees("c", ObservedServer.Unresponsive.replayingArchive());
    assertThat(request("c").getUnderWay()).isFalse();
    assertThat(request("c").getUnderWay()).isTrue();
  }

  @Test
  void aRewindGivesWayOnlyWhenItHasFailed() {
    cluster
        .pendingRule(1, "b")
        .activate()
        .apply(
            new OrderRebuild(
                new NodeId("c"), RebuildReason.DIVERGED, RebuildJustification.NEVER_ACKNOWLEDGED));
    cluster.sees("c", new ObservedServer.Down(false));
    assertThat(request("c").getUnderWay()).isTrue();
    cluster.facts("c", f -> f.trouble("the rewind waits for space"));
    assertThat(request("c").getUnderWay()).isFalse();
  }

  @Test
  void aLackOfStandbysIsOnlyEarlyWhileTheRuleChanges() {
    assertThat(ReplicatedClusters.classifyLackOfStandbys(cluster.view()))
        .isEqualTo(Refusal.Reason.NOT_READY);
    cluster.pendingRule(1, "b");
    assertThat(ReplicatedClusters.classifyLackOfStandbys(cluster.view()))
        .isEqualTo(Refusal.Reason.TOO_EARLY);
  }

  @Test
  void thePrimaryIsNot() {
    assertThatThrownBy(() -> request("a")).hasMessageContaining("a is the primary");
  }

  @Test
  void noStandbyIsWhileTheOtherOneIsAway() {
    cluster.primary(p -> p.noWalsender("b_2"));
    assertThatThrownBy(() -> request("c"))
        .hasMessageContaining("too few standbys")
        .matches(e -> Refusal.fromFailure(e).orElseThrow().reason() == Refusal.Reason.TOO_EARLY);
  }

  @Test
  void notBothStandbysAtATime() {
    request("c");
    cluster.pendingRule(1, "b").activate();
    assertThatThrownBy(() -> request("b")).hasMessageContaining("too few standbys");
  }

  @Test
  void nothingIsClonedWithoutAPrimary() {
    cluster.silent("a", 60_000);
    assertThatThrownBy(() -> request("c")).hasMessageContaining("no primary runs");
  }
}
