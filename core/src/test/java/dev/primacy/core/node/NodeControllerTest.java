package dev.primacy.core.node;

import static dev.primacy.core.given.MemoryBuilder.aMemory;
import static dev.primacy.core.given.PrimaryBuilder.aPrimary;
import static dev.primacy.core.given.StandbyBuilder.aStandby;
import static dev.primacy.core.node.SteppedAgent.RULE;
import static dev.primacy.core.node.SteppedAgent.TOKEN;
import static dev.primacy.core.node.SteppedAgent.agent;
import static dev.primacy.core.node.SteppedAgent.bePrimary;
import static dev.primacy.core.node.SteppedAgent.beStandby;
import static dev.primacy.core.node.SteppedAgent.facts;
import static dev.primacy.core.node.SteppedAgent.remembering;
import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.core.durability.LoggedDurabilityRule;
import dev.primacy.core.durability.PrimaryEpoch;
import dev.primacy.core.effect.LocalEffect;
import dev.primacy.core.given.FactsBuilder;
import dev.primacy.core.given.PrimaryBuilder;
import dev.primacy.core.id.Epoch;
import dev.primacy.core.order.Goal;
import dev.primacy.core.order.OrderStamp;
import dev.primacy.core.report.LocalFacts;
import dev.primacy.core.report.ObservedServer;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class NodeControllerTest {

  private static final Goal DETACHED = new Goal.Detached();
  private static final Goal STOPPED = new Goal.Stopped();
  private static final LocalFacts STANDBY = facts(aStandby().build()).build();

  @ParameterizedTest(name = "{0}")
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          a newer entry                                        | 2, 5, 31 | remembers Stopped
          a newer term                                         | 2, 6, 1  | remembers Stopped
          a newer epoch                                        | 3, 1, 1  | remembers Stopped
          an older entry                                       | 2, 5, 29 | rests: AS_ORDERED
          an older term, however long its log                  | 2, 4, 99 | rests: AS_ORDERED
          an older epoch, whatever the term                    | 1, 9, 99 | rests: AS_ORDERED
          """)
  void obeysOnlyWhatIsNewer(String why, String stamp, String expected) {
    long[] parts = Arrays.stream(stamp.split(", ", -1)).mapToLong(Long::parseLong).toArray();
    SteppedAgent agent = agent(remembering(DETACHED));
    agent.ordered(parts[0], parts[1], parts[2], STOPPED);
    assertThat(agent.step(STANDBY)).as(why).isEqualTo(expected);
    assertThat(
            agent(remembering(DETACHED))
                .restarted()
                .ordered(parts[0], parts[1], parts[2], STOPPED)
                .step(STANDBY))
        .as("after a restart of the agent: " + why)
        .isEqualTo(expected);
  }

  @Test
  void anOlderOrderThatComesLateDoesNotReplaceANewerOne() {
    SteppedAgent agent =
        agent(remembering(DETACHED)).ordered(3, 6, 50, STOPPED).ordered(2, 5, 40, DETACHED);
    assertThat(agent.step(STANDBY)).isEqualTo("remembers Stopped");
    assertThat(agent.memory().accepted()).isEqualTo(new OrderStamp(new Epoch(3), 6, 50));
  }

  /**
   * A former leader knows only the agent's earlier incarnation, and the newer leader does not
   * repeat its order.
   */
  @Test
  void anOlderOrderThatComesLateTakesNoProofAway() {
    SteppedAgent agent =
        agent(remembering(DETACHED))
            .orderedWithProof(2, 6, 30, beStandby("1:100"), STANDBY)
            .orderedWithProof(
                2, 5, 31, beStandby("1:100"), facts(new ObservedServer.Down(false)).build());
    assertThat(agent.step(STANDBY)).isEqualTo("remembers BeStandby");
    assertThat(agent.step(STANDBY)).isEqualTo("attaches it to b:5432 as a_7");
  }

  /** The leader repeats an order only to an agent that has not accepted it, so never here. */
  @Test
  void theSameOrderThatComesOnceMoreFromEarlierTakesNoProofAway() {
    SteppedAgent agent =
        agent(remembering(DETACHED))
            .orderedWithProof(2, 6, 30, beStandby("1:100"), STANDBY)
            .orderedWithProof(
                2, 6, 30, beStandby("1:100"), facts(new ObservedServer.Down(false)).build());
    assertThat(agent.step(STANDBY)).isEqualTo("remembers BeStandby");
    assertThat(agent.step(STANDBY)).isEqualTo("attaches it to b:5432 as a_7");
  }

  @Test
  void repeatingAnOrderChangesNothing() {
    SteppedAgent agent = agent(remembering(DETACHED)).ordered(2, 5, 30, DETACHED);
    assertThat(agent.step(STANDBY)).isEqualTo("rests: AS_ORDERED");
  }

  @Test
  void promisesBeforeItActs() {
    SteppedAgent agent = agent(remembering(beStandby("1:100"))).ordered(3, 5, 31, DETACHED);
    LocalFacts attached = facts(aStandby().streamingFrom("b:5432", "a_7").build()).build();
    assertThat(agent.step(attached)).isEqualTo("remembers Detached");
    assertThat(agent.report(attached).promisedEpoch()).isEqualTo(new Epoch(3));
    assertThat(agent.step(attached)).isEqualTo("detaches it");
  }

  @Test
  void anUnenrolledAgentObeysOnlyEnrol() {
    SteppedAgent agent = agent(aMemory().unenrolled());
    assertThat(agent.orderedWithProof(9, 9, 99, STOPPED, unenrolledFacts()).step(unenrolledFacts()))
        .isEqualTo("rests: NOT_ENROLLED");
  }

  @Test
  void aNewAgentEnrolsOnlyWithALeaderProvenSinceItsStart() {
    SteppedAgent agent = agent(aMemory().unenrolled()).ordered(2, 5, 30, new Goal.Enrol(6));
    assertThat(agent.step(unenrolledFacts())).isEqualTo("rests: NOT_ENROLLED");
    agent.orderedWithProof(2, 5, 30, new Goal.Enrol(6), unenrolledFacts());
    assertThat(agent.step(unenrolledFacts()))
        .isEqualTo("remembers Enrol, forgets up to 6, attempts 2");
    assertThat(agent.memory().isEvidenceFor(6)).isFalse();
    assertThat(agent.memory().isEvidenceFor(7)).isTrue();
  }

  @Test
  void itObeysNothingFromBeforeItsEnrolment() {
    SteppedAgent agent = agent(aMemory().unenrolled());
    agent.orderedWithProof(2, 5, 30, new Goal.Enrol(6), unenrolledFacts()).step(unenrolledFacts());
    assertThat(agent.ordered(3, 9, 30, STOPPED).step(unenrolledFacts()))
        .isEqualTo("rests: AS_ORDERED");
    assertThat(agent.ordered(3, 9, 31, STOPPED).step(unenrolledFacts()))
        .isEqualTo("remembers Stopped");
  }

  @Test
  void aHostRestoredToItsEnrolmentEnrolsAgain() {
    SteppedAgent agent = agent(remembering(new Goal.Enrol(6)).enrolmentIndex(30));
    LocalFacts standby = facts(aStandby().build()).build();
    assertThat(agent.orderedWithProof(2, 5, 30, new Goal.Enrol(6), standby).step(standby))
        .isEqualTo("rests: AS_ORDERED");
    assertThat(agent.orderedWithProof(2, 5, 33, new Goal.Enrol(6), standby).step(standby))
        .startsWith("remembers Enrol");
    assertThat(agent.memory().enrolmentIndex()).isEqualTo(33);
  }

  @Test
  void aNodeEnrolledInAnEpochIsNotPromotedInIt() {
    SteppedAgent agent = agent(aMemory().unenrolled());
    agent.orderedWithProof(2, 5, 30, new Goal.Enrol(6), unenrolledFacts()).step(unenrolledFacts());
    agent.orderedWithProof(2, 5, 31, bePrimary(PrimaryEpoch.Origin.PROMOTED, 2), unenrolledFacts());
    assertThat(agent.step(unenrolledFacts())).isEqualTo("remembers BePrimary");
    // The node may have been promoted before its agent lost its memory. The same timeline would
    // then begin twice (I15).
    assertThat(agent.step(unenrolledFacts())).isEqualTo("stops it");
  }

  @Test
  void aMarkerThatWaitsIsReportedBetweenTwoLooksAtIt() {
    LocalFacts waiting =
        facts(aPrimary().at("2:110").lineage("1:100 2").loaded(RULE, 100).build()).build();
    SteppedAgent agent = agent(remembering(bePrimary(PrimaryEpoch.Origin.PROMOTED, 2)));
    assertThat(agent.stepAndPerform(waiting)).isEqualTo("writes the marker of 2");
    assertThat(agent.stepAndPerform(waiting)).isEqualTo("rests: MARKER_UNACKNOWLEDGED");
    assertThat(agent.stepAndPerform(waiting)).isEqualTo("writes the marker of 2");
  }

  @Test
  void aHostSetBackToItsFoundingDoesNotStartAPrimary() {
    Goal found = new Goal.Bootstrap(SteppedAgent.TOKEN);
    LocalFacts down = facts(new ObservedServer.Down(false)).build();
    SteppedAgent agent = agent(remembering(found));
    assertThat(agent.step(down)).isEqualTo("rests: LEADER_UNPROVEN");
    assertThat(agent.orderedAgain(down).step(down)).isEqualTo("bootstraps");
  }

  @Test
  void anUnenrolledNodeIsNoEvidence() {
    assertThat(aMemory().unenrolled().build().isEvidenceFor(1_000)).isFalse();
  }

  @ParameterizedTest(name = "{0}")
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          the data directory that it remembers       | 7    | rests: AS_ORDERED
          the brand that was being replaced          | 5    | rests: AS_ORDERED
          somebody exchanged the data directory      | 6    | remembers nothing any more
          somebody exchanged it for one without      | 0    | remembers nothing any more
          """)
  void stateFileAndDataBelongTogether(String why, long brand, String expected) {
    SteppedAgent agent = agent(remembering(DETACHED).previousToken(5));
    LocalFacts facts = FactsBuilder.facts(aStandby().build()).token(brand).build();
    String atFirst = agent.step(facts);
    assertThat(atFirst).as(why).isIn("rests: DATA_MISSED", expected);
    assertThat(agent.afterMillis(30_000).step(facts)).as(why).isEqualTo(expected);
  }

  @Test
  void dataThatAreMissingForAMomentAreNotDiscarded() {
    SteppedAgent agent = agent(remembering(DETACHED));
    LocalFacts missing = SteppedAgent.facts(new ObservedServer.Absent()).build();
    LocalFacts back = SteppedAgent.facts(aStandby().build()).build();
    for (int i = 0; i < 3; i++) {
      assertThat(agent.step(missing)).isEqualTo("rests: DATA_MISSED");
      assertThat(agent.report(missing).server()).isInstanceOf(ObservedServer.Unusable.class);
      assertThat(agent.afterMillis(29_999).step(missing)).isEqualTo("rests: DATA_MISSED");
      assertThat(agent.step(back)).isEqualTo("rests: AS_ORDERED");
    }
    assertThat(agent.step(missing)).isEqualTo("rests: DATA_MISSED");
    assertThat(agent.afterMillis(30_000).step(missing)).isEqualTo("rests: NO_DATA");
    assertThat(agent.report(missing).server())
        .as("to be made again")
        .isEqualTo(new ObservedServer.Absent());
    assertThat(agent.step(back)).as("it comes later still").isEqualTo("rests: AS_ORDERED");
  }

  @Test
  void nobodyWritesToOtherDataMeanwhile() {
    // This goal alone would stop no primary.
    SteppedAgent agent = agent(remembering(new Goal.PromiseOnly()));
    assertThat(agent.step(aPrimary().build())).isEqualTo("rests: AS_ORDERED");
    assertThat(agent.step(facts(aPrimary().build()).token(99).build())).isEqualTo("stops it");
  }

  @Test
  void aPrimaryWhoseTimelineBeginsBeforeTheChoiceIsStopped() {
    LocalFacts facts = facts(aPrimary().at("2:110").lineage("1:99 2").build()).build();
    assertThat(agent(remembering(bePrimary(PrimaryEpoch.Origin.PROMOTED, 2))).step(facts))
        .isEqualTo("stops it");
  }

  @Test
  void aChosenStandbyThatHasClosedIsStopped() {
    ObservedServer closed =
        new ObservedServer.Unresponsive("locked", Optional.of(new ObservedServer.Upstream("", "")));
    assertThat(agent(remembering(bePrimary(PrimaryEpoch.Origin.PROMOTED, 2))).step(closed))
        .isEqualTo("stops it");
  }

  /** Its history file would differ from the one that a later primary archives for this number. */
  @Test
  void refusesAStandbyThatWasPromotedByHandAfterTheChoice() {
    LocalFacts facts = facts(aStandby().at("2*:120").lineage("1:100 2*").build()).build();
    SteppedAgent agent =
        agent(remembering(bePrimary(PrimaryEpoch.Origin.PROMOTED, 3))).orderedAgain(facts);
    assertThat(agent.step(facts)).isEqualTo("rests: PROMOTION_FAILED");
  }

  @Test
  void aPromotionThatWasTriedInAnOlderEpochMayBeTriedInThisOne() {
    SteppedAgent agent =
        agent(remembering(bePrimary(PrimaryEpoch.Origin.PROMOTED, 2)).attempted(1))
            .orderedAgain(STANDBY);
    assertThat(agent.step(STANDBY)).isEqualTo("remembers BePrimary, attempts 2");
  }

  @ParameterizedTest(name = "{0}")
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          it holds what the choice recorded           | 1:100 | 1      | remembers BePrimary, attempts 2
          it holds more                               | 1:101 | 1      | remembers BePrimary, attempts 2
          it has lost something since                 | 1:99  | 1      | rests: BELOW_CHOICE
          it went another way before that position    | 3:120 | 1:99 3 | rests: PROMOTION_FAILED
          it has been promoted to that number already | 2:120 | 1:100 2 | rests: PROMOTION_FAILED
          """)
  void promotesOnlyWhatWasChosen(String why, String end, String history, String expected) {
    LocalFacts facts = facts(aStandby().at(end).lineage(history).build()).build();
    SteppedAgent agent =
        agent(remembering(bePrimary(PrimaryEpoch.Origin.PROMOTED, 2))).orderedAgain(facts);
    assertThat(agent.step(facts)).as(why).isEqualTo(expected);
  }

  @ParameterizedTest(name = "{0}")
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          nothing is loaded, nothing is marked           | nothing | false | loads rule 40
          an older rule is loaded                        | older   | false | loads rule 40
          somebody changed the setting by hand           | drift   | false | loads rule 40
          the rule is loaded: now the marker             | rule    | false | writes the marker of 2
          all is done                                    | rule    | true  | rests: AS_ORDERED
          a new rule, long after the marker              | older   | true  | loads rule 40
          """)
  void loadsTheRuleBeforeItWritesTheMarker(
      String why, String loaded, boolean marked, String expected) {
    PrimaryBuilder primary = aPrimary().at("2:110").lineage("1:100 2").marker(marked ? 2 : 1);
    switch (loaded) {
      case "nothing" -> {}
      case "older" ->
          primary.loaded(
              new LoggedDurabilityRule(39, RULE.rule(), RULE.stage(), RULE.floor()), 100);
      case "drift" -> primary.loaded(RULE, 100).standbyNames("");
      case "rule" -> primary.loaded(RULE, 100);
      default -> throw new IllegalArgumentException(loaded);
    }
    assertThat(agent(remembering(bePrimary(PrimaryEpoch.Origin.PROMOTED, 2))).step(primary.build()))
        .as(why)
        .isEqualTo(expected);
  }

  @ParameterizedTest(name = "{0}")
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          it ends before the fork                        | 1:99  | attaches it to b:5432 as a_7
          it ends at the fork                            | 1:100 | attaches it to b:5432 as a_7
          it has more: it would acknowledge falsely      | 1:101 | rests: DIVERGED
          what it has of the new timeline came from there| 2:500 | attaches it to b:5432 as a_7
          a timeline that the primary never went through | 3:50  | rests: DIVERGED
          """)
  void attachesOnlyWhatIsAPrefix(String why, String end, String expected) {
    LocalFacts facts = facts(aStandby().at(end).build()).build();
    SteppedAgent agent = agent(remembering(beStandby("1:100"))).orderedAgain(facts);
    assertThat(agent.step(facts)).as(why).isEqualTo(expected);
  }

  @Test
  void brandsTheDataBeforeItAttachesUnderANewGrant() {
    LocalFacts facts = FactsBuilder.facts(aStandby().build()).token(5).build();
    SteppedAgent agent =
        agent(remembering(beStandby("1:100")).token(5).previousToken(5)).orderedAgain(facts);
    assertThat(agent.step(facts)).isEqualTo("remembers BeStandby, token 7");
    assertThat(agent.step(facts)).isEqualTo("attaches it to b:5432 as a_7");
  }

  @Test
  void attachesPromotesAndRebuildsOnlyForALeaderThatHasProvenItself() {
    assertThat(agent(remembering(beStandby("1:100"))).step(STANDBY))
        .isEqualTo("rests: LEADER_UNPROVEN");
    assertThat(agent(remembering(bePrimary(PrimaryEpoch.Origin.PROMOTED, 2))).step(STANDBY))
        .isEqualTo("rests: LEADER_UNPROVEN");
    assertThat(agent(remembering(new Goal.Rebuild(50, "b:5432", 9, false))).step(STANDBY))
        .isEqualTo("rests: LEADER_UNPROVEN");
  }

  @Test
  void aProofFromAnEarlierStartOfTheServerIsNone() {
    SteppedAgent agent = agent(remembering(beStandby("1:100"))).orderedAgain(STANDBY);
    assertThat(agent.step(facts(aStandby().build()).incarnation(2).build()))
        .isEqualTo("rests: LEADER_UNPROVEN");
  }

  @Test
  void aServerThatSomebodyElseAttachedIsDetachedFirst() {
    SteppedAgent agent = agent(remembering(beStandby("1:100"))).orderedAgain(STANDBY);
    assertThat(agent.step(facts(new ObservedServer.Down(false)).build()))
        .isEqualTo("starts it detached");
    LocalFacts startedByHand =
        facts(aStandby().streamingFrom("b:5432", "a_7").build()).incarnation(2).build();
    assertThat(agent.step(startedByHand)).isEqualTo("detaches it");
  }

  @Test
  void whatItAttachedItselfItLeavesAlone() {
    SteppedAgent agent = agent(remembering(beStandby("1:100"))).orderedAgain(STANDBY);
    assertThat(agent.stepAndPerform(STANDBY)).isEqualTo("attaches it to b:5432 as a_7");
    assertThat(agent.step(aStandby().streamingFrom("b:5432", "a_7").build()))
        .isEqualTo("rests: AS_ORDERED");
  }

  @Test
  void aRestartOfTheAgentAdoptsWhatRuns() {
    SteppedAgent agent = agent(remembering(beStandby("1:100"))).restarted();
    assertThat(agent.step(aStandby().streamingFrom("b:5432", "a_7").build()))
        .isEqualTo("rests: AS_ORDERED");
  }

  @Test
  void orphansAreEndedBeforeAnythingStarts() {
    for (Goal goal :
        List.of(
            DETACHED,
            STOPPED,
            beStandby("1:100"),
            bePrimary(PrimaryEpoch.Origin.PROMOTED, 2),
            new Goal.Bootstrap(TOKEN))) {
      assertThat(agent(remembering(goal)).step(new ObservedServer.Down(true)))
          .as(goal.toString())
          .isEqualTo("stops it");
    }
  }

  @Test
  void aDirectoryThatHoldsSomethingElseIsNotTouchedByFounding() {
    SteppedAgent agent = agent(aMemory().accepted(2, 5, 30).goal(new Goal.Bootstrap(TOKEN)));
    assertThat(agent.step(FactsBuilder.facts(aStandby().build()).build()))
        .isEqualTo("rests: FOREIGN_DATA");
    assertThat(agent.step(new ObservedServer.Unusable("half of one"))).isNotEqualTo("bootstraps");
    assertThat(agent.step(new ObservedServer.Unusable("half of one")))
        .isEqualTo("rests: UNUSABLE_DATA");
  }

  /** Without it, the standby would keep the history file of a twin, and count as diverged. */
  @Test
  void anAttachNamesThePrimarysHistory() {
    Goal.BeStandby goal = beStandby("1:100");
    LocalFacts standby = facts(aStandby().build()).build();
    assertThat(agent(remembering(goal)).orderedAgain(standby).next(standby))
        .isEqualTo(
            new NodeControllerResult.Do(
                new LocalEffect.Attach(
                    new ObservedServer.Upstream("b:5432", "a_7"),
                    TOKEN,
                    goal.followLimit().lineage())));
  }

  private static LocalFacts unenrolledFacts() {
    return FactsBuilder.facts(aStandby().build()).build();
  }

  /** No node is promoted twice to the same timeline (I15). */
  @Nested
  final class PromotionOnce {
    private static final Goal BE_PRIMARY = bePrimary(PrimaryEpoch.Origin.PROMOTED, 2);

    private final SteppedAgent agent = agent(remembering(new Goal.Detached()));

    @Test
    void aPromotionThatFailedIsNotTriedAgain() {
      choose(agent.orderedAgain(STANDBY));
      assertThat(agent.stepAndPerform(STANDBY)).isEqualTo("promotes it to timeline 2 with rule 40");
      assertThat(agent.step(STANDBY)).as("it did not work").isEqualTo("stops it");
      assertThat(agent.step(new ObservedServer.Down(false)))
          .isEqualTo("rests: NOT_PRIMARY_ANY_MORE");
    }

    @Test
    void aPromotionIsNotTriedAgainAfterACrashInTheMiddle() {
      choose(agent.orderedAgain(STANDBY));
      assertThat(agent.restarted().step(STANDBY)).isEqualTo("stops it");
    }

    /** Its host may have been promoted already, and then set back to an image. */
    @Test
    void anAgentThatBeganAfterTheChoiceDoesNotPromote() {
      choose(agent);
      assertThat(agent.step(STANDBY)).isEqualTo("stops it");
    }

    private static void choose(SteppedAgent agent) {
      assertThat(agent.orderedWithProof(2, 5, 31, BE_PRIMARY, STANDBY).step(STANDBY))
          .startsWith("remembers BePrimary");
      assertThat(agent.step(STANDBY)).isEqualTo("remembers BePrimary, attempts 2");
    }
  }
}
