package dev.primacy.consensus.ratis;

import dev.primacy.consensus.SubmissionResult;
import dev.primacy.consensus.SubmissionResult.Proof;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Confirms this manager's leadership, with one log entry for all callers that wait at the same
 * time.
 *
 * <p>At most one such entry is under way. Callers that arrive meanwhile wait for the next one,
 * because the present one may have been submitted before their call.
 */
final class LeadershipConfirmer {

  private final Supplier<CompletionStage<SubmissionResult<Proof>>> propose;

  private @Nullable CompletableFuture<SubmissionResult<Proof>> waiting;

  private boolean underWay;

  LeadershipConfirmer(Supplier<CompletionStage<SubmissionResult<Proof>>> propose) {
    this.propose = propose;
  }

  CompletionStage<SubmissionResult<Proof>> confirm() {
    CompletableFuture<SubmissionResult<Proof>> mine;
    boolean first;
    synchronized (this) {
      if (waiting == null) {
        waiting = new CompletableFuture<>();
      }
      mine = waiting;
      first = !underWay;
      underWay = true;
    }
    if (first) {
      submit();
    }
    return mine.minimalCompletionStage();
  }

  private void submit() {
    CompletableFuture<SubmissionResult<Proof>> sharing;
    synchronized (this) {
      if (waiting == null) {
        underWay = false;
        return;
      }
      sharing = waiting;
      waiting = null;
    }
    propose
        .get()
        .whenComplete((answer, bug) -> {
          // Start the next round first: the callers that get their answer now may take long to
          // handle it.
          submit();
          if (bug == null) {
            sharing.complete(answer);
          } else {
            sharing.completeExceptionally(bug);
          }
        });
  }
}
