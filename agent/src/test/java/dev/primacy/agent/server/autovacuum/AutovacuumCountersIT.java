package dev.primacy.agent.server.autovacuum;

import static dev.primacy.agent.local.TestCluster.await;
import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.agent.local.OrdinaryUser;
import dev.primacy.agent.local.TestCluster;
import dev.primacy.agent.local.TestServer;
import dev.primacy.core.durability.DurabilityRule;
import dev.primacy.core.durability.PrimaryEpoch;
import dev.primacy.core.effect.LocalEffect;
import dev.primacy.core.id.Epoch;
import dev.primacy.core.order.Goal;
import dev.primacy.core.reconciliation.AgentMode;
import dev.primacy.core.reconciliation.ReconciliationRunner;
import dev.primacy.core.reconciliation.Turn;
import dev.primacy.core.time.MonoTime;
import dev.primacy.core.wal.Timeline;
import dev.primacy.os.BackgroundTask;
import dev.primacy.postgres.LocalInstance;
import dev.primacy.postgres.gate.TaskWorker;
import dev.primacy.postgres.session.SuperuserSession;
import java.lang.management.ManagementFactory;
import java.sql.SQLException;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** The test makes the agent's turns itself, so that it can move their clock. */
@ExtendWith(OrdinaryUser.class)
@Tag("version-dependent")
class AutovacuumCountersIT {
  // Its ANALYZE takes an hour.
  private static final String SLOW_TABLE =
      """
      create table public.slow as select generate_series(1, 30000) i;
      create function public.f(int) returns int immutable language plpgsql as 'begin return 1; end';
      create index on public.slow (public.f(i));
      create or replace function public.f(int) returns int immutable language plpgsql as 'begin perform pg_sleep(3600); end'
      """;

  private final BackgroundTask task = BackgroundTask.create("analyze");
  private TestCluster cluster;
  private TestServer a;
  private LocalInstance instance;
  private AutovacuumCounters counters;
  private ReconciliationRunner runner;
  private Goal.BePrimary primary;
  private MonoTime now = new MonoTime(0);

  @BeforeEach
  void begin() throws Exception {
    cluster = new TestCluster();
    a = cluster.primary("a");
    a.execute(
        "alter system set autovacuum_naptime = '1d'",
        "select pg_reload_conf()",
        "alter database app allow_connections false");
    primary =
        new Goal.BePrimary(
            new Epoch(1),
            PrimaryEpoch.Origin.PROMOTED,
            Timeline.FIRST,
            a.primary().walEnd(),
            1,
            DurabilityRule.NONE_REQUIRED,
            1,
            false);
    instance = new LocalInstance(a.config);
    startAgent();
  }

  @AfterEach
  void end() throws Exception {
    counters.close();
    instance.close();
    cluster.close();
  }

  @Test
  void autovacuumFindsTheDeadRowsAgain() throws Exception {
    a.execute(
        """
        set search_path = public;
        create table "a ""b" as select generate_series(1, 1000) i;
        create table parent (i int) partition by list (i);
        create table part partition of parent default;
        insert into parent select generate_series(1, 1000);
        create table locked as table parent;
        create table empty (i int);
        create table wide (t text);
        create table manual (t text) with (autovacuum_enabled = off);
        alter table wide alter t set storage external;
        alter table manual alter t set storage external;
        insert into wide select repeat('x', 3000) from generate_series(1, 200);
        insert into manual table wide;
        create table broken as select generate_series(1, 9000) i;
        create function f(int) returns int immutable language plpgsql as 'begin return 1; end';
        create index on broken (f(i));
        create or replace function f(int) returns int immutable language plpgsql as 'begin raise $$run by %$$, current_user; end';
        alter table broken owner to app;
        -- Its notice is larger than the heap of an agent.
        create table loud as table broken limit 1000;
        create function g(int) returns int immutable language plpgsql as 'begin return 1; end';
        create index on loud (g(i));
        create or replace function g(int) returns int immutable language plpgsql as
          'begin if $1 = 1 then raise info $$%$$, repeat($$x$$, 50000000); end if; return 1; end'
        """,
        "delete from parent where i > 100");
    a.does(new LocalEffect.Stop());
    promote(2);
    String deadRows = "select pg_stat_get_dead_tuples('public.part'::regclass)";
    assertThat(a.sql(deadRows)).isEqualTo("0");

    try (SuperuserSession user = a.session()) {
      user.execute("begin; lock public.locked");
      turn(primary, 0);
      turn(primary, 4);
      assertThat(awaitVisits()).isEmpty();
      turn(primary, 1);
      assertThat(awaitVisits()).isEqualTo("a \"b 1, loud 1, part 1, wide 1, wide's TOAST 1");
      user.execute("commit");
    }
    assertThat(a.sql(deadRows)).isEqualTo("900");
    assertThat(a.log()).contains("run by app");
    turn(primary, 5);
    String once = awaitVisits();
    assertThat(once).isEqualTo("a \"b 1, locked 1, loud 1, part 1, wide 1, wide's TOAST 1");

    startAgent();
    beginRound();
    assertThat(awaitVisits()).isEqualTo(once);

    // A clean stop keeps the counts, however long the server is then a standby.
    a.stopCleanly();
    promote(3);
    beginRound();
    assertThat(awaitVisits()).isEqualTo(once.replace('1', '2'));

    a.execute("alter system set autovacuum_naptime = 1", "select pg_reload_conf()");
    await()
        .until(() ->
            a.sql("select pg_stat_get_autovacuum_count('public.part'::regclass) > 0").equals("t"));
  }

  @Test
  void givesWayToUsersAndOperators() throws Exception {
    a.execute("vacuum", SLOW_TABLE);
    beginSlowTable();
    turn(new Goal.PrepareSwitchover(primary, 1, false), 0);
    awaitEnd();

    beginSlowTable();
    turn(new Goal.Paused(Goal.Paused.Serving.WRITES), 0);
    awaitEnd();

    beginSlowTable();
    a.execute("create table public.other (i int)", "create index concurrently on public.other (i)");
    awaitEnd();

    beginSlowTable();
    a.execute("drop table public.slow");
    awaitEnd();

    a.execute("create database shop");
    try (var user = SuperuserSession.open(a.config, "shop", TestServer.WAIT_TIMEOUT)) {
      user.execute(SLOW_TABLE);
    }
    startAgent();
    beginSlowTable();
    a.execute("drop database shop");
    awaitEnd();
  }

  @Test
  void keepsNoNoticesAndVacuumsLastAtThePaceOfAutovacuum() throws Exception {
    a.execute(
        "vacuum",
        "create table public.wide (t text); alter table public.wide alter t set storage external",
        "insert into public.wide values (repeat('x', 1000000))",
        "alter system set autovacuum_vacuum_cost_delay = 100",
        "alter system set autovacuum_vacuum_cost_limit = 1",
        "select pg_reload_conf()",
        "create database shop");
    try (var user = SuperuserSession.open(a.config, "shop", TestServer.WAIT_TIMEOUT)) {
      user.execute("vacuum");
      user.execute(
          SLOW_TABLE.replace(
              "perform",
              "for i in 1..1000 loop raise info $$%$$, repeat($$x$$, 50000); end loop; perform"));
      long before = measureHeap();
      beginSlowTable();
      assertThat(measureHeap() - before).isLessThan(20 << 20);
      assertThat(
              a.sql(
                  "select pg_stat_get_vacuum_count(reltoastrelid) from pg_class where relname = 'wide'"))
          .isEqualTo("0");
      user.execute("drop table public.slow");
    }
    String isSlow =
        "select exists (select from pg_stat_activity where wait_event = 'VacuumDelay' and query like 'vacuum%' and query_start < now() - interval '1s')";
    await().until(() -> a.sql(isSlow).equals("t"));
    counters.close();
    awaitEnd();
  }

  private static long measureHeap() {
    var memory = ManagementFactory.getMemoryMXBean();
    memory.gc();
    return memory.getHeapMemoryUsage().getUsed();
  }

  private void startAgent() {
    runner = new ReconciliationRunner(instance.gate());
    counters = new AutovacuumCounters(instance, new TaskWorker(task));
    counters.addTo(runner);
  }

  private void promote(int timeline) {
    a.does(new LocalEffect.StartDetached());
    await().until(() -> a.standby().settled());
    a.does(
        new LocalEffect.Promote(
            new Timeline(timeline, 4711 + timeline),
            cluster.number(),
            DurabilityRule.NONE_REQUIRED));
  }

  private void turn(Goal goal, int minutesLater) {
    now = now.plus(Duration.ofMinutes(minutesLater));
    instance.gate().setMode(AgentMode.of(goal));
    Turn turn = await().until(() -> new Turn(a.facts(), goal, now, false), Turn::answers);
    assertThat(runner.run(turn)).isEmpty();
  }

  private void beginRound() {
    turn(primary, 0);
    turn(primary, 5);
  }

  private void beginSlowTable() {
    beginRound();
    await().atMost(Duration.ofMinutes(1)).until(this::isInSlowTable);
  }

  private boolean isInSlowTable() throws SQLException {
    return a.sql(
            "select exists (select from pg_stat_activity where wait_event = 'PgSleep' and query like 'analyze%')")
        .equals("t");
  }

  private void awaitEnd() {
    assertThat(task.awaitIdle(Duration.ofMinutes(2))).isTrue();
    await().until(() -> !isInSlowTable());
  }

  /** Returns how often each table was analyzed or vacuumed. */
  private String awaitVisits() throws SQLException {
    awaitEnd();
    return a.sql(
        """
        select coalesce(string_agg(concat(c.relname, case when relid <> c.oid then '''s TOAST' end, ' ', analyze_count + vacuum_count),
          ', ' order by c.relname, relid), '')
        from pg_class c join pg_stat_all_tables on relid in (c.oid, c.reltoastrelid)
        where relnamespace = 'public'::regnamespace and analyze_count + vacuum_count > 0
        """);
  }
}
