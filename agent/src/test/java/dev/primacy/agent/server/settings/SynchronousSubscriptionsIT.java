package dev.primacy.agent.server.settings;

import static dev.primacy.agent.local.TestCluster.await;
import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.agent.local.OrdinaryUser;
import dev.primacy.agent.local.TestCluster;
import dev.primacy.agent.local.TestServer;
import dev.primacy.core.durability.DurabilityRule;
import dev.primacy.core.effect.LocalEffect.LoadRule;
import dev.primacy.os.linux.Libc;
import dev.primacy.os.linux.RunningProcesses;
import dev.primacy.postgres.session.SuperuserSession;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

@ExtendWith(OrdinaryUser.class)
@Tag("version-dependent")
class SynchronousSubscriptionsIT {

  private static final String TABLE = "create table public.t (i int primary key)";

  @Test
  void thePublisherKeepsTheRowsThatNoStandbyHasEvenIfOnlyThePostmasterDies() throws Exception {
    try (TestCluster cluster = new TestCluster()) {
      TestServer publisher = cluster.primary("p");
      publisher.execute("alter system set wal_level = logical");
      publisher.stopCleanly();
      publisher.config.directory().removeStandbySignal();
      publisher.byHand().pgCtl("start", "-l", "/dev/null");
      publisher.execute(TABLE, "create publication p for table public.t");
      TestServer a = cluster.primary("a");
      TestServer b = cluster.standby("b", a, 101);
      a.does(new LoadRule(cluster.number(), DurabilityRule.anyOf(1, List.of(b.grant(101)))));
      a.execute("create database \"Sho'p\" template template0");
      try (SuperuserSession shop =
          SuperuserSession.open(a.config, "Sho'p", TestServer.WAIT_TIMEOUT)) {
        shop.execute(TABLE);
        shop.execute(
            "create subscription fast connection '' publication p with (connect = false, synchronous_commit = local)");
        shop.execute(
            "create subscription \"a\"\"; b\" connection 'host=%s port=%d dbname=postgres' publication p with (slot_name = s, copy_data = false)"
                .formatted(publisher.config.admin().socketDir(), publisher.config.listen().port()));
      }
      String levels = "select string_agg(subsynccommit, ' ' order by subname) from pg_subscription";
      await().until(() -> a.isPrimary() && a.sql(levels).equals("on local"));

      b.signalAll(Libc.SIGSTOP);
      String before =
          publisher.sql("insert into public.t values (1) returning pg_current_wal_insert_lsn()");
      String waiting =
          "select coalesce(max(pid), 0) from pg_stat_activity where wait_event = 'SyncRep' and backend_type like 'logical%'";
      int worker = await().until(() -> Integer.parseInt(a.sql(waiting)), pid -> pid > 0);
      await().until(() -> RunningProcesses.find(worker).orElseThrow().state() == 'T');
      Libc.kill(a.postmaster(), Libc.SIGKILL);

      await().until(() -> publisher.sql("select active from pg_replication_slots").equals("f"));
      assertThat(
              publisher.sql(
                  "select confirmed_flush_lsn <= '%s' from pg_replication_slots".formatted(before)))
          .isEqualTo("t");
      b.signalAll(Libc.SIGCONT);
    }
  }
}
