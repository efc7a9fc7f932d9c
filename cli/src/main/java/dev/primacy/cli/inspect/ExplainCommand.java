package dev.primacy.cli.inspect;

import dev.primacy.api.v1.ExplainRequest;
import dev.primacy.api.v1.ExplainResponse;
import dev.primacy.api.v1.StatusResponse;
import dev.primacy.cli.command.CommandContext;
import dev.primacy.cli.command.FormattedCommand;
import dev.primacy.cli.output.ExplainText;
import dev.primacy.operatorclient.CommandFailure;
import dev.primacy.operatorclient.Exit;
import dev.primacy.operatorclient.ManagerClient;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/**
 * The {@code explain} command: shows one change of primary with its evidence, the ranking of the
 * candidates and the time of each phase.
 */
@Command(
    name = "explain",
    description =
        "Shows why the primary changed, with all evidence, and what the managers wait for now.")
public final class ExplainCommand extends FormattedCommand {

  @Parameters(
      index = "0",
      arity = "0..1",
      paramLabel = "CLUSTER",
      description = "The cluster's name. Needed only if there are several.")
  private @Nullable String cluster;

  @Parameters(
      index = "1",
      arity = "0..1",
      paramLabel = "OPERATION",
      description = "The number that `primacy history` shows. Default: the last one.")
  private long operation;

  ExplainCommand(CommandContext context) {
    super(context);
  }

  @Override
  public void checkArguments() {
    if (operation == 0 && cluster != null && cluster.matches("[0-9]{1,18}")) {
      operation = Long.parseLong(cluster);
      cluster = null;
    }
  }

  @Override
  public void run(ManagerClient managers) {
    String name = managers.resolveCluster(Optional.ofNullable(cluster)).getCluster();
    StatusResponse status = managers.fetchStatus(name);
    ExplainRequest request =
        ExplainRequest.newBuilder().setCluster(name).setOperation(operation).build();
    ExplainResponse answer = managers.queryLeader(operator -> operator.explain(request));
    if (operation != 0 && !answer.hasOperation()) {
      throw new CommandFailure(
          Exit.FAILED,
          "the managers have no operation %1$d of %2$s; to list all: primacy history %2$s"
              .formatted(operation, answer.getCluster()));
    }
    printWrapped(
        answer,
        () -> ExplainText.format(answer, status, operation != 0, remote.terminalCapabilities()));
  }
}
