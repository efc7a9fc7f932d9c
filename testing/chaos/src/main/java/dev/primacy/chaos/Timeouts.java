package dev.primacy.chaos;

import dev.primacy.core.config.ConfigurationKeys;
import dev.primacy.core.config.Policy;
import dev.primacy.core.units.Units;
import java.util.Locale;
import java.util.Map;

/** How long the tools of a benchmark wait before a failover. All get the same kind of setting. */
public enum Timeouts {
  /** What each tool has if nobody sets anything. */
  DEFAULT(Policy.Times.DEFAULT),
  /** The lowest that Patroni allows, and the lowest that Primacy's guides recommend. */
  LOWEST(Policy.Times.SHORT);

  public static final String HELP =
      "default: each tool's own timeouts. lowest: failover.delay=1200ms, and the lowest that Patroni allows. Default: default.";

  private final String delay;

  Timeouts(Policy.Times times) {
    this.delay = Units.formatTime(times.failoverDelay());
  }

  /** Returns the keys of Primacy's configuration. */
  public Map<String, String> buildSettings() {
    return Map.of(ConfigurationKeys.FAILOVER_DELAY.name(), delay);
  }

  /** Returns such as "the default timeouts (`failover.delay=5s`)". */
  public String describe() {
    return "the %s timeouts (`%s=%s`)"
        .formatted(name().toLowerCase(Locale.ROOT), ConfigurationKeys.FAILOVER_DELAY.name(), delay);
  }
}
