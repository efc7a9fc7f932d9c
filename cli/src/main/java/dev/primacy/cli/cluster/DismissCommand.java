package dev.primacy.cli.cluster;

import dev.primacy.api.v1.DismissRequest;
import dev.primacy.cli.command.CommandContext;
import dev.primacy.cli.command.RemoteCommand;
import dev.primacy.cli.command.RemoteOptions.ClusterParameter;
import dev.primacy.operatorclient.CommandFailure;
import dev.primacy.operatorclient.Exit;
import dev.primacy.operatorclient.ManagerClient;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The {@code dismiss} command: ends a problem that only an operator can declare solved. */
@Command(
    name = "dismiss",
    description = {
      "Stops reporting a pooler that you have removed, or a logical slot that was lost.",
      "It changes no server and no pooler. `primacy check` shows the name."
    })
public final class DismissCommand extends RemoteCommand {

  @Mixin private final ClusterParameter cluster = new ClusterParameter();

  @Option(
      names = "--pooler",
      paramLabel = "NAME",
      description = "No application uses this pooler any more.")
  private String pooler = "";

  @Option(
      names = "--slot",
      paramLabel = "NAME",
      description = "The consumer of this slot has copied its data again, or is not needed.")
  private String slot = "";

  DismissCommand(CommandContext context) {
    super(context);
  }

  @Override
  public void checkArguments() {
    if (pooler.isEmpty() == slot.isEmpty()) {
      throw new CommandFailure(Exit.USAGE, "give either --pooler or --slot");
    }
  }

  @Override
  public void run(ManagerClient managers) {
    DismissRequest.Builder request =
        slot.isEmpty()
            ? DismissRequest.newBuilder().setPooler(pooler)
            : DismissRequest.newBuilder().setSlot(slot);
    request.setCluster(cluster.resolveName(managers));
    var _ = managers.sendChange(o -> o.dismiss(request.build()));
    context.out().println("primacy check no longer reports " + (slot.isEmpty() ? pooler : slot));
  }
}
