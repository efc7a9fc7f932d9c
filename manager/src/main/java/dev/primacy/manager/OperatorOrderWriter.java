package dev.primacy.manager;

import dev.primacy.api.Refusal;
import dev.primacy.core.cluster.ClusterId;
import dev.primacy.core.cluster.ClusterState;
import dev.primacy.core.cluster.Names;
import dev.primacy.core.cluster.NodeId;
import dev.primacy.core.cluster.ReplicatedCommand;
import dev.primacy.core.decision.ClusterView;
import io.grpc.StatusRuntimeException;
import java.util.Optional;
import java.util.OptionalLong;

/** Reads the current state of a cluster, and writes an operator's orders for it to the log. */
interface OperatorOrderWriter {

  /**
   * @throws io.grpc.StatusRuntimeException if there is no such cluster
   */
  ClusterView view(ClusterId cluster);

  /**
   * Writes a command to the log. Returns the number of the operation; empty if the cluster has
   * changed since revision {@code basis}.
   *
   * @throws io.grpc.StatusRuntimeException if the log did not accept the command, or the result is
   *     unknown
   */
  OptionalLong submit(ClusterId cluster, long basis, ReplicatedCommand command);

  /** Returns the confirmed primary. */
  static NodeId primary(ClusterState state) {
    return state
        .confirmed()
        .map(reign -> reign.primary())
        .orElseThrow(() ->
            Refusal.of(
                    Refusal.Reason.STALE,
                    state.id()
                        + " has no primary yet that could be replaced; see why: primacy status")
                .toException());
  }

  static NodeId node(ClusterState state, String name) {
    Optional<NodeId> node =
        Optional.of(name)
            .filter(Names::isName)
            .map(NodeId::new)
            .filter(id -> state.nodes().find(id).isPresent());
    return node.orElseThrow(() ->
        Refusal.of(
                Refusal.Reason.UNKNOWN_NODE,
                "no node '%s' in %s; known: %s".formatted(name, state.id(), state.nodes().ids()))
            .toException());
  }

  /** The refusal after several attempts, each of which found the cluster changed. */
  static StatusRuntimeException keptChanging() {
    return Refusal.of(
            Refusal.Reason.STALE,
            "the cluster kept changing, so nothing was ordered; repeat the command")
        .toException();
  }
}
