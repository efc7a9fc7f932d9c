package dev.primacy.core.view;

import dev.primacy.core.cluster.ClusterState;
import dev.primacy.core.cluster.ReplicatedCommand.StepDown;
import dev.primacy.core.node.AgentReport;
import dev.primacy.core.node.ObservedServer;
import dev.primacy.core.node.ObservedSource;
import dev.primacy.core.operation.Operation;
import dev.primacy.core.safeguard.Safeguard;
import dev.primacy.core.wal.Timeline;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Decides whether the other site has replaced this one. It is the <em>successor</em> if its history
 * holds a later promotion of a site. Both sites compare the same two timelines, so only one gives
 * way.
 */
public record OtherSite(ClusterView view) {
  /**
   * Returns the command if this site must step down now. Only a primary at the successor is proof
   * enough: a standby may be left from a promotion that was given up.
   */
  public Optional<StepDown> findStepDown() {
    boolean isChoosing = view.state().operation() instanceof Operation.ChoosingPrimary;
    if (view.state().isReplaced()) {
      // A node may have been promoted by hand, during a pause.
      return Optional.of(
              new StepDown(view.nextEpoch(), view.state().sitePromotions().other(), true))
          .filter(_ -> !isChoosing);
    }
    return listSuccessorServers()
        .filter(server -> server.isOrderedPrimary() && !server.isBesidePrimary())
        .map(server -> server.lineage().findLastSitePromotion())
        .max(Timeline::compareTo)
        .map(successor -> new StepDown(view.nextEpoch(), successor, hasJustServed()));
  }

  /** The primary's agent may have seen the successor first, and stopped its server. */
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

  /** Whether this site has stepped down, or sees a successor, which may just be failing over. */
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
        && listReports()
            .noneMatch(r -> r.hasPromised(view.state()) && r.facts().source().isPresent());
  }

  private Stream<ObservedSource.Server> listSuccessorServers() {
    ClusterState state = view.state();
    if (!state.hasHadPrimary()
        || state.source().hosts().isEmpty()
        || view.safeguards().isOff(Safeguard.REPLACED_SITE_STEPS_DOWN)) {
      return Stream.empty();
    }
    // After a restore only the record knows the last promotion, and after an adoption only the
    // history.
    Timeline inHistory = state.primaryEpochs().getLast().lineage().findLastSitePromotion();
    return listReports()
        .flatMap(r -> r.facts().source().stream())
        .flatMap(source -> source.servers().stream())
        .filter(server -> state.source().hosts().contains(server.address()))
        .filter(server -> server.primary() || !server.isBesidePrimary())
        .filter(server -> server.isSuccessorOf(state.systemId(), state.sitePromotions().own()))
        .filter(server -> server.isSuccessorOf(state.systemId(), inHistory));
  }

  private Stream<AgentReport> listReports() {
    return view.state().nodes().ids().stream().flatMap(id -> view.findFreshReport(id).stream());
  }
}
