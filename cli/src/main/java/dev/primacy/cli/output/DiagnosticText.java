package dev.primacy.cli.output;

import static dev.primacy.api.v1.Severity.SEVERITY_OK;
import static dev.primacy.api.v1.Severity.SEVERITY_PROBLEM;
import static dev.primacy.api.v1.Severity.SEVERITY_UNSPECIFIED;
import static dev.primacy.api.v1.Severity.SEVERITY_WARNING;

import dev.primacy.api.v1.Diagnostic;
import dev.primacy.cli.terminal.TerminalCapabilities;
import dev.primacy.cli.terminal.TerminalCapabilities.Tone;
import dev.primacy.manager.diagnostics.Diagnostics;
import dev.primacy.wire.EnumMapping;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** Formats the managers' diagnostics for a terminal. */
public final class DiagnosticText {
  private static final int LONG_LINE = 120;

  private DiagnosticText() {}

  /** Returns one line that begins with the severity. */
  public static String formatForCheck(Diagnostic found, TerminalCapabilities style) {
    return style.colorize(
            chooseTone(found), "%-9s".formatted(EnumMapping.toWords(found.getSeverity())))
        + style.replaceUnsupportedCharacters(formatCluster(found) + Diagnostics.describe(found));
  }

  /** Like {@link #formatForCheck}, but after a long message, the remedy starts below it. */
  public static String formatForCheckOnTerminal(Diagnostic found, TerminalCapabilities style) {
    if (found.getRemedy().isEmpty()
        || formatForCheck(found, TerminalCapabilities.PLAIN).length() <= LONG_LINE) {
      return formatForCheck(found, style);
    }
    return formatForCheck(found.toBuilder().clearRemedy().build(), style)
        + "\n         "
        + style.arrowSymbol()
        + " "
        + style.replaceUnsupportedCharacters(found.getRemedy());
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
    List<String> codes =
        found.stream()
            .filter(each -> each.getSeverity() != SEVERITY_OK)
            .map(Diagnostic::getCode)
            .distinct()
            .toList();
    return codes.isEmpty()
        ? Optional.empty()
        : Optional.of(
            "for runbooks, search the documentation or /usr/share/primacy/docs/runbooks for: "
                + String.join(", ", codes));
  }

  public static String formatCluster(Diagnostic found) {
    return found.getCluster().isEmpty() ? "" : found.getCluster() + ": ";
  }

  private static Tone chooseTone(Diagnostic found) {
    return switch (found.getSeverity()) {
      case SEVERITY_PROBLEM -> Tone.BAD;
      case SEVERITY_OK -> Tone.GOOD;
      case SEVERITY_WARNING, SEVERITY_UNSPECIFIED, UNRECOGNIZED -> Tone.UNSETTLED;
    };
  }
}
