package dev.primacy.agent.local;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.core.effect.LocalEffect;
import dev.primacy.core.wal.Lsn;
import dev.primacy.os.linux.Libc;
import java.io.IOException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** What keeps the write gap of a switchover short when the database is busy. */
@ExtendWith(OrdinaryUser.class)
class SwitchoverSpeedIT {

  private static final String CHECKPOINTER =
      "select pid from pg_stat_activity where backend_type = 'checkpointer'";
  private static final String LONG_CHECKPOINTS =
      """
      select count(*) from pg_stat_activity
      where query = 'checkpoint' and state = 'active' and now() - query_start > interval '1 s'
      """;

  @Test
  void aStandbyWakesItsAgentWhenItHasTheLastWalOfAStoppedPrimary() throws Exception {
    try (TestCluster cluster = new TestCluster()) {
      TestServer a = cluster.primary("a");
      TestServer b = cluster.standby("b", a, cluster.number());
      Lsn before = b.standby().end().lsn();
      int wakeUps = b.ends.get();

      a.stopCleanly();

      TestCluster.await().until(() -> b.ends.get() > wakeUps);
      assertThat(b.standby().end().lsn().isAfter(before)).isTrue();
    }
  }

  @Test
  void aLongCheckpointIsRepeatedAndItsEndWakesTheAgent() throws Exception {
    try (TestCluster cluster = new TestCluster()) {
      TestServer a = cluster.primary("a");
      assertThat(a.isPrimary()).isTrue();
      long before = checkpoints(a);
      int wakeUps = a.ends.get();
      int checkpointer = Integer.parseInt(a.sql(CHECKPOINTER));

      Libc.kill(checkpointer, Libc.SIGSTOP);
      a.does(new LocalEffect.Checkpoint(7, false));
      TestCluster.await().until(() -> a.sql(LONG_CHECKPOINTS).equals("1"));
      Libc.kill(checkpointer, Libc.SIGCONT);

      TestCluster.await().until(() -> a.ends.get() > wakeUps);
      assertThat(a.primary().checkpointed()).isEqualTo(7);
      assertThat(checkpoints(a) - before).isGreaterThanOrEqualTo(2);
    }
  }

  private static long checkpoints(TestServer server) throws IOException {
    return server.log().lines().filter(line -> line.contains("checkpoint starting:")).count();
  }
}
