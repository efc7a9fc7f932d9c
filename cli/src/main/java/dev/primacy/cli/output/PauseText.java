package dev.primacy.cli.output;

import dev.primacy.api.v1.ClusterStatus;
import dev.primacy.api.v1.NodeStatus;
import dev.primacy.api.v1.Pause;
import dev.primacy.os.WallClock;
import java.time.Instant;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.List;

/**
 * Describes the pauses of a cluster and of its nodes. The text names the operator, the end of the
 * pause, and the agents that have not confirmed it.
 */
public final class PauseText {

  private PauseText() {}

  public static boolean isPaused(ClusterStatus cluster) {
    return cluster.getPausesList().stream().anyMatch(pause -> pause.getNode().isEmpty());
  }

  /** Returns the nodes of this pause whose agents have not confirmed it. */
  public static List<String> unconfirmed(ClusterStatus cluster, Pause pause) {
    return cluster.getNodesList().stream()
        .filter(node -> !node.getAgentPaused())
        .map(NodeStatus::getName)
        .filter(name -> pause.getNode().isEmpty() || pause.getNode().equals(name))
        .toList();
  }

  static List<String> of(ClusterStatus cluster) {
    List<String> lines = new ArrayList<>();
    for (Pause pause : cluster.getPausesList()) {
      lines.addAll(of(cluster.getName(), pause));
      if (pause.hasUntilMillis() && pause.getUntilMillis() < WallClock.millis()) {
        lines.add(
            "the pause has run out, but goes on until its end is safe; to see why: %s --dry-run"
                .formatted(resume(cluster.getName(), pause)));
      }
      unconfirmed(cluster, pause)
          .forEach(
              node -> lines.add("the agent of %s has not confirmed the pause".formatted(node)));
    }
    if (isPaused(cluster) && !cluster.getFailoverBudget().getPrimaryUp()) {
      lines.add("%s does not serve as primary, so writes fail".formatted(cluster.getPrimary()));
    }
    return lines;
  }

  public static List<String> of(String cluster, Pause pause) {
    boolean isWhole = pause.getNode().isEmpty();
    return List.of(
        "%s is paused since %s by %s%s%s"
            .formatted(
                isWhole ? "the cluster" : pause.getNode(),
                time(pause.getSinceMillis()),
                pause.getRequestedBy(),
                pause.hasUntilMillis() ? ", until " + time(pause.getUntilMillis()) : "",
                pause.getReason().isEmpty() ? "" : ": " + pause.getReason()),
        "%s; to end the pause: %s"
            .formatted(
                isWhole
                    ? "there is no failover, and nothing is started or repaired"
                    : pause.getNode() + " cannot take over, and is not started or repaired",
                resume(cluster, pause)));
  }

  public static String resume(String cluster, Pause pause) {
    return "primacy resume "
        + cluster
        + (pause.getNode().isEmpty() ? "" : " --node " + pause.getNode());
  }

  private static String time(long millis) {
    return HistoryText.TIME.format(Instant.ofEpochMilli(millis).atZone(ZoneId.systemDefault()));
  }
}
