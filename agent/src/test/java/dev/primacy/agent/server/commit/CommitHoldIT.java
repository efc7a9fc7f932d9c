package dev.primacy.agent.server.commit;

import static dev.primacy.agent.local.TestCluster.await;
import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.agent.local.OrdinaryUser;
import dev.primacy.agent.local.TestCluster;
import dev.primacy.agent.local.TestServer;
import dev.primacy.core.durability.DurabilityRule;
import dev.primacy.core.effect.LocalEffect;
import dev.primacy.core.effect.LocalEffect.LoadRule;
import dev.primacy.core.order.Goal;
import dev.primacy.os.linux.Libc;
import dev.primacy.os.linux.RunningProcesses;
import java.io.IOException;
import java.sql.SQLException;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Cancels commits while the only standby is frozen, and looks at what their clients get. */
@ExtendWith(OrdinaryUser.class)
@Tag("version-dependent")
class CommitHoldIT {

  private static final long B = 101;

  private TestCluster cluster;
  private TestServer a;
  private TestServer b;

  @BeforeEach
  void begin() throws IOException, SQLException {
    cluster = new TestCluster();
    a = cluster.primary("a");
    a.execute("create table public.t (i int primary key)");
    b = cluster.standby("b", a, B);
    a.does(new LoadRule(cluster.number(), DurabilityRule.anyOf(1, List.of(b.grant(B)))));
    assertThat(a.isPrimary()).isTrue();
    b.signalAll(Libc.SIGSTOP);
  }

  @AfterEach
  void end() throws IOException {
    b.signalAll(Libc.SIGCONT);
    cluster.close();
  }

  @Test
  void aCancelledCommitSucceedsOnlyOnceTheStandbyHasIt() throws Exception {
    WaitingCommit commit = beginHeldCommit(1);
    commit.cancel();
    // This one is held in a later round, so the first has outlasted a round with its cancel
    // request.
    WaitingCommit later = beginHeldCommit(2);
    assertThat(commit.isStopped()).isTrue();

    b.signalAll(Libc.SIGCONT);
    assertThat(commit.outcome()).isEqualTo(WaitingCommit.Outcome.SUCCESS);
    assertThat(later.outcome()).isEqualTo(WaitingCommit.Outcome.SUCCESS);
  }

  @Test
  void oneOfTwoRequiredStandbysReleasesNoCommit() throws Exception {
    TestServer c = cluster.standby("c", a, B + 1);
    b.signalAll(Libc.SIGCONT);
    a.does(
        new LoadRule(
            cluster.number(), DurabilityRule.anyOf(2, List.of(b.grant(B), c.grant(B + 1)))));
    await()
        .until(() ->
            a.sql("select count(*) from pg_stat_replication where sync_state = 'quorum'")
                .equals("2"));
    b.signalAll(Libc.SIGSTOP);
    WaitingCommit commit = beginHeldCommit(1);
    commit.cancel();
    await().until(() -> c.sql("select count(*) from public.t").equals("1"));
    WaitingCommit _ = beginHeldCommit(2);
    assertThat(commit.isStopped()).isTrue();

    b.signalAll(Libc.SIGCONT);
    assertThat(commit.outcome()).isEqualTo(WaitingCommit.Outcome.SUCCESS);
  }

  @Test
  void theHoldGoesOnDuringAPause() throws Exception {
    a.local.setGoal(new Goal.Paused(Goal.Paused.Serving.WRITES));
    assertThat(a.isPrimary()).isTrue();
    WaitingCommit commit = beginHeldCommit(1);
    commit.cancel();
    b.signalAll(Libc.SIGCONT);

    assertThat(commit.outcome()).isEqualTo(WaitingCommit.Outcome.SUCCESS);
    a.manage();
  }

  @Test
  void checkWarnsIfProcessTitlesAreOff() throws Exception {
    a.execute("alter system set update_process_title = off", "select pg_reload_conf()");

    await().until(() -> a.details().getFindingsList().toString().contains("cannot hold commits"));
  }

  @Test
  void aFallbackReleasesTheCommits() throws Exception {
    WaitingCommit commit = beginHeldCommit(1);
    b.kill();
    a.does(new LoadRule(cluster.number(), DurabilityRule.NONE_REQUIRED));
    assertThat(a.isPrimary()).isTrue();

    assertThat(commit.outcome()).isEqualTo(WaitingCommit.Outcome.SUCCESS);
  }

  @Test
  void anOperatorCanTerminateAHeldSessionThatHasALock() throws Exception {
    WaitingCommit commit = beginHeldCommit(1);
    commit.cancel();
    a.execute("select pg_terminate_backend(%d)".formatted(commit.pid()), "drop table public.t");

    assertThat(commit.outcome()).isEqualTo(WaitingCommit.Outcome.ERROR);
  }

  @Test
  void noClientGetsASuccessWhenThePrimaryIsFenced() throws Exception {
    WaitingCommit commit = beginHeldCommit(1);
    commit.cancel();
    a.does(new LocalEffect.Stop());

    assertThat(commit.outcome()).isEqualTo(WaitingCommit.Outcome.ERROR);
  }

  @Test
  void noClientGetsASuccessWhenOnlyThePostmasterDies() throws Exception {
    WaitingCommit commit = beginHeldCommit(1);
    commit.cancel();
    Libc.kill(a.postmaster(), Libc.SIGKILL);

    assertThat(commit.outcome()).isEqualTo(WaitingCommit.Outcome.ERROR);
  }

  @Test
  void anAgentThatEndsLeavesNoBackendStoppedAndGivesNoSuccess() throws Exception {
    WaitingCommit commit = beginHeldCommit(1);
    commit.cancel();
    a.restartAgent();

    assertThat(commit.outcome()).isEqualTo(WaitingCommit.Outcome.ERROR);
  }

  @Test
  void aNewAgentResumesABackendThatWasLeftStopped() throws Exception {
    a.restartAgent();
    WaitingCommit commit = WaitingCommit.begin(a, 1);
    Libc.kill(commit.pid(), Libc.SIGSTOP);
    b.signalAll(Libc.SIGCONT);
    await().until(() -> b.sql("select count(*) from public.t").equals("1"));
    assertThat(a.isPrimary()).isTrue();

    assertThat(commit.outcome()).isEqualTo(WaitingCommit.Outcome.SUCCESS);
  }

  @Test
  void theDeadMansSwitchTerminatesASessionBeforeItResumesIt() throws Exception {
    a.restartAgent();
    WaitingCommit commit = WaitingCommit.begin(a, 1);
    Libc.kill(commit.pid(), Libc.SIGSTOP);
    commit.cancel();
    try (DeadManSwitch armed = new DeadManSwitch(TestServer.WAIT_TIMEOUT)) {
      armed.arm(List.of(commit.pid()), List.of(commit.pid()));
      armed.arm(List.of(commit.pid()), List.of(commit.pid()));
    }

    assertThat(commit.outcome()).isEqualTo(WaitingCommit.Outcome.ERROR);
    await().until(() -> RunningProcesses.find(commit.pid()).isEmpty());
  }

  private WaitingCommit beginHeldCommit(int row) throws SQLException {
    WaitingCommit commit = WaitingCommit.begin(a, row);
    await().until(commit::isStopped);
    return commit;
  }
}
