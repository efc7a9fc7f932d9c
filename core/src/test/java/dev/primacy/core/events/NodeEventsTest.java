package dev.primacy.core.events;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.core.config.NodeSettings;
import dev.primacy.core.given.FactsBuilder;
import dev.primacy.core.given.MemoryBuilder;
import dev.primacy.core.given.PrimaryBuilder;
import dev.primacy.core.given.StandbyBuilder;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.node.NodeControllerResult;
import dev.primacy.core.order.Goal;
import dev.primacy.core.order.Incarnation;
import dev.primacy.core.report.AgentReport;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.time.MonoTime;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

final class NodeEventsTest {

  private final List<LogLine> lines = new ArrayList<>();
  private final NodeEvents events = new NodeEvents(lines::add);

  @Test
  void aPromotionInAPauseIsOneWarning() {
    seesPaused(StandbyBuilder.aStandby().build());
    seesPaused(PrimaryBuilder.aPrimary().build());
    seesPaused(new ObservedServer.Unresponsive("slow"));
    seesPaused(PrimaryBuilder.aPrimary().build());
    assertThat(lines)
        .filteredOn(LogLine::isWarning)
        .singleElement()
        .asString()
        .contains("now runs as a primary");
  }

  private void seesPaused(ObservedServer server) {
    MonoTime now = new MonoTime(0);
    events.logReport(
        new AgentReport(
            new NodeId("a"),
            NodeSettings.forAddress("a"),
            new Incarnation(1, 1),
            MemoryBuilder.aMemory().goal(new Goal.Paused(Goal.Paused.Serving.READS)).build(),
            FactsBuilder.facts(server).build(),
            now),
        new NodeControllerResult.Rest(NodeControllerResult.Why.PAUSED),
        now);
  }
}
