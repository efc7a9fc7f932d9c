package dev.primacy.agent.archive.backlog;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A directory stands for an unreadable segment, because root can read every file. */
class RetainedSegmentsTest {

  private static final String SEGMENT = "000000010000000000000003";

  @Test
  void segmentsOfAnotherDatabaseAreDeleted(@TempDir Path wal) throws IOException {
    List<String> names = List.of("000000010000000000000001", "000000010000000000000002");
    ByteBuffer header = ByteBuffer.allocate(40).order(ByteOrder.nativeOrder()).putLong(24, 4711);
    for (String name : names) {
      Files.write(wal.resolve(name), header.array());
    }
    RetainedSegments kept = new RetainedSegments(wal);
    kept.moveAllFromWal(names);

    kept.deleteUnlessOfDatabase(4711);
    assertThat(kept.listSegments()).isEqualTo(names);

    kept.deleteUnlessOfDatabase(4712);
    assertThat(kept.listSegments()).isEmpty();
  }

  @Test
  void leavesOutASegmentThatCannotBeRead(@TempDir Path wal) throws Exception {
    RetainedSegments kept = new RetainedSegments(wal);

    kept.addCopyOf(Files.createDirectory(wal.resolve(SEGMENT)));

    assertThat(kept.list()).isEmpty();
  }

  @Test
  void failsIfTheCopyCannotBeWritten(@TempDir Path wal) throws IOException {
    RetainedSegments kept = new RetainedSegments(wal);
    Path segment = Files.writeString(wal.resolve(SEGMENT), "WAL");
    Files.createFile(kept.directory());

    assertThatThrownBy(() -> kept.addCopyOf(segment)).isInstanceOf(IOException.class);
  }

  @Test
  void findsTheDatabaseDespiteAnUnreadableSegment(@TempDir Path wal) throws IOException {
    RetainedSegments kept = new RetainedSegments(wal);
    Files.createDirectories(kept.directory().resolve(SEGMENT));
    Files.write(kept.directory().resolve("000000010000000000000004"), new byte[64]);

    kept.deleteUnlessOfDatabase(4711);

    assertThat(kept.list()).containsExactly(SEGMENT);
  }
}
