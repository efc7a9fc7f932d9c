package dev.primacy.simulation.search;

import java.util.List;

/** The result of one simulated run. */
public sealed interface SimulationResult {

  record Passed(RunStatistics.Numbers numbers) implements SimulationResult {}

  record Failed(long seed, long event, String invariant, String what, List<String> last)
      implements SimulationResult {

    /** Describes the failure, and how to run the same seed again. */
    public String report() {
      return """
      seed %d, event %d: %s
      %s
      the last that happened:
        %s
      again: mvn -q -pl testing/simulation -am test -Dtest=SimulationTest -Dseed=%d \
      -Dsurefire.failIfNoSpecifiedTests=false
      """
          .formatted(seed, event, invariant, what, String.join("\n  ", last), seed);
    }
  }
}
