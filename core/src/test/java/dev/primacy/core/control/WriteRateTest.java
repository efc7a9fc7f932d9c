package dev.primacy.core.control;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.core.control.PrimaryWalSample.WriteRate;
import dev.primacy.core.time.MonoTime;
import dev.primacy.core.wal.Lsn;
import java.time.Duration;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class WriteRateTest {
  @ParameterizedTest(name = "{0}")
  @CsvSource({
    "steady writes, 1 2 3, 5",
    "a burst, 1 1 9, 40",
    "a switch of the segment, 1 2 17, 5",
    "the switches of two clones, 16 32 48 64 65, 5",
    "a bulk load that fills whole segments, 32 64 96 128 160, 160"
  })
  void countsWritesButNotTheSkippedRestOfASegment(
      String what, String endsInMegabytes, long megabytesPerSecond) {
    MonoTime now = new MonoTime(0);
    WriteRate rate = WriteRate.from(Lsn.ZERO, now);
    for (String end : endsInMegabytes.split(" ", -1)) {
      now = now.plus(Duration.ofMillis(200));
      rate = rate.withSample(new Lsn(Long.parseLong(end) << 20), now);
    }
    assertThat(rate.estimateBytesIn(Duration.ofSeconds(1)))
        .as(what)
        .hasValue(megabytesPerSecond << 20);
  }
}
