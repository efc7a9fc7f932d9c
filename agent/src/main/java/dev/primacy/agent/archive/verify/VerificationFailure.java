package dev.primacy.agent.archive.verify;

/**
 * Ends a verification, or the restore of a copy. The message says what is wrong and what to do, and
 * holds no secret.
 */
public final class VerificationFailure extends Exception {

  private final String output;

  VerificationFailure(String message) {
    this(message, "");
  }

  VerificationFailure(String message, String output) {
    super(message);
    this.output = output;
  }

  /** Returns what the failed program has printed, which may hold secrets. */
  public String output() {
    return output;
  }
}
