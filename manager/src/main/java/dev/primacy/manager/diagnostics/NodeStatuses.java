package dev.primacy.manager.diagnostics;

import dev.primacy.api.v1.ClusterStatus;
import dev.primacy.api.v1.NodeStatus;
import dev.primacy.api.v1.ServerFindingKind;
import java.util.Optional;

/** Looks up nodes and their findings in a status. */
public final class NodeStatuses {

  private NodeStatuses() {}

  /** Returns the node with this name. */
  public static Optional<NodeStatus> find(ClusterStatus cluster, String name) {
    return cluster.getNodesList().stream().filter(node -> node.getName().equals(name)).findFirst();
  }

  /** Whether the node has a finding of this kind. */
  public static boolean hasFinding(NodeStatus node, ServerFindingKind kind) {
    return node.getDetails().getFindingsList().stream().anyMatch(f -> f.getKind() == kind);
  }

  static long countWithFinding(ClusterStatus cluster, ServerFindingKind kind) {
    return cluster.getNodesList().stream().filter(node -> hasFinding(node, kind)).count();
  }
}
