package dev.primacy.agent.replication.logical;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.agent.local.TestCluster;
import dev.primacy.agent.local.TestServer;
import dev.primacy.api.v1.LostSlot;
import dev.primacy.api.v1.ServerFinding;
import dev.primacy.core.TestPostgres;
import dev.primacy.core.durability.DurabilityRule;
import dev.primacy.core.effect.LocalEffect;
import dev.primacy.core.order.DrainTerms;
import dev.primacy.core.reconciliation.slots.SlotSupport;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.wal.Lineage;
import dev.primacy.core.wal.Timeline;
import dev.primacy.core.wal.Timeline.PossibleLoss;
import dev.primacy.os.linux.Libc;
import dev.primacy.postgres.datadir.AgentFile;
import dev.primacy.postgres.session.SuperuserSession;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests logical failover slots. */
class FailoverSlotIT extends LogicalServers {

  private static final Timeline SAFE = new Timeline(2, 4711);
  private static final Timeline LOSSY = Timeline.ofPromotion(2, 4711, PossibleLoss.WITHIN_LIMIT);
  private static final String SLOTS =
      "select count(*) from pg_replication_slots where slot_type = 'logical'";
  private static final String LIST = "show synchronized_standby_slots";
  private static final String WORKER =
      "from pg_stat_activity where backend_type = 'slotsync worker'";

  @Override
  Path binDir() {
    return TestPostgres.withFailoverSlots();
  }

  @BeforeEach
  void makeSlot() throws SQLException {
    a.sql("select pg_create_logical_replication_slot('cdc', 'test_decoding', failover => true)");
  }

  @Test
  void aConsumerSeesOnlyWhatTheStandbysOfTheRuleHave() throws Exception {
    TestServer b = standby("b");
    TestServer c = standby("c");
    a.does(new LocalEffect.LoadRule(cluster.number(), rule(b, c)));
    var _ = consume(a);
    until(() -> b.facts().failoverSlots().contains("cdc"));

    c.does(new LocalEffect.Stop());
    requireHeldBack(a, "without c");
    a.does(new LocalEffect.LoadRule(cluster.number(), rule(b)));
    until(() -> consumed().contains("without c"));

    b.does(new LocalEffect.Detach());
    requireHeldBack(a, "on the isolated primary");
    promote(b, rule());
    var _ = consume(b);
    requireHeldBack(b, "before any standby follows");

    b.does(new LocalEffect.LoadRule(cluster.number(), DurabilityRule.NONE_REQUIRED));
    until(() -> consumed().contains("before any standby follows"));
    assertThat(consumed()).doesNotContain("isolated");
    awaitFinding(b, "may see commits that a failover then loses");

    a.execute("alter system reset synchronized_standby_slots");
    until(() -> a.primary().loaded().isEmpty()); // so the agent loads the rule again
  }

  @Test
  void aStandbyCopiesSlotsOnlyWhileThePrimaryHasOne() throws Exception {
    TestServer b = standby("b");
    Process consumer = consume(a);
    until(() -> b.facts().failoverSlots().contains("cdc"));

    consumer.destroyForcibly();
    until(() -> a.sql(SLOTS + " and active").equals("0"));
    a.sql("select pg_drop_replication_slot('cdc')");
    until(() -> {
      b.sql("select pg_reload_conf()"); // wakes the worker
      return b.sql("show sync_replication_slots").equals("off");
    });
    assertThat(b.facts().failoverSlots()).isEmpty();

    makeSlot();
    var _ = consume(a);
    until(() -> b.facts().failoverSlots().contains("cdc"));
  }

  @Test
  void consumersWaitForAStoppedStandbyButNotForOneThatStreamsWithoutItsSlot() throws Exception {
    TestServer b = standby("b");
    a.does(new LocalEffect.LoadRule(cluster.number(), rule(b)));
    b.execute("alter system set primary_slot_name = ''", "select pg_reload_conf()");
    String withoutSlot =
        "select count(*) from pg_stat_replication where state = 'streaming' and not exists (select from pg_replication_slots where active_pid = pid)";
    TestCluster.await().until(() -> a.sql(withoutSlot).equals("1"));
    assertThat(checkPrimary()).isEmpty();

    b.does(new LocalEffect.Stop());
    until(() -> checkPrimary().toString().contains("CONSUMERS_WAIT"));
  }

  private List<ServerFinding> checkPrimary() throws SQLException {
    try (SuperuserSession session = a.session()) {
      return LogicalSlotFindings.checkPrimary(
          session, SlotSupport.FAILOVER, LogicalSlotReader.read(session.connectionForQueries()));
    }
  }

  @Test
  void aConsumerMissesNothingAfterADrain() throws Exception {
    TestServer b = standby("b");
    a.does(new LocalEffect.LoadRule(cluster.number(), rule(b)));
    Process silent = consume(a);
    until(() -> b.facts().failoverSlots().contains("cdc"));
    Libc.kill((int) silent.pid(), Libc.SIGSTOP);
    a.execute("set synchronous_commit = off", "select pg_logical_emit_message(true, '', 'unread')");

    a.does(new LocalEffect.Drain(new DrainTerms(b.grant(1).applicationName(), false)));

    assertThat(a.facts().stop().drainedWalEnd()).isPresent();
    until(() -> a.facts().server() instanceof ObservedServer.Down down && !down.attached());
    promote(b, rule(a));
    a.does(new LocalEffect.StartDetached());
    attach(a, b);
    var _ = consume(b);
    until(() -> consumed().contains("unread"));
  }

  @Test
  void aFormerPrimaryGetsACopyInPlaceOfItsOwnSlot() throws Exception {
    TestServer b = standby("b");
    a.does(new LocalEffect.LoadRule(cluster.number(), rule(b)));
    Process silent = consume(a);
    until(() -> b.facts().failoverSlots().contains("cdc"));
    Libc.kill((int) silent.pid(), Libc.SIGSTOP);
    a.sql("select pg_logical_emit_message(true, '', 'unread')");

    stopPrimary();
    assertThat(a.facts().stopHeldUpBy()).doesNotContain("terminated the");
    promote(b, rule(a));
    a.does(new LocalEffect.StartDetached());
    assertThat(a.sql(LIST)).isEqualTo("no_synchronous_standby");
    attach(a, b);
    var _ = consume(b);

    until(() -> consumed().contains("unread"));
    until(() ->
        a.sql(
                "select bool_and(synced and not temporary) from pg_replication_slots where slot_type = 'logical'")
            .startsWith("t"));
  }

  @Test
  void aFailoverWaitsNeitherForTheWorkerNorForACopyAndTellsOfTheLoss() throws Exception {
    a.execute("create table public.newer_than_the_slot ()");
    TestServer b = standby("b");
    until(() -> b.sql("select count(*) from pg_replication_slots where synced").equals("1"));
    a.signalAll(Libc.SIGSTOP);
    try {
      b.sql("select pg_reload_conf()");
      TestCluster.await().until(() -> b.sql("select wait_event " + WORKER).startsWith("Libpq"));
      b.does(new LocalEffect.Detach());
      TestCluster.await().until(() -> b.sql("select count(*) " + WORKER).equals("0"));
      promote(b, rule(a));
    } finally {
      a.signalAll(Libc.SIGCONT);
    }

    awaitLoss(b, SAFE);
    until(() -> b.sql("show sync_replication_slots").equals("off"));
    b.restartAgent();
    awaitLoss(b, SAFE);
  }

  @Test
  void aPromotionThatMayLoseCommitsDropsTheSlotAndSoDoesTheNextOneWithAnOldCopy() throws Exception {
    TestServer b = standby("b");
    TestServer c = standby("c");
    Process consumer = consume(a);
    until(() -> Stream.of(b, c).allMatch(s -> s.facts().failoverSlots().contains("cdc")));
    c.does(new LocalEffect.Detach());
    b.does(new LocalEffect.Detach());
    a.sql("select pg_logical_emit_message(true, '', 'only on a')");
    until(() -> consumed().contains("only on a"));
    consumer.destroyForcibly();

    promote(b, LOSSY, DurabilityRule.NONE_REQUIRED);

    assertThat(b.sql(SLOTS)).isEqualTo("0");
    assertThat(b.sql(LIST)).as("new consumers do not wait").isEmpty();
    awaitLoss(b, LOSSY);

    // A new slot is safe. But c has no time to replace its copy of the old one.
    b.sql("select pg_create_logical_replication_slot('cdc', 'test_decoding', failover => true)");
    b.does(new LocalEffect.LoadRule(cluster.number(), DurabilityRule.NONE_REQUIRED));
    assertThat(b.sql(SLOTS)).isEqualTo("1");
    c.execute("alter system set sync_replication_slots = off");
    Lineage lineage = b.primary().lineage();
    c.does(
        new LocalEffect.Attach(
            new ObservedServer.Upstream(b.address(), c.grant(2).applicationName()), 2, lineage));
    until(() -> c.standby().end().timeline().equals(LOSSY));
    assertThat(c.sql(SLOTS)).isEqualTo("1");
    // A switchover to c is refused only if c does not report that copy as usable.
    until(() -> c.facts().failoverSlots().isEmpty());

    Timeline next = Timeline.ofPromotion(3, 4712, PossibleLoss.NONE);
    promote(c, next, DurabilityRule.NONE_REQUIRED);

    assertThat(c.sql(SLOTS)).isEqualTo("0");
    awaitLoss(c, next);
  }

  @Test
  void aPromotionThatMayLoseCommitsHoldsTheConsumersUntilTheSlotIsGone() throws Exception {
    TestServer b = standby("b");
    Process first = consume(a);
    until(() -> b.facts().failoverSlots().contains("cdc"));
    first.destroyForcibly();
    b.does(new LocalEffect.Detach());
    until(() -> b.standby().settled());
    // The drop then fails, which leaves time to look.
    Files.createDirectory(AgentFile.LOST_SLOTS.pathIn(b.config));

    var _ =
        b.local.perform(
            new LocalEffect.Promote(LOSSY, cluster.number(), DurabilityRule.NONE_REQUIRED));

    assertThat(b.sql("select pg_is_in_recovery()")).isEqualTo("f");
    var _ = consume(b);
    requireHeldBack(b, "after the promotion");
  }

  @Test
  void aPromotionByHandDropsTheSlotWhileItsConsumerWaits() throws Exception {
    TestServer b = standby("b");
    Process first = consume(a);
    until(() -> b.facts().failoverSlots().contains("cdc"));
    first.destroyForcibly();
    b.sql("select pg_promote()");
    var _ = consume(b);
    requireHeldBack(b, "after the promotion");

    b.does(new LocalEffect.LoadRule(cluster.number(), DurabilityRule.NONE_REQUIRED));

    assertThat(b.sql(SLOTS)).isEqualTo("0");
    assertThat(consumed()).doesNotContain("after the promotion");
    awaitLoss(b, b.primary().lineage().current());
  }

  private void awaitLoss(TestServer server, Timeline timeline) {
    LostSlot loss = LostSlot.newBuilder().setName("cdc").setTimeline(timeline.id()).build();
    until(() -> server.details().getLostSlotsList().contains(loss));
  }

  private void requireHeldBack(TestServer primary, String change) throws Exception {
    primary.sql("select pg_logical_emit_message(true, '', '%s')".formatted(change));
    String waiting =
        "select count(*) from pg_stat_activity where wait_event = 'WaitForStandbyConfirmation'";
    until(() -> consumed().contains(change) || primary.sql(waiting).equals("1"));
    assertThat(consumed()).doesNotContain(change);
  }

  private void promote(TestServer server, DurabilityRule rule) {
    promote(server, SAFE, rule);
  }

  private void promote(TestServer server, Timeline timeline, DurabilityRule rule) {
    server.does(new LocalEffect.Detach());
    TestCluster.await().until(() -> server.standby().settled());
    server.does(new LocalEffect.Promote(timeline, cluster.number(), rule));
  }

  @Test
  void aSlotIsCopiedWhileApplicationsCanGetNoConnection() throws Exception {
    // With the three for superusers, this leaves one of the 40 connections.
    a.parameter("reserved_connections", "36");
    a.config.directory().removeStandbySignal();
    a.restartByHand();
    try (SuperuserSession _ = a.session()) {
      TestServer b = standby("b");
      var _ = consume(a);
      until(() -> b.sql("select count(*) from pg_replication_slots where synced").equals("1"));
    }
  }

  private static DurabilityRule rule(TestServer... standbys) {
    return DurabilityRule.anyOf(1, Stream.of(standbys).map(s -> s.grant(1)).toList());
  }
}
