package dev.primacy.agent.archive.backlog;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class RetainedSegmentsTest {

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
}
