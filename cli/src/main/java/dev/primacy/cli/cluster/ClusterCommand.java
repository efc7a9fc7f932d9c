package dev.primacy.cli.cluster;

import dev.primacy.api.v1.AsyncFallbackMode;
import dev.primacy.api.v1.CreateClusterRequest;
import dev.primacy.api.v1.CreateClusterResponse;
import dev.primacy.api.v1.DeleteClusterRequest;
import dev.primacy.api.v1.DeleteClusterResponse;
import dev.primacy.api.v1.Policy;
import dev.primacy.cli.command.CommandContext;
import dev.primacy.cli.command.ConfirmationPrompt;
import dev.primacy.cli.command.FormattedCommand;
import dev.primacy.cli.document.DocumentReader;
import dev.primacy.core.document.Setting;
import dev.primacy.core.id.Names;
import dev.primacy.core.units.Amounts;
import dev.primacy.operatorclient.CommandFailure;
import dev.primacy.operatorclient.Exit;
import dev.primacy.operatorclient.ManagerClient;
import dev.primacy.wire.ConfigurationMapper;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Unmatched;

/** The commands that create and delete a cluster. */
@Command(
    name = "cluster",
    mixinStandardHelpOptions = true,
    synopsisSubcommandLabel = "COMMAND",
    description = "Creates and deletes clusters.",
    subcommands = {ClusterCommand.Create.class, ClusterCommand.Delete.class})
public final class ClusterCommand implements Runnable {

  @Override
  public void run() {
    throw new CommandFailure(
        Exit.USAGE, "a command is missing; to create a cluster: primacy cluster create NAME");
  }

  /** Registers a new cluster with the managers, so that its agents can join. */
  @Command(
      name = "create",
      description = {
        "Registers a new cluster with the managers, so that its agents can join.",
        "The first agent with an empty data directory creates the database; the others clone it.",
        "With source.hosts or source.archive, it is a standby cluster of another site."
      })
  static final class Create extends FormattedCommand {

    private static final Map<String, String> KEY_FOR_OPTION =
        Map.of(
            "--async",
            "synchronous.standbys=0",
            "--max-data-loss",
            "failover.max_data_loss=SIZE",
            "--isolation-limit",
            "failover.isolation_limit=TIME",
            "--max-failovers",
            "failover.max_in_a_row=N");

    @Parameters(
        index = "0",
        paramLabel = "NAME",
        description = "The cluster's name, of the form " + Names.GRAMMAR + ".")
    private String name = "";

    @Parameters(
        index = "1..*",
        paramLabel = "KEY=VALUE",
        description =
            "Keys of the configuration, such as failover.delay=10s. They override the file.")
    private List<String> assignments = new ArrayList<>();

    @Option(
        names = {"-f", "--file"},
        paramLabel = "FILE",
        description = "The configuration as YAML, as for config apply; - for standard input.")
    private @Nullable String file;

    @Option(
        names = "--adopt",
        description =
            "The database exists already. The agents only observe it, until: primacy adopt")
    private boolean adopt;

    // Collects unknown options, so that the error can name the configuration key to use instead.
    @Unmatched private List<String> unknownOptions = new ArrayList<>();

    Create(CommandContext context) {
      super(context);
    }

    @Override
    public void checkArguments() {
      if (!unknownOptions.isEmpty()) {
        String option = unknownOptions.getFirst().replaceFirst("=.*", "");
        throw new CommandFailure(
            Exit.USAGE,
            "there is no option %s; write: primacy cluster create NAME %s"
                .formatted(
                    option, KEY_FOR_OPTION.getOrDefault(option, "[--file FILE] [KEY=VALUE...]")));
      }
      if (!Names.isName(name)) {
        throw new CommandFailure(
            Exit.USAGE,
            "'%s' is not a valid cluster name; write one of the form %s"
                .formatted(name, Names.GRAMMAR));
      }
    }

    private List<Setting> readSettings() {
      List<Setting> given = DocumentReader.parseArguments(assignments);
      List<Setting> all =
          new ArrayList<>(file == null ? List.of() : DocumentReader.readFile(file).settings());
      given.forEach(setting -> all.removeIf(other -> other.key().equals(setting.key())));
      all.addAll(given);
      return all;
    }

    @Override
    public void run(ManagerClient managers) {
      CreateClusterRequest.Builder request =
          CreateClusterRequest.newBuilder()
              .setCluster(name)
              .setAdopt(adopt)
              .addAllSettings(DocumentReader.toRequestSettings(readSettings()));
      CreateClusterResponse created = managers.sendChange(o -> o.createCluster(request.build()));
      print(created, () -> List.of(describeResult(created)));
    }

    private String describeResult(CreateClusterResponse created) {
      if (adopt) {
        return "cluster %1$s is created; its agents will only observe, and change nothing. Start them (systemctl enable --now primacy-agent), then type: primacy adopt %1$s --dry-run"
            .formatted(name);
      }
      if (created.getStandbyCluster()) {
        return "cluster %s is created as a standby cluster: it copies and follows its source, and takes no writes. Now start its agents: systemctl enable --now primacy-agent"
            .formatted(name);
      }
      Policy policy = created.getPolicy();
      String rule =
          policy.getSynchronousStandbys() == 0
              ? "commits wait for no standby, and an automatic failover may lose "
                  + ConfigurationMapper.readLossInForce(policy).describe()
                  + describeLease(policy)
              : "each commit waits for %d synchronous standby%s"
                      .formatted(
                          policy.getSynchronousStandbys(),
                          policy.getSynchronousStandbys() == 1 ? "" : "s")
                  + describeAsyncFallback(policy);
      return "cluster %s is created: %s. Now start its agents: systemctl enable --now primacy-agent"
          .formatted(created.getCluster(), rule);
    }

    private static String describeLease(Policy policy) {
      var length = policy.getLease().getLength();
      return !policy.hasLease()
          ? "; while the primary's agent is silent, an automatic failover needs a fence command"
          : "; if neither the managers nor all other nodes confirm that it is still the primary, the primary stops after %s"
              .formatted(
                  Amounts.formatMillis(
                      Duration.ofSeconds(length.getSeconds(), length.getNanos()).toMillis()));
    }

    private static String describeAsyncFallback(Policy policy) {
      AsyncFallbackMode mode = policy.getSynchronousFallback().getMode();
      return mode == AsyncFallbackMode.ASYNC_FALLBACK_MODE_BY_SIZE && !policy.getOtherZone()
          ? ". With only two nodes, commits go on without a standby that is missing for 10 s, or for a longer failover.delay"
          : "";
    }
  }

  /** Lets the managers forget a cluster. */
  @Command(
      name = "delete",
      description = {
        "Lets the managers forget a cluster for good. Stop its agents first.",
        "No PostgreSQL server is stopped, and all data stay on their hosts."
      })
  static final class Delete extends FormattedCommand {

    @Parameters(paramLabel = "NAME", description = "The cluster's name.")
    private String name = "";

    @Option(names = "--yes", description = "Do not ask for confirmation.")
    private boolean yes;

    Delete(CommandContext context) {
      super(context);
    }

    @Override
    public void run(ManagerClient managers) {
      ConfirmationPrompt.ask(
          context,
          yes,
          "Delete cluster %s? Its data stay. If PostgreSQL is to run on without Primacy, run primacy release first."
              .formatted(name));
      DeleteClusterRequest request = DeleteClusterRequest.newBuilder().setCluster(name).build();
      DeleteClusterResponse deleted = managers.sendChange(o -> o.deleteCluster(request));
      print(deleted, () -> List.of(describeResult(deleted)));
    }

    private String describeResult(DeleteClusterResponse deleted) {
      return deleted.getNodesCount() == 0
          ? "cluster %s is deleted; it had no nodes".formatted(name)
          : "cluster %s is deleted. The data on %s are untouched; PostgreSQL may still run there, without failover"
              .formatted(name, String.join(", ", deleted.getNodesList()));
    }
  }
}
