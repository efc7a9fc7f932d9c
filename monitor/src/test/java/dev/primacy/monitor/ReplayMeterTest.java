package dev.primacy.monitor;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.core.time.MonoTime;
import dev.primacy.core.wal.Lsn;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;

final class ReplayMeterTest {
  private static final long MB = 1 << 20;
  private final ReplayMeter meter = new ReplayMeter();

  private OptionalLong see(long second, long received, long replayed, boolean blocked) {
    return meter.observe(
        new MonoTime(second * 1_000_000_000),
        new Lsn(received * MB),
        new Lsn(replayed * MB),
        blocked);
  }

  @Test
  void aStandbyThatKeepsUpShowsNoSpeed() {
    for (long s = 0; s < 10; s++) {
      assertThat(see(s, s + 1, s, false)).isEmpty();
    }
  }

  @Test
  void measuresOnlyWhileReplayIsFreeToWork() {
    for (long s = 0; s < 10; s++) {
      assertThat(see(s, 200, 0, true)).isEmpty();
    }
    assertThat(see(10, 200, 2, false)).isEmpty();
    assertThat(see(13, 200, 8, false)).hasValue(2 * MB);
    assertThat(see(20, 200, 8, true)).hasValue(2 * MB);
    assertThat(see(21, 200, 200, false)).as("a past stall must not cause alarms").isEmpty();
  }
}
