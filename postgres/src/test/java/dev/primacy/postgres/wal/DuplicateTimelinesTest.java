package dev.primacy.postgres.wal;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.core.wal.Lineage;
import dev.primacy.core.wal.Lsn;
import dev.primacy.core.wal.Timeline;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class DuplicateTimelinesTest {
  @TempDir private Path wal;

  /** Giving up a file restarts the server, which a standby that merely lags must be spared. */
  @Test
  void anUnreachedOrderedTimelineIsAbandonedOnlyIfThePrimaryLacksIt() throws IOException {
    HistoryFiles history = new HistoryFiles(wal);
    Timeline ordered = new Timeline(2, 4702);
    Files.writeString(
        history.file(2), HistoryFileTimelineIds.formatLine(ordered) + "1\t0/100\tx\n");
    DuplicateTimelines twins = new DuplicateTimelines(history);

    assertThat(twins.listUnreachedHistoryFiles(1, through(ordered))).isEmpty();
    assertThat(
            twins.listUnreachedHistoryFiles(1, Lineage.FIRST.forkAt(Lsn.parse("0/100"), ordered)))
        .isEmpty();
    assertThat(
            twins.listUnreachedHistoryFiles(
                1, Lineage.FIRST.forkAt(Lsn.parse("0/100"), new Timeline(3, 4703))))
        .containsExactly(history.file(2));
    assertThat(twins.listUnreachedHistoryFiles(1, through(new Timeline(2, Long.MAX_VALUE))))
        .containsExactly(history.file(2));
  }

  private static Lineage through(Timeline second) {
    return Lineage.FIRST
        .forkAt(Lsn.parse("0/100"), second)
        .forkAt(Lsn.parse("0/200"), new Timeline(3, 4703));
  }
}
