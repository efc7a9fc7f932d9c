package dev.primacy.agent.replication.source;

import dev.primacy.agent.replication.copy.CopySource;
import dev.primacy.core.id.Address;
import dev.primacy.os.BackgroundTask;
import dev.primacy.postgres.LocalInstance;
import dev.primacy.postgres.config.ArchiveGuard;
import dev.primacy.postgres.datadir.LocalServerSettings;
import dev.primacy.postgres.session.PrimacyDatabase;
import dev.primacy.postgres.session.Queries;
import dev.primacy.postgres.session.SuperuserSession;
import java.io.IOException;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds the settings of the source's primary that the standby leader lacks. Each site has its own
 * configuration, so a change at one is easily forgotten at the other.
 */
public final class SourceComparison {

  private static final Logger LOGGER = LoggerFactory.getLogger(SourceComparison.class);

  // The options of a rule may hold a password, so they are left out.
  private static final String LIBRARIES_AND_RULES =
      """
      select name, substr(btrim(replace(library, '$libdir/', ''), ' "'), 1, 200)
      from unnest(array['shared_preload_libraries', 'session_preload_libraries']) name,
        string_to_table(current_setting(name), ',') library
      union all
      select 'hba', substr(concat_ws(' ', type, array_to_string(database, ','),
        array_to_string(user_name, ','), address, netmask, auth_method), 1, 200)
      from pg_hba_file_rules where type <> 'local' and error is null
      limit 2000
      """;

  /** Creates the function that shows the replication role what only a superuser may query. */
  public static final String FUNCTION =
      "create or replace function primacy.libraries_and_rules(out text, out text) returns setof record"
          + " language sql security definer set search_path = pg_catalog, pg_temp as $body$"
          + LIBRARIES_AND_RULES
          + "$body$";

  private static final String MAY_CALL =
      "select where has_function_privilege(to_regprocedure('primacy.libraries_and_rules()'), 'execute')";

  private static final Duration INTERVAL = Duration.ofSeconds(15);
  private static final int MAX_VALUES = 3;

  private record Setting(String name, String value) {
    static Setting read(ResultSet row) throws SQLException {
      return new Setting(row.getString(1), row.getString(2));
    }
  }

  private final LocalInstance instance;
  private final BackgroundTask task = BackgroundTask.create("source-comparison");
  private volatile Map<String, String> missing = Map.of();
  // The source's settings are kept when the source is gone, because a promotion needs them then.
  // Only the task uses them.
  private List<Setting> ofSource = List.of();

  SourceComparison(LocalInstance instance) {
    this.instance = instance;
  }

  void startIfDue(Optional<String> primary) {
    task.start(INTERVAL, () -> compare(primary.flatMap(Address::parse)));
  }

  Map<String, String> missing() {
    return missing;
  }

  private void compare(Optional<Address> primary) throws SQLException, IOException {
    LocalServerSettings config = instance.config();
    List<Setting> theirs;
    try (SuperuserSession own =
        SuperuserSession.openForPolls(config, config.times().busyTimeout())) {
      if (primary.isPresent()) {
        readSource(new CopySource(config, primary.get()), PrimacyDatabase.exists(own));
      }
      theirs = new ArrayList<>(ofSource);
      theirs.removeAll(readFeatures(own.connectionForQueries()));
      theirs.removeAll(own.query(LIBRARIES_AND_RULES, Setting::read));
    }
    if (!config.cluster().postgres().byRole().listRules().isEmpty()) {
      theirs.removeIf(setting -> setting.name().equals("hba")); // a promotion brings other rules
    }
    Map<String, List<String>> values =
        theirs.stream()
            .collect(
                Collectors.groupingBy(
                    Setting::name, Collectors.mapping(Setting::value, Collectors.toList())));
    Map<String, String> found = new TreeMap<>();
    values.forEach((name, all) -> found.put(name, formatFirstFew(all)));
    missing = found;
  }

  private void readSource(CopySource source, boolean mayRunPrimacy) {
    try (Connection connection = source.connectToWatch()) {
      List<Setting> read = readFeatures(connection);
      if (mayRunPrimacy && !source.isForeign()) {
        read.addAll(readLibrariesAndRules(source));
      }
      ofSource = read;
    } catch (SQLException | IOException e) {
      // Other diagnostics report a source that is out of reach, or has no free connection.
      LOGGER.debug("the source's last known settings stay in use", e);
    }
  }

  /** Needs only the right to replicate, which every source grants. */
  private static List<Setting> readFeatures(Connection server) throws SQLException {
    List<Setting> used = new ArrayList<>();
    if (hasArchiver(server)) {
      used.add(new Setting("archive_mode", "on"));
    }
    if (show(server, "wal_level").equals("logical")) {
      used.add(new Setting("wal_level", "logical"));
    }
    if (show(server, "ssl").equals("on")) {
      used.add(new Setting("ssl", "on"));
    }
    return used;
  }

  /** Whether a server stores its WAL in an archive, or would do so as a primary. */
  public static boolean hasArchiver(Connection server) throws SQLException {
    return !show(server, "archive_mode").equals("off")
        && !(show(server, "archive_library").isEmpty()
            && show(server, "archive_command").matches(ArchiveGuard.PLACEHOLDER_COMMAND));
  }

  private static String show(Connection server, String name) throws SQLException {
    return Queries.queryAll(server, "SHOW " + name, row -> row.getString(1)).getFirst();
  }

  private static List<Setting> readLibrariesAndRules(CopySource source)
      throws SQLException, IOException {
    try (Connection connection = source.connect()) {
      return PrimacyDatabase.explainIfUntrusted(connection).isPresent()
              || Queries.queryAll(connection, MAY_CALL, _ -> true).isEmpty()
          ? List.of()
          : Queries.queryAll(
              connection, "select * from primacy.libraries_and_rules()", Setting::read);
    }
  }

  private static String formatFirstFew(List<String> values) {
    return values.stream().limit(MAX_VALUES).collect(Collectors.joining(", "))
        + (values.size() > MAX_VALUES ? " and %d more".formatted(values.size() - MAX_VALUES) : "");
  }
}
