package dev.primacy.manager.diagnostics;

import static dev.primacy.api.v1.NodeState.NODE_STATE_DUPLICATE;
import static dev.primacy.api.v1.NodeState.NODE_STATE_SILENT;
import static dev.primacy.api.v1.NodeState.NODE_STATE_UNRESPONSIVE;
import static dev.primacy.api.v1.ServerFindingKind.SERVER_FINDING_KIND_MAJOR_UPGRADE;
import static dev.primacy.manager.diagnostics.DiagnosticCode.ADOPTION_WAITS;
import static dev.primacy.manager.diagnostics.DiagnosticCode.CLUSTER_OBSERVED;
import static dev.primacy.manager.diagnostics.DiagnosticCode.NO_PRIMARY;
import static dev.primacy.manager.diagnostics.DiagnosticCode.OBSERVED_NODE_NOT_READY;
import static dev.primacy.manager.diagnostics.DiagnosticCode.PRIMARY_IN_DOUBT;
import static dev.primacy.manager.diagnostics.DiagnosticCode.PRIMARY_SERVES;
import static dev.primacy.manager.diagnostics.DiagnosticCode.TOPOLOGY_OUTDATED;
import static dev.primacy.manager.diagnostics.DiagnosticCode.UNEXPECTED_PRIMARY;

import dev.primacy.api.v1.ClusterStatus;
import dev.primacy.api.v1.Diagnostic;
import dev.primacy.api.v1.NodeStatus;
import dev.primacy.api.v1.Phase;
import dev.primacy.api.v1.Role;
import dev.primacy.wire.EnumMapping;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** Finds what is wrong in a cluster that Primacy only observes, or is adopting. */
public final class ObservedClusterDiagnostics {
  private static final String START_NOTHING =
      "start nothing outside the steps of the major upgrade";

  private ObservedClusterDiagnostics() {}

  public static boolean isObserved(ClusterStatus cluster) {
    return cluster.getPhase() == Phase.PHASE_OBSERVING
        || cluster.getPhase() == Phase.PHASE_ADOPTING;
  }

  static void addTo(List<Diagnostic> found, ClusterStatus cluster) {
    String adopt = "primacy adopt " + cluster.getName();
    if (cluster.getPhase() == Phase.PHASE_ADOPTING) {
      found.add(
          CLUSTER_OBSERVED.create(
              "no failover until the adoption is complete",
              "to abort it: primacy release " + cluster.getName()));
      for (String words : cluster.getAdoption().getWaitsForList()) {
        found.add(ADOPTION_WAITS.create("the adoption waits: " + words, "to follow it: " + adopt));
      }
    } else if (isBeingUpgraded(cluster)) {
      found.add(
          CLUSTER_OBSERVED.create("no failover until the major upgrade has ended", START_NOTHING));
      addPrimaries(found, cluster, START_NOTHING);
      cluster
          .getNodesList()
          .forEach(node -> findProblem(node, START_NOTHING).ifPresent(found::add));
    } else {
      found.add(
          CLUSTER_OBSERVED.create(
              "Primacy only observes, and does not fail over",
              "to see what would change if Primacy managed the cluster: " + adopt + " --dry-run"));
      addPrimaries(found, cluster, "start the primary and its agent");
      cluster
          .getNodesList()
          .forEach(node -> findProblem(node, "start it by hand").ifPresent(found::add));
    }
    if (!cluster.getPrimary().isEmpty()) {
      found.add(PRIMARY_SERVES.create(cluster.getPrimary() + " is primary", ""));
      String published = cluster.getAdoption().getPublishedPrimary();
      if (!published.isEmpty() && !published.equals(cluster.getPrimary())) {
        found.add(
            TOPOLOGY_OUTDATED.create(
                "until primacy adopt runs again, Primacy's poolers and clients still take %s for the primary"
                    .formatted(published),
                "to end that: " + adopt));
      }
    }
  }

  /**
   * Whether any node reports a major upgrade. One report counts for the whole cluster, because
   * starting any server can damage hard-linked files.
   */
  private static boolean isBeingUpgraded(ClusterStatus cluster) {
    return NodeStatuses.countWithFinding(cluster, SERVER_FINDING_KIND_MAJOR_UPGRADE) > 0;
  }

  private static void addPrimaries(
      List<Diagnostic> found, ClusterStatus cluster, String remedyIfNone) {
    List<String> primaries =
        cluster.getNodesList().stream()
            .filter(node -> node.getRole() == Role.ROLE_PRIMARY)
            .map(NodeStatus::getName)
            .toList();
    if (cluster.getNodesCount() == 0) {
      found.add(
          OBSERVED_NODE_NOT_READY.create(
              "no agent has joined yet", "start the agents: systemctl start primacy-agent"));
    } else if (primaries.isEmpty() && cluster.getSite().getStandbyLeader().isEmpty()) {
      // Nobody probes an observed server, so it may work although its agent cannot see that.
      boolean isInDoubt =
          cluster.getNodesList().stream()
              .anyMatch(node ->
                  Set.of(NODE_STATE_SILENT, NODE_STATE_UNRESPONSIVE, NODE_STATE_DUPLICATE)
                      .contains(node.getState()));
      found.add(
          (isInDoubt ? PRIMARY_IN_DOUBT : NO_PRIMARY)
              .create(
                  "no agent reports a running primary, and Primacy will not start or promote one",
                  remedyIfNone));
    } else if (primaries.size() > 1) {
      found.add(
          UNEXPECTED_PRIMARY.create(
              String.join(" and ", primaries) + " run as primaries, and each accepts writes",
              "find out where your applications write, and stop the others; keep their data, which may hold commits that this one lacks"));
    }
  }

  private static Optional<Diagnostic> findProblem(NodeStatus node, String remedyIfDown) {
    return switch (node.getState()) {
      case NODE_STATE_RUNNING,
          NODE_STATE_STREAMING,
          NODE_STATE_CATCHING_UP,
          NODE_STATE_ABSENT,
          NODE_STATE_UNEXPECTED_PRIMARY ->
          node.getReleasing()
              ? buildDiagnostic(
                  node,
                  "its agent has not finished its part of primacy release",
                  "see its agent's log")
              : Optional.empty();
      case NODE_STATE_SILENT ->
          buildDiagnostic(
              node, "its agent is silent", "on its host: systemctl start primacy-agent");
      case NODE_STATE_CONNECTING, NODE_STATE_DETACHED ->
          buildDiagnostic(node, "it does not stream from the primary", "see its PostgreSQL log");
      case NODE_STATE_DOWN, NODE_STATE_DYING ->
          buildDiagnostic(
              node, "PostgreSQL does not run, and Primacy will not start it", remedyIfDown);
      case NODE_STATE_FOREIGN ->
          buildDiagnostic(
              node,
              "it holds another database than the primary",
              "correct agent.cluster or agent.postgres.data_dir on its host");
      case NODE_STATE_PROMOTING,
          NODE_STATE_UNCONFIRMED,
          NODE_STATE_UNKNOWN,
          NODE_STATE_REBUILDING,
          NODE_STATE_DRILL,
          NODE_STATE_UNRESPONSIVE,
          NODE_STATE_UNUSABLE,
          NODE_STATE_DUPLICATE,
          NODE_STATE_RESTORED,
          NODE_STATE_NOT_ENROLLED,
          NODE_STATE_UNSPECIFIED,
          UNRECOGNIZED ->
          node.getTrouble().isEmpty()
              ? buildDiagnostic(
                  node, "it is " + EnumMapping.toWords(node.getState()), "see its agent's log")
              : Optional.empty();
    };
  }

  private static Optional<Diagnostic> buildDiagnostic(
      NodeStatus node, String message, String remedy) {
    return Optional.of(OBSERVED_NODE_NOT_READY.createWithLabel(node.getName(), message, remedy));
  }
}
