package dev.primacy.core.config;

import java.time.Duration;
import java.util.Optional;

/**
 * Whether, and after how long, commits stop waiting for synchronous standbys that are missing. The
 * durability rule then has W = 0: commits wait for no standby.
 */
public sealed interface AsyncFallbackPolicy {

  /** Without enough synchronous standbys, commits wait forever. */
  record Never() implements AsyncFallbackPolicy {}

  /**
   * Once synchronous standbys have been missing for {@code limit}, the log allows asynchronous
   * commits.
   */
  record After(Duration limit) implements AsyncFallbackPolicy {}

  /** Never with two or more standbys; after ten seconds with a single one. */
  record BySize() implements AsyncFallbackPolicy {}

  /**
   * The time to wait before the fallback in a cluster of {@code standbys} standbys; empty means
   * never.
   */
  default Optional<Duration> computeDelayFor(int standbys) {
    return switch (this) {
      case Never _ -> Optional.empty();
      case After(Duration limit) -> Optional.of(limit);
      case BySize _ -> standbys >= 2 ? Optional.empty() : Optional.of(Duration.ofSeconds(10));
    };
  }
}
