package dev.primacy.manager.pause;

import dev.primacy.api.Refusal;
import dev.primacy.api.v1.PauseRequest;
import dev.primacy.api.v1.PauseResponse;
import dev.primacy.core.cluster.ClusterState;
import dev.primacy.core.cluster.Pauses;
import dev.primacy.core.cluster.ReplicatedCommand;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.preflight.NodePausePreflight;
import dev.primacy.core.view.ClusterView;
import dev.primacy.manager.control.ReplicatedClusters;
import dev.primacy.os.WallClock;
import dev.primacy.wire.PauseMapper;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;

/** Handles requests to pause a cluster or one of its nodes. */
public record PauseHandler(ReplicatedClusters clusters) {
  private static final Duration MAX_PAUSE = Duration.ofDays(365);
  // The texts of a pause are limited, because they are sent with each order.
  private static final int MAX_TEXT_LENGTH = 200;

  public PauseResponse handle(PauseRequest request) {
    ClusterView view = clusters.requireManagedView(request.getCluster());
    ClusterState state = view.state();
    Optional<NodeId> node = ReplicatedClusters.resolveOptionalNode(state, request.getNode());
    Optional<Pauses.Pause> before = state.pauses().find(node);
    Pauses.Pause pause = buildPause(request, before);
    PauseResponse.Builder answer =
        PauseResponse.newBuilder().setPause(PauseMapper.write(node, pause));
    if (before.isEmpty()) {
      requireNoOperation(state, request.getNow() && node.isEmpty());
      node.ifPresent(id ->
          answer.setLowersDurability(
              runPreflight(view, id, request.getDryRun()) == NodePausePreflight.DURABILITY_FALLS));
    }
    if (!request.getDryRun()) {
      clusters.applyCommand(state, new ReplicatedCommand.BeginPause(node, pause));
    }
    return answer.build();
  }

  private static Pauses.Pause buildPause(PauseRequest request, Optional<Pauses.Pause> before) {
    long length = request.getForMillis();
    if (length < 0 || length > MAX_PAUSE.toMillis()) {
      throw buildRefusal(
          Refusal.Reason.BAD_MESSAGE,
          "--for takes at most a year; leave it out for a pause without an end");
    }
    if (Math.max(request.getReason().length(), request.getRequestedBy().length())
        > MAX_TEXT_LENGTH) {
      throw buildRefusal(
          Refusal.Reason.BAD_MESSAGE,
          "the reason may have at most %d characters".formatted(MAX_TEXT_LENGTH));
    }
    long now = WallClock.millis();
    return new Pauses.Pause(
        request.getRequestedBy(),
        request.getReason().isEmpty()
            ? before.map(Pauses.Pause::reason).orElse("")
            : request.getReason(),
        before.map(Pauses.Pause::sinceMillis).orElse(now),
        length == 0 ? OptionalLong.empty() : OptionalLong.of(now + length));
  }

  private static void requireNoOperation(ClusterState state, boolean interrupts) {
    if (!state.isManaged()) {
      throw buildNotReadyRefusal(state.id() + " has no database yet; to see why: primacy status");
    }
    if (!interrupts && !state.isSettled()) {
      throw buildNotReadyRefusal(
          "a failover or switchover is under way. If it is stuck, you can halt it, but then there may be no primary: primacy pause %s --now"
              .formatted(state.id()));
    }
  }

  private static NodePausePreflight runPreflight(
      ClusterView view, NodeId node, boolean mayBePrimary) {
    ClusterState state = view.state();
    ReplicatedClusters.requireNoPause(state);
    NodePausePreflight result = NodePausePreflight.of(view, node);
    if (result == NodePausePreflight.WRITES_STOP) {
      throw buildRefusal(
          ReplicatedClusters.classifyLackOfStandbys(view),
          "without %s, writes would stop, because too few other standbys stream. First start, resume or add one, or accept fewer copies of each commit with synchronous.standbys or synchronous.fallback; see: primacy status %s"
              .formatted(node, state.id()));
    }
    if (!mayBePrimary && state.primary().filter(node::equals).isPresent()) {
      throw buildNotReadyRefusal(
          "%s is the primary; first: primacy switchover %s".formatted(node, state.id()));
    }
    return result;
  }

  private static RuntimeException buildNotReadyRefusal(String why) {
    return buildRefusal(Refusal.Reason.NOT_READY, why);
  }

  private static RuntimeException buildRefusal(Refusal.Reason reason, String why) {
    return Refusal.of(reason, "nothing was paused: " + why).toException();
  }
}
