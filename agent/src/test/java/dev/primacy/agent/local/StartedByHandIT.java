package dev.primacy.agent.local;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.core.durability.DurabilityRule;
import dev.primacy.core.effect.LocalEffect;
import dev.primacy.core.effect.LocalEffect.Attach;
import dev.primacy.core.effect.LocalEffect.Clone;
import dev.primacy.core.effect.LocalEffect.Detach;
import dev.primacy.core.effect.LocalEffect.LoadRule;
import dev.primacy.core.effect.LocalEffect.Promote;
import dev.primacy.core.effect.LocalEffect.StartDetached;
import dev.primacy.core.effect.LocalEffect.Stop;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.wal.Lsn;
import dev.primacy.core.wal.Timeline;
import dev.primacy.postgres.datadir.StandbyMarkerFile;
import dev.primacy.postgres.process.Postmaster;
import java.io.IOException;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Tests what is left in a data directory after an operator has started or restored it by hand. */
@ExtendWith(OrdinaryUser.class)
class StartedByHandIT {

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
  void aStandbyThatRanWithoutItsSignalFileIsStoppedAndCloned() throws Exception {
    startWithoutSignalFile(b);
    assertThat(b.facts().server()).isInstanceOf(ObservedServer.Absent.class);
    assertThat(b.facts().describeTrouble().orElseThrow()).contains("without standby.signal");
    assertThat(Postmaster.of(b.config.dataDir()).filter(Postmaster::isAlive)).isEmpty();

    // A start as a standby removes the trace from the control file.
    b.config.directory().putStandbySignal();
    b.restartByHand();
    b.restartAgent();
    assertThat(b.facts().server()).isInstanceOf(ObservedServer.Absent.class);

    b.does(new Clone(a.address(), 20));
    assertThat(b.facts().server()).isInstanceOf(ObservedServer.Down.class);
    b.does(new StartDetached());
    TestCluster.attach(b, a, 21);
  }

  @Test
  void aPromotionByHandIsHarmlessUntilItsFirstCommit() throws Exception {
    b.does(new LocalEffect.Detach());
    assertThat(b.sql("select pg_promote()")).isEqualTo("t");
    DivergedServers.run(b, "begin; create table public.aborted (); rollback");
    b.stopCleanly();
    b.does(new StartDetached());
    TestCluster.await().until(() -> b.facts().wal().noCommitAfter().isPresent());
    Lsn fork = b.standby().lineage().branches().getFirst().lsn();
    assertThat(b.facts().wal().noCommitAfter()).hasValue(fork);

    assertThat(b.sql("select pg_promote()")).isEqualTo("t");
    DivergedServers.run(b, "set synchronous_commit = local; create table public.committed ()");
    b.stopCleanly();
    b.does(new StartDetached());
    TestCluster.await().until(() -> b.standby().settled());
    assertThat(b.config.directory().segments().hasNoCommit(fork, b.standby().end())).isFalse();
  }

  @Test
  void thatIsNoticedAfterTheServerWasStoppedAgain() throws Exception {
    startWithoutSignalFile(b);
    b.stopCleanly();
    b.config.directory().putStandbySignal();
    assertThat(b.facts().server()).isInstanceOf(ObservedServer.Absent.class);
  }

  @Test
  void aCloneThatHasFollowedNobodyYetMayNotWriteEither() throws Exception {
    b.does(new Stop());
    b.does(new Clone(a.address(), 20));
    b.does(new StartDetached());
    startWithoutSignalFile(b);
    assertThat(b.facts().server()).isInstanceOf(ObservedServer.Absent.class);
  }

  @Test
  void thatIsAlsoNoticedIfThePrimaryWasPromotedByHand() throws Exception {
    b.does(new Detach());
    b.sql("select pg_promote()");
    b.does(new LoadRule(13, DurabilityRule.NONE_REQUIRED));
    TestServer c = cluster.detached("c");
    c.does(new Attach(new ObservedServer.Upstream(b.address(), "c_14"), 14, b.primary().lineage()));
    b.execute("create table public.later ()");
    TestCluster.await()
        .until(() -> c.sql("select to_regclass('public.later') is not null").equals("t"));

    startWithoutSignalFile(c);
    assertThat(c.facts().server()).isInstanceOf(ObservedServer.Absent.class);
    assertThat(new StandbyMarkerFile(b.config.directory()).file()).doesNotExist();
  }

  @Test
  void aCascadingStandbyTakesNoWalFromSuchAServer() throws Exception {
    TestServer c = cluster.detached("c");
    var upstream = new ObservedServer.Upstream(b.address(), "c_14", Optional.of(a.address()));
    c.does(new Attach(upstream, 14, a.primary().lineage()));
    a.execute("create table public.shared ()");
    TestCluster.await()
        .until(() -> c.sql("select to_regclass('public.shared') is not null").equals("t"));

    startWithoutSignalFile(b);
    b.execute("set synchronous_commit = local", "create table public.own ()");

    TestCluster.await().until(() -> c.log().contains("server is not in hot standby mode"));
    assertThat(c.sql("select to_regclass('public.own') is null")).isEqualTo("t");
  }

  @Test
  void aPrimaryOnlyContinuesItsOwnTimeline() throws Exception {
    b.does(new Detach());
    b.does(PROMOTION);
    startWithoutSignalFile(b);
    assertThat(b.isPrimary()).isTrue();
  }

  @Test
  void aRecoveryTargetThatWasLeftBehindEndsNoRecovery() throws Exception {
    b.does(new Stop());
    b.parameter("recovery_target_time", a.sql("select now()"));
    b.parameter("recovery_target_action", "promote");
    a.execute("create table public.later as select 1 as n");
    b.does(new StartDetached());
    TestCluster.attach(b, a, 12);
    TestCluster.await()
        .until(() -> b.sql("select to_regclass('public.later') is not null").equals("t"));
    assertThat(b.isPrimary()).isFalse();
  }

  private static void startWithoutSignalFile(TestServer server) throws Exception {
    server.config.directory().removeStandbySignal();
    server.restartByHand();
    assertThat(server.sql("select pg_is_in_recovery()")).isEqualTo("f");
  }
}
