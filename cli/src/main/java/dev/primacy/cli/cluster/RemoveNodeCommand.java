package dev.primacy.cli.cluster;

import dev.primacy.api.v1.RemoveNodeRequest;
import dev.primacy.api.v1.RemoveNodeResponse;
import dev.primacy.cli.command.CommandContext;
import dev.primacy.cli.command.RemoteCommand;
import dev.primacy.operatorclient.ManagerClient;
import java.time.Duration;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The {@code remove-node} command: lets the managers forget a standby. */
@Command(
    name = "remove-node",
    description = {
      "Removes a standby from its cluster. Stop its agent and its PostgreSQL first.",
      "Its data stay on its host. If you start its agent again, the node joins again."
    })
public final class RemoveNodeCommand extends RemoteCommand {

  @Parameters(paramLabel = "NODE", description = "The node's name.")
  private String node = "";

  @Option(
      names = "--cluster",
      paramLabel = "NAME",
      description = "The cluster's name. Needed only if there are several.")
  private @Nullable String cluster;

  RemoveNodeCommand(CommandContext context) {
    super(context);
  }

  @Override
  public void run(ManagerClient managers) {
    String name = managers.cluster(Optional.ofNullable(cluster)).getCluster();
    RemoveNodeRequest request =
        RemoveNodeRequest.newBuilder().setCluster(name).setNode(node).build();
    RemoveNodeResponse answer = managers.change(o -> o.removeNode(request));
    context.out().println(node + " was removed from " + name);
    if (answer.hasAsyncFallbackMillis()) {
      context.say(
          "if no standby streams for %d s, %s now acknowledges commits without one; three nodes prevent that"
              .formatted(Duration.ofMillis(answer.getAsyncFallbackMillis()).toSeconds(), name));
    }
  }
}
