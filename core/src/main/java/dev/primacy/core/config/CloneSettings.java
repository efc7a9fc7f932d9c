package dev.primacy.core.config;

import java.util.Optional;

/**
 * How a standby gets a new data directory. A copy of the primary is always the last resort.
 *
 * @param command restores a backup into the directory {@code %d}; it may hold secrets
 * @param from which server is copied if no standby has the tag {@code clone_source}
 * @param maxRate the bytes per second that {@code pg_basebackup} may copy; empty for no limit
 */
public record CloneSettings(Optional<String> command, From from, Optional<Long> maxRate) {

  /** The kind of server that a clone copies. */
  public enum From {
    PRIMARY,
    STANDBY
  }

  public static final CloneSettings DEFAULT =
      new CloneSettings(Optional.empty(), From.PRIMARY, Optional.empty());

  @Override
  public String toString() {
    return "clone settings";
  }
}
