package dev.primacy.simulation.search;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.primacy.core.safeguard.Safeguard;
import dev.primacy.core.safeguard.SafeguardSwitch;
import dev.primacy.core.safeguard.Safeguards;
import dev.primacy.simulation.Canary;
import dev.primacy.simulation.LowestPriority;
import dev.primacy.simulation.ScriptedCanaryTest;
import dev.primacy.simulation.Simulation;
import dev.primacy.simulation.cluster.InvariantViolation;
import dev.primacy.simulation.scenario.CanaryWorlds;
import dev.primacy.simulation.scenario.Scenario;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Switches off one safeguard at a time. A seed that passes with all safeguards must then break the
 * invariant that its {@link Canary} names. Without such a seed, nothing shows that the safeguard is
 * necessary.
 *
 * <p>Random scenarios ({@link CanaryWorlds}) find many missing safeguards. The others need a
 * scripted schedule ({@link ScriptedCanaryTest}).
 */
@ExtendWith(LowestPriority.class)
@Tag("full")
final class CanaryTest {

  private static final long SEEDS = 5000;

  private static final long SEEDS_WITH_ALL_SAFEGUARDS = Long.getLong("seeds.per.canary", 5);

  // For each safeguard, the seed that showed the damage last time. If a change of the simulator has
  // spoilt a seed, the search goes on from there. `make approve` records the new one.
  private static final Path SEED_FILE = Path.of("src/test/resources/canary-seeds.txt");
  private static final Map<String, Long> KNOWN_SEEDS = new TreeMap<>();

  // Several safeguards share a world.
  private static final Map<Scenario, SimulationResult> WITH_ALL_SAFEGUARDS =
      new ConcurrentHashMap<>();

  /**
   * Other safeguards nearly always cover these: random schedules find the absence of {@code
   * PROMOTE_NEEDS_CHOSEN_POSITION} once in 3,000 seeds, and that of {@code RULE_BEFORE_MARKER}
   * never. The unit tests of {@code NodeController} fail without them.
   */
  private static final List<SafeguardSwitch> UNIT_TESTED =
      List.of(Safeguard.PROMOTE_NEEDS_CHOSEN_POSITION, Safeguard.RULE_BEFORE_MARKER);

  @BeforeAll
  static void readSeeds() throws IOException {
    for (String line : Files.readAllLines(SEED_FILE)) {
      String[] words = line.split(" ", 2);
      KNOWN_SEEDS.put(words[0], Long.valueOf(words[1]));
    }
  }

  @AfterAll
  static void recordSeeds() throws IOException {
    if (Boolean.getBoolean("approve")) {
      Files.write(
          SEED_FILE,
          KNOWN_SEEDS.entrySet().stream().map(e -> e.getKey() + " " + e.getValue()).toList());
    }
  }

  @ParameterizedTest
  @MethodSource("drawn")
  void isMissedWhenItIsTakenOut(SafeguardSwitch safeguard) throws InterruptedException {
    Canary canary = Canary.of(safeguard);
    Search search = new Search(seed -> missing(canary, seed), true);
    long known = KNOWN_SEEDS.getOrDefault(safeguard.name(), 1L);
    // The known seed runs alone, or the other processors would try further seeds in vain.
    Search.Findings found = search.over(known, 1);
    if (found.failed().isEmpty()) {
      found = search.over(known + 1, SEEDS);
    }
    assertThat(found.failed()).as("%s held without %s", canary.invariant(), safeguard).isNotEmpty();
    SimulationResult.Failed first = found.failed().getFirst();
    KNOWN_SEEDS.put(safeguard.name(), first.seed());
    System.out.printf(
        "%-32s seed %4d, %5.1f s: %s%n",
        safeguard, first.seed(), found.seconds(), first.invariant());
  }

  /** Fails if this safeguard alone makes the difference. */
  private static SimulationResult missing(Canary canary, long seed) {
    SafeguardSwitch safeguard = canary.safeguard();
    SimulationResult without =
        Simulation.tryToBreak(
            canary.invariant(),
            CanaryWorlds.of(safeguard, seed).safeguards(Safeguards.allBut(safeguard)).build());
    boolean found =
        canary.isShownBy(without)
            && runOnce(allSafeguards(safeguard, seed)) instanceof SimulationResult.Passed;
    return found ? without : new SimulationResult.Passed(RunStatistics.Numbers.NONE);
  }

  private static Scenario allSafeguards(SafeguardSwitch safeguard, long seed) {
    return CanaryWorlds.of(safeguard, seed).build();
  }

  /** The failure that a canary finds does not occur with all safeguards. */
  @ParameterizedTest
  @MethodSource("worlds")
  void holdsWithAllSafeguards(SafeguardSwitch safeguard) throws InterruptedException {
    Search.Findings found =
        new Search(seed -> runOnce(allSafeguards(safeguard, seed)), false)
            .over(1, SEEDS_WITH_ALL_SAFEGUARDS);
    assertThat(found.failed().stream().map(SimulationResult.Failed::report)).isEmpty();
  }

  private static SimulationResult runOnce(Scenario scenario) {
    return WITH_ALL_SAFEGUARDS.computeIfAbsent(scenario, Simulation::run);
  }

  /**
   * A world that shows its damage too rarely has a script too, and runs only with all safeguards.
   */
  static List<SafeguardSwitch> drawn() {
    return worlds().stream().filter(s -> !ScriptedCanaryTest.listSafeguards().contains(s)).toList();
  }

  static List<SafeguardSwitch> worlds() {
    return CanaryWorlds.safeguards();
  }

  @Test
  void everySafeguardHasACanary() {
    List<SafeguardSwitch> canaries = new ArrayList<>(drawn());
    canaries.addAll(ScriptedCanaryTest.listSafeguards());
    canaries.addAll(UNIT_TESTED);
    assertThat(canaries).containsExactlyInAnyOrderElementsOf(Canary.SAFEGUARDS);
  }

  /** The document names each safeguard, and says whether random scenarios find its absence. */
  @Test
  void everySafeguardIsInTheDocument() {
    List<String> kept = new ArrayList<>();
    drawn().forEach(safeguard -> kept.add(safeguard + " drawn"));
    ScriptedCanaryTest.listSafeguards().forEach(safeguard -> kept.add(safeguard + " written"));
    UNIT_TESTED.forEach(safeguard -> kept.add(safeguard + " unit"));
    assertThat(Canary.ALL)
        .map(canary -> canary.safeguard() + " " + canary.schedule())
        .containsExactlyInAnyOrderElementsOf(kept);
  }

  @Test
  void anotherFailureShowsNothing() {
    Canary right = Canary.of(Safeguard.SAVE_BEFORE_ACTING);
    Canary wrong = new Canary(right.safeguard(), "LeasesEndInTime", right.schedule());
    assertThat(missing(right, 1)).isInstanceOf(SimulationResult.Failed.class);
    assertThat(missing(wrong, 1)).isInstanceOf(SimulationResult.Passed.class);
    assertThat(right.isShownBy(new SimulationResult.Failed(1, 1, "NoBugs", "", List.of())))
        .isFalse();
    for (RuntimeException other :
        List.of(new InvariantViolation(wrong.invariant(), ""), new IllegalStateException())) {
      assertThatThrownBy(() ->
              right.assertBreaks(_ -> {
                throw other;
              }))
          .isInstanceOf(AssertionError.class);
    }
  }
}
