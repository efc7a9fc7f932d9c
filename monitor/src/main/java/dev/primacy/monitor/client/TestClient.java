package dev.primacy.monitor.client;

import dev.primacy.core.id.Address;
import dev.primacy.core.speed.ClientProbeResult.State;
import dev.primacy.os.DurableFiles;
import dev.primacy.os.FailureText;
import dev.primacy.os.TaskSupervisor;
import dev.primacy.os.TextLimit;
import dev.primacy.os.linux.RunningProcesses;
import dev.primacy.postgres.config.HostOwnedFiles;
import dev.primacy.postgres.datadir.LocalServerSettings;
import dev.primacy.postgres.process.Postmaster;
import dev.primacy.postgres.session.PrimacyDatabase;
import dev.primacy.postgres.session.SessionOptions;
import dev.primacy.postgres.session.SuperuserSession;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Properties;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.postgresql.util.PSQLException;

/**
 * Does what a new client does: it connects to the clients' port, logs in as a role that is no
 * superuser and, on a primary, commits. If that fails, it finds out whether the cause lies on this
 * host.
 */
final class TestClient implements AutoCloseable {

  /** How one attempt has ended. The error is empty after a success. */
  record Outcome(State state, String error) {
    static final Outcome SUCCEEDED = new Outcome(State.SUCCEEDED, "");
  }

  private static final int ANSWER_TIMEOUT_SECONDS = 4;
  private static final int SLOW_LOGIN_TIMEOUT_SECONDS = 300;
  private static final int MAX_ERROR_BYTES = 500;
  private static final int BUSY_SAMPLES = 5;
  private static final Duration SAMPLE_INTERVAL = Duration.ofMillis(20);
  private static final String REFUSED_BY_DRIVER = "08004";
  private static final String OUT_OF_MEMORY = "53200"; // also a full lock table
  // A file is missing, damaged or unreadable: system errors, internal errors, no permission.
  // Sessions can cause most other errors, by taking locks, memory, file handles or disk space.
  private static final List<String> SQLSTATES_OF_HOST = List.of("58", "XX", "42501");
  // The lines of postmaster.pid.
  private static final int PORT = 3;
  private static final int LISTEN_ADDRESS = 5;
  private static final byte[] SSL_REQUEST =
      ByteBuffer.allocate(8).putInt(8).putInt(80877103).array();

  private static final String ORDINARY_SLOTS =
      "current_setting('max_connections')::int - current_setting('superuser_reserved_connections')::int - nullif(current_setting('reserved_connections', true)::int, 0)";
  private static final String STATE =
      "select current_setting('default_transaction_read_only')::bool, pg_snapshot_xmax(pg_current_snapshot())::text::bigint, (select count(*) from pg_stat_get_backend_idset()) > "
          + ORDINARY_SLOTS;
  // The count leaves out the probe's own two sessions.
  private static final String IS_FULL =
      "select count(*) - 2 >= "
          + ORDINARY_SLOTS
          + " from pg_stat_get_activity(null) where backend_type = 'client backend'";
  // A WAL message leaves no row behind, and logical decoding plugins ignore its prefix.
  private static final String COMMIT =
      "select pg_current_xact_id()::text::bigint, pg_logical_emit_message(true, 'primacy', '')";

  private final Supplier<LocalServerSettings> settings;
  private final Supplier<Optional<String>> topLockHolder;
  private final boolean commits;
  private final AtomicBoolean mustCommit = new AtomicBoolean(true);
  private volatile @Nullable Connection connection;
  private volatile boolean isClosed;

  // Only the thread of an attempt uses these.
  private long lastTransaction;
  private boolean isLoginSlow;

  TestClient(
      Supplier<LocalServerSettings> settings,
      Supplier<Optional<String>> topLockHolder,
      boolean commits) {
    this.settings = settings;
    this.topLockHolder = topLockHolder;
    this.commits = commits;
  }

  void requireCommit() {
    mustCommit.set(true);
  }

  /** Returns the outcome of an attempt that is still in progress after this time. */
  Outcome explainTimeout(Duration timeout) {
    String late = " has not ended within %d s".formatted(timeout.toSeconds());
    return connection == null
        ? new Outcome(State.FAILED, "the login" + late)
        : new Outcome(State.COMMIT_HANGS, "the commit" + late);
  }

  /** Makes one attempt. Its commit waits for the synchronous standbys, without a time limit. */
  Outcome run() {
    boolean wasLoginSlow = isLoginSlow;
    Outcome first = attempt();
    // The short timeout only serves to find a port that does not answer.
    return isLoginSlow && !wasLoginSlow && !isClosed ? attempt() : first;
  }

  private Outcome attempt() {
    LocalServerSettings config = settings.get();
    try (Connection open = connect(config)) {
      isLoginSlow = false;
      connection = open;
      return commits && !isClosed ? commit(open) : Outcome.SUCCEEDED;
    } catch (SQLException e) {
      requireCommit();
      return connection == null
          ? explainFailedLogin(config, e)
          : new Outcome(State.FAILED, explain(e));
    } catch (IOException e) {
      return new Outcome(State.LOCKED_OUT, FailureText.describe(e));
    } finally {
      connection = null;
    }
  }

  private Connection connect(LocalServerSettings config) throws SQLException, IOException {
    Properties properties = new Properties();
    properties.setProperty("user", config.replication().user());
    properties.setProperty(
        "password", HostOwnedFiles.readPassword(config.replication().passwordFile()));
    // The certificate need not name the local address. With SCRAM, the server proves who it is.
    properties.setProperty("sslmode", config.tlsDirectory().isRequired() ? "require" : "prefer");
    properties.setProperty("requireAuth", "scram-sha-256,none");
    properties.setProperty("gssEncMode", "disable");
    properties.setProperty("ApplicationName", "primacy probe");
    properties.setProperty("assumeMinServerVersion", "13");
    properties.setProperty("options", SessionOptions.forClientProbe(config));
    properties.setProperty("connectTimeout", String.valueOf(ANSWER_TIMEOUT_SECONDS));
    properties.setProperty("sslResponseTimeout", String.valueOf(ANSWER_TIMEOUT_SECONDS * 1000));
    properties.setProperty(
        "socketTimeout",
        String.valueOf(isLoginSlow ? SLOW_LOGIN_TIMEOUT_SECONDS : ANSWER_TIMEOUT_SECONDS));
    return DriverManager.getConnection(
        "jdbc:postgresql://" + findAddress(config) + "/" + PrimacyDatabase.NAME, properties);
  }

  /**
   * Returns where the server listens now; a changed setting may wait for its restart. Behind NAT, a
   * host may be unable to reach the address that it publishes.
   */
  private static Address findAddress(LocalServerSettings config) throws IOException {
    List<String> lines =
        DurableFiles.read(config.dataDir().resolve("postmaster.pid")).orElse("").lines().toList();
    Address listen =
        lines.size() > LISTEN_ADDRESS
                && !lines.get(LISTEN_ADDRESS).isBlank()
                && lines.get(PORT).matches(" *[1-9]\\d{0,4}")
            ? new Address(
                lines.get(LISTEN_ADDRESS).strip(), Integer.parseInt(lines.get(PORT).strip()))
            : config.listen();
    return switch (listen.host()) {
      case "*", "0.0.0.0" -> new Address("127.0.0.1", listen.port());
      case "::" -> new Address("::1", listen.port());
      default -> listen;
    };
  }

  /**
   * Writes nothing if no client has written since the last commit here. An idle server with an
   * {@code archive_timeout} would otherwise archive a WAL segment after each such time.
   */
  private Outcome commit(Connection open) throws SQLException {
    open.setNetworkTimeout(Runnable::run, 0);
    try (Statement statement = open.createStatement()) {
      ResultSet state = statement.executeQuery(STATE);
      state.next();
      if (state.getBoolean(1)) {
        return new Outcome(State.FAILED, "default_transaction_read_only is on");
      }
      if (state.getBoolean(3) && hasOnlyReservedSlots()) {
        return new Outcome(
            State.FAILED, "too many clients: the remaining connection slots are reserved");
      }
      // The comparison allows for one more transaction: the agent's latency probe reacts to this
      // client's last commit with a commit of its own.
      if (mustCommit.getAndSet(false) || state.getLong(2) > lastTransaction + 2) {
        ResultSet committed = statement.executeQuery(COMMIT);
        committed.next();
        lastTransaction = committed.getLong(1);
      }
      return Outcome.SUCCEEDED;
    }
  }

  /**
   * Whether all unreserved connection slots are taken. The replication role may use {@code
   * reserved_connections}, so it still gets in. But it cannot tell clients from other processes, so
   * a superuser session counts them.
   */
  private boolean hasOnlyReservedSlots() throws SQLException {
    try (SuperuserSession session =
        SuperuserSession.open(settings.get(), Duration.ofSeconds(ANSWER_TIMEOUT_SECONDS))) {
      return session.queryOne(IS_FULL, row -> row.getBoolean(1));
    }
  }

  private Outcome explainFailedLogin(LocalServerSettings config, SQLException failure) {
    isLoginSlow = false;
    if (failure instanceof PSQLException refusal && refusal.getServerErrorMessage() != null) {
      return new Outcome(classifyRefusal(config, refusal), explain(refusal));
    }
    Optional<Outcome> ofPort = findFaultOfPort(config);
    if (ofPort.isEmpty() && REFUSED_BY_DRIVER.equals(failure.getSQLState())) {
      return new Outcome(State.LOCKED_OUT, quote(failure));
    }
    isLoginSlow = ofPort.isEmpty() && SuperuserSession.isTimeout(failure);
    return ofPort.orElse(
        new Outcome(
            State.FAILED,
            isLoginSlow
                ? "the login has not ended within " + SLOW_LOGIN_TIMEOUT_SECONDS + " s"
                : FailureText.describe(failure)));
  }

  private String explain(SQLException failure) {
    Optional<String> holder =
        OUT_OF_MEMORY.equals(failure.getSQLState()) ? topLockHolder.get() : Optional.empty();
    return quote(failure) + holder.map(words -> "; " + words).orElse("");
  }

  /**
   * The host is at fault only if no session can cause the error, and another role fails in the same
   * way in another database.
   */
  private static State classifyRefusal(LocalServerSettings config, SQLException refusal) {
    String code = String.valueOf(refusal.getSQLState());
    if (code.startsWith("28")) {
      return State.LOCKED_OUT;
    }
    if (SuperuserSession.isOutOfConnections(refusal) || SuperuserSession.isLost(refusal)) {
      return State.FAILED;
    }
    try (SuperuserSession _ =
        SuperuserSession.open(config, Duration.ofSeconds(ANSWER_TIMEOUT_SECONDS))) {
      return SuperuserSession.lacksDatabase(refusal) || code.startsWith("42")
          ? State.LOCKED_OUT
          : State.FAILED;
    } catch (SQLException second) {
      return code.equals(second.getSQLState())
              && SQLSTATES_OF_HOST.stream().anyMatch(code::startsWith)
          ? State.HOST_FAULT
          : State.FAILED;
    }
  }

  /**
   * Tests the port with an SSL request, which a new backend answers without taking a lock or
   * reading a page. A postmaster that cannot fork sends its error instead, in a format that the
   * driver discards.
   */
  private static Optional<Outcome> findFaultOfPort(LocalServerSettings config) {
    Address address = config.listen();
    try (Socket socket = new Socket()) {
      address = findAddress(config);
      socket.connect(
          new InetSocketAddress(InetAddress.getByName(address.host()), address.port()),
          ANSWER_TIMEOUT_SECONDS * 1000);
      socket.setSoTimeout(ANSWER_TIMEOUT_SECONDS * 1000);
      socket.getOutputStream().write(SSL_REQUEST);
      byte[] answer = new byte[MAX_ERROR_BYTES];
      int length = socket.getInputStream().read(answer);
      if (length < 0) {
        return Optional.of(
            new Outcome(State.PORT_FAULT, address + " closes new connections at once"));
      }
      if (answer[0] != 'E') {
        return Optional.empty();
      }
      return Optional.of(
          new Outcome(
              SuperuserSession.isRefusedByPostmaster(config, Duration.ofSeconds(1))
                  ? State.HOST_FAULT
                  : State.FAILED,
              new String(answer, 1, length - 1, StandardCharsets.UTF_8)
                  .replaceAll("\\p{Cntrl}", " ")
                  .strip()));
    } catch (SocketTimeoutException e) {
      return Optional.of(
          new Outcome(
              isPostmasterBusy(config) ? State.FAILED : State.PORT_FAULT,
              "%s does not answer a new connection within %d s"
                  .formatted(address, ANSWER_TIMEOUT_SECONDS)));
    } catch (IOException e) {
      // This also counts as a port fault if only the agent lacks a route, a file descriptor or name
      // resolution. Other clients can still connect in that case.
      return Optional.of(new Outcome(State.PORT_FAULT, address + ": " + FailureText.describe(e)));
    }
  }

  /**
   * Whether the postmaster is runnable in most of several samples, as in a connection storm. Such a
   * storm would follow the primary to another host. One sample is not enough, because ordinary
   * clients and the managers' probes also wake the postmaster.
   */
  private static boolean isPostmasterBusy(LocalServerSettings config) {
    try {
      Optional<Postmaster> postmaster = Postmaster.of(config.dataDir());
      int runnable = 0;
      for (int i = 0; i < BUSY_SAMPLES; i++) {
        LockSupport.parkNanos(SAMPLE_INTERVAL.toNanos());
        if (postmaster.flatMap(found -> RunningProcesses.countSleeps(found.pid())).isEmpty()) {
          runnable++;
        }
      }
      return runnable * 2 > BUSY_SAMPLES;
    } catch (IOException e) {
      return true; // the observation reports a data directory that cannot be read
    }
  }

  private static String quote(SQLException failure) {
    return TextLimit.truncate(
        String.valueOf(failure.getMessage()).lines().findFirst().orElse(""), MAX_ERROR_BYTES);
  }

  /** Ends the wait for a commit in progress. */
  @Override
  public void close() {
    isClosed = true;
    Connection open = connection;
    try {
      if (open != null) {
        open.abort(work -> TaskSupervisor.spawn("client-probe-close", work));
      }
    } catch (SQLException e) {
      // It is closed already.
    }
  }
}
