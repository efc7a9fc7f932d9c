package dev.primacy.cli.command;

import dev.primacy.operatorclient.CommandFailure;
import dev.primacy.operatorclient.Exit;
import dev.primacy.operatorclient.Progress;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Repeats a query until it returns a result or the time limit is reached. The intervals grow to a
 * second, so that the queries do not take the processor from the work that they wait for.
 *
 * @param goal completes "waiting for", in the lines that show the progress
 */
public record Poller(Progress progress, String goal, Duration limit, Duration interval) {

  private static final Duration MAX_INTERVAL = Duration.ofSeconds(1);

  public Poller(Progress progress, String goal, Duration limit) {
    this(progress, goal, limit, Duration.ofMillis(50));
  }

  public <T> Optional<T> pollUntil(Supplier<Optional<T>> question) {
    return pollWhileAdvancing(_ -> question.get());
  }

  /** Like the other polls, but the question can restart the timeout when it sees progress. */
  public <T> Optional<T> pollWhileAdvancing(Function<ProgressTimeout, Optional<T>> question) {
    return progress.await("waiting for " + goal, () -> poll(question));
  }

  private <T> Optional<T> poll(Function<ProgressTimeout, Optional<T>> question) {
    long begun = System.nanoTime();
    ProgressTimeout timeout = new ProgressTimeout(limit);
    while (true) {
      Optional<T> answer = question.apply(timeout);
      if (answer.isPresent() || timeout.hasPassed()) {
        return answer;
      }
      long grown = Math.min((System.nanoTime() - begun) / 4, MAX_INTERVAL.toNanos());
      LockSupport.parkNanos(Math.max(interval.toNanos(), grown));
      if (Thread.interrupted()) {
        throw new CommandFailure(Exit.FAILED, "interrupted");
      }
    }
  }
}
