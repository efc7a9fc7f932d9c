package dev.primacy.core.config;

import static dev.primacy.core.config.ConfigurationKeys.HBA;
import static dev.primacy.core.config.ConfigurationKeys.IDENT;
import static dev.primacy.core.config.ConfigurationKeys.INITDB;
import static dev.primacy.core.config.ConfigurationKeys.PARAMETERS;
import static dev.primacy.core.config.ConfigurationKeys.PREWARM_MAX_RATE;
import static dev.primacy.core.config.ConfigurationKeys.getParametersPrefix;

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
 * @param byRole what differs between the primary and the standbys; see {@link #resolveFor}
 */
public record PostgresConfiguration(
    SortedMap<String, String> parameters,
    List<String> hba,
    List<String> ident,
    SortedMap<String, String> initdb,
    BackupSettings backup,
    CloneSettings cloning,
    SourceSettings source,
    long prewarmMaxRate,
    SettingsByRole byRole) {

  public static final PostgresConfiguration NONE = of(KeyValues.DEFAULTS, new TreeMap<>());

  /**
   * The configuration that follows from the values of the keys, with these parameters.
   *
   * @param parameters by their whole keys, such as {@code parameters_primary.jit}
   */
  public static PostgresConfiguration of(KeyValues values, SortedMap<String, String> parameters) {
    return new PostgresConfiguration(
        selectSection(parameters, PARAMETERS),
        values.get(HBA),
        values.get(IDENT),
        collectInitdbOptions(values),
        BackupSettings.of(values),
        CloneSettings.of(values),
        SourceSettings.of(values),
        values.get(PREWARM_MAX_RATE),
        SettingsByRole.of(
            values,
            selectSection(parameters, getParametersPrefix(ServerRole.PRIMARY)),
            selectSection(parameters, getParametersPrefix(ServerRole.STANDBY))));
  }

  private static SortedMap<String, String> selectSection(
      SortedMap<String, String> all, String prefix) {
    SortedMap<String, String> section = new TreeMap<>();
    all.forEach((key, value) -> {
      if (key.startsWith(prefix)) {
        section.put(key.substring(prefix.length()), value);
      }
    });
    return section;
  }

  /** Returns all parameters, by their whole keys. */
  public SortedMap<String, String> listParametersByKey() {
    SortedMap<String, String> all = new TreeMap<>();
    parameters.forEach((name, value) -> all.put(PARAMETERS + name, value));
    for (ServerRole role : ServerRole.values()) {
      byRole
          .getParameters(role)
          .forEach((name, value) -> all.put(getParametersPrefix(role) + name, value));
    }
    return all;
  }

  /** Returns what a server has in this role, as if all servers had it. */
  public PostgresConfiguration resolveFor(ServerRole role) {
    SortedMap<String, String> all = new TreeMap<>(parameters);
    all.putAll(byRole.getParameters(role));
    return new PostgresConfiguration(
        all,
        byRole.getHba(role).isEmpty() ? hba : byRole.getHba(role),
        byRole.getIdent(role).isEmpty() ? ident : byRole.getIdent(role),
        initdb,
        backup,
        cloning,
        source,
        prewarmMaxRate,
        SettingsByRole.NONE);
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

  /** A configuration without another site, and the same in each role. */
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
        PREWARM_MAX_RATE.defaultValue(),
        SettingsByRole.NONE);
  }

  public PostgresConfiguration withSource(SourceSettings other) {
    return new PostgresConfiguration(
        parameters, hba, ident, initdb, backup, cloning, other, prewarmMaxRate, byRole);
  }

  public PostgresConfiguration with(BackupSettings newBackup, CloneSettings newCloning) {
    return new PostgresConfiguration(
        parameters, hba, ident, initdb, newBackup, newCloning, source, prewarmMaxRate, byRole);
  }
}
