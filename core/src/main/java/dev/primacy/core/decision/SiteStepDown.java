package dev.primacy.core.decision;

import dev.primacy.core.cluster.ReplicatedCommand.StepDown;
import dev.primacy.core.operation.Operation;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.view.ClusterView;
import dev.primacy.core.view.OtherSite;
import dev.primacy.core.wal.Timeline;
import java.util.Optional;

/** Decides when this site steps down, because the other site has replaced it. */
record SiteStepDown(ClusterView view) {

  /**
   * Returns the command if this site must step down now. Only a running primary at the other site
   * proves that this site was replaced. A standby with a newer history may be left from a promotion
   * that was aborted.
   */
  Optional<StepDown> findCommand() {
    boolean isChoosing = view.state().operation() instanceof Operation.ChoosingPrimary;
    if (view.state().isReplaced()) {
      // A node may have been promoted by hand, during a pause.
      return isChoosing
          ? Optional.empty()
          : Optional.of(
              new StepDown(view.nextEpoch(), view.state().sitePromotions().other(), true));
    }
    return new OtherSite(view)
        .listSuccessorServers()
        .filter(server -> server.isOrderedPrimary() && !server.isBesidePrimary())
        .map(server -> server.lineage().findLastSitePromotion())
        .max(Timeline::compareTo)
        .map(successor -> new StepDown(view.nextEpoch(), successor, hasJustServed()));
  }

  /**
   * Whether this site's primary has taken writes until now. A server that has just stopped counts
   * too: its agent may have seen the other site's primary before the managers did, and stopped it.
   */
  private boolean hasJustServed() {
    return view.isPrimaryUp()
        || view.findFreshReport(view.state().primaryEpochs().getLast().primary())
            .filter(r ->
                r.server() instanceof ObservedServer.Primary
                    || r.facts().isStopping()
                    || (r.server() instanceof ObservedServer.Down(_, var cleanEnd)
                        && cleanEnd.isPresent()))
            .isPresent();
  }
}
