package dev.primacy.core.report;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.core.config.NodeSettings;
import dev.primacy.core.given.FactsBuilder;
import dev.primacy.core.given.MemoryBuilder;
import dev.primacy.core.given.StandbyBuilder;
import dev.primacy.core.given.Texts;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.order.Incarnation;
import dev.primacy.core.time.MonoTime;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Tests which changes an agent must report again. */
final class AgentReportTest {

  @Test
  void thatTimeHasPassedIsNoNews() {
    assertThat(report(9, standby("1:100", 40)).differsFrom(report(1, standby("1:100", 3))))
        .isFalse();
  }

  @Test
  void thatMoreWasReceivedIsNews() {
    assertThat(report(9, standby("1:170", 3)).differsFrom(report(1, standby("1:100", 3)))).isTrue();
  }

  private static ObservedServer.Standby standby(String end, long heardMillisAgo) {
    ObservedServer.Standby given = StandbyBuilder.aStandby().at(end).build();
    return new ObservedServer.Standby(
        Texts.at(end),
        given.lineage(),
        given.settled(),
        given.upstream(),
        given.receiving(),
        Optional.of(heardMillisAgo),
        given.replayed(),
        given.marker(),
        given.lacksWal(),
        false);
  }

  private static AgentReport report(long asked, ObservedServer.Standby standby) {
    return new AgentReport(
        new NodeId("b"),
        NodeSettings.forAddress("b.example:5432"),
        new Incarnation(3, 1),
        MemoryBuilder.aMemory().build(),
        FactsBuilder.facts(standby).build(),
        new MonoTime(asked));
  }
}
