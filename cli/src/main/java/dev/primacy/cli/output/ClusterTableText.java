package dev.primacy.cli.output;

import static dev.primacy.manager.diagnostics.DiagnosticCode.NO_LEADER;

import dev.primacy.api.v1.ClusterSummary;
import dev.primacy.api.v1.StatusResponse;
import dev.primacy.cli.terminal.Columns;
import dev.primacy.cli.terminal.Columns.Cell;
import dev.primacy.cli.terminal.TerminalCapabilities;
import dev.primacy.cli.terminal.TerminalCapabilities.Tone;
import dev.primacy.core.units.Amounts;
import dev.primacy.manager.overview.FleetOverview;
import dev.primacy.manager.overview.Statement;
import java.util.ArrayList;
import java.util.List;

/** The table in which {@code status} shows many clusters, one in each line. */
final class ClusterTableText {

  private static final int ROWS_ON_SCREEN = 25;

  private ClusterTableText() {}

  static List<String> format(
      StatusResponse status, TerminalCapabilities style, boolean isForScreen) {
    List<ClusterSummary> all = status.getSummariesList();
    int shown = isForScreen ? Math.min(all.size(), ROWS_ON_SCREEN) : all.size();
    Columns columns =
        new Columns(style, "")
            .addHeader("CLUSTER", "WRITES", "PRIMARY", "NODES", "LAG", "FIRST PROBLEM");
    all.subList(0, shown).forEach(cluster -> columns.addRow(buildCells(cluster, style)));
    List<String> lines = new ArrayList<>(columns.render());
    if (shown < all.size()) {
      lines.add("and %d more; to see all: primacy status | less".formatted(all.size() - shown));
    }
    lines.add("");
    lines.add(
        "%s; to see one with its nodes: primacy status %s"
            .formatted(FleetOverview.countClusters(status), all.getFirst().getName()));
    if (NO_LEADER.isIn(status.getDiagnosticsList())) {
      lines.add(style.colorize(FleetOverview.describeHealth(status)));
    }
    lines.add("");
    return lines;
  }

  private static Cell[] buildCells(ClusterSummary cluster, TerminalCapabilities style) {
    Statement problem = FleetOverview.describeProblem(cluster);
    return new Cell[] {
      Cell.of(cluster.getName(), Tone.STRONG),
      Cell.of(FleetOverview.describeWrites(cluster)),
      Cell.of(cluster.getPrimary().isEmpty() ? style.unknownSymbol() : cluster.getPrimary()),
      Cell.of("%d of %d".formatted(cluster.getWorkingNodes(), cluster.getNodes())),
      Cell.ofNumber(
          cluster.hasLagBytes()
              ? Amounts.formatBytes(cluster.getLagBytes())
              : style.unknownSymbol()),
      Cell.of(style.replaceUnsupportedCharacters(problem.words()), Tone.of(problem.rating()))
    };
  }
}
