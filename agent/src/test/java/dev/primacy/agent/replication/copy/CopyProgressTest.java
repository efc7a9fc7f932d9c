package dev.primacy.agent.replication.copy;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

final class CopyProgressTest {
  private static final long SECOND = 1_000_000_000L;
  private final CopyProgress progress = new CopyProgress();

  private void note(String line, long second) {
    progress.record(CopyProgress.parse(line).orElseThrow(), second * SECOND);
  }

  @Test
  void estimatesEachCopyByItsOwnSpeed() {
    note("  100/1100 kB (9%), 0/1 tablespace", 50);
    assertThat(progress.getProgressAt(51 * SECOND).orElseThrow().hasMillisLeft()).isFalse();
    note("  300/1100 kB (27%), 0/1 tablespace", 52);
    assertThat(progress.getProgressAt(52 * SECOND).orElseThrow().getMillisLeft()).isEqualTo(8000);
    assertThat(progress.getProgressAt(54 * SECOND).orElseThrow().getMillisLeft())
        .as("it stalls")
        .isEqualTo(16_000);

    progress.end(60 * SECOND);
    note("   0/2000 kB (0%) copied", 90);
    note("1000/2000 kB (50%) copied", 91);
    assertThat(progress.getProgressAt(91 * SECOND).orElseThrow().getMillisLeft()).isEqualTo(1000);
  }

  @Test
  void aRepeatedLineIsNoProgress() {
    assertThat(progress.isAdvancingAt(0)).isFalse();
    note("100/2000 kB (5%) copied", 0);
    note("100/2000 kB (5%) copied", 1700);
    assertThat(progress.isAdvancingAt(1900 * SECOND)).isFalse();
    note("200/2000 kB (10%) copied", 2000);
    assertThat(progress.isAdvancingAt(3700 * SECOND)).isTrue();
  }
}
