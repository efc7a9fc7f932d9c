package dev.primacy.core.node;

import static dev.primacy.core.given.StandbyBuilder.aStandby;
import static dev.primacy.core.node.SteppedAgent.agent;
import static dev.primacy.core.node.SteppedAgent.facts;
import static dev.primacy.core.node.SteppedAgent.lead;
import static dev.primacy.core.node.SteppedAgent.remembering;
import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.core.cluster.Reign;
import org.junit.jupiter.api.Test;

/** No node is promoted twice to the same timeline (I15). */
final class PromotionOnceTest {
  private static final LocalFacts STANDBY = facts(aStandby().build()).build();
  private static final Goal LEAD = lead(Reign.Origin.PROMOTED, 2);

  private final SteppedAgent agent = agent(remembering(new Goal.Detached()));

  @Test
  void aPromotionThatFailedIsNotTriedAgain() {
    choose(agent.orderedAgain(STANDBY));
    assertThat(agent.stepAndPerform(STANDBY)).isEqualTo("promotes it to timeline 2 with rule 40");
    assertThat(agent.step(STANDBY)).as("it did not work").isEqualTo("stops it");
    assertThat(agent.step(new ObservedServer.Down(false))).isEqualTo("rests: NOT_PRIMARY_ANY_MORE");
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
    assertThat(agent.orderedWithProof(2, 5, 31, LEAD, STANDBY).step(STANDBY))
        .startsWith("remembers BePrimary");
    assertThat(agent.step(STANDBY)).isEqualTo("remembers BePrimary, attempts 2");
  }
}
