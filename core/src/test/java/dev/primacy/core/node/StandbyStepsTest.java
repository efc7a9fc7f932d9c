package dev.primacy.core.node;

import static dev.primacy.core.given.StandbyBuilder.aStandby;
import static dev.primacy.core.node.SteppedAgent.TOKEN;
import static dev.primacy.core.node.SteppedAgent.agent;
import static dev.primacy.core.node.SteppedAgent.facts;
import static dev.primacy.core.node.SteppedAgent.remembering;
import static dev.primacy.core.node.SteppedAgent.stand;
import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

final class StandbyStepsTest {

  /** Without it, the standby would keep the history file of a twin, and count as diverged. */
  @Test
  void anAttachNamesThePrimarysHistory() {
    Goal.BeStandby goal = stand("1:100");
    LocalFacts standby = facts(aStandby().build()).build();
    assertThat(agent(remembering(goal)).orderedAgain(standby).next(standby))
        .isEqualTo(
            new NodeControllerResult.Do(
                new LocalEffect.Attach(
                    new ObservedServer.Upstream("b:5432", "a_7"),
                    TOKEN,
                    goal.followLimit().lineage())));
  }
}
