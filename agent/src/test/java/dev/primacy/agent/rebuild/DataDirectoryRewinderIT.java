package dev.primacy.agent.rebuild;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.agent.local.DivergedServers;
import dev.primacy.agent.local.OrdinaryUser;
import dev.primacy.agent.local.RejoinFixture;
import dev.primacy.agent.local.TestCluster;
import dev.primacy.agent.local.TestServer;
import dev.primacy.core.durability.DurabilityRule;
import dev.primacy.core.effect.LocalEffect.Detach;
import dev.primacy.core.effect.LocalEffect.Promote;
import dev.primacy.core.effect.LocalEffect.Rewind;
import dev.primacy.core.effect.LocalEffect.StartDetached;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.wal.Lsn;
import dev.primacy.core.wal.Timeline;
import dev.primacy.os.linux.Libc;
import dev.primacy.os.linux.RunningProcesses;
import dev.primacy.postgres.datadir.AutoConf;
import dev.primacy.postgres.process.Postmaster;
import dev.primacy.postgres.session.SuperuserSession;
import java.nio.file.Files;
import java.nio.file.StandardOpenOption;
import java.sql.SQLException;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Tests the rewind of an old primary to the point where its history diverged from the new one's.
 */
@ExtendWith(OrdinaryUser.class)
@Tag("version-dependent")
class DataDirectoryRewinderIT extends RejoinFixture {

  @Test
  void anOldPrimaryIsTakenBackAndFollows() throws Exception {
    a.does(new StartDetached());
    TestCluster.await().until(() -> a.standby().settled());
    assertThat(b.primary().lineage().contains(a.standby().end())).isFalse();
    a.does(new Rewind(b.address(), 41));
    assertThat(a.facts().server()).isEqualTo(new ObservedServer.Down(false));
    assertThat(a.facts().token()).hasValue(41);
    parted.follows();
  }

  @Test
  void aKilledOneIsBroughtToTheEndOfItsWalFirst() throws Exception {
    // The dry run need not get beyond the fork, because the control file names the checkpoint.
    a.restartAgent(
        parted.withProgram(
            "pg_rewind",
            """
            case "$*" in *--dry-run*) "$REAL" "$@" 2>&1 | grep diverged; exit 1 ;; esac
            exec "$REAL" "$@"
            """));
    a.does(new Rewind(b.address(), 41));
    parted.follows();
  }

  @Test
  void whatItBroughtIsDetachedAndThisHostsBeforeAnybodyCanStartIt() throws Exception {
    b.config.directory().removeStandbySignal();
    DivergedServers.run(b, "alter system set work_mem = '1GB'");
    a.parameter("maintenance_work_mem", "9MB");
    Files.writeString(
        a.config.hbaFile(), "host app app 10.9.0.0/16 reject\n", StandardOpenOption.APPEND);
    a.does(new Rewind(b.address(), 41));
    assertThat(a.config.dataDir().resolve("standby.signal")).exists();
    assertThat(Files.readString(a.config.hbaFile())).contains("10.9.0.0/16 reject");
    assertThat(Files.readString(a.config.configFile())).contains("maintenance_work_mem = '9MB'");
    assertThat(Files.readString(a.config.dataDir().resolve("primacy.conf")))
        .contains("port = '" + a.config.listen().port() + "'");
    AutoConf conf = a.config.directory().readAutoConf();
    assertThat(conf.getValue("synchronous_standby_names")).hasValue(DurabilityRule.SENTINEL);
    assertThat(conf.getValue("primary_conninfo")).hasValue("");
    assertThat(conf.getValue("work_mem")).isEmpty();
    a.does(new StartDetached());
    assertThat(a.sql("show port")).isEqualTo(Integer.toString(a.config.listen().port()));
    assertThat(parted.besideData()).containsExactly("data", "data.primacy-quarantine", "state");
  }

  /**
   * In this case {@code pg_rewind} up to version 15 reports success and says that there is nothing
   * to do.
   */
  @Test
  void onlyASourceOfVersion15MakesACheckpointAfterItsPromotion() throws Exception {
    assertThat(b.sql("select timeline_id from pg_control_checkpoint()")).isEqualTo("1");
    a.does(new Rewind(b.address(), 41));
    assertThat(b.log().contains("checkpoint starting: immediate"))
        .isEqualTo(b.config.directory().readMajorVersion() == 15);
    parted.follows();
  }

  @Test
  void itOpensDetachedThoughTheSourceWroteOnAllTheTime() throws Exception {
    AtomicBoolean writing = new AtomicBoolean(true);
    Thread writer = Thread.ofVirtual().start(() -> write(writing));
    try {
      a.does(new Rewind(b.address(), 41));
    } finally {
      writing.set(false);
      writer.join();
    }
    parted.follows();
  }

  private void write(AtomicBoolean writing) {
    try (SuperuserSession session = b.session()) {
      session.execute("create table public.noise (text text)");
      while (writing.get()) {
        session.execute(
            "insert into public.noise select repeat('x', 500) from generate_series(1, 50)");
      }
    } catch (SQLException e) {
      throw new IllegalStateException(e);
    }
  }

  /** On an idle source no WAL would follow the last record, so the rewind must write some. */
  @Test
  void doesNotWaitForAnIdleSourceToWriteByItself() throws Exception {
    int writer =
        Postmaster.of(b.config.dataDir()).orElseThrow().listChildren().stream()
            .map(RunningProcesses.ProcessInfo::pid)
            .filter(pid -> RunningProcesses.readTitle(pid).contains("background writer"))
            .findFirst()
            .orElseThrow();
    Libc.kill(writer, Libc.SIGSTOP);
    a.restartAgent(parted.with(a.config.binDir(), DivergedServers.HURRY));
    a.does(new Rewind(b.address(), 41));
    Libc.kill(writer, Libc.SIGCONT);
    parted.follows();
  }

  /**
   * A standby accepts sessions before it has replayed all received WAL, and might be stopped then.
   */
  @Test
  void allOfItsWalIsReplayedBeforeAnythingIsCompared() throws Exception {
    try (TestCluster other = new TestCluster()) {
      TestServer primary = other.primary("p");
      TestServer chosen = other.standby("q", primary, 21);
      TestServer late = other.standby("r", primary, 22);
      DivergedServers.run(late, "alter system set recovery_min_apply_delay = '8s'");
      DivergedServers.run(late, "select pg_reload_conf()");
      TestCluster.await().until(() -> late.sql("show recovery_min_apply_delay").equals("8s"));
      DivergedServers.run(primary, "create table public.t as select 1 as n");
      awaitAll(chosen, primary);
      chosen.does(new Detach());
      DivergedServers.run(primary, "insert into public.t values (" + DivergedServers.LOST + ")");
      awaitAll(late, primary);
      primary.kill();
      late.kill();
      chosen.does(new Promote(new Timeline(2, 4711), 23, DurabilityRule.NONE_REQUIRED));
      late.does(new Rewind(chosen.address(), 41));
      late.does(new StartDetached());
      TestCluster.attach(late, chosen, 42);
    }
  }

  private static void awaitAll(TestServer standby, TestServer primary) {
    Lsn written = primary.primary().flushed();
    TestCluster.await().until(() -> !standby.standby().end().lsn().isBefore(written));
  }
}
