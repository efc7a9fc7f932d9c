package dev.primacy.chaos.load;

import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Prints each result, and keeps a page in Markdown and its chart up to date. */
public final class LoadReport {
  private static final String FAILED = "FAILED: ";
  private static final String HEADER =
      """
      | scenario | tool | lost seconds | of these, after the repair or move | lost in the 5 s before | new primary at | % served in its first 5 s | first reported at | fully redundant at | write gaps | counted: without commits, unobserved | rows acknowledged | missing | result |
      | --- | --- | --- | --- | --- | --- | --- | --- | --- | --- | --- | --- | --- | --- |
      """;

  private final Path page;
  private final Path chart;
  private final PrintStream out;
  private final List<String> notes = new ArrayList<>();
  private final List<LoadResult> results = new ArrayList<>();
  private final List<String> costs = new ArrayList<>();

  /** The chart lies beside the page. */
  public LoadReport(Path page, PrintStream out) {
    this.page = page;
    this.chart = Path.of(page.toString().replaceFirst("\\.md$", "") + ".svg");
    this.out = out;
  }

  public void addNote(String note) {
    notes.add(note);
    out.println(note);
  }

  void add(LoadResult result) throws IOException {
    out.print(formatDetails(result) + "\n" + HEADER + formatRow(result));
    results.add(result);
    List<LoadScenario> order = results.stream().map(LoadResult::scenario).toList();
    results.sort(Comparator.comparingInt(each -> order.indexOf(each.scenario())));
    Files.writeString(chart, ThroughputChart.draw(results));
    writePage();
  }

  /** Adds a section on what a tool takes from an idle host. */
  public void addCost(String tool, IdleCost cost) throws IOException {
    costs.add(cost.format(tool));
    out.print(costs.getLast());
    writePage();
  }

  private void writePage() throws IOException {
    Files.writeString(
        page,
        "# Lost seconds\n\n- %s\n\nAll times are seconds since the fault or the command.\n\n%s%s\n![Throughput over time](%s)\n%s"
            .formatted(
                String.join("\n- ", notes),
                HEADER,
                join(LoadReport::formatRow),
                chart.getFileName(),
                String.join("", costs) + join(LoadReport::formatDetails)));
  }

  /** Records that a cluster was abandoned. */
  public void addFailure(String why) throws IOException {
    addNote(FAILED + why);
    writePage();
  }

  public boolean hasPassed() {
    return notes.stream().noneMatch(note -> note.startsWith(FAILED))
        && results.stream().allMatch(result -> result.failures().isEmpty());
  }

  private String join(Function<LoadResult, String> part) {
    return results.stream().map(part).collect(Collectors.joining());
  }

  private static String formatRow(LoadResult result) {
    RequestLog log = result.log();
    LoadResult.Course course = result.course();
    double began = course.began();
    return Stream.of(
            result.scenario().toString(),
            result.tool(),
            format(result.computeLostSeconds()),
            format(log.computeLostSeconds(course.repaired(), course.whole())),
            format(log.computeLostSeconds(Math.max(0, began - 5), began)),
            formatAll(log.listMoves().stream().map(time -> time - began)),
            formatAll(log.listMoves().stream().map(log::computeServedPercent)),
            formatAll(course.sightings().stream().limit(1).map(first -> first.time() - began)),
            format(course.whole() - began),
            format(log.sumWriteGaps(began, course.whole())),
            formatAll(
                result.counted().stream()
                    .flatMap(rise -> Stream.of(rise.unavailable(), rise.unobserved()))),
            Integer.toString(log.copyAcknowledged().cardinality()),
            Integer.toString(result.missingRows()),
            result.failures().isEmpty() ? "passed" : FAILED + String.join("; ", result.failures()))
        .collect(Collectors.joining(" | ", "| ", " |\n"));
  }

  private static String formatDetails(LoadResult result) {
    return "\n## %s, %s\n\n- %s\n"
            .formatted(result.scenario(), result.tool(), result.course().use())
        + result.course().sightings().stream()
            .map(each ->
                "- at %s, `%s`: %s\n"
                    .formatted(
                        format(each.time() - result.course().began()),
                        each.diagnostic().getCode(),
                        each.diagnostic().getMessage()))
            .collect(Collectors.joining());
  }

  private static String formatAll(Stream<Double> seconds) {
    return seconds.map(LoadReport::format).reduce((a, b) -> a + ", " + b).orElse("none");
  }

  static String format(double seconds) {
    return String.format(Locale.ROOT, "%.1f", seconds);
  }
}
