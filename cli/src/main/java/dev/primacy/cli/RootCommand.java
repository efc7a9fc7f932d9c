package dev.primacy.cli;

import dev.primacy.cli.adoption.AdoptCommand;
import dev.primacy.cli.adoption.ReleaseCommand;
import dev.primacy.cli.cluster.BackupCommand;
import dev.primacy.cli.cluster.ClusterCommand;
import dev.primacy.cli.cluster.DismissCommand;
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
import dev.primacy.operatorclient.CommandFailure;
import dev.primacy.operatorclient.Exit;
import java.util.List;
import java.util.stream.Stream;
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
      "4:not finished in time, and it may still complete; or routine work goes on",
      "78:a problem on this host: configuration, Java, PostgreSQL, or files of a newer version"
    })
final class RootCommand implements Runnable {

  /** The commands for one task. */
  record Group(String title, List<Entry> entries) {}

  /** A command, and its one line in the list of commands. */
  record Entry(Class<?> type, String summary) {
    String name() {
      return type.getAnnotation(Command.class).name();
    }
  }

  static final List<Group> GROUPS =
      List.of(
          new Group(
              "Try it",
              List.of(
                  new Entry(
                      PlaygroundCommand.class,
                      "Run three managers and a cluster on this computer"))),
          new Group(
              "See what happens",
              List.of(
                  new Entry(
                      StatusCommand.class, "Show clusters, nodes and managers, with any problem"),
                  new Entry(
                      CheckCommand.class,
                      "Check whether commits work now, and whether a failover would"),
                  new Entry(
                      ExplainCommand.class, "Show why the primary changed, or why it does not"),
                  new Entry(
                      HistoryCommand.class,
                      "List changes of primary, rebuilds, and who requested what"),
                  new Entry(PageCommand.class, "Serve the status page on this computer"))),
          new Group(
              "Change the primary",
              List.of(
                  new Entry(
                      SwitchoverCommand.class,
                      "Make a standby the primary, without losing a commit"),
                  new Entry(
                      FailoverCommand.class,
                      "Make a node primary when there is no automatic failover"),
                  new Entry(SiteCommand.class, "Move the writes to another site"))),
          new Group(
              "Maintain a cluster",
              List.of(
                  new Entry(ConfigCommand.class, "Show or change the configuration of a cluster"),
                  new Entry(
                      ReloadCommand.class, "Read the hosts' files again, and reload PostgreSQL"),
                  new Entry(
                      RestartCommand.class, "Restart PostgreSQL on one node, or on each in turn"),
                  new Entry(PauseCommand.class, "Suspend automatic actions on a cluster or a node"),
                  new Entry(ResumeCommand.class, "End a pause"),
                  new Entry(ReinitCommand.class, "Replace the data of a standby by a new copy"),
                  new Entry(RemoveNodeCommand.class, "Remove a standby from its cluster"),
                  new Entry(DismissCommand.class, "Stop reporting a removed pooler or a lost slot"),
                  new Entry(BackupCommand.class, "Test a restore, or get deleted data back"),
                  new Entry(ManagersCommand.class, "Show, add, remove or repair managers"))),
          new Group(
              "Connect applications",
              List.of(
                  new Entry(DsnCommand.class, "Print a connection string that reaches the primary"),
                  new Entry(TopologyCommand.class, "Show where writes and reads go"))),
          new Group(
              "Set up, or leave",
              List.of(
                  new Entry(CertCommand.class, "Make, list or revoke certificates"),
                  new Entry(CheckConfigCommand.class, "Check the configuration file of this host"),
                  new Entry(ClusterCommand.class, "Create or delete a cluster"),
                  new Entry(ImportCommand.class, "Turn Patroni's configuration into Primacy's"),
                  new Entry(AdoptCommand.class, "Take over running servers, without a restart"),
                  new Entry(
                      ReleaseCommand.class,
                      "Stop managing a cluster, and leave PostgreSQL running"))),
          new Group(
              "Run as a service",
              List.of(
                  new Entry(ManagerCommand.class, "Run the manager of this host"),
                  new Entry(AgentCommand.class, "Run the agents of this host"),
                  new Entry(PoolerCommand.class, "Make PgBouncer or HAProxy follow the primary"),
                  new Entry(VirtualIpCommand.class, "Keep an IP address on the primary's host"))),
          new Group(
              "This program",
              List.of(
                  new Entry(CompletionCommand.class, "Print a completion script for bash and zsh"),
                  new Entry(VersionCommand.class, "Print the version"))));

  /** In the order of the help, and then the hidden one. */
  static final List<Class<?>> SUBCOMMANDS =
      Stream.<Class<?>>concat(
              GROUPS.stream().flatMap(group -> group.entries().stream()).map(Entry::type),
              Stream.of(ManualPages.class))
          .toList();

  /**
   * Returns the subcommand that the arguments name, or else all subcommands. Reading the options of
   * all subcommands would delay each start.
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
