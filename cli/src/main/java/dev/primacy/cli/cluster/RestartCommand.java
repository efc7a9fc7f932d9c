package dev.primacy.cli.cluster;

import dev.primacy.api.v1.ClusterStatus;
import dev.primacy.api.v1.NodeStatus;
import dev.primacy.api.v1.Role;
import dev.primacy.api.v1.StatusRequest;
import dev.primacy.cli.command.CommandContext;
import dev.primacy.cli.command.ConfirmationPrompt;
import dev.primacy.cli.command.RemoteCommand;
import dev.primacy.cli.command.RemoteOptions.ClusterParameter;
import dev.primacy.operatorclient.CommandFailure;
import dev.primacy.operatorclient.Exit;
import dev.primacy.operatorclient.ManagerClient;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The {@code restart} command: restarts PostgreSQL on one node, or on all nodes in turn. */
@Command(
    name = "restart",
    description = {
      "Restarts PostgreSQL, so that it uses changed settings.",
      "Standbys come first, one at a time. The primary is restarted by a switchover."
    })
public final class RestartCommand extends RemoteCommand {

  @Mixin private final ClusterParameter cluster = new ClusterParameter();

  @Option(names = "--node", paramLabel = "NODE", description = "Restart only this node.")
  private String node = "";

  @Option(names = "--rolling", description = "Restart all nodes, one after the other.")
  private boolean rolling;

  @Option(names = "--yes", description = "Do not ask for confirmation.")
  private boolean yes;

  @Option(
      names = "--wait",
      paramLabel = "SECONDS",
      defaultValue = "120",
      description = "How long to wait for each node. Default: ${DEFAULT-VALUE}.")
  private int wait;

  RestartCommand(CommandContext context) {
    super(context);
  }

  @Override
  public void checkArguments() {
    if (rolling != node.isEmpty()) {
      throw new CommandFailure(
          Exit.USAGE, "nothing was done: give either --node NODE or --rolling, for all nodes");
    }
  }

  @Override
  public void run(ManagerClient managers) {
    String name = cluster.nameFrom(managers);
    StatusRequest request = StatusRequest.newBuilder().setCluster(name).build();
    ClusterStatus status = managers.leader(o -> o.status(request)).getClusters(0);
    List<NodeStatus> nodes = inOrder(status);
    boolean moves = nodes.getLast().getRole() == Role.ROLE_PRIMARY;
    ConfirmationPrompt.ask(
        context,
        yes,
        "Restart PostgreSQL on %s%s?"
            .formatted(
                String.join(", then ", nodes.stream().map(NodeStatus::getName).toList()),
                moves ? ", and move the primary to another node" : ""));
    NodeRestart restart = new NodeRestart(managers, name, wait);
    for (NodeStatus next : nodes) {
      context.say("restarting PostgreSQL on " + next.getName());
      restart.of(next.getName());
      context.out().println(next.getName() + ": restarted");
    }
  }

  /** Returns the nodes to restart, the primary last. */
  private List<NodeStatus> inOrder(ClusterStatus status) {
    List<NodeStatus> nodes = new ArrayList<>();
    for (Role role : List.of(Role.ROLE_STANDBY, Role.ROLE_UNKNOWN, Role.ROLE_PRIMARY)) {
      status.getNodesList().stream()
          .filter(n -> n.getRole() == role && (rolling || n.getName().equals(node)))
          .forEach(nodes::add);
    }
    if (nodes.isEmpty()) {
      throw new CommandFailure(
          Exit.FAILED,
          "no node '%s' in %s; known: %s"
              .formatted(
                  node,
                  status.getName(),
                  String.join(
                      " ", status.getNodesList().stream().map(NodeStatus::getName).toList())));
    }
    return nodes;
  }
}
