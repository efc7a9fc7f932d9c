package dev.primacy.postgres;

import dev.primacy.core.durability.DurabilityRule;
import dev.primacy.postgres.datadir.AdoptionMarkerFile;
import dev.primacy.postgres.datadir.LocalServerSettings;
import dev.primacy.postgres.session.SuperuserSession;
import java.sql.SQLException;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * Defines the PostgreSQL settings that Primacy owns in {@code postgresql.auto.conf}. Settings that
 * never change are also passed on the command line, which overrides every file while the server
 * runs.
 */
public final class OwnedSettings {

  public static final String STANDBY_NAMES = "synchronous_standby_names";
  public static final String PRIMARY_CONNINFO = "primary_conninfo";
  public static final String PRIMARY_SLOT = "primary_slot_name";
  public static final String RESTORE_COMMAND = "restore_command";
  public static final List<String> RECOVERY_TARGETS =
      Stream.of("", "_lsn", "_name", "_time", "_xid")
          .map(kind -> "recovery_target" + kind)
          .toList();

  public static final String COMMIT = "synchronous_commit";
  private static final String FULL_PAGES = "full_page_writes";

  private static final int LAST_WITH_TRIGGER_FILE = 15;
  private static final int FIRST_WITH_SHUTDOWN_TIMEOUT = 19;

  private OwnedSettings() {}

  /**
   * Returns the settings that never change. Without them an acknowledged commit might be on no
   * disk, or the server might restart without its agent. {@code ALTER SYSTEM} cannot change them,
   * because they are on the command line.
   */
  public static SortedMap<String, String> buildConstantSettings(LocalServerSettings config) {
    SortedMap<String, String> settings = new TreeMap<>();
    settings.put(COMMIT, chooseSynchronousCommit(config));
    settings.put("fsync", "on");
    // A file system without torn pages does not need full_page_writes, so the host's configuration
    // can switch that setting off.
    settings.put(FULL_PAGES, config.parameters().getOrDefault(FULL_PAGES, "on"));
    // After a failed sync the data may be lost, even if the next sync succeeds.
    settings.put("data_sync_retry", "off");
    // The agent decides on a restart, not the postmaster. Crash recovery can make commits visible
    // that no other node has.
    settings.put("restart_after_crash", "off");
    return settings;
  }

  /**
   * Returns the settings for the command line: the constants, and nothing that ends recovery early.
   * A recovery target that is left from a restore would keep a standby from its newest WAL. It is
   * not cleared in the files, because then it would be cleared in every restored backup as well.
   */
  public static SortedMap<String, String> buildCommandLineSettings(
      LocalServerSettings config, int majorVersion) {
    SortedMap<String, String> settings = buildConstantSettings(config);
    settings.put(COMMIT, "on");
    RECOVERY_TARGETS.forEach(name -> settings.put(name, ""));
    if (majorVersion <= LAST_WITH_TRIGGER_FILE) {
      settings.put("promote_trigger_file", "");
    }
    if (majorVersion >= FIRST_WITH_SHUTDOWN_TIMEOUT) {
      // Otherwise a clean stop could end before the target of a switchover has all WAL.
      settings.put("wal_sender_shutdown_timeout", "-1");
    }
    return settings;
  }

  /**
   * Returns all owned settings for a server without an order to be primary: no upstream, and the
   * sentinel as durability rule.
   */
  public static SortedMap<String, String> buildDetachedSettings(LocalServerSettings config) {
    SortedMap<String, String> settings = buildConstantSettings(config);
    settings.put(STANDBY_NAMES, DurabilityRule.SENTINEL);
    settings.put(PRIMARY_CONNINFO, "");
    settings.put(RESTORE_COMMAND, "");
    settings.put(PRIMARY_SLOT, "");
    settings.put("recovery_target_timeline", "latest");
    // With the default of 5 s, a standby would notice a promotion or a new upstream that much
    // later.
    settings.put("wal_retrieve_retry_interval", "100ms");
    settings.put("wal_receiver_status_interval", "1s");
    // Otherwise a start after a crash syncs each file, which takes ten times as long.
    settings.put("recovery_init_sync_method", "syncfs");
    return settings;
  }

  /**
   * Returns the value for {@code synchronous_commit}. Sessions that were opened before an adoption
   * take this setting from the configuration files, and must not lose {@code remote_apply}.
   */
  public static String chooseSynchronousCommit(LocalServerSettings config) {
    return config.cluster().policy().remoteApply()
            && AdoptionMarkerFile.hasFact(config.dataDir(), AdoptionMarkerFile.Fact.REMOTE_APPLY)
        ? "remote_apply"
        : "on";
  }

  /**
   * Returns whether a reload has any effect. A single unknown name or syntax error in any file
   * makes PostgreSQL ignore the whole reload silently.
   */
  public static boolean areFilesValid(SuperuserSession session) throws SQLException {
    return session.queryOne(
        "select coalesce(bool_or(applied), false) from pg_file_settings", row -> row.getBoolean(1));
  }

  public static String readFileErrors(SuperuserSession session) throws SQLException {
    return session.queryOne(
        """
        select coalesce(string_agg(format('%s:%s: %s: %s', sourcefile, sourceline, name, error), '; '), 'no error shown')
        from pg_file_settings where error is not null
        """,
        row -> row.getString(1));
  }
}
