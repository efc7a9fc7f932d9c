package dev.primacy.manager.control;

import dev.primacy.core.node.AgentReport;
import dev.primacy.core.node.ObservedServer;
import dev.primacy.core.time.MonoTime;
import dev.primacy.core.view.ClusterView;
import java.time.Duration;

/**
 * Finds the reports that only say that a healthy cluster goes on. The control loop takes them in
 * batches, because waking up for each one costs more than handling it.
 */
final class RoutineReports {
  static final Duration LONGEST_DELAY = Duration.ofMillis(50);

  private RoutineReports() {}

  /** Returns a millisecond for each other cluster: with few clusters, waiting saves nothing. */
  static long computeDelayNanos(int clusters) {
    return Math.clamp((clusters - 1) * 1_000_000L, 0, LONGEST_DELAY.toNanos());
  }

  static boolean isRoutine(AgentReport report, ClusterView view, MonoTime now) {
    return now.plus(LONGEST_DELAY).isBefore(view.computeIdleDeadline())
        && view.findFreshReport(report.node()).filter(last -> continues(last, report)).isPresent();
  }

  private static boolean continues(AgentReport last, AgentReport next) {
    return last.incarnation().equals(next.incarnation())
        && last.memory().equals(next.memory())
        && next.facts().shutdown().isEmpty()
        && continues(last.server(), next.server());
  }

  private static boolean continues(ObservedServer last, ObservedServer next) {
    if (last instanceof ObservedServer.Primary before
        && next instanceof ObservedServer.Primary primary) {
      return primary.commitWaitMillis() == 0
          && primary.loaded().equals(before.loaded())
          && primary.walsenders().size() == before.walsenders().size();
    }
    return last instanceof ObservedServer.Standby before
        && next instanceof ObservedServer.Standby standby
        && before.receiving()
        && standby.receiving();
  }
}
