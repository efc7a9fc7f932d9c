package dev.primacy.operatorclient;

/** The ways in which a command can end, with their exit codes. Scripts rely on these codes. */
public enum Exit {
  DONE(0),
  /** The command was refused or failed; standard error says why. */
  FAILED(1),
  /** The command was called with wrong arguments. */
  USAGE(2),
  NO_MANAGER(3),
  /** The operation was not finished in time and may still complete, or routine work goes on. */
  STILL_RUNNING(4),
  /** Something on this host must be fixed first: the configuration, Java or PostgreSQL. */
  CONFIGURATION(78);

  private final int code;

  Exit(int code) {
    this.code = code;
  }

  public int code() {
    return code;
  }
}
