package dev.primacy.cli;

import dev.primacy.cli.adoption.AdoptCommand;
import dev.primacy.cli.adoption.ReleaseCommand;
import dev.primacy.cli.cluster.BackupCommand;
import dev.primacy.cli.cluster.ClusterCommand;
import dev.primacy.cli.cluster.FailoverCommand;
import dev.primacy.cli.cluster.PauseCommand;
import dev.primacy.cli.cluster.ReinitCommand;
import dev.primacy.cli.cluster.ReloadCommand;
import dev.primacy.cli.cluster.RemoveNodeCommand;
import dev.primacy.cli.cluster.RestartCommand;
import dev.primacy.cli.cluster.ResumeCommand;
import dev.primacy.cli.cluster.SiteCommand;
import dev.primacy.cli.cluster.SwitchoverCommand;
import dev.primacy.cli.daemon.AgentCommand;
import dev.primacy.cli.daemon.CertCommand;
import dev.primacy.cli.daemon.CheckConfigCommand;
import dev.primacy.cli.daemon.ManagerCommand;
import dev.primacy.cli.daemon.PoolerCommand;
import dev.primacy.cli.daemon.VirtualIpCommand;
import dev.primacy.cli.document.ConfigCommand;
import dev.primacy.cli.inspect.CheckCommand;
import dev.primacy.cli.inspect.DsnCommand;
import dev.primacy.cli.inspect.ExplainCommand;
import dev.primacy.cli.inspect.HistoryCommand;
import dev.primacy.cli.inspect.PageCommand;
import dev.primacy.cli.inspect.StatusCommand;
import dev.primacy.cli.inspect.TopologyCommand;
import dev.primacy.cli.managers.ManagersCommand;
import dev.primacy.cli.patroni.ImportCommand;
import dev.primacy.cli.playground.PlaygroundCommand;
import dev.primacy.cli.playground.RehearseCommand;
import dev.primacy.operatorclient.CommandFailure;
import dev.primacy.operatorclient.Exit;
import java.util.List;
import picocli.CommandLine.Command;

/** The command {@code primacy} itself. Without a subcommand, it only refers to the help. */
@Command(
    name = "primacy",
    mixinStandardHelpOptions = true,
    versionProvider = VersionCommand.class,
    synopsisSubcommandLabel = "COMMAND",
    description =
        "Failover manager for PostgreSQL. It makes sure that a cluster has exactly one primary.",
    exitCodeListHeading = "%nExit codes:%n",
    exitCodeList = {
      "0:success",
      "1:refused or failed; the message says why",
      "2:wrong arguments",
      "3:no manager answers",
      "4:not finished in time; it may still complete",
      "78:a problem on this host: configuration, Java, PostgreSQL, or files of a newer version"
    })
final class RootCommand implements Runnable {

  /** In the order of the help. */
  static final List<Class<?>> SUBCOMMANDS =
      List.of(
          PlaygroundCommand.class,
          ManagerCommand.class,
          AgentCommand.class,
          PoolerCommand.class,
          VirtualIpCommand.class,
          RehearseCommand.class,
          ClusterCommand.class,
          AdoptCommand.class,
          ReleaseCommand.class,
          ConfigCommand.class,
          ImportCommand.class,
          StatusCommand.class,
          CheckCommand.class,
          CheckConfigCommand.class,
          ManagersCommand.class,
          TopologyCommand.class,
          SwitchoverCommand.class,
          FailoverCommand.class,
          SiteCommand.class,
          ReloadCommand.class,
          RestartCommand.class,
          PauseCommand.class,
          ResumeCommand.class,
          ReinitCommand.class,
          RemoveNodeCommand.class,
          BackupCommand.class,
          ExplainCommand.class,
          HistoryCommand.class,
          PageCommand.class,
          DsnCommand.class,
          CertCommand.class,
          CompletionCommand.class,
          ManualPages.class,
          VersionCommand.class);

  /**
   * Returns the subcommand that the arguments name, or else all. Reading the options of all would
   * delay each start.
   */
  static List<Class<?>> selectSubcommands(List<String> arguments) {
    String first = arguments.isEmpty() ? "" : arguments.getFirst();
    return SUBCOMMANDS.stream()
        .filter(type -> type.getAnnotation(Command.class).name().equals(first))
        .findFirst()
        .map(List::<Class<?>>of)
        .orElse(SUBCOMMANDS);
  }

  @Override
  public void run() {
    throw new CommandFailure(
        Exit.USAGE,
        "a command is missing; to list all: primacy --help; to try Primacy out: primacy"
            + " playground");
  }
}
