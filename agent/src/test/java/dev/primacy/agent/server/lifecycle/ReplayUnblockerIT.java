package dev.primacy.agent.server.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.agent.local.HeldReplay;
import dev.primacy.agent.local.LocalPostgres;
import dev.primacy.agent.local.OrdinaryUser;
import dev.primacy.agent.local.TestCluster;
import dev.primacy.agent.local.TestServer;
import dev.primacy.core.durability.DurabilityRule;
import dev.primacy.core.effect.LocalEffect.Attach;
import dev.primacy.core.effect.LocalEffect.Promote;
import dev.primacy.core.order.Goal;
import dev.primacy.core.reconciliation.ReplayPlan;
import dev.primacy.core.reconciliation.Turn;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.time.MonoTime;
import dev.primacy.core.wal.Lineage;
import dev.primacy.core.wal.Timeline;
import dev.primacy.monitor.HostNames;
import dev.primacy.postgres.LocalInstance;
import dev.primacy.postgres.session.ReplayBlockReason;
import dev.primacy.postgres.session.ServerState;
import dev.primacy.postgres.session.SuperuserSession;
import java.io.IOException;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Tests a standby whose replay is held up by a reader or a pause. */
@ExtendWith(OrdinaryUser.class)
class ReplayUnblockerIT {

  private static final Promote PROMOTION =
      new Promote(new Timeline(2, 4711), 13, DurabilityRule.NONE_REQUIRED);

  private TestCluster cluster;
  private TestServer a;
  private TestServer b;

  @BeforeEach
  void begin() throws IOException {
    cluster = new TestCluster();
    a = cluster.primary("a");
    b = cluster.standby("b", a, 11);
  }

  @AfterEach
  void end() throws IOException {
    cluster.close();
  }

  @Test
  void aReaderIsEndedIfCommitsMayWaitForTheStandby() throws Exception {
    try (HeldReplay held = new HeldReplay()) {
      followsWhileBlocked(held);
      TestCluster.await().until(() -> b.standby().receiving());
    }
  }

  @Test
  @Tag("version-dependent")
  void aReaderThatPinsAPageIsFoundAndEnded() throws Exception {
    try (HeldReplay held = new HeldReplay();
        SuperuserSession session = b.session()) {
      held.pinWhatIsVacuumed(b, a);
      assertThat(ServerState.read(session).heldUp()).hasValue(ReplayBlockReason.IN_CONFLICT);

      ReplayUnblocker.terminateBlockingSessions(session);

      TestCluster.await().until(() -> ServerState.read(session).heldUp().isEmpty());
    }
  }

  @Test
  void aReaderStaysOnAStandbyThatNeverAcknowledges() throws Exception {
    b.local.close();
    b.local = new LocalPostgres(b.config, () -> {}, false, _ -> {}, new HostNames());
    b.manage();
    try (HeldReplay held = new HeldReplay()) {
      followsWhileBlocked(held);
      TestCluster.await().during(Duration.ofMillis(500)).until(() -> !b.standby().receiving());
      assertThat(b.sql("select count(*) from pg_stat_activity where application_name = 'report'"))
          .isEqualTo("1");
    }
  }

  @Test
  void aPauseForALowLimitIsNotResumedEvenIfItIsNewerThanTheFacts() throws Exception {
    Turn earlier = new Turn(b.facts(), new Goal.Detached(), new MonoTime(0), false);
    try (LocalInstance instance = new LocalInstance(b.config)) {
      ReplayUnblocker unblocker = new ReplayUnblocker(instance, () -> true);
      b.execute("select pg_wal_replay_pause()");
      assertThat(unblocker.read(earlier).obstacles()).containsExactly(ReplayPlan.Obstacle.PAUSE);
      b.execute("select pg_wal_replay_resume()");

      a.parameter("max_prepared_transactions", "3");
      a.config.directory().removeStandbySignal();
      a.restartByHand();
      TestCluster.await().until(() -> b.sql("select pg_is_wal_replay_paused()").equals("t"));

      assertThat(unblocker.read(earlier).obstacles()).isEmpty();
    }
  }

  private void followsWhileBlocked(HeldReplay held) throws Exception {
    TestServer c = cluster.standby("c", a, 12);
    held.readWhatIsDropped(b, a);
    TestCluster.detachInOrder(b, c);
    c.does(PROMOTION);
    String name = b.grant(14).applicationName();
    b.does(new Attach(new ObservedServer.Upstream(c.address(), name), 14, Lineage.FIRST));
  }
}
