package dev.primacy.benchmarks.soak;

import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Collects the results of a soak, and writes them as one HTML page that needs no other file. */
final class SoakReport {
  final WriteGaps gaps = new WriteGaps();
  final ResourceUse resources = new ResourceUse();
  private final PrintStream out;
  private final List<String> notes = new ArrayList<>();
  private final StringBuilder rounds = new StringBuilder();
  private final Set<Check> passed = EnumSet.noneOf(Check.class);
  private final Map<Check, String> failed = new EnumMap<>(Check.class);

  SoakReport(PrintStream out) {
    this.out = out;
  }

  void addNote(String note) {
    out.println(note);
    notes.add(note);
  }

  void addRound(int number, Round round, String hit, double began) {
    String gap = formatSeconds(gaps.findLongestSince(began));
    String length = formatSeconds(gaps.now() - began);
    out.printf("    hit %s; longest write gap %s; took %s%n", hit, gap, length);
    rounds.append(
        formatRow(
            number,
            "%d:%02d".formatted((int) began / 60, (int) began % 60),
            round,
            hit,
            gap,
            length));
  }

  void addPass(Check check) {
    passed.add(check);
  }

  void addFailure(Check check, String when, String reason) {
    out.printf("FAILED %s: %s: %s%n", when, check.promise, reason);
    failed.merge(check, "FAILED " + when + ": " + reason, (earlier, next) -> earlier + "; " + next);
  }

  /** A clone fails the soak, but leaves a cluster on which further rounds still mean something. */
  boolean allowsMoreRounds() {
    return failed.keySet().stream().allMatch(Check.NO_CLONE::equals);
  }

  boolean hasPassed() {
    return failed.isEmpty();
  }

  void write(Path page) throws IOException {
    Files.writeString(
        page,
        """
        <!doctype html>
        <html lang="en"><meta charset="utf-8"><meta name="viewport" content="width=device-width">
        <title>Primacy soak: %1$s</title>
        <style>
        :root { color-scheme: light dark; font: 15px/1.4 sans-serif }
        body { max-width: 64rem; margin: 2rem auto; padding: 0 1rem }
        table { border-collapse: collapse; width: 100%% }
        th, td { text-align: left; padding: .2rem .8rem .2rem 0; border-bottom: 1px solid #8884 }
        .passed { color: #2da44e } .failed { color: #d1434b }
        </style>
        <h1>Primacy soak: <span class="%1$s">%1$s</span></h1>
        <p>%2$s</p>
        <h2>Checks</h2>
        <table>%3$s</table>
        <h2>Rounds</h2>
        <table><tr><th>round<th>began<th>chore:fault:host:delay:length:complication<th>the fault hit<th>longest write gap<th>took
        %4$s</table>
        <h2>Resources</h2>
        <table><tr><th>the largest<th>first<th>highest<th>last<th>allowed rise
        %5$s</table>
        </html>
        """
            .formatted(
                hasPassed() ? "passed" : "failed",
                notes.stream().map(SoakReport::escape).collect(Collectors.joining("<br>\n")),
                Stream.of(Check.values())
                    .map(check ->
                        formatRow(
                            check.promise,
                            failed.getOrDefault(
                                check, passed.contains(check) ? "passed" : "not checked")))
                    .collect(Collectors.joining()),
                rounds,
                resources.listGauges().stream()
                    .map(gauge ->
                        formatRow(
                            gauge.name(),
                            gauge.samples().getFirst(),
                            Collections.max(gauge.samples()),
                            gauge.samples().getLast(),
                            gauge.allowance()))
                    .collect(Collectors.joining())));
    out.printf("the soak has %s; see %s%n", hasPassed() ? "passed" : "FAILED", page);
  }

  private static String formatRow(Object... cells) {
    return Stream.of(cells)
        .map(cell ->
            (cell.toString().startsWith("FAILED") ? "<td class=failed>" : "<td>")
                + escape(cell.toString()))
        .collect(Collectors.joining("", "<tr>", "\n"));
  }

  private static String formatSeconds(double seconds) {
    return String.format(Locale.ROOT, "%.1f s", seconds);
  }

  private static String escape(String text) {
    return text.replace("&", "&amp;").replace("<", "&lt;");
  }
}
