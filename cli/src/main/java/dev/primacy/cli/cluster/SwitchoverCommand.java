package dev.primacy.cli.cluster;

import dev.primacy.api.v1.OperationRecord;
import dev.primacy.api.v1.Outcome;
import dev.primacy.api.v1.Phase;
import dev.primacy.api.v1.SwitchoverFinding;
import dev.primacy.api.v1.SwitchoverResponse;
import dev.primacy.cli.command.CommandContext;
import dev.primacy.cli.command.ConfirmationPrompt;
import dev.primacy.cli.command.FormattedCommand;
import dev.primacy.cli.command.Poller;
import dev.primacy.cli.command.RemoteOptions.ClusterParameter;
import dev.primacy.cli.command.Seconds;
import dev.primacy.cli.output.OperationProblemText;
import dev.primacy.manager.diagnostics.Diagnostics;
import dev.primacy.manager.diagnostics.WriteGapDiagnostics;
import dev.primacy.operatorclient.CommandFailure;
import dev.primacy.operatorclient.Exit;
import dev.primacy.operatorclient.ManagerClient;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The {@code switchover} command: replaces a healthy primary by one of its standbys. */
@Command(
    name = "switchover",
    description = {
      "Makes a standby the new primary. Writes stop for a moment, and no commit is lost.",
      "If a step takes too long, the old primary stays primary."
    })
public final class SwitchoverCommand extends FormattedCommand {

  private static final int OBSTACLE_TIMEOUT_SECONDS = 60;

  @Mixin private final ClusterParameter cluster = new ClusterParameter();

  @Option(
      names = "--to",
      paramLabel = "NODE",
      description = "The new primary. Default: the best standby that is ready.")
  private String to = "";

  @Option(
      names = "--from",
      paramLabel = "NODE",
      description = "Do nothing unless this node is the primary.")
  private String from = "";

  @Option(
      names = "--dry-run",
      description =
          "Only show what prevents the switchover, and any warnings. It waits like the real command.")
  private boolean dryRun;

  @Option(
      names = "--lose-slots",
      description = "Go on even if the target has no usable copy of a logical failover slot.")
  private boolean loseSlots;

  @Option(
      names = "--no-prewarm",
      description = "Do not wait until the target has read the primary's cached pages.")
  private boolean skipsPrewarm;

  @Option(
      names = "--accept",
      paramLabel = "CODE",
      split = ",",
      description =
          "Go on if this warning, such as long_transactions, arises while the switchover is prepared.")
  private List<String> accepted = new ArrayList<>();

  @Option(names = "--yes", description = "Do not ask for confirmation.")
  private boolean yes;

  @Option(
      names = "--wait",
      paramLabel = "TIME",
      converter = Seconds.class,
      defaultValue = "120s",
      description =
          "The time budget of the preparation: for obstacles (at most 60 s), prewarming and checkpoints."
              + " The command then follows the switchover while it makes progress; with 0, the command does not follow it. Default:"
              + " ${DEFAULT-VALUE}.")
  private int wait;

  SwitchoverCommand(CommandContext context) {
    super(context);
  }

  @Override
  public void run(ManagerClient managers) {
    String name = cluster.resolveName(managers);
    SwitchoverResponse plan = fetchPlan(managers, name);
    if (!from.isEmpty() && !from.equals(plan.getFrom())) {
      throw new CommandFailure(
          Exit.FAILED,
          "the primary is %s, not %s; nothing was done".formatted(plan.getFrom(), from));
    }
    if (plan.getFrom().equals(plan.getTo())) {
      context.out().println(plan.getTo() + " is already primary; nothing was done");
      return;
    }
    boolean clear = plan.getFindingsList().stream().allMatch(SwitchoverFinding::getPassed);
    if (!clear && !SwitchoverRequests.isWorthWaiting(plan)) {
      print(plan, () -> formatFindings(plan));
      throw buildRefusal(plan);
    }
    if (!dryRun) {
      confirm(plan);
    }
    Duration limit = Duration.ofSeconds(Math.min(wait, OBSTACLE_TIMEOUT_SECONDS));
    SwitchoverRequests.listObstacles(plan)
        .forEach(f ->
            context.printMessage(
                "waiting for up to %d s: %s".formatted(limit.toSeconds(), f.getFound())));
    SwitchoverRequests requests =
        new SwitchoverRequests(managers, name, plan.getFrom(), to, loseSlots);
    if (dryRun) {
      reportDryRun(clear ? plan : requests.sendDryRun(limit));
    } else {
      requests.stopAtNewCosts(plan, accepted);
      awaitAndPrintResult(
          requests,
          skipsPrewarm
              ? requests.send(limit)
              : requests.prewarmAndSend(Duration.ofSeconds(wait), limit, context::printMessage));
      context.printMessage(
          "%s now rejoins as a standby%s; to wait for that: primacy check %s --wait 2min --while-advancing"
              .formatted(
                  plan.getFrom(),
                  plan.getNoFailoverAfterwards() ? ", and no failover is possible until then" : "",
                  name));
    }
  }

  private void reportDryRun(SwitchoverResponse plan) {
    print(plan, () -> formatFindings(plan));
    if (!SwitchoverRequests.listObstacles(plan).isEmpty() || plan.getFrom().equals(plan.getTo())) {
      throw buildRefusal(plan);
    }
    context.printMessage(
        "a switchover would move the primary from %s to %s; nothing was changed"
            .formatted(plan.getFrom(), plan.getTo()));
  }

  private void confirm(SwitchoverResponse plan) {
    plan.getWarningsList()
        .forEach(w -> context.printMessage("warning: " + Diagnostics.describe(w)));
    SwitchoverRequests.announceEffects(plan, context::printMessage);
    ConfirmationPrompt.ask(
        context,
        yes,
        "Move the primary from %s to %s? Writes stop%s, and open transactions are cancelled."
            .formatted(
                plan.getFrom(), plan.getTo(), plan.hasWriteGap() ? "" : " for an unknown time"));
  }

  /** Returns what a switchover would do, once any other change of the primary has ended. */
  private SwitchoverResponse fetchPlan(ManagerClient managers, String name) {
    SwitchoverRequests requests = new SwitchoverRequests(managers, name, "", to, loseSlots);
    boolean isEarly = !isSteady(managers, name);
    SwitchoverResponse first = requests.sendDryRun();
    if (!isEarly
        || first.getOperation() != 0
        || first.getFindingsList().stream().anyMatch(SwitchoverFinding::getNeedsOperator)) {
      return first;
    }
    int seconds = Math.min(wait, OBSTACLE_TIMEOUT_SECONDS);
    context.printMessage(
        "waiting for up to %d s: another failover or switchover is under way".formatted(seconds));
    if (new Poller(managers.progress(), "the other operation to end", Duration.ofSeconds(seconds))
        .pollUntil(() -> isSteady(managers, name) ? Optional.of(name) : Optional.empty())
        .isEmpty()) {
      throw new CommandFailure(
          Exit.FAILED,
          "the other operation has not ended, so nothing was done; to see why: primacy status");
    }
    SwitchoverResponse now = requests.sendDryRun();
    if (to.isEmpty() && !now.getFrom().equals(first.getFrom())) {
      // The other operation has already moved the primary off its old node, as the operator wanted.
      // A switchover now would only interrupt the writes a second time.
      throw buildRefusal(now.toBuilder().setTo(now.getFrom()).build());
    }
    return now;
  }

  private static boolean isSteady(ManagerClient managers, String name) {
    return managers.fetchStatus(name).getClustersList().stream()
        .allMatch(status -> status.getPhase() == Phase.PHASE_STEADY);
  }

  private static CommandFailure buildRefusal(SwitchoverResponse answer) {
    return new CommandFailure(
        Exit.FAILED,
        answer.getFrom().equals(answer.getTo())
            ? "%s has become primary meanwhile; nothing was done; to see why: primacy explain"
                .formatted(answer.getFrom())
            : "%s cannot replace %s as primary now; nothing was done"
                .formatted(answer.getTo(), answer.getFrom()));
  }

  private void awaitAndPrintResult(SwitchoverRequests requests, SwitchoverResponse response) {
    if (response.getOperation() == 0) {
      print(response, () -> formatFindings(response));
      throw buildRefusal(response);
    }
    context.printMessage(
        "operation %d has started: switchover %s -> %s"
            .formatted(response.getOperation(), response.getFrom(), response.getTo()));
    OperationRecord ended = requests.awaitOutcome(response, wait, context::printMessage);
    print(ended, () -> List.of(describeOutcome(ended)));
    if (ended.getOutcome() != Outcome.OUTCOME_CONFIRMED) {
      throw new CommandFailure(
          Exit.FAILED,
          "the switchover failed%s; to see why: primacy explain".formatted(describeWrites(ended)));
    }
  }

  /** After a stop, a switchover counts as aborted only when the old primary has committed again. */
  private static String describeWrites(OperationRecord ended) {
    if (ended.getOutcome() != Outcome.OUTCOME_ABORTED) {
      return "";
    }
    String primary = ended.getPlanned().getFrom();
    return ended.hasChoice()
        ? "; %s is primary again, and takes writes".formatted(primary)
        : "; %s stays primary, and was not stopped".formatted(primary);
  }

  private static String describeOutcome(OperationRecord ended) {
    String move = "%s -> %s".formatted(ended.getPlanned().getFrom(), ended.getPlanned().getTo());
    return switch (ended.getOutcome()) {
      case OUTCOME_CONFIRMED ->
          "%s: done in %d ms, epoch %d"
              .formatted(
                  move,
                  ended.getPhaseTimesCount() == 0
                      ? 0
                      : ended.getPhaseTimesList().getLast().getMillis(),
                  ended.getEpoch());
      case OUTCOME_ABORTED ->
          "%s: aborted: %s".formatted(move, OperationProblemText.describe(ended));
      case OUTCOME_SUPERSEDED -> "%s: interrupted by a failover".formatted(move);
      case OUTCOME_UNDER_WAY, OUTCOME_UNSPECIFIED, UNRECOGNIZED -> move;
    };
  }

  private static List<String> formatFindings(SwitchoverResponse plan) {
    return Stream.concat(
            plan.getFindingsList().stream()
                .map(f -> "%s  %s".formatted(f.getPassed() ? "ok" : "NO", f.getFound())),
            Stream.concat(
                describeWriteGap(plan),
                plan.getWarningsList().stream().map(w -> "!!  " + Diagnostics.describe(w))))
        .toList();
  }

  private static Stream<String> describeWriteGap(SwitchoverResponse plan) {
    return Stream.of(plan.getWriteGap())
        .filter(_ -> plan.hasWriteGap())
        .flatMap(gap ->
            Stream.of(
                "%s  writes would stop for %s%s"
                    .formatted(
                        WriteGapDiagnostics.isShort(gap) ? "ok" : "!!",
                        WriteGapDiagnostics.formatDuration(gap),
                        gap.getSlowest().isEmpty()
                            ? ""
                            : ", until %s has caught up".formatted(gap.getSlowest())),
                "ok  " + SwitchoverRequests.describeRejoin(plan)));
  }
}
