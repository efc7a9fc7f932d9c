package dev.primacy.monitor;

import dev.primacy.api.v1.ServerInventory;
import dev.primacy.postgres.OwnedSettings;
import dev.primacy.postgres.datadir.LocalServerSettings;
import dev.primacy.postgres.session.SuperuserSession;
import java.sql.SQLException;
import java.util.Set;
import java.util.regex.Pattern;

/** Reads a server's configuration files, so that a manager can compare them with another's. */
final class FileSettings {

  // Text values are read only as a hash, because any of them may hold a password. The same holds
  // for the settings of a library that is not loaded.
  private static final String LAST_LINES =
      """
      select distinct on (1) substr(lower(f.name), 1, 200),
        case when s.vartype <> 'string' and f.setting ~ '^[[:alnum:]_.-]{1,60}$' then f.setting
          else '#' || hashtext(f.setting) end,
        f.sourcefile like '%/postgresql.auto.conf'
      from pg_file_settings f left join pg_settings s on lower(s.name) = lower(f.name)
      where f.name is not null and f.setting is not null order by 1, f.seqno desc limit 1000
      """;

  private static final Pattern OF_ONE_HOST_OR_ROLE =
      Pattern.compile(
          "listen_addresses|port|unix_socket_.*|cluster_name|data_directory|.*_file|primacy\\..*"
              + "|recovery_.*|max_standby_.*|wal_receiver_.*|hot_standby_feedback"
              + "|archive_cleanup_command|sync_replication_slots|synchronized_standby_slots");

  private record Line(String name, String value, boolean isAltered) {}

  private FileSettings() {}

  /** Returns an inventory with only these settings. */
  static ServerInventory.Builder read(SuperuserSession session, LocalServerSettings config)
      throws SQLException {
    Set<String> owned = OwnedSettings.buildDetachedSettings(config).keySet();
    ServerInventory.Builder found = ServerInventory.newBuilder();
    for (Line line :
        session.query(
            LAST_LINES, row -> new Line(row.getString(1), row.getString(2), row.getBoolean(3)))) {
      if (!owned.contains(line.name()) && !OF_ONE_HOST_OR_ROLE.matcher(line.name()).matches()) {
        found.putFileSettings(line.name(), line.value());
        if (line.isAltered()) {
          found.addAlteredSettings(line.name());
        }
      }
    }
    return found;
  }
}
