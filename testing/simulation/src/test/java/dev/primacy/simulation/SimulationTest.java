package dev.primacy.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.simulation.scenario.Scenario;
import dev.primacy.simulation.search.Search;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Searches for a seed that breaks an invariant. {@code -Dseeds=N} sets the number of seeds, and
 * {@code -Dseed=N} runs only one.
 */
@ExtendWith(LowestPriority.class)
final class SimulationTest {

  private static final long SEEDS = 500;

  @Test
  void noSeedBreaksAnInvariant() throws InterruptedException {
    Long one = Long.getLong("seed");
    long first = one == null ? 1 : one;
    long count = one == null ? Long.getLong("seeds", SEEDS) : 1;
    Search.Findings found =
        new Search(seed -> Simulation.runWithArchive(Scenario.drawn(seed)), false)
            .over(first, count);
    System.out.printf("%s in %.1f s%n", found.sum(), found.seconds());
    assertThat(found.failed())
        .as(() ->
            "%d of %d seeds fail, such as %s; the first:%n%s"
                .formatted(
                    found.failed().size(),
                    count,
                    found.failed().stream()
                        .limit(20)
                        .map(f -> f.seed() + " " + f.invariant())
                        .toList(),
                    found.failed().getFirst().report()))
        .isEmpty();
    // A search in which nothing happened proves nothing.
    if (count >= 100) {
      assertThat(found.sum().promoted()).isGreaterThan(count);
      assertThat(found.sum().reinstated()).isGreaterThan(count / 10);
      assertThat(found.sum().recovered()).isGreaterThan(count / 10);
      assertThat(found.sum().acknowledged()).isGreaterThan(count * 20);
      assertThat(found.sum().excused()).isLessThan(count / 2);
    }
  }

  @Test
  void pausesBreakNoInvariant() throws InterruptedException {
    Long one = Long.getLong("seed");
    long count = one == null ? Long.getLong("seeds", SEEDS) / 25 : 1;
    Search.Findings found =
        new Search(seed -> Simulation.runWithPauses(Scenario.drawn(seed)), false)
            .over(one == null ? 1 : one, count);
    System.out.printf("with pauses: %s in %.1f s%n", found.sum(), found.seconds());
    assertThat(found.failed().stream().map(f -> f.seed() + " " + f.invariant()))
        .as(() -> found.failed().getFirst().report())
        .isEmpty();
  }

  @Test
  void cascadesBreakNoInvariant() throws InterruptedException {
    Long one = Long.getLong("seed");
    long count = one == null ? Long.getLong("seeds", SEEDS) / 50 : 1;
    Search.Findings found =
        new Search(seed -> Simulation.runWithCascades(Scenario.drawn(seed)), false)
            .over(one == null ? 1 : one, count);

    System.out.printf("with cascades: %s in %.1f s%n", found.sum(), found.seconds());
    assertThat(found.failed().stream().map(f -> f.seed() + " " + f.invariant()))
        .as(() -> found.failed().getFirst().report())
        .isEmpty();
  }

  @Test
  void aSeedAlwaysMakesTheSameRun() {
    for (long seed = 1; seed <= 20; seed++) {
      assertThat(Simulation.run(Scenario.drawn(seed)))
          .isEqualTo(Simulation.run(Scenario.drawn(seed)));
    }
  }
}
