package dev.primacy.agent.local;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.core.durability.DurabilityRule;
import dev.primacy.core.effect.LocalEffect;
import java.nio.file.Files;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Tests what a server without clients sees of the agents. */
@ExtendWith(OrdinaryUser.class)
class IdleServerIT {
  private static final String BUSY_SESSIONS =
      """
      select count(*) from pg_stat_activity
      where backend_type = 'client backend' and pid <> pg_backend_pid() and query_start > now() - interval '2 s'
      """;

  @Test
  void onlyTheObservationPollsQuicklyAndChangesAreStillFound() throws Exception {
    try (TestCluster cluster = new TestCluster()) {
      TestServer a = cluster.primary("a");
      TestServer b = cluster.standby("b", a, 11);
      List<TestServer> both = List.of(a, b);
      both.forEach(one -> one.local.setNodes(Map.of("a", a.address(), "b", b.address())));
      await(both, () -> hasSlot(b, "primacy_a"));

      await(both, () -> a.sql(BUSY_SESSIONS).equals("1"));

      String nextXid = "select pg_snapshot_xmax(pg_current_snapshot())";
      String before = a.sql(nextXid);
      a.execute("select pg_create_physical_replication_slot('without_wal')");
      await(both, () -> !a.sql(nextXid).equals(before)); // this commit wakes the standby's agent
      await(both, () -> hasSlot(b, "without_wal"));
      a.execute("alter role primacy_replication nologin");
      await(both, () -> a.facts().describeTrouble().orElse("").contains("is locked"));
    }
  }

  @Test
  void theServerRecordsChangesButNoPolls() throws Exception {
    try (TestCluster cluster = new TestCluster()) {
      TestServer a = cluster.primary("a");
      a.execute(
          "create extension pg_stat_statements schema public",
          "alter system set shared_preload_libraries = pg_stat_statements",
          "alter system set log_statement = 'all'");
      a.config.directory().removeStandbySignal();
      a.byHand().pgCtl("restart", "-m", "fast");
      a.local.setNodes(Map.of("a", a.address(), "b", a.address()));

      await(List.of(a), () -> hasSlot(a, "primacy_b"));
      a.does(new LocalEffect.LoadRule(14, DurabilityRule.anyOf(1, List.of(a.grant(15)))));
      assertThat(a.isPrimary()).isTrue();

      assertThat(
              List.of(
                  Files.readString(a.byHand().log()),
                  a.sql("select string_agg(query, ' ') from public.pg_stat_statements")))
          .allSatisfy(recorded ->
              assertThat(recorded)
                  .contains(
                      "pg_create_physical_replication_slot",
                      "alter system set synchronous_standby_names")
                  .doesNotContain(
                      "pg_is_in_recovery", "pg_authid", "pg_file_settings", "pg_current_snapshot"));
    }
  }

  private static boolean hasSlot(TestServer server, String name) throws Exception {
    return server
        .sql("select count(*) from pg_replication_slots where slot_name = '" + name + "'")
        .equals("1");
  }

  /** The limit is half of the interval after which an idle agent reads everything anyway. */
  private static void await(List<TestServer> servers, Callable<Boolean> condition) {
    TestCluster.await()
        .atMost(Duration.ofMinutes(1))
        .pollInterval(Duration.ofMillis(100))
        .until(() -> {
          servers.forEach(TestServer::facts);
          return condition.call();
        });
  }
}
