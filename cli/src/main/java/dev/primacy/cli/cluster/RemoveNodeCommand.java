package dev.primacy.cli.cluster;

import dev.primacy.api.Refusal;
import dev.primacy.api.v1.OperatorServiceGrpc.OperatorServiceBlockingStub;
import dev.primacy.api.v1.RemoveNodeRequest;
import dev.primacy.api.v1.RemoveNodeResponse;
import dev.primacy.cli.command.CommandContext;
import dev.primacy.cli.command.ConfirmationPrompt;
import dev.primacy.cli.command.RemoteCommand;
import dev.primacy.cli.command.RemoteOptions;
import dev.primacy.operatorclient.ManagerClient;
import io.grpc.StatusRuntimeException;
import java.time.Duration;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The {@code remove-node} command: lets the managers forget a standby. */
@Command(
    name = "remove-node",
    description = {
      "Removes a standby from its cluster. Stop its agent and its PostgreSQL first. It asks before it weakens durability.",
      "Its data stay on its host. If you start its agent again, the node joins again, unless another host has taken its name."
    })
public final class RemoveNodeCommand extends RemoteCommand {

  @Mixin private final RemoteOptions.ClusterAndNode target = new RemoteOptions.ClusterAndNode();

  @Option(
      names = "--yes",
      description =
          "Do not ask for confirmation. Without a terminal, a removal that weakens durability needs this.")
  private boolean yes;

  RemoveNodeCommand(CommandContext context) {
    super(context);
  }

  @Override
  public void run(ManagerClient managers) {
    String name = target.resolveCluster(managers);
    String node = target.node();
    RemoveNodeRequest request =
        RemoveNodeRequest.newBuilder().setCluster(name).setNode(node).setConfirmed(yes).build();
    RemoveNodeResponse answer =
        managers
            .sendChange(o -> removeOrWarn(o, request))
            .orElseGet(() -> {
              ConfirmationPrompt.ask(context, false, "Remove %s from %s?".formatted(node, name));
              return managers.sendChange(
                  o -> o.removeNode(request.toBuilder().setConfirmed(true).build()));
            });
    context.out().println(node + " was removed from " + name);
    if (answer.hasAsyncFallbackMillis()) {
      context.printMessage(
          "if no standby streams for %d s, %s now acknowledges commits without one; three nodes prevent that"
              .formatted(Duration.ofMillis(answer.getAsyncFallbackMillis()).toSeconds(), name));
    }
  }

  /**
   * Returns empty if the managers want a confirmation. There is no dry run before this request,
   * because an older manager would carry it out.
   */
  private Optional<RemoveNodeResponse> removeOrWarn(
      OperatorServiceBlockingStub operator, RemoveNodeRequest request) {
    try {
      return Optional.of(operator.removeNode(request));
    } catch (StatusRuntimeException e) {
      Refusal refusal =
          Refusal.fromFailure(e)
              .filter(found -> found.reason() == Refusal.Reason.NEEDS_CONFIRMATION)
              .orElseThrow(() -> e);
      context.printMessage("warning: " + refusal.message());
      return Optional.empty();
    }
  }
}
