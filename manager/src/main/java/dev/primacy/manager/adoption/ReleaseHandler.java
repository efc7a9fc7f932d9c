package dev.primacy.manager.adoption;

import dev.primacy.api.Refusal;
import dev.primacy.api.v1.ReleaseRequest;
import dev.primacy.api.v1.ReleaseResponse;
import dev.primacy.core.cluster.ClusterState;
import dev.primacy.core.cluster.ReplicatedCommand;
import dev.primacy.core.events.LogLine;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.preflight.ReleasePreflight;
import dev.primacy.core.preflight.ReleasePreflight.Obstacle;
import dev.primacy.manager.control.ReplicatedClusters;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** Handles requests to stop managing a cluster. */
public record ReleaseHandler(ReplicatedClusters clusters) {

  public ReleaseResponse handle(ReleaseRequest request) {
    ReleasePreflight found = new ReleasePreflight(clusters.view(request.getCluster()));
    ClusterState state = found.view().state();
    ReleaseResponse.Builder answer =
        ReleaseResponse.newBuilder()
            .setCluster(request.getCluster())
            .setRevision(state.revision())
            .setPrimary(found.findPrimary().map(NodeId::name).orElse(""));
    if (found.findObstacle().equals(Optional.of(Obstacle.ALREADY_OBSERVED))) {
      return answer.build();
    }
    ReplicatedCommand command =
        found.buildCommand(request.getForce()).orElseThrow(() -> buildRefusal(found).toException());
    if (request.getDryRun()) {
      clusters.check(state, command);
    } else {
      answer.setRevision(clusters.applyCommand(state, command));
    }
    return answer.setChanged(true).addAllNotes(listProblems(found)).build();
  }

  private static Refusal buildRefusal(ReleasePreflight found) {
    ClusterState state = found.view().state();
    if (!state.isManaged()) {
      return Refusal.of(
          Refusal.Reason.NOT_READY,
          "%1$s has no database yet, so nothing was released; to remove it: primacy cluster delete %1$s"
              .formatted(state.id()));
    }
    if (!found.listRivalPrimaries().isEmpty()) {
      return Refusal.of(
          Refusal.Reason.NOT_READY,
          "nothing was released, because %s could each take writes afterwards. Pause the cluster, stop all of them but one with pg_ctl stop, and repeat the command"
              .formatted(
                  LogLine.joinWithAnd(
                      Stream.concat(
                              found.findPrimary().stream(), found.listRivalPrimaries().stream())
                          .toList())));
    }
    return Refusal.of(
        ReplicatedClusters.classifyLackOfStandbys(found.view()),
        "nothing was released: %s. Primacy would not repair that once it has stopped managing the cluster; to go on anyway, add --force"
            .formatted(String.join("; ", listProblems(found))));
  }

  private static List<String> listProblems(ReleasePreflight found) {
    List<String> problems = new ArrayList<>();
    found.findObstacle().map(ReleaseHandler::describe).ifPresent(problems::add);
    for (NodeId id : found.view().state().nodes().ids()) {
      found
          .checkNode(id)
          .map(finding ->
              switch (finding) {
                case AGENT_SILENT ->
                    "the agent of %s is silent, and may start or stop its PostgreSQL until it hears a manager"
                        .formatted(id);
                case OLD_PRIMARY_SILENT ->
                    "the agent of the old primary %s is silent, so its PostgreSQL may run or start as a SECOND PRIMARY; start that agent first, or stop the server and create standby.signal in its data directory"
                        .formatted(id);
                case CANNOT_FOLLOW ->
                    "%s does not stream from the primary, and may hold WAL that the primary lacks; it can start only as a standby, and may need pg_rewind"
                        .formatted(id);
                case DATA_UNKNOWN ->
                    "the agent of %s cannot find its data directory or its state file, so Primacy's settings and standby.signal stay in any data directory on that host"
                        .formatted(id);
                case REBUILDING -> "the rebuild of %s is not finished".formatted(id);
                case NOT_STREAMING ->
                    id
                        + " does not stream"
                        + (found.view().state().isStandbyCluster() ? "" : " from the primary");
              })
          .ifPresent(problems::add);
    }
    if (found.findPrimary().isEmpty() && found.view().state().hasHadPrimary()) {
      problems.add(
          "every server will start as a standby; make sure that no primary runs, then promote the node with the newest WAL: pg_ctl promote");
    }
    return problems;
  }

  private static String describe(Obstacle obstacle) {
    return switch (obstacle) {
      case ALREADY_OBSERVED, NOTHING_TO_RELEASE -> "no server is managed";
      case OTHER_OPERATION -> "a failover or switchover is not finished";
      case NO_PRIMARY -> "no agent reports a running primary";
      case SEVERAL_PRIMARIES -> "several nodes run as primaries";
      case PRIMARY_IN_STANDBY_CLUSTER ->
          "a node of this standby cluster runs as a primary, so both sites may take writes";
      case RULE_CHANGING -> "the primary has not loaded the newest synchronous_standby_names";
    };
  }
}
