package dev.primacy.agent.local;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.agent.replication.copy.CopySource;
import dev.primacy.agent.server.lifecycle.UnresponsiveStandby;
import dev.primacy.core.durability.DurabilityRule;
import dev.primacy.core.durability.PrimaryEpoch;
import dev.primacy.core.effect.LocalEffect.Attach;
import dev.primacy.core.effect.LocalEffect.CreateDatabaseCluster;
import dev.primacy.core.effect.LocalEffect.Detach;
import dev.primacy.core.effect.LocalEffect.LoadRule;
import dev.primacy.core.effect.LocalEffect.Promote;
import dev.primacy.core.effect.LocalEffect.StartDetached;
import dev.primacy.core.id.Epoch;
import dev.primacy.core.order.Goal;
import dev.primacy.core.reconciliation.Turn;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.time.MonoTime;
import dev.primacy.core.wal.Lineage;
import dev.primacy.core.wal.Position;
import dev.primacy.core.wal.Timeline;
import dev.primacy.postgres.LocalInstance;
import dev.primacy.postgres.session.Queries;
import dev.primacy.postgres.session.SuperuserSession;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Tests that a role without privileges cannot take or imitate what a failover needs. */
@ExtendWith(OrdinaryUser.class)
class ImpoliteApplicationIT {
  private static final Promote PROMOTION =
      new Promote(new Timeline(2, 4711), 13, DurabilityRule.NONE_REQUIRED);

  private final Application application = new Application();
  private TestCluster cluster;

  @BeforeEach
  void begin() throws IOException {
    cluster = new TestCluster();
  }

  @AfterEach
  void end() throws IOException, SQLException {
    application.close();
    cluster.close();
  }

  @Test
  @Tag("version-dependent")
  void aNewServerKeepsConnectionsForTheAgentARewindAndTheDba() throws Exception {
    TestServer a = cluster.server("a");
    a.restartAgent(
        a.config.with(Map.of("shared_buffers", "16MB", "max_connections", "50"), a.config.hba()));
    a.does(new CreateDatabaseCluster(1));
    application.takeAllConnections(a);

    List<SuperuserSession> agent = new ArrayList<>();
    try {
      while (agent.size() < 10) {
        agent.add(a.session());
      }
      try (SuperuserSession dba = a.session()) {
        assertThat(dba.isWalsender()).as("psql would be refused").isFalse();
      }
      assertThat(new CopySource(a.config, a.config.listen()).hasFreeConnection())
          .isEqualTo(a.config.directory().readMajorVersion() >= 16);
    } finally {
      agent.forEach(SuperuserSession::close);
    }
  }

  @Test
  @Tag("version-dependent")
  void aStandbyWithAFullLockTableIsObservedAndPromotedWithoutARestart() throws Exception {
    TestServer b = cluster.standby("b", cluster.primary("a"), 11);
    int postmaster = b.postmaster();
    application.fillLockTable(b);
    assertThat(b.facts().server()).isInstanceOf(ObservedServer.Standby.class);

    b.does(new Detach());
    TestCluster.await().ignoreExceptions().until(() -> b.sql("select 1").equals("1"));
    application.fillLockTable(b);
    b.does(PROMOTION);

    TestCluster.await()
        .ignoreExceptions()
        .until(() -> b.sql("select pg_is_in_recovery()").equals("f"));
    assertThat(b.postmaster()).isEqualTo(postmaster);
  }

  @Test
  @Tag("version-dependent")
  void theLocksOfAParallelWorkerDoNotPreventAPromotion() throws Exception {
    TestServer a = cluster.primary("a");
    a.execute(
        """
        create function public.hoard(n bigint) returns void parallel safe language plpgsql as
        $$ begin perform count(pg_advisory_lock(-i)) from generate_series(1, n) i; perform pg_sleep(600); end $$
        """);
    TestServer b = cluster.standby("b", a, 11);
    boolean isOld = b.config.directory().readMajorVersion() < 16;
    String hoard =
        "set %s = on; select public.hoard(%d)"
            .formatted(
                isOld ? "force_parallel_mode" : "debug_parallel_query",
                application.countFreeLocks(b) * 2 / 3);
    Connection leader = application.connect(b);
    var hoarding = new FutureTask<>(() -> leader.createStatement().execute(hoard));
    Thread.startVirtualThread(hoarding);
    String sleeper = "select max(backend_type) from pg_stat_activity where wait_event = 'PgSleep'";
    TestCluster.await().until(() -> "parallel worker".equals(b.sql(sleeper)));
    application.fillLockTable(b);

    b.does(new Detach());

    TestCluster.await().until(hoarding::isDone);
    TestCluster.await().ignoreExceptions().until(() -> b.sql("select 1").equals("1"));
    b.does(PROMOTION);
  }

  @Test
  void aPreparedTransactionDoesNotShieldTheSessionThatFillsTheLockTable() throws Exception {
    TestServer a = cluster.primary("a");
    a.parameter("max_prepared_transactions", "1");
    a.config.directory().removeStandbySignal();
    a.restartByHand();
    Queries.execute(
        application.connect(a),
        "begin; select count(pg_advisory_xact_lock(-i)) from generate_series(1, %d) i; prepare transaction 'shield'"
            .formatted(application.countFreeLocks(a) * 2 / 3));

    try (LocalInstance instance = new LocalInstance(a.config)) {
      assertThat(instance.lockHolders().isTableFull()).isFalse(); // opens the kept session
      application.fillLockTable(a);
      instance.lockHolders().terminateTopHolderIfFull();
    }

    TestCluster.await()
        .ignoreExceptions()
        .until(() -> a.sql("select gid from pg_prepared_xacts").equals("shield"));
    assertThat(a.log()).contains("terminating connection due to administrator command");
  }

  @Test
  void aPrimaryFreesItsLockTableForAStandbyThatCommitsWaitFor() throws Exception {
    TestServer a = cluster.primary("a");
    TestServer b = cluster.detached("b");
    var rule = DurabilityRule.anyOf(1, List.of(b.grant(11)));
    long number = cluster.number();
    a.does(new LoadRule(number, rule));
    Position end = a.primary().walEnd();
    application.fillLockTable(a);
    a.local.setGoal(
        new Goal.BePrimary(
            new Epoch(1),
            PrimaryEpoch.Origin.PROMOTED,
            end.timeline(),
            end,
            number,
            rule,
            1,
            false));

    TestCluster.attach(b, a, 11);

    assertThat(a.log()).contains("terminating connection due to administrator command");
  }

  @Test
  void aStandbyThatRefusesItsAgentIsRestartedIfItMustDetach() throws Exception {
    TestServer b = cluster.standby("b", cluster.primary("a"), 11);
    application.fillLockTable(b);
    b.restartAgent();
    assertThat(wantsRestart(b, true)).as("a restart cures no stalled volume").isFalse();
    assertThat(wantsRestart(b, false)).isTrue();

    TestCluster.await().until(() -> b.facts().server() instanceof ObservedServer.Down);

    b.does(new StartDetached());
    assertThat(b.standby().isDetached()).isTrue();
  }

  private static boolean wantsRestart(TestServer server, boolean isVolumeStalled) {
    Turn turn = new Turn(server.facts(), new Goal.Detached(), new MonoTime(0), false);
    try (LocalInstance instance = new LocalInstance(server.config)) {
      instance.setVolumeStalled(isVolumeStalled);
      return new UnresponsiveStandby(instance).buildPlan(turn).schedule(turn).wanted();
    }
  }

  @Test
  void aReaderWithTheAgentsNameDoesNotHoldUpReplay() throws Exception {
    TestServer a = cluster.primary("a");
    a.execute("create table public.t ()", "grant select on public.t to app");
    TestServer b = cluster.standby("b", a, 11);
    TestServer c = cluster.standby("c", a, 12);
    Connection reader = application.connect(b);
    reader.setAutoCommit(false);
    Queries.execute(reader, "table public.t");
    a.execute("drop table public.t");
    TestCluster.await()
        .until(() ->
            b.sql("select wait_event from pg_stat_activity where backend_type = 'startup'")
                .equals("relation"));

    TestCluster.detachInOrder(b, c);
    c.does(PROMOTION);
    String name = b.grant(14).applicationName();
    b.does(new Attach(new ObservedServer.Upstream(c.address(), name), 14, Lineage.FIRST));

    // PostgreSQL itself would end the reader only after 30 s.
    TestCluster.await().until(() -> b.standby().receiving());
  }

  @Test
  void aLoginAsWalreceiverDoesNotPreventADetachment() throws Exception {
    TestServer b = cluster.standby("b", cluster.primary("a"), 11);
    byte[] names = "user\0walreceiver\0\0".getBytes(US_ASCII);
    int length = names.length + 2 * Integer.BYTES;
    try (Socket stranger = new Socket(InetAddress.getLoopbackAddress(), b.config.listen().port())) {
      stranger
          .getOutputStream()
          .write(
              ByteBuffer.allocate(length)
                  .putInt(length)
                  .putShort((short) 3)
                  .putShort((short) 0)
                  .put(names)
                  .array());
      assertThat(stranger.getInputStream().read()).as("it is asked for a password").isEqualTo('R');

      b.does(new Detach());
    }
  }
}
