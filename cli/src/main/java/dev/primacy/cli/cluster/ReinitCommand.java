package dev.primacy.cli.cluster;

import dev.primacy.api.v1.ReinitNodeRequest;
import dev.primacy.api.v1.ReinitNodeResponse;
import dev.primacy.cli.command.CommandContext;
import dev.primacy.cli.command.ConfirmationPrompt;
import dev.primacy.cli.command.FormattedCommand;
import dev.primacy.operatorclient.ManagerClient;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The {@code reinit} command: replaces a standby's data by a copy of the primary's. */
@Command(
    name = "reinit",
    description = {
      "Replaces all data of a standby by a new copy of the primary's.",
      "The old data are deleted when the copy is complete. The primary continues to serve."
    })
public final class ReinitCommand extends FormattedCommand {

  @Parameters(index = "0", paramLabel = "NODE", description = "The standby.")
  private String node = "";

  @Parameters(
      index = "1",
      arity = "0..1",
      paramLabel = "CLUSTER",
      description = "The cluster's name. Needed only if there are several.")
  private @Nullable String cluster;

  @Option(names = "--yes", description = "Do not ask for confirmation.")
  private boolean yes;

  ReinitCommand(CommandContext context) {
    super(context);
  }

  @Override
  public void run(ManagerClient managers) {
    ReinitNodeRequest request =
        ReinitNodeRequest.newBuilder()
            .setCluster(managers.cluster(Optional.ofNullable(cluster)).getCluster())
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
        .formatted(node);
  }
}
