package dev.primacy.agent.replication.copy;

import dev.primacy.api.KeepaliveSocketFactory;
import dev.primacy.api.TcpLimits;
import dev.primacy.core.id.Address;
import dev.primacy.core.report.ObservedServer.Upstream;
import dev.primacy.core.wal.Lineage;
import dev.primacy.core.wal.Lsn;
import dev.primacy.core.wal.WalFileNames;
import dev.primacy.os.Deadline;
import dev.primacy.os.DurableFiles;
import dev.primacy.os.LosslessText;
import dev.primacy.postgres.OwnedSettings;
import dev.primacy.postgres.config.HostOwnedFiles;
import dev.primacy.postgres.datadir.AutoConf;
import dev.primacy.postgres.datadir.LocalServerSettings;
import dev.primacy.postgres.process.EffectOutcome;
import dev.primacy.postgres.session.ConnInfo;
import dev.primacy.postgres.session.PrimacyDatabase;
import dev.primacy.postgres.session.Queries;
import dev.primacy.postgres.session.SessionOptions;
import dev.primacy.postgres.session.SuperuserSession;
import dev.primacy.postgres.wal.DuplicateTimelines;
import dev.primacy.postgres.wal.HistoryFiles;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.SQLInvalidAuthorizationSpecException;
import java.sql.SQLTransientException;
import java.sql.Statement;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Properties;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.postgresql.PGConnection;

/**
 * Another node, from which this one reads data, WAL or slots. Primacy connects to it with the
 * replication role. Each cluster grants that role a few extra rights, which reveal nothing that a
 * base backup would not.
 */
public final class CopySource {

  /** Tells the base backup of a clone from a real backup. */
  public static final String CLONE_LABEL = "primacy clone";

  /** From this version on, {@code pg_rewind} needs no checkpoint after a promotion. */
  public static final int FIRST_THAT_FINDS_ITS_TIMELINE = 16;

  private static final String UNDEFINED_FILE = "58P01";
  private static final String NOT_PERMITTED = "42501";
  private static final String NOT_ADMITTED = "28000";
  // The driver's words if a server asks for no password, or for one in another way than SCRAM.
  private static final Pattern OTHER_METHOD =
      Pattern.compile("not allowed by requireAuth|only supported with SCRAM");
  // The database is missing, or pg_hba.conf or a missing right keeps the role out of it.
  private static final List<String> NO_DATABASE = List.of("3D000", NOT_ADMITTED, NOT_PERMITTED);
  private static final String MAY_READ_FILES =
      """
      select bool_and(has_function_privilege(name, 'execute')) from unnest(array[
        'pg_ls_dir(text, boolean, boolean)', 'pg_stat_file(text, boolean)', 'pg_read_binary_file(text)',
        'pg_read_binary_file(text, bigint, bigint, boolean)']) name
      """;
  private static final String CURRENT_SEGMENT =
      "select pg_walfile_name(pg_current_wal_flush_lsn())";
  // The role sees the name of each walsender, but not its sync_state.
  private static final String LACKS_SYNC_STANDBYS =
      """
      select (select count(*) from pg_stat_replication where strpos(names, '"' || application_name || '"') > 0)
        < coalesce(substring(names from '^ANY ([0-9]+)')::int, 0)
      from current_setting('synchronous_standby_names') names where not pg_is_in_recovery()
      """;
  // A cloud volume writes 256 MB in about 2 s. Only a transaction that has ended raises xmax.
  private static final String XMAX_IF_MANY_DIRTY_PAGES =
      """
      select pg_snapshot_xmax(pg_current_snapshot())::text::bigint,
        extract(epoch from current_setting('checkpoint_timeout')::interval)::bigint
      from pg_control_checkpoint()
      where case when not pg_is_in_recovery() then pg_size_bytes('256MB')
        < least(pg_current_wal_lsn() - redo_lsn, pg_size_bytes(current_setting('shared_buffers'))) end
      """;
  // That volume copies 128 MB in a second. Very many files also make a copy long, and it would take
  // too long to measure them all. The role may lack the rights for pg_database_size.
  private static final String IS_COPY_SHORT =
      """
      with recursive files (path) as (
        values ('base'), ('pg_tblspc')
        union all
        select path || '/' || pg_ls_dir(path, true, false) from files
        where path !~ '^pg_tblspc/[0-9]+/(?!PG_)' and (pg_stat_file(path, true)).isdir)
      select count(*) < 50000 and sum((pg_stat_file(path, true)).size)
        < pg_size_bytes('128MB') * extract(epoch from current_setting('checkpoint_timeout')::interval)
      from (select path from files limit 50000) first
      """;
  private static final Duration COMMIT_WINDOW = Duration.ofSeconds(1);
  // The probes of the source's agent make at most this many commits within COMMIT_WINDOW.
  private static final int MAX_TEST_COMMITS = 4;
  private static final int CONNECT_SECONDS = 5;
  private static final int ANSWER_SECONDS = 10;
  private static final Map<String, String> DRIVER_KEYS =
      Map.of("channel_binding", "channelBinding", "gssencmode", "gssEncMode");
  private static final String TABLESPACES =
      """
      select oid, pg_tablespace_location(oid) from pg_tablespace
      where pg_tablespace_location(oid) like '/%'
      """;
  private static final String BESIDE_TABLESPACES =
      """
      with recursive files (top, path) as (
        select pg_tablespace_location(t.oid) || '/' || name, 'pg_tblspc/' || t.oid || '/' || name
        from pg_tablespace t, pg_ls_dir('pg_tblspc/' || t.oid, true, false) name
        where name !~ ('^(pgsql_tmp|PG_' || current_setting('server_version_num')::int / 10000 || '_)')
        union all
        select top, path || '/' || pg_ls_dir(path, true, false) from files
        where (pg_stat_file(path, true)).isdir)
      select (array_agg(top order by size desc nulls last))[1] from files, pg_stat_file(path, true)
      having sum(size) > pg_size_bytes('1GB')
      """;

  private final LocalServerSettings config;
  private final Address address;

  public CopySource(LocalServerSettings config, Address address) {
    this.config = config;
    this.address = address;
  }

  /**
   * Returns the statements that grant these rights, for the database {@link PrimacyDatabase#NAME}.
   */
  public static List<String> buildGrantStatements(String role) {
    return List.of(
        "grant execute on function primacy.checkpoint() to " + role,
        "grant usage on schema primacy to " + role,
        "grant execute on function primacy.cached_pages(), primacy.libraries_and_rules() to "
            + role,
        // For the verification of backups.
        "grant execute on function pg_catalog.pg_create_restore_point(text), pg_catalog.pg_switch_wal() to "
            + role,
        "grant connect on database " + PrimacyDatabase.NAME + " to " + role,
        """
        grant execute on function pg_catalog.pg_ls_dir(text, boolean, boolean),
          pg_catalog.pg_stat_file(text, boolean), pg_catalog.pg_read_binary_file(text),
          pg_catalog.pg_read_binary_file(text, bigint, bigint, boolean) to
        """
            + role);
  }

  /** Returns the connection string for {@code pg_rewind}. */
  public String conninfo() throws SQLException, IOException {
    Map<String, String> parameters = new LinkedHashMap<>();
    parameters.put("host", address.host());
    parameters.put("port", Integer.toString(address.port()));
    parameters.put("user", config.replication().user());
    parameters.put(
        "dbname",
        config.source().isConfigured()
            ? query("select current_database()", row -> row.getString(1)).getFirst()
            : PrimacyDatabase.NAME);
    return new ConnInfo(parameters).format() + " " + formatTcpLimits();
  }

  /**
   * Returns a connection string with only the limits for a program that copies. It waits for a slow
   * source, but not for a host that is gone.
   */
  public static String formatTcpLimits() {
    return new ConnInfo(TcpLimits.LONG.toLibpqOptions())
        .with("connect_timeout", Integer.toString(TcpLimits.LONG.timeoutSeconds()))
        .format();
  }

  /**
   * Waits for a checkpoint on the source, so that its control file names its current timeline.
   * After a promotion the file names the old timeline until the first checkpoint. {@code pg_rewind}
   * of version 15 then finds nothing to do and reports success. The checkpoint writes all changed
   * pages, so only the deadline limits it.
   */
  public EffectOutcome runCheckpoint(Deadline deadline) throws SQLException, IOException {
    try (Connection connection = connect()) {
      boolean isOwn = PrimacyDatabase.isDatabaseOf(connection);
      Optional<String> distrust =
          isOwn ? PrimacyDatabase.explainIfUntrusted(connection) : Optional.empty();
      if (distrust.isPresent()) {
        return EffectOutcome.failed(distrust.get());
      }
      if (connection.getMetaData().getDatabaseMajorVersion() >= FIRST_THAT_FINDS_ITS_TIMELINE) {
        return EffectOutcome.DONE;
      }
      int timeline =
          WalFileNames.parseTimeline(
              Queries.queryAll(connection, CURRENT_SEGMENT, row -> row.getString(1)).getFirst());
      // A foreign source may refuse an immediate checkpoint to this role.
      boolean mayWait = !isOwn || !isCopyShort();
      // While clients commit, wait for the promotion's own checkpoint. Each round takes a second.
      do {
        if (Queries.queryAll(
                connection, "select timeline_id from pg_control_checkpoint()", row -> row.getInt(1))
            .contains(timeline)) {
          // Another checkpoint would only remove WAL.
          return EffectOutcome.DONE;
        }
        if (deadline.hasPassed()) {
          return EffectOutcome.failed("the wait for a checkpoint on " + address + " was cancelled");
        }
      } while (mayWait && findSpreadTimeIfCommitsWouldStall(deadline).isPresent());
      if (!isOwn
          && Queries.queryAll(
                  connection, "select where pg_has_role('pg_checkpoint', 'usage')", _ -> true)
              .isEmpty()) {
        throw new SQLTransientException(
            "the rewind waits for the first checkpoint of %s since its promotion; to shorten that, run there: checkpoint"
                .formatted(address));
      }
      return awaitCheckpoint(
          connection, isOwn ? "select primacy.checkpoint()" : "checkpoint", deadline);
    }
  }

  private EffectOutcome awaitCheckpoint(Connection connection, String sql, Deadline deadline)
      throws SQLException, IOException {
    Statement statement = connection.createStatement(); // ends with the connection
    connection.setNetworkTimeout(Runnable::run, 0);
    if (LongStatement.run(() -> statement.execute(sql), deadline)) {
      return EffectOutcome.DONE;
    }
    connection.abort(Runnable::run); // the only way to end the wait of the other thread
    return EffectOutcome.failed("the checkpoint on " + address + " took too long or was cancelled");
  }

  /** Returns whether the source's WAL reaches back to this position. */
  public boolean hasWalFrom(Lsn start) throws SQLException, IOException {
    // A standby refuses pg_walfile_name.
    long bytes =
        query("select pg_size_bytes(current_setting('wal_segment_size'))", row -> row.getLong(1))
            .getFirst();
    String ending = WalFileNames.formatSegmentName(0, start.value() / bytes, bytes).substring(8);
    return !query(
            "select from pg_ls_dir('pg_wal', true, false) name where substr(name, 9) = '%s'"
                .formatted(ending),
            _ -> true)
        .isEmpty();
  }

  /**
   * Whether the role has the rights of a rewind. A source without Primacy, and its copies, may not
   * grant them.
   */
  public boolean mayReadFiles() throws SQLException, IOException {
    return !config.source().isConfigured()
        || queryIfAdmitted(MAY_READ_FILES, row -> row.getBoolean(1)).contains(true);
  }

  /** Whether it is a server of the other site that does not run under Primacy. */
  public boolean isForeign() throws SQLException, IOException {
    return config.isOfSource(address)
        && !queryIfAdmitted("select current_database()", row -> row.getString(1))
            .contains(PrimacyDatabase.NAME);
  }

  /** Returns no rows if a standby cluster may only replicate. */
  private <T> List<T> queryIfAdmitted(String sql, SuperuserSession.Reader<T> reader)
      throws SQLException, IOException {
    try {
      return query(sql, reader);
    } catch (SQLException e) {
      if (!isKeptOutBySource(e)) {
        throw e;
      }
      return List.of();
    }
  }

  private boolean isKeptOutBySource(SQLException refusal) {
    return config.source().isConfigured()
        && NO_DATABASE.contains(String.valueOf(refusal.getSQLState()));
  }

  /** Returns the directories of the tablespaces outside the data directory, by OID. */
  public SortedMap<Long, Path> readTablespaces() throws SQLException, IOException {
    SortedMap<Long, Path> locations = new TreeMap<>();
    queryIfAdmitted(TABLESPACES, row -> Map.entry(row.getLong(1), Path.of(row.getString(2))))
        .forEach(one -> locations.put(one.getKey(), one.getValue()));
    return locations;
  }

  /**
   * Looks for files in the source's tablespace directories that are not part of its data. If they
   * exceed 1 GB together, returns the entry with the largest file, because {@code pg_rewind} would
   * copy them in vain.
   */
  public Optional<Path> findLargeForeignFile() throws SQLException, IOException {
    return query(BESIDE_TABLESPACES, row -> Path.of(row.getString(1))).stream().findFirst();
  }

  /** Returns the name of the segment file that the source is writing. */
  public String readCurrentSegmentName() throws SQLException, IOException {
    return query(CURRENT_SEGMENT, row -> row.getString(1)).getFirst();
  }

  private <T> List<T> query(String sql, SuperuserSession.Reader<T> reader)
      throws SQLException, IOException {
    try (Connection connection = connect()) {
      return Queries.queryAll(connection, sql, reader);
    }
  }

  /**
   * Returns the upstream that the source is set to follow; empty unless it is a standby. The role
   * may not see {@code primary_conninfo}, but it may read the file. An agent reports its standby as
   * detached only if that file names no upstream.
   */
  public Optional<Upstream> readUpstream() throws SQLException, IOException {
    String sql = "select pg_read_binary_file('postgresql.auto.conf') where pg_is_in_recovery()";
    try (Connection connection = connect()) {
      return Queries.queryAll(connection, sql, row -> LosslessText.decode(row.getBytes(1))).stream()
          .findFirst()
          .flatMap(text -> AutoConf.parse(text).getValue(OwnedSettings.PRIMARY_CONNINFO))
          .flatMap(ConnInfo::parseUpstream);
    }
  }

  /** Logs in, as a walsender if the clients have used up {@code max_connections}. Close it soon. */
  public Connection connect() throws SQLException, IOException {
    try {
      return connectAsClient();
    } catch (SQLException e) {
      if (!SuperuserSession.isOutOfConnections(e)) {
        throw e;
      }
      return connectAsWalsender();
    }
  }

  /** Whether {@code pg_rewind} could log in now. It cannot use a walsender. */
  public boolean hasFreeConnection() throws SQLException, IOException {
    try (Connection _ = connectAsClient()) {
      return true;
    } catch (SQLException e) {
      if (!SuperuserSession.isOutOfConnections(e)) {
        throw e;
      }
      return false;
    }
  }

  /** Whether the source's commits wait, because too few of its synchronous standbys stream. */
  public boolean lacksSyncStandbys() throws SQLException, IOException {
    return query(LACKS_SYNC_STANDBYS, row -> row.getBoolean(1)).contains(true);
  }

  /**
   * Returns how long a clone waits for spread checkpoints; empty if it asks for an immediate one.
   * Small data never wait, because they would be copied in less time than one such checkpoint
   * takes.
   */
  public Optional<Duration> findSpreadCheckpointTime(Deadline deadline)
      throws SQLException, IOException {
    Optional<Duration> spread = findSpreadTimeIfCommitsWouldStall(deadline);
    return spread.isPresent() && isCopyShort() ? Optional.empty() : spread;
  }

  private boolean isCopyShort() throws SQLException, IOException {
    return queryIfAdmitted(IS_COPY_SHORT, row -> row.getBoolean(1)).contains(true);
  }

  /**
   * An immediate checkpoint stalls commits if the source may have many changed pages, and clients
   * commit right now. This watches them for a second.
   */
  private Optional<Duration> findSpreadTimeIfCommitsWouldStall(Deadline deadline)
      throws SQLException, IOException {
    record Sample(long nextTransaction, long checkpointSeconds) {}
    List<Sample> dirty =
        queryIfAdmitted(
            XMAX_IF_MANY_DIRTY_PAGES, row -> new Sample(row.getLong(1), row.getLong(2)));
    // Commits that wait cannot stall further. A client that times out raises xmax too.
    if (dirty.isEmpty() || lacksSyncStandbys()) {
      return Optional.empty();
    }
    var _ = deadline.sleep(COMMIT_WINDOW);
    long commits =
        query(XMAX_IF_MANY_DIRTY_PAGES, row -> row.getLong(1)).stream()
            .mapToLong(last -> last - dirty.getFirst().nextTransaction())
            .sum();
    // A backup waits for the checkpoint in progress, and then for its own.
    return commits > MAX_TEST_COMMITS
        ? Optional.of(Duration.ofSeconds(2 * dirty.getFirst().checkpointSeconds()))
        : Optional.empty();
  }

  /** Returns {@code max_slot_wal_keep_size} in bytes; empty if it is unlimited or unknown. */
  public Optional<Long> findSlotLimit() throws SQLException, IOException {
    return queryIfAdmitted(
            "select pg_size_bytes(current_setting('max_slot_wal_keep_size'))",
            row -> row.getLong(1))
        .stream()
        .filter(bytes -> bytes >= 0)
        .findFirst();
  }

  /**
   * Whether the source's history has the WAL of this timeline up to {@code end}, or will have it.
   */
  public boolean hasInHistory(int timeline, Lsn end) throws SQLException, IOException {
    try (Connection connection = connectForReplication()) {
      int current = identifySystem(connection).timeline();
      return current == timeline
          || readLineage(connection, current).branches().stream()
              .anyMatch(fork -> fork.timeline().number() == timeline && !fork.lsn().isBefore(end));
    }
  }

  /** Which database a server has, and where its flushed WAL ends. */
  public record Identity(long systemId, int timeline, Lsn end) {}

  public Identity identifySystem() throws SQLException, IOException {
    try (Connection connection = connectForReplication()) {
      return identifySystem(connection);
    }
  }

  public static Identity identifySystem(Connection connection) throws SQLException {
    try (Statement statement = connection.createStatement();
        ResultSet row = statement.executeQuery("IDENTIFY_SYSTEM")) {
      row.next();
      return new Identity(
          Long.parseUnsignedLong(row.getString("systemid")),
          Integer.parseInt(row.getString("timeline")),
          Lsn.parse(row.getString("xlogpos")));
    }
  }

  /** Whether the server was a primary at its last answer on this connection. */
  public static boolean isPrimary(Connection connection) throws SQLException {
    return "off".equals(connection.unwrap(PGConnection.class).getParameterStatus("in_hot_standby"));
  }

  /** See {@link HistoryFiles#parseLineage}. */
  public static Lineage readLineage(Connection connection, int timeline)
      throws SQLException, IOException {
    try (Statement statement = connection.createStatement()) {
      return HistoryFiles.parseLineage(timeline, fetchHistoryFile(statement, timeline).orElse(""));
    }
  }

  /** Writes one WAL record on the source, unless it has flushed WAL beyond this position. */
  public void advanceWalPast(Lsn position) throws SQLException, IOException {
    if (identifySystem().end().isAfter(position)) {
      return;
    }
    try (Connection connection = connect()) {
      Queries.execute(connection, "select pg_logical_emit_message(true, 'primacy', 'rewind')");
    }
  }

  /**
   * Fetches the timeline history files. A base backup contains only the newest one, but a standby
   * that follows this node later requests all of them.
   */
  void fetchHistory(HistoryFiles copy) throws SQLException, IOException {
    fetchHistory(copy, copy.findNewestNumber());
  }

  /** Fetches the missing history files up to that of the timeline {@code own}. */
  public void fetchHistory(HistoryFiles copy, int own) throws SQLException, IOException {
    if (IntStream.rangeClosed(2, own).allMatch(copy::exists)) {
      return;
    }
    try (Connection connection = connectForReplication();
        Statement statement = connection.createStatement()) {
      for (int timeline = 2; timeline <= own; timeline++) {
        if (!copy.exists(timeline)) {
          Optional<String> text = fetchHistoryFile(statement, timeline);
          if (text.isPresent()) {
            DurableFiles.write(copy.file(timeline), text.get());
          }
        }
      }
    }
  }

  /**
   * Returns the first timeline number from {@code first} on that the source uses for a different
   * timeline than this node does (a twin).
   */
  public OptionalInt findTwinTimeline(HistoryFiles own, int first)
      throws SQLException, IOException {
    int newest = own.findNewestNumber();
    try (Connection connection = connectForReplication();
        Statement statement = connection.createStatement()) {
      for (int timeline = Math.max(2, first); timeline <= newest; timeline++) {
        if (new DuplicateTimelines(own)
            .isTwin(timeline, fetchHistoryFile(statement, timeline).orElse(""))) {
          return OptionalInt.of(timeline);
        }
      }
    }
    return OptionalInt.empty();
  }

  private static Optional<String> fetchHistoryFile(Statement statement, int timeline)
      throws SQLException {
    try (ResultSet file = statement.executeQuery("TIMELINE_HISTORY " + timeline)) {
      return file.next() ? Optional.of(LosslessText.decode(file.getBytes(2))) : Optional.empty();
    } catch (SQLException e) {
      // The source has no file for this number, so its history does not contain it.
      if (!UNDEFINED_FILE.equals(e.getSQLState())) {
        throw e;
      }
      return Optional.empty();
    }
  }

  /** Opens a replication connection, as a WAL receiver does. */
  public Connection connectForReplication() throws SQLException, IOException {
    return connect("", Map.of("replication", "true", "preferQueryMode", "simple"));
  }

  /**
   * Opens a replication connection with short time limits, to any version. The server ends it soon
   * if this host vanishes, because it takes a place of {@code max_wal_senders}.
   */
  public Connection connectToWatch() throws SQLException, IOException {
    return connect(
        "",
        Map.of(
            "replication",
            "true",
            "preferQueryMode",
            "simple",
            "connectTimeout",
            "3",
            "socketTimeout",
            "3",
            "options",
            "-c tcp_keepalives_idle=%d -c tcp_keepalives_interval=%d -c tcp_keepalives_count=%d -c tcp_user_timeout=%ds"
                .formatted(
                    TcpLimits.SHORT.idleSeconds(),
                    TcpLimits.SHORT.intervalSeconds(),
                    TcpLimits.SHORT.count(),
                    TcpLimits.SHORT.timeoutSeconds())));
  }

  /**
   * Like {@link #connectAsClient()}, but takes a place of {@code max_wal_senders}. Close it soon.
   */
  public Connection connectAsWalsender() throws SQLException, IOException {
    return connectToDatabase(Map.of("replication", "database", "preferQueryMode", "simple"));
  }

  /** Logs in as an application does, for a session that is kept or needs the extended protocol. */
  public Connection connectAsClient() throws SQLException, IOException {
    return connectToDatabase(Map.of());
  }

  private Connection connectToDatabase(Map<String, String> options)
      throws SQLException, IOException {
    try {
      return connect(PrimacyDatabase.NAME, options);
    } catch (SQLException e) {
      if (!isKeptOutBySource(e)) {
        throw e;
      }
      return connect(PrimacyDatabase.SUBSTITUTE, options);
    }
  }

  private Connection connect(String database, Map<String, String> options)
      throws SQLException, IOException {
    Properties properties = new Properties();

    properties.setProperty("user", config.replication().user());
    properties.setProperty(
        "password", HostOwnedFiles.readPassword(config.replication().passwordFile()));
    config
        .buildLibpqOptions(address)
        .forEach((key, value) -> properties.setProperty(DRIVER_KEYS.getOrDefault(key, key), value));
    properties.remove("sslcert"); // unlike libpq, the driver fails if that file is missing
    properties.remove("require_auth");
    // Unlike libpq, the driver supports this option whatever PostgreSQL's version is.
    properties.setProperty("requireAuth", "scram-sha-256");
    properties.setProperty("sslhostnameverifier", ServerNames.class.getName());
    properties.setProperty("ApplicationName", "primacy");
    properties.setProperty("assumeMinServerVersion", "13");
    properties.setProperty("connectTimeout", Integer.toString(CONNECT_SECONDS));
    properties.setProperty("socketTimeout", Integer.toString(ANSWER_SECONDS));
    // The wait for a checkpoint has no other limit.
    properties.setProperty("tcpKeepAlive", "true");
    properties.setProperty("socketFactory", KeepaliveSocketFactory.class.getName());

    if (!options.containsKey("options")) {
      properties.setProperty("options", SessionOptions.forReplicationRole(config));
    }
    options.forEach(properties::setProperty);
    try {
      return DriverManager.getConnection(
          "jdbc:postgresql://" + address + "/" + database, properties);
    } catch (SQLException e) {
      throw OTHER_METHOD.matcher(String.valueOf(e.getMessage())).find() ? explainOtherMethod() : e;
    }
  }

  /**
   * Returns the error for a source that does not use SCRAM. It has the SQLSTATE of a missing line
   * in {@code pg_hba.conf}, because the effect is the same.
   */
  private SQLException explainOtherMethod() {
    return new SQLInvalidAuthorizationSpecException(
        ("%s does not use SCRAM for the role %s, so this node does not log in; there, store the"
                + " role's password with password_encryption = 'scram-sha-256', and write"
                + " scram-sha-256 into its first matching line of pg_hba.conf")
            .formatted(address, config.replication().user()),
        NOT_ADMITTED);
  }
}
