package dev.primacy.cli.output;

import dev.primacy.api.v1.HistoryResponse;
import dev.primacy.api.v1.Loss;
import dev.primacy.api.v1.OperationRecord;
import dev.primacy.api.v1.RequestRecord;
import dev.primacy.api.v1.Seen;
import dev.primacy.cli.terminal.Columns;
import dev.primacy.cli.terminal.Columns.Cell;
import dev.primacy.cli.terminal.EnumText;
import dev.primacy.cli.terminal.TerminalCapabilities;
import dev.primacy.core.units.Amounts;
import java.time.Instant;
import java.time.ZoneId;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/**
 * The output of the {@code history} command: one line for each recorded change of primary, then one
 * for each request, oldest first.
 */
public final class HistoryText {

  /** How commands show a point in time. */
  public static final DateTimeFormatter TIME =
      DateTimeFormatter.ofPattern("uuuu-MM-dd HH:mm:ss xxx", Locale.ROOT);

  private HistoryText() {}

  public static List<String> of(HistoryResponse history, TerminalCapabilities style, ZoneId zone) {
    List<String> lines = new ArrayList<>(operations(history, style, zone));
    if (history.getRequestsCount() > 0) {
      Columns columns = new Columns(style, "").head("REQUESTED", "BY", "REQUEST", "ANSWER");
      for (RequestRecord request : history.getRequestsList()) {
        columns.row(
            Cell.of(TIME.format(Instant.ofEpochMilli(request.getAtMillis()).atZone(zone))),
            Cell.of(request.getBy()),
            Cell.of(request.getRequest()),
            Cell.of(request.getAnswer()));
      }
      lines.add("");
      lines.addAll(columns.lines());
    }
    return List.copyOf(lines);
  }

  private static List<String> operations(
      HistoryResponse history, TerminalCapabilities style, ZoneId zone) {
    if (history.getOperationsCount() == 0) {
      return List.of(history.getCluster() + ": no change of primary is recorded");
    }
    Columns columns =
        new Columns(style, "").head("OPERATION", "EPOCH", "BEGUN", "TOOK", "WHY", "OUTCOME");
    for (OperationRecord operation : history.getOperationsList()) {
      columns.row(
          Cell.number("" + operation.getId()),
          Cell.number("" + operation.getEpoch()),
          Cell.of(time(operation, zone)),
          Cell.number(took(operation, style)),
          Cell.of(why(operation, style)),
          Cell.of(outcome(operation, style)));
    }
    return columns.lines();
  }

  private static String time(OperationRecord operation, ZoneId zone) {
    return TIME.format(Instant.ofEpochMilli(operation.getBegunAtMillis()).atZone(zone));
  }

  /** Uses the phase times: the wall-clock times may come from the clocks of two managers. */
  private static String took(OperationRecord operation, TerminalCapabilities style) {
    return operation.getPhaseTimesCount() == 0
        ? style.unknown()
        : Amounts.millis(operation.getPhaseTimesList().getLast().getMillis());
  }

  private static String why(OperationRecord operation, TerminalCapabilities style) {
    if (operation.hasPlanned()) {
      boolean isRestart = operation.getPlanned().getTo().equals(operation.getPlanned().getFrom());
      return "%s %s by %s"
          .formatted(
              isRestart ? "restart of" : "switchover to",
              operation.getPlanned().getTo(),
              operation.getPlanned().getRequestedBy());
    }
    if (operation.hasForced()) {
      return "failover to %s by %s"
          .formatted(operation.getForced().getTo(), operation.getForced().getRequestedBy());
    }
    if (operation.getCause().getEvidenceList().stream()
        .anyMatch(one -> one.getSeen() == Seen.SEEN_CLEAN_STOP_REPORTED)) {
      return operation.getCause().getNode() + " shut down";
    }
    return operation.hasCause()
        ? operation.getCause().getNode() + " " + EnumText.of(operation.getCause().getVerdict())
        : style.unknown();
  }

  private static String outcome(OperationRecord operation, TerminalCapabilities style) {
    String candidate = operation.getChoice().getCandidate();
    return EnumText.of(operation.getOutcome())
        + (candidate.isEmpty() ? "" : " " + style.arrow() + " " + candidate)
        + (operation.hasProblem() ? ": " + OperationProblemText.of(operation) : "")
        + lost(operation);
  }

  /** Returns how much was lost; empty if nothing can have been. */
  private static String lost(OperationRecord operation) {
    if (operation.getLossesCount() == 0) {
      return "";
    }
    boolean known = operation.getLossesList().stream().allMatch(Loss::hasBytes);
    long bytes = operation.getLossesList().stream().mapToLong(Loss::getBytes).sum();
    return known ? ", %d bytes lost".formatted(bytes) : ", loss not yet known";
  }
}
