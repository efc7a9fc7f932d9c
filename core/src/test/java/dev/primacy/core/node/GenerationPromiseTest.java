package dev.primacy.core.node;

import static dev.primacy.core.given.MemoryBuilder.aMemory;
import static dev.primacy.core.given.StandbyBuilder.aStandby;
import static dev.primacy.core.node.SteppedAgent.agent;
import static dev.primacy.core.node.SteppedAgent.beStandby;
import static dev.primacy.core.node.SteppedAgent.facts;
import static dev.primacy.core.node.SteppedAgent.remembering;
import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.core.effect.LocalEffect;
import dev.primacy.core.id.Epoch;
import dev.primacy.core.id.RecoveryGeneration;
import dev.primacy.core.order.Goal;
import dev.primacy.core.order.Order;
import dev.primacy.core.order.OrderStamp;
import dev.primacy.core.order.RecordCopy;
import dev.primacy.core.report.LocalFacts;
import dev.primacy.core.report.ObservedServer;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/**
 * Tests an agent whose old managers were replaced by a new group that has lost the cluster's
 * record.
 */
final class GenerationPromiseTest {

  private static final RecoveryGeneration SECOND = RecoveryGeneration.FIRST.next(5);
  private static final LocalFacts ATTACHED =
      facts(aStandby().streamingFrom("b:5432", "a_7").build()).build();

  private static Order later(long epoch, long index, Goal goal) {
    return new Order(new OrderStamp(SECOND, new Epoch(epoch), 1, index), goal, Optional.empty());
  }

  @Test
  void goesOnAsBeforeAndObeysNobodyOlder() {
    SteppedAgent agent =
        agent(remembering(beStandby("1:100"))).ordered(Order.forGenerationPromise(SECOND));
    assertThat(agent.step(ATTACHED)).isEqualTo("remembers BeStandby");
    assertThat(agent.memory().accepted()).isEqualTo(new OrderStamp(SECOND, Epoch.NONE, 0, 30));
    assertThat(agent.step(ATTACHED)).isEqualTo("rests: AS_ORDERED");
    assertThat(agent.ordered(9, 9, 99, new Goal.Detached()).step(ATTACHED))
        .as("managers that come back")
        .isEqualTo("rests: AS_ORDERED");
    assertThat(agent.restarted().ordered(9, 9, 99, new Goal.Detached()).step(ATTACHED))
        .as("after a restart of the agent")
        .isEqualTo("rests: AS_ORDERED");
  }

  /** The Raft terms of a new group begin at 1 again, and its record may be of an older epoch. */
  @Test
  void obeysTheNewManagersWhateverTheirEpoch() {
    SteppedAgent agent =
        agent(remembering(beStandby("1:100"))).ordered(Order.forGenerationPromise(SECOND));
    agent.step(ATTACHED);
    agent.ordered(later(1, SECOND.toGlobalIndex(3), new Goal.Detached()));
    assertThat(agent.step(ATTACHED)).isEqualTo("remembers Detached");
  }

  @Test
  void aPromiseIsGivenOnce() {
    SteppedAgent agent =
        agent(remembering(beStandby("1:100"))).ordered(Order.forGenerationPromise(SECOND));
    agent.step(ATTACHED);
    assertThat(agent.ordered(Order.forGenerationPromise(SECOND)).step(ATTACHED))
        .isEqualTo("rests: AS_ORDERED");
    assertThat(
            agent
                .ordered(Order.forGenerationPromise(RecoveryGeneration.FIRST.next(4)))
                .step(ATTACHED))
        .isEqualTo("rests: AS_ORDERED");
    assertThat(agent.ordered(Order.forGenerationPromise(SECOND.next(0))).step(ATTACHED))
        .isEqualTo("remembers BeStandby");
  }

  /** Otherwise a recovery would cancel a clone that has been running for many hours. */
  @Test
  void interruptsNothing() {
    SteppedAgent agent = agent(remembering(new Goal.Rebuild(31, "b", 7, true)));
    LocalEffect copy = new LocalEffect.Clone("b", 31);
    assertThat(agent.ordered(Order.forGenerationPromise(SECOND)).outdates(copy)).isFalse();
    assertThat(agent.ordered(later(3, SECOND.toGlobalIndex(3), new Goal.Detached())).outdates(copy))
        .isTrue();
  }

  @Test
  void anUnenrolledAgentPromisesNothing() {
    LocalFacts absent = facts(new ObservedServer.Absent()).build();
    assertThat(
            agent(aMemory().unenrolled()).ordered(Order.forGenerationPromise(SECOND)).step(absent))
        .isEqualTo("rests: NOT_ENROLLED");
  }

  @Test
  void keepsTheRecordThatAnOrderFollowsFrom() {
    SteppedAgent agent = agent(remembering(beStandby("1:100")));
    RecordCopy record = new RecordCopy("what the managers know");
    agent
        .ordered(later(2, SECOND.toGlobalIndex(3), new Goal.Detached()).withRecordCopy(record))
        .step(ATTACHED);
    assertThat(agent.memory().record()).isEqualTo(record);
    agent.ordered(Order.forGenerationPromise(SECOND.next(0))).step(ATTACHED);
    assertThat(agent.memory().record()).as("a promise brings none").isEqualTo(record);
  }
}
