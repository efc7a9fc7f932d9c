package dev.primacy.agent.clients.health;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.api.v1.NodeStanding;
import dev.primacy.core.given.ClusterBuilder;
import dev.primacy.core.given.PrimaryBuilder;
import dev.primacy.core.given.StandbyBuilder;
import dev.primacy.core.id.Epoch;
import dev.primacy.core.order.Goal;
import dev.primacy.core.report.AgentReport;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.wal.Lineage;
import dev.primacy.core.wal.Lsn;
import java.net.URI;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class PatroniChecksTest {

  /** The standby has yet to receive 2,000 bytes, and to replay 100 more. */
  @ParameterizedTest
  @CsvSource({
    "/, false",
    "/primary, false",
    "/standby-leader, false",
    "/replica, true",
    "/replica/, true",
    "/read-only, true",
    "/sync, true",
    "/async, false",
    "/replica?lag=2100, true",
    "/replica?lag=2kB, false",
    "/replica?lag=1MB, true",
    "/replica?lag=2.5kB, true",
    "/replica?lag=1+MB, true",
    "/replica?lag=, true",
    "/replica?lag=1&lag=1MB, false",
    "/replica?lag=much, false",
    "/replica?replication_state=in+archive+recovery, false",
    "/replica?tag_colour=red, false",
    "/replica?replication_state=streaming, true",
    "/readiness, true",
    "/readiness?lag=2000, false",
    "/readiness?lag=2000&mode=write, true",
    "/health, true",
    "/liveness, true"
  })
  void aSynchronousStandby(URI request, boolean passes) {
    NodeStanding standing =
        NodeStanding.newBuilder().setEpoch(1).setSyncStandby(true).setWriteLagBytes(2000).build();
    assertThat(new PatroniChecks(standby(), Optional.of(standing), _ -> true).passes(request))
        .isEqualTo(passes);
  }

  @ParameterizedTest
  @CsvSource({"/replica, true", "/replica?lag=1TB, false", "/sync, false", "/async, false"})
  void aStandbyWithoutManagers(URI request, boolean passes) {
    assertThat(new PatroniChecks(standby(), Optional.empty(), _ -> true).passes(request))
        .isEqualTo(passes);
  }

  @ParameterizedTest
  @CsvSource({
    "/replica?lag=1MB",
    "/read-only?lag=1MB",
    "/async?lag=1MB",
    "/readiness",
    "/replica?replication_state=streaming"
  })
  void anUnknownLagMeetsNoLimit(URI request) {
    NodeStanding noStream = NodeStanding.newBuilder().setEpoch(1).build();
    NodeStanding otherEpoch = NodeStanding.newBuilder().setEpoch(2).setWriteLagBytes(0).build();

    assertThat(List.of(noStream, otherEpoch))
        .noneMatch(s -> new PatroniChecks(standby(), Optional.of(s), _ -> true).passes(request));
  }

  @ParameterizedTest
  @CsvSource({"in+archive+recovery, true", "in%20archive%20recovery, true", "streaming, false"})
  void aStandbyThatReadsTheArchive(String state, boolean passes) {
    AgentReport report =
        standbyWith(
            new ObservedServer.Standby(
                StandbyBuilder.aStandby().build().end(),
                Lineage.FIRST,
                false,
                Optional.of(ObservedServer.Upstream.ARCHIVE),
                false,
                Optional.empty(),
                new Lsn(0),
                new Epoch(1),
                false,
                false));
    URI request = URI.create("/replica?replication_state=" + state);

    assertThat(new PatroniChecks(report, Optional.empty(), _ -> true).passes(request))
        .isEqualTo(passes);
  }

  @ParameterizedTest
  @CsvSource({
    "a, /read-only?tag_zone=east, true",
    "a, /read-only?tag_zone=west, false",
    "a, /read-only-quorum?tag_zone=west, false",
    "a, /health?tag_zone=west, false",
    "a, /primary?tag_zone=west, true",
    "a, /readiness?tag_zone=west, true",
    "a, /read-only?lag=0&replication_state=streaming, true",
    "b, /read-only?tag_zone=west, true",
    "b, /replica?tag_zone=west&tag_nosync=true, true",
    "b, /replica?tag_zone=west&tag_clonefrom=true, false"
  })
  void tagsCountWherePatroniAppliesThem(String node, URI request, boolean passes) {
    AgentReport report =
        ClusterBuilder.aCluster()
            .withPrimary("a")
            .withStandby("b")
            .inZones("east west")
            .neverAcknowledges("b")
            .memory("a", m -> m.goal(new Goal.Paused(Goal.Paused.Serving.WRITES)))
            .observationsByNode()
            .report(node);

    assertThat(new PatroniChecks(report, Optional.empty(), _ -> true).passes(request))
        .isEqualTo(passes);
  }

  @Test
  void aStandbyThatWasPromotedByHandIsNoPrimary() {
    AgentReport report = standbyWith(PrimaryBuilder.aPrimary().build());
    assertThat(
            new PatroniChecks(report, Optional.empty(), _ -> true).passes(URI.create("/primary")))
        .isFalse();
  }

  @ParameterizedTest
  @CsvSource({
    "WRITES, a, /primary, true",
    "READS, a, /primary, false",
    "READS, b, /replica, true",
    "NOTHING, b, /replica, false"
  })
  void aPausedNode(Goal.Paused.Serving serving, String node, URI request, boolean passes) {
    AgentReport report =
        ClusterBuilder.aCluster()
            .withPrimary("a")
            .withStandby("b")
            .memory(node, m -> m.goal(new Goal.Paused(serving)))
            .observationsByNode()
            .report(node);

    assertThat(new PatroniChecks(report, Optional.empty(), _ -> true).passes(request))
        .isEqualTo(passes);
  }

  @ParameterizedTest
  @CsvSource({
    "/, false, false",
    "/primary, false, false",
    "/leader, true, false",
    "/standby-leader, true, false",
    "/replica, false, true",
    "/read-only, true, true"
  })
  void aStandbyCluster(URI request, boolean onLeader, boolean onFollower) {
    assertThat(
            List.of(
                new Goal.FollowSource(List.of(), true),
                new Goal.FollowStandbyLeader("a:5432", Lineage.FIRST)))
        .map(goal ->
            ClusterBuilder.aCluster()
                .withPrimary("a")
                .withStandby("b")
                .memory("b", m -> m.goal(goal))
                .observationsByNode()
                .report("b"))
        .map(report -> new PatroniChecks(report, Optional.empty(), _ -> true).passes(request))
        .containsExactly(onLeader, onFollower);
  }

  private static AgentReport standby() {
    return standbyWith(
        StandbyBuilder.aStandby().at("1:300").replayed(200).streamingFrom("a:5432", "b_2").build());
  }

  private static AgentReport standbyWith(ObservedServer server) {
    return ClusterBuilder.aCluster()
        .withPrimary("a")
        .withStandby("b")
        .sees("b", server)
        .observationsByNode()
        .report("b");
  }
}
