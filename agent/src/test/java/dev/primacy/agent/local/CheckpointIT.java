package dev.primacy.agent.local;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.agent.server.settings.DurabilityRuleLoader;
import dev.primacy.core.durability.DurabilityRule;
import dev.primacy.core.durability.PrimaryEpoch;
import dev.primacy.core.effect.LocalEffect;
import dev.primacy.core.id.Epoch;
import dev.primacy.core.order.Goal;
import dev.primacy.core.report.LocalFacts;
import dev.primacy.core.wal.Timeline;
import dev.primacy.os.linux.Libc;
import dev.primacy.postgres.datadir.LocalServerSettings;
import dev.primacy.postgres.session.BackgroundSession;
import dev.primacy.postgres.session.SuperuserSession;
import java.io.IOException;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** The checkpoints of a switchover, a rewind and a new durability rule. */
@ExtendWith(OrdinaryUser.class)
class CheckpointIT {
  private static final int CHANGED_PAGES = 1200;

  private TestCluster cluster;
  private TestServer a;
  private TestServer b;

  /** Leaves b as a new primary with many changed pages, and a as a diverged one. */
  @BeforeEach
  void promote() throws Exception {
    cluster = new TestCluster();
    a = cluster.primary("a");
    b = cluster.detached("b");
    b.execute("alter system set shared_buffers = '64MB'");
    b.does(new LocalEffect.Stop());
    b.does(new LocalEffect.StartDetached());
    TestCluster.attach(b, a, cluster.number());
    a.execute("create table public.t (filler char(1900))");
    TestCluster.await().until(() -> b.sql("select to_regclass('public.t')").equals("public.t"));
    b.does(new LocalEffect.Detach());
    TestCluster.await().until(() -> b.standby().settled());
    a.execute("insert into public.t values ('lost')");
    a.kill();
    b.does(
        new LocalEffect.Promote(
            new Timeline(2, 4711), cluster.number(), DurabilityRule.NONE_REQUIRED));
    b.execute(
        "insert into public.t select 'x' from generate_series(1, 4 * %d)".formatted(CHANGED_PAGES));
  }

  @AfterEach
  void end() throws IOException {
    cluster.close();
  }

  @Test
  void aLongCheckpointIsReportedUntilItStandsStill() throws Exception {
    b.execute("checkpoint");
    freezeProcessIn("CheckpointerMain");
    try {
      b.does(new LocalEffect.Checkpoint(7, false));
      TestCluster.await()
          .until(() -> b.facts().stop().checkpoint() == LocalFacts.CheckpointStage.WRITING);
      TestCluster.await()
          .until(() -> b.facts().stop().checkpoint() == LocalFacts.CheckpointStage.NONE);
      assertThat(b.primary().checkpointed()).isZero();
    } finally {
      b.signalAll(Libc.SIGCONT);
    }
    TestCluster.await().until(() -> b.primary().checkpointed() == 7);
  }

  @Test
  void aCancelledSwitchoverBeginsNoFurtherCheckpoint() throws Exception {
    var stay =
        new Goal.BePrimary(
            new Epoch(1),
            PrimaryEpoch.Origin.PROMOTED,
            b.primary().lineage().current(),
            b.primary().walEnd(),
            1,
            DurabilityRule.NONE_REQUIRED,
            1,
            false);
    b.local.setGoal(new Goal.PrepareSwitchover(stay, 7, false));

    assertThat(countRoundsOfSlowCheckpoint(7, () -> b.local.setGoal(stay))).isOne();
    assertThat(b.primary().checkpointed()).isZero();
  }

  @Test
  void onlyADegradedPrimaryRepeatsNoCheckpointBeyondItsBudget() throws Exception {
    LocalServerSettings c = b.config;
    LocalServerSettings.Times t = c.times();
    Duration budget = Duration.ofSeconds(2);
    var times =
        new LocalServerSettings.Times(
            t.observation(), t.effect(), t.immediate(), budget, t.bootstrap(), t.copy());
    b.restartAgent(
        TestServer.changed(c, c.binDir(), c.walDir(), c.alsoListen(), c.cluster(), times));

    assertThat(countRoundsOfSlowCheckpoint(7, () -> b.local.setDegraded(true))).isOne();
    assertThat(countRoundsOfSlowCheckpoint(8, () -> b.local.setDegraded(false))).isGreaterThan(1);
  }

  /** Holds the first round up until it counts as long, and waits for the end of its session. */
  private long countRoundsOfSlowCheckpoint(long number, Runnable duringFirstRound)
      throws Exception {
    String sessions = "select count(*) from pg_stat_activity where query = 'checkpoint'";
    b.execute("checkpoint");
    TestCluster.await().until(() -> b.isPrimary() && b.sql(sessions).equals("0"));
    int logged = b.log().length();
    freezeProcessIn("CheckpointerMain");
    try {
      TestCluster.await()
          .until(() ->
              b.local.perform(new LocalEffect.Checkpoint(number, false))
                  && b.sql(sessions).equals("1")
                  && b.facts().stop().checkpoint() == LocalFacts.CheckpointStage.WRITING);
      duringFirstRound.run();
    } finally {
      b.signalAll(Libc.SIGCONT);
    }
    TestCluster.await().until(() -> b.sql(sessions).equals("0"));
    return b.log().substring(logged).lines().filter(l -> l.contains("checkpoint starting")).count();
  }

  @Test
  void theFirstSynchronousRuleHurriesNoCheckpoint() throws Exception {
    a.does(new LocalEffect.Rewind(b.address(), 41));
    int logged = b.log().length();
    a.does(new LocalEffect.StartDetached());
    TestCluster.attach(a, b, 42);
    b.execute("update public.t set filler = 'y'");
    try (BackgroundSession _ = beginClient()) {
      b.does(
          new LocalEffect.LoadRule(
              cluster.number(), DurabilityRule.anyOf(1, List.of(a.grant(42)))));
    }
    assertThat(b.log().substring(logged)).doesNotContain("checkpoint starting: immediate");
  }

  @Test
  void noCommitProvesARuleThatTheCheckpointerHasNotRead() throws Exception {
    a.does(new LocalEffect.Rewind(b.address(), 41));
    DurabilityRule rule = DurabilityRule.anyOf(1, List.of(a.grant(42)));
    b.does(new LocalEffect.LoadRule(cluster.number(), rule));
    try (BackgroundSession _ = beginClient()) {
      // The empty rule releases this commit, but the views go on showing that it waits.
      freezeProcessIn("SyncRep");
      b.does(new LocalEffect.LoadRule(cluster.number(), DurabilityRule.NONE_REQUIRED));
      b.execute("checkpoint", "update public.t set filler = 'y'");
      a.does(new LocalEffect.StartDetached());
      TestCluster.attach(a, b, 42);
      freezeProcessIn("CheckpointerMain");
      LocalEffect.LoadRule load = new LocalEffect.LoadRule(cluster.number(), rule);
      try (BackgroundSession _ = beginClient()) {
        b.refuses(load);
      }
      assertThat(b.primary().loaded()).isEmpty();
      assertThat(b.facts().describeTrouble().orElseThrow())
          .contains("the checkpointer has not loaded");
      assertThat(b.sql("select " + DurabilityRuleLoader.CHECKPOINT_COULD_DISTURB)).isEqualTo("t");

      // PostgreSQL indeed acknowledges a commit that no standby has.
      a.kill();
      b.execute("set synchronous_commit = on", "insert into public.t values ('only here')");
    } finally {
      b.signalAll(Libc.SIGCONT);
    }
  }

  private void freezeProcessIn(String waitEvent) {
    String query =
        "select coalesce(max(pid), 0) from pg_stat_activity where wait_event = '%s'"
            .formatted(waitEvent);
    Libc.kill(
        TestCluster.await().until(() -> Integer.parseInt(b.sql(query)), pid -> pid > 0),
        Libc.SIGSTOP);
  }

  private BackgroundSession beginClient() throws SQLException {
    return BackgroundSession.begin(
        "client", b.config.times(), _ -> b.session(), CheckpointIT::commitUntilClosed);
  }

  private static void commitUntilClosed(SuperuserSession client) throws SQLException {
    client.execute("set synchronous_commit = on");
    while (client.isOpen()) {
      client.execute("insert into public.t values (null)");
    }
  }
}
