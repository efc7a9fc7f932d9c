package dev.primacy.chaos;

/**
 * The time of day, to compare with the times that the managers on this machine write to their log.
 */
final class WallClock {
  private WallClock() {}

  static long millis() {
    return System.currentTimeMillis();
  }
}
