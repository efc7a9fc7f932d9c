package dev.primacy.agent.managers;

import dev.primacy.api.v1.ActivityFound;
import dev.primacy.api.v1.QueryActivity;
import dev.primacy.monitor.ActivityInspector;
import dev.primacy.os.TaskSupervisor;
import java.util.concurrent.Semaphore;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Answers managers who ask for the activity on this agent's own server before a switchover. Each
 * query has its own thread and session, so that the agent's loop does not wait for it.
 */
public final class ActivityResponder {

  /**
   * Limits the queries that run at the same time. Each query takes at most about 2 s, so the
   * commands of one operator stay within this limit.
   */
  private static final int MAX_CONCURRENT = 2;

  private final Supplier<ActivityInspector.Result> inspector;
  private final Consumer<ActivityFound> answers;
  private final Semaphore permits = new Semaphore(MAX_CONCURRENT);

  public ActivityResponder(
      Supplier<ActivityInspector.Result> inspector, Consumer<ActivityFound> answers) {
    this.inspector = inspector;
    this.answers = answers;
  }

  public void handle(QueryActivity question) {
    if (permits.tryAcquire()) {
      TaskSupervisor.spawn("inspect", () -> inspectAndAnswer(question));
    }
  }

  private void inspectAndAnswer(QueryActivity question) {
    try {
      ActivityFound.Builder answer = ActivityFound.newBuilder().setQuestion(question.getQuestion());
      switch (inspector.get()) {
        case ActivityInspector.Result.Found(var found) -> answer.setFound(found);
        case ActivityInspector.Result.Failed(var reason) -> answer.setError(reason);
      }
      answers.accept(answer.build());
    } finally {
      permits.release();
    }
  }
}
