package dev.primacy.cli.cluster;

import dev.primacy.api.v1.NodeStatus;
import dev.primacy.api.v1.RebuildReason;
import dev.primacy.api.v1.StatusRequest;
import dev.primacy.cli.command.CommandContext;
import dev.primacy.cli.command.Poller;
import dev.primacy.cli.output.StatusText;
import dev.primacy.core.units.Amounts;
import dev.primacy.operatorclient.CommandFailure;
import dev.primacy.operatorclient.Exit;
import dev.primacy.operatorclient.ManagerClient;
import dev.primacy.os.Deadline;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/** Prints the progress of a standby's rebuild, until the standby streams again. */
final class RebuildFollower {

  private static final Duration PAUSE = Duration.ofMillis(500);
  private static final Duration BETWEEN_LINES = Duration.ofSeconds(2);

  /** A copy may take a day, but a script must not wait for ever for one that has failed. */
  private static final Duration PATIENCE = Duration.ofMinutes(2);

  private final ManagerClient managers;
  private final String cluster;
  private final String node;
  private final CommandContext context;
  private String said = "";
  private Deadline nextLine = Deadline.in(Duration.ZERO);
  private Deadline patience = Deadline.in(PATIENCE);

  RebuildFollower(ManagerClient managers, String cluster, String node, CommandContext context) {
    this.managers = managers;
    this.cluster = cluster;
    this.node = node;
    this.context = context;
  }

  NodeStatus status() {
    StatusRequest request = StatusRequest.newBuilder().setCluster(cluster).build();
    List<NodeStatus> nodes =
        managers.leader(operator -> operator.status(request)).getClustersList().stream()
            .flatMap(each -> each.getNodesList().stream())
            .toList();
    return nodes.stream()
        .filter(each -> each.getName().equals(node))
        .findFirst()
        .orElseThrow(() ->
            new CommandFailure(
                Exit.FAILED,
                "no node '%s' in %s; known: %s"
                    .formatted(node, cluster, nodes.stream().map(NodeStatus::getName).toList())));
  }

  /**
   * @param before the node before the request. The first answers may still show that server
   */
  void follow(NodeStatus before, Duration limit) {
    patience = Deadline.in(PATIENCE);
    if (new Poller(limit, PAUSE).until(() -> look(before)).isEmpty()) {
      throw unfinished();
    }
  }

  private Optional<NodeStatus> look(NodeStatus before) {
    try {
      NodeStatus now = status();
      if (!isBeingRebuilt(now)
          && now.getState().equals("streaming")
          && (isBeingRebuilt(before) || now.getIncarnation() != before.getIncarnation())) {
        return Optional.of(now);
      }
      if (!now.getState().equals("silent")
          && (now.getTrouble().isEmpty() || now.getDetails().hasCopying())) {
        patience = Deadline.in(PATIENCE);
      }
      say(sentence(now));
    } catch (CommandFailure e) {
      say("the progress is unknown: " + e.getMessage());
    }
    if (patience.hasPassed()) {
      throw unfinished();
    }
    return Optional.empty();
  }

  private static boolean isBeingRebuilt(NodeStatus status) {
    return status.getRebuild() != RebuildReason.REBUILD_REASON_UNSPECIFIED;
  }

  private static String sentence(NodeStatus now) {
    String state =
        switch (now.getState()) {
          case "silent" -> "its agent is silent; on its host: systemctl status primacy-agent";
          case "catching_up" ->
              "catching up, %s behind".formatted(Amounts.bytes(now.getLagBytes()));
          default ->
              isBeingRebuilt(now)
                  ? "being rebuilt" + StatusText.copied(now)
                  : "waiting for its PostgreSQL";
        };
    return now.getTrouble().isEmpty() ? state : state + "; " + now.getTrouble();
  }

  private void say(String sentence) {
    if (!sentence.equals(said) && nextLine.hasPassed()) {
      context.say(node + ": " + sentence);
      said = sentence;
      nextLine = Deadline.in(BETWEEN_LINES);
    }
  }

  private CommandFailure unfinished() {
    return new CommandFailure(
        Exit.STILL_RUNNING,
        "%s does not stream yet, and the request stands; to follow it: primacy status %s --watch"
            .formatted(node, cluster));
  }
}
