package dev.primacy.cli;

import dev.primacy.api.v1.ClusterStatus;
import dev.primacy.api.v1.NodeStatus;
import dev.primacy.api.v1.ServerFindingKind;
import dev.primacy.api.v1.StatusRequest;
import dev.primacy.api.v1.StatusResponse;
import dev.primacy.cli.output.CheckText;
import dev.primacy.operatorclient.Exit;
import dev.primacy.operatorclient.ManagerClient;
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
final class CheckCommand implements Callable<Integer> {

  @Mixin private RemoteOptions remote;

  @Parameters(
      arity = "0..1",
      paramLabel = "CLUSTER",
      description = "The cluster's name. Default: all clusters.")
  private @Nullable String cluster;

  @Option(names = "--quiet", description = "Print only problems.")
  private boolean quiet;

  @Option(
      names = "--allow-pending-restart",
      description = "A setting that waits for a restart of PostgreSQL is no problem.")
  private boolean allowsPendingRestart;

  private final CommandContext shell;

  CheckCommand(CommandContext shell) {
    this.shell = shell;
    this.remote = new RemoteOptions(shell);
  }

  @Override
  public Integer call() {
    StatusRequest request =
        StatusRequest.newBuilder().setCluster(cluster == null ? "" : cluster).build();
    try (ManagerClient managers = remote.connect()) {
      StatusResponse status = managers.leader(operator -> operator.status(request));
      CheckText text = CheckText.of(allowsPendingRestart ? withoutPendingRestarts(status) : status);
      text.lines(remote.style(), quiet).forEach(shell.out()::println);
      if (text.hasProblems() && !quiet) {
        shell.say("problems were found; for details: primacy status");
      }
      return text.hasProblems() ? Exit.FAILED.code() : Exit.DONE.code();
    }
  }

  private static StatusResponse withoutPendingRestarts(StatusResponse status) {
    StatusResponse.Builder rest = status.toBuilder();
    for (ClusterStatus.Builder each : rest.getClustersBuilderList()) {
      for (NodeStatus.Builder node : each.getNodesBuilderList()) {
        var others =
            node.getSettingsList().stream()
                .filter(f -> f.getKind() != ServerFindingKind.SERVER_FINDING_KIND_RESTART_PENDING)
                .toList();
        node.clearSettings().addAllSettings(others);
      }
    }
    return rest.build();
  }
}
