package dev.primacy.cli.output;

import dev.primacy.api.v1.HistoryResponse;
import dev.primacy.api.v1.ManagerStatus;
import dev.primacy.api.v1.StatusResponse;
import dev.primacy.cli.terminal.TerminalCapabilities;
import dev.primacy.cli.terminal.TerminalCapabilities.Tone;
import dev.primacy.core.units.Amounts;
import dev.primacy.localcluster.WriterHistory.Failover;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.OptionalLong;
import java.util.stream.Collectors;

/**
 * The content of the playground's screen at one moment.
 *
 * @param acknowledged how many rows of the test writer were acknowledged
 * @param postmaster the process ID of the primary's postmaster; empty if it does not run
 * @param page the URL of the status page
 * @param program the command that starts this program from the current directory
 */
public record PlaygroundView(
    StatusResponse status,
    HistoryResponse history,
    int acknowledged,
    List<Failover> failovers,
    OptionalLong postmaster,
    String dsn,
    String page,
    String program) {

  private static final int EVENTS = 4;
  private static final int WIDTH = 78;

  /** Returns the lines of the screen, from top to bottom. */
  public List<String> render(TerminalCapabilities style, ZoneId zone) {
    List<String> lines = new ArrayList<>();
    lines.add(style.colorize(Tone.STRONG, "Primacy playground") + "   Ctrl-C stops it");
    lines.add(style.colorize(Tone.FAINT, style.drawHorizontalLine(WIDTH)));
    lines.addAll(StatusText.formatClusters(status, style));
    lines.add(formatTitle("managers", style) + formatManagers(style));
    lines.add(formatTitle("writer", style) + formatWriterStatus(style));
    addEvents(lines, style, zone);
    lines.add("");
    lines.add(formatTitle("try", style) + suggestKillCommand());
    lines.add(formatTitle("", style) + program + " explain");
    lines.add(formatTitle("connect", style) + "psql \"" + dsn + "\"");
    lines.add(formatTitle("page", style) + page);
    return lines;
  }

  private String suggestKillCommand() {
    return postmaster.isPresent()
        ? "kill -9 %d    # the primary's postmaster".formatted(postmaster.getAsLong())
        : "(the primary is not running now)";
  }

  private String formatManagers(TerminalCapabilities style) {
    return status.getManagersList().stream()
        .map(manager -> formatManager(manager, style))
        .collect(Collectors.joining("  "));
  }

  private static String formatManager(ManagerStatus manager, TerminalCapabilities style) {
    return switch (manager.getRole()) {
      case MANAGER_ROLE_LEADER -> style.colorize(Tone.STRONG, manager.getId() + " leads");
      case MANAGER_ROLE_FOLLOWER -> manager.getId() + " follows";
      case MANAGER_ROLE_WAITING ->
          style.colorize(Tone.UNSETTLED, manager.getId() + " does not take part: primacy managers");
      case MANAGER_ROLE_UNREACHABLE ->
          style.colorize(Tone.BAD, manager.getId() + " is unreachable");
      case MANAGER_ROLE_UNSPECIFIED, UNRECOGNIZED -> manager.getId();
    };
  }

  private String formatWriterStatus(TerminalCapabilities style) {
    return failovers.isEmpty()
        ? "%d rows acknowledged, no write gap yet".formatted(acknowledged)
        : "%d rows acknowledged; last %s"
            .formatted(acknowledged, describeFailover(failovers.getLast(), style));
  }

  private void addEvents(List<String> lines, TerminalCapabilities style, ZoneId zone) {
    int count = history.getOperationsCount();
    if (count > 0) {
      HistoryResponse latest =
          HistoryResponse.newBuilder()
              .addAllOperations(
                  history.getOperationsList().subList(Math.max(0, count - EVENTS), count))
              .build();
      lines.add("");
      lines.addAll(HistoryText.formatOperations(latest, style, zone, "  "));
    }
  }

  private static String formatTitle(String title, TerminalCapabilities style) {
    return style.colorize(Tone.FAINT, title) + " ".repeat(10 - title.length());
  }

  /** Returns what the test writer saw of a failover. */
  public static String describeFailover(Failover failover, TerminalCapabilities style) {
    int lost = failover.comparison().lost().size();
    String text =
        "write gap %s, %d rows checked, %d lost"
            .formatted(
                formatSeconds(failover.gap().length().toMillis()),
                failover.comparison().acknowledged(),
                lost);
    return style.colorize(lost == 0 ? Tone.GOOD : Tone.BAD, text);
  }

  private static String formatSeconds(long millis) {
    return millis < 60_000
        ? String.format(Locale.ROOT, "%.2f s", millis / 1000.0)
        : Amounts.formatMillis(millis);
  }
}
