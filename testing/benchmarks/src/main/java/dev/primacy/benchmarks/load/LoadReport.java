package dev.primacy.benchmarks.load;

import com.google.gson.Gson;
import dev.primacy.operatorclient.CommandFailure;
import dev.primacy.operatorclient.Exit;
import dev.primacy.os.DurableFiles;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Prints each result, and keeps three files up to date: a page in Markdown, its chart, and the raw
 * results, from which a later run continues.
 */
public final class LoadReport {
  private static final String FAILED = "FAILED: ";
  private static final String SERIES_HEADER =
      """
      | scenario | tool | window | lost seconds | trials recovered | lost in the 5 s before | write gaps | new primary at | time to redundancy | rows missing |
      | --- | --- | --- | --- | --- | --- | --- | --- | --- | --- |
      """;
  private static final String TRIAL_HEADER =
      """
      | scenario | tool | trial | lost seconds | lost in the 5 s before | lost in the last 5 s | new primary at | repaired at | fully redundant at | lost after the window until then | write gaps | rows acknowledged | missing | result |
      | --- | --- | --- | --- | --- | --- | --- | --- | --- | --- | --- | --- | --- | --- |
      """;

  /**
   * The content of the raw file.
   *
   * @param setup what all trials of one report must have in common
   * @param settings PostgreSQL's settings under each tool
   */
  record Saved(
      String setup,
      List<String> notes,
      Map<String, Map<String, String>> settings,
      List<String> costs,
      List<LoadResult> results) {}

  private final Path page;
  private final PrintStream out;
  private final Saved saved;
  private boolean hasPassed;

  private LoadReport(Path page, PrintStream out, Saved saved) {
    this.page = page;
    this.out = out;
    this.saved = saved;
    this.hasPassed = saved.results().stream().allMatch(each -> each.failures().isEmpty());
  }

  /**
   * Continues the report if its raw results exist, without the trials for which the machine was too
   * slow. They and the chart lie beside the page.
   */
  public static LoadReport open(Path page, String setup, PrintStream out) throws IOException {
    Path raw = findBeside(page, ".json");
    out.println(setup);
    if (Files.notExists(raw)) {
      return new LoadReport(
          page,
          out,
          new Saved(
              setup,
              new ArrayList<>(),
              new LinkedHashMap<>(),
              new ArrayList<>(),
              new ArrayList<>()));
    }
    Saved saved = new Gson().fromJson(Files.readString(raw), Saved.class);
    if (!saved.setup().equals(setup)) {
      throw new CommandFailure(
          Exit.USAGE,
          "%s has trials with other options (%s); delete it, or choose another --report"
              .formatted(raw, saved.setup()));
    }
    saved.results().removeIf(each -> each.failures().isEmpty() && !each.isValid());
    out.printf(
        "keeping the %d trials in %s; delete it to begin again%n", saved.results().size(), raw);
    LoadReport report = new LoadReport(page, out, saved);
    report.write();
    return report;
  }

  private static Path findBeside(Path page, String extension) {
    return Path.of(page.toAbsolutePath().toString().replaceFirst("\\.md$", "") + extension);
  }

  public boolean has(String tool, LoadScenario scenario, int trial) {
    return saved.results().stream()
        .anyMatch(each ->
            each.tool().equals(tool) && each.scenario() == scenario && each.trial() == trial);
  }

  public void addNote(String note) {
    if (!saved.notes().contains(note)) {
      saved.notes().add(note);
    }
    out.println(note);
  }

  void addSettings(String tool, Map<String, String> settings) {
    saved.settings().putIfAbsent(tool, settings);
  }

  void add(LoadResult result) throws IOException {
    out.print(formatDetails(result) + "\n" + TRIAL_HEADER + formatTrial(result));
    saved.results().add(result);
    hasPassed &= result.failures().isEmpty();
    write();
  }

  /** Adds a section on what a tool takes from an idle host. */
  public void addCost(String tool, IdleCost cost) throws IOException {
    saved.costs().add(cost.format(tool));
    out.print(saved.costs().getLast());
    write();
  }

  /**
   * Records that a cluster was abandoned. The note stays, even if a later run repeats the trial.
   */
  public void addFailure(String why) throws IOException {
    addNote(FAILED + why);
    hasPassed = false;
    write();
  }

  /** Whether all trials have passed, also those of earlier runs. */
  public boolean hasPassed() {
    return hasPassed;
  }

  private void write() throws IOException {
    DurableFiles.write(findBeside(page, ".json"), new Gson().toJson(saved) + "\n");
    List<LoadSeries> series = LoadSeries.group(saved.results());
    List<LoadResult> trials =
        series.stream()
            .flatMap(
                each -> each.trials().stream().sorted(Comparator.comparingInt(LoadResult::trial)))
            .toList();
    Path chart = findBeside(page, ".svg");
    Files.writeString(chart, ThroughputChart.draw(series));
    Files.writeString(
        page,
        """
        # Lost seconds

        - %s
        - %s

        All figures are seconds: the median, with the range in brackets. "Over" marks a trial that had not recovered when its window ended.
        The time to redundancy begins with the repair, or with the new primary's first commit if nothing needs a repair.

        %s%s
        ![Throughput over time](%s)
        %s%s
        ## Each trial

        Times count from the fault or the command.

        %s%s%s\
        """
            .formatted(
                saved.setup(),
                String.join("\n- ", saved.notes()),
                SERIES_HEADER,
                join(series.stream().map(LoadReport::formatSeries)),
                chart.getFileName(),
                ServerSettings.formatDifferences(saved.settings()),
                join(saved.costs().stream()),
                TRIAL_HEADER,
                join(trials.stream().map(LoadReport::formatTrial)),
                join(trials.stream().map(LoadReport::formatDetails))));
  }

  private static String join(Stream<String> parts) {
    return parts.collect(Collectors.joining());
  }

  private static String formatSeries(LoadSeries series) {
    LoadResult median = series.median();
    List<LoadResult> trials = series.trials();
    return formatRow(
        median.scenario(),
        median.tool(),
        median.course().window(),
        series.describeLoss(),
        trials.stream().filter(LoadResult::hasRecovered).count() + " of " + trials.size(),
        series.describe(course -> course.sumLostBefore(0)),
        series.describe(LoadResult.Course::writeGaps),
        series.describeFirstMoves(),
        series.describe(course -> course.redundant() - course.repaired()),
        trials.stream().mapToInt(LoadResult::missingRows).sum());
  }

  private static String formatTrial(LoadResult result) {
    LoadResult.Course course = result.course();
    return formatRow(
        result.scenario(),
        result.tool(),
        result.trial(),
        result.describeLoss()
            + (result.isLostUntilRepaired()
                ? " (" + format(result.computeLostSeconds()) + ")"
                : ""),
        format(course.sumLostBefore(0)),
        format(course.sumLostBefore(course.window())),
        formatAll(course.moves().stream()),
        format(course.repaired()),
        format(course.redundant()),
        format(course.lostAfterWindow()),
        format(course.writeGaps()),
        result.acknowledgedRows(),
        result.missingRows(),
        describeOutcome(result));
  }

  private static String describeOutcome(LoadResult result) {
    if (!result.failures().isEmpty()) {
      return FAILED + String.join("; ", result.failures());
    }
    return result.hasRecovered() ? "passed" : "not recovered";
  }

  private static String formatRow(Object... cells) {
    return Stream.of(cells).map(String::valueOf).collect(Collectors.joining(" | ", "| ", " |\n"));
  }

  private static String formatDetails(LoadResult result) {
    return "\n### %s, %s, trial %d\n\n".formatted(result.scenario(), result.tool(), result.trial())
        + join(result.details().stream().map(each -> "- " + each + "\n"));
  }

  private static String formatAll(Stream<Double> seconds) {
    return seconds.map(LoadReport::format).reduce((a, b) -> a + ", " + b).orElse("none");
  }

  static String format(double seconds) {
    return String.format(Locale.ROOT, "%.1f", seconds);
  }
}
