package dev.primacy.cli.output;

import dev.primacy.api.v1.HistoryResponse;
import dev.primacy.api.v1.Loss;
import dev.primacy.api.v1.LostCommits;
import dev.primacy.api.v1.OperationRecord;
import dev.primacy.api.v1.Outage;
import dev.primacy.api.v1.PoolerIncident;
import dev.primacy.api.v1.RebuildJustification;
import dev.primacy.api.v1.RebuildRecord;
import dev.primacy.api.v1.RequestRecord;
import dev.primacy.api.v1.Seen;
import dev.primacy.cli.terminal.Columns;
import dev.primacy.cli.terminal.Columns.Cell;
import dev.primacy.cli.terminal.TerminalCapabilities;
import dev.primacy.core.units.Amounts;
import dev.primacy.manager.tracking.OutageBounds;
import dev.primacy.manager.tracking.PoolerIncidents;
import dev.primacy.wire.EnumMapping;
import java.time.Instant;
import java.time.ZoneId;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;

/**
 * The output of the {@code history} command: one row for each recorded change of primary, period
 * without writes, rebuild of a node, and request, oldest first.
 */
public final class HistoryText {

  /** How commands show a point in time. */
  public static final DateTimeFormatter TIME =
      DateTimeFormatter.ofPattern("uuuu-MM-dd HH:mm:ss xxx", Locale.ROOT);

  private static final int WIDTH = 100;

  private HistoryText() {}

  public static List<String> format(
      HistoryResponse history, TerminalCapabilities style, ZoneId zone) {
    List<String> lines = new ArrayList<>(formatOperations(history, style, zone, ""));
    if (history.getOutagesCount() > 0) {
      lines.add("");
      lines.addAll(formatOutages(history, style, zone));
    }
    if (history.getPoolerIncidentsCount() > 0) {
      lines.add("");
      lines.addAll(formatPoolerIncidents(history, style, zone));
    }
    if (history.getRebuildsCount() > 0) {
      lines.add("");
      lines.addAll(formatRebuilds(history, style, zone));
    }
    if (history.getRequestsCount() > 0) {
      Columns columns = new Columns(style, "").addHeader("REQUESTED", "REQUEST", "ANSWER", "BY");
      for (RequestRecord request : history.getRequestsList()) {
        columns.addRow(
            Cell.of(formatTime(request.getAtMillis(), zone)),
            Cell.of(request.getRequest()),
            Cell.of(request.getAnswer()),
            Cell.of(request.getBy()));
      }
      lines.add("");
      lines.addAll(columns.render(WIDTH));
    }
    return List.copyOf(lines);
  }

  static List<String> formatOperations(
      HistoryResponse history, TerminalCapabilities style, ZoneId zone, String indent) {
    if (history.getOperationsCount() == 0) {
      return List.of(history.getCluster() + ": no change of primary is recorded");
    }
    Columns columns =
        new Columns(style, indent).addHeader("OPERATION", "EPOCH", "BEGUN", "WHY", "OUTCOME");
    for (OperationRecord operation : history.getOperationsList()) {
      columns.addRow(
          Cell.ofNumber("" + operation.getId()),
          Cell.ofNumber("" + operation.getEpoch()),
          Cell.of(formatStartTime(operation, zone)),
          Cell.of(describeCause(operation, style)),
          Cell.of(describeOutcome(operation, style)));
    }
    return columns.render(WIDTH);
  }

  private static List<String> formatOutages(
      HistoryResponse history, TerminalCapabilities style, ZoneId zone) {
    Columns columns = new Columns(style, "").addHeader("WRITES STOPPED", "FOR", "CAUSE");
    for (Outage outage : history.getOutagesList()) {
      columns.addRow(
          Cell.of(formatTime(outage.getBeganAtMillis(), zone)),
          Cell.ofNumber(formatLength(outage)),
          Cell.of(style.replaceUnsupportedCharacters(outage.getCause())));
    }
    List<String> lines = new ArrayList<>(columns.render(WIDTH));
    lines.add(
        "These times are the database's. Clients may have lost more, until they had reconnected.");
    return lines;
  }

  private static String formatLength(Outage outage) {
    return outage.getEndedAtMillis() == 0 ? "ongoing" : OutageBounds.formatLength(outage);
  }

  private static List<String> formatPoolerIncidents(
      HistoryResponse history, TerminalCapabilities style, ZoneId zone) {
    Columns columns = new Columns(style, "").addHeader("AT A POOLER", "WHAT");
    for (PoolerIncident incident : history.getPoolerIncidentsList()) {
      columns.addRow(
          Cell.of(formatTime(incident.getBeganAtMillis(), zone)),
          Cell.of(style.replaceUnsupportedCharacters(PoolerIncidents.describe(incident))));
    }
    return columns.render(WIDTH);
  }

  static String formatTime(long millis, ZoneId zone) {
    return TIME.format(Instant.ofEpochMilli(millis).atZone(zone));
  }

  private static List<String> formatRebuilds(
      HistoryResponse history, TerminalCapabilities style, ZoneId zone) {
    Columns columns =
        new Columns(style, "").addHeader("REBUILD ORDERED", "NODE", "DISCARDS", "ALLOWED BY");
    Set<String> rebuilt = new HashSet<>();
    for (RebuildRecord rebuild : history.getRebuildsList()) {
      // An interrupted rewind leaves the data set aside, and the node then reports none.
      boolean mayContinue =
          !rebuilt.add(rebuild.getNode())
              && rebuild.getJustification() == RebuildJustification.REBUILD_JUSTIFICATION_NO_DATA;
      columns.addRow(
          Cell.of(formatTime(rebuild.getAtMillis(), zone)),
          Cell.of(rebuild.getNode()),
          Cell.of(mayContinue ? "nothing more" : describeDiscarded(rebuild)),
          Cell.of(
              mayContinue
                  ? "its earlier rebuild was interrupted, or its data were gone"
                  : describeJustification(rebuild.getJustification())));
    }
    List<String> lines = new ArrayList<>(columns.render(WIDTH));
    for (RebuildRecord rebuild : history.getRebuildsList()) {
      history.getLostCommitsList().stream()
          .filter(lost -> lost.getOrder() == rebuild.getOrder())
          .forEach(lost -> lines.addAll(describeLostCommits(rebuild, lost, zone)));
    }
    return lines;
  }

  private static List<String> describeLostCommits(
      RebuildRecord rebuild, LostCommits lost, ZoneId zone) {
    return List.of(
        "",
        "LOST COMMITS: the rebuild of %s at %s has discarded up to %d commit%s"
            .formatted(
                rebuild.getNode(),
                formatTime(rebuild.getAtMillis(), zone),
                lost.getCount(),
                lost.getCount() == 1 ? "" : "s"),
        "  for which clients got a success, because they had cancelled the wait for a standby.",
        "  That WAL is kept on %s, in %s".formatted(rebuild.getNode(), lost.getWalDirectory()),
        "  Copy it away, and see its README for how to read it.");
  }

  private static String describeDiscarded(RebuildRecord rebuild) {
    if (rebuild.hasWal()) {
      return "%s of WAL after %s"
          .formatted(
              Amounts.formatBytes(rebuild.getWal().getBytes()),
              rebuild.getWal().getFork().getLsn());
    }
    return rebuild.getJustification() == RebuildJustification.REBUILD_JUSTIFICATION_NO_DATA
        ? "nothing"
        : "its copy of the data";
  }

  private static String describeJustification(RebuildJustification justification) {
    return switch (justification) {
      case REBUILD_JUSTIFICATION_NO_DATA -> "proof: it had no data";
      case REBUILD_JUSTIFICATION_PRIMARY_HAS_ALL -> "proof: the primary has all its commits";
      case REBUILD_JUSTIFICATION_NEVER_ACKNOWLEDGED ->
          "the synchronous standbys had not confirmed that WAL";
      case REBUILD_JUSTIFICATION_FAILOVER_LIMIT ->
          "limit: failover.max_data_loss or failover.max_lag_last_seen";
      case REBUILD_JUSTIFICATION_SOURCE_LIMIT -> "limit: source.max_data_loss";
      case REBUILD_JUSTIFICATION_LOSS_ACCEPTED ->
          "consent: the loss was accepted when the primary was replaced";
      case REBUILD_JUSTIFICATION_REINIT -> "consent: primacy reinit";
      case REBUILD_JUSTIFICATION_RESUME -> "consent: primacy resume --discard";
      case REBUILD_JUSTIFICATION_ADOPT -> "consent: primacy adopt --discard";
      case REBUILD_JUSTIFICATION_RECOVER -> "consent: primacy managers recover --gone";
      case REBUILD_JUSTIFICATION_DRILL -> "consent: primacy site promote --drill";
      case REBUILD_JUSTIFICATION_SITE_FOLLOW -> "consent: primacy site follow";
      case REBUILD_JUSTIFICATION_DISCARDED_BEFORE ->
          "an earlier rebuild, or primacy managers recover";
      case REBUILD_JUSTIFICATION_UNSPECIFIED, UNRECOGNIZED -> "unknown to this version of primacy";
    };
  }

  static String formatStartTime(OperationRecord operation, ZoneId zone) {
    return formatTime(operation.getBegunAtMillis(), zone);
  }

  private static String describeCause(OperationRecord operation, TerminalCapabilities style) {
    if (operation.getPlanned().hasSuccessor()) {
      return "move to the other site by " + operation.getPlanned().getRequestedBy();
    }
    if (OperationProblemText.isStepDown(operation)) {
      return "promotion of the other site";
    }
    if (OperationProblemText.isFromOtherSite(operation)) {
      return OperationProblemText.isSitePromotion(operation)
          ? "promotion of this site"
          : "move from the other site";
    }
    if (operation.hasPlanned() && !operation.getPlanned().hasFault()) {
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
        ? operation.getCause().getNode()
            + " "
            + EnumMapping.toWords(operation.getCause().getVerdict())
        : style.unknownSymbol();
  }

  private static String describeOutcome(OperationRecord operation, TerminalCapabilities style) {
    String candidate = operation.getChoice().getCandidate();
    return EnumMapping.toWords(operation.getOutcome())
        + (candidate.isEmpty() ? "" : " " + style.arrowSymbol() + " " + candidate)
        + (operation.hasProblem() ? ": " + OperationProblemText.describe(operation) : "")
        + describeLoss(operation);
  }

  /** Returns how much was lost; empty if nothing can have been. */
  private static String describeLoss(OperationRecord operation) {
    if (operation.getLossesCount() == 0) {
      return "";
    }
    boolean known = operation.getLossesList().stream().allMatch(Loss::hasBytes);
    long bytes = operation.getLossesList().stream().mapToLong(Loss::getBytes).sum();
    return known ? ", %d bytes lost".formatted(bytes) : ", loss not yet known";
  }
}
