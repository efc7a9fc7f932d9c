package dev.primacy.cli.inspect;

import dev.primacy.api.v1.HistoryRequest;
import dev.primacy.api.v1.HistoryResponse;
import dev.primacy.cli.command.CommandContext;
import dev.primacy.cli.command.FormattedCommand;
import dev.primacy.cli.command.RemoteOptions.ClusterParameter;
import dev.primacy.cli.output.HistoryText;
import dev.primacy.operatorclient.ManagerClient;
import java.time.ZoneId;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** The {@code history} command: lists a cluster's changes of primary that the log still records. */
@Command(
    name = "history",
    description =
        "Lists the latest changes of primary, periods without writes, rebuilds of nodes, and requests.")
public final class HistoryCommand extends FormattedCommand {

  @Mixin private final ClusterParameter cluster = new ClusterParameter();

  HistoryCommand(CommandContext context) {
    super(context);
  }

  @Override
  public void run(ManagerClient managers) {
    String name = cluster.name().orElseGet(() -> cluster.resolveName(managers));
    HistoryRequest request = HistoryRequest.newBuilder().setCluster(name).build();
    HistoryResponse history = managers.queryLeader(operator -> operator.history(request));
    print(
        history,
        () -> HistoryText.format(history, remote.terminalCapabilities(), ZoneId.systemDefault()));
  }
}
