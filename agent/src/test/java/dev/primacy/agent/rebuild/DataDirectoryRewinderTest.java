package dev.primacy.agent.rebuild;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.api.v1.Disk;
import dev.primacy.core.wal.Lsn;
import dev.primacy.os.NoSpaceException;
import dev.primacy.postgres.process.EffectOutcome;
import dev.primacy.postgres.wal.HistoryFiles;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests the parsing of {@code pg_rewind}'s output. */
final class DataDirectoryRewinderTest {

  @Test
  void readsWhereTheTwoParted() {
    assertThat(
            DataDirectoryRewinder.parseDivergence(
                "pg_rewind: servers diverged at WAL location 1/3000140 on timeline 12"))
        .hasValue(new HistoryFiles.Fork(12, Lsn.parse("1/3000140")));
    assertThat(DataDirectoryRewinder.parseDivergence("pg_rewind: reading source file list"))
        .isEmpty();
  }

  @Test
  void aFullDiskIsNoLostConnection() {
    assertThat(
            RewindAttempts.isTransient(
                failProgram("No space left on device / error: disconnected")))
        .isFalse();
    assertThat(
            RewindAttempts.isTransient(
                failProgram("server closed the connection unexpectedly / error: disconnected")))
        .isTrue();
  }

  @Test
  void aLackOfSpaceNeverLeadsToACloneAndIsRetriedWhenSpaceIsFreed() {
    Disk disk = Disk.newBuilder().setFreeBytes(5L << 30).setTotalBytes(10L << 30).build();
    RewindAttempts attempts = new RewindAttempts();
    for (int i = 0; i < 4; i++) {
      attempts.begin(7);
      var _ = attempts.recordFailure(failProgram("No space left on device"), false, List.of(disk));
    }
    assertThat(attempts.isPending(true, false)).isTrue();
    assertThat(attempts.findSpaceWait(7, List.of(disk))).isPresent();
    assertThat(attempts.findSpaceWait(8, List.of(disk))).isEmpty();
    assertThat(attempts.findSpaceWait(7, List.of(disk.toBuilder().setFreeBytes(6L << 30).build())))
        .isEmpty();
  }

  @Test
  void aWriteThatWasNotTriedForLackOfSpaceWaitsForSpaceToo() {
    RewindAttempts attempts = new RewindAttempts();
    var _ =
        attempts.recordFailure(
            EffectOutcome.failed("any words", new NoSpaceException("")), false, List.of());
    assertThat(attempts.waitsForSpace()).isTrue();
  }

  private static EffectOutcome.Failed failProgram(String output) {
    return new EffectOutcome.Failed(output, EffectOutcome.Cause.PROGRAM);
  }
}
