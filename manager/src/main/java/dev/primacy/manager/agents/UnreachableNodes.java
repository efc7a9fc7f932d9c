package dev.primacy.manager.agents;

import static dev.primacy.manager.diagnostics.DiagnosticCode.POOLER_NODE_UNREACHABLE;

import dev.primacy.api.v1.Diagnostic;
import dev.primacy.api.v1.PoolerReport;
import dev.primacy.api.v1.Severity;
import dev.primacy.core.config.PromotionPriority;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.view.ClusterView;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/** The nodes that a pooler cannot reach although their agents run. */
record UnreachableNodes(ClusterView view, List<PoolerReport> reports) {

  /** A node that must not become primary may be left out of a pooler on purpose. */
  List<Diagnostic> listProblems() {
    return view.state().nodes().ids().stream()
        .filter(id ->
            view.state().nodes().find(id).orElseThrow().settings().promotion()
                != PromotionPriority.MUST_NOT)
        .flatMap(id -> find(id).stream())
        .toList();
  }

  /** Each warning concerns only a switchover to the node that it names. */
  List<Diagnostic> listSwitchoverWarnings() {
    return listProblems().stream()
        .map(problem -> problem.toBuilder().setSeverity(Severity.SEVERITY_WARNING).build())
        .toList();
  }

  /**
   * Returns a problem if a pooler cannot reach the node. It names only the first such pooler,
   * because poolers usually have the same configuration file.
   */
  private Optional<Diagnostic> find(NodeId node) {
    if (view.findFreshReport(node).isEmpty()) {
      return Optional.empty();
    }
    return reports.stream()
        .filter(report -> report.containsUnreachableNodes(node.name()))
        .min(Comparator.comparing(PoolerReport::getName))
        .map(report ->
            POOLER_NODE_UNREACHABLE.createFor(
                node.name(),
                "%s cannot reach %s: %s; its clients cannot write while %2$s is primary"
                    .formatted(
                        PoolerStreams.toOneLine(report.getName()),
                        node,
                        PoolerStreams.toOneLine(report.getUnreachableNodesOrThrow(node.name()))),
                "correct HAProxy's file or the firewall, and on its host: systemctl reload haproxy"));
  }
}
