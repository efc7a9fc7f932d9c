package dev.primacy.core.node;

import static dev.primacy.core.given.MemoryBuilder.aMemory;
import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.core.id.Epoch;
import dev.primacy.core.order.Goal;
import dev.primacy.core.report.VolumeSample;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class HungPrimaryStopTest {
  @Test
  void killsAReplacedPrimaryWhoseVolumeIsOnlySlow() {
    var stop =
        new HungPrimaryStop(aMemory().accepted(5, 1, 1).goal(new Goal.PromiseOnly()).build(), true);
    var slow =
        List.of(
            new VolumeSample(
                "data",
                "/data",
                Duration.ofMillis(100),
                Duration.ZERO,
                Optional.empty(),
                Optional.empty(),
                Duration.ZERO));
    assertThat(stop.isDueAfterReplacement(new Epoch(6), slow)).isTrue();
    assertThat(stop.isDueAtAgentFailure(slow)).isFalse();
  }

  @ParameterizedTest(name = "{0}")
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          its loop has missed the failover | true  | false | 6 | 10 |       | true  | false
          its loop hangs after the promise | true  | false | 5 | 10 |       | true  | false
          a manager is behind              | true  | false | 4 | 10 |       | false | false
          its volume works                 | true  | false | 6 |  0 |       | false | false
          its volume is read-only          | true  | false | 6 |  0 | EROFS | true  | true
          it is a standby                  | false | false | 6 | 10 | EROFS | false | false
          it is paused                     | true  | true  | 6 | 10 | EROFS | false | false
          """)
  void killsOnlyAManagedPrimaryOnAHungVolume(
      String why,
      boolean isPrimary,
      boolean isPaused,
      int confirmed,
      int seconds,
      String error,
      boolean afterReplacement,
      boolean atFailure) {
    Goal goal = isPaused ? new Goal.Paused(Goal.Paused.Serving.WRITES) : new Goal.PromiseOnly();
    var stop = new HungPrimaryStop(aMemory().accepted(5, 1, 1).goal(goal).build(), isPrimary);
    Duration waited = Duration.ofSeconds(seconds);
    var volumes =
        List.of(
            new VolumeSample(
                "data",
                "/data",
                waited,
                waited,
                Optional.ofNullable(error),
                Optional.empty(),
                waited));

    assertThat(stop.isDueAfterReplacement(new Epoch(confirmed), volumes))
        .as(why)
        .isEqualTo(afterReplacement);
    assertThat(stop.isDueAtAgentFailure(volumes)).as(why).isEqualTo(atFailure);
  }
}
