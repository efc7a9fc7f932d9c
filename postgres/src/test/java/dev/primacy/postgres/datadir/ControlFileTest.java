package dev.primacy.postgres.datadir;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.core.wal.Lsn;
import dev.primacy.core.wal.Position;
import dev.primacy.core.wal.Timeline;
import dev.primacy.postgres.wal.CompleteWalRecords;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ControlFileTest {

  private static final int SEGMENT = 1 << 20;
  private static final int IN_PRODUCTION = 6;
  private static final int SHUT_DOWN = 1;
  private static final int SHUT_DOWN_AS_STANDBY = 2;

  @TempDir private Path directory;

  private ControlFile control(int state, long checkpoint) throws IOException {
    ByteBuffer bytes = ByteBuffer.allocate(512).order(ByteOrder.nativeOrder());
    bytes.putLong(0, 42).putInt(16, state).putLong(32, checkpoint).putInt(48, 5);
    CRC32C sum = new CRC32C();
    sum.update(bytes.array(), 0, 288);
    bytes.putInt(288, (int) sum.getValue());
    return ControlFile.read(Files.write(directory.resolve("pg_control"), bytes.array()));
  }

  /** Creates a WAL file with one record of 114 bytes at {@code lsn}, behind the first header. */
  private DataDirectory walWithRecordAt(long lsn) throws IOException {
    ByteBuffer page = ByteBuffer.allocate(160).order(ByteOrder.nativeOrder());
    page.putLong(8, lsn - 40).putInt(40, 114);
    CRC32C sum = new CRC32C();
    sum.update(page.array(), 64, 90);
    sum.update(page.array(), 40, 20);
    page.putInt(60, (int) sum.getValue());
    Path file =
        Files.createDirectory(directory.resolve("pg_wal"))
            .resolve("%08X%08X%08X".formatted(5, lsn >>> 32, (lsn & 0xFFFFFFFFL) / SEGMENT));
    try (RandomAccessFile wal = new RandomAccessFile(file.toFile(), "rw")) {
      wal.setLength(SEGMENT);
      wal.write(page.array());
    }
    return new DataDirectory(directory);
  }

  @Test
  void aPrimaryThatWasStoppedCleanlyEndsBehindItsLastCheckpoint() throws IOException {
    long checkpoint = 3L * SEGMENT + 0x28;
    DataDirectory data = walWithRecordAt(checkpoint);
    assertThat(control(SHUT_DOWN, checkpoint).findCleanWalEnd(data))
        .contains(new Position(new Timeline(5, 0), new Lsn(checkpoint + 120)));
    assertThat(control(IN_PRODUCTION, checkpoint).findCleanWalEnd(data)).isEmpty();
    assertThat(control(SHUT_DOWN_AS_STANDBY, checkpoint).findCleanWalEnd(data)).isEmpty();
    assertThat(control(SHUT_DOWN, 9L * SEGMENT + 0x28).findCleanWalEnd(data))
        .as("its file is gone")
        .isEmpty();
  }

  @ParameterizedTest(name = "{0}")
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          within a page, to the next multiple of eight     | 40      | 114 | 160
          up to the very end of a page                     | 8072    | 120 | 8192
          over the end of a page: a header lies between    | 8152    | 114 | 8296
          over the end of a segment: a longer header       | 1048536 | 114 | 1048696
          """)
  void aRecordIsCutByTheHeadersOfPages(String why, long start, int length, long end) {
    assertThat(CompleteWalRecords.computeRecordEnd(start, length, SEGMENT)).as(why).isEqualTo(end);
  }
}
