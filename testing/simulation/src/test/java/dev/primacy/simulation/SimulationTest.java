package dev.primacy.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.simulation.scenario.Scenario;
import dev.primacy.simulation.search.Search;
import dev.primacy.simulation.search.SimulationResult;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Searches for a seed that breaks an invariant. {@code -Dseeds=N} sets the number of seeds, {@code
 * -Dseeds.first=N} the first one, and {@code -Dseed=N} runs only one. {@code -Dtrace=N} sets how
 * many of its last events are shown.
 */
@ExtendWith(LowestPriority.class)
final class SimulationTest {

  private static final long SEEDS = 500;

  @Test
  void noSeedBreaksAnInvariant() throws InterruptedException {
    Long one = Long.getLong("seed");
    long first = one == null ? Long.getLong("seeds.first", 1) : one;
    long count = one == null ? Long.getLong("seeds", SEEDS) : 1;
    Search.Findings found =
        new Search(seed -> Simulation.tryOut(Scenario.drawn(seed)), false).over(first, count);
    System.out.printf("%s in %.1f s%n", found.sum(), found.seconds());
    assertThat(found.seedsByInvariant())
        .as(() ->
            "%d of %d seeds fail: %s%n%s"
                .formatted(
                    found.failed().size(),
                    count,
                    found.seedsByInvariant(),
                    replay(found.failed().getFirst().seed())))
        .isEmpty();
    // A search in which nothing happened proves nothing.
    if (count >= 200) {
      assertThat(found.sum().promoted()).isGreaterThan(count);
      assertThat(found.sum().reinstated()).isGreaterThan(count / 10);
      assertThat(found.sum().recovered()).isGreaterThan(count / 10);
      assertThat(found.sum().acknowledged()).isGreaterThan(count * 20);
      assertThat(found.sum().faultDrills()).isGreaterThan(count / 10);
      assertThat(found.sum().switchoverDrills()).isGreaterThan(count / 10);
    }
    ExcuseShares.check(found.sum());
  }

  private static String replay(long seed) {
    Scenario scenario = Scenario.drawn(seed);
    return scenario + "\n" + ((SimulationResult.Failed) Simulation.run(scenario)).report();
  }

  @Test
  void aSeedAlwaysMakesTheSameRun() {
    for (long seed = 1; seed <= 20; seed++) {
      assertThat(Simulation.run(Scenario.drawn(seed)))
          .isEqualTo(Simulation.run(Scenario.drawn(seed)));
    }
  }
}
