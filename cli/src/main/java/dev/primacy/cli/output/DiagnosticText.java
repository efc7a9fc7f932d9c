package dev.primacy.cli.output;

import static dev.primacy.api.v1.Severity.SEVERITY_OK;
import static dev.primacy.api.v1.Severity.SEVERITY_WARNING;

import dev.primacy.api.v1.Diagnostic;
import dev.primacy.cli.terminal.TerminalCapabilities;
import dev.primacy.cli.terminal.TerminalCapabilities.Tone;
import dev.primacy.manager.diagnostics.DiagnosticCode;
import dev.primacy.manager.diagnostics.Diagnostics;
import dev.primacy.manager.diagnostics.RootCause;
import dev.primacy.manager.overview.Clause;
import dev.primacy.manager.overview.Rating;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** Formats the managers' diagnostics for a terminal. */
public final class DiagnosticText {
  private static final int LONG_LINE = 120;
  private static final String INDENT = " ".repeat(9);

  private static final List<DiagnosticCode> URGENT =
      List.of(
          DiagnosticCode.NO_PRIMARY,
          DiagnosticCode.COMMITS_WAIT,
          DiagnosticCode.NEW_CLIENTS_FAIL,
          DiagnosticCode.DURABILITY_REDUCED);

  private DiagnosticText() {}

  /** Returns one line that begins with the severity. */
  public static String formatForCheck(Diagnostic found, TerminalCapabilities style) {
    return style.colorize(chooseTone(found), "%-9s".formatted(Diagnostics.formatSeverity(found)))
        + style.replaceUnsupportedCharacters(formatCluster(found) + Diagnostics.describe(found));
  }

  /** Returns the cause, its effect, its remedy and its runbook, a clause or command per line. */
  public static List<String> formatForCheckOnTerminal(RootCause root, TerminalCapabilities style) {
    Diagnostic cause = root.cause();
    if (cause.getSeverity() == SEVERITY_OK) {
      return List.of(formatForCheck(cause, style));
    }
    List<String> message = Clause.split(cause.getMessage());
    List<String> details = new ArrayList<>(message.subList(1, message.size()));
    root.effect().ifPresent(effect -> addLabelled(details, "effect:", effect.getMessage()));
    if (!cause.getRemedy().isEmpty()) {
      addLabelled(details, "remedy:", cause.getRemedy());
    }
    listSections(root.listEffectFirst())
        .forEach(section -> addLabelled(details, "runbook:", Runbooks.DIRECTORY + section));
    Diagnostic first = cause.toBuilder().setMessage(message.getFirst()).clearRemedy().build();
    return Stream.concat(
            Stream.of(formatForCheck(first, style)),
            details.stream().map(line -> INDENT + style.replaceUnsupportedCharacters(line)))
        .toList();
  }

  private static void addLabelled(List<String> lines, String label, String text) {
    String start = "%-9s".formatted(label);
    for (Clause clause : Clause.parse(text)) {
      if (!clause.words().isEmpty()) {
        lines.add(start + clause.words());
      }
      if (!clause.command().isEmpty()) {
        lines.add(INDENT + "  " + clause.command());
      }
      start = INDENT;
    }
  }

  /** Returns an indented line. After a long message, the remedy gets a line of its own. */
  static List<String> formatForStatus(Diagnostic found, String prefix, TerminalCapabilities style) {
    String start = (found.getSeverity() == SEVERITY_WARNING ? "  warning: " : "  ") + prefix;
    String whole = start + Diagnostics.describe(found);
    Tone tone = found.getSeverity() == SEVERITY_OK ? Tone.PLAIN : chooseTone(found);
    Stream<String> lines =
        whole.length() <= LONG_LINE || found.getRemedy().isEmpty()
            ? Stream.of(whole)
            : Stream.of(start + found.getMessage(), "    " + found.getRemedy());
    return lines
        .map(line -> style.colorize(tone, style.replaceUnsupportedCharacters(line)))
        .toList();
  }

  /** Says where the runbooks are; empty if there is neither a problem nor a warning. */
  public static Optional<String> formatRunbooks(List<Diagnostic> found) {
    List<String> sections = listSections(found);
    return sections.isEmpty()
        ? Optional.empty()
        : Optional.of(
            "runbooks in %s: %s".formatted(Runbooks.DIRECTORY, String.join(", ", sections)));
  }

  /** The runbook of an outage, or of commits with too few copies, comes first. */
  private static List<String> listSections(List<Diagnostic> found) {
    return found.stream()
        .filter(each -> each.getSeverity() != SEVERITY_OK && !each.getExpected())
        .sorted(Comparator.comparing(each -> URGENT.stream().noneMatch(code -> code.matches(each))))
        .flatMap(each -> Runbooks.findSection(each.getCode()).stream())
        .distinct()
        .toList();
  }

  public static String formatCluster(Diagnostic found) {
    return found.getCluster().isEmpty() ? "" : found.getCluster() + ": ";
  }

  private static Tone chooseTone(Diagnostic found) {
    return Tone.of(Rating.of(found));
  }
}
