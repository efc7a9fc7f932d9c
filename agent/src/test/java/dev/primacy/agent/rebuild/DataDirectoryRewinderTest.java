package dev.primacy.agent.rebuild;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.core.wal.Lsn;
import dev.primacy.postgres.wal.HistoryFiles;
import org.junit.jupiter.api.Test;

/** Tests the parsing of {@code pg_rewind}'s output. */
final class DataDirectoryRewinderTest {

  @Test
  void readsWhereTheTwoParted() {
    assertThat(
            DataDirectoryRewinder.divergence(
                "pg_rewind: servers diverged at WAL location 1/3000140 on timeline 12"))
        .hasValue(new HistoryFiles.Fork(12, Lsn.parse("1/3000140")));
    assertThat(DataDirectoryRewinder.divergence("pg_rewind: reading source file list")).isEmpty();
  }

  @Test
  void aFullDiskIsNoLostConnection() {
    assertThat(
            RewindAttempts.isTransient(
                "pg_receivewal failed: No space left on device / error: disconnected"))
        .isFalse();
    assertThat(
            RewindAttempts.isTransient(
                "pg_receivewal failed: server closed the connection unexpectedly / error: disconnected"))
        .isTrue();
  }
}
