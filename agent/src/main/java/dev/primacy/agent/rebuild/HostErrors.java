package dev.primacy.agent.rebuild;

import dev.primacy.postgres.process.EffectOutcome;
import java.io.IOException;
import java.util.regex.Pattern;

/**
 * Recognizes the errors of a rebuild that a new copy would not fix, because the host, its settings
 * or a signal is the cause. PostgreSQL's programs have one exit code for all errors, so their words
 * must tell.
 */
final class HostErrors {
  private static final Pattern WORDS =
      Pattern.compile(
          "No space|quota|too large|Permission denied|not permitted|permissions|Read-only|Input/output"
              + "|Stale file|(out of|allocate|shared) memory|Too many open|temporarily|parameter|recovery target|recovery stop"
              + "|not registered|library|directory .* does not exist|by signal (?!6:|11:)"
              + "|could not access file|configuration file|pg_hba|wrong ownership|Unix-domain sockets"
              + "|could not be started|exit code (126|127|137)|did not end in time|access denied");

  private HostErrors() {}

  static boolean isNamedIn(String message) {
    return WORDS.matcher(message).find();
  }

  /** Leaves out I/O errors, because a new copy may get other blocks of the disk. */
  static boolean isCauseOf(EffectOutcome.Failed failure) {
    return failure.cause() == EffectOutcome.Cause.NO_SPACE
        || (isNamedIn(failure.reason()) && !failure.reason().contains("Input/output"));
  }

  static boolean isCauseOf(IOException failure) {
    return isCauseOf(EffectOutcome.failed(String.valueOf(failure.getMessage()), failure));
  }
}
