package dev.primacy.agent.archive.backlog;

import static dev.primacy.api.v1.ServerFindingKind.SERVER_FINDING_KIND_ARCHIVE_HOLE;
import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.agent.local.DivergedServers;
import dev.primacy.agent.local.TestCluster;
import dev.primacy.agent.local.TestServer;
import dev.primacy.core.config.CloneSettings;
import dev.primacy.core.effect.LocalEffect.Clone;
import dev.primacy.core.effect.LocalEffect.Detach;
import dev.primacy.core.effect.LocalEffect.Rewind;
import dev.primacy.core.effect.LocalEffect.StartDetached;
import dev.primacy.core.order.CloneOptions;
import dev.primacy.core.order.Goal;
import dev.primacy.core.wal.Lsn;
import dev.primacy.postgres.LocalInstance;
import dev.primacy.postgres.datadir.AgentFile;
import dev.primacy.postgres.datadir.LocalServerSettings;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests that a former primary keeps the waiting WAL that its successor lacks. */
class UnarchivedWalIT extends BacklogFixture {

  private TestServer a;
  private TestServer b;
  private List<String> onlyOnA;

  @BeforeEach
  void leaveWalThatOnlyThePrimaryHas() throws Exception {
    a = first();
    b = standby("b", a);
    await(() -> waiting(a).isEmpty() && waiting(b).isEmpty());
    Files.createFile(down);
    write(a, 2);
    a.execute("checkpoint");
    write(a, 2);
    onlyOnA = waiting(a);
    write(a, 1);
    catchUp(b, a);
    b.does(new Detach());

    // The next primary finds the other node only when a test lets it.
    running.clear();
    nodes.remove(a.node.toString());
    b.restartAgent(settings(b));
    for (String name : onlyOnA) {
      Files.deleteIfExists(wal(b).resolve(name));
      new RetainedSegments(wal(b)).delete(name);
    }
  }

  @Test
  void aRewindThatIsInterruptedAndThenARestoreWithDeltaKeepIt() throws Exception {
    divergeAndFailOver("checkpoint"); // pg_rewind must then read older WAL than a recovery would
    TestServer backup = copy("backup", b);
    useRewind("\"$REAL\" \"$@\" && kill -9 $$");
    a.refuses(new Rewind(b.address(), 41));
    a.restartAgent(settings(a));
    a.does(new Rewind(b.address(), 41));
    assertThat(listKept()).containsExactlyInAnyOrderElementsOf(onlyOnA);

    Path restored = cluster.root().resolve("restored");
    String command =
        "rm -r %%d/* && cp -a %s/. %%d && touch %s # --delta"
            .formatted(backup.config.dataDir(), restored);
    cloning = new CloneSettings(Optional.of(command), CloneSettings.From.PRIMARY, Optional.empty());
    a.restartAgent(settings(a));
    a.local.setGoal(
        new Goal.Rebuild(42, b.address(), 0, true, new CloneOptions(false, true, List.of())));
    a.does(new Clone(b.address(), 42));
    assertThat(restored).exists();

    a.restartAgent(settings(a));
    follow(a, b);
    assertArchivedAndRemoved();
  }

  @Test
  void aCloneKeepsItThoughTheOldDataGoFirstAndTheWalMovesToAnotherDisk() throws Exception {
    divergeAndFailOver();
    assertNothingIsKeptOfAStandbyThatRanAsPrimary();
    LocalServerSettings c = settings(a);
    Path disk = cluster.root().resolve("wal-disk");
    a.restartAgent(
        TestServer.changed(
            c, c.binDir(), Optional.of(disk), c.alsoListen(), c.cluster(), c.times()));
    Files.createFile(c.deleteOldDataSignalFile());

    a.does(new Clone(b.address(), 41));

    assertThat(wal(a).toRealPath()).startsWith(disk);
    assertThat(listKept()).containsExactlyInAnyOrderElementsOf(onlyOnA);
    assertThat(c.dataDir().resolve("pg_wal.old")).doesNotExist();
    follow(a, b);
    assertArchivedAndRemoved();
  }

  @Test
  void aRestartpointOfAFormerPrimaryThatNeedsNoRebuildKeepsIt() throws Exception {
    a.execute("checkpoint");
    TestCluster.attach(b, a, cluster.number());
    a.stopCleanly();
    b.does(new Detach());
    takeOver();

    a.does(new StartDetached());
    a.execute("select pg_drop_replication_slot(slot_name) from pg_replication_slots");
    TestCluster.attach(a, b, cluster.number());
    b.execute("checkpoint");
    write(b, 1);
    catchUp(a, b);
    a.execute("checkpoint");

    assertThat(listKept()).containsAll(onlyOnA);
    join(a);
    assertArchivedAndRemoved();
  }

  @Test
  void aRewindWithoutSpaceWaitsUntilThePrimaryHasFetchedIt() throws Exception {
    divergeAndFailOver("checkpoint");
    failRewindForSpace();
    assertThat(a.facts().describeTrouble().orElseThrow())
        .contains(onlyOnA.size() + " WAL files", "repair the archive", "rm -r");

    var waited = CompletableFuture.runAsync(this::rewindUntilDone);
    await(() -> a.details().getCopying().getMethod().contains("the primary fetches"));
    b.local.setNodes(Map.of("a", a.address(), "b", b.address()));
    await(waited::isDone);

    assertThat(listKept()).isEmpty();
    assertThat(a.facts().token()).hasValue(41);
    Files.delete(down);
    assertComplete(b);
  }

  @Test
  void aRewindNoticesSpaceThatWasFreedBetweenTwoAttempts() throws Exception {
    divergeAndFailOver("checkpoint");
    Path filler = cluster.root().resolve("filler");
    useRewind(
        "[ -e %s ] || exec \"$REAL\" \"$@\"; echo 'pg_rewind: error: No space left on device' >&2; exit 1"
            .formatted(filler));
    // It is large, because other tests write to this disk too.
    assertThat(new ProcessBuilder("fallocate", "-l", "512M", filler.toString()).start().waitFor())
        .isZero();
    a.refuses(new Rewind(b.address(), 41));

    Files.delete(filler);
    rewindUntilDone();

    assertThat(listKept()).containsAll(onlyOnA);
  }

  @Test
  void aRewindThatFailsBeforeItBeginsSetsItAsideAgain() throws Exception {
    divergeAndFailOver("checkpoint");
    useRewind("");
    Files.writeString( // the dry run fails too
        cluster.root().resolve("programs/pg_rewind"),
        "#!/bin/sh\necho 'pg_rewind: error: No space left on device' >&2; exit 1\n");

    a.refuses(new Rewind(b.address(), 41));

    assertThat(listKept()).containsAll(onlyOnA);
    assertThat(a.facts().describeTrouble().orElseThrow()).contains("repair the archive");
  }

  @Test
  void aRewindWithoutSpaceGivesItUpIfCommitsWait() throws Exception {
    divergeAndFailOver("checkpoint");
    failRewindForSpace();
    running.clear(); // its agent would restore the durability rule
    b.execute(
        "alter system set synchronous_standby_names = 'ANY 1 (\"a\")'", "select pg_reload_conf()");
    await(() -> !b.sql("show synchronous_standby_names").isEmpty());
    assertANodeThatNeverAcknowledgesKeepsIt();

    rewindUntilDone();

    assertThat(listKept()).isEmpty();
  }

  private void assertANodeThatNeverAcknowledgesKeepsIt() throws Exception {
    try (LocalInstance instance =
        new LocalInstance(changeSettings(a.config.binDir(), Duration.ZERO))) {
      instance.setAcknowledges(false);
      UnarchivedWal unarchived = new UnarchivedWal(instance);
      unarchived.discardIfCommitsWait(b.config.listen()); // would begin the time limit
      unarchived.discardIfCommitsWait(b.config.listen());
    }
    assertThat(listKept()).containsAll(onlyOnA);
  }

  /** Another test may free space on this disk, which rightly ends a wait. */
  private void rewindUntilDone() {
    TestCluster.await()
        .atMost(Duration.ofMinutes(1))
        .until(() -> a.local.perform(new Rewind(b.address(), 41)));
  }

  private void assertNothingIsKeptOfAStandbyThatRanAsPrimary() throws Exception {
    Path marker = Files.writeString(AgentFile.STANDBY.pathIn(a.config), "diverged\n");
    try (LocalInstance instance = new LocalInstance(settings(a))) {
      new UnarchivedWal(instance).saveForRebuild(b.config.listen(), () -> Lsn.ZERO);
    }
    assertThat(listKept()).isEmpty();
    Files.delete(marker);
  }

  /** The old primary leaves complete segments beyond the fork, which wait for the archive too. */
  private void divergeAndFailOver(String... lastStatements) throws Exception {
    write(a, 2);
    a.execute(lastStatements);
    a.kill();
    takeOver();
  }

  private void takeOver() {
    promote(b);
    running.add(b);
    await(() -> finding(b, SERVER_FINDING_KIND_ARCHIVE_HOLE).contains(onlyOnA.getFirst()));
  }

  /** The disk has room for the rewind only without the kept files. */
  private void failRewindForSpace() throws IOException {
    useRewind(
        "ls %s | grep -q . || exec \"$REAL\" \"$@\"; echo 'pg_rewind: error: No space left on device' >&2; exit 1"
            .formatted(wal(a).resolve(RetainedSegments.DIRECTORY)));
    a.refuses(new Rewind(b.address(), 41));
  }

  private void useRewind(String command) throws IOException {
    Path programs = DivergedServers.replaceRewind(cluster, settings(a), command);
    a.restartAgent(changeSettings(programs, Duration.ofSeconds(1)));
  }

  private LocalServerSettings changeSettings(Path programs, Duration busyTimeout) {
    LocalServerSettings c = settings(a);
    LocalServerSettings.Times t = c.times();
    return TestServer.changed(
        c,
        programs,
        c.walDir(),
        c.alsoListen(),
        c.cluster(),
        new LocalServerSettings.Times(
            t.observation(),
            t.effect(),
            t.immediate(),
            busyTimeout,
            t.bootstrap(),
            Duration.ofMinutes(1)));
  }

  private Set<String> listKept() throws IOException {
    return new RetainedSegments(wal(a)).list();
  }

  private void assertArchivedAndRemoved() throws Exception {
    await(() -> waiting(b).containsAll(onlyOnA));
    Files.delete(down);
    assertComplete(b);
    await(() -> listKept().isEmpty());
  }
}
