package dev.primacy.manager;

import dev.primacy.api.v1.ResumeFailoversRequest;
import dev.primacy.api.v1.ResumeFailoversResponse;
import dev.primacy.core.cluster.ClusterId;
import dev.primacy.core.cluster.ClusterState;
import dev.primacy.core.cluster.ReplicatedCommand;

/** Handles operators' orders to end the delay of failovers, after the failover budget was spent. */
final class ResumeFailoversHandler {

  private static final int MOST_TRIES = 5;

  private final OperatorOrderWriter log;

  ResumeFailoversHandler(OperatorOrderWriter log) {
    this.log = log;
  }

  ResumeFailoversResponse order(ResumeFailoversRequest request) {
    ClusterId cluster = new ClusterId(request.getCluster());
    for (int i = 0; i < MOST_TRIES; i++) {
      ClusterState state = log.view(cluster).state();
      if (state.failovers() == 0
          || log.submit(cluster, state.revision(), new ReplicatedCommand.ResumeFailovers())
              .isPresent()) {
        return ResumeFailoversResponse.newBuilder()
            .setCluster(cluster.name())
            .setCounted(state.failovers())
            .build();
      }
    }
    throw OperatorOrderWriter.keptChanging();
  }
}
