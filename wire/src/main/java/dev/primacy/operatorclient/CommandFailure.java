package dev.primacy.operatorclient;

/**
 * Thrown to end a command with an error message and an exit code. The message says what is wrong,
 * where, and how to fix it.
 */
public final class CommandFailure extends RuntimeException {

  private final Exit exit;

  public CommandFailure(Exit exit, String message) {
    super(message);
    this.exit = exit;
  }

  public Exit exit() {
    return exit;
  }
}
