package dev.primacy.cli.cluster;

import static dev.primacy.api.v1.ServerFindingKind.SERVER_FINDING_KIND_CONFIGURATION_REFUSED;
import static dev.primacy.api.v1.ServerFindingKind.SERVER_FINDING_KIND_HOST_FILE_REFUSED;
import static dev.primacy.api.v1.ServerFindingKind.SERVER_FINDING_KIND_UNREADABLE_RULE;
import static dev.primacy.api.v1.ServerFindingKind.SERVER_FINDING_KIND_UNREADABLE_SETTING;

import dev.primacy.api.v1.NodeReload;
import dev.primacy.api.v1.ReloadRequest;
import dev.primacy.api.v1.ReloadResponse;
import dev.primacy.api.v1.ServerFindingKind;
import dev.primacy.cli.command.CommandContext;
import dev.primacy.cli.command.FormattedCommand;
import dev.primacy.cli.command.RemoteOptions.ClusterParameter;
import dev.primacy.manager.diagnostics.Diagnostics;
import dev.primacy.manager.diagnostics.ServerDiagnostics;
import dev.primacy.operatorclient.CommandFailure;
import dev.primacy.operatorclient.Exit;
import dev.primacy.operatorclient.ManagerClient;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The {@code reload} command: lets agents read their host's file again, and reload PostgreSQL. */
@Command(
    name = "reload",
    description = {
      "Lets the agents read their host's file again, and reload PostgreSQL.",
      "No connection is terminated. Exit code 1: a node was not reloaded, or has a mistake in its files."
    })
public final class ReloadCommand extends FormattedCommand {

  private static final Set<ServerFindingKind> MISTAKES =
      Set.of(
          SERVER_FINDING_KIND_HOST_FILE_REFUSED,
          SERVER_FINDING_KIND_UNREADABLE_SETTING,
          SERVER_FINDING_KIND_UNREADABLE_RULE,
          SERVER_FINDING_KIND_CONFIGURATION_REFUSED);

  @Mixin private final ClusterParameter cluster = new ClusterParameter();

  @Option(names = "--node", paramLabel = "NODE", description = "Reload only this node.")
  private String node = "";

  ReloadCommand(CommandContext context) {
    super(context);
  }

  @Override
  public void run(ManagerClient managers) {
    String name = cluster.resolveNameWithNodeHint(managers);
    ReloadResponse answer =
        managers.sendChange(
            o -> o.reload(ReloadRequest.newBuilder().setCluster(name).setNode(node).build()));
    print(
        answer, () -> answer.getNodesList().stream().flatMap(ReloadCommand::formatResult).toList());
    List<String> failed =
        answer.getNodesList().stream()
            .filter(ReloadCommand::hasFailed)
            .map(NodeReload::getNode)
            .toList();
    if (!failed.isEmpty()) {
      throw new CommandFailure(
          Exit.FAILED,
          "some changes do not apply on %s; remove the cause, and repeat the command"
              .formatted(String.join(", ", failed)));
    }
  }

  private static boolean hasFailed(NodeReload result) {
    return !result.getProblem().isEmpty()
        || result.getDiagnosticsList().stream()
            .anyMatch(each -> ServerDiagnostics.hasKind(each, MISTAKES));
  }

  private static Stream<String> formatResult(NodeReload result) {
    String outcome =
        result.getProblem().isEmpty()
            ? (hasFailed(result) ? "some changes do not apply" : "reloaded")
            : "not reloaded: " + result.getProblem();
    return Stream.concat(
        Stream.of(result.getNode() + ": " + outcome),
        result.getDiagnosticsList().stream().map(Diagnostics::describe));
  }
}
