package dev.primacy.core.config;

import static dev.primacy.core.config.ConfigurationKeys.CLONE_COMMAND;
import static dev.primacy.core.config.ConfigurationKeys.CLONE_FROM;
import static dev.primacy.core.config.ConfigurationKeys.CLONE_MAX_RATE;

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

  public static final CloneSettings DEFAULT = of(KeyValues.DEFAULTS);

  static CloneSettings of(KeyValues values) {
    return new CloneSettings(
        values.get(CLONE_COMMAND), values.get(CLONE_FROM), values.get(CLONE_MAX_RATE));
  }

  @Override
  public String toString() {
    return "clone settings";
  }
}
