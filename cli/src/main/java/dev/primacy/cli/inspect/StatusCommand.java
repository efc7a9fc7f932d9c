package dev.primacy.cli.inspect;

import dev.primacy.api.v1.StatusRequest;
import dev.primacy.api.v1.StatusResponse;
import dev.primacy.cli.command.CommandContext;
import dev.primacy.cli.command.FormattedCommand;
import dev.primacy.cli.command.Seconds;
import dev.primacy.cli.output.DiagnosticText;
import dev.primacy.cli.output.Format;
import dev.primacy.cli.output.StatusText;
import dev.primacy.manager.diagnostics.Diagnostics;
import dev.primacy.operatorclient.ManagerClient;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * The {@code status} command: shows one cluster with its nodes or a table of many, and the
 * managers.
 */
@Command(
    name = "status",
    description = "Shows the current state of clusters, nodes and managers, with any problem.")
public final class StatusCommand extends FormattedCommand {

  @Parameters(
      arity = "0..1",
      paramLabel = "CLUSTER",
      description = "The cluster's name. Default: all clusters, in one table with problems first.")
  private @Nullable String cluster;

  @Option(
      names = "--nodes",
      description = "Show every cluster with its nodes. JSON and YAML always do.")
  private boolean nodes;

  @Option(
      names = {"-w", "--watch"},
      description =
          "Show it again and again, until you press Ctrl-C. JSON takes one line each time.")
  private boolean watch;

  @Option(
      names = "--interval",
      paramLabel = "TIME",
      converter = Seconds.class,
      defaultValue = "2s",
      description = "The time between two updates of --watch. Default: ${DEFAULT-VALUE}.")
  private int interval;

  StatusCommand(CommandContext context) {
    super(context);
  }

  @Override
  public void run(ManagerClient managers) {
    StatusRequest request =
        StatusRequest.newBuilder()
            .setCluster(cluster == null ? "" : cluster)
            .setSummarize(format == Format.TABLE && !nodes)
            .build();
    if (watch) {
      new StatusWatch(context, format, remote.terminalCapabilities())
          .run(
              () -> managers.queryLeader(operator -> operator.status(request)),
              Duration.ofSeconds(Math.max(1, interval)));
      return;
    }
    StatusResponse status = fetch(managers, request);
    printWrapped(
        status,
        () -> StatusText.format(status, remote.terminalCapabilities(), context.isTerminal()));
    if (format == Format.TABLE) {
      DiagnosticText.formatRunbooks(Diagnostics.listAll(status))
          .map(context::wrap)
          .ifPresent(context.out()::println);
    }
  }

  /**
   * Fetches the status, and requests an inspection only if the cluster looks steady. An inspection
   * takes up to a second, which is too long in an outage. But without an inspection, a cluster
   * could look steady while {@code check} fails.
   */
  private StatusResponse fetch(ManagerClient managers, StatusRequest request) {
    StatusResponse status = managers.queryLeader(operator -> operator.status(request));
    boolean looksSteady =
        status.getClustersCount() == 1
            && Diagnostics.listAll(status).stream().noneMatch(Diagnostics::isProblem);
    return looksSteady && format == Format.TABLE ? managers.inspect(request.toBuilder()) : status;
  }
}
