package dev.primacy.benchmarks.load;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.benchmarks.load.IdleCost.Kind;
import dev.primacy.benchmarks.load.IdleCost.Use;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

class IdleCostTest {

  @Test
  void aHostCostsTheSumOfTheMeansOfEachKind() {
    List<Use> uses =
        List.of(
            new Use(Kind.ADAPTER, 80, Duration.ofMillis(50)),
            new Use(Kind.MANAGER, 100, Duration.ofMillis(100)),
            new Use(Kind.MANAGER, 200, Duration.ofMillis(300)));

    assertThat(new IdleCost(uses, Duration.ofSeconds(10)).format("Primacy").lines())
        .endsWith(
            "| manager | 2 | 150 | 2.0 |",
            "| PgBouncer's adapter | 1 | 80 | 0.5 |",
            "| a host with one of each |  | 230 | 2.5 |");
  }

  @Test
  void theProgramThatStartsPatroniDoesNotLowerItsMean() {
    String patroni = "/usr/bin/python3 /usr/bin/patroni n1/patroni.yaml ";

    assertThat(Kind.find(patroni)).contains(Kind.PATRONI);
    assertThat(Kind.find("/usr/bin/tini -s -- " + patroni)).isEmpty();
  }
}
