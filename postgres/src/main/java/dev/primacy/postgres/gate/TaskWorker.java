package dev.primacy.postgres.gate;

import dev.primacy.core.reconciliation.Worker;
import dev.primacy.os.BackgroundTask;
import java.time.Duration;

/**
 * Runs rounds of reconciliation in the background, where one that hangs or fails affects no other.
 */
public record TaskWorker(BackgroundTask task) implements Worker {
  public TaskWorker(String name) {
    this(BackgroundTask.create(name));
  }

  @Override
  public boolean tryStart(Duration interval, Round round) {
    return task.tryStart(interval, round::run);
  }
}
