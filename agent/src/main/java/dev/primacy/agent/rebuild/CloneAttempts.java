package dev.primacy.agent.rebuild;

import dev.primacy.core.effect.LocalEffect.Clone;
import dev.primacy.postgres.process.EffectOutcome;
import java.util.Optional;

/**
 * Decides whether a failed clone is tried again. Only a base backup loads its source, so no other
 * attempt counts. A lack of space does not count either, because {@link DiskSpaceWait} waits for
 * that. Any thread may call it.
 */
final class CloneAttempts {

  static final int MAX_BASE_BACKUPS = 20;

  private Optional<Clone> clone = Optional.empty();
  private int failedBackups;
  private String lastError = "";

  /** Returns the failure that replaces this attempt; empty if the attempt may run. */
  synchronized Optional<EffectOutcome> begin(Clone next) {
    if (clone.filter(next::equals).isEmpty()) {
      reset();
    }
    clone = Optional.of(next);
    return isExhausted() ? Optional.of(buildRefusal()) : Optional.empty();
  }

  /** Records how an attempt has ended, and returns that as operators should see it. */
  synchronized EffectOutcome record(EffectOutcome outcome, boolean hasBegunBaseBackup) {
    if (!(outcome instanceof EffectOutcome.Failed failed)) {
      reset();
    } else if (hasBegunBaseBackup && !RewindAttempts.lacksSpace(failed)) {
      failedBackups++;
      lastError = failed.reason();
    }
    return isExhausted() ? buildRefusal() : outcome;
  }

  synchronized void reset() {
    failedBackups = 0;
  }

  synchronized boolean isExhausted() {
    return failedBackups >= MAX_BASE_BACKUPS;
  }

  private EffectOutcome buildRefusal() {
    return EffectOutcome.failed(
        "the agent stopped retrying after %d base backups; remove the cause, then restart the agent; last error: %s"
            .formatted(failedBackups, lastError));
  }
}
