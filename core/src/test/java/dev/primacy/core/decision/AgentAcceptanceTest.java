package dev.primacy.core.decision;

import static dev.primacy.core.given.ClusterBuilder.aCluster;
import static dev.primacy.core.given.StandbyBuilder.aStandby;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import dev.primacy.core.given.ClusterBuilder;
import dev.primacy.core.given.FactsBuilder;
import dev.primacy.core.report.ObservedServer;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

final class AgentAcceptanceTest {

  @ParameterizedTest(name = "{0}")
  @MethodSource("newcomers")
  void listensTo(
      String why, ClusterBuilder cluster, String node, boolean claimed, AgentAcceptance expected) {
    assertThat(
            AgentAcceptance.of(cluster.state(), cluster.observationsByNode().report(node), claimed))
        .as(why)
        .isEqualTo(expected);
  }

  static Stream<Arguments> newcomers() {
    return Stream.of(
        arguments(
            "a new node",
            unknownNode(new ObservedServer.Absent()),
            "d",
            false,
            AgentAcceptance.OPEN),
        arguments(
            "a name that somebody has who lives",
            unknownNode(new ObservedServer.Absent()),
            "d",
            true,
            AgentAcceptance.CLAIMED),
        arguments(
            "one that remembers may be the right one",
            pair().memory("b", m -> m.enrolmentIndex(1)),
            "b",
            true,
            AgentAcceptance.OPEN),
        arguments(
            "data of another cluster",
            unknownNode(aStandby().build()).facts("d", f -> f.systemId(5)),
            "d",
            false,
            AgentAcceptance.FOREIGN_DATA),
        arguments(
            "the cluster's own data, whose state file was lost",
            unknownNode(aStandby().build()).facts("d", f -> f.systemId(FactsBuilder.SYSTEM_ID)),
            "d",
            false,
            AgentAcceptance.OPEN),
        arguments(
            "a known node whose data was exchanged is shown, not hidden",
            pair().memory("b", m -> m.unenrolled()).facts("b", f -> f.systemId(5)),
            "b",
            false,
            AgentAcceptance.OPEN),
        arguments(
            "any data, where the cluster has none yet",
            aCluster()
                .withUnregisteredNode("d", new ObservedServer.Down(false))
                .memory("d", m -> m.unenrolled())
                .facts("d", f -> f.systemId(5)),
            "d",
            false,
            AgentAcceptance.FOREIGN_DATA));
  }

  private static ClusterBuilder pair() {
    return aCluster().withPrimary("a").withStandby("b");
  }

  private static ClusterBuilder unknownNode(ObservedServer server) {
    return pair().withUnregisteredNode("d", server).memory("d", m -> m.unenrolled());
  }
}
