package dev.primacy.core.preflight;

import dev.primacy.core.id.NodeId;
import dev.primacy.core.report.AgentReport;
import dev.primacy.core.report.ObservedServer.Primary;
import dev.primacy.core.report.ObservedServer.Unresponsive;
import dev.primacy.core.view.ClusterView;
import dev.primacy.core.view.OtherSite;
import dev.primacy.core.wal.DivergedWal;
import dev.primacy.core.wal.Lineage;
import dev.primacy.core.wal.Lsn;
import dev.primacy.core.wal.Position;
import java.util.Comparator;
import java.util.Optional;

/**
 * Compares this site with a source whose history it has left. Only an operator knows at which site
 * the applications have written. This class only looks for signs that they wrote at this site.
 *
 * @param sourceEnd where the source's WAL ends
 */
public record DivergedSites(ClusterView view, Lineage source, Lsn sourceEnd) {
  // A promotion and its checkpoint write less than this.
  private static final long NOTABLE_BYTES = 1 << 20;

  /** Why this may be the site to keep. An operator must then insist on discarding it. */
  public enum Doubt {
    /** Its primary has gone on after the other site's promotion. */
    KEPT_RUNNING,
    /** It was promoted, and nothing shows that the applications have stayed at the source. */
    REPLACED_SOURCE,
    /** It was promoted, and has written more than the source since. */
    WROTE_MORE
  }

  /** Returns why the applications' commits may be here; empty if nothing suggests it. */
  public Optional<Doubt> findDoubt() {
    if (!view.state().hasHadPrimary()) {
      return Optional.empty();
    }
    if (!new SitePreflight(view).hasReplaced(source)) {
      return hasKeptRunning() ? Optional.of(Doubt.KEPT_RUNNING) : Optional.empty();
    }
    // A site that was promoted counts as replaced if an operator has since taken the writes back to
    // the source.
    if (!(hasSourceKeptRunning() || view.state().isReplaced()) || findLargestLoss().isEmpty()) {
      return Optional.of(Doubt.REPLACED_SOURCE);
    }
    return findLargestLoss()
        .filter(wal -> wal.bytes() > wal.otherBytes() + NOTABLE_BYTES)
        .map(_ -> Doubt.WROTE_MORE);
  }

  /**
   * Whether this site's primary may have kept running. A primary whose agent is silent counts as
   * running.
   */
  private boolean hasKeptRunning() {
    return new OtherSite(view).hasSteppedDownWhileRunning()
        || view.state()
            .primary()
            .filter(id ->
                view.findFreshReport(id).map(AgentReport::server).stream()
                    .allMatch(
                        server -> server instanceof Primary || server instanceof Unresponsive))
            .isPresent();
  }

  /**
   * Whether the source is still on the timeline from which this site forked. It has then kept
   * running, because under Primacy each start of a primary begins a new timeline.
   */
  private boolean hasSourceKeptRunning() {
    return new SitePreflight(view)
        .findOwnFork(source)
        .filter(fork -> fork.timeline().number() == source.current().number())
        .isPresent();
  }

  /** Returns what the furthest node would discard; empty if no server answers. */
  public Optional<DivergedWal> findLargestLoss() {
    return view.state().nodes().ids().stream()
        .flatMap(id -> findLoss(id).stream())
        .max(Comparator.comparingLong(DivergedWal::bytes));
  }

  /** Returns the WAL that only this node has, and that only the source has; empty if unknown. */
  public Optional<DivergedWal> findLoss(NodeId node) {
    return view.runningStandby(node)
        .map(standby -> compare(standby.lineage(), standby.end()))
        .or(() ->
            view.findFreshReport(node)
                .flatMap(report ->
                    report.server() instanceof Primary primary
                        ? Optional.of(compare(primary.lineage(), primary.walEnd()))
                        : Optional.empty()));
  }

  private DivergedWal compare(Lineage own, Position end) {
    Position fork = source.withIdsOf(own).findLastSharedPosition(own, end);
    return new DivergedWal(
        fork, end.lsn().bytesSince(fork.lsn()), Math.max(0, sourceEnd.bytesSince(fork.lsn())));
  }
}
