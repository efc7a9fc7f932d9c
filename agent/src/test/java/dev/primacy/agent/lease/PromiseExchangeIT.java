package dev.primacy.agent.lease;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.agent.local.OrdinaryUser;
import dev.primacy.agent.local.TestCluster;
import dev.primacy.agent.local.TestServer;
import dev.primacy.agent.replication.copy.CopySource;
import dev.primacy.core.id.Epoch;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.id.RecoveryGeneration;
import dev.primacy.core.order.EpochPromise;
import dev.primacy.core.time.MonoTime;
import java.sql.Connection;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Tests the questions and answers of agents on a real primary. */
@ExtendWith(OrdinaryUser.class)
class PromiseExchangeIT {
  private static final MonoTime FIRST = new MonoTime(Long.MAX_VALUE - 1);
  private static final MonoTime SECOND = new MonoTime(Long.MAX_VALUE);

  private static EpochPromise promise(String node, long enrolment, long epoch) {
    return new EpochPromise(
        new NodeId(node), enrolment, RecoveryGeneration.FIRST, new Epoch(epoch));
  }

  @Test
  void anAnswerCountsOnlyForItsQuestionItsAgentAndItsEpoch() throws Exception {
    try (TestCluster cluster = new TestCluster()) {
      TestServer a = cluster.primary("a");
      CopySource source = new CopySource(a.config, a.config.listen());
      try (Connection one = source.connectAsClient();
          Connection whenFull = source.connectAsWalsender()) {
        PromiseExchange primary = new PromiseExchange(one);
        PromiseExchange standby = new PromiseExchange(whenFull);
        EpochPromise own = promise("b", 5, 2);
        primary.ask(FIRST);
        assertThat(primary.isConfirmed(own, FIRST)).isFalse();

        standby.answer(() -> own);
        assertThat(primary.isConfirmed(own, FIRST)).isTrue();
        assertThat(primary.isConfirmed(promise("c", 5, 2), FIRST)).isFalse();
        assertThat(primary.isConfirmed(promise("b", 6, 2), FIRST)).isFalse();
        assertThat(primary.isConfirmed(promise("b", 5, 1), FIRST)).isFalse();

        primary.ask(SECOND);
        assertThat(primary.isConfirmed(own, SECOND)).isFalse();
        standby.answer(() -> own);
        assertThat(primary.isConfirmed(own, SECOND)).isTrue();
      }
    }
  }
}
