package dev.primacy.cli.inspect;

import dev.primacy.api.v1.ClusterStatus;
import dev.primacy.api.v1.NodeStatus;
import dev.primacy.api.v1.ServerFindingKind;
import dev.primacy.api.v1.StatusRequest;
import dev.primacy.api.v1.StatusResponse;
import dev.primacy.cli.command.CommandContext;
import dev.primacy.cli.command.Poller;
import dev.primacy.cli.command.RemoteOptions;
import dev.primacy.cli.command.Seconds;
import dev.primacy.cli.output.CheckText;
import dev.primacy.operatorclient.CommandFailure;
import dev.primacy.operatorclient.Exit;
import dev.primacy.operatorclient.ManagerClient;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * The {@code check} command: tells whether commits work now and whether a failover would, for
 * people and for cron. It fails if there is a problem.
 */
@Command(
    name = "check",
    mixinStandardHelpOptions = true,
    description = {
      "Checks whether commits work now, and whether a failover would. Exit code 1 means that there"
          + " is a problem.",
      "For cron: primacy check --quiet"
    })
public final class CheckCommand implements Callable<Integer> {

  private static final Duration PAUSE = Duration.ofSeconds(1);

  @Mixin private RemoteOptions remote;

  @Parameters(
      arity = "0..1",
      paramLabel = "CLUSTER",
      description = "The cluster's name. Default: all clusters.")
  private @Nullable String cluster;

  @Option(names = "--quiet", description = "Print only problems.")
  private boolean quiet;

  @Option(
      names = "--poolers",
      paramLabel = "N",
      description = "It is a problem if fewer adapters of PgBouncer or HAProxy are connected.")
  private int poolers;

  @Option(
      names = "--allow-pending-restart",
      description = "A setting that waits for a restart of PostgreSQL is no problem.")
  private boolean allowsPendingRestart;

  @Option(
      names = "--wait",
      paramLabel = "TIME",
      converter = Seconds.class,
      description =
          "Check again each second until there is no problem, for at most so long. Print only the last result.")
  private int waitSeconds;

  private final CommandContext context;
  private boolean hasSaidWhy;

  CheckCommand(CommandContext context) {
    this.context = context;
    this.remote = new RemoteOptions(context);
  }

  @Override
  public Integer call() {

    CheckText text =
        waitSeconds == 0
            ? check()
            : new Poller(Duration.ofSeconds(waitSeconds), PAUSE)
                .until(this::passedCheck)
                .orElseGet(this::check);
    text.lines(remote.style(), quiet).forEach(context.out()::println);
    if (text.hasProblems() && !quiet) {
      context.say("problems were found; for the state of each node: primacy status");
    }
    return text.hasProblems() ? Exit.FAILED.code() : Exit.DONE.code();
  }

  /** Returns nothing while there is a problem, or while no manager answers. */
  private Optional<CheckText> passedCheck() {
    try {
      CheckText text = check();
      text.problems().stream().findFirst().ifPresent(this::sayWhy);
      return text.hasProblems() ? Optional.empty() : Optional.of(text);
    } catch (CommandFailure e) {
      if (e.exit() == Exit.USAGE || e.exit() == Exit.CONFIGURATION) {
        throw e; // waiting does not mend it
      }
      sayWhy(String.valueOf(e.getMessage()));
      return Optional.empty();
    }
  }

  /** Only once, because the figures in a problem change with each check. */
  private void sayWhy(String problem) {
    if (!hasSaidWhy && !quiet) {
      context.say("waiting up to %d s: %s".formatted(waitSeconds, problem));
    }
    hasSaidWhy = true;
  }

  private CheckText check() {
    StatusRequest request =
        StatusRequest.newBuilder()
            .setCluster(cluster == null ? "" : cluster)
            .setInspect(true)
            .build();
    // A new client each time, because gRPC waits ever longer before it connects again.
    try (ManagerClient managers = remote.connect()) {
      StatusResponse status = managers.leader(operator -> operator.status(request));
      return CheckText.of(allowsPendingRestart ? withoutPendingRestarts(status) : status, poolers);
    }
  }

  private static StatusResponse withoutPendingRestarts(StatusResponse status) {
    StatusResponse.Builder rest = status.toBuilder();
    for (ClusterStatus.Builder each : rest.getClustersBuilderList()) {
      for (NodeStatus.Builder node : each.getNodesBuilderList()) {
        var others =
            node.getDetails().getFindingsList().stream()
                .filter(f -> f.getKind() != ServerFindingKind.SERVER_FINDING_KIND_RESTART_PENDING)
                .toList();
        node.getDetailsBuilder().clearFindings().addAllFindings(others);
      }
    }
    return rest.build();
  }
}
