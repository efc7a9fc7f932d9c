package dev.primacy.pooler;

import dev.primacy.os.BackgroundTask;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * Runs a check in the background, because it may wait for the network or a name server. A change of
 * primary must not wait for either.
 */
public final class BackgroundCheck {

  private static final Duration INTERVAL = Duration.ofSeconds(5);
  private static final Duration FIRST_RESULT_TIMEOUT = Duration.ofMillis(200);

  private final BackgroundTask task;
  private volatile Optional<String> finding = Optional.empty();
  private boolean hasStarted;

  public BackgroundCheck(String name) {
    task = BackgroundTask.create(name);
  }

  /**
   * Starts the check if it is due, and returns its last finding. While there is a finding, the
   * check is always due.
   */
  public Optional<String> poll(Supplier<Optional<String>> check) {
    if (finding.isPresent()) {
      task.postpone(Duration.ZERO);
    }
    task.start(INTERVAL, () -> finding = check.get());
    if (!hasStarted) {
      hasStarted = true;
      boolean _ = task.awaitIdle(FIRST_RESULT_TIMEOUT);
    }
    return finding;
  }
}
