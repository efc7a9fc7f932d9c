package dev.primacy.agent.rebuild;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.core.wal.Lsn;
import dev.primacy.postgres.wal.HistoryFiles;
import org.junit.jupiter.api.Test;

/** Tests the parsing of {@code pg_rewind}'s output. */
final class RewindingTest {

  @Test
  void readsWhereTheTwoParted() {
    assertThat(
            Rewinding.parting(
                "pg_rewind: servers diverged at WAL location 1/3000140 on timeline 12"))
        .hasValue(new HistoryFiles.Fork(12, Lsn.parse("1/3000140")));
    assertThat(Rewinding.parting("pg_rewind: reading source file list")).isEmpty();
  }

  @Test
  void aFullDiskIsNoLostConnection() {
    assertThat(
            RewindAttempts.isPassing(
                "pg_receivewal failed: No space left on device / error: disconnected"))
        .isFalse();
    assertThat(
            RewindAttempts.isPassing(
                "pg_receivewal failed: server closed the connection unexpectedly / error: disconnected"))
        .isTrue();
  }
}
