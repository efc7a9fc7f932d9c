package dev.primacy.postgres.config;

import dev.primacy.os.Deadline;
import dev.primacy.postgres.datadir.ControlData;
import dev.primacy.postgres.datadir.LocalServerSettings;
import dev.primacy.postgres.session.SuperuserSession;
import java.io.IOException;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The settings that must not be lower on a standby than they were on its primary. PostgreSQL stores
 * the primary's values in the control file, and a standby with less does not start.
 */
public final class StandbyLimits {

  /** The names of these settings, with the names of their entries in {@code pg_controldata}. */
  private static final Map<String, String> ENTRIES =
      new TreeMap<>(
          Map.of(
              "max_connections", "max_connections setting",
              "max_worker_processes", "max_worker_processes setting",
              "max_wal_senders", "max_wal_senders setting",
              "max_prepared_transactions", "max_prepared_xacts setting",
              "max_locks_per_transaction", "max_locks_per_xact setting"));

  private static final Map<String, String> DEFAULTS =
      Map.of("max_connections", "100", "max_worker_processes", "8", "max_wal_senders", "10");
  private static final int FIRST_WITH_128_LOCKS = 19;

  public static final List<String> NAMES = List.copyOf(ENTRIES.keySet());

  private StandbyLimits() {}

  /**
   * Returns the lowest values with which a standby can start, for the settings that are too low.
   * PostgreSQL names the first of them, but its log may be in another language, or go to syslog.
   */
  public static SortedMap<String, String> computeRequired(
      LocalServerSettings config, String reason, Deadline deadline) throws IOException {
    SortedMap<String, String> needed = new TreeMap<>();
    ControlData control;
    try {
      control = ControlData.of(config, config.directory(), deadline);
    } catch (IOException e) {
      // The server's own reason for the failed start says more than this error.
      return needed;
    }
    Map<String, String> written = ConfigurationFiles.readEffectiveValues(config);
    for (String name : NAMES) {
      long least = control.getLong(ENTRIES.getOrDefault(name, name));
      String own = written.getOrDefault(name, getDefault(name, config.readMajorVersion()));
      if (reason.contains(name) || (own.matches("\\d{1,9}") && Long.parseLong(own) < least)) {
        needed.put(name, Long.toString(least));
      }
    }
    return needed;
  }

  private static String getDefault(String name, int majorVersion) {
    if (name.equals("max_locks_per_transaction")) {
      return majorVersion >= FIRST_WITH_128_LOCKS ? "128" : "64";
    }
    return DEFAULTS.getOrDefault(name, "0");
  }

  /**
   * Returns whether a running standby has replayed a higher value than its own. PostgreSQL then
   * pauses its replay.
   */
  public static boolean areTooLow(SuperuserSession session, LocalServerSettings config)
      throws SQLException, IOException {
    ControlData control =
        ControlData.of(config, config.directory(), Deadline.after(config.times().effect()));
    for (Map.Entry<String, String> limit : ENTRIES.entrySet()) {
      long own = session.queryOne("show " + limit.getKey(), row -> row.getLong(1));
      if (own < control.getLong(limit.getValue())) {
        return true;
      }
    }
    return false;
  }
}
