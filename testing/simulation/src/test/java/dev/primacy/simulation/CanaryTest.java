package dev.primacy.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Switches off one safety rule of the production code at a time. A seed that passes with all safety
 * rules must then break an invariant. Without such a seed, nothing shows that the safety rule is
 * necessary.
 *
 * <p>Random scenarios ({@link CanaryWorlds}) find each missing safety rule except {@code
 * node.rebuiltForgets}, which needs a scripted schedule ({@link ScriptedCanaryTest}). A copy is
 * made from a primary that holds all that was acknowledged before. So the copy holds less only if
 * that primary is restored from a backup meanwhile.
 *
 * <p>Two are noticed only because a cluster does not recover: without {@code host.cleanHistories}
 * and {@code manager.neverTakenCounts}, no data is lost.
 */
@ExtendWith(LowestPriority.class)
final class CanaryTest {

  private static final long SEEDS = 5000;

  // Where the longest searches ended last time. If the world changes, they search on from there.
  private static final Map<String, Long> FIRST_SEEDS =
      Map.ofEntries(
          Map.entry("detector.majorityNeeded", 450L),
          Map.entry("host.oneStreamEach", 1625L),
          Map.entry("host.proveLoaded", 425L),
          Map.entry("manager.fenceAsked", 1190L),
          Map.entry("manager.floor", 761L),
          Map.entry("manager.leaseProven", 3538L),
          Map.entry("manager.neverTakenCounts", 141L),
          Map.entry("manager.pendingRulesCount", 410L),
          Map.entry("manager.vouching", 222L),
          Map.entry("node.attachCheck", 1713L),
          Map.entry("node.promoteOncePerEpoch", 4005L),
          Map.entry("shell.inTheTermItWasDecided", 543L),
          Map.entry("shell.missingMayKnowMore", 797L),
          Map.entry("shell.recoverAfterPledge", 686L));

  // Several safety rules share a world.
  private static final Map<Scenario, SimulationResult> WITH_ALL_RULES = new ConcurrentHashMap<>();

  /**
   * If managers forget while hosts are restored from backups, more invariants break than this
   * safety rule protects. Only the invariant that must never break counts as a find.
   */
  private static final Map<String, String> BEYOND_THE_PROMISE =
      Map.of("node.attachCheck", "NobodyAcknowledgesWhatItLacks");

  /**
   * Other safety rules nearly always cover these: random schedules find the absence of {@code
   * node.promoteNotBelowChoice} once in 3,000 seeds, and that of {@code node.ruleBeforeMarker}
   * never. The unit tests of {@code NodeController} fail without them.
   */
  private static final List<String> UNIT_TESTED =
      List.of("node.promoteNotBelowChoice", "node.ruleBeforeMarker");

  @ParameterizedTest
  @MethodSource("worlds")
  void isMissedWhenItIsTakenOut(String rule) throws InterruptedException {
    ProtocolSafetyRuleSwitches rules = Switches.allBut(rule);
    Search.Findings found =
        new Search(seed -> missing(rule, rules, seed), true)
            .over(FIRST_SEEDS.getOrDefault(rule, 1L), SEEDS);
    assertThat(found.failed()).as("nothing broke without " + rule).isNotEmpty();
    SimulationResult.Failed first = found.failed().getFirst();
    System.out.printf(
        "%-32s seed %4d, %5.1f s: %s%n", rule, first.seed(), found.seconds(), first.invariant());
  }

  /** Fails if this safety rule alone makes the difference. */
  private static SimulationResult missing(
      String rule, ProtocolSafetyRuleSwitches rules, long seed) {
    SimulationResult without = Simulation.tryOut(CanaryWorlds.of(rule, seed).rules(rules).build());
    boolean found =
        isFound(rule, without)
            && !isByChance(rule, without)
            && !isFound(rule, Simulation.tryOut(allRules(rule, seed)));
    return found ? without : new SimulationResult.Passed(RunStatistics.Numbers.NONE);
  }

  /** Only the detector's rules protect against a needless failover. */
  private static boolean isByChance(String rule, SimulationResult result) {
    return !rule.startsWith("detector.")
        && result instanceof SimulationResult.Failed failed
        && failed.invariant().equals(ServingPrimariesStay.class.getSimpleName());
  }

  private static boolean isFound(String rule, SimulationResult result) {
    return result instanceof SimulationResult.Failed failed
        && BEYOND_THE_PROMISE.getOrDefault(rule, failed.invariant()).equals(failed.invariant());
  }

  private static Scenario allRules(String rule, long seed) {
    return CanaryWorlds.of(rule, seed).build();
  }

  /** The failure that a canary finds does not occur with all safety rules. */
  @ParameterizedTest
  @MethodSource("worlds")
  void holdsWithAllRules(String rule) throws InterruptedException {
    Search.Findings found = new Search(seed -> runOnce(allRules(rule, seed)), false).over(1, 100);
    List<SimulationResult.Failed> failed =
        found.failed().stream().filter(f -> isFound(rule, f)).toList();
    assertThat(failed.stream().map(SimulationResult.Failed::report)).isEmpty();
  }

  private static SimulationResult runOnce(Scenario scenario) {
    return WITH_ALL_RULES.computeIfAbsent(scenario, Simulation::run);
  }

  static SortedSet<String> worlds() {
    return CanaryWorlds.rules();
  }

  @Test
  void everyRuleHasACanary() {
    List<String> canaries = new ArrayList<>(CanaryWorlds.rules());
    canaries.addAll(ScriptedCanaryTest.RULES);
    canaries.addAll(UNIT_TESTED);
    assertThat(canaries).containsExactlyInAnyOrderElementsOf(Switches.all());
  }

  /** The document names each safety rule, and says whether random scenarios find its absence. */
  @Test
  void everyRuleIsInTheDocument() throws IOException {
    try (Stream<String> lines = Files.lines(Path.of("../../docs/design/safety-rules.md"))) {
      List<String> told =
          lines
              .filter(line -> line.startsWith("| `"))
              .map(line -> line.split(" *\\| *", -1))
              .map(cells -> cells[1].replace("`", "") + " " + cells[cells.length - 2])
              .toList();
      List<String> kept = new ArrayList<>();
      CanaryWorlds.rules().forEach(rule -> kept.add(rule + " drawn"));
      ScriptedCanaryTest.RULES.forEach(rule -> kept.add(rule + " written"));
      UNIT_TESTED.forEach(rule -> kept.add(rule + " unit"));
      assertThat(told).containsExactlyInAnyOrderElementsOf(kept);
    }
  }
}
