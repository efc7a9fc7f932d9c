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
import dev.primacy.cli.terminal.Amounts;
import dev.primacy.core.id.Names;
import dev.primacy.operatorclient.CommandFailure;
import dev.primacy.operatorclient.Exit;
import dev.primacy.operatorclient.ManagerClient;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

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
        "The first agent with an empty data directory creates the database; the others clone it."
      })
  static final class Create extends FormattedCommand {

    @Parameters(
        paramLabel = "NAME",
        description = "The cluster's name, of the form " + Names.GRAMMAR + ".")
    private String name = "";

    @Option(
        names = "--async",
        description = "Commits wait for no standby, so a failover may lose some of them.")
    private boolean async;

    @Option(
        names = "--max-data-loss",
        paramLabel = "BYTES",
        defaultValue = "0",
        description = {
          "With --async: how many bytes of the primary's WAL an automatic failover may lose.",
          "If it would lose more, the cluster waits for an operator. Default: ${DEFAULT-VALUE}."
        })
    private long maxDataLoss;

    @Option(
        names = "--on-managers-lost",
        paramLabel = "keep|stop",
        defaultValue = "keep",
        description = {
          "With --async: what the primary does after 5 s without an answer from any manager.",
          "keep: it continues. If its host is silent, there is no automatic failover.",
          "stop: it stops. If its host is silent, a standby takes over automatically.",
          "Default: ${DEFAULT-VALUE}."
        })
    private OnManagersLost onManagersLost = OnManagersLost.keep;

    @Option(
        names = "--lease-without-watchdog",
        paramLabel = "accepted",
        description = {
          "Required with --on-managers-lost stop. Write 'accepted' to accept this risk: if the"
              + " agent dies or freezes, no watchdog stops the primary."
        })
    private String leaseWithoutWatchdog = "";

    @Option(
        names = "--isolation-limit",
        paramLabel = "SECONDS",
        description = {
          "How long a primary still serves reads while it reaches neither a manager nor enough"
              + " standbys to acknowledge a commit. Then it stops, because it may have been"
              + " replaced.",
          "At least 5; 0: it never stops. Default: 30."
        })
    private @Nullable Integer isolationLimit;

    @Option(
        names = "--max-failovers",
        paramLabel = "N",
        description = {
          "How many automatic failovers in a row happen at once. After that, a failed primary"
              + " gets up to a minute to come back.",
          "A primary that lasts for 10 minutes resets the count. Default: 5."
        })
    private @Nullable Integer maxFailovers;

    /** What a primary without synchronous standbys does when no manager answers. */
    enum OnManagersLost {
      keep,
      stop
    }

    Create(CommandContext context) {
      super(context);
    }

    @Override
    public void checkArguments() {
      if (!Names.isName(name)) {
        throw new CommandFailure(
            Exit.USAGE,
            "'%s' is not a valid cluster name; write one of the form %s"
                .formatted(name, Names.GRAMMAR));
      }
      if (maxDataLoss < 0 || (maxDataLoss > 0 && !async)) {
        throw new CommandFailure(
            Exit.USAGE,
            "--max-data-loss must be 0 or more bytes, and needs --async: otherwise nothing is"
                + " lost");
      }
      if (maxFailovers != null && maxFailovers < 1) {
        throw new CommandFailure(Exit.USAGE, "--max-failovers must be 1 or more");
      }
      boolean stops = onManagersLost == OnManagersLost.stop;
      if (stops != leaseWithoutWatchdog.equals("accepted") || (stops && !async)) {
        throw new CommandFailure(
            Exit.USAGE,
            "--on-managers-lost stop and --lease-without-watchdog accepted must be used together,"
                + " and only with --async");
      }
      if (stops && maxDataLoss == 0) {
        throw new CommandFailure(
            Exit.USAGE,
            "--on-managers-lost stop needs --max-data-loss BYTES above 0: the primary may have"
                + " written WAL that no manager has seen, so with 0 no standby could ever take"
                + " over");
      }
      long shortest = dev.primacy.core.cluster.Policy.SHORTEST_ISOLATION_LIMIT.toSeconds();
      if (isolationLimit != null && isolationLimit != 0 && isolationLimit < shortest) {
        throw new CommandFailure(
            Exit.USAGE,
            "--isolation-limit must be at least %d seconds, or 0 for no limit".formatted(shortest));
      }
    }

    @Override
    public void run(ManagerClient managers) {
      CreateClusterRequest.Builder request =
          CreateClusterRequest.newBuilder()
              .setCluster(name)
              .setAsync(async)
              .setMaxDataLossBytes(maxDataLoss)
              .setLeaseWithoutWatchdog(onManagersLost == OnManagersLost.stop)
              .setMaxFailovers(maxFailovers == null ? 0 : maxFailovers);
      if (isolationLimit != null) {
        request.setIsolationLimitMillis(Duration.ofSeconds(isolationLimit).toMillis());
      }
      CreateClusterResponse created = managers.change(o -> o.createCluster(request.build()));
      print(created, () -> List.of(sentence(created)));
    }

    private static String sentence(CreateClusterResponse created) {
      Policy policy = created.getPolicy();
      String rule =
          policy.getRequired() == 0
              ? "commits wait for no standby, and an automatic failover may lose up to %d bytes"
                      .formatted(policy.getLossBoundBytes())
                  + lease(policy)
              : "each commit waits for %d synchronous standby".formatted(policy.getRequired())
                  + degrade(policy);
      return "cluster %s is created: %s. Now start its agents: primacy agent"
          .formatted(created.getCluster(), rule);
    }

    private static String lease(Policy policy) {
      var length = policy.getLease().getLength();
      return !policy.hasLease()
          ? "; while the primary's agent is silent, there is no automatic failover"
          : "; without an answer from any manager, the primary stops after %s (no watchdog)"
              .formatted(
                  Amounts.millis(
                      Duration.ofSeconds(length.getSeconds(), length.getNanos()).toMillis()));
    }

    private static String degrade(Policy policy) {
      AsyncFallbackMode mode = policy.getAsyncFallback().getMode();
      return mode == AsyncFallbackMode.ASYNC_FALLBACK_MODE_BY_SIZE
          ? "; in a cluster with only one standby, commits continue without it after 10 s"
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
          "Delete cluster %s? Its data stay, but Primacy cannot manage them again."
              .formatted(name));
      DeleteClusterRequest request = DeleteClusterRequest.newBuilder().setCluster(name).build();
      DeleteClusterResponse deleted = managers.change(o -> o.deleteCluster(request));
      print(deleted, () -> List.of(sentence(deleted)));
    }

    private String sentence(DeleteClusterResponse deleted) {
      return deleted.getNodesCount() == 0
          ? "cluster %s is deleted; it had no nodes".formatted(name)
          : "cluster %s is deleted. The data on %s are untouched; PostgreSQL may still run there, without failover"
              .formatted(name, String.join(", ", deleted.getNodesList()));
    }
  }
}
