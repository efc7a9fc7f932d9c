package dev.primacy.core.document;

import static dev.primacy.core.document.ConfigurationKeys.ANALYZE;
import static dev.primacy.core.document.ConfigurationKeys.CLONE_COMMAND;
import static dev.primacy.core.document.ConfigurationKeys.CLONE_FROM;
import static dev.primacy.core.document.ConfigurationKeys.CLONE_MAX_RATE;
import static dev.primacy.core.document.ConfigurationKeys.DELAY;
import static dev.primacy.core.document.ConfigurationKeys.FALLBACK;
import static dev.primacy.core.document.ConfigurationKeys.FENCE;
import static dev.primacy.core.document.ConfigurationKeys.HBA;
import static dev.primacy.core.document.ConfigurationKeys.HISTORY_COPIED_UP_TO;
import static dev.primacy.core.document.ConfigurationKeys.IDENT;
import static dev.primacy.core.document.ConfigurationKeys.INITDB;
import static dev.primacy.core.document.ConfigurationKeys.ISOLATION_LIMIT;
import static dev.primacy.core.document.ConfigurationKeys.MAX_ARCHIVE_DELAY;
import static dev.primacy.core.document.ConfigurationKeys.MAX_DATA_LOSS;
import static dev.primacy.core.document.ConfigurationKeys.MAX_IN_A_ROW;
import static dev.primacy.core.document.ConfigurationKeys.MAX_LAG_LAST_SEEN;
import static dev.primacy.core.document.ConfigurationKeys.MAX_VERIFY_AGE;
import static dev.primacy.core.document.ConfigurationKeys.OTHER_ZONE;
import static dev.primacy.core.document.ConfigurationKeys.PARAMETERS;
import static dev.primacy.core.document.ConfigurationKeys.PREWARM_MAX_RATE;
import static dev.primacy.core.document.ConfigurationKeys.REMOTE_APPLY;
import static dev.primacy.core.document.ConfigurationKeys.RESTORE_COMMAND;
import static dev.primacy.core.document.ConfigurationKeys.SOURCE_ARCHIVE;
import static dev.primacy.core.document.ConfigurationKeys.SOURCE_HOSTS;
import static dev.primacy.core.document.ConfigurationKeys.SOURCE_MAX_DATA_LOSS;
import static dev.primacy.core.document.ConfigurationKeys.SOURCE_SLOT;
import static dev.primacy.core.document.ConfigurationKeys.STANDBYS;
import static dev.primacy.core.document.ConfigurationKeys.VERIFY_COMMAND;
import static dev.primacy.core.document.ConfigurationKeys.WHEN_DEGRADED;
import static java.nio.charset.StandardCharsets.UTF_8;

import dev.primacy.core.config.AsyncFallbackPolicy;
import dev.primacy.core.config.BackupSettings;
import dev.primacy.core.config.CloneSettings;
import dev.primacy.core.config.ClusterConfiguration;
import dev.primacy.core.config.LossPolicy;
import dev.primacy.core.config.Policy;
import dev.primacy.core.config.PostgresConfiguration;
import dev.primacy.core.config.SourceSettings;
import dev.primacy.core.units.Units;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.SequencedMap;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Predicate;

/** A configuration as keys with valid texts. Only {@link ConfigurationEdit} changes one. */
public final class ConfigurationDocument {

  private static final List<Map.Entry<String, String>> INITDB_DEFAULTS =
      List.of(
          Map.entry("encoding", "UTF8"),
          Map.entry("locale", "C.UTF-8"),
          Map.entry("data_checksums", "true"));

  private final SequencedMap<String, List<String>> values = new LinkedHashMap<>();

  public ConfigurationDocument(ClusterConfiguration configuration) {
    putPolicy(configuration.policy());
    PostgresConfiguration postgres = configuration.postgres();
    putBackup(postgres.backup());
    putCloning(postgres.cloning());
    put(
        PREWARM_MAX_RATE,
        postgres.prewarmMaxRate() == 0 ? "off" : Units.formatSize(postgres.prewarmMaxRate()));
    putSource(postgres.source());
    postgres.parameters().forEach((name, value) -> put(PARAMETERS + name, value));
    values.put(HBA, postgres.hba());
    values.put(IDENT, postgres.ident());
    INITDB_DEFAULTS.forEach(option -> put(INITDB + option.getKey(), option.getValue()));
    postgres.initdb().forEach((name, value) -> put(INITDB + name, value));
  }

  private void putPolicy(Policy policy) {
    put(DELAY, Units.formatTime(policy.times().failoverDelay()));
    put(MAX_LAG_LAST_SEEN, policy.loss().maxLagLastSeen().map(Units::formatSize).orElse("auto"));
    put(MAX_DATA_LOSS, policy.loss().maxDataLoss().map(Units::formatSize).orElse("auto"));
    put(MAX_IN_A_ROW, String.valueOf(policy.budget().maxInARow()));
    put(WHEN_DEGRADED, String.valueOf(policy.failoverWhenDegraded()));
    put(ANALYZE, String.valueOf(policy.failoverAnalyze()));
    put(ISOLATION_LIMIT, policy.isolationLimit().map(Units::formatTime).orElse("never"));
    put(FENCE, policy.loss().fence().name().toLowerCase(Locale.ROOT));
    put(STANDBYS, String.valueOf(policy.synchronousStandbys()));
    put(
        FALLBACK,
        switch (policy.synchronousFallback()) {
          case AsyncFallbackPolicy.BySize _ -> "auto";
          case AsyncFallbackPolicy.Never _ -> "never";
          case AsyncFallbackPolicy.After(Duration limit) -> Units.formatTime(limit);
        });
    put(REMOTE_APPLY, String.valueOf(policy.remoteApply()));
    put(OTHER_ZONE, String.valueOf(policy.otherZone()));
  }

  private void putBackup(BackupSettings backup) {
    backup.restoreCommand().ifPresent(command -> put(RESTORE_COMMAND, command));
    put(MAX_ARCHIVE_DELAY, Units.formatTime(backup.maxArchiveDelay()));
    backup.verifyCommand().ifPresent(command -> put(VERIFY_COMMAND, command));
    put(MAX_VERIFY_AGE, backup.maxVerifyAge().map(Units::formatTime).orElse("never"));
    if (backup.historyCopiedUpTo() > 0) {
      put(HISTORY_COPIED_UP_TO, Integer.toString(backup.historyCopiedUpTo()));
    }
  }

  private void putCloning(CloneSettings cloning) {
    cloning.command().ifPresent(command -> put(CLONE_COMMAND, command));
    put(CLONE_FROM, cloning.from().name().toLowerCase(Locale.ROOT));
    put(CLONE_MAX_RATE, cloning.maxRate().map(Units::formatSize).orElse("unlimited"));
  }

  /** Leaves the defaults out, because most clusters have no other site. */
  private void putSource(SourceSettings source) {
    if (!source.hosts().isEmpty()) {
      put(SOURCE_HOSTS, String.join(",", source.hosts()));
    }
    if (source.archive()) {
      put(SOURCE_ARCHIVE, "true");
    }
    if (!source.slot().equals(SourceSettings.NONE.slot())) {
      put(SOURCE_SLOT, source.slot());
    }
    if (source.maxDataLoss() > 0) {
      put(SOURCE_MAX_DATA_LOSS, Units.formatSize(source.maxDataLoss()));
    }
  }

  private SourceSettings toSourceSettings() {
    return new SourceSettings(
        get(SOURCE_HOSTS).isEmpty() ? List.of() : List.of(getText(SOURCE_HOSTS).split(",", -1)),
        Boolean.parseBoolean(getText(SOURCE_ARCHIVE)),
        get(SOURCE_SLOT).stream().findFirst().orElse(SourceSettings.NONE.slot()),
        Units.parseSize(getText(SOURCE_MAX_DATA_LOSS)).orElse(0L));
  }

  private BackupSettings toBackupSettings() {
    return new BackupSettings(
        get(RESTORE_COMMAND).stream().findFirst(),
        Units.parseTime(getText(MAX_ARCHIVE_DELAY)).orElseThrow(),
        get(VERIFY_COMMAND).stream().findFirst(),
        Units.parseTime(getText(MAX_VERIFY_AGE)),
        get(HISTORY_COPIED_UP_TO).stream().mapToInt(Integer::parseInt).findFirst().orElse(0));
  }

  private CloneSettings toCloneSettings() {
    return new CloneSettings(
        get(CLONE_COMMAND).stream().findFirst(),
        CloneSettings.From.valueOf(getText(CLONE_FROM).toUpperCase(Locale.ROOT)),
        Units.parseSize(getText(CLONE_MAX_RATE)));
  }

  Policy toPolicy() {
    Duration delay = Units.parseTime(getText(DELAY)).orElseThrow();
    int required = Integer.parseInt(getText(STANDBYS));
    LossPolicy loss =
        new LossPolicy(
            Units.parseSize(getText(MAX_DATA_LOSS)),
            Units.parseSize(getText(MAX_LAG_LAST_SEEN)),
            LossPolicy.Fence.valueOf(getText(FENCE).toUpperCase(Locale.ROOT)));
    return new Policy(
        required,
        toFallbackPolicy(),
        loss,
        Policy.Times.forDelay(delay),
        loss.withDefaultLimit(required).leaseFor(delay),
        new Policy.Budget(
            Integer.parseInt(getText(MAX_IN_A_ROW)), Policy.Budget.DEFAULT.resetAfter()),
        Units.parseTime(getText(ISOLATION_LIMIT)),
        Boolean.parseBoolean(getText(REMOTE_APPLY)),
        Boolean.parseBoolean(getText(OTHER_ZONE)),
        Boolean.parseBoolean(getText(WHEN_DEGRADED)),
        Boolean.parseBoolean(getText(ANALYZE)));
  }

  private AsyncFallbackPolicy toFallbackPolicy() {
    return Units.parseTime(getText(FALLBACK))
        .<AsyncFallbackPolicy>map(AsyncFallbackPolicy.After::new)
        .orElse(
            getText(FALLBACK).equals("auto")
                ? new AsyncFallbackPolicy.BySize()
                : new AsyncFallbackPolicy.Never());
  }

  PostgresConfiguration toPostgresConfiguration() {
    SortedMap<String, String> initdb = getSection(INITDB);
    // Otherwise a default that is written out would count as a change.
    INITDB_DEFAULTS.forEach(option -> initdb.remove(option.getKey(), option.getValue()));
    return new PostgresConfiguration(
        getSection(PARAMETERS),
        get(HBA),
        get(IDENT),
        initdb,
        toBackupSettings(),
        toCloneSettings(),
        toSourceSettings(),
        Units.parseSize(getText(PREWARM_MAX_RATE)).orElse(0L));
  }

  private SortedMap<String, String> getSection(String prefix) {
    SortedMap<String, String> byName = new TreeMap<>();
    keys().stream()
        .filter(key -> key.startsWith(prefix))
        .forEach(key -> byName.put(key.substring(prefix.length()), getText(key)));
    return byName;
  }

  /** All keys that have a value, also a default one, in the order in which they are shown. */
  public List<Setting> listSettings() {
    return keys().stream().map(key -> new Setting(key, get(key), "")).toList();
  }

  List<String> keys() {
    return List.copyOf(values.keySet());
  }

  List<String> get(String key) {
    return values.getOrDefault(key, List.of());
  }

  String getText(String key) {
    return String.join("\n", get(key));
  }

  int sizeInBytes() {
    return keys().stream().mapToInt(key -> (key + getText(key)).getBytes(UTF_8).length).sum();
  }

  private void put(String key, String value) {
    values.put(key, List.of(value));
  }

  void set(String key, List<String> texts) {
    values.put(key, List.copyOf(texts));
  }

  /** Gives these keys their defaults, and removes those that have none. */
  void reset(Predicate<String> keys) {
    values.keySet().removeIf(keys);
    new ConfigurationDocument(ClusterConfiguration.DEFAULT).values.forEach(values::putIfAbsent);
  }
}
