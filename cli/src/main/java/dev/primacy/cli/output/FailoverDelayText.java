package dev.primacy.cli.output;

import dev.primacy.api.v1.FailoverBudget;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/** Tells operators for how long failovers are delayed, and why. It is empty if they are not. */
public final class FailoverDelayText {

  private FailoverDelayText() {}

  static boolean isDelayed(FailoverBudget budget) {
    return budget.getSilenceDelayMillis() > 0
        || budget.getCrashDelayMillis() > 0
        || budget.getDelayLeftMillis() > 0;
  }

  public static List<String> of(String cluster, String primary, FailoverBudget budget) {
    if (!isDelayed(budget)) {
      return List.of();
    }
    List<String> lines = new ArrayList<>();
    lines.add(cause(budget));
    if (budget.getDelayLeftMillis() > 0) {
      lines.add(
          "writes wait for the failed primary; a standby takes over in %d s at the latest"
              .formatted(seconds(budget.getDelayLeftMillis())));
    }
    if (budget.getPrimaryUp() && budget.getCrashDelayMillis() > 0) {
      lines.add(
          "if %s crashes, it starts again and stays primary, unless that takes over %d s"
              .formatted(primary, seconds(budget.getCrashDelayMillis())));
    }
    if (budget.getPrimaryUp() && budget.getSilenceDelayMillis() > 0) {
      lines.add(
          "if %s stops answering, writes wait %d s before a standby takes over"
              .formatted(primary, seconds(budget.getSilenceDelayMillis())));
    }
    lines.add(
        "this ends when a primary lasts %d min; to end it now: primacy resume %s"
            .formatted(Duration.ofMillis(budget.getCalmMillis()).toMinutes(), cluster));
    return lines;
  }

  private static String cause(FailoverBudget budget) {
    return budget.getCrashDelayMillis() > 0
        ? "PostgreSQL crashed or was killed %d times; look in its logs for a query that crashes it"
            .formatted(budget.getCrashes())
        : "%d automatic failovers in a row; for their causes: primacy history"
            .formatted(budget.getUsed());
  }

  private static long seconds(long millis) {
    return Math.ceilDiv(millis, 1000);
  }
}
