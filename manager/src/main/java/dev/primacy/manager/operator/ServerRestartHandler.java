package dev.primacy.manager.operator;

import dev.primacy.api.Refusal;
import dev.primacy.api.v1.RestartServer;
import dev.primacy.api.v1.RestartServerRequest;
import dev.primacy.api.v1.RestartServerResponse;
import dev.primacy.core.cluster.ClusterState;
import dev.primacy.core.cluster.ReplicatedCommand;
import dev.primacy.core.events.LogLine;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.operation.Switchover;
import dev.primacy.core.preflight.RestartPreflight;
import dev.primacy.core.preflight.SwitchoverPreflight;
import dev.primacy.core.view.ClusterView;
import dev.primacy.manager.agents.AgentStreams;
import dev.primacy.manager.control.ReplicatedClusters;

/**
 * Handles requests to restart a server. For a standby, nothing is written to the log, because its
 * goal stays the same: its agent starts the server again. A primary makes a switchover to itself.
 */
record ServerRestartHandler(ReplicatedClusters clusters, AgentStreams agents) {

  RestartServerResponse handle(RestartServerRequest request) {
    ClusterView view = clusters.requireManagedView(request.getCluster());
    ClusterState state = view.state();
    NodeId node = ReplicatedClusters.requireNode(state, request.getNode());
    if (view.state().isObserved(node)) {
      throw Refusal.forObservedCluster(node.name(), request.getCluster()).toException();
    }
    ReplicatedClusters.requireNoPause(state, node);
    if (!state.isSettled()) {
      return RestartServerResponse.newBuilder()
          .addObstacles("a failover or switchover is in progress")
          .build();
    }
    RestartPreflight result = RestartPreflight.of(view, node);
    RestartServerResponse answer = describe(view, node, result);
    if (request.getDryRun() || result == RestartPreflight.CANNOT_RESTART) {
      return answer;
    }
    if (state.primary().filter(node::equals).isPresent()) {
      return restartPrimary(view, node, request);
    }
    if (answer.getObstaclesCount() > 0) {
      return answer;
    }
    boolean stepsAside = result == RestartPreflight.STEPS_ASIDE;
    agents.requestRestart(
        state.id(),
        node,
        RestartServer.newBuilder()
            .setIncarnation(request.getIncarnation())
            .setAnnounceOnly(stepsAside)
            .build());
    return stepsAside
        ? answer.toBuilder().addObstacles(node + " is still a synchronous standby").build()
        : answer;
  }

  private static RestartServerResponse describe(
      ClusterView view, NodeId node, RestartPreflight result) {
    RestartServerResponse.Builder answer = RestartServerResponse.newBuilder();
    return (switch (result) {
          case WRITES_CONTINUE -> answer;
          case STEPS_ASIDE ->
              answer.setWarning(
                  "commits go on without %s while it restarts, so they have one copy less"
                      .formatted(node));
          case WRITES_WAIT ->
              answer.setWarning(
                  "commits wait while %s restarts, because too few other standbys acknowledge them"
                      .formatted(node));
          case RULE_CHANGING -> answer.addObstacles("synchronous_standby_names is being changed");
          case OTHER_STANDBY_MISSING ->
              answer.addObstacles(
                  "commits need %s, because they cannot count on %s"
                      .formatted(
                          node,
                          LogLine.joinWithAnd(
                              RestartPreflight.listMissingStandbys(view, node).stream()
                                  .map(NodeId::name)
                                  .toList())));
          case CANNOT_RESTART -> answer.addObstacles("PostgreSQL would not start again on " + node);
        })
        .build();
  }

  private RestartServerResponse restartPrimary(
      ClusterView view, NodeId node, RestartServerRequest request) {
    RestartServerResponse.Builder answer = RestartServerResponse.newBuilder();
    if (view.findFreshReport(node)
        .filter(r -> r.facts().incarnation() == request.getIncarnation())
        .isEmpty()) {
      // A repeated request must not restart the server twice.
      return answer.build();
    }
    if (!request.getInPlace()) {
      throw buildNotReadyRefusal(
          "%s has become the primary, and was not restarted; repeat the command".formatted(node));
    }
    // A site that was replaced would not promote the server again after the restart.
    var _ = ReplicatedClusters.requirePrimary(view);
    for (SwitchoverPreflight.Finding finding : SwitchoverPreflight.check(view, node)) {
      if (finding.passed()) {
        continue;
      }
      if (SwitchoverPreflight.needsOperator(view, node, finding.check())) {
        throw buildNotReadyRefusal("%s was not restarted: %s".formatted(node, finding.found()));
      }
      answer.addObstacles(finding.found());
    }
    if (answer.getObstaclesCount() == 0) {
      answer.setOperation(
          clusters.applyCommand(
              view.state(),
              new ReplicatedCommand.PrepareSwitchover(
                  new Switchover(node, node, request.getRequestedBy()))));
    }
    return answer.build();
  }

  private static RuntimeException buildNotReadyRefusal(String message) {
    return Refusal.of(Refusal.Reason.NOT_READY, message).toException();
  }
}
