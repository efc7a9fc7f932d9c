package dev.primacy.core.cluster;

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
 */
public record PostgresConfiguration(
    SortedMap<String, String> parameters,
    List<String> hba,
    List<String> ident,
    SortedMap<String, String> initdb,
    BackupSettings backup,
    CloneSettings cloning,
    SourceSettings source) {

  public static final PostgresConfiguration NONE =
      new PostgresConfiguration(
          new TreeMap<>(),
          List.of(),
          List.of(),
          new TreeMap<>(),
          BackupSettings.DEFAULT,
          CloneSettings.DEFAULT);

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
    this(parameters, hba, ident, initdb, backup, cloning, SourceSettings.NONE);
  }

  public PostgresConfiguration withSource(SourceSettings other) {
    return new PostgresConfiguration(parameters, hba, ident, initdb, backup, cloning, other);
  }

  public PostgresConfiguration with(BackupSettings newBackup, CloneSettings newCloning) {
    return new PostgresConfiguration(parameters, hba, ident, initdb, newBackup, newCloning, source);
  }
}
