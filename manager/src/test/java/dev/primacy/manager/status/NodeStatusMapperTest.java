package dev.primacy.manager.status;

import static dev.primacy.api.v1.NodeState.NODE_STATE_CATCHING_UP;
import static dev.primacy.api.v1.NodeState.NODE_STATE_CONNECTING;
import static dev.primacy.api.v1.NodeState.NODE_STATE_PROMOTING;
import static dev.primacy.api.v1.NodeState.NODE_STATE_REBUILDING;
import static dev.primacy.api.v1.NodeState.NODE_STATE_STREAMING;
import static dev.primacy.api.v1.NodeState.NODE_STATE_UNCONFIRMED;
import static dev.primacy.api.v1.NodeState.NODE_STATE_UNKNOWN;
import static dev.primacy.api.v1.NodeState.NODE_STATE_UNUSABLE;
import static dev.primacy.core.given.ClusterBuilder.aCluster;
import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.api.v1.NodeStatus;
import dev.primacy.api.v1.Role;
import dev.primacy.api.v1.ServerDetails;
import dev.primacy.api.v1.ServerFinding;
import dev.primacy.api.v1.ServerFindingKind;
import dev.primacy.api.v1.TopologyNode;
import dev.primacy.api.v1.TroubleKind;
import dev.primacy.api.v1.Verdict;
import dev.primacy.core.cluster.ReplicatedCommand;
import dev.primacy.core.given.ClusterBuilder;
import dev.primacy.core.given.PrimaryBuilder;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.order.Goal;
import dev.primacy.core.preflight.FailoverReadiness;
import dev.primacy.core.rebuild.RebuildJustification;
import dev.primacy.core.rebuild.RebuildReason;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.topology.TopologyBuilder;
import dev.primacy.wire.TopologyMapper;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class NodeStatusMapperTest {

  private final ClusterBuilder cluster =
      aCluster().withPrimary("a").withNode("b", new ObservedServer.Absent());

  @Test
  void anotherDatabaseIsNamedWithItsRemedyAndNoPromise() {
    ClusterBuilder foreign =
        trio().sees("b", new ObservedServer.Unusable("waits")).facts("b", f -> f.systemId(5));

    assertThat(status(foreign).getTrouble())
        .contains("another database", "system identifier 5", "empty")
        .doesNotContain("reinit");
    assertThat(status(foreign.given(v -> v.unenrolledFor("b", 1000))).getTrouble())
        .as("it does not join as a new node either")
        .contains("another database");
  }

  @Test
  void aFindingShowsNoPassword() {
    ServerDetails.Builder details = ServerDetails.newBuilder();
    for (String kind : List.of("OVERRIDDEN", "RESTART_PENDING", "UNREADABLE_SETTING")) {
      ServerFinding.Builder finding =
          ServerFinding.newBuilder()
              .setKind(ServerFindingKind.valueOf("SERVER_FINDING_KIND_" + kind));
      details.addFindings(
          finding.setName("archive_command").setValue("planted 1").setOther("planted 2"));
      details.addFindings(finding.setName("wal_level").setValue("replica").setOther("logical"));
    }
    NodeId b = new NodeId("b");

    NodeStatus status =
        NodeStatusMapper.write(trio().view(), b, Optional.empty(), Map.of(b, details.build()));

    assertThat(status.toString()).contains("archive_command", "logical").doesNotContain("planted");
  }

  @ParameterizedTest
  @CsvSource({"15.18,15.8,1", "15.8,15.18,0", "15.8,15.8,0", "15.8,'',0"})
  void onlyANodeWithAnOlderVersionIsNamed(String ofOther, String own, int findings) {
    NodeId b = new NodeId("b");
    var details =
        Map.of(
            new NodeId("a"),
            ServerDetails.newBuilder().setServerVersion(ofOther).build(),
            b,
            ServerDetails.newBuilder().setServerVersion(own).build());
    assertThat(
            NodeStatusMapper.write(trio().view(), b, Optional.empty(), details)
                .getDetails()
                .getFindingsList())
        .hasSize(findings);
  }

  @Test
  void aDirectoryThatMustNotBeTouchedIsNamed() {
    NodeStatus status =
        status(cluster.sees("b", new ObservedServer.Unusable("/data holds a letter")));
    assertThat(status.getState()).isEqualTo(NODE_STATE_UNUSABLE);
    assertThat(status.getTrouble()).isEqualTo("/data holds a letter");
  }

  @Test
  void anAgentsTroubleIsShownWithItsKind() {
    assertThat(status(cluster).hasTroubleKind()).isFalse();

    NodeStatus status = status(cluster.facts("b", f -> f.trouble("no space")));

    assertThat(status.getTrouble()).isEqualTo("no space");
    assertThat(status.getTroubleKind()).isEqualTo(TroubleKind.TROUBLE_KIND_EFFECT_FAILED);
  }

  @Test
  void aStandbyThatThePrimaryDoesNotKnowIsNotStreaming() {
    ClusterBuilder two = aCluster().withPrimary("a").withStandby("b");
    assertThat(status(two).getState()).isEqualTo(NODE_STATE_STREAMING);
    String name = two.grant("b").applicationName();
    assertThat(status(two.primary(p -> p.noWalsender(name))).getState())
        .isEqualTo(NODE_STATE_CONNECTING);
  }

  @Test
  void withoutAWordFromThePrimaryNoStreamIsKnown() {
    ClusterBuilder silent = trio().silent("a", 60_000);

    assertThat(status(silent).getState()).isEqualTo(NODE_STATE_UNKNOWN);
    assertThat(status(silent, "a").getLsn()).isEmpty();
  }

  @Test
  void aWalsenderThatRefusesTheTimelineGivesNoStreamAndNoLag() {
    ClusterBuilder trio = trio();
    trio.primary(p -> p.catchingUp(trio.grant("b").applicationName(), 0));

    assertThat(status(trio).getState()).isEqualTo(NODE_STATE_CONNECTING);
    assertThat(status(trio).hasLagBytes()).isFalse();
    TopologyNode published = TopologyMapper.write(TopologyBuilder.build(trio.view())).getNodes(1);
    assertThat(published.getMayServeReads()).isFalse();
    assertThat(published.hasLagBytes()).isFalse();
  }

  @Test
  void aStandbyThatFetchesOlderWalIsCatchingUp() {
    ClusterBuilder trio = trio();
    trio.primary(p -> p.at("1:300").catchingUp(trio.grant("b").applicationName(), 100));

    assertThat(status(trio).getState()).isEqualTo(NODE_STATE_CATCHING_UP);
    assertThat(status(trio).getLagBytes()).isEqualTo(200);
    assertThat(status(trio).hasLagMillis()).isFalse();
  }

  @ParameterizedTest
  @CsvSource({"90, 10, -80", "90, 30, -60", "190, 130, -60"})
  void aStandbyAdvancesByItsLagAndNotByItsPosition(long primaryMb, long standbyMb, long figure) {
    ClusterBuilder trio = trio();
    String name = trio.grant("b").applicationName();
    trio.primary(p -> p.at("1:" + (primaryMb << 20)).catchingUp(name, standbyMb << 20));

    assertThat(status(trio).getDetails().getProgressMap().values()).containsOnly(figure);
  }

  @Test
  void rolesFollowThePromotionButApplicationsWaitForTheFirstCommit() {
    ClusterBuilder trio =
        trio()
            .sees("a", new ObservedServer.Absent())
            .begin()
            .candidate("b", "1:100")
            .candidate("c", "1:100")
            .choosePromotion("b", "1:100", "c", 1);
    assertThat(status(trio, "a").getRole()).isEqualTo(Role.ROLE_UNKNOWN);
    assertThat(status(trio).getState()).isEqualTo(NODE_STATE_PROMOTING);

    trio.sees("b", PrimaryBuilder.aPrimary().at("2:120").lineage("1:100 2").build())
        .apply(
            new ReplicatedCommand.OrderRebuild(
                new NodeId("a"), RebuildReason.NO_DATA, RebuildJustification.NO_DATA));
    assertThat(status(trio).getRole()).isEqualTo(Role.ROLE_PRIMARY);
    assertThat(status(trio).getState()).isEqualTo(NODE_STATE_UNCONFIRMED);
    assertThat(status(trio, "a").getRole()).isEqualTo(Role.ROLE_STANDBY);
    assertThat(status(trio, "a").getState()).isEqualTo(NODE_STATE_REBUILDING);
    assertThat(TopologyMapper.write(TopologyBuilder.build(trio.view())).getNodesList())
        .extracting(TopologyNode::getRole)
        .containsExactly(Role.ROLE_UNKNOWN, Role.ROLE_UNKNOWN, Role.ROLE_STANDBY);
  }

  @Test
  void aNewNodeHasNotCrashed() {
    assertThat(status(cluster).getVerdict()).isEqualTo(Verdict.VERDICT_UNKNOWN);
  }

  @Test
  void aPendingRuleNamesNodes() {
    assertThat(
            ClusterStatusMapper.write(trio().pendingRule(1, "b").view(), Optional.empty(), Map.of())
                .getDurability()
                .getPendingList())
        .containsExactly("1 of (b)");
  }

  @Test
  void theAgentsDetailsAreShownWithTheManagersOwnFindings() {
    ClusterBuilder trio =
        trio().facts("a", f -> f.maxConnections(80)).facts("b", f -> f.maxConnections(50));
    ServerDetails.Builder details = ServerDetails.newBuilder();
    details.addFindingsBuilder().setName("work_mem");
    details.getReplayPaceBuilder().setPaused(true);
    NodeId b = new NodeId("b");

    NodeStatus status =
        NodeStatusMapper.write(trio.view(), b, Optional.empty(), Map.of(b, details.build()));

    assertThat(status.getDetails().getFindingsList())
        .extracting(ServerFinding::getName)
        .containsExactly("work_mem", "max_connections");
    assertThat(status.getDetails().getReplayPace().getPaused()).isTrue();
  }

  @Test
  void aPauseIsNotConfirmedWhileAnEarlierChangeRuns() {
    ClusterBuilder paused =
        trio().paused().memory("b", m -> m.goal(new Goal.Paused(Goal.Paused.Serving.READS)));
    NodeId b = new NodeId("b");
    ServerDetails busy = ServerDetails.newBuilder().setUnfinishedChange("drops slots").build();
    assertThat(status(paused).getAgentPaused()).isTrue();
    assertThat(
            NodeStatusMapper.write(paused.view(), b, Optional.empty(), Map.of(b, busy))
                .getAgentPaused())
        .isFalse();
  }

  private static ClusterBuilder trio() {
    return aCluster().withPrimary("a").withStandby("b").withStandby("c");
  }

  private static NodeStatus status(ClusterBuilder cluster) {
    return status(cluster, "b");
  }

  private static NodeStatus status(ClusterBuilder cluster, String node) {
    return NodeStatusMapper.write(
        cluster.view(), new NodeId(node), FailoverReadiness.of(cluster.view()), Map.of());
  }
}
