package dev.primacy.core.node;

import static dev.primacy.core.given.PrimaryBuilder.aPrimary;
import static dev.primacy.core.given.StandbyBuilder.aStandby;
import static dev.primacy.core.node.SteppedAgent.RULE;
import static dev.primacy.core.node.SteppedAgent.bePrimary;
import static dev.primacy.core.node.SteppedAgent.beStandby;
import static dev.primacy.core.node.SteppedAgent.remembering;
import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.core.durability.PrimaryEpoch;
import dev.primacy.core.given.PrimaryBuilder;
import dev.primacy.core.id.RecoveryGeneration;
import dev.primacy.core.order.Goal;
import dev.primacy.core.report.ObservedServer;
import org.junit.jupiter.api.Test;

final class AgentLoopTest {

  private static final Goal DETACHED = new Goal.Detached();
  private static final ObservedServer ALONE = aStandby().build();
  private static final ObservedServer STREAMS = aStandby().streamingFrom("b:5432", "a_7").build();
  private static final long HEARTBEAT = AgentLoop.Pace.DEFAULT.heartbeat().toMillis();

  private static SteppedLoop started(Goal goal, ObservedServer server) {
    SteppedLoop loop = new SteppedLoop(remembering(goal).build(), server);
    loop.diary();
    return loop;
  }

  /** A standby that streams in epoch 2, and has reported that. */
  private static SteppedLoop streaming() {
    return started(beStandby("1:100"), STREAMS);
  }

  @Test
  void saysNothingOfAPromiseBeforeItIsDurable() {
    SteppedLoop loop = streaming().receivesOrder(3, 50, DETACHED);
    assertThat(loop.diary()).containsExactly("looks", "saves epoch 3");
    assertThat(loop.pass(10_000).diary()).as("the disk hangs").isEmpty();
    assertThat(loop.saved().diary()).containsExactly("looks", "says 3 Standby", "does Detach");
  }

  /** Facts from before a promise say nothing about what happened since. */
  @Test
  void looksAgainAfterEachPromiseAndEachEffect() {
    SteppedLoop loop = streaming().receivesOrder(3, 50, DETACHED);
    loop.saved().diary();
    assertThat(loop.finds(ALONE).finished(true).diary())
        .containsExactly("looks", "says 3 detached");
  }

  @Test
  void saysThatItsServerEndedBeforeItDoesAnythingAboutIt() {
    assertThat(streaming().serverEnds().diary())
        .containsExactly("looks", "says 2 Down", "does StartDetached");
  }

  @Test
  void hearsWhileItWaitsForItsDisk() {
    SteppedLoop loop = streaming().receivesOrder(3, 50, DETACHED).receivesOrder(4, 60, DETACHED);
    assertThat(loop.diary()).containsExactly("looks", "saves epoch 3");
    assertThat(loop.saved().diary()).containsExactly("looks", "says 3 Standby", "saves epoch 4");
  }

  // --- what takes long ---

  private static SteppedLoop promoting() {
    SteppedLoop loop =
        started(DETACHED, ALONE)
            .receivesOrder(2, 30, DETACHED)
            .receivesOrder(2, 31, bePrimary(PrimaryEpoch.Origin.PROMOTED, 2));
    loop.saved().saved(); // the order, and then the attempt
    assertThat(loop.diary()).endsWith("does Promote");
    return loop;
  }

  @Test
  void goesOnLookingAndReportingDuringAnEffectThatTakesLong() {
    SteppedLoop loop = promoting().pass(HEARTBEAT - 1);
    assertThat(loop.diary()).isEmpty();
    assertThat(loop.pass(1 + HEARTBEAT).diary())
        .containsExactly("looks", "says 2 detached", "looks", "says 2 detached");
  }

  @Test
  void cancelsWhatANewerOrderMadePointless() {
    SteppedLoop loop = promoting().receivesOrder(3, 50, DETACHED);
    assertThat(loop.diary()).containsExactly("gives up");
    assertThat(loop.finds(new ObservedServer.Down(false)).finished(false).diary())
        .containsExactly("looks", "says 2 Down", "saves epoch 3");
  }

  /** The old facts show a standby, so the agent would take the promotion for a failed one. */
  @Test
  void goesByNothingThatWasSeenBeforeAnEffectEnded() {
    SteppedLoop loop = promoting().looksSlowly().pass(HEARTBEAT).finished(true);
    assertThat(loop.diary()).containsExactly("looks");
    loop.finds(aPrimary().at("2:110").lineage("1:100 2").build());
    assertThat(loop.looked().diary()).containsExactly("looks", "says 2 Primary", "does LoadRule");
  }

  @Test
  void aRepeatedOrderDisturbsNothing() {
    assertThat(promoting().receivesOrder(2, 32, bePrimary(PrimaryEpoch.Origin.PROMOTED, 2)).diary())
        .isEmpty();
  }

  @Test
  void promisesAGenerationWhileACloneGoesOn() {
    RecoveryGeneration second = RecoveryGeneration.FIRST.next(5);
    SteppedLoop loop = cloning().isAskedToPromise(second).pass(4 * HEARTBEAT);
    assertThat(loop.diary()).containsExactly("looks", "says 3 Down", "saves epoch 0");
    assertThat(loop.reportedGeneration()).isEqualTo(RecoveryGeneration.FIRST);

    assertThat(loop.saved().pass(HEARTBEAT).diary())
        .containsExactly("looks", "says 0 Down", "looks", "says 0 Down");
    assertThat(loop.reportedGeneration()).isEqualTo(second);
  }

  @Test
  void anEffectThatEndsDuringAPromiseWaitsForTheDiskToo() {
    SteppedLoop loop = cloning().isAskedToPromise(RecoveryGeneration.FIRST.next(5)).pass(HEARTBEAT);
    assertThat(loop.diary()).endsWith("saves epoch 0");
    assertThat(loop.finished(true).diary()).isEmpty();
    assertThat(loop.saved().diary()).startsWith("looks", "says 0 Down");
  }

  private static SteppedLoop cloning() {
    Goal rebuild = new Goal.Rebuild(50, "b:5432", 9, true);
    SteppedLoop loop =
        started(rebuild, new ObservedServer.Down(false)).receivesOrder(3, 50, rebuild);
    loop.saved().saved(); // the order, and then the forgotten grants
    assertThat(loop.diary()).endsWith("does Clone");
    return loop;
  }

  // --- when ---

  @Test
  void looksOftenAfterItDidSomethingAndSaysOnlyWhatIsNew() {
    SteppedLoop loop = streaming().receivesOrder(3, 50, beStandby("1:100"));
    loop.saved().diary();
    assertThat(loop.pass(40).diary()).containsExactly("looks", "looks", "looks", "looks");
    assertThat(loop.finds(ALONE).pass(10).diary()).startsWith("looks", "says 3 detached");
  }

  @Test
  void looksLessOftenAtANewPrimaryOnlyWhenItTakesWrites() {
    Goal.BePrimary bePrimary = bePrimary(PrimaryEpoch.Origin.PROMOTED, 2);
    PrimaryBuilder primary = aPrimary().at("2:110").lineage("1:100 2").loaded(RULE, 100);
    SteppedLoop loop = promoting().finds(primary.build()).finished(true);
    assertThat(loop.diary()).endsWith("does WriteMarker");
    loop.finished(true).diary();
    assertThat(loop.pass(10).diary()).as("the marker waits").startsWith("looks");

    loop.finds(primary.marker(2).build()).finished(true).receivesOrder(2, 32, bePrimary).saved();
    assertThat(looksIn100Millis(loop)).isEqualTo(2);

    loop.receivesOrder(2, 33, new Goal.PrepareSwitchover(bePrimary, 0, false)).saved();
    assertThat(looksIn100Millis(loop)).as("a switchover waits").isEqualTo(10);
  }

  @Test
  void looksLessOftenAtAStandbyOnlyJustAfterItFoundItsNewPrimary() {
    SteppedLoop loop = started(DETACHED, ALONE).receivesOrder(2, 31, beStandby("1:100")).saved();
    assertThat(loop.diary()).endsWith("does Attach");
    loop.finds(STREAMS).finished(true).receivesOrder(2, 32, beStandby("1:100")).saved();
    assertThat(looksIn100Millis(loop)).isEqualTo(2);

    loop.pass(1000).receivesOrder(2, 33, beStandby("1:100")).saved();
    assertThat(looksIn100Millis(loop)).as("a switchover may wait").isEqualTo(10);
  }

  private static long looksIn100Millis(SteppedLoop loop) {
    loop.diary();
    return loop.pass(100).diary().stream().filter("looks"::equals).count();
  }

  @Test
  void reportsWithEveryHeartbeatAndLooksNoMoreOftenAtRest() {
    SteppedLoop loop = started(DETACHED, ALONE);

    assertThat(loop.pass(2 * HEARTBEAT).diary())
        .containsExactly("looks", "says 2 detached", "looks", "says 2 detached");
  }

  /** The managers count a possible loss from the time of a report. */
  @Test
  void aStallDuringAnObservationDoesNotMakeItsFactsYounger() {
    SteppedLoop loop = streaming().looksSlowly().pass(HEARTBEAT).pass(5000).looked();

    assertThat(loop.reportAgeMillis()).isEqualTo(5000);
  }

  /** The old primary of a switchover may take seconds to stop. */
  @Test
  void aStandbyIsNotIdleSoonAfterAnOrder() {
    SteppedLoop loop = streaming().receivesOrder(3, 50, beStandby("1:100")).saved().pass(5000);
    loop.diary();

    assertThat(loop.pass(4 * HEARTBEAT).diary()).filteredOn("looks"::equals).hasSize(4);
  }

  @Test
  void looksHalfAsOftenAtAStandbyUntilItChanges() {
    SteppedLoop loop = streaming();
    assertThat(loop.pass(HEARTBEAT).diary()).containsExactly("looks", "says 2 Standby");
    assertThat(loop.pass(2 * HEARTBEAT - 1).diary()).isEmpty();

    loop.finds(aStandby().at("1:200").streamingFrom("b:5432", "a_7").build());
    assertThat(loop.pass(1 + HEARTBEAT).diary())
        .containsExactly("looks", "says 2 Standby", "looks", "says 2 Standby");
  }

  /** The seventh pause lasts 1.3 s. Managers take an agent that is silent for so long for dead. */
  @Test
  void goesOnReportingWhileAnEffectThatFailsIsHeldBack() {
    SteppedLoop loop = streaming().receivesOrder(3, 50, DETACHED).saved();
    for (int failures = 1; failures < 7; failures++) {
      loop.finished(false).pass(20L << (failures - 1));
      assertThat(loop.diary()).endsWith("does Detach");
    }
    assertThat(loop.finished(false).pass(1200).diary())
        .contains("says 3 Standby")
        .doesNotContain("does Detach");
    assertThat(loop.pass(100).diary()).endsWith("does Detach");
  }

  @Test
  void goesOnReportingWhileACloneThatFailedIsHeldBack() {
    Goal rebuild = new Goal.Rebuild(50, "b:5432", 9, true);
    SteppedLoop loop =
        started(rebuild, new ObservedServer.Down(false)).receivesOrder(3, 50, rebuild);
    loop.saved().saved().finished(false); // the order, the forgotten grants, and the attempt
    assertThat(loop.diary()).endsWith("does Clone");
    assertThat(loop.pass(990).diary()).contains("says 3 Down").doesNotContain("does Clone");
    assertThat(loop.pass(HEARTBEAT).diary()).endsWith("does Clone");
  }

  @Test
  void anOrderIsAReasonToTryAgainAtOnce() {
    SteppedLoop loop = streaming().receivesOrder(3, 50, DETACHED).saved().finished(false);
    loop.diary();
    assertThat(loop.receivesOrder(3, 51, DETACHED).saved().diary()).endsWith("does Detach");
  }

  /**
   * An effect can succeed without showing its result at once. Looking again without a pause would
   * find nothing.
   */
  @Test
  void waitsBeforeItDoesTheSameAgain() {
    SteppedLoop loop = streaming().receivesOrder(3, 50, DETACHED).saved().finished(true);
    assertThat(loop.diary()).endsWith("looks", "does Detach");
    assertThat(loop.finished(true).diary()).isEmpty();
    assertThat(loop.pass(10).diary()).containsExactly("looks", "does Detach");
  }
}
