package dev.primacy.manager.operator;

import dev.primacy.api.v1.ResumeFailoversRequest;
import dev.primacy.api.v1.ResumeFailoversResponse;
import dev.primacy.core.cluster.ClusterState;
import dev.primacy.core.cluster.ReplicatedCommand;
import dev.primacy.manager.control.ReplicatedClusters;

/** Handles requests to end the delay of failovers, after the failover budget was spent. */
record ResumeFailoversHandler(ReplicatedClusters clusters) {

  ResumeFailoversResponse handle(ResumeFailoversRequest request) {

    ClusterState state = clusters.view(request.getCluster()).state();
    if (state.failovers() > 0) {
      clusters.change(state, new ReplicatedCommand.ResumeFailovers());
    }
    return ResumeFailoversResponse.newBuilder()
        .setCluster(request.getCluster())
        .setCounted(state.failovers())
        .build();
  }
}
