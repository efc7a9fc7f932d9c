package dev.primacy.agent.rebuild;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.agent.local.DivergedServers;
import dev.primacy.agent.local.OrdinaryUser;
import dev.primacy.agent.local.TestCluster;
import dev.primacy.agent.local.TestServer;
import dev.primacy.core.TestPostgres;
import dev.primacy.core.effect.LocalEffect.Rewind;
import dev.primacy.postgres.session.SuperuserSession;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Tests a rewind whose source has not ended a checkpoint since its promotion. Recovery then starts
 * at the source's last restartpoint, before the last common checkpoint.
 */
@ExtendWith(OrdinaryUser.class)
@SuppressWarnings("NullAway.Init") // each test calls begin()
class RewindStartIT {

  private DivergedServers parted;
  private TestServer a;
  private TestServer b;

  private void begin(Path binDir) throws Exception {
    parted =
        new DivergedServers(
            binDir,
            "select pg_switch_wal()",
            // The checkpoint after the promotion spreads these pages over minutes.
            "create table public.big with (fillfactor = 10) as select generate_series(1, 20000)",
            "select pg_switch_wal()",
            "checkpoint");
    a = parted.a;
    b = parted.b;
    b.execute("alter system set wal_keep_size = 0", "select pg_reload_conf()");
  }

  @AfterEach
  void end() throws IOException {
    parted.close();
  }

  /** On 16 and 17, a checkpoint keeps only the WAL that the slots needed when it began. */
  @Test
  void theSourceKeepsTheWalFromTheStartOfRecovery() throws Exception {
    begin(TestPostgres.newest());
    String first = b.sql("select redo_wal_file from pg_control_checkpoint()");

    assertThat(rewindDuring("checkpoint")).isTrue();

    assertThat(a.config.dataDir().resolve("backup_label")).content().contains(first);
    assertThat(a.config.directory().walDirectory().resolve(first)).exists();
    parted.follows();
  }

  @Test
  void theRewindIsRepeatedIfThatWalIsRemovedAnyway() throws Exception {
    begin(TestPostgres.withRewindBeforeCheckpoint());
    assertThat(
            rewindDuring(
                "select pg_drop_replication_slot(slot_name) from pg_replication_slots; checkpoint"))
        .isFalse();

    assertThat(a.facts().rebuild().rewindPending()).isTrue();
    a.does(new Rewind(b.address(), 41));
    parted.follows();
  }

  @Test
  void theRepeatedRewindReplacesASlotThatTheCheckpointHasInvalidated() throws Exception {
    begin(TestPostgres.withRewindBeforeCheckpoint());
    String lost = "select bool_and(wal_status = 'lost')::text from pg_replication_slots";
    b.execute("alter system set max_slot_wal_keep_size = 0", "select pg_reload_conf()");
    assertThat(rewindDuring("checkpoint")).isFalse();
    assertThat(b.sql(lost)).isEqualTo("true");
    b.execute("alter system set max_slot_wal_keep_size = -1", "select pg_reload_conf()");

    a.does(new Rewind(b.address(), 41));

    assertThat(b.sql(lost)).isEqualTo("false");
    parted.follows();
  }

  /** The lock holds pg_rewind after it has read the control file, and before it lists the files. */
  private boolean rewindDuring(String statements) throws Exception {
    Path hold = parted.cluster.root().resolve("hold");
    a.restartAgent(
        parted.withRewind(
            "mkdir -p %1$s; until [ -e %1$s/end ]; do sleep 0.02; done; exec \"$REAL\" \"$@\""
                .formatted(hold)));
    CompletableFuture<Boolean> done =
        CompletableFuture.supplyAsync(() -> a.local.perform(new Rewind(b.address(), 41)));
    TestCluster.await().until(() -> Files.exists(hold));
    try (SuperuserSession session = b.session()) {
      session.execute("begin; lock pg_tablespace");
      Files.createFile(hold.resolve("end"));
      String waits =
          "select from pg_stat_get_activity(null) where wait_event = 'relation' and query ~ 'pg_ls_dir'";
      TestCluster.await()
          .until(() -> {
            session.execute("select pg_stat_clear_snapshot()");
            return !session.query(waits, _ -> true).isEmpty();
          });
      session.execute(statements + "; commit");
    }
    return done.join();
  }
}
