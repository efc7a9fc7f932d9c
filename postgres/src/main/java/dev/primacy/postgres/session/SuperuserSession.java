package dev.primacy.postgres.session;

import dev.primacy.os.FailureText;
import dev.primacy.postgres.datadir.LocalServerSettings;
import java.io.IOException;
import java.net.SocketTimeoutException;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Properties;
import org.postgresql.Driver;
import org.postgresql.core.BaseConnection;
import org.postgresql.core.TransactionState;

/**
 * A superuser session on the local socket. Each statement commits by itself and waits for no
 * standby.
 */
public final class SuperuserSession implements AutoCloseable {

  /** Converts one row of a result. */
  @FunctionalInterface
  public interface Reader<T> {
    T read(ResultSet row) throws SQLException;
  }

  private static final Driver DRIVER = new Driver();

  private static final Map<String, String> WALSENDER =
      Map.of("replication", "database", "preferQueryMode", "simple");
  private static final String TEMPLATE = "template1";

  private static final String TOO_MANY_CONNECTIONS = "53300";
  private static final String UNKNOWN_DATABASE = "3D000";
  private static final String DATABASE_REFUSES = "55000"; // it allows no connections

  private final Connection connection;
  private final boolean isProvisional;
  private final boolean isWalsender;
  private final Map<String, PreparedStatement> prepared = new HashMap<>();

  private boolean hidesQueries;
  private boolean isLoggingDisabled;

  private SuperuserSession(Connection connection, boolean isProvisional, boolean isWalsender) {
    this.isWalsender = isWalsender;
    this.connection = connection;
    this.isProvisional = isProvisional;
  }

  /**
   * Opens a session for statements that mean the same in every database. It is in the database that
   * the host's configuration names or, if somebody has dropped that one, in another.
   *
   * @param answer time limit for each answer, including those during the login
   */
  public static SuperuserSession open(LocalServerSettings config, Duration answer)
      throws SQLException {
    return openAnywhere(config, answer, "");
  }

  /**
   * Opens a session for routine polls and test commits. The server neither logs nor tracks its
   * statements.
   */
  public static SuperuserSession openForPolls(LocalServerSettings config, Duration answer)
      throws SQLException {
    return openAnywhere(config, answer, SessionOptions.POLL_OPTIONS);
  }

  /** The same, in one database. */
  public static SuperuserSession openForPolls(
      LocalServerSettings config, String database, Duration answer) throws SQLException {
    return openWithOptions(config, database, answer, SessionOptions.POLL_OPTIONS);
  }

  private static SuperuserSession openAnywhere(
      LocalServerSettings config, Duration answer, String options) throws SQLException {
    SQLException first = null;
    for (String database : List.of(config.admin().database(), PrimacyDatabase.NAME, TEMPLATE)) {
      try {
        return openWithOptions(config, database, answer, options);
      } catch (SQLException e) {
        if (!lacksDatabase(e)) {
          throw e;
        }
        first = first == null ? e : first;
      }
    }
    throw Objects.requireNonNull(first);
  }

  /**
   * Returns whether a connection to the local socket gets an error before it has sent anything.
   * Only a postmaster that cannot fork does that, and the driver cannot read its error.
   */
  public static boolean isRefusedByPostmaster(LocalServerSettings config, Duration answer) {
    try (LocalSocket socket =
        new LocalSocket(config.socketPath(), Math.toIntExact(answer.toMillis()))) {
      return socket.getInputStream().read() == 'E';
    } catch (IOException e) {
      return false;
    }
  }

  /** Returns whether a session was refused because all connections are taken. */
  public static boolean isOutOfConnections(SQLException refusal) {
    return TOO_MANY_CONNECTIONS.equals(refusal.getSQLState());
  }

  /** Returns whether a session was refused because its database is missing or closed. */
  public static boolean lacksDatabase(SQLException refusal) {
    return UNKNOWN_DATABASE.equals(refusal.getSQLState())
        || DATABASE_REFUSES.equals(refusal.getSQLState());
  }

  /**
   * Opens a session in one database.
   *
   * @param answer time limit for each answer, including those during the login
   */
  public static SuperuserSession open(LocalServerSettings config, String database, Duration answer)
      throws SQLException {
    return openWithOptions(config, database, answer, "");
  }

  private static SuperuserSession openWithOptions(
      LocalServerSettings config, String database, Duration answer, String options)
      throws SQLException {
    try {
      return open(config, database, answer, options, Map.of());
    } catch (SQLException e) {
      if (!isOutOfConnections(e)) {
        throw e;
      }
      // Clients have taken every connection, perhaps the reserved ones, too. A walsender also
      // carries out statements, and its places are counted apart (max_wal_senders).
      return open(config, database, answer, options, WALSENDER);
    }
  }

  /** Opens a session that also takes the commands of the replication protocol. */
  public static SuperuserSession openWalsender(
      LocalServerSettings config, String database, Duration answer) throws SQLException {
    return open(config, database, answer, "", WALSENDER);
  }

  private static SuperuserSession open(
      LocalServerSettings config,
      String database,
      Duration answer,
      String options,
      Map<String, String> more)
      throws SQLException {
    int millis = Math.toIntExact(answer.toMillis());
    Properties properties = new Properties();
    properties.setProperty("user", config.admin().user());
    properties.setProperty("ApplicationName", "primacy");
    properties.setProperty("socketFactory", LocalSocketFactory.class.getName());
    properties.setProperty(
        "socketFactoryArg", LocalSocketFactory.formatArgument(config.socketPath(), millis));
    properties.setProperty("socketTimeout", Integer.toString(LocalSocket.LOGIN_SECONDS));
    properties.setProperty("sslmode", "disable");
    properties.setProperty("gssEncMode", "disable");
    properties.setProperty("assumeMinServerVersion", "13"); // saves the login two round trips
    properties.setProperty("prepareThreshold", "1");
    try {
      properties.setProperty("options", SessionOptions.forSuperuser(config) + " " + options);
    } catch (IOException e) {
      throw new SQLException(
          "the version of PostgreSQL is unknown: " + FailureText.describe(e), "08001", e);
    }
    properties.putAll(more);
    // Any role with CREATEDB can name a database so that it would add parameters to the URL.
    String encoded = URLEncoder.encode(database, StandardCharsets.UTF_8);
    Connection connection = DRIVER.connect("jdbc:postgresql://localhost/" + encoded, properties);
    if (connection == null) {
      throw new IllegalStateException("the driver does not know its own URL");
    }
    SuperuserSession session =
        new SuperuserSession(
            connection, database.equals(TEMPLATE), more.containsKey("replication"));
    session.setTimeout(answer);
    return session;
  }

  /** Sets the time limit for each answer from now on. */
  void setTimeout(Duration answer) throws SQLException {
    connection.setNetworkTimeout(Runnable::run, Math.toIntExact(answer.toMillis()));
  }

  /**
   * Removes the time limit. Used for commits that wait for standbys and for checkpoints, because
   * PostgreSQL has no time limit for them.
   */
  public void disableTimeout() throws SQLException {
    connection.setNetworkTimeout(Runnable::run, Integer.MAX_VALUE);
  }

  /**
   * Keeps {@link #query} out of the server's log and statistics, in a session that both polls and
   * makes changes. Auditors still see what goes through {@link #execute} or {@link #connection}.
   */
  public void hideQueries() {
    hidesQueries = true;
  }

  /**
   * Returns the connection, which logs as the server is configured until the next {@link #query}.
   */
  public Connection connection() throws SQLException {
    if (isLoggingDisabled) {
      Queries.execute(connection, SessionOptions.END_POLLS);
      isLoggingDisabled = false;
    }
    return connection;
  }

  /** Returns the connection for statements that change nothing. */
  public Connection connectionForQueries() throws SQLException {
    // A rollback would undo a SET within its transaction.
    if (hidesQueries
        && !isLoggingDisabled
        && connection.getAutoCommit()
        && connection.unwrap(BaseConnection.class).getTransactionState() == TransactionState.IDLE) {
      Queries.execute(connection, SessionOptions.BEGIN_POLLS);
      isLoggingDisabled = true;
    }
    return connection;
  }

  /** Runs a statement that changes nothing. */
  public <T> List<T> query(String sql, Reader<T> reader) throws SQLException {
    Connection open = connectionForQueries();
    PreparedStatement statement = prepared.get(sql);
    if (statement == null) {
      statement = open.prepareStatement(sql);
      prepared.put(sql, statement);
    }
    return Queries.queryAll(statement, reader);
  }

  public <T> T queryOne(String sql, Reader<T> reader) throws SQLException {
    return query(sql, reader).getFirst();
  }

  /** Runs a {@code SELECT} that changes something, and returns the number of its rows. */
  public int executeAndCount(String sql) throws SQLException {
    return Queries.queryAll(connection(), sql, _ -> true).size();
  }

  public void execute(String sql) throws SQLException {
    Queries.execute(connection(), sql);
  }

  /**
   * Returns whether the session may be kept for more statements. One in {@code template1} may not:
   * while it is there, nobody can create a database.
   */
  public boolean isKept() {
    return !isProvisional && isOpen();
  }

  /** Returns whether the session takes a place that a standby may need. */
  public boolean isWalsender() {
    return isWalsender;
  }

  /** Returns whether the session is usable. The driver closes it after a late or broken answer. */
  public boolean isOpen() {
    try {
      return !connection.isClosed();
    } catch (SQLException e) {
      return false;
    }
  }

  /**
   * Whether the session timed out or was ended (SQLSTATE classes 08 and 57). A new one may work.
   */
  public static boolean isLost(SQLException trouble) {
    String state = String.valueOf(trouble.getSQLState());
    return state.startsWith("08") || state.startsWith("57");
  }

  public static boolean isTimeout(SQLException trouble) {
    for (Throwable cause = trouble; cause != null; cause = cause.getCause()) {
      if (cause instanceof SocketTimeoutException) {
        return true;
      }
    }
    return false;
  }

  /** Whether the server lets nobody in yet, or no longer. The observation reports that. */
  public static boolean isStartingOrStopping(Exception trouble) {
    return trouble instanceof SQLException refusal && "57P03".equals(refusal.getSQLState());
  }

  @Override
  public void close() {
    try {
      connection.close();
    } catch (SQLException e) {
      // The server has already closed the connection.
    }
  }
}
