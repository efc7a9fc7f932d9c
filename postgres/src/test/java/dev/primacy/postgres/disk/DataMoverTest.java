package dev.primacy.postgres.disk;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.primacy.os.DurableFiles;
import dev.primacy.postgres.datadir.AgentFile;
import dev.primacy.postgres.datadir.DataDirectory;
import dev.primacy.postgres.datadir.ReplacementPaths;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class DataMoverTest {

  private static final List<String> DATA =
      List.of(
          "global/pg_control",
          "base/1",
          "pg_wal/000000010000000000000001",
          "pg_tblspc/7/PG_15_1/2");
  private static final List<String> OF_HOST =
      List.of("data/log/monday", "data/server.key", "wal/README", "space/PG_14_1/2");

  @TempDir private Path root;
  private DataDirectory live;
  private DataMover mover;
  private DataDirectory away;

  @BeforeEach
  void makeDataWithRelativeLinks() throws IOException {
    live = new DataDirectory(root.resolve("data"));
    mover = new DataMover(new ReplacementPaths(live.path()));
    away = new DataDirectory(mover.paths().rewindDirectory(1));
    for (String name : OF_HOST) {
      write(root.resolve(name));
    }
    Files.createSymbolicLink(live.walDirectory(), Path.of("../wal"));
    Files.createSymbolicLink(
        Files.createDirectory(live.path().resolve("pg_tblspc")).resolve("7"),
        Path.of("../../space"));
    Files.writeString(live.path().resolve("PG_VERSION"), "15\n");
    for (String name : DATA) {
      write(live.path().resolve(name));
    }
  }

  @Test
  void noServerCanStartAfterACrashAtAnyStepAndTheMoveIsCompleted() throws IOException {
    List<Path> before = files();
    boolean stepsLeft = true;
    for (int done = 1; stepsLeft; done++) {
      stepsLeft = crashAfter(done, mover.planMoveOut(away, DataMover.Purpose.REWIND));
      assertNoData();
      mover.recover();
      assertThat(DATA).allSatisfy(name -> assertThat(away.path().resolve(name)).exists());
      if (crashAfter(done, mover.planMoveIn(away))) {
        stepsLeft = true;
        assertNoData();
      }
      mover.recover();
      mover.deleteReplaced();
      assertThat(files()).isEqualTo(before);
      assertThat(DATA).allSatisfy(name -> assertThat(live.path().resolve(name)).exists());
    }
  }

  @Test
  void aMoveThatHasNotBegunIsForgottenBecauseAServerMayRunAgain() throws IOException {
    crashAfter(0, mover.planMoveOut(away, DataMover.Purpose.REWIND));
    mover.recover();
    assertThat(live.inspectContents()).isInstanceOf(DataDirectory.Contents.Data.class);
  }

  @ParameterizedTest
  @ValueSource(strings = {"space", "wal"})
  void aMoveIsNotCompletedWithoutOneOfItsDisks(String disk) throws IOException {
    mover.moveOut(away.path(), DataMover.Purpose.REWIND);
    crashAfter(1, mover.planMoveIn(away));
    Files.move(root.resolve(disk), root.resolve("unmounted"));
    Files.createDirectory(root.resolve(disk));
    assertThatThrownBy(mover::recover).hasMessageContaining("mount its disk");
    assertNoData();
  }

  @Test
  void theLogOfAMoveDoesNotGrowWithTheWalAndAHalfMovedWalIsCompleted() throws IOException {
    int steps = mover.planMoveOut(away, DataMover.Purpose.REWIND).size();
    String second = "000000010000000000000002";
    write(live.walDirectory().resolve(second));
    assertThat(mover.planMoveOut(away, DataMover.Purpose.REWIND)).hasSize(steps);

    mover.moveOut(away.path(), DataMover.Purpose.REWIND);
    crashAfter(1, mover.planMoveIn(away));
    Files.move(away.walDirectory().resolve(second), live.walDirectory().resolve(second));
    mover.recover();
    assertThat(live.walDirectory().resolve(second)).exists();
    assertThat(DATA).allSatisfy(name -> assertThat(live.path().resolve(name)).exists());
  }

  @Test
  void walThatWaitsForTheArchiveStaysInPlaceUntilANewDatabaseIsCreated() throws IOException {
    Path segment = AgentFile.UNARCHIVED_WAL.pathIn(live.path()).resolve("000000010000000000000000");
    write(segment);

    mover.moveOut(away.path(), DataMover.Purpose.REWIND);
    assertThat(segment).exists();
    mover.moveIn(away.path());
    assertThat(segment).exists();

    mover.moveOut(mover.paths().bootstrapDirectory(), DataMover.Purpose.REWIND);
    mover.moveIn(mover.paths().bootstrapDirectory());
    assertThat(segment).doesNotExist();
  }

  @Test
  void deletesNothingOfTheHost() throws IOException {
    mover.moveOut(mover.paths().oldDataDirectory(), DataMover.Purpose.DELETE);
    mover.deleteReplaced();
    assertThat(files())
        .filteredOn(file -> Files.isRegularFile(file) && !file.equals(mover.openMoveLog().file()))
        .containsExactlyInAnyOrderElementsOf(OF_HOST.stream().map(root::resolve).toList());
  }

  @Test
  void aRestoredLinkToTheNodesOwnFilesIsNotFollowed() throws IOException {
    Files.delete(live.walDirectory());
    Files.createSymbolicLink(
        live.walDirectory(), Files.move(root.resolve("wal"), root.resolve("primacy-wal-1")));
    List<Path> before = files();
    Files.createSymbolicLink(
        Files.createDirectories(away.path().resolve("pg_tblspc")).resolve("7"),
        root.resolve("space"));
    Files.createSymbolicLink(away.walDirectory(), live.walDirectory().toRealPath());
    Files.writeString(away.path().resolve("PG_VERSION"), "15\n");
    mover.deleteReplaced();
    assertThat(files()).isEqualTo(before);
  }

  @Test
  void dataThatHaveAppearedMeanwhileAreNotReplaced() throws IOException {
    mover.moveOut(away.path(), DataMover.Purpose.REWIND);
    write(live.path().resolve("PG_VERSION"));
    write(live.path().resolve("base/2"));
    List<Path> before = files();
    assertThatThrownBy(() -> mover.moveIn(away.path())).hasMessageContaining("are not replaced");
    assertThat(files()).isEqualTo(before);
  }

  @Test
  void strayFilesOfPostgresqlDoNotMixWithTheDataThatMoveIn() throws IOException {
    List<Path> before = files();
    mover.moveOut(away.path(), DataMover.Purpose.REWIND);
    write(live.path().resolve("recovery.signal"));
    write(live.path().resolve("base/2"));
    write(live.walDirectory().resolve("00000002.history"));
    mover.moveIn(away.path());
    assertThat(files()).isEqualTo(before);
  }

  /** An operator may have used the name, on this host or on the source of a clone. */
  @ParameterizedTest
  @CsvSource({"false, pg_wal.old", "true, pg_wal.old.2"})
  void theHostsFilesInPgWalAreKeptWhenTheWalMovesToAnotherDisk(boolean isTaken, String aside)
      throws IOException {
    Files.delete(live.walDirectory());
    Files.move(root.resolve("wal"), live.walDirectory());
    mover.moveOut(away.path(), DataMover.Purpose.REWIND);
    Path other = (isTaken ? live : away).path().resolve("pg_wal.old/other");
    write(other);
    Path disk = Files.move(away.walDirectory(), root.resolve("disk"));
    Files.createSymbolicLink(away.walDirectory(), disk);
    mover.moveIn(away.path());
    assertThat(live.path().resolve(aside).resolve("README")).exists();
    assertThat(Files.exists(other)).isEqualTo(isTaken);
    assertThat(live.walDirectory()).isSymbolicLink();
    assertThat(DATA).allSatisfy(name -> assertThat(live.path().resolve(name)).exists());
  }

  /** Returns whether steps are left. */
  private boolean crashAfter(int done, List<MoveLog.Step> steps) throws IOException {
    mover.openMoveLog().write(steps);
    for (MoveLog.Step step : steps.stream().limit(done).toList()) {
      step.run();
    }
    return done < steps.size();
  }

  private void assertNoData() throws IOException {
    assertThat(live.path().resolve("PG_VERSION")).doesNotExist();
    assertThat(live.inspectContents()).isEqualTo(new DataDirectory.Contents.Nothing());
  }

  private List<Path> files() throws IOException {
    try (Stream<Path> all = Files.walk(root)) {
      return all.sorted().toList();
    }
  }

  private static void write(Path file) throws IOException {
    Files.createDirectories(DurableFiles.parentOf(file));
    Files.write(file, new byte[100]);
  }
}
