package dev.primacy.manager.diagnostics;

import static dev.primacy.api.v1.ServerFindingKind.SERVER_FINDING_KIND_ARCHIVER_OFF;
import static dev.primacy.manager.diagnostics.DiagnosticCode.ARCHIVER_WORKS;

import dev.primacy.api.v1.Archiver;
import dev.primacy.api.v1.ClusterStatus;
import dev.primacy.api.v1.Diagnostic;
import dev.primacy.api.v1.NodeStatus;
import dev.primacy.core.units.Amounts;
import java.util.List;

/** Says how far each archiver has come. What is wrong with one is a finding of its node. */
final class ArchiverDiagnostics {

  private ArchiverDiagnostics() {}

  static void addTo(List<Diagnostic> found, ClusterStatus cluster) {
    for (NodeStatus node : cluster.getNodesList()) {
      Archiver archiver = node.getDetails().getArchiver();
      if (archiver.getActive() && archiver.getCommandSet() && !hasProblem(cluster)) {
        found.add(
            ARCHIVER_WORKS.createFor(
                node.getName(),
                "archiver on %s: %s".formatted(node.getName(), formatFigures(archiver)),
                ""));
      }
    }
  }

  /** Returns whether any node has a problem with the archiver or with what the archive holds. */
  private static boolean hasProblem(ClusterStatus cluster) {
    return cluster.getNodesList().stream()
        .flatMap(node -> node.getDetails().getFindingsList().stream())
        .anyMatch(f -> !f.getWarning() && f.getKind().name().matches(".*(ARCHIVE|TIMELINE).*"));
  }

  /**
   * Whether a node's finding that its archiver is off already covers this warning. The general
   * warning about a differing setting says less than that finding.
   */
  static boolean isSaidByFinding(ClusterStatus cluster, Diagnostic warning) {
    return warning
            .getPossibleCausesList()
            .contains(ServerDiagnostics.formatCode(SERVER_FINDING_KIND_ARCHIVER_OFF))
        && NodeStatuses.countWithFinding(cluster, SERVER_FINDING_KIND_ARCHIVER_OFF) > 0;
  }

  private static String formatFigures(Archiver archiver) {
    long files = archiver.getWaitingFiles();
    String waiting =
        files == 0
            ? "no file waits"
            : (files == 1 ? "%d file (%s) waits, for %s" : "%d files (%s) wait, the oldest for %s")
                .formatted(
                    files,
                    Amounts.formatBytes(archiver.getWaitingBytes()),
                    Amounts.formatMillis(archiver.getOldestWaitingMillis()));
    return archiver.hasLastSuccessMillisAgo()
        ? "%s; last success %s ago"
            .formatted(waiting, Amounts.formatMillis(archiver.getLastSuccessMillisAgo()))
        : waiting + "; none archived since the server's start";
  }
}
