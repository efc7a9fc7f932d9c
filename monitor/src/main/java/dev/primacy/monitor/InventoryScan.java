package dev.primacy.monitor;

import dev.primacy.api.v1.DefectKind;
import dev.primacy.api.v1.HostDefect;
import dev.primacy.api.v1.ServerInventory;
import dev.primacy.os.Deadline;
import dev.primacy.postgres.datadir.LocalServerSettings;
import dev.primacy.postgres.session.SuperuserSession;
import java.io.File;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Visits each database once, and finds what its applications need from this host.
 *
 * <p>Other roles own these databases. So it reads only system catalogs, calls none of their
 * functions, loads none of their libraries, and locks none of their tables. Each session ends
 * within the 5 s for which DROP DATABASE and CREATE DATABASE wait for other sessions.
 */
public final class InventoryScan {

  private static final Duration ANSWER = Duration.ofSeconds(2);
  private static final Duration VISIT = Duration.ofSeconds(1);
  private static final int MOST_UNLOGGED = 10;
  // They travel with each report.
  private static final int MOST_DEFECTS_OF_A_KIND = 50;
  private static final int FIRST_WITH_DATABASE_VERSIONS = 150000;

  /** How PostgreSQL refuses a locale or a library that it cannot load. */
  private static final Set<String> NOT_LOADED = Set.of("XX000", "22023", "58P01");

  // A limit of -2 marks a database that is half dropped.
  private static final String DATABASES =
      "select datname, datcollate from pg_database where datallowconn and datconnlimit <> -2";

  private static final String DATABASE_VERSIONS =
      """
      select quote_ident(datname), coalesce(datcollversion, ''),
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
      select distinct probin from pg_proc
      where oid >= 16384 and prolang = (select oid from pg_language where lanname = 'c')
      """;

  // pg_depend has no rows for built-in collations, such as "unicode".
  private static final String COLLATIONS =
      """
      select format('%s.%I', collnamespace::regnamespace, collname), oid from pg_collation
      where oid in (select refobjid from pg_depend where refclassid = 'pg_collation'::regclass
                    union select unnest(indcollation::oid[]) from pg_index where indexrelid >= 16384)
        and collprovider <> 'd' and not pg_is_other_temp_schema(collnamespace)
      order by 1
      """;

  // pg_table_size() would wait for a TRUNCATE, so the files are measured.
  private static final String UNLOGGED =
      """
      select oid::regclass::text, relkind = 'S', coalesce(pg_relation_filepath(oid), ''),
             coalesce(pg_relation_filepath(reltoastrelid), '')
      from pg_class where relpersistence = 'u' and relkind in ('r', 'S') and not pg_is_in_recovery()
      """;

  private record Pair(String name, String value) {
    static Pair read(ResultSet row) throws SQLException {
      return new Pair(row.getString(1), row.getString(2));
    }
  }

  private record Unlogged(String name, boolean sequence, long bytes) {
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

  /** What one database needs, and the defects that showed in it. */
  private record Visit(List<String> libraries, List<String> extensions, List<HostDefect> defects) {}

  private final LocalServerSettings config;
  private final SortedMap<String, Visit> visits;
  private final List<Unlogged> unlogged = new ArrayList<>();
  private final SortedMap<String, String> settings = new TreeMap<>();

  private boolean complete = true;

  private InventoryScan(LocalServerSettings config, SortedMap<String, Visit> visits) {
    this.config = config;
    this.visits = visits;
  }

  /**
   * Returns a scanner for one thread at a time. A scan takes some milliseconds for each database,
   * and finds nothing if the server fails. A database that does not answer keeps the defects of its
   * last visit.
   */
  public static Supplier<Optional<ServerInventory>> createScanner(LocalServerSettings config) {
    SortedMap<String, Visit> visits = new TreeMap<>();
    return () -> {
      try {
        return Optional.of(new InventoryScan(config, visits).run());
      } catch (SQLException e) {
        return Optional.empty();
      }
    };
  }

  private ServerInventory run() throws SQLException {
    List<HostDefect> defects = new ArrayList<>();
    List<Pair> databases;
    List<String> rules;
    List<String> available;
    Pair path;
    try (SuperuserSession session = SuperuserSession.open(config, ANSWER)) {
      databases = session.query(DATABASES, Pair::read);
      defects.addAll(compareDefaultCollations(session));
      rules = session.query(CLIENT_RULES, row -> row.getString(1));
      available =
          session.query("select name from pg_available_extensions", row -> row.getString(1));
      path = session.queryOne(LIBRARY_PATH, Pair::read);
      session
          .query(SETTINGS, Pair::read)
          .forEach(s -> settings.put(s.name(), s.value().replace(" ", "")));
    }
    databases.forEach(database -> scanDatabase(database.name(), database.value()));
    visits.keySet().retainAll(databases.stream().map(Pair::name).toList());
    visits.values().stream()
        .flatMap(visit -> visit.extensions().stream())
        .filter(name -> !available.contains(name))
        .sorted()
        .forEach(name -> defects.add(describeMissing("the extension " + name)));
    visits.values().stream()
        .flatMap(visit -> visit.libraries().stream())
        .distinct()
        .filter(name -> !isInstalled(name, path.name(), path.value()))
        .sorted()
        .forEach(name -> defects.add(describeMissing("the library " + name)));
    visits.values().forEach(visit -> defects.addAll(visit.defects()));
    return ServerInventory.newBuilder()
        .addAllDefects(keepFirstOfEachKind(defects))
        .addAllUnlogged(listLargestUnlogged())
        .putAllSettings(settings)
        .addAllClientRules(rules)
        .setIncomplete(!complete)
        .build();
  }

  private void scanDatabase(String database, String locale) {
    try (SuperuserSession session = SuperuserSession.open(config, database, ANSWER)) {
      read(session, database);
    } catch (SQLException e) {
      if (isNotLoaded(e)) {
        HostDefect defect =
            describeMissing(
                "what it needs to open the database %s with the locale %s (%s)"
                    .formatted(
                        database,
                        locale,
                        String.valueOf(e.getMessage()).lines().findFirst().orElse("")));
        visits.put(database, new Visit(List.of(), List.of(), List.of(defect)));
      } else if (!SuperuserSession.lacksDatabase(e)) {
        complete = false;
      }
    }
  }

  private void read(SuperuserSession session, String database) {
    Deadline end = Deadline.after(VISIT.multipliedBy(2));
    try {
      session.execute("set statement_timeout = " + VISIT.toMillis());
      List<HostDefect> defects = new ArrayList<>();
      for (Pair collation : session.query(COLLATIONS, Pair::read)) {
        if (end.hasPassed()) {
          complete = false;
          return;
        }
        tryCollation(session, database, collation).ifPresent(defects::add);
      }
      visits.put(
          database,
          new Visit(
              session.query(LIBRARIES, row -> row.getString(1)),
              session.query("select extname from pg_extension", row -> row.getString(1)),
              defects));
      unlogged.addAll(
          session.query(
              UNLOGGED,
              row ->
                  new Unlogged(
                      database + "." + row.getString(1),
                      row.getBoolean(2),
                      measureTableSize(row.getString(3)) + measureTableSize(row.getString(4)))));

    } catch (SQLException e) {
      complete = false;
    }
  }

  /** Only a comparison loads the locale. PostgreSQL tells its version even if it is missing. */
  private Optional<HostDefect> tryCollation(
      SuperuserSession session, String database, Pair collation) throws SQLException {
    String name = "the collation %s.%s".formatted(database, collation.name());
    String sql =
        "select quote_ident(current_database()), coalesce(collversion, ''), coalesce(pg_collation_actual_version(oid), ''), 'a'::text < 'b' collate %s from pg_collation where oid = %s"
            .formatted(collation.name(), collation.value());
    try {
      return session.query(sql, Versions::read).stream()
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

  /** The indexes were built with the recorded version. Without one, only hosts can be compared. */
  private Optional<HostDefect> compare(String name, Versions versions, String refresh) {
    if (versions.recorded().equals(versions.actual())) {
      return Optional.empty();
    }
    if (versions.recorded().isEmpty()) {
      settings.put("the version of " + name, versions.actual());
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
            .setCure(
                "in %1$s: reindex database %1$s; %2$s"
                    .formatted(versions.quotedDatabase(), refresh))
            .build());
  }

  private static HostDefect describeMissing(String subject) {
    return HostDefect.newBuilder()
        .setKind(DefectKind.DEFECT_KIND_MISSING_SOFTWARE)
        .setSubject(subject)
        .build();
  }

  private static List<HostDefect> keepFirstOfEachKind(List<HostDefect> all) {
    return all.stream()
        .map(HostDefect::getKind)
        .distinct()
        .flatMap(kind ->
            all.stream().filter(d -> d.getKind() == kind).distinct().limit(MOST_DEFECTS_OF_A_KIND))
        .toList();
  }

  /** On a full disk, a new session can fail with the same SQLSTATE as for a missing locale. */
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
    Stream<String> largest =
        unlogged.stream()
            .sorted(
                Comparator.comparingLong(Unlogged::bytes).reversed().thenComparing(Unlogged::name))
            .limit(MOST_UNLOGGED)
            .map(Unlogged::describe);
    int more = unlogged.size() - MOST_UNLOGGED;
    return Stream.concat(largest, more > 0 ? Stream.of(more + " more") : Stream.empty()).toList();
  }
}
