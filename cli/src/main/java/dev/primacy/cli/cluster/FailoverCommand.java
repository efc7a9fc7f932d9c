package dev.primacy.cli.cluster;

import dev.primacy.api.v1.FailoverFinding;
import dev.primacy.api.v1.FailoverRequest;
import dev.primacy.api.v1.FailoverResponse;
import dev.primacy.api.v1.Fencing;
import dev.primacy.api.v1.OperationRecord;
import dev.primacy.api.v1.Outcome;
import dev.primacy.cli.command.CommandContext;
import dev.primacy.cli.command.ConfirmationPrompt;
import dev.primacy.cli.command.FormattedCommand;
import dev.primacy.cli.command.ProgressTimeout;
import dev.primacy.cli.command.RemoteOptions.ClusterParameter;
import dev.primacy.cli.command.Seconds;
import dev.primacy.cli.output.ForcedFailoverText;
import dev.primacy.core.candidate.OperatorStatement;
import dev.primacy.operatorclient.CommandFailure;
import dev.primacy.operatorclient.Exit;
import dev.primacy.operatorclient.ManagerClient;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The {@code failover} command: forces a failover when there is no automatic one. */
@Command(
    name = "failover",
    description = {
      "Makes a node primary when there is no automatic failover.",
      "If the managers cannot rule out data loss and split brain, they tell you what to confirm: --accept-data-loss, --primary-is-down, or both. They log your confirmation with your name.",
      "To replace a healthy primary, use `primacy switchover`."
    })
public final class FailoverCommand extends FormattedCommand {

  @Mixin private final ClusterParameter cluster = new ClusterParameter();

  @Option(names = "--to", required = true, paramLabel = "NODE", description = "The new primary.")
  private String to = "";

  @Option(
      names = "--accept-data-loss",
      paramLabel = "BYTES",
      description = "Accept that so many bytes of the old primary's known WAL are lost.")
  private @Nullable Long acceptedBytes;

  @Option(
      names = "--primary-is-down",
      description = {
        "Confirm that the old primary's server is stopped or its host is off, and that it stays so"
            + " until it can reach the managers.",
        "If this is wrong, there will be two primaries."
      })
  private boolean primaryIsDown;

  @Option(
      names = "--dry-run",
      description = "Only show what would be lost and what you must confirm.")
  private boolean dryRun;

  @Option(
      names = "--yes",
      description = "Do not ask. This confirms neither a data loss nor that the primary is down.")
  private boolean yes;

  @Option(
      names = "--wait",
      paramLabel = "TIME",
      converter = Seconds.class,
      defaultValue = "120s",
      description =
          "How long to wait for the result, not counting the promotion. The failover continues anyway."
              + ProgressTimeout.HELP)
  private int wait;

  FailoverCommand(CommandContext context) {
    super(context);
  }

  @Override
  public void checkArguments() {
    if (acceptedBytes != null && acceptedBytes < 0) {
      throw new CommandFailure(Exit.USAGE, "--accept-data-loss must be 0 or more bytes");
    }
  }

  @Override
  public void run(ManagerClient managers) {
    String name = cluster.resolveName(managers);
    FailoverResponse plan = send(managers, name, true);
    if (plan.getFrom().equals(plan.getTo()) && plan.getFindingsCount() == 0) {
      context.out().println(plan.getTo() + " is already primary; nothing was done");
      return;
    }
    boolean ready = isPossible(plan) && hasNeededConfirmations(plan);
    if (dryRun || !ready) {
      print(plan, () -> ForcedFailoverText.format(name, plan));
    }
    if (!ready) {
      throw new CommandFailure(Exit.FAILED, describeRefusal(name, plan));
    }
    if (!dryRun) {
      execute(managers, name, plan);
    }
  }

  private FailoverResponse send(ManagerClient managers, String name, boolean only) {
    FailoverRequest.Builder request =
        FailoverRequest.newBuilder()
            .setCluster(name)
            .setTo(to)
            .setDryRun(only)
            .setRequestedBy(System.getProperty("user.name", "unknown"))
            .setPrimaryIsDown(primaryIsDown);
    if (acceptedBytes != null) {
      request.setAcceptDataLoss(acceptedBytes);
    }
    return only
        ? managers.query(operator -> operator.failover(request.build()))
        : managers.sendChange(operator -> operator.failover(request.build()));
  }

  private static boolean isPossible(FailoverResponse plan) {
    return plan.getFencing() != Fencing.FENCING_SEEN_ALIVE
        && plan.getFindingsList().stream().allMatch(FailoverFinding::getPassed);
  }

  private boolean hasNeededConfirmations(FailoverResponse plan) {
    return new OperatorStatement(primaryIsDown, Optional.ofNullable(acceptedBytes))
        .isSufficient(
            plan.getFencing() == Fencing.FENCING_PROVABLE,
            plan.getGapsCount() == 0,
            plan.hasLacksBytes() ? Optional.of(plan.getLacksBytes()) : Optional.empty());
  }

  /** Returns the reason for a refusal, with the complete command that would be accepted. */
  private static String describeRefusal(String name, FailoverResponse plan) {
    if (!isPossible(plan)) {
      return "%s cannot become primary now; nothing was done".formatted(plan.getTo());
    }
    StringBuilder command = new StringBuilder("primacy failover " + name + " --to " + plan.getTo());
    if (plan.getGapsCount() > 0) {
      command
          .append(" --accept-data-loss ")
          .append(plan.hasLacksBytes() ? "" + plan.getLacksBytes() : "BYTES");
    }
    if (plan.getFencing() == Fencing.FENCING_NEEDS_STATEMENT) {
      command.append(" --primary-is-down");
    }
    return "nothing was done. If you are sure and accept the risk, type: " + command;
  }

  private void execute(ManagerClient managers, String name, FailoverResponse plan) {
    if (!yes || plan.getOtherSiteBytes() > 0) {
      ForcedFailoverText.format(name, plan).forEach(context.err()::println);
      context.err().flush();
    }
    ConfirmationPrompt.ask(
        context, yes, "Make %s primary instead of %s?".formatted(plan.getTo(), plan.getFrom()));
    FailoverResponse response = send(managers, name, false);
    if (response.getOperation() == 0) {
      print(response, () -> ForcedFailoverText.format(name, response));
      throw new CommandFailure(
          Exit.FAILED,
          "the cluster's state has changed since the check: " + describeRefusal(name, response));
    }
    context.printMessage(
        "operation %d has started: failover %s -> %s"
            .formatted(response.getOperation(), response.getFrom(), response.getTo()));
    OperationRecord ended =
        new RequestedOperation(managers, name, response.getOperation())
            .awaitOutcome(wait, context::printMessage);
    print(ended, () -> List.of(ForcedFailoverText.describeOutcome(ended)));
    if (ended.getOutcome() != Outcome.OUTCOME_CONFIRMED
        || !ended.getChoice().getCandidate().equals(response.getTo())) {
      throw new CommandFailure(
          Exit.FAILED, "%s did not become primary; to see why: primacy explain".formatted(to));
    }
  }
}
