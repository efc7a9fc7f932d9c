package dev.primacy.consensus.ratis;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/** When a disk that leaves entries unwritten counts as stalled. */
final class StalledDiskTest {

  private static final long LAST = 100;

  private final StalledDisk disk = new StalledDisk();

  @Test
  void aDiskThatWritesNothingForTwoSecondsAndAHalfHasStalled() {
    assertThat(checks(7, 7, 7, 7, 7, 7)).containsExactly(false, false, false, false, false, true);
  }

  @Test
  void aDiskThatIsSlowButWritesHasNot() {
    assertThat(checks(7, 7, 7, 7, 7, 8, 8, 8, 8, 8)).containsOnly(false);
  }

  @Test
  void norHasOneThatHasNothingToWrite() {
    assertThat(checks(LAST, LAST, LAST, LAST, LAST, LAST, LAST)).containsOnly(false);
  }

  @Test
  void countingStartsAgainAfterEachAnswer() {
    assertThat(checks(7, 7, 7, 7, 7, 7, 7, 7, 7, 7, 7))
        .containsExactly(false, false, false, false, false, true, false, false, false, false, true);
  }

  private Boolean[] checks(long... flushed) {
    return LongStream.of(flushed).mapToObj(f -> disk.detectStall(LAST, f)).toArray(Boolean[]::new);
  }
}
