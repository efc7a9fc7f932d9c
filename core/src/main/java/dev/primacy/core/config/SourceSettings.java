package dev.primacy.core.config;

import static dev.primacy.core.config.ConfigurationKeys.SOURCE_ARCHIVE;
import static dev.primacy.core.config.ConfigurationKeys.SOURCE_HOSTS;
import static dev.primacy.core.config.ConfigurationKeys.SOURCE_MAX_DATA_LOSS;
import static dev.primacy.core.config.ConfigurationKeys.SOURCE_SLOT;

import java.util.List;

/**
 * The other site, from which a standby cluster gets its WAL. A cluster with a primary only watches
 * it.
 *
 * @param hosts the {@code host:port} of each server that may be its primary
 * @param archive whether WAL also comes from {@code backup.restore_command}
 * @param slot the physical replication slot that the standby leader keeps there
 * @param maxDataLoss how many bytes of WAL a node discards without proof, after a promotion there
 */
public record SourceSettings(List<String> hosts, boolean archive, String slot, long maxDataLoss) {
  public static final SourceSettings NONE = of(KeyValues.DEFAULTS);

  static SourceSettings of(KeyValues values) {
    return new SourceSettings(
        values.get(SOURCE_HOSTS),
        values.get(SOURCE_ARCHIVE),
        values.get(SOURCE_SLOT),
        values.get(SOURCE_MAX_DATA_LOSS));
  }

  public SourceSettings {
    hosts = List.copyOf(hosts);
  }

  /** Settings that allow no loss. */
  public SourceSettings(List<String> hosts, boolean archive, String slot) {
    this(hosts, archive, slot, 0);
  }

  /** These settings with other hosts. */
  public SourceSettings withHosts(List<String> next) {
    return new SourceSettings(next, archive, slot, maxDataLoss);
  }

  public boolean isConfigured() {
    return archive || !hosts.isEmpty();
  }
}
