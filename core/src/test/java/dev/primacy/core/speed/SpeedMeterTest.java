package dev.primacy.core.speed;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.core.speed.Measurement.State;
import dev.primacy.core.time.MonoTime;
import java.time.Duration;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class SpeedMeterTest {
  private final SpeedMeter meter = new SpeedMeter(Duration.ofSeconds(10));
  private MonoTime now = new MonoTime(0);

  private NodeSpeed run(int seconds, Runnable tests) {
    NodeSpeed last = NodeSpeed.UNKNOWN;
    for (int i = 0; i < seconds; i++) {
      now = now.plus(Duration.ofSeconds(1));
      tests.run();
      last = meter.measure(now);
    }
    return last;
  }

  private void write(String volume, long millis, long operations, long megabytes) {
    meter.addWrite(
        volume, Duration.ofMillis(millis), Throughput.of(operations, megabytes << 20, 1000), now);
  }

  /** An x is a lost handshake. */
  private void shake(String node, String pattern, long millis, long megabytes) {
    pattern
        .chars()
        .forEach(sign ->
            meter.addHandshake(
                node,
                Optional.of(Duration.ofMillis(millis)).filter(_ -> sign != 'x'),
                Throughput.of(0, megabytes << 20, 1000),
                now));
  }

  private static Measurement first(NodeSpeed speed) {
    return speed.measurements().getFirst();
  }

  @ParameterizedTest(name = "{0}")
  @CsvSource(
      textBlock =
          """
          # case,                      IOPS before, ms, IOPS, MB/s, state
          five operations a second,        800,  900,    5,   1, DEGRADED
          each operation takes long,       800,  300,  100,   1, DEGRADED
          reads use up the limit,          800,  300, 3000,  24, BUSY
          a checkpoint uses up the limit,  800, 9000,  100, 125, BUSY
          a small disk at its limit,        20,  300,  100,   1, BUSY
          a cache has served a peak,     50000,  300,  500,   4, BUSY
          no counters,                      -1,  900,   -1,   0, SLOW
          somewhat slower,                 800,   30,    5,   1, UNCLEAR
          idle,                            800,    1,    1,   0, HEALTHY
          """)
  void judgesAVolumeByItsTimeAndItsWork(
      String name, long before, long millis, long operations, long megabytes, State expected) {
    run(60, () -> write("data", 1, before, 1));
    assertThat(first(run(7, () -> write("data", millis, operations, megabytes))).state())
        .isEqualTo(expected);
  }

  @Test
  void aVolumeStaysDegradedForHoursAndAfterARestartOfTheAgent() {
    assertThat(run(7200, () -> write("data", 900, 5, 0)).isDegraded()).isTrue();
  }

  @Test
  void theTimeAfterADegradationDoesNotCount() {
    Duration lasting = first(run(14, () -> write("data", 900, 5, 0))).lasting();
    assertThat(first(run(3, () -> write("data", 1, 5, 0))).lasting()).isEqualTo(lasting);
  }

  @ParameterizedTest
  @CsvSource({"900, false", "1, true"})
  void onlyANeighbourAtItsLimitExcusesAVolume(long neighbourMillis, boolean isDegraded) {
    NodeSpeed speed =
        run(
            20,
            () -> {
              write("WAL", 900, 5, 0);
              write("data", neighbourMillis, 3000, 100);
            });
    assertThat(speed.isDegraded()).isEqualTo(isDegraded);
  }

  @ParameterizedTest(name = "{0}")
  @CsvSource(
      textBlock =
          """
          # case,           ms before, handshakes, ms, MB/s, state
          a fifth is lost,          1, ..x..,   1,   1, DEGRADED
          a long detour,            1, ....., 100,   1, DEGRADED
          a backup fills the link,  1, ..x.., 100, 120, BUSY
          a distant node,         100, ....., 110,   1, HEALTHY
          a host that stalls,       1, xxxxx,   1,   1, HEALTHY
          """)
  void judgesALink(
      String name, long before, String pattern, long millis, long megabytes, State expected) {
    run(3, () -> shake("b", ".....", before, 1));
    assertThat(meter.needsCloserLook("b")).isFalse();
    run(8, () -> shake("b", pattern, millis, megabytes));
    assertThat(first(run(1, () -> shake("b", ".", millis, megabytes))).state()).isEqualTo(expected);
    assertThat(meter.needsCloserLook("b")).isEqualTo(expected != State.HEALTHY);
  }

  @Test
  void aNodeIsBlamedOnlyIfSeveralLinksAreDegradedAndNoneIsHealthy() {
    assertThat(run(9, () -> shake("b", "..x..", 1, 0)).isDegraded()).isFalse();
    assertThat(run(6, () -> shake("c", "..x..", 1, 0)).isDegraded()).isTrue();
    assertThat(run(1, () -> shake("d", ".....", 1, 0)).isDegraded()).isFalse();
  }
}
