package dev.primacy.core.config;

import static dev.primacy.core.config.ConfigurationKeys.HBA;
import static dev.primacy.core.config.ConfigurationKeys.IDENT;
import static dev.primacy.core.config.ConfigurationKeys.INITDB;
import static dev.primacy.core.config.ConfigurationKeys.PREWARM_MAX_RATE;

import java.util.Collections;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * What all PostgreSQL servers of a cluster have in common.
 *
 * @param parameters values without quotes, by name in lower case
 * @param hba lines for {@code pg_hba.conf}
 * @param ident lines for {@code pg_ident.conf}
 * @param initdb the options that an operator set, by names such as {@code data_checksums}. A switch
 *     has the value {@code true} or {@code false}
 * @param prewarmMaxRate the bytes per second that a standby may read to warm its cache; 0 for none
 */
public record PostgresConfiguration(
    SortedMap<String, String> parameters,
    List<String> hba,
    List<String> ident,
    SortedMap<String, String> initdb,
    BackupSettings backup,
    CloneSettings cloning,
    SourceSettings source,
    long prewarmMaxRate) {

  public static final PostgresConfiguration NONE = of(KeyValues.DEFAULTS, new TreeMap<>());

  /** The configuration that follows from the values of the keys, with these parameters. */
  public static PostgresConfiguration of(KeyValues values, SortedMap<String, String> parameters) {
    return new PostgresConfiguration(
        parameters,
        values.get(HBA),
        values.get(IDENT),
        collectInitdbOptions(values),
        BackupSettings.of(values),
        CloneSettings.of(values),
        SourceSettings.of(values),
        values.get(PREWARM_MAX_RATE));
  }

  /** Leaves the defaults out. Otherwise a default that is written out would count as a change. */
  private static SortedMap<String, String> collectInitdbOptions(KeyValues values) {
    SortedMap<String, String> options = new TreeMap<>();
    for (ConfigurationKey<?> key : ConfigurationKeys.all()) {
      if (key.name().startsWith(INITDB) && !values.isDefault(key)) {
        options.put(key.name().substring(INITDB.length()), values.get(key).toString());
      }
    }
    return options;
  }

  public PostgresConfiguration {
    parameters = Collections.unmodifiableSortedMap(new TreeMap<>(parameters));
    hba = List.copyOf(hba);
    ident = List.copyOf(ident);
    initdb = Collections.unmodifiableSortedMap(new TreeMap<>(initdb));
  }

  /** A configuration without another site. */
  public PostgresConfiguration(
      SortedMap<String, String> parameters,
      List<String> hba,
      List<String> ident,
      SortedMap<String, String> initdb,
      BackupSettings backup,
      CloneSettings cloning) {
    this(
        parameters,
        hba,
        ident,
        initdb,
        backup,
        cloning,
        SourceSettings.NONE,
        PREWARM_MAX_RATE.defaultValue());
  }

  public PostgresConfiguration withSource(SourceSettings other) {
    return new PostgresConfiguration(
        parameters, hba, ident, initdb, backup, cloning, other, prewarmMaxRate);
  }

  public PostgresConfiguration with(BackupSettings newBackup, CloneSettings newCloning) {
    return new PostgresConfiguration(
        parameters, hba, ident, initdb, newBackup, newCloning, source, prewarmMaxRate);
  }
}
