package dev.primacy.operatorclient;

import java.time.Duration;

/** Lets a command wait. */
public final class Waits {

  private Waits() {}

  /** Sleeps, and ends the command if its thread is interrupted. */
  public static void sleep(Duration time) {
    try {
      Thread.sleep(time);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new CommandFailure(Exit.FAILED, "interrupted");
    }
  }
}
