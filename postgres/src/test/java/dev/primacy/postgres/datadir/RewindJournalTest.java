package dev.primacy.postgres.datadir;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import dev.primacy.core.wal.Lsn;
import dev.primacy.os.Deadline;
import dev.primacy.postgres.process.EffectOutcome;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class RewindJournalTest {

  private static final int PIECE = 32 * 1024;
  private static final String SEGMENT = "000000010000000000000002";

  private final Deadline inTime = Deadline.after(Duration.ofMinutes(10));
  @TempDir private Path root;

  @Test
  void removesWhatEachAttemptAddedAndBringsBackTheWal() throws IOException {
    DataDirectory data = new DataDirectory(root.resolve("draft"));
    for (String name : List.of("base", "global", "pg_tblspc", "pg_wal/archive_status")) {
      Files.createDirectories(data.path().resolve(name));
    }
    for (String name : List.of("PG_VERSION", "global/pg_control", "base/1", "base/2.1")) {
      write(name, 2);
    }
    Path segment = write("pg_wal/" + SEGMENT, 1);
    RewindJournal journal = new RewindJournal(root.resolve("journal"));
    assertThat(journal.write(data, List.of(segment), data, Lsn.ZERO, inTime))
        .isEqualTo(EffectOutcome.DONE);

    Path extended = write("base/1", 3);
    Path shortened = write("base/2.1", 1);
    Path created = write("base/3", 1);
    assertThat(journal.restore(data, inTime)).isEqualTo(EffectOutcome.DONE);
    write("base/2.1", 2);
    assertThat(journal.restore(data, inTime)).isEqualTo(EffectOutcome.DONE);
    assertThat(extended).hasSize(2L * PIECE);
    assertThat(shortened).hasSize(PIECE);
    assertThat(created).doesNotExist();

    Files.delete(segment);
    journal.restoreWalBefore(new Lsn(3L * PIECE - 8), data);
    assertThat(segment).as("it has WAL behind the fork").doesNotExist();
    journal.restoreWalBefore(new Lsn(3L * PIECE), data);
    assertThat(segment).exists();

    for (String damaged : List.of("655", "-1 base/1\n", "\0\0\0", "1 base/\u00ff\0\n")) {
      Files.writeString(journal.path().resolve("sizes"), damaged, StandardCharsets.ISO_8859_1);
      assertThatIOException().isThrownBy(() -> journal.restore(data, inTime));
    }
  }

  private Path write(String name, int pieces) throws IOException {
    return Files.write(root.resolve("draft").resolve(name), new byte[pieces * PIECE]);
  }
}
