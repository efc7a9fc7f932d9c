package dev.primacy.cli.output;

import static dev.primacy.manager.diagnostics.DiagnosticCode.NO_LEADER;

import dev.primacy.api.v1.ClusterSummary;
import dev.primacy.api.v1.Phase;
import dev.primacy.api.v1.StatusResponse;
import dev.primacy.cli.terminal.Columns;
import dev.primacy.cli.terminal.Columns.Cell;
import dev.primacy.cli.terminal.TerminalCapabilities;
import dev.primacy.cli.terminal.TerminalCapabilities.Tone;
import dev.primacy.core.units.Amounts;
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
    long troubled = all.stream().filter(cluster -> cluster.getProblems() > 0).count();
    lines.add("");
    lines.add(
        "%d clusters, %s with problems; to see one with its nodes: primacy status %s"
            .formatted(all.size(), troubled == 0 ? "none" : troubled, all.getFirst().getName()));
    if (NO_LEADER.isIn(status.getDiagnosticsList())) {
      lines.add(style.colorize(Tone.BAD, StatusText.NO_FAILOVER + " in any cluster"));
    }
    lines.add("");
    return lines;
  }

  private static Cell[] buildCells(ClusterSummary cluster, TerminalCapabilities style) {
    return new Cell[] {
      Cell.of(cluster.getName(), Tone.STRONG),
      buildWritesCell(cluster),
      Cell.of(cluster.getPrimary().isEmpty() ? style.unknownSymbol() : cluster.getPrimary()),
      Cell.of("%d of %d".formatted(cluster.getWorkingNodes(), cluster.getNodes())),
      Cell.ofNumber(
          cluster.hasLagBytes()
              ? Amounts.formatBytes(cluster.getLagBytes())
              : style.unknownSymbol()),
      buildProblemCell(cluster, style)
    };
  }

  private static Cell buildWritesCell(ClusterSummary cluster) {
    if (cluster.getPhase() == Phase.PHASE_FOLLOWING) {
      return Cell.of("standby cluster");
    }
    if (!cluster.hasTakesWrites()) {
      return Cell.of("unknown", Tone.UNSETTLED);
    }
    return cluster.getTakesWrites() ? Cell.of("work", Tone.GOOD) : Cell.of("fail", Tone.BAD);
  }

  private static Cell buildProblemCell(ClusterSummary cluster, TerminalCapabilities style) {
    if (cluster.getProblems() == 0) {
      return Cell.of(
          cluster.getPhase() == Phase.PHASE_OBSERVING ? "only observed" : "", Tone.FAINT);
    }
    String more =
        cluster.getProblems() > 1 ? " (and %d more)".formatted(cluster.getProblems() - 1) : "";
    return Cell.of(
        style.replaceUnsupportedCharacters(cluster.getFirstProblem()) + more,
        cluster.getTakesWrites() ? Tone.UNSETTLED : Tone.BAD);
  }
}
