package dev.primacy.agent.local;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.core.given.DamagedInput;
import dev.primacy.core.wal.Lsn;
import dev.primacy.postgres.session.ConnInfo;
import dev.primacy.postgres.wal.CompleteWalRecords;
import dev.primacy.postgres.wal.HistoryFiles;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** PostgreSQL's files may be damaged, and those of a standby come from another host. */
class DamagedInputTest {

  private static final int PAGE = 8192;
  private static final int SEGMENT = 4 * PAGE;

  @TempDir private Path wal;

  @Test
  void walRecords() {
    Lsn end = new Lsn(2L * SEGMENT - 100);
    Lsn highest = new Lsn(2L * SEGMENT); // the empty rest of a segment belongs to a WAL switch
    DamagedInput.feed(
        input -> {
          Files.write(wal.resolve("000000010000000000000001"), input);
          new CompleteWalRecords(wal, SEGMENT)
              .findEndBefore(1, end)
              .ifPresent(found -> assertThat(found.isAfter(highest)).isFalse());
          var _ =
              new CompleteWalRecords(wal, SEGMENT).continuesInNextSegment(1, new Lsn(SEGMENT + 40));
        },
        segment(24),
        segment(5000));
  }

  /** Records of one length, as they would follow each other without page headers. */
  private static byte[] segment(int length) {
    ByteBuffer segment = ByteBuffer.allocate(SEGMENT).order(ByteOrder.nativeOrder());
    for (int at = 40; at + length < SEGMENT; at += (length + 7) / 8 * 8) {
      segment.putInt(at, length);
    }
    for (int page = 0; page < SEGMENT; page += PAGE) {
      segment.putShort(page, (short) 0xD110).putShort(page + 2, (short) (page == 0 ? 2 : 1));
      segment.putInt(page + 16, length / 2);
    }
    return segment.array();
  }

  @Test
  void historyFiles() {
    HistoryFiles files = new HistoryFiles(wal);
    DamagedInput.feed(
        input -> {
          Files.write(wal.resolve("00000003.history"), input);
          try {
            var _ = files.readNewestLineage();
          } finally {
            var _ = files.readLineage(3);
          }
        },
        """
        # primacy: timeline 2 has the id 9223372036854775807
        # primacy: timeline 3 has the id 7
        1\t0/3000060\tno recovery target specified

        2\t1/A0\tno recovery target specified
        """
            .getBytes(ISO_8859_1));
  }

  @Test
  void connectionStrings() throws IOException {
    DamagedInput.feed(
        input -> {
          var _ = ConnInfo.parseUpstream(new String(input, ISO_8859_1));
        },
        "host='a b' port=5432 application_name='n1_2' passfile='/a\\'b\\\\c'".getBytes(ISO_8859_1),
        "host=::1 user = x".getBytes(ISO_8859_1));
  }
}
