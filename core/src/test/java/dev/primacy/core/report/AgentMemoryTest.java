package dev.primacy.core.report;

import static dev.primacy.core.node.SteppedAgent.remembering;
import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.core.order.Goal;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;

final class AgentMemoryTest {

  private static final long REBUILD_ORDER = 50;
  private static final long GRANT = 60;

  private final AgentMemory memory = remembering(new Goal.Detached()).build();
  private final OptionalLong present = OptionalLong.of(memory.token());

  /**
   * A failover interrupts a clone, and the node gets a grant: the data still have the token from
   * before the clone.
   */
  @Test
  void dataWhoseNextTokenWasNeverWrittenStillBelongToTheNode() {
    AgentMemory granted =
        memory.withVoidedGrants(9, present, REBUILD_ORDER).withNextToken(present, GRANT);
    assertThat(granted.owns(memory.token())).isTrue();
    assertThat(granted.owns(GRANT)).isTrue();
    assertThat(granted.owns(REBUILD_ORDER)).isFalse();
  }

  @Test
  void dataOfAnotherNodeAreNotAdopted() {
    long foreign = 77;
    AgentMemory granted = memory.withNextToken(OptionalLong.of(foreign), GRANT);
    assertThat(granted.owns(foreign)).isFalse();
    assertThat(granted.owns(memory.token())).isTrue();
  }
}
