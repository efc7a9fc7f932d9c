package dev.primacy.core.observation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.core.config.NodeSettings;
import dev.primacy.core.config.Policy.Times;
import dev.primacy.core.evidence.Verdict;
import dev.primacy.core.given.FactsBuilder;
import dev.primacy.core.given.MemoryBuilder;
import dev.primacy.core.given.PrimaryBuilder;
import dev.primacy.core.given.StandbyBuilder;
import dev.primacy.core.given.ViewBuilder;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.order.Incarnation;
import dev.primacy.core.report.AgentReport;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.safeguard.Safeguards;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class PrimaryAppointmentTest {

  private static final NodeId NODE = new NodeId("a");

  @ParameterizedTest(name = "{0}")
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          it was promoted once, and is none any more   | HELD    | standby      | CRASHED
          chosen among the standbys, it is one of them | CHOSEN  | standby      | BECOMING_PRIMARY
          chosen, it has been promoted                 | CHOSEN  | primary      | HEALTHY
          chosen, its server died                      | CHOSEN  | down         | CRASHED
          chosen, it gives no answer                   | CHOSEN  | unresponsive | SUSPECTED
          there is nothing yet that it could serve     | BOOTSTRAPPED | absent       | BECOMING_PRIMARY
          it is made, and not started yet              | BOOTSTRAPPED | down         | BECOMING_PRIMARY
          it starts for the first time                 | BOOTSTRAPPED | unresponsive | BECOMING_PRIMARY
          somebody else's files are in the way         | BOOTSTRAPPED | unusable     | CRASHED
          """)
  void aNodeThatIsBecomingPrimaryDoesNotCountAsFailed(
      String why, PrimaryAppointment appointment, String server, Verdict verdict) {
    VerdictWithEvidence judgement =
        new FailureDetector(
                observationsByNode(server(server)), 3, Times.SHORT, ViewBuilder.NOW, Safeguards.ALL)
            .judge(NODE, 1, appointment, Optional.empty());
    assertThat(judgement.verdict()).as(why).isEqualTo(verdict);
    assertThat(judgement.isUnsuspicious())
        .isEqualTo(verdict == Verdict.HEALTHY || verdict == Verdict.BECOMING_PRIMARY);
  }

  private static SortedMap<NodeId, NodeObservations> observationsByNode(ObservedServer server) {
    AgentReport report =
        new AgentReport(
            NODE,
            NodeSettings.forAddress("a.example:5432"),
            new Incarnation(1, 1),
            MemoryBuilder.aMemory().build(),
            FactsBuilder.facts(server).build(),
            ViewBuilder.NOW);
    SortedMap<NodeId, NodeObservations> observationsByNode = new TreeMap<>();
    observationsByNode.put(NODE, NodeObservations.NOTHING.withReport(report, ViewBuilder.NOW));
    return observationsByNode;
  }

  private static ObservedServer server(String word) {
    return switch (word) {
      case "standby" -> StandbyBuilder.aStandby().build();
      case "primary" -> PrimaryBuilder.aPrimary().build();
      case "down" -> new ObservedServer.Down(false);
      case "unresponsive" -> new ObservedServer.Unresponsive("starting");
      case "absent" -> new ObservedServer.Absent();
      case "unusable" -> new ObservedServer.Unusable("a letter");
      default -> throw new IllegalArgumentException(word);
    };
  }
}
