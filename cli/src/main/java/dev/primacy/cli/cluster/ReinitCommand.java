package dev.primacy.cli.cluster;

import static dev.primacy.api.v1.NodeState.NODE_STATE_CATCHING_UP;
import static dev.primacy.api.v1.NodeState.NODE_STATE_STREAMING;

import dev.primacy.api.v1.NodeStatus;
import dev.primacy.api.v1.ReinitNodeRequest;
import dev.primacy.api.v1.ReinitNodeResponse;
import dev.primacy.cli.command.AwaitedStatus;
import dev.primacy.cli.command.CommandContext;
import dev.primacy.cli.command.ConfirmationPrompt;
import dev.primacy.cli.command.FormattedCommand;
import dev.primacy.cli.command.RemoteOptions;
import dev.primacy.cli.command.Seconds;
import dev.primacy.core.units.Amounts;
import dev.primacy.operatorclient.ManagerClient;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The {@code reinit} command: replaces a standby's data by a copy of the primary's. */
@Command(
    name = "reinit",
    description = {
      "Replaces all data of a standby by a new copy of the primary's.",
      "The old data are deleted when the copy is complete, unless clone.command reuses them with --delta.",
      "A node that only waits for your consent to discard its diverged WAL is rewound, if that is possible.",
      "The primary continues to serve."
    })
public final class ReinitCommand extends FormattedCommand {

  @Mixin private final RemoteOptions.ClusterAndNode target = new RemoteOptions.ClusterAndNode();

  @Option(names = "--yes", description = "Do not ask for confirmation.")
  private boolean yes;

  @Option(
      names = "--wait",
      paramLabel = "TIME",
      converter = Seconds.class,
      description =
          "How long to show the progress; 0 only sends the request. The copy continues anyway. Default: until the standby streams.")
  private int wait = Integer.MAX_VALUE;

  ReinitCommand(CommandContext context) {
    super(context);
  }

  @Override
  public void run(ManagerClient managers) {
    String node = target.node();
    ReinitNodeRequest request =
        ReinitNodeRequest.newBuilder()
            .setCluster(target.resolveCluster(managers))
            .setNode(node)
            .build();
    ManagedClusterCheck.requireManaged(
        new AwaitedStatus(managers, request.getCluster(), Duration.ZERO).fetch());
    RebuildProgressPrinter rebuild =
        new RebuildProgressPrinter(managers, request.getCluster(), node, context);
    describeLoss(rebuild.fetchStatus()).ifPresent(context::printMessage);
    ConfirmationPrompt.ask(
        context,
        yes,
        "Replace all data of %s in %s by a copy?".formatted(node, request.getCluster()));
    NodeStatus before = rebuild.fetchStatus();
    ReinitNodeResponse answer = managers.sendChange(operator -> operator.reinitNode(request));
    boolean mayRewind = before.getKeepsData() && before.hasDivergedWal();
    String begun =
        node
            + (answer.getUnderWay()
                ? ": its data are already being replaced"
                : ": its data will be " + (mayRewind ? "rewound or " : "") + "replaced by a copy");
    if (wait == 0) {
      print(answer, () -> List.of(begun + "; to see the progress: primacy status"));
      return;
    }
    context.printMessage(begun + "; Ctrl-C does not stop that");
    rebuild.follow(before, Duration.ofSeconds(wait));
    print(
        answer,
        () ->
            List.of(
                node
                    + (mayRewind ? " has discarded its diverged WAL" : " has a new copy")
                    + ", and streams again"));
  }

  private static Optional<String> describeLoss(NodeStatus node) {
    if (node.hasDivergedWal()) {
      return Optional.of(
          "%s would lose the commits in %s of WAL after %s; the primary lacks them, and keeps the %s that it has written since"
              .formatted(
                  node.getName(),
                  Amounts.formatBytes(node.getDivergedWal().getBytes()),
                  node.getDivergedWal().getFork().getLsn(),
                  Amounts.formatBytes(node.getDivergedWal().getOtherBytes())));
    }
    return Optional.of(
            node.getName()
                + " would lose any commits that the primary lacks; the primary loses nothing")
        .filter(
            _ -> !Set.of(NODE_STATE_STREAMING, NODE_STATE_CATCHING_UP).contains(node.getState()));
  }
}
