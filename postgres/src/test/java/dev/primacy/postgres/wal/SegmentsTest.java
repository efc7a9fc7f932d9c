package dev.primacy.postgres.wal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;

import dev.primacy.core.wal.Lsn;
import dev.primacy.core.wal.Position;
import dev.primacy.core.wal.Timeline;
import dev.primacy.core.wal.WalFileNames;
import dev.primacy.os.Deadline;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.lang.management.ManagementFactory;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class SegmentsTest {

  private static final long MEGABYTE = 1 << 20;
  private static final long BYTES = 16 * MEGABYTE;

  @TempDir private Path wal;
  private final List<byte[]> originals = new ArrayList<>();

  private void keep(Path file) {
    originals.add(assertDoesNotThrow(() -> Files.readAllBytes(file)));
  }

  @Test
  void holdsWalFromTheSegmentOfTheParting() throws IOException {
    segment("000000010000000000000002", 2 * BYTES);
    segment("000000010000000000000003", 3 * BYTES);
    segment("000000010000000000000004", 4 * BYTES);
    assertThat(from(1, "0/3000140"))
        .containsExactly("000000010000000000000003", "000000010000000000000004");
  }

  @Test
  void goesOnOverLaterTimelinesAndLeavesOutEarlierOnes() throws IOException {
    segment("000000010000000100000000", 256 * BYTES);
    segment("000000020000000100000000", 256 * BYTES);
    segment("000000030000000100000001", 257 * BYTES);
    assertThat(from(2, "1/10"))
        .containsExactly("000000020000000100000000", "000000030000000100000001");
  }

  @Test
  void theOldestWalIsWhereAGapEnds() throws IOException {
    segment("000000010000000000000002", 2 * BYTES);
    segment("000000010000000000000004", 4 * BYTES);
    segment("000000020000000000000005", 5 * BYTES);
    segment("000000020000000000000007", 3 * BYTES); // renamed for later use
    assertThat(new Segments(wal).findOldestBefore(Lsn.parse("0/5000140"), BYTES))
        .isEqualTo(Lsn.parse("0/4000000"));
    // The next file does not exist yet.
    assertThat(new Segments(wal).findOldestBefore(Lsn.parse("0/6000000"), BYTES))
        .isEqualTo(Lsn.parse("0/4000000"));
    assertThat(new Segments(wal).findOldestBefore(Lsn.parse("0/6000001"), BYTES))
        .isEqualTo(Lsn.ZERO);
  }

  /** A receiver that begins a new timeline writes its current segment again from the beginning. */
  @Test
  void whatIsHeldCompletesTheSegmentThatALaterTimelineBeganAgain() throws IOException {
    byte[] parent = bytes(7);
    Files.write(wal.resolve("000000010000000000000300"), parent);
    Files.write(wal.resolve("000000020000000000000300"), Arrays.copyOf(parent, parent.length));
    byte[] halfFilled = Arrays.copyOf(Arrays.copyOf(parent, 100), parent.length);
    Files.write(wal.resolve("000000030000000000000300"), halfFilled);
    Files.write(wal.resolve("000000040000000000000300"), halfFilled);
    Files.writeString(wal.resolve("00000003.history"), "1\t0/3000200\tno recovery target\n");
    Files.writeString(wal.resolve("00000004.history"), "1\t0/30000A0\tno recovery target\n");

    new Segments(wal)
        .fillForkSegments(new Position(Timeline.FIRST, Lsn.parse("0/3000140")), this::keep);

    byte[] completed = Arrays.copyOf(Arrays.copyOf(parent, 0x140), parent.length);
    assertThat(wal.resolve("000000030000000000000300")).hasBinaryContent(completed);
    assertThat(originals).containsExactly(halfFilled);
    assertThat(wal.resolve("000000040000000000000300"))
        .as("its history parted before")
        .hasBinaryContent(halfFilled);
    assertThat(wal.resolve("000000010000000000000300")).hasBinaryContent(parent);
  }

  @Test
  void theStartOfATimelineIsSkippedOnlyIfALaterSegmentIsAwaited() throws IOException {
    byte[] old = bytes(7);
    Files.write(wal.resolve("000000010000000000000300"), old);
    Files.writeString(wal.resolve("00000002.history"), "1\t0/3000140\tno recovery target\n");
    Segments segments = new Segments(wal);
    Position fork = new Position(Timeline.FIRST, Lsn.parse("0/3000140"));
    Position before = new Position(Timeline.FIRST, Lsn.parse("0/3000100"));
    assertThat(segments.isStartSkipped(fork, Lsn.parse("0/300FFF8"))).isFalse();
    assertThat(segments.isStartSkipped(before, Lsn.parse("0/3010000"))).isFalse();
    assertThat(segments.isStartSkipped(fork, Lsn.parse("0/3010000"))).isTrue();
    Files.write(wal.resolve("000000020000000000000300"), old);
    assertThat(segments.isStartSkipped(fork, Lsn.parse("0/3010000"))).isFalse();
  }

  @Test
  void anIncompleteRecordIsRemovedToTheEndOfItsSegment() throws IOException {
    byte[] old = bytes(7);
    Files.write(wal.resolve("000000010000000000000300"), old);
    new Segments(wal)
        .removeIncomplete(new Position(Timeline.FIRST, Lsn.parse("0/3000140")), this::keep);
    assertThat(wal.resolve("000000010000000000000300"))
        .hasBinaryContent(Arrays.copyOf(Arrays.copyOf(old, 0x140), old.length));
    assertThat(originals).containsExactly(old);
  }

  @Test
  void aLargeSegmentIsCompletedInLittleMemory() throws IOException {
    byte[] parent = new byte[(int) BYTES];
    Arrays.fill(parent, (byte) 1);
    Files.write(wal.resolve("000000010000000000000003"), parent);
    Files.write(wal.resolve("000000020000000000000003"), new byte[(int) BYTES]);
    Files.writeString(wal.resolve("00000002.history"), "1\t0/3FF0000\tno recovery target\n");
    Segments segments = new Segments(wal);
    Position held = new Position(Timeline.FIRST, Lsn.parse("0/3FF0000"));
    long before = allocated();

    segments.fillForkSegments(held, _ -> {});
    segments.fillForkSegments(held, _ -> {}); // there is nothing left to copy, only to compare

    assertThat(allocated() - before).as("an agent has 48 MiB in all").isLessThan(2 * MEGABYTE);
    assertThat(wal.resolve("000000020000000000000003"))
        .hasBinaryContent(Arrays.copyOf(Arrays.copyOf(parent, 0xFF0000), parent.length));
  }

  @Test
  void aLargeDirectoryIsListedAgainOnlyAfterAChange() throws Exception {
    Path first = Files.createFile(wal.resolve("000000010000000000000003"));
    for (int number = 4; number < 5000; number++) {
      Files.createLink(wal.resolve(WalFileNames.formatSegmentName(1, number, BYTES)), first);
    }
    Segments segments = new Segments(wal);
    Lsn end = Lsn.parse("0/3000140");

    Deadline.Condition<IOException> needsNoListing =
        () -> {
          long before = allocated();
          assertThat(segments.findTimelineOf(end, BYTES)).hasValue(1);
          // ZFS gives the number of names as the size.
          return allocated() - before < 50_000 || Files.size(wal) < 64 << 10;
        };
    assertThat(Deadline.after(Duration.ofSeconds(20)).await(Duration.ofMillis(50), needsNoListing))
        .isTrue();

    Files.createFile(wal.resolve("000000070000000000000003"));
    assertThat(segments.findTimelineOf(end, BYTES)).as("it has no history").hasValue(1);
    Files.writeString(wal.resolve("00000007.history"), "1\t0/3000100\tno recovery target\n");
    assertThat(segments.findTimelineOf(end, BYTES)).hasValue(7);
  }

  private static long allocated() {
    return ((com.sun.management.ThreadMXBean) ManagementFactory.getThreadMXBean())
        .getCurrentThreadAllocatedBytes();
  }

  @Test
  void nothingIsHeldOfASegmentThatIsGone() throws IOException {
    new Segments(wal)
        .fillForkSegments(new Position(Timeline.FIRST, Lsn.parse("0/3000140")), this::keep);
    assertThat(wal).isEmptyDirectory();
  }

  private static byte[] bytes(int each) {
    byte[] bytes = new byte[1 << 16];
    Arrays.fill(bytes, (byte) each);
    return bytes;
  }

  @Test
  void leavesOutWhatWasOnlyRenamedForLaterUse() throws IOException {
    segment("000000010000000000000003", 3 * BYTES);
    segment("000000010000000000000004", BYTES);
    Files.createFile(wal.resolve("000000010000000000000005"));
    assertThat(from(1, "0/3000140")).containsExactly("000000010000000000000003");
  }

  @Test
  void nothingCountsAsRecycledIfWalFollowsTheSupposedEnd() throws IOException {
    Position end = new Position(Timeline.FIRST, Lsn.parse("0/3000140"));
    for (int number = 3; number <= 6; number++) {
      segment("00000001000000000000000" + number, number == 3 ? 3 * BYTES : BYTES);
    }
    assertThat(new Segments(wal).listRecycledAfter(end, BYTES))
        .containsExactly(wal.resolve("000000010000000000000006"));

    segment("000000010000000000000004", 4 * BYTES);
    assertThat(new Segments(wal).listRecycledAfter(end, BYTES)).isEmpty();
  }

  @Test
  void theWalToReplayEndsBeforeTheRecycledFiles() throws IOException {
    for (int number = 3; number < 40; number++) {
      String name = "0000000100000000%08X".formatted(number);
      segment(name, number < 22 ? number * BYTES : BYTES);
      try (RandomAccessFile file = new RandomAccessFile(wal.resolve(name).toFile(), "rw")) {
        file.setLength(BYTES);
      }
    }

    assertThat(new Segments(wal).findEndOfFilesFrom("000000010000000000000004"))
        .contains(new Lsn(22 * BYTES));
    assertThat(new Segments(wal).findEndOfFilesFrom("000000010000000000000002")).isEmpty();
  }

  private List<String> from(int timeline, String lsn) throws IOException {
    return new Segments(wal)
        .listFilesFrom(new HistoryFiles.Fork(timeline, Lsn.parse(lsn)), BYTES).stream()
            .map(file -> file.getFileName().toString())
            .sorted()
            .toList();
  }

  /** Creates a segment file whose first page contains {@code position}. */
  private void segment(String name, long position) throws IOException {
    ByteBuffer page = ByteBuffer.allocate(64).order(ByteOrder.nativeOrder());
    page.putLong(8, position);
    Files.write(wal.resolve(name), page.array());
  }
}
