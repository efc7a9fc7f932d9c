package dev.primacy.tls;

import java.time.Instant;

/** The time of day. Only the end of a certificate depends on it. */
final class WallClock {

  private WallClock() {}

  static Instant now() {
    return Instant.now();
  }
}
