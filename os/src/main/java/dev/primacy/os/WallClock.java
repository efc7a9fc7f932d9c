package dev.primacy.os;

import java.time.Clock;
import java.time.Instant;

/** The time of day, for certificates and for times that people read. No failover depends on it. */
public final class WallClock {

  private WallClock() {}

  public static Instant now() {
    return Instant.now();
  }

  public static long millis() {
    return System.currentTimeMillis();
  }

  public static Clock clock() {
    return Clock.systemUTC();
  }
}
