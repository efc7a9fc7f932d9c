package dev.primacy.core.config;

import java.util.Optional;

/**
 * How a standby gets a new data directory. A copy of the primary is always the last resort.
 *
 * @param command restores a backup into the directory {@code %d}; it may hold secrets
 * @param fromStandby whether any standby is copied rather than the primary
 * @param maxRate the bytes per second that {@code pg_basebackup} may copy; empty for no limit
 */
public record CloneSettings(Optional<String> command, boolean fromStandby, Optional<Long> maxRate) {

  public static final CloneSettings DEFAULT =
      new CloneSettings(Optional.empty(), false, Optional.empty());

  @Override
  public String toString() {
    return "clone settings";
  }
}
