package dev.primacy.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.core.safeguard.Safeguard;
import dev.primacy.core.safeguard.Safeguards;
import dev.primacy.simulation.scenario.ScenarioDraft;
import dev.primacy.simulation.search.Search;
import dev.primacy.simulation.search.SimulationResult;
import dev.primacy.simulation.site.TwoSiteSimulation;
import java.util.concurrent.atomic.LongAdder;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Searches with two sites. It takes the options of {@link SimulationTest}, and a tenth of its
 * seeds.
 */
@ExtendWith(LowestPriority.class)
@Tag("full")
final class TwoSitesTest {
  private final LongAdder moves = new LongAdder();
  private final LongAdder returns = new LongAdder();
  private final LongAdder promotions = new LongAdder();

  @Test
  void noSeedBreaksAnInvariant() throws InterruptedException {
    Long one = Long.getLong("seed");
    long first = one == null ? Long.getLong("seeds.first", 1) : one;
    long count = one == null ? Long.getLong("seeds", 500) / 10 : 1;

    Search.Findings found = new Search(seed -> run(seed, 0), false).over(first, count);

    System.out.printf(
        "%d runs, %d excused, %s moves, %s promotions in %.1f s%n",
        count, found.sum().excused(), moves, promotions, found.seconds());
    assertThat(found.seedsByInvariant())
        .as(() -> replay(found.failed().getFirst().seed()))
        .isEmpty();
    if (count >= 50) {
      assertThat(moves.sum()).isGreaterThan(count * 2);
      assertThat(promotions.sum() - returns.sum()).isGreaterThan(count / 5);
      assertThat(returns.sum()).isGreaterThan(count / 3);
    }
    ExcuseShares.check(found.sum());
  }

  @ParameterizedTest
  @EnumSource(names = {"REPLACED_SITE_STEPS_DOWN", "ASK_OTHER_SITE_FIRST"})
  void aSafeguardIsMissedWhenItIsTakenOut(Safeguard safeguard) {
    boolean breaks =
        LongStream.rangeClosed(1, 200)
            .mapToObj(seed ->
                ScenarioDraft.forTwoSites(seed).safeguards(Safeguards.allBut(safeguard)).build())
            .map(scenario -> new TwoSiteSimulation(scenario, 0).run())
            .anyMatch(Canary.of(safeguard)::isShownBy);
    assertThat(breaks).isTrue();
  }

  private SimulationResult run(long seed, int traced) {
    TwoSiteSimulation simulation =
        new TwoSiteSimulation(ScenarioDraft.forTwoSites(seed).build(), traced);
    SimulationResult result = simulation.run();
    moves.add(simulation.moves());
    returns.add(simulation.returns());
    promotions.add(simulation.promotions());
    return result;
  }

  private String replay(long seed) {
    return ((SimulationResult.Failed) run(seed, Integer.getInteger("trace", 80)))
        .report()
        .replace("SimulationTest", "TwoSitesTest");
  }
}
