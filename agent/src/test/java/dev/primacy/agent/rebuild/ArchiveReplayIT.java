package dev.primacy.agent.rebuild;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.agent.config.shell.ShellCommand;
import dev.primacy.agent.local.DivergedServers;
import dev.primacy.agent.local.TestCluster;
import dev.primacy.agent.local.TestServer;
import dev.primacy.core.config.CloneSettings;
import dev.primacy.core.durability.DurabilityRule;
import dev.primacy.core.effect.LocalEffect;
import dev.primacy.core.effect.LocalEffect.Detach;
import dev.primacy.core.effect.LocalEffect.Promote;
import dev.primacy.core.effect.LocalEffect.Rewind;
import dev.primacy.core.effect.LocalEffect.StartDetached;
import dev.primacy.core.effect.LocalEffect.Stop;
import dev.primacy.core.order.CloneOptions;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.wal.Timeline;
import dev.primacy.os.Deadline;
import dev.primacy.postgres.datadir.AgentFile;
import dev.primacy.postgres.process.EffectOutcome;
import dev.primacy.postgres.process.Postmaster;
import dev.primacy.postgres.session.SuperuserSession;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Test;

/** Standbys get the WAL that their primary has removed from the archive. */
class ArchiveReplayIT extends ArchivingFixture {

  @Test
  void aCatchUpAndAnInterruptedRewindLeaveOutWhatTheFencedPrimaryHasArchived() throws Exception {
    TestServer behind = stopped("c");
    TestServer b = stopped("b");
    b.parameter("archive_mode", "on");
    b.parameter("archive_command", a.sql("show archive_command"));
    b.parameter("wal_keep_size", "0");
    b.parameter("max_slot_wal_keep_size", "0");
    follows(b, a, "1");
    a.execute("insert into public.t values (2)");
    TestCluster.await().until(() -> DivergedServers.rows(b).equals("1 2"));
    b.does(new Detach());
    TestCluster.await().until(() -> b.standby().settled());
    assertThat(archive.resolve(writeAndRemove(a, 666))).exists();
    a.does(new Stop());
    b.does(new Promote(new Timeline(2, 4711), cluster.number(), DurabilityRule.NONE_REQUIRED));
    Path needed = archive.resolve(writeAndRemove(b, 3));
    b.execute("insert into public.t values (4)");

    behind.does(order(behind, b, CloneSettings.DEFAULT, LACKS_WAL));
    assertThat(fallbacks(behind)).isEmpty();
    follows(behind, b, "1 2 3 4");

    Rewind rewind =
        new Rewind(b.address(), order(a, b, CloneSettings.DEFAULT, CloneOptions.NONE).token());
    Path away = Files.move(needed, archive.resolve("away"));
    CompletableFuture<Boolean> cancelled = untilItWaits(a, rewind);
    a.local.cancelEffect();
    assertThat(cancelled.join()).isFalse();
    assertThat(a.facts().rebuild().rewindPending()).isTrue();
    Files.move(away, needed);
    a.does(rewind);
    follows(a, b, "1 2 3 4");

    // The same number and the same fork, but another promotion.
    Path history = archive.resolve("00000002.history");
    behind.does(new Stop());
    writeAndRemove(b, 5);
    failsAtOnceIfTheCommandIsNotInstalled(behind, b);
    Files.writeString(
        history,
        Files.readString(history)
            .replace("4711", "4712")
            .replace(Long.toHexString(4711), Long.toHexString(4712)));
    behind.does(order(behind, b, CloneSettings.DEFAULT, LACKS_WAL));
    assertThat(fallbacks(behind)).singleElement().asString().contains("another timeline 2");
  }

  private void failsAtOnceIfTheCommandIsNotInstalled(TestServer server, TestServer primary) {
    String working = restoreCommand;
    restoreCommand = "not-installed %f";
    var effect = order(server, primary, CloneSettings.DEFAULT, LACKS_WAL);
    restoreCommand = working;

    var done = CompletableFuture.supplyAsync(() -> server.local.perform(effect));
    Set<String> phases = new ConcurrentSkipListSet<>();
    TestCluster.await()
        .untilAsserted(() -> {
          phases.add(server.details().getCopying().getMethod());
          assertThat(done).as("after %s", phases).isCompletedWithValue(false);
        });

    assertThat(phases).noneMatch(phase -> phase.contains("cloned"));
    assertThat(server.facts().describeTrouble().orElseThrow()).contains("127", "keeps its data");
  }

  @Test
  void waitsForAnArchiveThatIsDownButNotWhenAnotherOrderComes() throws Exception {
    TestServer b = stopped("b");
    writeAndRemove(a, 2);
    Path last = archive.resolve(writeAndRemove(a, 3));
    Path away = Files.move(last, archive.resolve("away"));

    CompletableFuture<Boolean> cancelled = untilItWaits(b);
    assertThat(b.facts().server()).isInstanceOf(ObservedServer.Unresponsive.class);
    b.local.cancelEffect();
    assertThat(cancelled.join()).isFalse();
    assertThat(b.facts().server()).isInstanceOf(ObservedServer.Down.class);
    b.does(new Stop());

    CompletableFuture<Boolean> again = untilItWaits(b);
    Files.move(away, last);
    assertThat(again.join()).isTrue();
    assertThat(mark(b)).exists();
    follows(b, a, "1 2 3");
  }

  /** The segment of the fork is then only on the new primary, but the old one's is archived. */
  @Test
  void leavesOutWhatTheFencedPrimaryHasArchivedIfTheNextOneArchivesNothing() throws Exception {
    TestServer behind = stopped("c");
    writeAndRemove(a, 2);
    TestServer b = stopped("b");
    follows(b, a, "1 2");
    b.does(new Detach());
    TestCluster.await().until(() -> b.standby().settled());
    assertThat(archive.resolve(writeAndRemove(a, 666))).exists();
    a.does(new Stop());
    b.does(new Promote(new Timeline(2, 4711), cluster.number(), DurabilityRule.NONE_REQUIRED));
    b.execute("alter system set archive_command = 'false'", "select pg_reload_conf()");
    b.execute("insert into public.t values (3)");

    behind.does(order(behind, b, CloneSettings.DEFAULT, LACKS_WAL));

    assertThat(fallbacks(behind)).isEmpty();
    assertThat(mark(behind)).exists();
    assertThat(AgentFile.CATCH_UP_SETTINGS.pathIn(behind.config)).doesNotExist();
    follows(behind, b, "1 2 3");
  }

  @Test
  void isClonedIfTheArchiveHangs() throws Exception {
    TestServer b = stopped("b");
    writeAndRemove(a, 2);
    restoreCommand = "sleep 600";
    busyTimeout = Duration.ofSeconds(1);

    b.does(order(b, a, CloneSettings.DEFAULT, LACKS_WAL));

    assertThat(fallbacks(b)).singleElement().asString().contains("the archive does not answer");
    follows(b, a, "1 2");
  }

  @Test
  void keepsItsDataForLongerWhileTheArchiveFindsNoFileAtAll() throws Exception {
    TestServer b = stopped("b");
    writeAndRemove(a, 2);
    busyTimeout = Duration.ofSeconds(2); // a missing segment costs the data at the first stall

    assertThat(performDuringOutage(b, order(b, a, CloneSettings.DEFAULT, LACKS_WAL))).isTrue();
    assertThat(fallbacks(b)).isEmpty();
    assertThat(mark(b)).exists();
    follows(b, a, "1 2");
  }

  @Test
  void aRewindWaitsForItsOwnWalWhileTheArchiveDoesNotAnswer() throws Exception {
    TestServer b = stopped("b");
    b.parameter("archive_mode", "on");
    b.parameter("archive_command", a.sql("show archive_command"));
    b.parameter("wal_keep_size", "1GB");
    follows(b, a, "1");
    b.does(new Detach());
    TestCluster.await().until(() -> b.standby().settled());
    writeAndRemove(a, 666);
    a.does(new Stop());
    b.does(new Promote(new Timeline(2, 4711), cluster.number(), DurabilityRule.NONE_REQUIRED));
    busyTimeout = Duration.ofSeconds(3);
    Rewind rewind =
        new Rewind(b.address(), order(a, b, CloneSettings.DEFAULT, CloneOptions.NONE).token());

    assertThat(performDuringOutage(a, rewind)).isTrue();
    follows(a, b, "1");
  }

  /** Brings the archive back as soon as the node says that it waits for it. */
  private boolean performDuringOutage(TestServer server, LocalEffect effect) throws IOException {
    Path unmounted = Files.move(archive, archive.resolveSibling("unmounted"));
    CompletableFuture<Boolean> done =
        CompletableFuture.supplyAsync(() -> server.local.perform(effect));
    TestCluster.await()
        .until(() ->
            done.isDone()
                || server
                    .details()
                    .getCopying()
                    .getMethod()
                    .contains("the archive does not answer"));
    Files.move(unmounted, archive);
    return done.join();
  }

  @Test
  void waitsOnlyBrieflyForTheArchiveWhileCommitsWait() throws Exception {
    TestServer b = stopped("b");
    writeAndRemove(a, 2);
    Files.move(archive, archive.resolveSibling("unmounted"));
    a.execute(
        "alter system set synchronous_standby_names = 'ANY 1 (\"b\")'", "select pg_reload_conf()");
    busyTimeout = Duration.ofSeconds(4);
    var effect = order(b, a, CloneSettings.DEFAULT, LACKS_WAL);

    CompletableFuture<Boolean> done = CompletableFuture.supplyAsync(() -> b.local.perform(effect));

    assertThat(done).succeedsWithin(busyTimeout.multipliedBy(9)).isEqualTo(true);
    assertThat(fallbacks(b)).singleElement().asString().contains("the archive does not answer");
  }

  @Test
  void needsNoArchiveWhileThePrimaryHasTheWal() throws Exception {
    TestServer b = stopped("b");
    a.execute("select pg_switch_wal()", "insert into public.t values (2)");
    restoreCommand = "sleep 600";
    busyTimeout = Duration.ofSeconds(5);

    b.does(order(b, a, CloneSettings.DEFAULT, LACKS_WAL));

    assertThat(fallbacks(b)).isEmpty();
    assertThat(mark(b)).exists();
    follows(b, a, "1 2");
  }

  @Test
  void aRestoreCommandThatHangsEndsWithTheAgent() throws Exception {
    TestServer b = stopped("b");
    writeAndRemove(a, 2);
    restoreCommand = "sleep 600";
    var effect = order(b, a, CloneSettings.DEFAULT, LACKS_WAL);
    CompletableFuture<Boolean> done = CompletableFuture.supplyAsync(() -> b.local.perform(effect));
    TestCluster.await().until(() -> findSleepingFetch(b).isPresent());
    ProcessHandle postmaster =
        ProcessHandle.of(Postmaster.of(b.config.dataDir()).orElseThrow().pid()).orElseThrow();
    List<ProcessHandle> processes = postmaster.descendants().toList();

    // The postmaster's sibling reads a pipe from the agent. It takes a line for the agent's death.
    ProcessHandle sibling =
        postmaster
            .parent()
            .orElseThrow()
            .children()
            .filter(child -> !child.equals(postmaster))
            .findFirst()
            .orElseThrow();
    Files.writeString(Path.of("/proc", Long.toString(sibling.pid()), "fd/3"), "\n");

    try {
      // A process that has ended has no command, even if nobody has collected its exit code.
      TestCluster.await()
          .until(() -> processes.stream().allMatch(process -> process.info().command().isEmpty()));
    } finally {
      processes.forEach(ProcessHandle::destroyForcibly);
      var _ = done.join();
    }

    assertThat(mark(b)).as("a stopped replay is no reason for a clone").exists();
    assertThat(fallbacks(b)).isEmpty();
  }

  private static Optional<ProcessHandle> findSleepingFetch(TestServer server) throws IOException {
    return Postmaster.of(server.config.dataDir()).stream()
        .flatMap(postmaster -> ProcessHandle.of(postmaster.pid()).stream())
        .flatMap(ProcessHandle::descendants)
        .filter(process -> process.info().command().orElse("").endsWith("sleep"))
        .findFirst();
  }

  @Test
  void aSlowFetchIsNoDamagedArchive() throws Exception {
    TestServer b = stopped("b");
    writeAndRemove(a, 2);
    String slow = writeAndRemove(a, 3);
    restoreCommand = "[ %%f != %s ] || sleep 4; %s".formatted(slow, restoreCommand);
    var effect = order(b, a, CloneSettings.DEFAULT, LACKS_WAL);
    Set<String> phases = new ConcurrentSkipListSet<>();

    CompletableFuture<Boolean> done = CompletableFuture.supplyAsync(() -> b.local.perform(effect));
    TestCluster.await()
        .until(() -> {
          phases.add(b.details().getCopying().getMethod());
          return done.isDone();
        });

    assertThat(phases).contains("replaying archived WAL").noneMatch(p -> p.contains("cloned"));
    assertThat(done.join()).isTrue();
    assertThat(mark(b)).exists();
  }

  /** A process that is stopped looks like one that waits for a hung disk, or for the processor. */
  @Test
  void aReplayThatTheHostHoldsUpKeepsItsData() throws Exception {
    TestServer b = stopped("b");
    writeAndRemove(a, 2);
    String held = writeAndRemove(a, 3);
    // The first two fetches fail, so that the agent already doubts the archive.
    restoreCommand =
        """
        if [ %%f = %1$s ]; then
          { mkdir %2$s/first || mkdir %2$s/second; } && exit 1
          mkdir %2$s/third && kill -STOP $PPID && { (sleep 7; kill -CONT $PPID) & }
        fi; %3$s\
        """
            .formatted(held, cluster.root(), restoreCommand);
    busyTimeout = Duration.ofSeconds(4);

    b.does(order(b, a, CloneSettings.DEFAULT, LACKS_WAL));

    assertThat(fallbacks(b)).isEmpty();
    assertThat(mark(b)).exists();
  }

  @Test
  void noErrorOfTheHostCostsTheData() throws Exception {
    TestServer b = stopped("b");
    writeAndRemove(a, 2);
    String working = restoreCommand;
    restoreCommand = "echo 'cp: error writing: Disk quota exceeded' >&2; exit 1";
    busyTimeout = Duration.ofSeconds(2);
    b.refuses(order(b, a, CloneSettings.DEFAULT, LACKS_WAL));
    assertThat(b.facts().describeTrouble().orElseThrow()).contains("waits for space");

    busyTimeout = TestServer.WAIT_TIMEOUT;
    restoreCommand = working;
    failsAtOnceIfTheCommandIsNotInstalled(b, a);

    b.parameter("shared_preload_libraries", "not_installed");
    var effect = order(b, a, CloneSettings.DEFAULT, LACKS_WAL);
    for (int attempt = 0; attempt < 4; attempt++) {
      b.refuses(effect);
    }
    assertThat(b.facts().describeTrouble().orElseThrow()).contains("not_installed", "reinit");

    b.parameter("shared_preload_libraries", "");
    b.does(effect);
    assertThat(fallbacks(b)).isEmpty();
    assertThat(mark(b)).exists();
  }

  @Test
  void noSettingKeepsTheReplayedWal() throws Exception {
    TestServer b = stopped("b");
    b.parameter("wal_keep_size", "1GB");
    if (b.config.directory().readMajorVersion() >= 17) {
      b.parameter("summarize_wal", "on");
    }
    writeAndRemove(a, 2);
    String replayed = writeAndRemove(a, 3);
    writeAndRemove(a, 4);

    b.does(order(b, a, CloneSettings.DEFAULT, LACKS_WAL));

    assertThat(mark(b)).exists();
    assertThat(b.config.directory().walDirectory().resolve(replayed)).doesNotExist();
  }

  @Test
  void aReplayCanBeStoppedBeforeItsServerHasAProcessId() throws Exception {
    TestServer b = stopped("b");
    SegmentNames names = new SegmentNames(b.config.directory(), 16 << 20);

    try (var server = new CatchUpServer(b.config, names, 1, Optional.empty(), Optional.empty())) {
      assertThat(server.stop(Deadline.after(TestServer.WAIT_TIMEOUT)))
          .isEqualTo(EffectOutcome.DONE);
    }
  }

  private CompletableFuture<Boolean> untilItWaits(TestServer server) {
    return untilItWaits(server, order(server, a, CloneSettings.DEFAULT, LACKS_WAL));
  }

  private static CompletableFuture<Boolean> untilItWaits(TestServer server, LocalEffect effect) {
    CompletableFuture<Boolean> done =
        CompletableFuture.supplyAsync(() -> server.local.perform(effect));
    TestCluster.await()
        .until(() -> server.details().getCopying().getMethod().contains("no intact copy"));
    return done;
  }

  @Test
  void isClonedIfASegmentIsDamagedOrMissing() throws Exception {
    TestServer b = stopped("b");
    try (RandomAccessFile segment =
        new RandomAccessFile(archive.resolve(writeAndRemove(a, 2)).toFile(), "rw")) {
      segment.seek(64);
      segment.writeLong(-1);
    }
    busyTimeout = Duration.ofSeconds(1);
    b.does(order(b, a, CloneSettings.DEFAULT, LACKS_WAL));
    assertThat(fallbacks(b)).singleElement().asString().contains("no intact copy");

    String missing = writeAndRemove(a, 3);
    Files.delete(archive.resolve(missing));
    b.does(order(b, a, CloneSettings.DEFAULT, LACKS_WAL));
    assertThat(fallbacks(b)).singleElement().asString().contains(missing);
    follows(b, a, "1 2 3");
  }

  @Test
  void aBackupOfADiscardedHistoryIsNotBroughtBack() throws Exception {
    TestServer restored = stopped("b");
    restored.does(new StartDetached());
    TestCluster.await().until(() -> restored.standby().settled());
    restored.does(
        new Promote(new Timeline(2, 4711), cluster.number(), DurabilityRule.NONE_REQUIRED));
    a.execute("insert into public.t values (2)");
    a.stopCleanly();
    TestServer c = cluster.server("c");
    c.does(order(c, restored, by("cp -a " + a.config.dataDir() + "/. \"%d\""), CloneOptions.NONE));
    assertThat(fallbacks(c)).singleElement().asString().contains("not in the primary's history");
    follows(c, restored, "1");
  }

  @Test
  void replacesADamagedSegmentBeforeTheCheckpointRecord() throws Exception {
    Path backup = cluster.root().resolve("backup");
    a.execute("create table public.big with (fillfactor = 10) as select generate_series(1, 20000)");
    try (SuperuserSession session = a.session()) {
      var spread = new FutureTask<>(() -> session.query("select pg_backup_start('')", _ -> true));
      Thread.startVirtualThread(spread);
      String writes =
          "select count(*) from pg_stat_activity where wait_event = 'CheckpointWriteDelay'";
      TestCluster.await().until(() -> a.sql(writes).equals("1"));
      a.execute("select pg_switch_wal()", "insert into public.t values (2)");
      String during = writeAndRemove(a, 3);
      var _ = spread.get();
      String copy =
          "cp -a %s %s; cp %s %2$s/pg_wal"
              .formatted(a.config.dataDir(), backup, archive.resolve(during));
      assertThat(new ShellCommand(copy).run(Deadline.after(busyTimeout)).failure()).isEmpty();
      RebuildCheckIT.damage(backup.resolve("pg_wal").resolve(during));
      Files.writeString(
          backup.resolve("backup_label"),
          session.<String>queryOne(
              "select labelfile from pg_backup_stop(false)", row -> row.getString(1)));
    }
    writeAndRemove(a, 4);

    TestServer b = cluster.server("b", true);
    b.does(order(b, a, by("cp -a " + backup + "/. \"%d\""), CloneOptions.NONE));

    assertThat(fallbacks(b)).isEmpty();
    follows(b, a, "1 2 3 4");
  }

  @Test
  void anOldBackupWithoutWalBecomesAStandby() throws Exception {
    Path backup = cluster.root().resolve("backup");
    String copy = "cp -a %s %s; rm %2$s/pg_wal/0*".formatted(a.config.dataDir(), backup);
    try (SuperuserSession session = a.session()) {
      session.execute("select pg_backup_start('test', true)");
      assertThat(new ShellCommand(copy).run(Deadline.after(busyTimeout)).failure()).isEmpty();
      Files.writeString(
          backup.resolve("backup_label"),
          session.<String>queryOne(
              "select labelfile from pg_backup_stop(false)", row -> row.getString(1)));
    }
    Files.writeString(
        backup.resolve("postgresql.auto.conf"),
        "recovery_target = immediate\nrecovery_target_action = promote\nrestore_command = false\n");
    Files.createFile(backup.resolve("recovery.signal"));
    writeAndRemove(a, 2);
    TestServer b = cluster.server("b", true);
    var effect = order(b, a, by("cp -a " + backup + "/. \"%d\""), CloneOptions.NONE);
    b.does(effect);
    assertThat(fallbacks(b)).isEmpty();
    assertThat(b.facts().token()).hasValue(effect.token());
    assertThat(b.config.directory().walDirectory().toRealPath())
        .startsWith(b.config.dataDir().resolveSibling("wal"));
    follows(b, a, "1 2");
  }
}
