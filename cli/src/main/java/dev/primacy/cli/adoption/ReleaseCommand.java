package dev.primacy.cli.adoption;

import static dev.primacy.api.v1.NodeState.NODE_STATE_DUPLICATE;
import static dev.primacy.api.v1.NodeState.NODE_STATE_SILENT;

import dev.primacy.api.v1.ClusterStatus;
import dev.primacy.api.v1.NodeState;
import dev.primacy.api.v1.NodeStatus;
import dev.primacy.api.v1.Phase;
import dev.primacy.api.v1.ReleaseRequest;
import dev.primacy.api.v1.ReleaseResponse;
import dev.primacy.cli.command.AwaitedStatus;
import dev.primacy.cli.command.CommandContext;
import dev.primacy.cli.command.ConfirmationPrompt;
import dev.primacy.cli.command.FormattedCommand;
import dev.primacy.cli.command.RemoteOptions.ClusterParameter;
import dev.primacy.cli.command.Seconds;
import dev.primacy.operatorclient.CommandFailure;
import dev.primacy.operatorclient.Exit;
import dev.primacy.operatorclient.ManagerClient;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * The {@code release} command: leaves plain PostgreSQL servers, and waits until the agents have let
 * go.
 */
@Command(
    name = "release",
    description = {
      "Stops managing a cluster. PostgreSQL and its replication run on, without failover.",
      "The agents only observe from then on. This command also aborts a `primacy adopt` that cannot finish."
    })
public final class ReleaseCommand extends FormattedCommand {

  private static final Set<NodeState> OUT_OF_REACH =
      Set.of(NODE_STATE_SILENT, NODE_STATE_DUPLICATE);

  @Mixin private final ClusterParameter cluster = new ClusterParameter();

  @Option(
      names = "--force",
      description = "Go on although there is no primary, or nodes are silent or do not stream.")
  private boolean force;

  @Option(names = "--yes", description = "Do not ask for confirmation.")
  private boolean yes;

  @Option(
      names = "--wait",
      paramLabel = "TIME",
      converter = Seconds.class,
      defaultValue = "120s",
      description = "How long to wait for the agents. Default: ${DEFAULT-VALUE}.")
  private int wait;

  ReleaseCommand(CommandContext context) {
    super(context);
  }

  @Override
  public void run(ManagerClient managers) {
    String name = cluster.resolveName(managers);
    ReleaseResponse answer =
        requestRelease(
            managers, ReleaseRequest.newBuilder().setCluster(name).setForce(force).build());
    ClusterStatus end =
        new RequestProgress(
                context,
                new AwaitedStatus(managers, name, Duration.ofSeconds(wait)),
                answer.getRevision())
            .await(this::listPendingSteps)
            .orElseThrow(() ->
                new CommandFailure(
                    Exit.STILL_RUNNING,
                    "the managers have released the cluster, so there is no failover, but not every agent has confirmed that it only observes. Keep the agents running, and repeat the command"));
    end.getNodesList().stream()
        .filter(node -> OUT_OF_REACH.contains(node.getState()))
        .forEach(node ->
            context.printMessage(
                "warning: %s is released only once its agent has reached a manager"
                    .formatted(node.getName())));
    print(
        answer,
        () ->
            answer.getChanged()
                ? List.of(
                    "%s is released%s. Primacy only observes it, so there is no failover."
                        .formatted(
                            name,
                            end.getPrimary().isEmpty()
                                ? ""
                                : ": " + end.getPrimary() + " is primary"),
                    "At a boot, the systemd units from before primacy adopt start PostgreSQL again. If Primacy or Patroni made the servers, there are no such units: add a unit as /usr/share/primacy/docs/guides/adopt.md shows. To go back: primacy adopt "
                        + name)
                : List.of(name + " is only observed already; nothing was done"));
  }

  private ReleaseResponse requestRelease(ManagerClient managers, ReleaseRequest request) {
    ReleaseResponse plan =
        managers.query(o -> o.release(request.toBuilder().setDryRun(true).build()));
    if (!plan.getChanged()) {
      return plan;
    }
    plan.getNotesList().forEach(note -> context.printMessage("warning: " + note));
    ConfirmationPrompt.ask(
        context,
        yes,
        "Release %s? PostgreSQL runs on, but without failover.".formatted(plan.getCluster()));
    return managers.sendChange(o -> o.release(request));
  }

  private List<String> listPendingSteps(ClusterStatus status) {
    if (status.getPhase() != Phase.PHASE_OBSERVING) {
      throw new CommandFailure(
          Exit.FAILED, "the cluster was adopted again meanwhile; see: primacy history");
    }
    return status.getNodesList().stream()
        .filter(node -> node.getReleasing() || !node.hasReportedMillisAgo())
        .filter(node -> !force || !OUT_OF_REACH.contains(node.getState()))
        .map(node -> node.getName() + ": " + describeActivity(node))
        .toList();
  }

  private static String describeActivity(NodeStatus node) {
    if (OUT_OF_REACH.contains(node.getState())) {
      return "its agent does not answer; --force does not wait for it";
    }
    return "its agent stops managing the server"
        + (node.getTrouble().isEmpty() ? "" : " (" + node.getTrouble() + ")");
  }
}
