package dev.primacy.manager.operator;

import dev.primacy.api.Refusal;
import dev.primacy.api.v1.ChangeConfigurationRequest;
import dev.primacy.api.v1.ChangeConfigurationResponse;
import dev.primacy.api.v1.ConfigurationSetting;
import dev.primacy.api.v1.GetConfigurationRequest;
import dev.primacy.api.v1.GetConfigurationResponse;
import dev.primacy.core.cluster.ClusterState;
import dev.primacy.core.cluster.ReplicatedCommand;
import dev.primacy.core.config.ClusterConfiguration;
import dev.primacy.core.config.ConfigurationKeys;
import dev.primacy.core.config.Policy;
import dev.primacy.core.config.SourceSettings;
import dev.primacy.core.document.ConfigurationDiff;
import dev.primacy.core.document.ConfigurationDocument;
import dev.primacy.core.document.ConfigurationEdit;
import dev.primacy.core.id.ClusterId;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.preflight.PolicyChangePreflight;
import dev.primacy.core.preflight.SitePreflight;
import dev.primacy.core.view.ClusterView;
import dev.primacy.manager.agents.AgentStreams;
import dev.primacy.manager.control.ReplicatedClusters;
import dev.primacy.wire.ConfigurationMapper;
import io.grpc.StatusRuntimeException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;

/** Handles requests to read and to change the configuration of a cluster. */
final class ConfigurationHandler {

  private final ReplicatedClusters clusters;
  private final AgentStreams agents;
  // One lock for each cluster serializes its changes. Of concurrent changes, the log would refuse
  // all but one anyway.
  private final Map<ClusterId, Object> turns = new ConcurrentHashMap<>();

  ConfigurationHandler(ReplicatedClusters clusters, AgentStreams agents) {
    this.agents = agents;
    this.clusters = clusters;
  }

  GetConfigurationResponse get(GetConfigurationRequest request) {
    ClusterConfiguration current = clusters.view(request.getCluster()).state().configuration();
    return GetConfigurationResponse.newBuilder()
        .setVersion(current.version())
        .addAllSettings(
            ConfigurationMapper.writeSettings(new ConfigurationDocument(current).listSettings()))
        .build();
  }

  ChangeConfigurationResponse change(ChangeConfigurationRequest request) {
    if (request.getDryRun()) {
      return change(clusters.view(request.getCluster()), request);
    }
    ClusterId id = clusters.view(request.getCluster()).state().id();
    synchronized (turns.computeIfAbsent(id, _ -> new Object())) {
      return change(clusters.view(id.name()), request);
    }
  }

  private ChangeConfigurationResponse change(ClusterView view, ChangeConfigurationRequest request) {
    ClusterState state = view.state();
    ClusterConfiguration current = state.configuration();
    requireVersion(request, current.version());
    var edit =
        new ConfigurationEdit(
            ConfigurationMapper.readSettings(request.getSettingsList()),
            request.getUnsetList(),
            request.getReplaceAll());
    ConfigurationEdit.Result result = edit.applyTo(current, state.isManaged());
    var answer =
        ChangeConfigurationResponse.newBuilder()
            .setCluster(request.getCluster())
            .setVersion(current.version());
    if (result instanceof ConfigurationEdit.Result.Invalid(var problems, var rest)) {
      return reject(
          request,
          answer,
          edit.mergeProblems(problems, NodeConfigurationChecks.of(view, rest, agents).problems()));
    }
    ClusterConfiguration next = requireValid(result);
    if (next.equals(current)) {
      return answer.setSummary("nothing to change").build();
    }
    requireSourceToStay(view, next.postgres().source());
    requireWritesToContinue(view, next.policy());
    NodeConfigurationChecks checks = NodeConfigurationChecks.of(view, next, agents);
    if (!checks.problems().isEmpty()) {
      return reject(request, answer, edit.mergeProblems(List.of(), checks.problems()));
    }
    answer.addAllNotes(checks.notes()).addAllNotes(checks.unreachedSources());
    answer.addAllSilentNodes(checks.silentNodes()).addAllWarnings(checks.warnings());
    if (state.isObserved()) {
      answer.addNotes(
          "the cluster is only observed, so this change applies only after primacy adopt");
    }
    if (state.hasHadPrimary()
        && !state.source().isConfigured()
        && next.postgres().source().isConfigured()) {
      answer.addNotes("this cluster goes on taking writes; its source only names the other site");
    }
    var diff = new ConfigurationDiff(current, next);
    answer
        .setChanged(true)
        .addAllDiff(diff.formatLines())
        .addAllNotes(PolicyChangePreflight.describeConsequences(view, next.policy()))
        .addAllWarnings(diff.listWarnings(state.nodes().size() - 1));
    diff.findUndoCommand(state.id().name(), state.nodes().size() - 1)
        .ifPresent(undo -> answer.addNotes("to restore the earlier durability: " + undo));
    var command = new ReplicatedCommand.ChangeConfiguration(next.policy(), next.postgres());
    if (request.getDryRun()) {
      clusters.check(state, command);
      return answer.setSummary("only checked: " + diff.summarize()).build();
    }
    clusters.applyCommand(state, command);
    clusters.awaitNewerThan(state);
    return answer
        .setVersion(next.version())
        .setSummary("version " + next.version() + ": " + diff.summarize())
        .build();
  }

  /**
   * Refuses an invalid change. A dry run gets the mistakes in a normal response instead, because a
   * refusal is truncated after a few lines.
   */
  private static ChangeConfigurationResponse reject(
      ChangeConfigurationRequest request,
      ChangeConfigurationResponse.Builder answer,
      List<String> problems) {
    if (!request.getDryRun()) {
      throw buildRefusal(Refusal.Reason.BAD_MESSAGE, problems);
    }
    return answer.addAllProblems(problems).setSummary("the change has mistakes").build();
  }

  private static void requireSourceToStay(ClusterView view, SourceSettings next) {
    if (!next.isConfigured()
        && (view.state().isStandbyCluster()
            || new SitePreflight(view).findSuccessor().isPresent())) {
      throw buildRefusal(
          Refusal.Reason.NOT_READY,
          List.of(
              "%1$s follows another site, or is about to, and so needs its source; to let it take writes: primacy site promote %1$s"
                  .formatted(view.state().id())));
    }
  }

  /**
   * Sets {@code source.hosts}, or only checks them. Either way, each agent must be able to log in
   * to each.
   */
  void setSourceHosts(String cluster, List<String> hosts, boolean dryRun) {
    ClusterView view = clusters.view(cluster);
    var setting =
        ConfigurationSetting.newBuilder()
            .setKey(ConfigurationKeys.SOURCE_HOSTS.name())
            .addValues(String.join(",", hosts))
            .build();
    ClusterConfiguration next =
        requireValid(
            new ConfigurationEdit(
                    ConfigurationMapper.readSettings(List.of(setting)), List.of(), false)
                .applyTo(view.state().configuration(), true));
    NodeConfigurationChecks checks = NodeConfigurationChecks.of(view, next, agents);
    if (!checks.problems().isEmpty()) {
      throw buildRefusal(Refusal.Reason.BAD_MESSAGE, checks.problems());
    }
    if (!checks.unreachedSources().isEmpty()) {
      throw buildRefusal(
          Refusal.Reason.NOT_READY,
          List.of(
              checks.unreachedSources().getFirst()
                  + "; repair that, or set source.hosts yourself at the site that is to follow"));
    }
    if (!dryRun) {
      clusters.applyCommand(
          view.state(), new ReplicatedCommand.ChangeConfiguration(next.policy(), next.postgres()));
      clusters.awaitNewerThan(view.state());
    }
  }

  private void requireWritesToContinue(ClusterView view, Policy next) {
    Set<NodeId> replayHeld = new TreeSet<>();
    agents
        .details(view.state().id())
        .forEach((node, details) -> {
          if (details.getReplayPace().getPaused() || details.getReplayPace().getDelayMillis() > 0) {
            replayHeld.add(node);
          }
        });
    Optional<String> obstacle = PolicyChangePreflight.findObstacle(view, next, replayHeld);
    if (obstacle.isPresent()) {
      throw buildRefusal(ReplicatedClusters.classifyLackOfStandbys(view), List.of(obstacle.get()));
    }
  }

  private static void requireVersion(ChangeConfigurationRequest request, long current) {
    if (request.hasIfVersion() && request.getIfVersion() != current) {
      throw buildRefusal(
          Refusal.Reason.STALE,
          List.of(
              ("your change is based on version %d, but %s has version %d now. See who changed"
                      + " what: primacy history %2$s; then begin again from: primacy config show %2$s")
                  .formatted(request.getIfVersion(), request.getCluster(), current)));
    }
  }

  static ClusterConfiguration requireValid(ConfigurationEdit.Result result) {
    return switch (result) {
      case ConfigurationEdit.Result.Valid(var configuration) -> configuration;
      case ConfigurationEdit.Result.Invalid(var problems, _) ->
          throw buildRefusal(Refusal.Reason.BAD_MESSAGE, problems);
    };
  }

  private static StatusRuntimeException buildRefusal(Refusal.Reason reason, List<String> problems) {
    String separator = problems.size() == 1 ? " " : "\n  ";
    return Refusal.of(reason, "nothing was changed:" + separator + String.join(separator, problems))
        .toException();
  }
}
