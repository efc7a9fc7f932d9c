package dev.primacy.core.speed;

import java.util.Optional;

/**
 * The work of a disk or of a host's network, for all programs together.
 *
 * @param operations reads and writes per second; 0 for a network
 * @param bytes per second, in both directions
 */
public record Throughput(long operations, long bytes) {

  static final Throughput NONE = new Throughput(0, 0);

  /**
   * Divides the growth of two counters by its time. Returns empty if they were reset, or no time
   * has passed.
   */
  public static Optional<Throughput> of(long operations, long bytes, long millis) {
    return operations < 0 || bytes < 0 || millis <= 0
        ? Optional.empty()
        : Optional.of(new Throughput(operations * 1000 / millis, bytes * 1000 / millis));
  }

  /**
   * Whether this is too little work to explain a wait: below a fifth of the highest throughput that
   * was seen. That threshold has lower bounds, which every healthy device reaches. It also has
   * upper bounds, because a cache may have served the peak.
   */
  boolean isLittle(Measurement.Part part, Throughput highest) {
    long fewestBytes = part == Measurement.Part.LINK ? 4L << 20 : 10L << 20;
    return operations < Math.clamp(highest.operations / 5, 50, 400)
        && bytes < Math.clamp(highest.bytes / 5, fewestBytes, 25L << 20);
  }

  Throughput max(Throughput other) {
    return new Throughput(Math.max(operations, other.operations), Math.max(bytes, other.bytes));
  }
}
