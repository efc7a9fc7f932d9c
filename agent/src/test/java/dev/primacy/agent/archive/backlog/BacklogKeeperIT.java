package dev.primacy.agent.archive.backlog;

import static dev.primacy.api.v1.ServerFindingKind.SERVER_FINDING_KIND_ARCHIVED_FILE_DIFFERS;
import static dev.primacy.api.v1.ServerFindingKind.SERVER_FINDING_KIND_ARCHIVE_HOLE;
import static dev.primacy.api.v1.ServerFindingKind.SERVER_FINDING_KIND_UNARCHIVED_WAL_NOT_KEPT;
import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.agent.archive.WalArchive;
import dev.primacy.agent.local.TestCluster;
import dev.primacy.agent.local.TestServer;
import dev.primacy.core.durability.DurabilityRule;
import dev.primacy.core.durability.PrimaryEpoch;
import dev.primacy.core.effect.LocalEffect;
import dev.primacy.core.effect.LocalEffect.Detach;
import dev.primacy.core.effect.LocalEffect.StartDetached;
import dev.primacy.core.effect.LocalEffect.Stop;
import dev.primacy.core.id.Epoch;
import dev.primacy.core.order.DrainTerms;
import dev.primacy.core.order.Goal;
import dev.primacy.core.reconciliation.backlog.Backlog;
import dev.primacy.core.reconciliation.backlog.BacklogChange;
import dev.primacy.core.reconciliation.backlog.SegmentChain;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.wal.Lineage;
import dev.primacy.core.wal.OrderedTimeline;
import dev.primacy.core.wal.Position;
import dev.primacy.core.wal.Timeline;
import dev.primacy.core.wal.WalFileNames;
import dev.primacy.postgres.LocalInstance;
import dev.primacy.postgres.datadir.AgentFile;
import dev.primacy.postgres.datadir.LocalServerSettings;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.TreeSet;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that the archive gets every segment once. */
class BacklogKeeperIT extends BacklogFixture {

  @Test
  @Tag("nightly")
  void aRestoreHasEveryRowAfterAllHostsWereReplacedWhileTheArchiveWasDown() throws Exception {
    canAsk = true;
    TestServer a = first();
    TestServer backup = copy("backup", a);
    Files.createFile(down);
    write(a, 1);
    TestServer b = standby("b", a);
    write(a, 3);
    // The clone begins after this segment, so the agent must fetch it. It fetches the oldest last.
    String oldest = waiting(a).getFirst();
    await(() -> new RetainedSegments(wal(b)).has(oldest));
    lose(a, b);
    await(() -> b.standby().settled());
    promote(b, new OrderedTimeline(new Timeline(++timeline, 4700), b.standby().end()));
    await(() -> waiting(b).contains(oldest));
    write(b, 3);

    TestServer c = copy("c", b);
    Path obstacle = Files.createFile(wal(c).resolve(RetainedSegments.DIRECTORY));
    follow(c, b);
    await(() -> finding(c, SERVER_FINDING_KIND_UNARCHIVED_WAL_NOT_KEPT).contains(oldest));
    Files.delete(obstacle);
    await(() -> finding(c, SERVER_FINDING_KIND_UNARCHIVED_WAL_NOT_KEPT).isEmpty());
    write(b, 1);
    b.execute("checkpoint");
    catchUp(c, b);
    c.execute("checkpoint");
    failOver(b, c);
    c.kill();
    c.does(new Stop());
    c.restartAgent(settings(c));
    c.does(new StartDetached());
    promote(c);
    Files.delete(down);

    assertComplete(c);
    assertThat(archive.resolve("00000002.history")).content().contains("no recovery target");
    assertThat(restore(backup)).isEqualTo(rows);
    awaitSlotAtEnd(c);
  }

  @Test
  @Tag("nightly")
  void filesFromTheLastSecondOfTheOldPrimaryAreComparedWithTheArchive() throws Exception {
    canAsk = true;
    TestServer a = first();
    TestServer b = standby("b", a);
    Files.createFile(down);
    write(a, 3);
    List<String> names = waiting(a);
    for (String name : names) {
      Files.copy(wal(a).resolve(name), archive.resolve(name), StandardCopyOption.REPLACE_EXISTING);
    }
    Path cut = archive.resolve(names.getLast());
    Files.write(cut, Arrays.copyOf(Files.readAllBytes(cut), 100));
    failOver(a, b);
    Files.delete(down);

    await(() ->
        finding(b, SERVER_FINDING_KIND_ARCHIVED_FILE_DIFFERS)
            .contains("beginning of " + names.getLast()));
    Files.delete(cut);
    assertComplete(b);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aHungArchiverDoesNotHoldUpASwitchoverAndTheOldPrimaryTellsWhatItArchived(boolean drains)
      throws Exception {
    TestServer a = first();
    TestServer b = standby("b", a);
    running.clear(); // no agent learns of the next files
    write(a, 2);
    await(() -> waiting(a).isEmpty());
    Files.createFile(hung);
    write(a, 2);
    await(() -> Files.size(hung) > 0);

    a.local.setGoal(Goal.StopPrimary.CLEANLY);
    String target = a.primary().walsenders().getFirst().applicationName();
    a.does(
        drains
            ? new LocalEffect.Drain(new DrainTerms(target, false))
            : new LocalEffect.StopCleanly());
    await(() -> a.facts().server() instanceof ObservedServer.Down ended && !ended.attached());

    assertThat(a.facts().stopHeldUpBy()).doesNotContain("immediately");
    assertThat(ProcessHandle.of(Long.parseLong(Files.readString(hung).strip()))).isPresent();
    b.does(new Detach());
    await(() -> b.standby().settled());
    assertThat(drains ? a.facts().stop().drainedWalEnd() : a.config.directory().findCleanWalEnd())
        .hasValue(b.standby().end());
    promote(b);
    running.add(b);
    Files.delete(hung);
    follow(a, b);
    assertComplete(b);
    await(() -> waiting(a).isEmpty());
  }

  @Test
  void aPausedAgentDeletesNothingWhenArchivingIsSwitchedOff() throws Exception {
    TestServer a = first();
    a.local.setGoal(new Goal.Paused(Goal.Paused.Serving.WRITES));
    var _ = a.facts();
    // With this value, the slot still advances, which shows that a round has run.
    a.execute("alter system set archive_mode = always");
    Files.createFile(down);
    a.restartByHand();
    Path kept = Files.createDirectories(wal(a).resolve(RetainedSegments.DIRECTORY));
    Path segment = Files.createFile(kept.resolve(WalFileNames.formatSegmentName(1, 1, SEGMENT)));
    write(a, 2);

    awaitSlotAtEnd(a);
    assertThat(segment).exists();
    assertThat(a.config.dataDir().resolve(AgentFile.BACKLOG.path())).exists();

    a.manage();
    await(() -> Files.notExists(segment));
  }

  @Test
  void aCancelledSwitchoverLetsTheArchiverGoOn() throws Exception {
    TestServer a = first();
    Position end = new Position(Timeline.FIRST, a.primary().flushed());
    Goal.BePrimary stay =
        new Goal.BePrimary(
            new Epoch(1),
            PrimaryEpoch.Origin.BOOTSTRAPPED,
            Timeline.FIRST,
            end,
            1,
            DurabilityRule.NONE_REQUIRED,
            1,
            false);
    a.local.setGoal(new Goal.PrepareSwitchover(stay, 7, false));
    a.does(new LocalEffect.Checkpoint(7, false));
    await(() -> a.facts().server() instanceof ObservedServer.Primary p && p.checkpointed() == 7);
    write(a, 2);
    assertThat(waiting(a)).hasSizeGreaterThanOrEqualTo(2);

    a.local.setGoal(stay);

    assertComplete(a);
  }

  @Test
  @Tag("basic")
  void aSegmentWithoutItsPaddingIsArchivedWithThePrimarysBytes() throws Exception {
    TestServer a = first();
    TestServer b = standby("b", a);
    await(() -> waiting(a).isEmpty() && waiting(b).isEmpty());
    Files.createFile(down);
    write(a, 2);
    String name = waiting(a).getLast();
    byte[] original = Files.readAllBytes(wal(a).resolve(name));
    lose(a, b);
    byte[] reused = original.clone();
    Arrays.fill(reused, SEGMENT / 2, SEGMENT - 10_000, (byte) 7);
    Files.write(wal(b).resolve(name), reused, StandardOpenOption.WRITE);
    new ArchiveStatus(wal(b)).set(name, BacklogChange.Status.NONE);

    promote(b);

    await(() -> waiting(b).contains(name));
    Files.delete(down);
    assertComplete(b);
    assertThat(Arrays.mismatch(Files.readAllBytes(archive.resolve(name)), original)).isEqualTo(-1);
  }

  @Test
  @Tag("nightly")
  void aHoleIsFilledFromAnotherNodeOrReportedUntilTheNextBackup() throws Exception {
    canAsk = true;
    TestServer a = first();
    TestServer b = standby("b", a);
    TestServer c = standby("c", a);
    Files.createFile(down);
    write(a, 4);
    List<String> names = waiting(a).reversed();
    await(() -> waiting(c).contains(names.getFirst()));
    TestCluster.detachInOrder(c, b);
    lose(a);
    Files.delete(wal(b).resolve(names.get(1)));
    Files.delete(wal(b).resolve(names.get(2)));
    Files.delete(wal(c).resolve(names.get(2)));
    promote(b);
    Files.delete(down);

    await(() -> Files.exists(archive.resolve(names.get(1))));
    Files.write(wal(b).resolve(names.get(2)), new byte[100]); // an operator's unfinished copy
    b.restartAgent(settings(b));
    await(() -> finding(b, SERVER_FINDING_KIND_ARCHIVE_HOLE).contains("file " + names.get(2)));
    b.execute("select pg_backup_start('new', true)", "select pg_backup_stop(false)");
    await(() -> finding(b, SERVER_FINDING_KIND_ARCHIVE_HOLE).isEmpty());
  }

  @Test
  void aHoleShrinksOnlyByTheSegmentsThatTheArchiveHasCompletely() throws Exception {
    canAsk = true;
    LocalServerSettings config = settings(cluster.server("a"));
    Files.createDirectories(config.directory().walDirectory().resolve("archive_status"));
    config.directory().writeToken(cluster.number());
    SegmentChain chain = new SegmentChain(Lineage.FIRST, SEGMENT);
    BacklogStore store = new BacklogStore(config.directory());
    BacklogStore.View view = new BacklogStore.View(store.generation(), chain, 4);
    List<Long> hole = List.of(1L, 2L, 3L);
    var _ =
        store.mergeFromPrimary(
            view, new Backlog(chain.toFileName(4), new TreeSet<>(hole), 1, Optional.empty()));
    Files.write(archive.resolve(chain.toFileName(1)), new byte[SEGMENT]);
    Files.write(archive.resolve(chain.toFileName(2)), new byte[100]);

    try (LocalInstance instance = new LocalInstance(config)) {
      var comparison = new ArchiveComparison(instance, store, WalArchive.of(instance));
      comparison.forgetArchived(view, hole);
      assertThat(store.read(view).orElseThrow().late()).containsExactly(2L, 3L);

      Files.write(archive.resolve(chain.toFileName(2)), new byte[SEGMENT]);
      comparison.forgetArchived(view, hole);
      assertThat(store.read(view).orElseThrow().late()).containsExactly(3L);
    }
  }
}
