package dev.primacy.agent.rebuild;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.agent.local.OrdinaryUser;
import dev.primacy.agent.local.TestCluster;
import dev.primacy.agent.local.TestServer;
import dev.primacy.core.durability.DurabilityRule;
import dev.primacy.core.effect.LocalEffect.Attach;
import dev.primacy.core.effect.LocalEffect.Detach;
import dev.primacy.core.effect.LocalEffect.Promote;
import dev.primacy.core.effect.LocalEffect.Rewind;
import dev.primacy.core.effect.LocalEffect.StartDetached;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.wal.Lineage;
import dev.primacy.core.wal.Timeline;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Tests the rewind of a standby from which another one streams, as in a standby cluster. */
@ExtendWith(OrdinaryUser.class)
class CascadingRewindIT {

  /** A fast shutdown waits until each follower confirms exactly the position that was sent. */
  @Test
  void aFollowerWithMoreWalDoesNotHoldUpTheStop() throws Exception {
    try (TestCluster cluster = new TestCluster()) {
      TestServer follower = cluster.primary("a");
      TestServer source = cluster.standby("b", follower, 11);
      TestServer diverged = cluster.standby("c", follower, 12);
      source.does(new Detach());
      TestCluster.await().until(() -> source.standby().settled());
      follower.execute("create table public.lost ()");
      TestCluster.await()
          .until(() -> diverged.sql("select to_regclass('public.lost') is null").equals("f"));
      diverged.does(new Detach());
      TestCluster.await().until(() -> diverged.standby().settled());
      source.does(new Promote(new Timeline(2, 4711), 13, DurabilityRule.NONE_REQUIRED));
      follower.stopCleanly();
      follower.does(new StartDetached());
      TestCluster.await().until(() -> follower.standby().settled());
      follower.does(
          new Attach(new ObservedServer.Upstream(diverged.address(), "a"), 14, Lineage.FIRST));
      String ahead = "select count(*) from pg_stat_replication where flush_lsn > sent_lsn";
      TestCluster.await().until(() -> diverged.sql(ahead).equals("1"));

      CompletableFuture<Boolean> rewound =
          CompletableFuture.supplyAsync(
              () -> diverged.local.perform(new Rewind(source.address(), 41)));

      assertThat(rewound).succeedsWithin(TestServer.WAIT_TIMEOUT.multipliedBy(2)).isEqualTo(true);
    }
  }
}
