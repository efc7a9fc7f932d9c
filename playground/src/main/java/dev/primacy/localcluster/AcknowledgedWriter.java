package dev.primacy.localcluster;

import dev.primacy.core.id.Address;
import dev.primacy.operatorclient.ConnectionString;
import java.net.SocketTimeoutException;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Optional;
import java.util.Properties;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Collectors;

/**
 * A test client that writes to a cluster as a well-behaved application does, and finds lost
 * commits. It writes rows with unique numbers, one after the other, and remembers which were
 * acknowledged. Afterwards, all of these must be in the table.
 *
 * <p>Its connection string names all nodes. Like a good connection pool, it skips a node that
 * stopped answering until a second thread gets an answer from it. Otherwise each attempt would cost
 * a whole timeout.
 */
public class AcknowledgedWriter implements AutoCloseable {

  private static final Duration RECONNECT_INTERVAL = Duration.ofMillis(10);
  private static final Duration FIRST_LOGIN_GRACE_PERIOD = Duration.ofSeconds(10);
  // A frozen server never answers. A longer limit would keep the application down for longer.
  protected static final Duration CALL_TIMEOUT = Duration.ofSeconds(1);
  private static final String NAME = "primacy-writer";

  private static final int FETCH = 10_000;

  /**
   * A time without acknowledged commits, caused by an error.
   *
   * @param length the time between the acknowledgements before and after
   * @param error the first error message
   */
  public record Gap(Duration length, String error) {}

  /**
   * The result of comparing the table with the acknowledged rows.
   *
   * @param acknowledged how many rows were acknowledged
   * @param lost the numbers of acknowledged rows that are missing in the table
   */
  public record Comparison(int acknowledged, List<Integer> lost) {}

  protected final ConnectionString target;
  private final Duration interval;
  private final Duration timeout;

  private volatile Optional<Thread> thread = Optional.empty();
  private volatile boolean isRunning = true;

  // Guarded by this.
  private final BitSet acknowledged = new BitSet();
  private final List<Gap> gaps = new ArrayList<>();
  private int next = 1;
  private long lastAcknowledged;

  private Optional<String> error = Optional.empty();
  private Optional<Address> lastServer = Optional.empty();
  private Optional<Address> silent = Optional.empty();

  /**
   * Describes a writer without starting it.
   *
   * @param interval the time between two rows
   * @param timeout the time limit of each call, in whole seconds
   */
  protected AcknowledgedWriter(ConnectionString target, Duration interval, Duration timeout) {
    this.target = target;
    this.interval = interval;
    this.timeout = timeout;
  }

  /** Creates the table and starts to write. */
  protected final void begin() throws SQLException {
    // The first login gets more time. On a busy machine, the short timeout of the writes is not
    // enough for a JVM's first login.
    try (Connection connection =
            connect(target.addresses(), "primary", timeout.plus(FIRST_LOGIN_GRACE_PERIOD));
        Statement statement = connection.createStatement()) {
      statement.execute(
          """
          create table if not exists acknowledged_writes (
            id integer primary key,
            written_at timestamptz not null default clock_timestamp())
          """);
      statement.execute("truncate acknowledged_writes");
    }
    thread = Optional.of(Thread.ofPlatform().name("writer").daemon().start(this::run));
  }

  private void run() {
    while (isRunning) {
      try (Connection connection = connect()) {
        writeOn(connection);
      } catch (SQLException e) {
        recordFailure(e);
        LockSupport.parkNanos(RECONNECT_INTERVAL.toNanos());
      }
    }
  }

  private void writeOn(Connection connection) throws SQLException {
    Address server = queryServerAddress(connection);
    try (PreparedStatement insert =
        connection.prepareStatement("insert into acknowledged_writes (id) values (?)")) {
      do {
        write(insert, server);
        LockSupport.parkNanos(interval.toNanos());
      } while (isRunning && isConnectionReused());
    } catch (SQLException e) {
      if (e.getCause() instanceof SocketTimeoutException) {
        excludeSilentServer(server);
      }
      throw e;
    }
  }

  /** Whether the next row is written on the same connection as the last. */
  protected boolean isConnectionReused() {
    return true;
  }

  private static Address queryServerAddress(Connection connection) throws SQLException {
    try (Statement statement = connection.createStatement();
        ResultSet row =
            statement.executeQuery("select host(inet_server_addr()), inet_server_port()")) {
      row.next();
      return new Address(row.getString(1), row.getInt(2));
    }
  }

  private synchronized void excludeSilentServer(Address server) {
    silent = Optional.of(server);
    Thread.ofPlatform().name("writer-asks").daemon().start(() -> awaitAnswer(server));
  }

  /**
   * Waits until the server answers again, and has also finished the calls that this writer has
   * abandoned. An answer to a new call alone is not enough.
   */
  private void awaitAnswer(Address server) {
    while (isRunning && isExcluded(server)) {
      try (Connection connection = connect(List.of(server), "any", CALL_TIMEOUT)) {
        onServerAnswered(server, queryWaitEvents(connection));
      } catch (SQLException e) {
        // It still does not answer.
      }
      LockSupport.parkNanos(RECONNECT_INTERVAL.toNanos());
    }
  }

  /** Returns what the abandoned calls wait for in the server; empty if they have ended. */
  private static String queryWaitEvents(Connection connection) throws SQLException {
    try (PreparedStatement select =
        connection.prepareStatement(
            """
            select coalesce(string_agg(wait_event_type || '/' || wait_event, ', '), '')
            from pg_stat_activity
            where application_name = ? and state = 'active' and pid <> pg_backend_pid()
            """)) {
      select.setString(1, NAME);
      try (ResultSet row = select.executeQuery()) {
        row.next();
        return row.getString(1);
      }
    }
  }

  private synchronized void onServerAnswered(Address server, String waits) {
    if (!isExcluded(server)) {
      return;
    }
    if (waits.isEmpty()) {
      silent = Optional.empty();
    } else {
      String reason = "; " + server + " waits for " + waits;
      error = error.map(first -> first.contains(reason) ? first : first + reason);
    }
  }

  private synchronized boolean isExcluded(Address server) {
    return silent.filter(server::equals).isPresent();
  }

  /** Writes one row. After an error its number is not used again: the row may exist or not. */
  private void write(PreparedStatement insert, Address server) throws SQLException {
    int id = takeNextId();
    insert.setInt(1, id);
    insert.executeUpdate();
    // With a warning, the wait for the standbys was cancelled: the row is committed only locally.
    if (insert.getWarnings() == null) {
      recordAcknowledged(id, server);
    } else {
      insert.clearWarnings();
    }
  }

  private synchronized int takeNextId() {
    return next++;
  }

  private synchronized void recordAcknowledged(int id, Address server) {
    lastServer = Optional.of(server);
    long now = System.nanoTime();
    Duration since = Duration.ofNanos(lastAcknowledged == 0 ? 0 : now - lastAcknowledged);
    error.ifPresent(e -> gaps.add(new Gap(since, e)));
    error = Optional.empty();
    lastAcknowledged = now;
    acknowledged.set(id);
    onAcknowledged(since);
  }

  /** Is called for each acknowledged row, while this writer is locked. */
  protected void onAcknowledged(Duration sinceLastRow) {}

  private synchronized void recordFailure(SQLException e) {
    if (error.isEmpty() && lastAcknowledged != 0) {
      String message = String.valueOf(e.getMessage()).lines().findFirst().orElse("");
      error = Optional.of(message);
    }
  }

  public synchronized int countAcknowledged() {
    return acknowledged.cardinality();
  }

  /** Returns all gaps so far, oldest first. */
  public synchronized List<Gap> gaps() {
    return List.copyOf(gaps);
  }

  /**
   * Compares only on the server that acknowledged the last row, and fails soon if that is silent.
   */
  Comparison compareOnLastServer() throws SQLException {
    Rows rows = snapshotRows();
    return compare(rows.numbers(), List.of(rows.lastServer().orElseThrow()), timeout);
  }

  protected final Comparison compare(BitSet expected, List<Address> servers, Duration limit)
      throws SQLException {
    BitSet found = new BitSet();
    try (Connection connection = connect(servers, "primary", limit);
        Statement statement = connection.createStatement()) {
      connection.setAutoCommit(false); // otherwise the driver reads all rows at once
      statement.setFetchSize(FETCH);
      try (ResultSet rows = statement.executeQuery("select id from acknowledged_writes")) {
        while (rows.next()) {
          found.set(rows.getInt(1));
        }
      }
      connection.rollback();
    }
    int count = expected.cardinality();
    expected.andNot(found);
    return new Comparison(count, expected.stream().boxed().toList());
  }

  /** The acknowledged rows, and the server that acknowledged the last one. */
  protected record Rows(BitSet numbers, Optional<Address> lastServer) {}

  protected final synchronized Rows snapshotRows() {
    return new Rows((BitSet) acknowledged.clone(), lastServer);
  }

  /** Opens a connection to the current primary, and skips a node that stopped answering. */
  public Connection connect() throws SQLException {
    return connect(
        target.addresses().stream().filter(address -> !isExcluded(address)).toList(),
        "primary",
        timeout);
  }

  private Connection connect(List<Address> addresses, String type, Duration limit)
      throws SQLException {
    Properties properties = new Properties();
    properties.setProperty("user", target.user());
    properties.setProperty("password", target.password());
    properties.setProperty("targetServerType", type);
    // Do not reuse what the driver knows about a host: it may have been promoted since.
    properties.setProperty("hostRecheckSeconds", "0");
    String seconds = Long.toString(limit.toSeconds());
    properties.setProperty("connectTimeout", seconds);
    properties.setProperty("socketTimeout", seconds);
    properties.setProperty("tcpKeepAlive", "true");
    properties.setProperty("ApplicationName", NAME);
    // No setting of the server, the database or the role may change what counts as acknowledged.
    properties.setProperty(
        "options",
        "-c client_min_messages=warning -c synchronous_commit=on -c role=none"
            + " -c search_path=public -c statement_timeout=0 -c lock_timeout=0"
            + " -c default_transaction_read_only=off"
            + " -c default_transaction_isolation=read\\ committed");
    String hosts = addresses.stream().map(Object::toString).collect(Collectors.joining(","));
    return DriverManager.getConnection(
        "jdbc:postgresql://" + hosts + "/" + target.database(), properties);
  }

  @Override
  public void close() {
    isRunning = false;
    thread.ifPresent(this::awaitEnd);
  }

  private void awaitEnd(Thread writing) {
    LockSupport.unpark(writing);
    try {
      writing.join(timeout);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
