package dev.primacy.postgres.wal;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.core.wal.Lineage;
import dev.primacy.core.wal.Lsn;
import dev.primacy.core.wal.Position;
import dev.primacy.core.wal.Timeline;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class HistoryFilesTest {

  private static final long SEGMENT = 16 << 20;

  @TempDir Path wal;
  private HistoryFiles history = new HistoryFiles(Path.of(""));

  @BeforeEach
  void begin() throws IOException {
    history = new HistoryFiles(wal);
    Files.createDirectory(wal.resolve("archive_status"));
  }

  @Test
  void lineageIsWhatTheFileSays() throws IOException {
    write(
        5,
        """
        # primacy: timeline 3 has the id 30
        # primacy: timeline 5 has the id 50
        # comment
        1\t0/3000000\tno recovery target specified

        3\t1/A0\tbefore 2026
        """);
    assertThat(history.readLineage(5))
        .isEqualTo(
            new Lineage(
                List.of(
                    new Position(Timeline.FIRST, Lsn.parse("0/3000000")),
                    new Position(new Timeline(3, 30), Lsn.parse("1/A0"))),
                new Timeline(5, 50)));
  }

  @Test
  void whatSomebodyBeganByHandHasTheSameIdForEverybodyWhoHasIt() throws IOException {
    String byHand = "1\t0/3000000\tno recovery target specified\n";
    write(2, byHand);
    Timeline found = history.readTimeline(2);
    history.saveIds(2);
    assertThat(found.id()).isPositive();
    write(2, "# another comment\n" + byHand);
    assertThat(history.readTimeline(2)).isEqualTo(found);
    write(2, "1\t0/3000028\tno recovery target specified\n");
    assertThat(history.readTimeline(2)).as("begun elsewhere").isNotEqualTo(found);
  }

  /**
   * An ID that is not saved would become the hash of the first record, on the nodes that have it.
   */
  @Test
  void anAdoptionSavesTheObservedIdsBesideAbandonedAndMissingFiles() throws IOException {
    StringBuilder text = new StringBuilder();
    for (int parent = 1; parent < 200; parent++) {
      text.append("%d\t%X/0\tby another tool\n".formatted(parent, parent));
      if (parent > 196) {
        write(parent + 1, text.toString());
      }
    }
    write(201, "1\t0/100\tabandoned\n200\t0/200\tabandoned\n");
    Lineage observed = history.readLineageWithoutSaving(200);
    history.saveObservedIds();
    assertThat(HistoryFileTimelineIds.parse(history.readText(200))).hasSize(199);
    assertThat(history.readLineage(200)).isEqualTo(observed);
    assertThat(history.readText(199))
        .contains(HistoryFileTimelineIds.formatLine(observed.branches().getLast().timeline()));
    history.prepareForPromotion(200, new Timeline(202, 30), List.of());
    write(202, history.readText(200) + "\n200\tFF/0\tby order\n");
    assertThat(history.readLineage(202))
        .isEqualTo(observed.forkAt(Lsn.parse("FF/0"), new Timeline(202, 30)));
  }

  @Test
  void aTimelineHasOneIdInEveryFile() throws IOException {
    write(2, "1\t0/3000000\tby hand\n");
    write(3, "1\t0/3000000\tby hand\n2\t0/4000000\tby hand\n");
    Lineage newest = history.readNewestLineage();
    assertThat(newest.branches().getLast().timeline()).isEqualTo(history.readTimeline(2));
    assertThat(newest.current().id()).isPositive().isNotEqualTo(history.readTimeline(2).id());
  }

  @Test
  void theIdOfTheNextTimelineIsInTheFileThatPostgresqlCopies() throws IOException {
    write(2, "# primacy: timeline 2 has the id 20\n1\t0/3000000\tby order\n");
    history.prepareForPromotion(2, new Timeline(3, 29), List.of());
    history.prepareForPromotion(2, new Timeline(3, 30), List.of());
    write(3, Files.readString(history.file(2)) + "\n2\t0/4000000\tby order\n");
    assertThat(history.readNewestLineage().current()).isEqualTo(new Timeline(3, 30));
    assertThat(history.readTimeline(2)).isEqualTo(new Timeline(2, 20));
  }

  @Test
  void theIdForAPromotionThatDidNotHappenIsRemoved() throws IOException {
    history.prepareForPromotion(1, new Timeline(2, 20), List.of());
    history.forgetPreparations();
    write(2, history.readText(1) + "1\t0/3000000\tby hand\n");
    assertThat(history.readTimeline(2).id()).isNotEqualTo(20);
  }

  @Test
  void aTimelineWithoutAFileHasNoAncestors() throws IOException {
    assertThat(history.readLineage(1)).isEqualTo(Lineage.FIRST);
  }

  @Test
  void neutralEntriesAreNoAncestry() throws IOException {
    write(5, "1\t0/0\tnumber not used\n1\t0/3000000\tno recovery target specified\n");
    assertThat(history.readForks(5)).containsExactly(fork(1, "0/3000000"));
  }

  @Test
  void everyNumberBetweenIsTakenOutOfUse() throws IOException {
    history.prepareForPromotion(2, new Timeline(5, 4711), List.of());
    assertThat(wal).isDirectoryContaining("glob:**00000003.history");
    assertThat(wal).isDirectoryContaining("glob:**00000004.history");
    assertThat(history.exists(5)).isFalse();
    assertThat(Files.readString(history.file(4))).startsWith("1\t0/0\t");
    assertThat(wal.resolve("archive_status")).isEmptyDirectory();
  }

  @Test
  void aParentIsNotArchivedUntilItHasItsOriginalBytesAgain() throws IOException {
    String original =
        "# primacy: timeline 2 has the id 20\n\n1\t0/100\tx\n# primacy: timeline 3 has the id 30\n\n2\t0/200\tx\n";
    write(3, original + "# primacy: timel");
    Files.createFile(history.readyFile(3));

    history.prepareForPromotion(3, new Timeline(4, 40), List.of());
    assertThat(history.readyFile(3)).doesNotExist();

    history.forgetPreparations();
    assertThat(Files.readString(history.file(3))).isEqualTo(original);
    assertThat(history.readyFile(3)).exists();
  }

  @Test
  void aHistoryThatIsThereStays() throws IOException {
    write(2, "1\t0/3000000\tno recovery target specified\n");
    history.prepareForPromotion(1, new Timeline(4, 4711), List.of());
    assertThat(history.readForks(2)).containsExactly(fork(1, "0/3000000"));
    assertThat(wal.resolve("archive_status/00000002.history.ready")).doesNotExist();
    assertThat(history.isNeutral(3)).isTrue();
  }

  @Test
  void leftoversOfAFailedPromotionGoAndTheOthersStay() throws IOException {
    history.prepareForPromotion(1, new Timeline(4, 4711), List.of());
    write(4, "1\t0/3000000\tno recovery target specified\n");
    history.prepareForPromotion(4, new Timeline(7, 4711), List.of());
    assertThat(history.findNewestNumber()).isEqualTo(4);
    history.forgetPreparations();
    assertThat(history.exists(2)).isTrue();
    assertThat(history.exists(4)).isTrue();
    assertThat(history.exists(5)).isFalse();
    assertThat(wal.resolve("archive_status/00000006.history.ready")).doesNotExist();
  }

  @Test
  void aSegmentWithoutAHistoryMakesNoTimelineOurOwn() throws IOException {
    history.prepareForPromotion(1, new Timeline(4, 4711), List.of());
    segment("000000030000000000000003");
    segment("000000040000000000000003");
    assertThat(history.findNewestNumber()).isEqualTo(1);
    write(4, "1\t0/3000100\treason\n");
    assertThat(history.findNewestNumber()).isEqualTo(4);
  }

  @Test
  void anEndLiesOnNoTimelineThatHasASegmentAloneOrANeutralHistory() throws IOException {
    history.prepareForPromotion(1, new Timeline(4, 4711), List.of());
    segment("000000010000000000000003");
    segment("000000030000000000000003");
    segment("000000040000000000000003");
    assertThat(timelineOf("0/3000200")).isEqualTo(1);
    write(4, "1\t0/3000100\treason\n");
    assertThat(timelineOf("0/3000200")).isEqualTo(4);
  }

  @Test
  void anEndLiesOnTheHighestTimelineThatHasItsSegment() throws IOException {
    segment("000000010000000000000003");
    segment("000000020000000000000003");
    segment("000000030000000000000004");
    write(2, "1\t0/3000100\treason\n");
    assertThat(timelineOf("0/3000200")).isEqualTo(2);
  }

  @Test
  void anEndAtTheForkLiesOnTheParent() throws IOException {
    segment("000000010000000000000003");
    segment("000000050000000000000003");
    write(5, "1\t0/3000100\treason\n4\t0/3000200\treason\n");
    assertThat(timelineOf("0/3000200")).isEqualTo(4);
    assertThat(timelineOf("0/3000100")).isEqualTo(1);
    assertThat(timelineOf("0/3000201")).isEqualTo(5);
  }

  @Test
  void anEndOnABoundaryBelongsToTheSegmentThatItCloses() throws IOException {
    segment("000000010000000000000003");
    segment("000000020000000000000004");
    write(2, "1\t0/4000000\treason\n");
    assertThat(timelineOf("0/4000000")).isEqualTo(1);
  }

  @Test
  void positionsAboveFourGigabytesFindTheirSegment() throws IOException {
    segment("0000000100000002000000FF");
    assertThat(timelineOf("2/FF000028")).isEqualTo(1);
    assertThat(new Segments(wal).findTimelineOf(Lsn.parse("1/FF000028"), SEGMENT)).isEmpty();
  }

  private int timelineOf(String end) throws IOException {
    return new Segments(wal).findTimelineOf(Lsn.parse(end), SEGMENT).orElseThrow();
  }

  private void write(int timeline, String text) throws IOException {
    Files.writeString(history.file(timeline), text);
  }

  private void segment(String name) throws IOException {
    Files.createFile(wal.resolve(name));
  }

  private static HistoryFiles.Fork fork(int timeline, String lsn) {
    return new HistoryFiles.Fork(timeline, Lsn.parse(lsn));
  }
}
