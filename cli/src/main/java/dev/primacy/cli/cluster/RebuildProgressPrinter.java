package dev.primacy.cli.cluster;

import static dev.primacy.api.v1.NodeState.NODE_STATE_CATCHING_UP;
import static dev.primacy.api.v1.NodeState.NODE_STATE_STREAMING;

import dev.primacy.api.v1.ClusterStatus;
import dev.primacy.api.v1.NodeStatus;
import dev.primacy.api.v1.Phase;
import dev.primacy.api.v1.RebuildReason;
import dev.primacy.cli.command.CommandContext;
import dev.primacy.cli.command.Poller;
import dev.primacy.cli.command.ProgressTimeout;
import dev.primacy.manager.diagnostics.NodeStatuses;
import dev.primacy.manager.diagnostics.Rejoins;
import dev.primacy.operatorclient.CommandFailure;
import dev.primacy.operatorclient.Exit;
import dev.primacy.operatorclient.ManagerClient;
import dev.primacy.os.Deadline;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/** Prints the progress of a standby's rebuild, until the standby streams again. */
final class RebuildProgressPrinter {

  private static final Duration INTERVAL = Duration.ofMillis(500);
  private static final Duration PRINT_INTERVAL = Duration.ofSeconds(2);

  /**
   * How long to wait without progress. A copy may take a day, but a script must not wait forever
   * for a copy that has failed.
   */
  private static final Duration PROGRESS_TIMEOUT = Duration.ofMinutes(2);

  private final ManagerClient managers;
  private final String cluster;
  private final String node;
  private final CommandContext context;
  private String said = "";
  private boolean isStandbyCluster;
  private Deadline nextLine = Deadline.after(Duration.ZERO);
  private final ProgressTimeout stall = new ProgressTimeout(PROGRESS_TIMEOUT);

  RebuildProgressPrinter(
      ManagerClient managers, String cluster, String node, CommandContext context) {
    this.managers = managers;
    this.cluster = cluster;
    this.node = node;
    this.context = context;
  }

  NodeStatus fetchStatus() {
    ClusterStatus status = managers.fetchStatus(cluster).getClusters(0);
    isStandbyCluster = status.getPhase() == Phase.PHASE_FOLLOWING;
    // The progress of any node counts, because this rebuild may wait for another node's rebuild.
    stall.observe(status);
    List<NodeStatus> nodes = status.getNodesList();
    return NodeStatuses.find(status, node)
        .orElseThrow(() ->
            new CommandFailure(
                Exit.FAILED,
                "no node '%s' in %s; known: %s"
                    .formatted(node, cluster, nodes.stream().map(NodeStatus::getName).toList())));
  }

  /**
   * @param before the node's status before the request. The first answers may still show the old
   *     server
   */
  void follow(NodeStatus before, Duration limit) {
    stall.restart();
    if (new Poller(managers.progress(), "the rebuild of " + node, limit, INTERVAL)
        .pollUntil(() -> checkWhetherStreaming(before))
        .isEmpty()) {
      throw buildTimeoutFailure();
    }
  }

  private Optional<NodeStatus> checkWhetherStreaming(NodeStatus before) {
    try {
      NodeStatus now = fetchStatus();
      // A standby leader that reads only the archive never streams.
      if (!isBeingRebuilt(now)
          && (now.getState() == NODE_STATE_STREAMING
              || (isStandbyCluster && now.getState() == NODE_STATE_CATCHING_UP))
          && (isBeingRebuilt(before) || now.getIncarnation() != before.getIncarnation())) {
        return Optional.of(now);
      }
      if (now.getDetails().getReplayPace().getWaitsForDelay()) {
        stall.restart(); // it streams only after its delay
      }
      printProgress(describeProgress(now));
    } catch (CommandFailure e) {
      printProgress("the progress is unknown: " + e.getMessage());
    }
    if (stall.hasPassed()) {
      throw buildTimeoutFailure();
    }
    return Optional.empty();
  }

  private static boolean isBeingRebuilt(NodeStatus status) {
    return status.getRebuild() != RebuildReason.REBUILD_REASON_UNSPECIFIED;
  }

  private static String describeProgress(NodeStatus now) {
    String state =
        switch (now.getState()) {
          case NODE_STATE_SILENT ->
              "its agent is silent; on its host: systemctl status primacy-agent";
          default ->
              now.getDetails().hasRejoin()
                  ? "it " + Rejoins.describe(now.getDetails().getRejoin())
                  : "waiting for its PostgreSQL";
        };
    return now.getTrouble().isEmpty() ? state : state + "; " + now.getTrouble();
  }

  private void printProgress(String sentence) {
    if (!sentence.equals(said) && nextLine.hasPassed()) {
      context.printMessage(node + ": " + sentence);
      said = sentence;
      nextLine = Deadline.after(PRINT_INTERVAL);
    }
  }

  private CommandFailure buildTimeoutFailure() {
    return new CommandFailure(
        Exit.STILL_RUNNING,
        "%s does not stream yet, and the request stands; to follow it: primacy status %s --watch"
            .formatted(node, cluster));
  }
}
