package dev.primacy.benchmarks.load;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.benchmarks.load.CacheWatch.Sample;
import java.util.List;
import org.junit.jupiter.api.Test;

class CacheWatchTest {
  @Test
  void showsWhatWasEvictedBeforeTheMoveAndReadAfterIt() {
    List<Sample> samples =
        List.of(
            new Sample(1, 0, 10, 5_000_000),
            new Sample(1, 1, 70, 65_000_000),
            new Sample(1, 2, 5, 70_000_000),
            new Sample(1, 3, 30, 95_000_000),
            new Sample(1, 4, 20, 165_000_000));

    assertThat(CacheWatch.describe(samples, 3.5).orElseThrow())
        .containsSubsequence(
            "90 MB", "70 MB after", "10%", "30% at the move", "65% was evicted", "5 30 (move) 20");
    assertThat(CacheWatch.describe(samples, 9)).as("a move after the window").isEmpty();
  }
}
