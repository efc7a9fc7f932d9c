package dev.primacy.wire;

import dev.primacy.api.v1.NodeStanding;
import dev.primacy.core.cluster.ClusterState;
import dev.primacy.core.node.AgentReport;
import dev.primacy.core.node.ObservedServer;
import dev.primacy.core.order.Goal;
import dev.primacy.core.preflight.ForeignStandbyNames;
import dev.primacy.core.wal.Lsn;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * Tells an agent of an observed cluster what its health checks need to know of the other servers.
 */
public final class ObservedStanding {

  private ObservedStanding() {}

  /**
   * @param reports the recent reports of the cluster's agents
   */
  public static NodeStanding build(ClusterState state, AgentReport own, List<AgentReport> reports) {
    NodeStanding.Builder standing =
        NodeStatusMapper.buildStanding(state, own, Optional.empty()).toBuilder()
            .setObserved(true)
            .setOtherPrimary(false);
    Optional<AgentReport> other =
        reports.stream()
            .filter(report -> !report.node().equals(own.node()) && rankPrimary(state, report) >= 0)
            .max(Comparator.comparingLong(report -> rankPrimary(state, report)));
    other.ifPresent(
        report -> standing.setOtherPrimary(rankPrimary(state, report) >= rankPrimary(state, own)));
    if (other.isPresent()
        && other.get().server() instanceof ObservedServer.Primary primary
        && own.server() instanceof ObservedServer.Standby standby
        && standby.upstream().isPresent()) {
      String name = standby.upstream().get().applicationName();
      standing.setSyncStandby(isListedIn(primary.standbyNames(), name));
      if (standby.receiving()
          && standby.end().timeline().number() == primary.lineage().current().number()) {
        // The two reports are of different moments, so the primary's own figure is better.
        List<ObservedServer.Walsender> senders = primary.findWalsenders(name).toList();
        Lsn received =
            senders.size() == 1 && senders.getFirst().streaming()
                ? senders.getFirst().written()
                : standby.end().lsn();
        standing.setWriteLagBytes(Math.max(0, primary.flushed().bytesSince(received)));
      }
    }
    return standing.build();
  }

  /**
   * Of two primaries, clients belong on the one with more standbys, or else on the one that was
   * released. So a standby that is promoted by mistake causes no outage. Negative for any other
   * server.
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
