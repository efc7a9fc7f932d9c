package dev.primacy.manager.metrics;

import static dev.primacy.api.v1.Severity.SEVERITY_OK;

import dev.primacy.api.v1.ClusterStatus;
import dev.primacy.api.v1.Diagnostic;
import dev.primacy.api.v1.StatusResponse;
import dev.primacy.consensus.LogStatus;
import dev.primacy.manager.diagnostics.Diagnostics;
import dev.primacy.metrics.GaugeReadings;
import dev.primacy.metrics.ManagerMetric;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** Exports what {@code check} would find, while this manager leads. */
public record DiagnosticGauges(Supplier<LogStatus> log, Supplier<StatusResponse> status)
    implements Consumer<GaugeReadings> {

  @Override
  public void accept(GaugeReadings page) {
    LogStatus own = log.get();
    if (own.alive() && own.role() == LogStatus.Role.LEADER) {
      StatusResponse now = status.get();
      for (ClusterStatus cluster : now.getClustersList()) {
        if (cluster.hasFailoverPossible()) {
          page.set(
              ManagerMetric.CLUSTER_FAILOVER_POSSIBLE,
              Diagnostics.wouldFailoverWork(cluster, now),
              cluster.getName());
        }
      }
      Diagnostics.listAll(now).stream()
          .filter(each -> each.getSeverity() != SEVERITY_OK)
          .flatMap(DiagnosticGauges::listLabels)
          .distinct()
          .forEach(
              labels -> page.set(ManagerMetric.DIAGNOSTIC, true, labels.toArray(String[]::new)));
    }
  }

  private static Stream<List<String>> listLabels(Diagnostic found) {
    String severity = Diagnostics.formatSeverity(found);
    return (found.getNodesCount() == 0 ? Stream.of("") : found.getNodesList().stream())
        .map(node -> List.of(found.getCluster(), node, found.getCode(), severity));
  }
}
