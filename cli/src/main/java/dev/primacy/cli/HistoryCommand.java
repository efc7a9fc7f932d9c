package dev.primacy.cli;

import dev.primacy.api.v1.HistoryRequest;
import dev.primacy.api.v1.HistoryResponse;
import dev.primacy.cli.output.HistoryText;
import dev.primacy.operatorclient.ManagerClient;
import java.time.ZoneId;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** The {@code history} command: lists a cluster's changes of primary that the log still records. */
@Command(
    name = "history",
    mixinStandardHelpOptions = true,
    description = "Lists the latest changes of primary, and who gave which order.")
final class HistoryCommand implements Runnable {

  @Mixin private RemoteOptions remote;
  @Mixin private RemoteOptions.OutputOption output;
  @Mixin private RemoteOptions.ClusterParameter cluster;

  private final CommandContext shell;

  HistoryCommand(CommandContext shell) {
    this.shell = shell;
    this.remote = new RemoteOptions(shell);
    this.output = new RemoteOptions.OutputOption();
    this.cluster = new RemoteOptions.ClusterParameter();
  }

  @Override
  public void run() {
    try (ManagerClient managers = remote.connect()) {
      HistoryRequest request =
          HistoryRequest.newBuilder().setCluster(cluster.nameFrom(managers)).build();
      HistoryResponse history = managers.leader(operator -> operator.history(request));
      shell
          .out()
          .println(
              output
                  .format()
                  .text(
                      history,
                      () -> HistoryText.of(history, remote.style(), ZoneId.systemDefault())));
    }
  }
}
