package dev.primacy.agent.rebuild;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.core.effect.LocalEffect.Clone;
import dev.primacy.postgres.process.EffectOutcome;
import java.time.Duration;
import org.junit.jupiter.api.Test;

final class CloneAttemptsTest {

  private static final Clone CLONE = new Clone("b:5432", 50);

  private final CloneAttempts attempts = new CloneAttempts();

  @Test
  void aFullDiskNeverCounts() {
    failOften("could not write: No space left on device");
    assertThat(attempts.begin(CLONE)).isEmpty();
  }

  @Test
  void triesAgainUnderAnotherOrderAndFromAnotherSource() {
    failOften("checksum mismatch");
    assertThat(attempts.begin(CLONE)).isPresent();
    assertThat(attempts.begin(new Clone("b:5432", 51))).isEmpty();

    failOften("checksum mismatch");
    assertThat(attempts.begin(new Clone("c:5432", 50))).isEmpty();
  }

  @Test
  void aCopyThatRunsOutOfSpaceAfterHoursIsRepeatedRarely() {
    Duration usual = Duration.ofMinutes(5);
    assertThat(DiskSpaceWait.computeCloneWait(Duration.ofSeconds(1), usual)).isEqualTo(usual);
    assertThat(DiskSpaceWait.computeCloneWait(Duration.ofHours(2), usual)).hasHours(20);
  }

  private void failOften(String reason) {
    for (int attempt = 0; attempt < CloneAttempts.MAX_BASE_BACKUPS; attempt++) {
      assertThat(attempts.begin(CLONE)).isEmpty();
      var _ = attempts.record(EffectOutcome.failed(reason), true);
    }
  }
}
