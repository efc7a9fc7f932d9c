package dev.primacy.manager.operator;

import dev.primacy.api.Refusal;
import dev.primacy.api.Refusal.Reason;
import dev.primacy.api.v1.CreateClusterRequest;
import dev.primacy.api.v1.CreateClusterResponse;
import dev.primacy.core.cluster.AllClusters;
import dev.primacy.core.cluster.Entry;
import dev.primacy.core.config.ClusterConfiguration;
import dev.primacy.core.document.ConfigurationDiff;
import dev.primacy.core.document.ConfigurationEdit;
import dev.primacy.core.id.ClusterId;
import dev.primacy.core.id.Names;
import dev.primacy.manager.agents.AgentStreams;
import dev.primacy.manager.control.ReplicatedClusters;
import dev.primacy.wire.ConfigurationMapper;
import java.util.List;

/** Handles requests to create a cluster. */
record CreateClusterHandler(
    ReplicatedClusters clusters, AgentStreams agents, FinishUpgradeHandler upgrade) {

  CreateClusterResponse handle(CreateClusterRequest request) {
    if (!Names.isName(request.getCluster())) {
      throw Refusal.of(
              Reason.BAD_NAME,
              "cluster name '%s' is not of the form %s"
                  .formatted(request.getCluster(), Names.GRAMMAR))
          .toException();
    }
    ClusterConfiguration first = buildConfiguration(request);
    ClusterId id = new ClusterId(request.getCluster());
    if (agents.listLostClusters().containsKey(id)) {
      throw Refusal.of(
              Reason.NAME_TAKEN,
              "the name '%s' belongs to a cluster whose state these managers lost; to recover"
                      .formatted(id)
                  + " it: primacy managers recover; or give the new cluster another name")
          .toException();
    }
    upgrade.raiseInNewGroup();
    var applied = clusters.commit(new Entry.Change.CreateCluster(id, first, request.getAdopt()));
    if (applied.result() != AllClusters.Outcome.DONE) {
      throw Refusal.of(
              Reason.NAME_TAKEN, "there is already a cluster '" + id + "'; choose another name")
          .toException();
    }
    String changes = new ConfigurationDiff(ClusterConfiguration.DEFAULT, first).summarize();
    return CreateClusterResponse.newBuilder()
        .setCluster(id.name())
        .setRevision(applied.index())
        .setStandbyCluster(first.postgres().source().isConfigured())
        .setPolicy(ConfigurationMapper.write(first.policy()))
        .setSummary("created" + (changes.isEmpty() ? "" : ": " + changes))
        .build();
  }

  private static ClusterConfiguration buildConfiguration(CreateClusterRequest request) {
    var edit =
        new ConfigurationEdit(
            ConfigurationMapper.readSettings(request.getSettingsList()), List.of(), true);
    ClusterConfiguration edited =
        ConfigurationHandler.requireValid(edit.applyTo(ClusterConfiguration.DEFAULT, false));
    return new ClusterConfiguration(1, edited.policy(), edited.postgres());
  }
}
