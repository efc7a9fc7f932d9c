package dev.primacy.benchmarks;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.harness.FaultScenario;
import dev.primacy.harness.Trial;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SeriesTest {

  @ParameterizedTest(name = "{0}")
  @CsvSource({"one, 7, 7", "an odd number in any order, 9 1 2, 2", "an even number, 1 2 3 9, 2"})
  void takesTheMiddleForTheMedian(String why, String figures, long median) {
    List<Long> values = List.of(figures.split(" ")).stream().map(Long::valueOf).toList();
    assertThat(Series.median(values)).as(why).isEqualTo(median);
  }

  @Test
  void joinsTheClustersOfEachTool() {
    List<Series> joined =
        Series.joinClusters(
            List.of(
                crashes(Series.Tool.PRIMACY, 900, 400),
                crashes(Series.Tool.PATRONI, 600, 700),
                crashes(Series.Tool.PRIMACY, 800, 500)));

    assertThat(joined)
        .map(series -> series.trials().stream().map(trial -> trial.figure().toMillis()).toList())
        .containsExactly(List.of(900L, 400L, 800L, 500L), List.of(600L, 700L));
  }

  private static Series crashes(Series.Tool tool, long first, long second) {
    return new Series(FaultScenario.CRASH, tool, List.of(trial(first), trial(second)));
  }

  private static Trial.Result trial(long gap) {
    return new Trial.Result(Duration.ofMillis(gap), Duration.ZERO, 1, 0, "", List.of(), Map.of());
  }
}
