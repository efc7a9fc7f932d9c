package dev.primacy.manager.diagnostics;

import static dev.primacy.manager.diagnostics.DiagnosticCode.PAUSED;
import static dev.primacy.manager.diagnostics.DiagnosticCode.PAUSE_OVERDUE;
import static dev.primacy.manager.diagnostics.DiagnosticCode.PAUSE_UNCONFIRMED;

import dev.primacy.api.v1.ClusterStatus;
import dev.primacy.api.v1.Diagnostic;
import dev.primacy.api.v1.NodeStatus;
import dev.primacy.api.v1.Pause;
import java.time.Instant;
import java.time.ZoneId;
import java.time.format.DateTimeFormatter;
import java.util.List;
import java.util.Locale;

/**
 * Describes the pauses of a cluster and of its nodes. The text names the operator, the end of the
 * pause, and the agents that have not confirmed it.
 */
public final class PauseDiagnostics {

  private static final String TO_END = "to end the pause: ";
  private static final DateTimeFormatter TIME =
      DateTimeFormatter.ofPattern("uuuu-MM-dd HH:mm:ss xxx", Locale.ROOT);

  private PauseDiagnostics() {}

  public static boolean isPaused(ClusterStatus cluster) {
    return cluster.getPausesList().stream().anyMatch(pause -> pause.getNode().isEmpty());
  }

  /** Returns the nodes of this pause whose agents have not confirmed it. */
  public static List<String> listUnconfirmedNodes(ClusterStatus cluster, Pause pause) {
    return cluster.getNodesList().stream()
        .filter(node -> !node.getAgentPaused())
        .map(NodeStatus::getName)
        .filter(name -> pause.getNode().isEmpty() || pause.getNode().equals(name))
        .toList();
  }

  static void addTo(List<Diagnostic> found, ClusterStatus cluster, long nowMillis) {
    for (Pause pause : cluster.getPausesList()) {
      String message = describeStart(pause) + "; " + describeEffect(pause);
      String command = formatResumeCommand(cluster.getName(), pause);
      found.add(
          pause.getNode().isEmpty()
              ? PAUSED.create(message, TO_END + command)
              : PAUSED.createFor(pause.getNode(), message, TO_END + command));
      if (pause.hasUntilMillis() && pause.getUntilMillis() < nowMillis) {
        found.add(
            PAUSE_OVERDUE.create(
                "the pause has run out, but does not end by itself while a server is stopped or resuming is unsafe",
                "if the work is done: " + command));
      }
      for (String node : listUnconfirmedNodes(cluster, pause)) {
        found.add(
            PAUSE_UNCONFIRMED.createWithLabel(
                node,
                "its agent has not confirmed the pause" + describeChange(cluster, node),
                "wait until the agent confirms the pause before you work on its server; if this lasts, see that agent's log"));
      }
    }
  }

  public static List<String> describe(String cluster, Pause pause) {
    return List.of(
        describeStart(pause),
        describeEffect(pause) + "; " + TO_END + formatResumeCommand(cluster, pause));
  }

  private static String describeChange(ClusterStatus cluster, String node) {
    return NodeStatuses.find(cluster, node)
        .map(each -> each.getDetails().getUnfinishedChange())
        .filter(change -> !change.isEmpty())
        .map(change -> ", because it still " + change)
        .orElse("");
  }

  private static String describeStart(Pause pause) {
    return "%s is paused since %s by %s%s%s"
        .formatted(
            pause.getNode().isEmpty() ? "the cluster" : pause.getNode(),
            formatTime(pause.getSinceMillis()),
            pause.getRequestedBy(),
            pause.hasUntilMillis() ? ", until " + formatTime(pause.getUntilMillis()) : "",
            pause.getReason().isEmpty() ? "" : ": " + pause.getReason());
  }

  private static String describeEffect(Pause pause) {
    return pause.getNode().isEmpty()
        ? "there is no failover, and nothing is started or repaired"
        : pause.getNode() + " cannot take over, and is not started or repaired";
  }

  public static String formatResumeCommand(String cluster, Pause pause) {
    return "primacy resume "
        + cluster
        + (pause.getNode().isEmpty() ? "" : " --node " + pause.getNode());
  }

  private static String formatTime(long millis) {
    return TIME.format(Instant.ofEpochMilli(millis).atZone(ZoneId.systemDefault()));
  }
}
