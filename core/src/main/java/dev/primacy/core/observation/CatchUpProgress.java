package dev.primacy.core.observation;

import dev.primacy.core.id.Epoch;
import dev.primacy.core.report.AgentReport;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.wal.Lsn;
import java.time.Duration;

/**
 * Whether a node advances while it fetches WAL from a failover candidate. This is remembered for
 * the whole epoch, so that a catch-up that was aborted does not begin again.
 *
 * @param fetching whether its last report showed a catch-up
 * @param stalled for how long it has neither received nor replayed WAL in a catch-up
 */
public record CatchUpProgress(
    Epoch epoch, boolean fetching, Lsn end, Lsn replayed, Duration stalled) {
  static final CatchUpProgress NONE =
      new CatchUpProgress(Epoch.NONE, false, Lsn.ZERO, Lsn.ZERO, Duration.ZERO);

  CatchUpProgress withReport(AgentReport report, Duration sinceLastReport) {
    boolean isOrdered = report.memory().goal().findCatchUpSource().isPresent();
    // A node that fails to detach after its catch-up counts as stalled too.
    if (!isOrdered && !(report.server() instanceof ObservedServer.Standby s && s.isCatchingUp())) {
      return fetching ? new CatchUpProgress(epoch, false, end, replayed, stalled) : this;
    }
    if (report.server() instanceof ObservedServer.Standby standby
        && (!epoch.equals(report.promisedEpoch())
            || standby.end().lsn().isAfter(end)
            || standby.replayed().isAfter(replayed))) {
      return new CatchUpProgress(
          report.promisedEpoch(), true, standby.end().lsn(), standby.replayed(), Duration.ZERO);
    }
    return new CatchUpProgress(
        epoch, true, end, replayed, fetching ? stalled.plus(sinceLastReport) : stalled);
  }

  public boolean isStalledFor(Duration limit, Epoch current) {
    return epoch.equals(current) && stalled.compareTo(limit) >= 0;
  }
}
