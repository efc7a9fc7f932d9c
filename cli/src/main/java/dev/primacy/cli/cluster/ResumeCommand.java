package dev.primacy.cli.cluster;

import dev.primacy.api.v1.ClusterStatus;
import dev.primacy.api.v1.NoActionReason;
import dev.primacy.api.v1.NodeState;
import dev.primacy.api.v1.ResumeFinding;
import dev.primacy.api.v1.ResumeRequest;
import dev.primacy.api.v1.ResumeResponse;
import dev.primacy.cli.command.AwaitedStatus;
import dev.primacy.cli.command.CommandContext;
import dev.primacy.cli.command.FormattedCommand;
import dev.primacy.cli.command.ProgressTimeout;
import dev.primacy.cli.command.RemoteOptions.ClusterParameter;
import dev.primacy.cli.command.Seconds;
import dev.primacy.manager.diagnostics.PauseDiagnostics;
import dev.primacy.operatorclient.CommandFailure;
import dev.primacy.operatorclient.Exit;
import dev.primacy.operatorclient.ManagerClient;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The {@code resume} command: ends a pause, and the delay of failovers after many in a row. */
@Command(
    name = "resume",
    description = {
      "Ends a pause. Also resets the extra delay that applies after many failovers in a row.",
      "It shows what it finds on each node, and refuses if data could be lost.",
      "You can safely repeat this command."
    })
public final class ResumeCommand extends FormattedCommand {

  @Mixin private final ClusterParameter cluster = new ClusterParameter();

  @Option(names = "--node", paramLabel = "NODE", description = "End the pause of this node.")
  private @Nullable String node;

  @Option(names = "--dry-run", description = "Only show what was found, and what would be done.")
  private boolean dryRun;

  @Option(
      names = "--primary",
      paramLabel = "NODE",
      description = "Keep this node as primary, after you have promoted it by hand.")
  private String primary = "";

  @Option(
      names = "--discard",
      paramLabel = "NODE",
      split = ",",
      description =
          "Resume although this node is silent or was changed. Data that only it holds may be LOST.")
  private List<String> discard = new ArrayList<>();

  @Option(
      names = "--wait",
      paramLabel = "TIME",
      converter = Seconds.class,
      defaultValue = "30s",
      description = "How long to wait until the agents work again." + ProgressTimeout.HELP)
  private int wait;

  @Option(names = "--yes", description = "Has no effect: this command never asks.")
  boolean yes;

  ResumeCommand(CommandContext context) {
    super(context);
  }

  @Override
  public void checkArguments() {
    if ("".equals(node)) {
      throw new CommandFailure(Exit.USAGE, "--node needs a name");
    }
  }

  @Override
  public void run(ManagerClient managers) {
    String name = cluster.resolveNameWithNodeHint(managers);
    ResumeRequest request =
        ResumeRequest.newBuilder()
            .setCluster(name)
            .setNode(node == null ? "" : node)
            .setPrimary(primary)
            .addAllDiscard(discard)
            .setDryRun(dryRun)
            .build();
    ResumeResponse answer = managers.sendChange(o -> o.resume(request));
    print(answer, () -> formatAnswer(answer));
    if (answer.getRefused()) {
      throw new CommandFailure(
          Exit.FAILED,
          "the pause goes on, and nothing was changed or lost; fix each line marked NO, then repeat the command");
    }
    if (answer.getResumed()) {
      awaitAgents(new AwaitedStatus(managers, name, Duration.ofSeconds(wait)), answer);
    }
    answer
        .getOtherPausesList()
        .forEach(pause -> PauseDiagnostics.describe(name, pause).forEach(context::printMessage));
  }

  private void awaitAgents(AwaitedStatus status, ResumeResponse answer) {
    List<String> resumed =
        answer.getFindingsList().stream()
            .map(ResumeFinding::getNode)
            .filter(n -> !discard.contains(n))
            .toList();
    Predicate<ClusterStatus> works =
        s ->
            s.getDurability().getPendingCount() == 0
                && s.getNodesList().stream()
                    .noneMatch(n -> n.getAgentPaused() && resumed.contains(n.getName()));
    Predicate<ClusterStatus> needsOperator =
        s ->
            PauseDiagnostics.isPaused(s)
                || s.getWaiting() == NoActionReason.NO_ACTION_REASON_NOBODY_COULD_REPLACE_IT;
    if (!works.test(
        status.pollUntil(
            "the nodes to return to service",
            n -> resumed.contains(n.getName()) && n.getState() != NodeState.NODE_STATE_REBUILDING,
            works.or(needsOperator)))) {
      context.printMessage(
          "not all nodes are back in service yet; see: primacy status " + status.cluster());
    }
  }

  private List<String> formatAnswer(ResumeResponse answer) {
    List<String> lines = new ArrayList<>();
    for (ResumeFinding f : answer.getFindingsList()) {
      lines.add(
          (f.getPassed() ? "ok  %s: %s" : "NO  %s%n    %s").formatted(f.getFound(), f.getNext()));
    }
    if (!answer.getRefused()) {
      lines.add((node == null ? answer.getCluster() : node) + ": " + describeResult(answer));
    }
    return lines;
  }

  private String describeResult(ResumeResponse answer) {
    if (answer.getFindingsCount() > 0) {
      return dryRun ? "the pause can end; nothing was changed" : "the pause has ended";
    }
    if (node != null) {
      return "not paused; nothing was done";
    }
    return answer.getCounted() == 0
        ? "not paused, and failovers are not delayed; nothing was done"
        : dryRun
            ? "not paused; the count of failovers would be reset from %d to 0"
                .formatted(answer.getCounted())
            : "failovers are not delayed; their count was reset from %d to 0"
                .formatted(answer.getCounted());
  }
}
