package dev.primacy.agent.local;

import static dev.primacy.api.v1.ServerFindingKind.SERVER_FINDING_KIND_UNREAD_SLOT;
import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.api.v1.ServerFinding;
import dev.primacy.core.durability.DurabilityRule;
import dev.primacy.core.effect.LocalEffect.LoadRule;
import dev.primacy.core.node.ContractWorld.Hold;
import dev.primacy.core.wal.Lsn;
import dev.primacy.os.ProgramRunner;
import dev.primacy.os.linux.Libc;
import dev.primacy.postgres.session.SuperuserSession;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Tests that backup tools, subscribers and archives are not disturbed by Primacy. */
@ExtendWith(OrdinaryUser.class)
class OtherFailoverToolsIT {

  private static final String END_OF_WAL = "select pg_current_wal_insert_lsn()";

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
    b.signalAll(Libc.SIGCONT);
    cluster.close();
  }

  /** A new agent ends the walsenders that may use a lower W. A backup is none of them. */
  @Test
  void aBackupToolKeepsItsConnectionWhenTheAgentRestarts() throws Exception {
    LoadRule rule = new LoadRule(12, DurabilityRule.anyOf(1, List.of(b.grant(101))));
    a.does(rule);
    a.sql("select pg_create_physical_replication_slot('backup', true)");
    String backup =
        "select max(pid) from pg_stat_replication"
            + " where application_name = 'pg_receivewal' and flush_lsn is not null";
    String standby = "select max(pid) from pg_stat_replication where application_name like 'b_%'";
    Process tool = receiveWal();
    try {
      TestCluster.await().until(() -> !a.sql(backup).equals("null"));
      String before = a.sql(backup);
      String replaced = a.sql(standby);
      a.restartAgent();
      a.does(new LoadRule(13, DurabilityRule.anyOf(2, rule.rule().syncStandbys())));
      TestCluster.await().until(() -> !List.of(replaced, "null").contains(a.sql(standby)));
      assertThat(a.sql(backup)).isEqualTo(before);
    } finally {
      tool.destroyForcibly();
    }
  }

  private Process receiveWal() throws IOException {
    Path files = Files.createDirectory(cluster.root().resolve("received"));
    ProgramRunner command =
        new ProgramRunner(
            List.of(
                a.config.binaryPath("pg_receivewal").toString(),
                "--host=127.0.0.1",
                "--port=" + a.config.listen().port(),
                "--username=" + a.config.replication().user(),
                "--directory=" + files,
                "--slot=backup",
                "--status-interval=1"));
    return command
        .withEnvironment(Map.of("PGPASSFILE", a.config.passFile().toString()))
        .start(cluster.root().resolve("log"));
  }

  /** With WAL left to replay, PostgreSQL would not connect again. */
  @Test
  void aStalledStandbyCountsAsGoneButKeepsItsStream() throws Exception {
    String walsender = "select max(pid) from pg_stat_replication where application_name = 'b_101'";
    String before = a.sql(walsender);
    try (HeldReplay replay = new HeldReplay()) {
      replay.begin(Hold.DELAYED, b, a);
      b.signalAll(Libc.SIGSTOP);
      TestCluster.await().until(() -> a.primary().findWalsender("b_101").isEmpty());
      b.signalAll(Libc.SIGCONT);

      assertThat(a.sql(walsender)).isEqualTo(before);
      TestCluster.await().until(() -> a.primary().findWalsender("b_101").isPresent());
    }
  }

  /** Otherwise each {@code archive_timeout} would archive a whole WAL file for nothing. */
  @Test
  void aServerToWhichNobodyWritesIsNotWrittenToByItsAgent() throws Exception {
    TestCluster.await()
        .until(() -> {
          Lsn before = Lsn.parse(a.sql(END_OF_WAL));
          long began = System.nanoTime();
          Awaitility.await()
              .pollInterval(Duration.ofMillis(100))
              .until(() -> {
                Object _ = a.primary(); // an observation also starts the agent's own commits
                return System.nanoTime() - began > Duration.ofSeconds(3).toNanos();
              });
          return Lsn.parse(a.sql(END_OF_WAL)).equals(before);
        });
    a.sql("select pg_current_xact_id()");
    String end = a.sql(END_OF_WAL);
    TestCluster.await()
        .until(() -> {
          Object _ = a.primary();
          return !a.sql(END_OF_WAL).equals(end);
        });
  }

  /** After a switchover, the slot of a backup tool stays on the old primary and fills its disk. */
  @Test
  void aSlotThatNobodyReadsIsReported() throws Exception {
    try (SuperuserSession session = b.session()) {
      session.execute("select pg_create_physical_replication_slot('backup', true)");
      session.execute("alter system set wal_keep_size = 0");
      session.execute("alter system set max_wal_size = '32MB'");
      session.execute("select pg_reload_conf()");
    }
    assertThat(unreadSlots()).isEmpty();
    for (int files = 0; files < 3; files++) {
      a.sql("select pg_logical_emit_message(true, '', '')");
      a.sql("select pg_switch_wal()");
    }
    TestCluster.await().until(() -> unreadSlots().equals(List.of("backup")));
  }

  private List<String> unreadSlots() {
    return b.details().getFindingsList().stream()
        .filter(f -> f.getKind() == SERVER_FINDING_KIND_UNREAD_SLOT)
        .map(ServerFinding::getName)
        .toList();
  }
}
