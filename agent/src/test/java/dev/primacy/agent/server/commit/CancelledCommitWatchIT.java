package dev.primacy.agent.server.commit;

import static dev.primacy.agent.local.TestCluster.await;
import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.agent.local.OrdinaryUser;
import dev.primacy.agent.local.TestCluster;
import dev.primacy.agent.local.TestServer;
import dev.primacy.api.v1.LostCommits;
import dev.primacy.core.durability.DurabilityRule;
import dev.primacy.core.effect.LocalEffect;
import dev.primacy.core.wal.Lsn;
import dev.primacy.core.wal.Timeline;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

@ExtendWith(OrdinaryUser.class)
class CancelledCommitWatchIT {

  @Test
  void aRewindReportsTheCancelledCommitsThatItDiscardsAndNoOthers() throws Exception {
    try (TestCluster cluster = new TestCluster()) {
      TestServer a = cluster.primary("a");
      a.execute("create table public.t (i int)");
      TestServer b = cluster.standby("b", a, 101);
      await().until(() -> a.isPrimary() && CancelledCommits.load(a.config).isPresent());
      // The agent does not observe its server under this rule, so it holds no commit.
      DurabilityRule unmet = DurabilityRule.anyOf(1, List.of(b.grant(102)));
      a.does(new LocalEffect.LoadRule(cluster.number(), unmet));
      cancelCommit(a, 1);
      await()
          .until(() ->
              a.isPrimary()
                  && CancelledCommits.load(a.config)
                      .filter(known -> known.countAfter(Lsn.ZERO) == 1 && !known.lacksBound())
                      .isPresent());
      a.execute("insert into public.t values (2)");
      await().until(() -> b.sql("select count(*) from public.t").equals("2"));

      b.does(new LocalEffect.Detach());
      await().until(() -> b.standby().settled());
      a.restartAgent();
      cancelCommit(a, 3);
      cancelCommit(a, 4);
      WaitingCommit unanswered = WaitingCommit.begin(a, 5);
      a.kill();
      assertThat(unanswered.outcome()).isEqualTo(WaitingCommit.Outcome.ERROR);
      b.does(
          new LocalEffect.Promote(
              new Timeline(2, 4711), cluster.number(), DurabilityRule.NONE_REQUIRED));
      a.does(new LocalEffect.Rewind(b.address(), 41));
      a.restartAgent();

      List<LostCommits> lost =
          await().until(() -> a.details().getLostCommitsList(), all -> !all.isEmpty());
      assertThat(lost).extracting(LostCommits::getOrder).containsExactly(41L);
      assertThat(lost.getFirst().getCount()).isEqualTo(2);
      assertThat(Path.of(lost.getFirst().getWalDirectory(), "README")).exists();
    }
  }

  private static void cancelCommit(TestServer primary, int row) throws Exception {
    WaitingCommit commit = WaitingCommit.begin(primary, row);
    commit.cancel();
    assertThat(commit.outcome()).isEqualTo(WaitingCommit.Outcome.UNCONFIRMED_SUCCESS);
  }
}
