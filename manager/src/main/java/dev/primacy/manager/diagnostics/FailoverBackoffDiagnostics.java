package dev.primacy.manager.diagnostics;

import static dev.primacy.manager.diagnostics.DiagnosticCode.FAILOVER_DELAYED;

import dev.primacy.api.v1.ClusterStatus;
import dev.primacy.api.v1.Diagnostic;
import dev.primacy.api.v1.FailoverBudget;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/** Tells operators for how long failovers are delayed, and why. */
final class FailoverBackoffDiagnostics {

  private FailoverBackoffDiagnostics() {}

  private static boolean isDelayed(FailoverBudget budget) {
    return budget.getSilenceDelayMillis() > 0
        || budget.getCrashDelayMillis() > 0
        || budget.getDelayLeftMillis() > 0;
  }

  static void addTo(List<Diagnostic> found, ClusterStatus cluster) {
    FailoverBudget budget = cluster.getFailoverBudget();
    String primary = cluster.getPrimary();
    if (!isDelayed(budget)) {
      return;
    }
    List<String> lines = new ArrayList<>();
    lines.add(describeCause(budget));
    if (budget.getDelayLeftMillis() > 0) {
      lines.add(
          "writes wait for the failed primary; a standby takes over in %d s at the latest"
              .formatted(toSeconds(budget.getDelayLeftMillis())));
    }
    if (budget.getPrimaryUp() && budget.getCrashDelayMillis() > 0) {
      lines.add(
          "if %s crashes, it starts again and stays primary, unless that takes over %d s"
              .formatted(primary, toSeconds(budget.getCrashDelayMillis())));
    }
    if (budget.getPrimaryUp() && budget.getSilenceDelayMillis() > 0) {
      lines.add(
          "if %s stops answering, writes wait %d s before a standby takes over"
              .formatted(primary, toSeconds(budget.getSilenceDelayMillis())));
    }
    found.add(
        FAILOVER_DELAYED.create(
            String.join("; ", lines),
            "this ends when a primary lasts %d min; to end it now: primacy resume %s"
                .formatted(
                    Duration.ofMillis(budget.getResetAfterMillis()).toMinutes(),
                    cluster.getName())));
  }

  private static String describeCause(FailoverBudget budget) {
    return budget.getCrashDelayMillis() > 0
        ? "PostgreSQL crashed or was killed %d times; look in its logs for a query that crashes it"
            .formatted(budget.getCrashes())
        : "%d automatic failovers in a row; for their causes: primacy history"
            .formatted(budget.getUsed());
  }

  private static long toSeconds(long millis) {
    return Math.ceilDiv(millis, 1000);
  }
}
