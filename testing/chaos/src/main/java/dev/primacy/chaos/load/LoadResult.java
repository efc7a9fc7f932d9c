package dev.primacy.chaos.load;

import java.util.List;
import java.util.Optional;

/**
 * What one scenario cost with one failover tool. All times are those of the log.
 *
 * @param counted by how much the tool's own counters have risen
 * @param missingRows acknowledged rows of this trial or an earlier one that the primary lacks
 * @param failures why the trial has failed; empty if it has passed
 */
record LoadResult(
    String tool,
    LoadScenario scenario,
    RequestLog log,
    Course course,
    Optional<PooledCluster.Availability> counted,
    int missingRows,
    List<String> failures) {

  /**
   * What happened from the beginning of a scenario until the cluster was fully redundant.
   *
   * @param use the load until the repair
   */
  record Course(
      double began,
      double repaired,
      double whole,
      MachineUse use,
      List<DiagnosticWatch.Sighting> sightings) {}

  double computeLostSeconds() {
    return log.computeLostSeconds(course.began(), course.whole());
  }
}
