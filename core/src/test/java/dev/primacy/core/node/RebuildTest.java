package dev.primacy.core.node;

import static dev.primacy.core.given.PrimaryBuilder.aPrimary;
import static dev.primacy.core.given.StandbyBuilder.aStandby;
import static dev.primacy.core.node.SteppedAgent.agent;
import static dev.primacy.core.node.SteppedAgent.facts;
import static dev.primacy.core.node.SteppedAgent.remembering;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import dev.primacy.core.given.FactsBuilder;
import dev.primacy.core.order.Goal;
import dev.primacy.core.report.LocalFacts;
import dev.primacy.core.report.ObservedServer;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** Tests an agent whose data is to be rebuilt, by order 50. */
final class RebuildTest {

  private static final Goal REBUILD = new Goal.Rebuild(50, "b:5432", 9, false);
  private static final LocalFacts DETACHED = facts(aStandby().build()).build();
  private static final LocalFacts DOWN = facts(new ObservedServer.Down(false)).build();
  private static final LocalFacts MADE =
      FactsBuilder.facts(new ObservedServer.Down(false)).token(50).build();

  @Test
  void forgetsBeforeItReplaces() {
    SteppedAgent agent = agent(remembering(REBUILD)).orderedAgain(DETACHED);
    assertThat(agent.step(DETACHED)).isEqualTo("remembers Rebuild, token 50, forgets up to 9");
    assertThat(agent.memory().isEvidenceFor(9)).isFalse();
    assertThat(agent.step(DETACHED)).isEqualTo("rewinds to b:5432");
  }

  @Test
  void whatIsMadeIsItsOwn() {
    SteppedAgent agent = forgetful(DOWN);
    assertThat(agent.step(MADE)).isEqualTo("remembers Rebuild, rebuilt by 50");
    assertThat(agent.step(MADE)).isEqualTo("starts it detached");
  }

  /** ADR 0009: before CONFIRM the old data may be the only second copy of acknowledged commits. */
  @Test
  void whereOnlyACloneWillDoTheOldDataStayWhole() {
    Goal cloneOnly = new Goal.Rebuild(50, "b:5432", 9, true);
    SteppedAgent agent = agent(remembering(cloneOnly)).orderedAgain(DOWN);
    assertThat(agent.step(DOWN)).isEqualTo("remembers Rebuild, token 50, forgets up to 9");
    assertThat(agent.step(DOWN)).isEqualTo("clones b:5432");
  }

  @ParameterizedTest(name = "{0}")
  @MethodSource
  void replaces(String why, ObservedServer server, String first, String second) {
    LocalFacts found = facts(server).build();
    SteppedAgent agent = forgetful(found);
    assertThat(agent.stepAndPerform(found)).as(why).isEqualTo(first);
    assertThat(agent.step(found)).as(why + ", again").isEqualTo(second);
  }

  static Stream<Arguments> replaces() {
    String rewinds = "rewinds to b:5432";
    String clones = "clones b:5432";
    return Stream.of(
        arguments("a rewind moves less, and is tried once", DOWN.server(), rewinds, clones),
        arguments("the rewind ends it by itself", DETACHED.server(), rewinds, "stops it"),
        arguments(
            "it waits for the end of the WAL", aStandby().unsettled().build(), rewinds, "stops it"),
        arguments(
            "nothing is rewound that may still receive",
            aStandby().stillReceiving().build(),
            "stops it",
            "stops it"),
        arguments(
            "a primary does not become a standby", aPrimary().build(), "stops it", "stops it"),
        arguments("orphans end first", new ObservedServer.Down(true), "stops it", "stops it"),
        arguments(
            "what is wiped or half rewound is cloned", new ObservedServer.Absent(), clones, clones),
        arguments(
            "what nobody knows is not touched",
            new ObservedServer.Unusable("a picture"),
            "rests: UNUSABLE_DATA",
            "rests: UNUSABLE_DATA"));
  }

  @Test
  void repeatsARewindThatCanStillSucceed() {
    SteppedAgent agent = forgetful(DOWN);
    assertThat(agent.stepAndPerform(DOWN)).isEqualTo("rewinds to b:5432");
    assertThat(agent.step(DOWN.withRewindPending(true))).isEqualTo("rewinds to b:5432");
    LocalFacts interrupted = facts(new ObservedServer.Absent()).build().withRewindPending(true);
    assertThat(agent(remembering(new Goal.Detached())).step(interrupted))
        .isEqualTo("rests: NO_DATA");
    assertThat(forgetful(interrupted).step(interrupted)).isEqualTo("rewinds to b:5432");
  }

  @Test
  void triesARewindOnceForEachOrder() {
    SteppedAgent agent = forgetful(DOWN);
    assertThat(agent.stepAndPerform(DOWN)).isEqualTo("rewinds to b:5432");
    assertThat(agent.stepAndPerform(DOWN)).isEqualTo("clones b:5432");
    assertThat(agent.stepAndPerform(DOWN)).isEqualTo("clones b:5432");
    assertThat(agent.step(MADE)).isEqualTo("remembers Rebuild, rebuilt by 50");
    agent.orderedWithProof(2, 5, 60, new Goal.Rebuild(60, "b:5432", 9, false), MADE);
    assertThat(agent.step(MADE)).isEqualTo("remembers Rebuild");
    assertThat(agent.step(MADE)).isEqualTo("remembers Rebuild, token 60");
    assertThat(agent.step(MADE)).isEqualTo("rewinds to b:5432");
  }

  /** A rewind moves the data away, and another order may arrive meanwhile. */
  @Test
  void dataThatARewindLeftNowhereAreNotMissedWhileTheyAreMade() {
    LocalFacts absent = facts(new ObservedServer.Absent()).build();
    SteppedAgent agent = forgetful(absent);
    assertThat(agent.step(absent)).isEqualTo("clones b:5432");
    agent.ordered(3, 6, 70, new Goal.Detached());
    assertThat(agent.step(absent)).isEqualTo("remembers Detached");
    assertThat(agent.step(absent)).isEqualTo("rests: DATA_MISSED");
  }

  @Test
  void dataThatAreThereButVoidAreNotWaitedFor() {
    LocalFacts voided = facts(new ObservedServer.Absent()).token(SteppedAgent.TOKEN).build();
    assertThat(agent(remembering(new Goal.Detached())).step(voided)).isEqualTo("rests: NO_DATA");
  }

  @Test
  void aRebuildIsDoneOnce() {
    SteppedAgent agent = agent(remembering(REBUILD).rebuilt(50)).orderedAgain(DETACHED);
    assertThat(agent.step(DETACHED)).isEqualTo("rests: AS_ORDERED");
  }

  @Test
  void dataThatCannotStartAreClonedUnderTheSameOrder() {
    LocalFacts stuck = MADE.withServer(new ObservedServer.Unresponsive("starting"));
    SteppedAgent agent = agent(remembering(REBUILD).rebuilt(50).token(50)).orderedAgain(stuck);
    assertThat(agent.step(stuck)).as("a long replay").isEqualTo("rests: NO_ANSWER");

    agent.step(stuck.withRebuildFailed(true));
    assertThat(agent.memory().rebuilt()).isLessThan(50);
    assertThat(agent.step(stuck.withRebuildFailed(true))).isEqualTo("stops it");
    assertThat(agent.step(MADE.withRebuildFailed(true))).isEqualTo("clones b:5432");
    assertThat(agent.step(MADE)).isEqualTo("remembers Rebuild, rebuilt by 50");
  }

  @Test
  void aCopyThatIsLostAgainIsNoCopyInTheMaking() {
    SteppedAgent agent = agent(remembering(REBUILD).rebuilt(50).token(50));
    assertThat(agent.step(new ObservedServer.Absent())).isEqualTo("rests: DATA_MISSED");
  }

  /** An agent that is no longer evidence for its old data. */
  private static SteppedAgent forgetful(LocalFacts found) {
    SteppedAgent agent = agent(remembering(REBUILD)).orderedAgain(DETACHED);
    agent.step(DETACHED);
    return agent.orderedAgain(found);
  }
}
