package dev.primacy.cli.cluster;

import static dev.primacy.api.v1.NodeState.NODE_STATE_REBUILDING;
import static dev.primacy.api.v1.NodeState.NODE_STATE_STREAMING;

import dev.primacy.api.v1.ClusterStatus;
import dev.primacy.api.v1.NodeStatus;
import dev.primacy.api.v1.Pause;
import dev.primacy.api.v1.PauseRequest;
import dev.primacy.api.v1.PauseResponse;
import dev.primacy.api.v1.Phase;
import dev.primacy.api.v1.SwitchoverResponse;
import dev.primacy.cli.command.AwaitedStatus;
import dev.primacy.cli.command.CommandContext;
import dev.primacy.cli.command.FormattedCommand;
import dev.primacy.cli.command.ProgressTimeout;
import dev.primacy.cli.command.RemoteOptions.ClusterParameter;
import dev.primacy.cli.command.Seconds;
import dev.primacy.core.units.Units;
import dev.primacy.manager.diagnostics.PauseDiagnostics;
import dev.primacy.operatorclient.CommandFailure;
import dev.primacy.operatorclient.Exit;
import dev.primacy.operatorclient.ManagerClient;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * The {@code pause} command: lets Primacy only observe a cluster, or takes one node out of service.
 */
@Command(
    name = "pause",
    description = {
      "Lets Primacy only observe a cluster or a node, for manual maintenance.",
      "Nothing is started, stopped, promoted or repaired there until: primacy resume",
      "Repeat the command to change the end of the pause."
    })
public final class PauseCommand extends FormattedCommand {

  private static final Duration MIN_SWITCHOVER_BUDGET = Duration.ofMinutes(2);

  private static final int SWITCHOVER_TIMEOUT_SECONDS = 120;

  @Mixin private final ClusterParameter cluster = new ClusterParameter();

  @Option(
      names = "--node",
      paramLabel = "NODE",
      description = "Pause only this node. If it is the primary, a switchover comes first.")
  private @Nullable String node;

  @Option(
      names = "--for",
      paramLabel = "TIME",
      description =
          "Resume after this time, such as 2h, if that is safe and PostgreSQL runs. Default: never.")
  private @Nullable String length;

  @Option(
      names = "--reason",
      paramLabel = "TEXT",
      description = "The reason, which primacy status and primacy history show.")
  private String reason = "";

  @Option(
      names = "--now",
      description =
          "Halt a failover or switchover instead of waiting for it. There may be no primary then.")
  private boolean now;

  @Option(
      names = "--wait",
      paramLabel = "TIME",
      converter = Seconds.class,
      defaultValue = "30s",
      description =
          "How long to wait for a running operation, and then for the agents."
              + ProgressTimeout.HELP)
  private int wait;

  PauseCommand(CommandContext context) {
    super(context);
  }

  @Override
  public void checkArguments() {
    if (length != null && parseDurationMillis() == 0) {
      throw new CommandFailure(Exit.USAGE, "--for needs a duration above 0, such as 30min or 2h");
    }
    if (node != null && (node.isEmpty() || now)) {
      throw new CommandFailure(Exit.USAGE, "--node needs a name, and does not go with --now");
    }
  }

  private long parseDurationMillis() {
    return Optional.ofNullable(length).flatMap(Units::parseTime).orElse(Duration.ZERO).toMillis();
  }

  @Override
  public void run(ManagerClient managers) {
    String name = cluster.resolveNameWithNodeHint(managers);
    PauseRequest request =
        PauseRequest.newBuilder()
            .setCluster(name)
            .setNode(node == null ? "" : node)
            .setForMillis(parseDurationMillis())
            .setReason(reason)
            .setNow(now)
            .setRequestedBy(System.getProperty("user.name", "unknown"))
            .build();
    AwaitedStatus status = new AwaitedStatus(managers, name, Duration.ofSeconds(wait));
    ClusterStatus before = status.fetch();
    ManagedClusterCheck.requireManaged(before);
    if (!isReady(before)) {
      context.printMessage("waiting until the running operation has ended");
      before = status.pollUntil("the running operation to end", this::isReady);
    }
    if (before.getPrimary().equals(node)) {
      var _ = managers.query(o -> o.pause(request.toBuilder().setDryRun(true).build()));
      movePrimaryAway(status, before.getPrimary());
    }
    PauseResponse answer = managers.sendChange(o -> o.pause(request));
    ClusterStatus after = awaitAgents(status, answer.getPause());
    print(answer, () -> PauseDiagnostics.describe(name, answer.getPause()));
    if (answer.getLowersDurability()) {
      context.printMessage(
          "warning: commits now wait for fewer standbys, as synchronous.fallback allows"
              + (after.getPolicy().getOtherZone()
                  ? "; if none is left in another zone, synchronous.other_zone is not in force"
                  : ""));
    }
    if (node != null && !after.getFailoverPossible() && after.getPhase() != Phase.PHASE_FOLLOWING) {
      context.printMessage(
          "warning: if the host of %s fails now, writes stop until it is back or %s is resumed"
              .formatted(after.getPrimary(), node));
    }
  }

  private boolean isReady(ClusterStatus status) {
    return now
        || PauseDiagnostics.isPaused(status)
        || status.getPhase() == Phase.PHASE_STEADY
        || status.getPhase() == Phase.PHASE_FOLLOWING;
  }

  private void movePrimaryAway(AwaitedStatus status, String primary) {
    context.printMessage(primary + " is the primary, so a switchover comes first");
    SwitchoverRequests requests =
        new SwitchoverRequests(status.managers(), status.cluster(), primary, "");
    requests.showCostsAndStopAtNewOnes(context::printMessage);
    SwitchoverResponse begun =
        requests.prewarmAndSend(
            Collections.max(List.of(status.limit(), MIN_SWITCHOVER_BUDGET)),
            status.limit(),
            context::printMessage);
    if (begun.getOperation() != 0) {
      var _ =
          requests.awaitOutcome(
              begun, Math.max(wait, SWITCHOVER_TIMEOUT_SECONDS), context::printMessage);
    }
    String next = status.fetch().getPrimary();
    if (next.equals(primary)) {
      SwitchoverRequests.listObstacles(begun)
          .forEach(obstacle -> context.printMessage(obstacle.getFound()));
      throw new CommandFailure(
          Exit.FAILED,
          "nothing was paused, because the switchover from %s failed; see: primacy history"
              .formatted(primary));
    }
    context.printMessage(next + " is primary now");
    // Wait until the old primary streams. An earlier pause would leave it stopped, and it would
    // fall behind.
    var _ =
        status.pollUntil(
            primary + " to stream",
            n -> n.getName().equals(primary),
            s ->
                s.getNodesList().stream()
                    .anyMatch(
                        n -> n.getName().equals(primary) && n.getState() == NODE_STATE_STREAMING));
  }

  private static ClusterStatus awaitAgents(AwaitedStatus status, Pause pause) {
    ClusterStatus last =
        status.pollUntil(
            "the agents to confirm the pause",
            n -> n.getState() != NODE_STATE_REBUILDING,
            s ->
                s.getPausesList().contains(pause)
                    && PauseDiagnostics.listUnconfirmedNodes(s, pause).isEmpty());
    if (last.getPausesList().stream().noneMatch(p -> p.getNode().equals(pause.getNode()))) {
      throw new CommandFailure(
          Exit.FAILED, "the pause has ended already; to see why: primacy history");
    }
    if (last.getDurability().getSyncStandbysList().contains(pause.getNode())) {
      throw new CommandFailure(
          Exit.STILL_RUNNING,
          "do not stop %s yet: commits still need it, so its pause begins only when another standby has caught up. To cancel it: %s"
              .formatted(
                  pause.getNode(), PauseDiagnostics.formatResumeCommand(status.cluster(), pause)));
    }
    for (NodeStatus busy : last.getNodesList()) {
      String change = busy.getDetails().getUnfinishedChange();
      if (!change.isEmpty()
          && PauseDiagnostics.listUnconfirmedNodes(last, pause).contains(busy.getName())) {
        throw new CommandFailure(
            Exit.STILL_RUNNING,
            "the pause is recorded, but do not work on %s yet: its agent still %s. It begins no other change; to wait longer, repeat the command"
                .formatted(busy.getName(), change));
      }
    }
    List<String> missing = PauseDiagnostics.listUnconfirmedNodes(last, pause);
    if (!missing.isEmpty()) {
      throw new CommandFailure(
          Exit.STILL_RUNNING,
          "the pause is recorded, but not confirmed by: %s. Until an agent reaches a manager, that agent may still start or stop its PostgreSQL; see: primacy status"
              .formatted(String.join(" ", missing)));
    }
    return last;
  }
}
