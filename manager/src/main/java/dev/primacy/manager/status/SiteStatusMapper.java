package dev.primacy.manager.status;

import dev.primacy.api.v1.NodeStatus;
import dev.primacy.api.v1.ServerDetails;
import dev.primacy.api.v1.SiteStatus;
import dev.primacy.api.v1.SourceLag;
import dev.primacy.core.decision.StandbyCluster;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.preflight.FailoverReadiness;
import dev.primacy.core.preflight.SitePreflight;
import dev.primacy.core.topology.DisplayedNode;
import dev.primacy.core.view.ClusterView;
import dev.primacy.wire.ApiEnums;
import dev.primacy.wire.SiteMapper;
import java.util.Comparator;
import java.util.Map;
import java.util.Optional;

/** Builds what operators see of a cluster's relation to the other site. */
public record SiteStatusMapper(ClusterView view, Map<NodeId, ServerDetails> details) {
  SiteStatus write() {
    SitePreflight preflight = new SitePreflight(view);
    SiteStatus.Builder site =
        SiteStatus.newBuilder().addAllSourceHosts(view.state().source().hosts());
    if (preflight.findSourceObstacle().isEmpty()) {
      site.setSourcePrimary(preflight.listSourcePrimaries().getFirst().address());
    }
    view.state()
        .standbyLeader()
        .or(this::findObservedLeader)
        .map(NodeId::name)
        .ifPresent(site::setStandbyLeader);
    view.state().drill().map(SiteMapper::write).ifPresent(site::setDrill);
    preflight.findSuccessor().ifPresent(site::setSuccessor);
    if (view.state().isStandbyCluster()) {
      site.setPromotionLoss(computePromotionLoss());
    }
    return site.build();
  }

  /**
   * Returns the lag of the most advanced node, because a promotion keeps that node's WAL. Nodes are
   * compared by lag in time, and then in bytes. Bytes alone would mislead: a node that is cut off
   * knows only an old position of the source.
   */
  public SourceLag computePromotionLoss() {
    return StandbyCluster.of(view).stream()
        .flatMap(site -> site.listStandbys().stream())
        .map(this::findLag)
        .min(
            Comparator.comparingLong(
                    (SourceLag lag) -> lag.hasMillis() ? lag.getMillis() : Long.MAX_VALUE)
                .thenComparingLong(lag -> lag.hasBytes() ? lag.getBytes() : Long.MAX_VALUE))
        .orElse(SourceLag.getDefaultInstance());
  }

  private Optional<NodeId> findObservedLeader() {
    return view.state().isObserved() && view.listNodesRunningAsPrimary().isEmpty()
        ? view.listNodesFollowingSource().stream().findFirst()
        : Optional.empty();
  }

  private SourceLag findLag(NodeId id) {
    return details.getOrDefault(id, ServerDetails.getDefaultInstance()).getSourceLag();
  }

  /** Returns how much of the source's WAL a node of a standby cluster has not replayed. */
  public Optional<Long> findReplayLag(NodeId id) {
    var standby = view.runningStandby(id);
    return standby.isPresent() && view.state().isStandbyCluster() && findLag(id).hasBytes()
        ? Optional.of(findLag(id).getBytes() + standby.get().unreplayedBytes())
        : Optional.empty();
  }

  /** Adds the lag and the obstacle of a node in a standby cluster. */
  void addTo(NodeStatus.Builder node, NodeId id, DisplayedNode.State state) {
    findReplayLag(id)
        .ifPresent(bytes ->
            node.setLagBytes(bytes)
                .setReplayLagBytes(bytes)
                .setFlushLagBytes(findLag(id).getBytes()));
    if (view.runningStandby(id).isPresent() && findLag(id).hasMillis()) {
      node.setLagMillis(findLag(id).getMillis());
    }
    FailoverReadiness.findNodeObstacle(view, id)
        .or(() ->
            state.mayReceiveWal()
                ? Optional.empty()
                : Optional.of(FailoverReadiness.Obstacle.NOT_STREAMING))
        .map(ApiEnums.TAKEOVER_OBSTACLE::write)
        .ifPresent(node::setTakeoverObstacle);
  }
}
