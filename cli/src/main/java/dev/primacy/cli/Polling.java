package dev.primacy.cli;

import dev.primacy.operatorclient.CommandFailure;
import dev.primacy.operatorclient.Exit;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;

/** Repeats a query until it returns a result or the time limit is reached. */
record Polling(Duration limit, Duration pause) {

  Polling(Duration limit) {
    this(limit, Duration.ofMillis(50));
  }

  <T> Optional<T> until(Supplier<Optional<T>> question) {
    long deadline = System.nanoTime() + limit.toNanos();
    while (true) {
      Optional<T> answer = question.get();
      if (answer.isPresent() || deadline - System.nanoTime() <= 0) {
        return answer;
      }
      LockSupport.parkNanos(pause.toNanos());
      if (Thread.interrupted()) {
        throw new CommandFailure(Exit.FAILED, "interrupted");
      }
    }
  }
}
