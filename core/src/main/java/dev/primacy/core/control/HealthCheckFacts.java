package dev.primacy.core.control;

import dev.primacy.core.cluster.ClusterState;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.order.Goal;
import dev.primacy.core.preflight.ForeignStandbyNames;
import dev.primacy.core.report.AgentReport;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.topology.DisplayedNode;
import dev.primacy.core.wal.Lsn;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * What an agent's health checks need to know of the other servers.
 *
 * @param otherPrimary whether its server must not pass as the primary, because another server may
 *     be the primary
 * @param writeLagBytes how much WAL the standby has yet to receive; empty if unknown
 */
public record HealthCheckFacts(
    boolean syncStandby, boolean otherPrimary, Optional<Long> writeLagBytes) {

  /** Returns the facts in a managed cluster, with the report of its primary or standby leader. */
  public static HealthCheckFacts ofManaged(
      ClusterState state, AgentReport own, Optional<AgentReport> ofLeader) {
    return new HealthCheckFacts(
        isInNewestRule(state, own.node()),
        !findConfirmedPrimary(state).equals(Optional.of(own.node())),
        ofLeader.flatMap(leader -> measureLag(state, own, leader.server())));
  }

  /** Returns the facts in an observed cluster, from the recent reports of its agents. */
  public static HealthCheckFacts ofObserved(
      ClusterState state, AgentReport own, List<AgentReport> reports) {
    Optional<AgentReport> other =
        reports.stream()
            .filter(report -> !report.node().equals(own.node()) && rankPrimary(state, report) >= 0)
            .max(Comparator.comparingLong(report -> rankPrimary(state, report)));
    boolean otherPrimary =
        other.filter(report -> rankPrimary(state, report) >= rankPrimary(state, own)).isPresent();
    if (other.isPresent()
        && other.get().server() instanceof ObservedServer.Primary primary
        && own.server() instanceof ObservedServer.Standby standby
        && standby.upstream().isPresent()) {
      String name = standby.upstream().get().applicationName();
      return new HealthCheckFacts(
          isListedIn(primary.standbyNames(), name),
          otherPrimary,
          measureObservedLag(primary, standby, name));
    }
    return new HealthCheckFacts(isInNewestRule(state, own.node()), otherPrimary, Optional.empty());
  }

  /** Returns the primary of the newest epoch, once it is confirmed. */
  public static Optional<NodeId> findConfirmedPrimary(ClusterState state) {
    return state
        .lastConfirmedEpoch()
        .filter(last -> last.epoch().equals(state.epoch()))
        .map(last -> last.primary());
  }

  private static boolean isInNewestRule(ClusterState state, NodeId node) {
    return state.primaryEpoch().filter(r -> r.newestRule().rule().includes(node)).isPresent();
  }

  private static Optional<Long> measureLag(
      ClusterState state, AgentReport own, ObservedServer leader) {
    if (leader instanceof ObservedServer.Primary primary) {
      if (own.server() instanceof ObservedServer.Standby standby && standby.isCascading()) {
        return primary.lineage().contains(standby.end())
            ? Optional.of(DisplayedNode.Lag.ofReport(primary.flushed(), standby).write())
            : Optional.empty();
      }
      return DisplayedNode.Lag.of(state, own.node(), primary).map(DisplayedNode.Lag::write);
    }
    return state.isStandbyCluster()
            && leader instanceof ObservedServer.Standby ahead
            && own.server() instanceof ObservedServer.Standby follower
            && ahead.lineage().contains(follower.end())
        ? Optional.of(Math.max(0, ahead.end().lsn().bytesSince(follower.end().lsn())))
        : Optional.empty();
  }

  private static Optional<Long> measureObservedLag(
      ObservedServer.Primary primary, ObservedServer.Standby standby, String name) {
    if (!standby.receiving()
        || standby.end().timeline().number() != primary.lineage().current().number()) {
      return Optional.empty();
    }
    // The two reports are of different moments, so the primary's own figure is better.
    List<ObservedServer.Walsender> senders = primary.findWalsenders(name).toList();
    Lsn received =
        senders.size() == 1 && senders.getFirst().streaming()
            ? senders.getFirst().written()
            : standby.end().lsn();
    return Optional.of(Math.max(0, primary.flushed().bytesSince(received)));
  }

  /**
   * Returns a rank by which clients go to one of two primaries. The primary with more standbys
   * ranks higher; on a tie, the node that was released as the primary does. So a standby that is
   * promoted by mistake causes no outage. The rank is negative for a server that does not serve as
   * primary.
   */
  private static long rankPrimary(ClusterState state, AgentReport report) {
    if (!(report.server() instanceof ObservedServer.Primary primary)
        || (report.memory().goal() instanceof Goal.Observe goal && !goal.serves())) {
      return -1;
    }
    return 2 * primary.walsenders().stream().filter(w -> w.streaming() && w.isServer()).count()
        + (state.releasedPrimary().equals(Optional.of(report.node())) ? 1 : 0);
  }

  private static boolean isListedIn(String standbyNames, String standby) {
    ForeignStandbyNames rule = ForeignStandbyNames.parse(standbyNames);
    return rule.contains("*") || rule.contains(standby);
  }
}
