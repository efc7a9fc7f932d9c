package dev.primacy.agent.rebuild;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.agent.local.DivergedServers;
import dev.primacy.agent.local.OrdinaryUser;
import dev.primacy.agent.local.RejoinFixture;
import dev.primacy.agent.local.TestCluster;
import dev.primacy.agent.local.TestServer;
import dev.primacy.agent.replication.copy.CloneSlots;
import dev.primacy.core.TestPostgres;
import dev.primacy.core.config.BackupSettings;
import dev.primacy.core.config.CloneSettings;
import dev.primacy.core.config.ClusterConfiguration;
import dev.primacy.core.config.Policy;
import dev.primacy.core.config.PostgresConfiguration;
import dev.primacy.core.durability.DurabilityRule;
import dev.primacy.core.effect.LocalEffect.Clone;
import dev.primacy.core.effect.LocalEffect.CreateDatabaseCluster;
import dev.primacy.core.effect.LocalEffect.Detach;
import dev.primacy.core.effect.LocalEffect.Promote;
import dev.primacy.core.effect.LocalEffect.Rewind;
import dev.primacy.core.effect.LocalEffect.StartDetached;
import dev.primacy.core.effect.LocalEffect.Stop;
import dev.primacy.core.id.Address;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.wal.Lsn;
import dev.primacy.core.wal.Position;
import dev.primacy.core.wal.Timeline;
import dev.primacy.os.Deadline;
import dev.primacy.os.ProgramRunner;
import dev.primacy.os.linux.Libc;
import dev.primacy.postgres.LocalInstance;
import dev.primacy.postgres.datadir.LocalServerSettings;
import dev.primacy.postgres.datadir.ReplacementPaths;
import dev.primacy.postgres.process.EffectOutcome;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Tests which data are not rewound, and what follows an interrupted rewind. */
@ExtendWith(OrdinaryUser.class)
@Tag("version-dependent")
class RewindFailuresIT extends RejoinFixture {

  @Test
  void dataWithoutChecksumsAreLeftToAClone() throws Exception {
    a.does(new StartDetached());
    a.stopCleanly();
    String program = a.config.binaryPath("pg_checksums").toString();
    List<String> disable = List.of(program, "--disable", "-D", a.config.dataDir().toString());
    assertThat(
            EffectOutcome.of(
                new ProgramRunner(disable).run(Deadline.after(TestServer.WAIT_TIMEOUT))))
        .isEqualTo(EffectOutcome.DONE);
    long logged = Files.size(a.config.serverLog());
    a.refuses(new Rewind(b.address(), 41));
    assertThat(a.facts().describeTrouble().orElseThrow()).contains("wal_log_hints");
    assertThat(a.facts().rebuild().rewindPending()).isFalse();
    assertThat(Files.size(a.config.serverLog())).as("nothing was started").isEqualTo(logged);
    a.does(new Clone(b.address(), 41));
    parted.follows();
  }

  @Test
  void hintsMustHaveBeenLoggedSinceTheFork() throws Exception {
    try (TestCluster other = new TestCluster()) {
      TestServer primary = other.primary("p");
      TestServer chosen = other.standby("q", primary, 21);
      TestServer early = withoutHints(other.detached("r"));
      TestServer late = withoutHints(other.detached("s"));
      restartWithHints(early);
      TestCluster.attach(early, primary, 22);
      TestCluster.attach(late, primary, 23);
      awaitReplayed(chosen, primary);
      chosen.does(new Detach());
      primary.execute("create table public.t ()");
      awaitReplayed(early, primary);
      awaitReplayed(late, primary);
      primary.kill();
      restartWithHints(late);
      chosen.does(new Promote(new Timeline(2, 4711), 24, DurabilityRule.NONE_REQUIRED));
      late.refuses(new Rewind(chosen.address(), 41));
      assertThat(late.facts().describeTrouble().orElseThrow()).contains("wal_log_hints");
      assertThat(late.facts().rebuild().rewindPending()).isFalse();
      early.does(new Rewind(chosen.address(), 41));
    }
  }

  private static void awaitReplayed(TestServer standby, TestServer primary) {
    Lsn written = primary.primary().flushed();
    TestCluster.await().until(() -> !standby.standby().replayed().isBefore(written));
  }

  private static TestServer withoutHints(TestServer server) throws Exception {
    restartWithChecksums(server, "--disable");
    return server;
  }

  private static void restartWithHints(TestServer server) throws Exception {
    restartWithChecksums(server, "--enable");
  }

  private static void restartWithChecksums(TestServer server, String option) throws Exception {
    server.stopCleanly();
    List<String> command =
        List.of(
            server.config.binaryPath("pg_checksums").toString(),
            option,
            server.config.dataDir().toString());
    assertThat(
            EffectOutcome.of(
                new ProgramRunner(command).run(Deadline.after(TestServer.WAIT_TIMEOUT))))
        .isEqualTo(EffectOutcome.DONE);
    server.does(new StartDetached());
    TestCluster.await().until(() -> server.standby().settled());
  }

  @Test
  void anotherDatabaseOfAnotherVersionIsStoppedAndCloned() throws Exception {
    TestServer c = parted.cluster.server("c", true);
    c.does(new CreateDatabaseCluster(7));
    Files.writeString(c.config.dataDir().resolve("PG_VERSION"), "13\n");
    c.refuses(new Rewind(b.address(), 41));
    assertThat(c.facts().describeTrouble().orElseThrow()).contains("another database");
    assertThat(c.facts().rebuild().rewindPending()).isFalse();
    c.does(new Stop());
    c.does(new Clone(b.address(), 41));
    c.does(new StartDetached());
    TestCluster.attach(c, b, 42);
  }

  @Test
  void dataThatDidNotDivergeAreLeftAlone() throws Exception {
    TestServer c = parted.cluster.detached("c");
    c.refuses(new Rewind(b.address(), 41));
    assertThat(c.facts().describeTrouble().orElseThrow()).contains("nothing to rewind");
    c.does(new StartDetached());
    TestCluster.attach(c, b, 43);
  }

  @Test
  void aPrimaryIsNotRewound() throws Exception {
    b.refuses(new Rewind(b.address(), 41));
    assertThat(b.isPrimary()).isTrue();
  }

  /** Another process may start the server after it was stopped for the rewind. */
  @Test
  void dataThatAreInUseAreNotMovedAway() throws Exception {
    LocalInstance instance = new LocalInstance(a.config);
    Address source = Address.parse(b.address()).orElseThrow();
    DataDirectoryRewinder rewinding =
        new DataDirectoryRewinder(instance, new CloneSlots(instance::config), source, 41, _ -> {});
    Deadline inTime = Deadline.after(TestServer.WAIT_TIMEOUT);
    a.does(new StartDetached());
    assertThat(rewinding.moveAside(inTime)).isInstanceOf(EffectOutcome.Failed.class);
    a.signalAll(Libc.SIGSTOP);
    Libc.kill(a.postmaster(), Libc.SIGKILL);
    TestCluster.await().until(() -> instance.findPostmaster().isEmpty());
    assertThat(rewinding.moveAside(inTime))
        .as("left behind")
        .isInstanceOf(EffectOutcome.Failed.class);
    a.does(new Stop());
    assertThat(rewinding.moveAside(inTime)).isEqualTo(EffectOutcome.DONE);
    instance.close();
  }

  @Test
  void dataThatAreStartedDuringACloneAreNeitherReplacedNorDeleted() throws Exception {
    try (LocalInstance instance = new LocalInstance(a.config)) {
      DataDirectoryCloner cloning =
          new DataDirectoryCloner(
              instance, new CloneSlots(instance::config), Address.parse(b.address()), 41, _ -> {});
      Deadline inTime = Deadline.after(TestServer.WAIT_TIMEOUT);
      assertThat(cloning.copyFromPrimary(inTime)).isEqualTo(EffectOutcome.DONE);
      a.does(new StartDetached());
      assertThat(cloning.swapCopyIntoPlace(inTime).toString()).contains("still runs");
      Files.createFile(a.config.deleteOldDataSignalFile());
      assertThat(cloning.deleteOldDataIfRequested(inTime).toString()).contains("still runs");
    }
    TestCluster.await()
        .until(() -> DivergedServers.rows(a).equals("1 2 3 " + DivergedServers.LOST));
  }

  @Test
  void aRewindWaitsForSpaceAndReleasesItsSlotIfThereIsAnArchive() throws Exception {
    Path runs = Files.createFile(parted.cluster.root().resolve("runs"));
    // The attempt leaves a partial journal, as if that had filled the disk.
    String full =
        """
        echo >>%1$s; mkdir -p %2$s; head -c 32M /dev/zero >%2$s/partial
        echo 'pg_rewind: error: No space left on device' >&2; exit 1
        """
            .formatted(runs, ReplacementPaths.of(a.config).journal().path());
    BackupSettings backup =
        new BackupSettings(
            Optional.of("false"),
            BackupSettings.DEFAULT.maxArchiveDelay(),
            Optional.empty(),
            Optional.empty());
    PostgresConfiguration postgres =
        new PostgresConfiguration(
            new TreeMap<>(), List.of(), List.of(), new TreeMap<>(), backup, CloneSettings.DEFAULT);
    a.restartAgent(
        parted
            .withProgram("pg_rewind", full)
            .withClusterConfiguration(new ClusterConfiguration(1, Policy.QUORUM, postgres)));

    // Another test may free space on this disk, which rightly ends the wait.
    TestCluster.await()
        .until(() -> {
          long before = Files.size(runs);
          a.refuses(new Rewind(b.address(), 41));
          return before > 0 && Files.size(runs) == before;
        });

    assertThat(b.sql("select count(*) from pg_replication_slots where slot_name ~ 'clone'"))
        .isEqualTo("0");
    assertThat(a.facts().describeTrouble().orElseThrow()).contains("waits for space");
    assertThat(a.facts().rebuild().rewindPending()).isTrue();
    a.does(new StartDetached());
    assertThat(DivergedServers.rows(a)).isEqualTo("1 2 3 " + DivergedServers.LOST);
  }

  /** The control file would hide the WAL that is not replayed from {@code pg_rewind}. */
  @Test
  void aStandbyIsNotStoppedForItsRewindWhileItsReplayStalls() throws Exception {
    TestServer next = parted.cluster.standby("c", b, 21);
    TestServer late = parted.cluster.standby("d", b, 22);
    next.does(new Detach());
    late.execute("select pg_wal_replay_pause()");
    TestCluster.await()
        .until(() -> late.sql("select pg_get_wal_replay_pause_state()").equals("paused"));
    b.execute("insert into public.t values (" + DivergedServers.LOST + ")");
    String received =
        "select pg_last_wal_receive_lsn() >= '%s'"
            .formatted(b.sql("select pg_current_wal_flush_lsn()"));
    TestCluster.await().until(() -> late.sql(received).equals("t"));
    late.does(new Detach());
    next.does(new Promote(new Timeline(3, 4712), 23, DurabilityRule.NONE_REQUIRED));
    int startup =
        Integer.parseInt(
            late.sql("select pid from pg_stat_activity where backend_type = 'startup'"));
    Libc.kill(startup, Libc.SIGSTOP);

    CompletableFuture.runAsync(() -> late.refuses(new Rewind(next.address(), 41)))
        .get(1, TimeUnit.MINUTES);

    assertThat(DivergedServers.rows(late)).isEqualTo("1 2 3 4");
    assertThat(late.facts().describeTrouble().orElseThrow())
        .contains("not yet replayed its own WAL");
    assertThat(late.facts().rebuild().rewindPending()).isTrue();
    Libc.kill(startup, Libc.SIGCONT);
    late.does(new Rewind(next.address(), 41));
    late.does(new StartDetached());
    TestCluster.attach(late, next, 42);
    assertThat(DivergedServers.rows(late)).isEqualTo("1 2 3 4");
  }

  @Test
  void nothingIsTouchedWhereTheSourceDoesNotAnswer() throws Exception {
    b.does(new Stop());
    for (int attempt = 0; attempt < 4; attempt++) {
      a.refuses(new Rewind(b.address(), 41));
    }
    assertThat(a.facts().rebuild().rewindPending()).isTrue();
    a.does(new StartDetached());
    assertThat(DivergedServers.rows(a)).isEqualTo("1 2 3 " + DivergedServers.LOST);
  }

  @Test
  void saysHowFarItIsAndIsNotFoundMeanwhile() throws Exception {
    Path enough = parted.cluster.root().resolve("enough");
    String script = "\"$REAL\" \"$@\" || exit; until [ -e " + enough + " ]; do sleep 0.02; done";
    a.restartAgent(parted.withRewind(script));
    Thread rewind = Thread.ofVirtual().start(() -> a.does(new Rewind(b.address(), 41)));
    TestCluster.await().until(() -> a.details().getCopying().getDoneBytes() > 0);
    assertThat(a.facts().server()).isEqualTo(new ObservedServer.Absent());
    Files.createFile(enough);
    rewind.join();
    assertThat(a.details().hasCopying()).isFalse();
    parted.follows();
  }

  /** pg_rewind is killed and leaves a directory that looks complete. */
  @Test
  void aDirectoryWhoseRewindIsAlwaysCutOffIsNeverStartedAndMakesWayForAClone() throws Exception {
    TestServer cut = a;
    LocalServerSettings failing = parted.withRewind("\"$REAL\" \"$@\" && kill -9 $$");
    cut.restartAgent(failing);
    cut.refuses(new Rewind(b.address(), 41));
    assertThat(cut.facts().server()).isEqualTo(new ObservedServer.Absent());
    assertThat(cut.facts().token()).isEmpty();
    cut.restartAgent();
    assertThat(cut.facts().server()).isEqualTo(new ObservedServer.Absent());
    cut.refuses(new StartDetached());
    cut.restartAgent(failing);
    for (int attempt = 0; attempt < 3; attempt++) {
      assertThat(cut.facts().rebuild().rewindPending()).isTrue();
      cut.refuses(new Rewind(b.address(), 41));
    }
    assertThat(cut.facts().rebuild().rewindPending()).isFalse();
    cut.does(new Clone(b.address(), 41));
    parted.follows();
    assertThat(a.config.dataDir().resolve(ReplacementPaths.WORK)).doesNotExist();
  }

  @Test
  void theDataAreBackInPlaceIfTheConnectionFailsBeforeAnyChange() throws Exception {
    a.restartAgent(
        parted.withRewind("exec \"$REAL\" \"$@\" --source-server='host=127.0.0.1 port=1'"));
    for (int attempt = 0; attempt < 3; attempt++) {
      a.refuses(new Rewind(b.address(), 41));
    }
    assertThat(a.facts().rebuild().rewindPending()).isTrue();
    a.does(new StartDetached());
    TestCluster.await()
        .until(() -> DivergedServers.rows(a).equals("1 2 3 " + DivergedServers.LOST));
  }

  @Test
  void anInterruptedRewindIsRepeatedFromTheNextPrimary() throws Exception {
    TestServer c = parted.cluster.standby("c", b, 21);
    b.execute("create table public.big as select generate_series(1, 20000) as n");
    Lsn written = b.primary().flushed();
    TestCluster.await().until(() -> !c.standby().replayed().isBefore(written));
    c.does(new Detach());
    TestCluster.await().until(() -> c.standby().settled());
    // The first attempt copies these changes, which the next primary never gets.
    b.execute(
        "update public.big set n = 0",
        "insert into public.t select generate_series(10, 9000)",
        "checkpoint");
    a.parameter("work_mem", "9MB");
    a.restartAgent(parted.withRewind("\"$REAL\" \"$@\" && kill -9 $$"));
    a.refuses(new Rewind(b.address(), 41));
    b.kill();
    c.does(new Promote(new Timeline(3, 4712), 22, DurabilityRule.NONE_REQUIRED));

    a.restartAgent();
    assertThat(a.facts().rebuild().rewindPending()).isTrue();
    a.does(new Rewind(c.address(), 42));

    a.does(new StartDetached());
    TestCluster.attach(a, c, 43);
    assertThat(DivergedServers.rows(a)).isEqualTo("1 2 3 4");
    assertThat(a.sql("select sum(n) from public.big")).isEqualTo("200010000");
    assertThat(a.sql("show work_mem")).isEqualTo("9MB");
    assertThat(a.config.dataDir().resolve(ReplacementPaths.WORK)).doesNotExist();
  }

  /** The journal can undo only what a rewind from its own checkpoint has overwritten. */
  @Test
  void anInterruptedRewindIsNotRepeatedFromAnotherCheckpoint() throws Exception {
    try (DivergedServers other = new DivergedServers(TestPostgres.selected(), "checkpoint")) {
      TestServer cut = other.a;
      cut.restartAgent(other.withRewind("\"$REAL\" \"$@\" && kill -9 $$"));
      cut.refuses(new Rewind(other.b.address(), 41));
      TestServer early = other.cluster.detached("c");
      TestCluster.await().until(() -> early.standby().settled());
      early.does(new Promote(new Timeline(3, 4712), 22, DurabilityRule.NONE_REQUIRED));
      cut.restartAgent();

      cut.refuses(new Rewind(early.address(), 42));

      assertThat(cut.facts().describeTrouble().orElseThrow()).contains("another checkpoint");
      assertThat(cut.facts().rebuild().rewindPending()).isFalse();
      assertThat(cut.facts().server()).isEqualTo(new ObservedServer.Absent());
    }
  }

  @Test
  void theDataStayIfTheSourceHasRemovedTheWalSinceTheFork() throws Exception {
    b.execute("select pg_switch_wal()", "checkpoint");
    Position fork = b.primary().lineage().branches().getFirst();
    for (int timeline = 1; timeline <= 2; timeline++) {
      Files.delete(
          b.config
              .directory()
              .walDirectory()
              .resolve("%08X%016X".formatted(timeline, fork.lsn().value() >> 24)));
    }
    a.refuses(new Rewind(b.address(), 41));
    assertThat(a.facts().rebuild().rewindPending()).isFalse();
    assertThat(a.facts().server()).isInstanceOf(ObservedServer.Down.class);
  }
}
