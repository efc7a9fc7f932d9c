package dev.primacy.manager.operator;

import dev.primacy.api.Refusal;
import dev.primacy.api.Refusal.Reason;
import dev.primacy.api.v1.FollowSiteRequest;
import dev.primacy.api.v1.PromoteSiteRequest;
import dev.primacy.api.v1.SiteChangeResponse;
import dev.primacy.core.cluster.ClusterState;
import dev.primacy.core.cluster.ReplicatedCommand;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.operation.SiteDrill;
import dev.primacy.core.preflight.DrillPreflight;
import dev.primacy.core.preflight.SitePreflight;
import dev.primacy.core.view.ClusterView;
import dev.primacy.manager.control.ReplicatedClusters;
import java.util.ArrayList;
import java.util.List;

/** Handles the requests that begin and end a drill. Both may be repeated. */
record DrillHandler(ReplicatedClusters clusters) {
  private static final int MAX_PORT = 65_535;

  SiteChangeResponse begin(PromoteSiteRequest request) {
    ClusterView view = clusters.requireManagedView(request.getCluster());
    if (view.state().drill().isPresent()) {
      return SiteChangeResponse.getDefaultInstance();
    }
    SiteDrill drill = planDrill(view, request.getDrillPort());
    List<String> lines =
        new ArrayList<>(
            List.of(
                "%s would end its sessions, close its port, and take writes on port %d, without an archive, subscriptions or background workers"
                    .formatted(drill.node(), drill.port()),
                "all that is written there is discarded at the end of the drill, or when this site is promoted",
                "the source keeps the writes, and the rest of this site goes on following it"));
    if (!new SitePreflight(view).hasStandbysToCommit(id -> !id.equals(drill.node()))) {
      lines.add(
          "after a real promotion, commits may wait until %s is rewound".formatted(drill.node()));
    }
    return change(
        view.state(), new ReplicatedCommand.BeginDrill(drill), request.getDryRun(), lines);
  }

  private static SiteDrill planDrill(ClusterView view, int port) {
    ReplicatedClusters.requireNoPause(view.state());
    DrillPreflight preflight = new DrillPreflight(view);
    if (!view.state().isStandbyCluster()) {
      throw refuse(
          Reason.NOT_READY,
          "this site is no standby cluster; give the client file of the other site");
    }
    if (port < 1 || port > MAX_PORT || preflight.isPortOfNode(port)) {
      throw refuse(
          Reason.NOT_READY,
          "the drill needs a port that no node and no client uses; give another --drill-port");
    }
    if (!preflight.followsSource()) {
      throw refuse(
          Reason.TOO_EARLY,
          "this site does not stream from a primary in source.hosts; to see why: primacy check");
    }
    return new SiteDrill(
        preflight
            .findSpareNode()
            .orElseThrow(() ->
                refuse(
                    Reason.TOO_EARLY,
                    "this site would be of no use in a real disaster; add or repair a node that streams without a delay, beside the standby leader")),
        port);
  }

  SiteChangeResponse end(FollowSiteRequest request) {
    ClusterState state = clusters.requireManagedView(request.getCluster()).state();
    if (state.drill().isEmpty()) {
      return SiteChangeResponse.getDefaultInstance();
    }
    NodeId node = state.drill().get().node();
    ReplicatedClusters.requireNoPause(state, node);
    return change(
        state,
        new ReplicatedCommand.EndDrill(),
        request.getDryRun(),
        List.of(
            node + " would discard all that was written in the drill",
            "the source loses nothing, and is not restarted"));
  }

  private SiteChangeResponse change(
      ClusterState state, ReplicatedCommand command, boolean dryRun, List<String> consequences) {
    var answer = SiteChangeResponse.newBuilder().setChanged(true);
    if (dryRun) {
      return answer.addAllConsequences(consequences).build();
    }
    clusters.applyCommand(state, command);
    clusters.awaitNewerThan(state);
    return answer.build();
  }

  private static RuntimeException refuse(Reason reason, String why) {
    return Refusal.of(reason, "no drill has begun, because " + why).toException();
  }
}
