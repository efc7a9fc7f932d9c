package dev.primacy.cli.managers;

import dev.primacy.api.v1.FinishUpgradeRequest;
import dev.primacy.api.v1.FinishUpgradeResponse;
import dev.primacy.cli.command.CommandContext;
import dev.primacy.cli.command.ConfirmationPrompt;
import dev.primacy.cli.command.RemoteCommand;
import dev.primacy.operatorclient.ManagerClient;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** The {@code managers finish-upgrade} command. */
@Command(
    name = "finish-upgrade",
    description = {
      "Enables the new features of Primacy after all hosts were upgraded.",
      "Until then, you can go back to the last version. Afterwards you cannot."
    })
final class FinishUpgradeCommand extends RemoteCommand {

  @Option(names = "--dry-run", description = "Only check the versions, and change nothing.")
  private boolean dryRun;

  @Option(names = "--yes", description = "Do not ask for confirmation.")
  private boolean yes;

  FinishUpgradeCommand(CommandContext context) {
    super(context);
  }

  @Override
  public void run(ManagerClient managers) {
    FinishUpgradeRequest check = FinishUpgradeRequest.newBuilder().setDryRun(true).build();
    FinishUpgradeResponse plan = managers.sendRecoveryDryRun(r -> r.finishUpgrade(check));
    if (plan.getFromLevel() == plan.getToLevel()) {
      context.out().println("nothing to do: all features of this version are enabled");
      return;
    }
    context
        .out()
        .printf(
            "all managers and agents are upgraded, so the feature level can rise from %d to %d%n",
            plan.getFromLevel(), plan.getToLevel());
    if (!dryRun) {
      ConfirmationPrompt.ask(
          context, yes, "You cannot go back to the last version afterwards. Go on?");
      var _ =
          managers.sendRecovery(r -> r.finishUpgrade(FinishUpgradeRequest.getDefaultInstance()));
      context.out().println("the upgrade is finished, and the new features are enabled");
    }
  }
}
