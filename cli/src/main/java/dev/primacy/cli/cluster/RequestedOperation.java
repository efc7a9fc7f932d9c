package dev.primacy.cli.cluster;

import dev.primacy.api.v1.ExplainRequest;
import dev.primacy.api.v1.ExplainResponse;
import dev.primacy.api.v1.NoActionReason;
import dev.primacy.api.v1.OperationRecord;
import dev.primacy.api.v1.Outcome;
import dev.primacy.cli.command.Poller;
import dev.primacy.operatorclient.CommandFailure;
import dev.primacy.operatorclient.Exit;
import dev.primacy.operatorclient.ManagerClient;
import dev.primacy.os.Deadline;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Predicate;

/** A failover or switchover that an operator requested, identified by its number in the log. */
record RequestedOperation(ManagerClient managers, String cluster, long operation) {
  private static final Duration PROGRESS_INTERVAL = Duration.ofSeconds(20);
  private static final Duration CHECK_INTERVAL = Duration.ofSeconds(5);

  /**
   * Waits until the operation has ended. This works across changes of the leader. The time of paced
   * checkpoints does not count.
   */
  OperationRecord awaitOutcome(int seconds, Consumer<String> onProgress) {
    return awaitOutcome(seconds, onProgress, () -> {});
  }

  /** Also runs {@code whilePaced} every few seconds while the checkpoints are paced. */
  OperationRecord awaitOutcome(int seconds, Consumer<String> onProgress, Runnable whilePaced) {
    return managers
        .progress()
        .await("waiting for " + describeGoal(), () -> follow(seconds, onProgress, whilePaced));
  }

  private String describeGoal() {
    return "operation " + operation + " to end";
  }

  private OperationRecord follow(int seconds, Consumer<String> onProgress, Runnable whilePaced) {
    long began = System.nanoTime();
    Deadline nextLine = Deadline.after(Duration.ZERO);
    while (true) {
      ExplainResponse answer =
          poll(
                  Duration.ofSeconds(seconds),
                  found -> hasEnded(found) || (seconds > 0 && isPaced(found)))
              .orElseThrow(() ->
                  new CommandFailure(
                      Exit.STILL_RUNNING,
                      "operation %d is still in progress; to see the result later: primacy history"
                          .formatted(operation)));
      if (hasEnded(answer)) {
        return answer.getOperation();
      }
      if (nextLine.hasPassed()) {
        nextLine = Deadline.after(PROGRESS_INTERVAL);
        onProgress.accept(
            "the primary writes its changed pages slowly, so that clients do not notice (%d s so far)"
                .formatted(Duration.ofNanos(System.nanoTime() - began).toSeconds()));
      }
      whilePaced.run();
      var _ = poll(CHECK_INTERVAL, found -> !isPaced(found));
    }
  }

  private Optional<ExplainResponse> poll(Duration limit, Predicate<ExplainResponse> isWanted) {
    ExplainRequest request =
        ExplainRequest.newBuilder().setCluster(cluster).setOperation(operation).build();
    return new Poller(managers.progress(), describeGoal(), limit)
        .pollUntil(() -> Optional.of(managers.query(o -> o.explain(request))).filter(isWanted));
  }

  private boolean hasEnded(ExplainResponse answer) {
    return answer.getOperation().getId() == operation
        && answer.getOperation().getOutcome() != Outcome.OUTCOME_UNDER_WAY;
  }

  private static boolean isPaced(ExplainResponse answer) {
    return answer.getWaiting() == NoActionReason.NO_ACTION_REASON_PACING_CHECKPOINT;
  }
}
