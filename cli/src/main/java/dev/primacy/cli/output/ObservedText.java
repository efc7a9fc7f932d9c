package dev.primacy.cli.output;

import dev.primacy.api.Refusal;
import dev.primacy.api.v1.ClusterStatus;
import dev.primacy.api.v1.NoActionReason;
import dev.primacy.api.v1.NodeStatus;
import dev.primacy.api.v1.Phase;
import dev.primacy.api.v1.Role;
import dev.primacy.cli.terminal.EnumText;
import dev.primacy.operatorclient.CommandFailure;
import dev.primacy.operatorclient.Exit;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * What {@code status}, {@code check} and {@code explain} say about servers that Primacy does not
 * manage.
 */
public final class ObservedText {

  private ObservedText() {}

  public static boolean isObserved(ClusterStatus cluster) {
    return cluster.getPhase() == Phase.PHASE_OBSERVING
        || cluster.getPhase() == Phase.PHASE_ADOPTING;
  }

  /** Ends a command before it asks or waits, if the managers would refuse it anyway. */
  public static void requireManaged(ClusterStatus cluster) {
    if (isObserved(cluster)) {
      throw new CommandFailure(
          Exit.FAILED, Refusal.onlyObserved(cluster.getName(), cluster.getName()).message());
    }
  }

  static String summary(ClusterStatus cluster) {
    return cluster.getPhase() == Phase.PHASE_ADOPTING
        ? "no failover until the adoption is complete; to follow it: primacy adopt %1$s; to give it up: primacy release %1$s"
            .formatted(cluster.getName())
        : "Primacy only observes, and does not fail over; to see what an adoption would change: primacy adopt %s --dry-run"
            .formatted(cluster.getName());
  }

  static List<String> warnings(ClusterStatus cluster) {
    List<String> lines = new ArrayList<>();
    cluster.getRefusedAgentsList().forEach(agent -> lines.add(agent.getProblem()));
    String published = cluster.getAdoption().getPublishedPrimary();
    if (!published.isEmpty()
        && !cluster.getPrimary().isEmpty()
        && !published.equals(cluster.getPrimary())) {
      lines.add(
          "until the next adoption, Primacy's poolers and clients still take %s for the primary"
              .formatted(published));
    }
    return lines;
  }

  /** Returns what is wrong in an observed cluster; nothing for a managed one. */
  static List<String> problems(ClusterStatus cluster) {
    List<String> lines = new ArrayList<>();
    if (cluster.getPhase() == Phase.PHASE_ADOPTING) {
      cluster
          .getAdoption()
          .getWaitsForList()
          .forEach(words -> lines.add("the adoption waits: " + words));
    } else if (isObserved(cluster)) {
      primaryProblem(cluster).ifPresent(lines::add);
      cluster
          .getNodesList()
          .forEach(
              node -> problem(node).ifPresent(words -> lines.add(node.getName() + ": " + words)));
    }
    return lines;
  }

  private static Optional<String> primaryProblem(ClusterStatus cluster) {
    List<String> primaries =
        cluster.getNodesList().stream()
            .filter(node -> node.getRole() == Role.ROLE_PRIMARY)
            .map(NodeStatus::getName)
            .toList();
    return switch (primaries.size()) {
      case 0 ->
          Optional.of(
              cluster.getNodesCount() == 0
                  ? EnumText.of(NoActionReason.NO_ACTION_REASON_NO_NODE_TO_BOOTSTRAP)
                  : "no agent reports a running primary, and Primacy will not start or promote one");
      case 1 -> Optional.empty();
      default ->
          Optional.of(
              String.join(" and ", primaries)
                  + " run as primaries, and each accepts writes; stop all but one");
    };
  }

  private static Optional<String> problem(NodeStatus node) {
    return switch (node.getState()) {
      case "running", "streaming", "catching_up", "absent", "unexpected_primary" ->
          Optional.of("its agent has not finished the release").filter(_ -> node.getLettingGo());
      case "silent" ->
          Optional.of("its agent is silent; on its host: systemctl start primacy-agent");
      case "connecting", "detached" ->
          Optional.of("it does not stream from the primary; see its PostgreSQL log");
      case "down", "dying" -> Optional.of("PostgreSQL does not run, and Primacy will not start it");
      case "foreign" -> Optional.of("it holds another database than the primary");
      default ->
          Optional.of("it is %s; see its agent's log".formatted(node.getState().replace('_', ' ')))
              .filter(_ -> node.getTrouble().isEmpty());
    };
  }
}
