package dev.primacy.cli.cluster;

import dev.primacy.api.v1.ExplainRequest;
import dev.primacy.api.v1.ExplainResponse;
import dev.primacy.api.v1.NoActionReason;
import dev.primacy.api.v1.OperationRecord;
import dev.primacy.api.v1.Outcome;
import dev.primacy.cli.command.Poller;
import dev.primacy.cli.command.ProgressTimeout;
import dev.primacy.manager.diagnostics.NoActionText;
import dev.primacy.operatorclient.CommandFailure;
import dev.primacy.operatorclient.Exit;
import dev.primacy.operatorclient.ManagerClient;
import dev.primacy.os.Deadline;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;

/** A failover or switchover that an operator requested, identified by its number in the log. */
record RequestedOperation(ManagerClient managers, String cluster, long operation) {
  private static final Duration PROGRESS_INTERVAL = Duration.ofSeconds(20);
  private static final Duration CHECK_INTERVAL = Duration.ofSeconds(2);

  // The managers or the agent end each of these phases if it makes no progress.
  private static final Set<NoActionReason> SUPERVISED_PHASES =
      Set.of(
          NoActionReason.NO_ACTION_REASON_WRITING_CHECKPOINT,
          NoActionReason.NO_ACTION_REASON_WAITING_FOR_CHECKPOINT,
          NoActionReason.NO_ACTION_REASON_WAITING_FOR_TARGET,
          NoActionReason.NO_ACTION_REASON_WAITING_FOR_POOLERS,
          NoActionReason.NO_ACTION_REASON_WAITING_FOR_PRIMARY_TO_STOP,
          NoActionReason.NO_ACTION_REASON_PROMOTING);

  /**
   * Waits until the operation has ended, and shows its phases. This works across changes of the
   * leader.
   *
   * @param seconds how long to wait without progress; 0 waits for nothing
   */
  OperationRecord awaitOutcome(int seconds, Consumer<String> onProgress) {
    return awaitOutcome(seconds, onProgress, () -> {});
  }

  /** Also runs {@code duringCheckpoint} every few seconds of a long checkpoint. */
  OperationRecord awaitOutcome(
      int seconds, Consumer<String> onProgress, Runnable duringCheckpoint) {
    return managers
        .progress()
        .await(
            "waiting for " + describeGoal(),
            () -> follow(Duration.ofSeconds(seconds), onProgress, duringCheckpoint));
  }

  private String describeGoal() {
    return "operation " + operation + " to end";
  }

  private OperationRecord follow(
      Duration timeout, Consumer<String> onProgress, Runnable duringCheckpoint) {
    long began = System.nanoTime();
    ProgressTimeout stall = new ProgressTimeout(timeout);
    Deadline nextLine = Deadline.after(Duration.ZERO);
    String shown = "";
    while (true) {
      ExplainResponse answer = pollUntilEnded(timeout.isZero() ? timeout : CHECK_INTERVAL);
      if (hasEnded(answer)) {
        return answer.getOperation();
      }
      if (SUPERVISED_PHASES.contains(answer.getWaiting())) {
        stall.restart();
      } else if (timeout.isPositive()) {
        managers.fetchStatus(cluster).getClustersList().forEach(stall::observe);
      }
      if (stall.hasPassed()) {
        throw new CommandFailure(
            Exit.STILL_RUNNING,
            "operation %d is still in progress; to see the result later: primacy history"
                .formatted(operation));
      }
      String phase = NoActionText.describe(answer.getWaiting(), cluster);
      if (answer.getWaiting() == NoActionReason.NO_ACTION_REASON_WRITING_CHECKPOINT) {
        duringCheckpoint.run();
        phase += describeShutdownCheckpoint();
      }
      if (!phase.isEmpty() && (!phase.equals(shown) || nextLine.hasPassed())) {
        shown = phase;
        nextLine = Deadline.after(PROGRESS_INTERVAL);
        onProgress.accept(
            "%s (%d s so far)"
                .formatted(phase, Duration.ofNanos(System.nanoTime() - began).toSeconds()));
      }
    }
  }

  private String describeShutdownCheckpoint() {
    return managers.fetchStatus(cluster).getClusters(0).getNodesList().stream()
        .map(node -> Math.ceilDiv(node.getDetails().getLastCheckpointMillis(), 1000))
        .filter(seconds -> seconds > 0)
        .findFirst()
        .map("; expect the shutdown checkpoint to add up to %d s to the write gap"::formatted)
        .orElse("");
  }

  private ExplainResponse pollUntilEnded(Duration limit) {
    ExplainRequest request =
        ExplainRequest.newBuilder().setCluster(cluster).setOperation(operation).build();
    return new Poller(managers.progress(), describeGoal(), limit)
        .pollUntil(
            () -> Optional.of(managers.query(o -> o.explain(request))).filter(this::hasEnded))
        .orElseGet(() -> managers.query(o -> o.explain(request)));
  }

  private boolean hasEnded(ExplainResponse answer) {
    return answer.getOperation().getId() == operation
        && answer.getOperation().getOutcome() != Outcome.OUTCOME_UNDER_WAY;
  }
}
