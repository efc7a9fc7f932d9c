package dev.primacy.agent.local;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.core.durability.DurabilityRule;
import dev.primacy.core.effect.LocalEffect.Attach;
import dev.primacy.core.effect.LocalEffect.LoadRule;
import dev.primacy.core.effect.LocalEffect.Promote;
import dev.primacy.core.effect.LocalEffect.StartDetached;
import dev.primacy.core.effect.LocalEffect.Stop;
import dev.primacy.core.report.ObservedServer.Down;
import dev.primacy.core.report.ObservedServer.Standby;
import dev.primacy.core.report.ObservedServer.Unresponsive;
import dev.primacy.core.report.ObservedServer.Upstream;
import dev.primacy.core.wal.Lineage;
import dev.primacy.core.wal.Lsn;
import dev.primacy.core.wal.Timeline;
import dev.primacy.postgres.session.SuperuserSession;
import java.io.IOException;
import java.sql.SQLException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Tests a standby that PostgreSQL keeps closed, after a restart or because of a lock. */
@ExtendWith(OrdinaryUser.class)
@Tag("nightly")
class ClosedStandbyIT {

  private static final String MANY_SAVEPOINTS =
      """
      do $$ begin
        for i in 1..200 loop
          begin insert into public.s values (i); exception when others then null; end;
        end loop;
      end $$
      """;

  private TestCluster cluster;
  private TestServer a;
  private TestServer b;

  @BeforeEach
  void begin() throws IOException {
    cluster = new TestCluster();
    a = cluster.primary("a");
    b = cluster.standby("b", a, 101);
  }

  @AfterEach
  void end() throws IOException {
    cluster.close();
  }

  @Test
  void aStandbyFollowsAgainAfterATransactionWithManySavepoints() throws Exception {
    Upstream upstream = new Upstream(a.address(), b.grant(102).applicationName());
    try (SuperuserSession open = openTransaction()) {
      checkpoint(b);
      // The end of its WAL is then in a later file than the checkpoint.
      a.sql("select pg_switch_wal()");
      a.sql("select pg_logical_emit_message(true, '', '')");
      TestCluster.await().until(() -> b.standby().end().equals(a.primary().walEnd()));
      Standby before = b.standby();
      restart(b);
      assertThat(b.standby().isDetached()).isTrue();
      assertThat(b.standby().end()).isBetween(before.end(), a.primary().walEnd());
      b.does(new Attach(upstream, 102, Lineage.FIRST));
      assertThat(b.facts().server())
          .isInstanceOfSatisfying(
              Unresponsive.class, s -> assertThat(s.following()).hasValue(upstream));
      open.execute("commit");
      open.execute("checkpoint"); // otherwise the list of running transactions takes 15 s to come
    }
    TestCluster.await().until(() -> b.facts().server() instanceof Standby s && s.receiving());
  }

  /** After a loss of power everywhere, no other node can help. */
  @Test
  void aStandbyThatLetsNobodyInCanBecomePrimary() throws Exception {
    try (SuperuserSession _ = openTransaction()) {
      checkpoint(b);
      b.kill();
      a.kill();
    }
    restart(b);
    Timeline wanted = new Timeline(3, 17);
    b.does(new Promote(wanted, 18, DurabilityRule.NONE_REQUIRED));
    assertThat(b.primary().lineage().current()).isEqualTo(wanted);
    assertThat(b.primary().standbyNames()).isEqualTo(DurabilityRule.SENTINEL);
    b.does(new LoadRule(18, DurabilityRule.NONE_REQUIRED));
    assertThat(b.primary().hasLoaded(18)).isTrue();
    assertThat(b.sql("select count(*) from public.s")).isEqualTo("0");
  }

  /** As if the primary had failed during {@code VACUUM FULL}. Nobody can log in meanwhile. */
  @Test
  void standbysWithALockedCatalogBecomePrimaryAndFollow() throws Exception {
    TestServer c = cluster.standby("c", a, 102);
    Lsn locked;
    try (SuperuserSession open = a.session()) {
      open.execute("begin");
      open.execute("lock table pg_authid");
      locked =
          open.queryOne("select pg_current_wal_insert_lsn()", row -> Lsn.parse(row.getString(1)));
      open.execute("select pg_switch_wal()"); // sends the lock to the standbys
      for (TestServer standby : List.of(b, c)) {
        TestCluster.await()
            .until(() -> standby.facts().server() instanceof Unresponsive s && s.isClosedStandby());
      }
      a.kill();
    }
    for (TestServer standby : List.of(b, c)) {
      standby.does(new Stop());
      standby.does(new StartDetached());
    }
    for (TestServer standby : List.of(b, c)) {
      TestCluster.await()
          .until(
              () -> standby.facts().server() instanceof Standby s && s.replayed().equals(Lsn.ZERO));
    }
    // The primary's last record may have reached only one of them.
    TestServer next = b.standby().end().lsn().isBefore(c.standby().end().lsn()) ? c : b;
    TestServer follower = next.equals(b) ? c : b;
    assertThat(follower.standby().end().lsn()).isGreaterThanOrEqualTo(locked);

    Timeline wanted = new Timeline(3, 17);
    next.does(new Promote(wanted, 18, DurabilityRule.NONE_REQUIRED));
    assertThat(next.primary().lineage().current()).isEqualTo(wanted);
    Upstream upstream = new Upstream(next.address(), follower.grant(103).applicationName());
    follower.does(new Attach(upstream, 103, Lineage.FIRST));
    TestCluster.await()
        .until(() -> follower.facts().server() instanceof Standby s && s.receiving());
  }

  private SuperuserSession openTransaction() throws SQLException {
    SuperuserSession open = a.session();
    open.execute("create table public.s (i int)");
    open.execute("begin");
    open.execute(MANY_SAVEPOINTS);
    return open;
  }

  /** Lets recovery of {@code standby} begin at a checkpoint during the open transaction. */
  private void checkpoint(TestServer standby) throws SQLException {
    try (SuperuserSession session = a.session()) {
      session.execute("checkpoint");
    }
    String last = "select checkpoint_lsn from pg_control_checkpoint()";
    String wanted = a.sql(last);
    TestCluster.await()
        .until(() -> {
          try (SuperuserSession session = standby.session()) {
            session.execute("checkpoint");
          }
          return standby.sql(last).equals(wanted);
        });
  }

  /**
   * Observes it during the start, as an agent does. Only an observation finds that it lets nobody
   * in.
   */
  private static void restart(TestServer standby) throws IOException {
    standby.kill();
    TestCluster.await().until(() -> standby.facts().server().equals(new Down(false)));
    var start =
        CompletableFuture.runAsync(
            () -> standby.does(new StartDetached()), Thread::startVirtualThread);
    TestCluster.await().until(() -> standby.facts().server() instanceof Standby);
    start.join();
  }
}
