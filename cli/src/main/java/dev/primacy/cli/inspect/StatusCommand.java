package dev.primacy.cli.inspect;

import dev.primacy.api.v1.StatusRequest;
import dev.primacy.api.v1.StatusResponse;
import dev.primacy.cli.command.CommandContext;
import dev.primacy.cli.command.FormattedCommand;
import dev.primacy.cli.output.StatusText;
import dev.primacy.operatorclient.ManagerClient;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** The {@code status} command: shows every cluster with its nodes, and the managers. */
@Command(
    name = "status",
    description = "Shows the current state of clusters, nodes and managers, with any problem.")
public final class StatusCommand extends FormattedCommand {

  @Parameters(
      arity = "0..1",
      paramLabel = "CLUSTER",
      description = "The cluster's name. Default: all clusters.")
  private @Nullable String cluster;

  StatusCommand(CommandContext context) {
    super(context);
  }

  @Override
  public void run(ManagerClient managers) {
    StatusRequest request =
        StatusRequest.newBuilder().setCluster(cluster == null ? "" : cluster).build();
    StatusResponse status = managers.leader(operator -> operator.status(request));
    print(status, () -> StatusText.of(status, remote.style()));
  }
}
