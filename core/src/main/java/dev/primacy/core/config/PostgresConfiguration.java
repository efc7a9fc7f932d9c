package dev.primacy.core.config;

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

  /** Leaves more than half of a disk with 125 MB/s and 3,000 IOPS to replication. */
  public static final long DEFAULT_PREWARM_MAX_RATE = 50L << 20;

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
    this(
        parameters,
        hba,
        ident,
        initdb,
        backup,
        cloning,
        SourceSettings.NONE,
        DEFAULT_PREWARM_MAX_RATE);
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
