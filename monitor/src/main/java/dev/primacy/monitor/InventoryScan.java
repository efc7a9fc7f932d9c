package dev.primacy.monitor;

import dev.primacy.api.v1.DefectKind;
import dev.primacy.api.v1.HostDefect;
import dev.primacy.api.v1.ServerInventory;
import dev.primacy.core.units.Omitted;
import dev.primacy.os.Deadline;
import dev.primacy.os.TextLimit;
import dev.primacy.postgres.config.ClientRulesFile;
import dev.primacy.postgres.datadir.LocalServerSettings;
import dev.primacy.postgres.session.Queries;
import dev.primacy.postgres.session.SuperuserSession;
import java.io.File;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.SQLTimeoutException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Visits each database once, and finds what its applications need from this host.
 *
 * <p>Other roles own these databases. So it reads only system catalogs, calls none of their
 * functions, loads none of their libraries, and locks none of their tables. Each session ends
 * within the 5 s for which DROP DATABASE and CREATE DATABASE wait for other sessions.
 *
 * <p>Those roles also decide how many objects there are, and how long each text other than a name
 * is. So the queries limit both.
 */
public final class InventoryScan {

  private static final Duration QUERY_TIMEOUT = Duration.ofSeconds(2);
  // For all statements in one database together. A large catalog may need most of it.
  private static final Duration STATEMENT_TIMEOUT = Duration.ofSeconds(4);
  private static final int MAX_UNLOGGED = 10;
  private static final int MAX_ROWS = 2000; // of one query in one database
  private static final int MAX_SETTINGS = 50;
  private static final int MAX_SUBJECT_BYTES = 600;
  private static final int FIRST_WITH_DATABASE_VERSIONS = 150000;

  /** How PostgreSQL refuses a locale or a library that it cannot load. */
  private static final Set<String> NOT_LOADED = Set.of("XX000", "22023", "58P01");

  // A limit of -2 marks a database that is half dropped.
  private static final String DATABASES =
      "select datname, substr(datcollate, 1, 100) from pg_database where datallowconn and datconnlimit <> -2 order by 1";

  private static final String DATABASE_VERSIONS =
      """
      select quote_ident(datname), coalesce(substr(datcollversion, 1, 60), ''),
             coalesce(pg_database_collation_actual_version(oid), '')
      from pg_database where datallowconn and datconnlimit <> -2 order by oid desc
      """;

  private static final String SETTINGS =
      """
      select name, setting from pg_settings
      where name in ('shared_preload_libraries', 'ssl', 'wal_level', 'archive_mode',
                     'max_replication_slots', 'max_logical_replication_workers',
                     'track_commit_timestamp')
      """;

  private static final String CLIENT_RULES =
      """
      select concat_ws(' ', type, array_to_string(database, ','), array_to_string(user_name, ','),
                       address, netmask, auth_method)
      from pg_hba_file_rules where type <> 'local' and error is null
      """;

  private static final String LIBRARY_PATH =
      "select setting, current_setting('dynamic_library_path') from pg_config"
          + " where name = 'PKGLIBDIR'";

  private static final String LIBRARIES =
      """
      select distinct substr(probin, 1, 1000) from pg_proc
      where oid >= 16384 and prolang = (select oid from pg_language where lanname = 'c')
      order by 1
      """;

  // pg_depend has no rows for built-in collations, such as "unicode".
  private static final String COLLATIONS =
      """
      select format('%s.%I', collnamespace::regnamespace, collname), oid from pg_collation
      where oid in (select refobjid from pg_depend where refclassid = 'pg_collation'::regclass
                    union select unnest(indcollation::oid[]) from pg_index where indexrelid >= 16384)
        and collprovider <> 'd' and not pg_is_other_temp_schema(collnamespace)
      order by oid
      """;

  // pg_table_size() would wait for a TRUNCATE, so the files are measured.
  private static final String UNLOGGED =
      """
      select oid::regclass::text, relkind = 'S', coalesce(pg_relation_filepath(oid), ''),
             coalesce(pg_relation_filepath(reltoastrelid), ''), count(*) over ()
      from pg_class where relpersistence = 'u' and relkind in ('r', 'S') and not pg_is_in_recovery()
      order by relpages desc, oid
      """;

  private record Pair(String name, String value) {
    static Pair read(ResultSet row) throws SQLException {
      return new Pair(row.getString(1), row.getString(2));
    }
  }

  private record Unlogged(String name, boolean sequence, long bytes, long allInDatabase) {
    String describe() {
      return sequence
          ? "the sequence " + name
          : "%s (%s)"
              .formatted(name, bytes < 10 << 20 ? (bytes >> 10) + " kB" : (bytes >> 20) + " MB");
    }
  }

  /** The version of a collation in a database's catalog, and on this host; each may be empty. */
  private record Versions(String quotedDatabase, String recorded, String actual) {
    static Versions read(ResultSet row) throws SQLException {
      return new Versions(row.getString(1), row.getString(2), row.getString(3));
    }
  }

  /** What this host has installed. */
  private record Software(List<String> extensions, String libdir, String searchPath) {}

  private final LocalServerSettings config;
  private final SortedMap<String, BoundedDefects.Share> visits;
  private final List<Unlogged> unlogged = new ArrayList<>();
  private final SortedMap<String, String> settings = new TreeMap<>();

  private final BoundedDefects defects = new BoundedDefects();
  private long unloggedCount;
  private Omitted otherVersions = Omitted.NONE;
  private boolean complete = true;

  private InventoryScan(
      LocalServerSettings config, SortedMap<String, BoundedDefects.Share> visits) {
    this.config = config;
    this.visits = visits;
  }

  /**
   * Returns a scanner for one thread at a time. A scan takes some milliseconds for each database,
   * and finds nothing if the server fails. A database that does not answer keeps the defects of its
   * last visit.
   */
  public static Supplier<Optional<ServerInventory>> createScanner(LocalServerSettings config) {
    SortedMap<String, BoundedDefects.Share> visits = new TreeMap<>();
    return () -> {
      try {
        return Optional.of(new InventoryScan(config, visits).run());
      } catch (SQLException e) {
        return Optional.empty();
      }
    };
  }

  private ServerInventory run() throws SQLException {
    List<Pair> databases;
    List<String> rules;
    List<String> available;
    Pair path;
    ServerInventory.Builder inventory;
    try (SuperuserSession session = SuperuserSession.openForPolls(config, QUERY_TIMEOUT)) {
      databases = session.query(DATABASES, Pair::read);
      defects.add(compareDefaultCollations(session));
      // Each node would have the same rules in the same role.
      rules =
          session.query(
              CLIENT_RULES + "and " + ClientRulesFile.excludeRulesOfRole(config),
              row -> row.getString(1));
      available =
          session.query("select name from pg_available_extensions", row -> row.getString(1));
      path = session.queryOne(LIBRARY_PATH, Pair::read);
      inventory = FileSettings.read(session, config);
      session
          .query(SETTINGS, Pair::read)
          .forEach(s -> settings.put(s.name(), s.value().replace(" ", "")));
    }
    Software software = new Software(available, path.name(), path.value());
    visits.keySet().retainAll(databases.stream().map(Pair::name).collect(Collectors.toSet()));
    for (Pair database : databases) {
      BoundedDefects.Share before = visits.getOrDefault(database.name(), BoundedDefects.Share.NONE);
      visits.put(
          database.name(),
          scanDatabase(database.name(), database.value(), software)
              .map(defects::add)
              .orElseGet(() -> defects.add(before)));
    }
    if (otherVersions.count() > 0) {
      settings.put("the version of further collations", otherVersions.describe());
    }
    return inventory
        .addAllDefects(defects.toList())
        .addAllUnlogged(listLargestUnlogged())
        .putAllSettings(settings)
        .addAllClientRules(rules)
        .setIncomplete(!complete)
        .build();
  }

  /** Returns empty if the database does not answer. */
  private Optional<List<HostDefect>> scanDatabase(
      String database, String locale, Software software) {
    Deadline end = Deadline.after(STATEMENT_TIMEOUT);
    try (SuperuserSession session =
        SuperuserSession.openForPolls(config, database, STATEMENT_TIMEOUT.plus(QUERY_TIMEOUT))) {
      return read(session, database, software, end);
    } catch (SQLException e) {
      if (isNotLoaded(e)) {
        HostDefect defect =
            describeMissing(
                "what it needs to open the database %s with the locale %s (%s)"
                    .formatted(
                        database,
                        locale,
                        String.valueOf(e.getMessage()).lines().findFirst().orElse("")));
        return Optional.of(List.of(defect));
      }
      complete &= SuperuserSession.lacksDatabase(e);
      return Optional.empty();
    }
  }

  private Optional<List<HostDefect>> read(
      SuperuserSession session, String database, Software software, Deadline end) {
    try {
      // Otherwise each scan would copy the whole version of a collation into the server's log.
      session.execute("set log_min_messages = log");
      List<HostDefect> found = new ArrayList<>();
      queryFirst(
              session, end, "select extname from pg_extension order by 1", row -> row.getString(1))
          .stream()
          .filter(name -> !software.extensions().contains(name))
          .forEach(name -> found.add(describeMissing("the extension " + name)));
      queryFirst(session, end, LIBRARIES, row -> row.getString(1)).stream()
          .filter(name -> !isInstalled(name, software.libdir(), software.searchPath()))
          .forEach(name -> found.add(describeMissing("the library " + name)));
      limitNextStatement(session, end);
      readUnlogged(session, database);
      for (Pair collation : queryFirst(session, end, COLLATIONS, Pair::read)) {
        limitNextStatement(session, end);
        tryCollation(session, database, collation).ifPresent(found::add);
      }
      return Optional.of(found);
    } catch (SQLException e) {
      complete = false;
      return Optional.empty();
    }
  }

  private static void limitNextStatement(SuperuserSession session, Deadline end)
      throws SQLException {
    long millis = end.remaining().toMillis();
    if (millis == 0) {
      throw new SQLTimeoutException("the check of this database has timed out");
    }
    session.execute("set statement_timeout = " + millis);
  }

  private <T> List<T> queryFirst(
      SuperuserSession session, Deadline end, String sql, SuperuserSession.Reader<T> reader)
      throws SQLException {
    limitNextStatement(session, end);
    List<T> rows = session.query(sql + " limit " + MAX_ROWS, reader);
    complete &= rows.size() < MAX_ROWS;
    return rows;
  }

  /** Counts all, and keeps the largest. */
  private void readUnlogged(SuperuserSession session, String database) throws SQLException {
    List<Unlogged> found =
        session.query(
            UNLOGGED + " limit " + MAX_ROWS,
            row ->
                new Unlogged(
                    database + "." + row.getString(1),
                    row.getBoolean(2),
                    measureTableSize(row.getString(3)) + measureTableSize(row.getString(4)),
                    row.getLong(5)));
    unloggedCount += found.isEmpty() ? 0 : found.getFirst().allInDatabase();
    unlogged.addAll(found);
    unlogged.sort(
        Comparator.comparingLong(Unlogged::bytes).reversed().thenComparing(Unlogged::name));
    unlogged.subList(Math.min(MAX_UNLOGGED, unlogged.size()), unlogged.size()).clear();
  }

  /**
   * Checks one collation by comparing two strings, because only a comparison loads the locale.
   * PostgreSQL reports a collation's version even if the locale is missing.
   */
  private Optional<HostDefect> tryCollation(
      SuperuserSession session, String database, Pair collation) throws SQLException {
    String name = "the collation %s.%s".formatted(database, collation.name());
    String sql =
        "select quote_ident(current_database()), coalesce(substr(collversion, 1, 60), ''), coalesce(pg_collation_actual_version(oid), ''), 'a'::text < 'b' collate %s from pg_collation where oid = %s"
            .formatted(collation.name(), collation.value());
    try {
      // This avoids session.query, which would cache a prepared statement for each collation.
      return Queries.queryAll(session.connection(), sql, Versions::read).stream()
          .findFirst()
          .flatMap(versions ->
              compare(
                  name,
                  versions,
                  "alter collation %s refresh version".formatted(collation.name())));
    } catch (SQLException e) {
      if (!isNotLoaded(e)) {
        throw e;
      }
      return Optional.of(describeMissing("the locale of " + name));
    }
  }

  private List<HostDefect> compareDefaultCollations(SuperuserSession session) throws SQLException {
    if (session.queryOne("select current_setting('server_version_num')::int", row -> row.getInt(1))
        < FIRST_WITH_DATABASE_VERSIONS) {
      return List.of();
    }
    return session.query(DATABASE_VERSIONS, Versions::read).stream()
        .flatMap(v ->
            compare(
                "the default collation of " + v.quotedDatabase(),
                v,
                "alter database %s refresh collation version".formatted(v.quotedDatabase()))
                .stream())
        .toList();
  }

  /**
   * Compares a collation's version on this host with the recorded version, with which the indexes
   * were built. If no version is recorded, the hosts can only be compared with each other.
   */
  private Optional<HostDefect> compare(String name, Versions versions, String refresh) {
    if (versions.recorded().equals(versions.actual())) {
      return Optional.empty();
    }
    if (versions.recorded().isEmpty()) {
      if (settings.size() < MAX_SETTINGS) {
        settings.put("the version of " + name, versions.actual());
      } else {
        otherVersions = otherVersions.plus(Omitted.of(List.of(name + versions.actual())));
      }
      return Optional.empty();
    }
    return Optional.of(
        HostDefect.newBuilder()
            .setKind(DefectKind.DEFECT_KIND_COLLATION_MISMATCH)
            .setSubject(
                "%s (%s instead of %s)"
                    .formatted(
                        name,
                        versions.actual().isEmpty() ? "none" : versions.actual(),
                        versions.recorded()))
            .setFix(
                "in %1$s: reindex database %1$s; %2$s"
                    .formatted(versions.quotedDatabase(), refresh))
            .build());
  }

  private static HostDefect describeMissing(String subject) {
    return HostDefect.newBuilder()
        .setKind(DefectKind.DEFECT_KIND_MISSING_SOFTWARE)
        .setSubject(TextLimit.truncate(subject, MAX_SUBJECT_BYTES))
        .build();
  }

  /**
   * Whether the error says that a locale or a library cannot be loaded. The message is checked too:
   * on a full disk, a new session can fail with the same SQLSTATE.
   */
  static boolean isNotLoaded(SQLException e) {
    return NOT_LOADED.contains(String.valueOf(e.getSQLState()))
        && !String.valueOf(e.getMessage()).contains("could not write init file");
  }

  private boolean isInstalled(String library, String libdir, String searchPath) {
    String name = library.replace("$libdir/", "");
    return Stream.concat(
            Stream.of(libdir, config.dataDir().toString()),
            Stream.of(searchPath.replace("$libdir", libdir).split(":", -1)))
        .map(directory -> name.startsWith("/") ? name : directory + "/" + name)
        .anyMatch(file -> new File(file).isFile() || new File(file + ".so").isFile());
  }

  /** Adds up the files of one table. Each holds at most 1 GB. */
  private long measureTableSize(String file) {
    return file.isEmpty()
        ? 0
        : IntStream.iterate(0, i -> i + 1)
            .mapToLong(
                i -> config.dataDir().resolve(i == 0 ? file : file + "." + i).toFile().length())
            .takeWhile(bytes -> bytes > 0)
            .sum();
  }

  private List<String> listLargestUnlogged() {
    Stream<String> largest = unlogged.stream().map(Unlogged::describe);
    long more = unloggedCount - unlogged.size();
    return Stream.concat(largest, more > 0 ? Stream.of(more + " more") : Stream.empty()).toList();
  }
}
