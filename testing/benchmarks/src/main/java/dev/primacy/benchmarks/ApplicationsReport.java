package dev.primacy.benchmarks;

import dev.primacy.benchmarks.applications.ApplicationFault;
import dev.primacy.benchmarks.applications.ApplicationTrials.Result;
import dev.primacy.benchmarks.applications.Losses;
import dev.primacy.benchmarks.applications.WayIn;
import java.util.List;
import java.util.function.ToLongFunction;

/** The table of {@link ApplicationsBench}, in Markdown. */
record ApplicationsReport(List<Result> results) {
  private static final String HEAD =
      """
      | fault | way in | lost seconds | errors in a transaction | errors at its start | failed logins | idle connections cut | hangs | writes to a standby | rows lost |
      | --- | --- | --- | --- | --- | --- | --- | --- | --- | --- |
      """;

  boolean hasPassed() {
    return results.stream()
        .allMatch(result ->
            result.defects().isEmpty()
                && result.losses().values().stream().noneMatch(Losses::isUnacceptable));
  }

  String formatMarkdown() {
    StringBuilder page = new StringBuilder(HEAD);
    for (ApplicationFault fault : results.stream().map(Result::fault).distinct().toList()) {
      for (WayIn way : WayIn.values()) {
        page.append(formatRow(fault, way));
      }
    }
    for (Result result : results) {
      for (String defect : result.defects()) {
        page.append("\n**In the trial \"%s\", %s.**\n".formatted(result.fault().title(), defect));
      }
    }
    return page.toString();
  }

  private String formatRow(ApplicationFault fault, WayIn way) {
    List<Losses> trials =
        results.stream()
            .filter(result -> result.fault() == fault)
            .map(result -> result.losses().get(way))
            .toList();
    return "| %s | %s | %s%s | %d | %d | %d | %d of %d | %d | %d | %d |\n"
        .formatted(
            fault.title(),
            way.title(),
            BenchmarkReport.spread(trials.stream().map(Losses::longestGap)),
            trials.stream().allMatch(Losses::haveWritersResumed) ? "" : " or more",
            sum(trials, Losses::errorsInTransaction),
            sum(trials, Losses::errorsAtFirstStatement),
            sum(trials, Losses::failedLogins),
            sum(trials, Losses::idleCut),
            sum(trials, Losses::idleConnections),
            sum(trials, Losses::hangs),
            sum(trials, Losses::writesToStandby),
            sum(trials, Losses::missingRows));
  }

  private static long sum(List<Losses> trials, ToLongFunction<Losses> figure) {
    return trials.stream().mapToLong(figure).sum();
  }
}
