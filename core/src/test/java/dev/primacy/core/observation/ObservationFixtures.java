package dev.primacy.core.observation;

import dev.primacy.core.config.NodeSettings;
import dev.primacy.core.given.FactsBuilder;
import dev.primacy.core.given.MemoryBuilder;
import dev.primacy.core.given.ViewBuilder;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.order.Incarnation;
import dev.primacy.core.report.AgentReport;
import dev.primacy.core.report.ObservedServer;

/** Creates observations of nodes with a single report, received before {@link ViewBuilder#NOW}. */
final class ObservationFixtures {

  private ObservationFixtures() {}

  /** The observations of node a, whose only report arrived {@code millisAgo} milliseconds ago. */
  static NodeObservations heard(ObservedServer server, MemoryBuilder memory, long millisAgo) {
    return NodeObservations.NOTHING.withReport(
        report(new NodeId("a"), server, memory), ViewBuilder.NOW.minusMillis(millisAgo));
  }

  static AgentReport report(NodeId id, ObservedServer server, MemoryBuilder memory) {
    return new AgentReport(
        id,
        NodeSettings.forAddress(id + ":5432"),
        new Incarnation(1, 1),
        memory.build(),
        FactsBuilder.facts(server).build(),
        ViewBuilder.NOW);
  }
}
