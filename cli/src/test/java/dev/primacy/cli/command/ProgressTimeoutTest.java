package dev.primacy.cli.command;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.api.v1.ClusterStatus;
import java.time.Duration;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class ProgressTimeoutTest {

  @ParameterizedTest(name = "{0}")
  @CsvSource({
    "work that stalls,            1 2 3 3 3,             .++..",
    "a lag that grows,            -1 -2 -3 -4 -5,        .....",
    "a lag that shrinks unevenly, -9 -7 -8 -6,           .+.+",
    "work that repeats for ever,  0 5 0 5 0 5 0 5 0 5 6, .+.+.+....+"
  })
  void countsOnlyWorkThatGetsFurther(String work, String figures, String expected) {
    ProgressTimeout timeout = new ProgressTimeout(Duration.ofMinutes(1));
    StringBuilder advances = new StringBuilder();
    for (String figure : figures.split(" ", -1)) {
      ClusterStatus.Builder status = ClusterStatus.newBuilder();
      status.addNodesBuilder().getDetailsBuilder().putProgress(work, Long.parseLong(figure));
      advances.append(timeout.observe(status.build()) ? '+' : '.');
    }
    assertThat(advances).hasToString(expected);
  }
}
