package dev.primacy.cli.cluster;

import dev.primacy.api.v1.ReinitNodeRequest;
import dev.primacy.api.v1.ReinitNodeResponse;
import dev.primacy.cli.command.CommandContext;
import dev.primacy.cli.command.ConfirmationPrompt;
import dev.primacy.cli.command.FormattedCommand;
import dev.primacy.cli.command.RemoteOptions;
import dev.primacy.operatorclient.ManagerClient;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The {@code reinit} command: replaces a standby's data by a copy of the primary's. */
@Command(
    name = "reinit",
    description = {
      "Replaces all data of a standby by a new copy of the primary's.",
      "The old data are deleted when the copy is complete. The primary continues to serve."
    })
public final class ReinitCommand extends FormattedCommand {

  @Mixin private final RemoteOptions.ClusterAndNode target = new RemoteOptions.ClusterAndNode();

  @Option(names = "--yes", description = "Do not ask for confirmation.")
  private boolean yes;

  ReinitCommand(CommandContext context) {
    super(context);
  }

  @Override
  public void run(ManagerClient managers) {
    String node = target.node();
    ReinitNodeRequest request =
        ReinitNodeRequest.newBuilder()
            .setCluster(target.clusterFrom(managers))
            .setNode(node)
            .build();
    ConfirmationPrompt.ask(context, yes, "Replace all data of %s by a copy?".formatted(node));
    ReinitNodeResponse answer = managers.change(operator -> operator.reinitNode(request));
    print(answer, () -> List.of(sentence(answer)));
  }

  private String sentence(ReinitNodeResponse answer) {
    return (answer.getUnderWay()
            ? "%s: its data are already being replaced; to see the progress: primacy status"
            : "%s: its data will be replaced by a copy; to see the progress: primacy status")
        .formatted(target.node());
  }
}
