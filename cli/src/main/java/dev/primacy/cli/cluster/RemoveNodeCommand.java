package dev.primacy.cli.cluster;

import dev.primacy.api.v1.RemoveNodeRequest;
import dev.primacy.api.v1.RemoveNodeResponse;
import dev.primacy.cli.command.CommandContext;
import dev.primacy.cli.command.RemoteCommand;
import dev.primacy.cli.command.RemoteOptions;
import dev.primacy.operatorclient.ManagerClient;
import java.time.Duration;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** The {@code remove-node} command: lets the managers forget a standby. */
@Command(
    name = "remove-node",
    description = {
      "Removes a standby from its cluster. Stop its agent and its PostgreSQL first.",
      "Its data stay on its host. If you start its agent again, the node joins again, unless another host has taken its name."
    })
public final class RemoveNodeCommand extends RemoteCommand {

  @Mixin private final RemoteOptions.ClusterAndNode target = new RemoteOptions.ClusterAndNode();

  RemoveNodeCommand(CommandContext context) {
    super(context);
  }

  @Override
  public void run(ManagerClient managers) {
    String name = target.resolveCluster(managers);
    String node = target.node();
    RemoveNodeRequest request =
        RemoveNodeRequest.newBuilder().setCluster(name).setNode(node).build();
    RemoveNodeResponse answer = managers.sendChange(o -> o.removeNode(request));
    context.out().println(node + " was removed from " + name);
    if (answer.hasAsyncFallbackMillis()) {
      context.printMessage(
          "if no standby streams for %d s, %s now acknowledges commits without one; three nodes prevent that"
              .formatted(Duration.ofMillis(answer.getAsyncFallbackMillis()).toSeconds(), name));
    }
  }
}
