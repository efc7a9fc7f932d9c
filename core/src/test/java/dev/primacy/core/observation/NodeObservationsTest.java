package dev.primacy.core.observation;

import static dev.primacy.core.given.PrimaryBuilder.aPrimary;
import static dev.primacy.core.given.StandbyBuilder.aStandby;
import static dev.primacy.core.observation.ObservationFixtures.heard;
import static dev.primacy.core.observation.ObservationFixtures.report;
import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.core.config.Policy.Times;
import dev.primacy.core.given.MemoryBuilder;
import dev.primacy.core.given.StandbyBuilder;
import dev.primacy.core.given.ViewBuilder;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.order.Goal;
import dev.primacy.core.time.MonoTime;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests which observations of a node a manager keeps, and how long they count. */
final class NodeObservationsTest {

  private static final MonoTime NOW = ViewBuilder.NOW;
  private static final NodeId SUSPECT = new NodeId("a");

  @ParameterizedTest(name = "{0}")
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          heard within the limit is fresh          | 1200 | true
          one millisecond later it is silent       | 1201 | false
          """)
  void silenceHasALimit(String why, long millis, boolean fresh) {
    NodeObservations observations = heard(aPrimary().build(), MemoryBuilder.aMemory(), millis);
    assertThat(observations.findFreshReport(NOW, Times.SHORT.failoverDelay()).isPresent())
        .as(why)
        .isEqualTo(fresh);
  }

  @Test
  void whatWasSaidOverAnEarlierStreamMayBeAnotherLifes() {
    NodeObservations observations = heard(aPrimary().build(), MemoryBuilder.aMemory(), 0);
    for (boolean stands : new boolean[] {true, false}) {
      NodeObservations later = observations.withConnection(stands, false);
      assertThat(later.findFreshReport(NOW, Times.SHORT.failoverDelay())).isEmpty();
      NodeObservations again =
          later.withReport(report(SUSPECT, aPrimary().build(), MemoryBuilder.aMemory()), NOW);
      assertThat(again.findFreshReport(NOW, Times.SHORT.failoverDelay())).isPresent();
    }
  }

  @Test
  void aHostCountsAsRestoredUntilItEnrolsAgain() {
    MemoryBuilder memory = MemoryBuilder.aMemory().accepted(1, 1, 5);
    NodeObservations restored =
        heard(aPrimary().build(), memory, 60)
            .withReport(report(SUSPECT, aPrimary().build(), memory.accepted(1, 1, 4)), ago(50));
    assertThat(restored.isRestored()).isTrue();
    NodeObservations obeying =
        restored.withReport(report(SUSPECT, aPrimary().build(), memory.accepted(1, 1, 9)), NOW);
    assertThat(obeying.isRestored()).isTrue();
    NodeObservations reenrolled =
        obeying.withReport(report(SUSPECT, aPrimary().build(), memory.enrolmentIndex(9)), NOW);
    assertThat(reenrolled.isRestored()).isFalse();
  }

  @ParameterizedTest(name = "{0}")
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          it has what it had                                         | 1:100 | true  | 0 | false
          it has more                                                | 1:101 | true  | 0 | false
          more bytes of an older timeline are not more               | 1:900 | true  | 0 | false
          less than it once had                                      | 1:99  | true  | 0 | true
          until it has replayed all, it says less than it has        | 1:99  | false | 0 | false
          its data was made again, by order                          | 1:50  | true  | 3 | false
          """)
  void lessWalThanItOnceHadIsARestoredHost(
      String why, String end, boolean settled, long highestVoidGrant, boolean restored) {
    StandbyBuilder now = aStandby().at(end);
    NodeObservations observations =
        heard(aStandby().at("1:100").build(), MemoryBuilder.aMemory(), 60)
            .withReport(
                report(
                    SUSPECT,
                    (settled ? now : now.unsettled()).build(),
                    MemoryBuilder.aMemory().highestVoidGrant(highestVoidGrant)),
                NOW);
    assertThat(observations.isRestored()).as(why).isEqualTo(restored);
  }

  @Test
  void aBootstrapThatBeginsAgainIsNoRestoredHost() {
    MemoryBuilder memory = MemoryBuilder.aMemory().goal(new Goal.Bootstrap(1));
    NodeObservations again =
        heard(aPrimary().at("1:100").build(), memory, 60)
            .withReport(report(SUSPECT, aPrimary().at("1:60").build(), memory), NOW);
    assertThat(again.isRestored()).isFalse();
  }

  private static MonoTime ago(long millis) {
    return NOW.minusMillis(millis);
  }
}
