package dev.primacy.core.view;

import dev.primacy.core.cluster.ClusterState;
import dev.primacy.core.report.ObservedSource;
import dev.primacy.core.safeguard.Safeguard;
import dev.primacy.core.wal.Timeline;
import java.util.stream.Stream;

/**
 * Tells whether the other site has replaced this one. It is the <em>successor</em> if its history
 * holds a later promotion of a site. Both sites compare the same two timelines, so only one gives
 * way.
 */
public record OtherSite(ClusterView view) {
  /**
   * Whether this site has given way to the other, but may hold the applications' newest commits.
   */
  public boolean hasSteppedDownWhileRunning() {
    return view.state().isReplaced()
        ? view.state().sitePromotions().wasServing()
        : !view.isPrimaryUp()
            && listSuccessorServers().anyMatch(ObservedSource.Server::isBesidePrimary);
  }

  /** Whether this site has no primary, and gets one only if an operator takes the writes back. */
  public boolean preventsWrites() {
    return hasTakenOver() && !view.isPrimaryUp();
  }

  /**
   * Whether the other site has taken the writes: this site has stepped down, or sees a server of
   * the successor. That need not be a primary, because the successor may be in a failover.
   */
  public boolean hasTakenOver() {
    return view.state().isReplaced() || listSuccessorServers().findAny().isPresent();
  }

  /**
   * Whether all agents have just started or stalled, and still wait for the other site's answers.
   * Agents ask all the time, so an ordinary failover never waits for that.
   */
  public boolean isUnknown() {
    return view.safeguards().isOn(Safeguard.ASK_OTHER_SITE_FIRST)
        && !view.state().source().hosts().isEmpty()
        && view.listFreshReports()
            .noneMatch(r -> r.hasPromised(view.state()) && r.facts().source().isPresent());
  }

  /** Lists the servers of the other site whose history has replaced that of this site. */
  public Stream<ObservedSource.Server> listSuccessorServers() {
    ClusterState state = view.state();
    if (!state.hasHadPrimary()
        || state.source().hosts().isEmpty()
        || view.safeguards().isOff(Safeguard.REPLACED_SITE_STEPS_DOWN)) {
      return Stream.empty();
    }
    // Both the record and the timeline history are checked. After a restore, only the record knows
    // this site's last promotion; after an adoption, only the history does.
    Timeline inHistory = state.primaryEpochs().getLast().lineage().findLastSitePromotion();
    return view.listFreshReports()
        .flatMap(r -> r.facts().source().stream())
        .flatMap(source -> source.servers().stream())
        .filter(server -> state.source().hosts().contains(server.address()))
        .filter(server -> server.primary() || !server.isBesidePrimary())
        .filter(server -> server.isSuccessorOf(state.systemId(), state.sitePromotions().own()))
        .filter(server -> server.isSuccessorOf(state.systemId(), inHistory));
  }
}
