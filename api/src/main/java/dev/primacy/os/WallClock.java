package dev.primacy.os;

import java.time.Instant;

/** The time of day, for certificates and for times that people read. No decision uses it. */
public final class WallClock {

  private WallClock() {}

  public static Instant now() {
    return Instant.now();
  }
}
