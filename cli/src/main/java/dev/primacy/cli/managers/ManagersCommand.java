package dev.primacy.cli.managers;

import dev.primacy.api.v1.StatusResponse;
import dev.primacy.cli.command.CommandContext;
import dev.primacy.cli.command.FormattedCommand;
import dev.primacy.cli.output.ManagersText;
import dev.primacy.operatorclient.ManagerClient;
import picocli.CommandLine.Command;

/** The {@code managers} command: shows the managers, and changes or repairs their group. */
@Command(
    name = "managers",
    synopsisSubcommandLabel = "[COMMAND]",
    description = {
      "Shows all managers, and how to repair those that do not take part in the group.",
      "The databases run without managers, but a failover needs a majority of them."
    },
    subcommands = {
      ManagerChangeCommands.Add.class,
      ManagerChangeCommands.Remove.class,
      ManagerChangeCommands.Replace.class,
      RecoverManagersCommand.class,
      FinishUpgradeCommand.class
    })
public final class ManagersCommand extends FormattedCommand {

  ManagersCommand(CommandContext context) {
    super(context);
  }

  @Override
  public void run(ManagerClient managers) {
    StatusResponse status = managers.fetchStatus("");
    print(status, () -> ManagersText.format(status, remote.terminalCapabilities()));
  }
}
