package dev.primacy.chaos.bench;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.chaos.FaultScenario;
import dev.primacy.chaos.Trial;
import dev.primacy.chaos.bench.Series.Load;
import dev.primacy.chaos.bench.Series.Tool;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class WriteGapChartTest {

  @Test
  void allBarsShowTheirMedianOnOneScale() {
    String svg =
        WriteGapChart.svg(
            List.of(
                crash(Load.BUSY, Tool.PATRONI, 4000),
                crash(Load.BUSY, Tool.PRIMACY, 1000),
                crash(Load.AT_REST, Tool.PATRONI, 2000),
                crash(Load.AT_REST, Tool.PRIMACY, 9000, 100, 500)),
            1);

    assertThat(found("<rect [^>]*width=\"(\\d+)\"", svg))
        .containsExactly("60", "240", "120", "480");
    assertThat(found(">(P[a-z]+|[0-9.]+)<", svg))
        .containsExactly("Primacy", "0.50", "Patroni", "2.0", "Primacy", "1.0", "Patroni", "4.0");
  }

  private static List<String> found(String pattern, String text) {
    return Pattern.compile(pattern).matcher(text).results().map(match -> match.group(1)).toList();
  }

  private static Series crash(Load load, Tool tool, long... millis) {
    List<Trial.Result> trials =
        LongStream.of(millis)
            .mapToObj(gap ->
                new Trial.Result(
                    Duration.ofMillis(gap), Duration.ZERO, 1, 0, "", List.of(), Map.of()))
            .toList();
    return new Series(FaultScenario.CRASH, load, tool, trials, List.of());
  }
}
