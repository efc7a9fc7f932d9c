package dev.primacy.client;

import java.io.IOException;
import java.net.InetAddress;
import java.net.URLEncoder;
import java.net.UnknownHostException;
import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.SQLTransientConnectionException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Properties;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.postgresql.Driver;
import org.postgresql.PGProperty;

/**
 * Opens connections as the topology of a cluster says, and cuts them when their epoch is over.
 *
 * <p>It listens to the managers only while it is in use, because HikariCP never closes a data
 * source, not even one that it has created.
 */
final class ClusterConnections implements AutoCloseable {
  static final Duration RETRY_INTERVAL = Duration.ofMillis(100);
  static final Duration IDLE_CHECK_INTERVAL = Duration.ofSeconds(5);
  static final Duration CATCH_UP_TIMEOUT = Duration.ofSeconds(1);

  private static final System.Logger LOGGER = System.getLogger(PrimacyDataSource.class.getName());
  // Driver calls run in these threads, because the driver blocks on a silent host, even while it
  // closes a connection with TLS.
  private static final Executor THREADS = TopologyClient.createThreadPool("primacy-jdbc");

  private final TopologyClient managers;
  private final String cluster;
  private final Duration idleCheckInterval;
  private final Map<Connection, RoutedConnection> open = new ConcurrentHashMap<>();
  // One semaphore for each waiting call. The semaphore gets a permit when something has changed.
  private final Set<Semaphore> waiting = ConcurrentHashMap.newKeySet();
  private volatile boolean closed;
  private boolean isListening;
  private boolean wasUsed;

  /**
   * @param managers a client that is not started yet
   */
  ClusterConnections(TopologyClient managers, String cluster, Duration idleCheckInterval) {
    this.idleCheckInterval = idleCheckInterval;
    this.managers = managers;
    this.cluster = cluster;
    var unused = managers.listen(topology -> onTopologyChanged());
  }

  private void onTopologyChanged() {
    open.values().forEach(this::abortIfOutdated);
    waiting.forEach(Semaphore::release);
  }

  private synchronized void ensureListening() throws InterruptedException {
    wasUsed = true;
    if (isListening || closed) {
      return;
    }
    isListening = true;
    boolean hasOldTopology = managers.known(cluster).isPresent();
    managers.start();
    try {
      if (hasOldTopology) {
        managers.await(cluster, topology -> managers.manager().isPresent(), CATCH_UP_TIMEOUT);
      }
    } catch (TimeoutException e) {
      LOGGER.log(System.Logger.Level.DEBUG, "the last known topology stays in use", e);
    } finally {
      managers.schedule(this::suspendIfIdle, idleCheckInterval);
    }
  }

  private synchronized void suspendIfIdle() {
    // Read `waiting` before `open`, because a call adds its connection before it stops waiting.
    boolean isInUse = !waiting.isEmpty() || !open.isEmpty();
    if (isInUse || wasUsed) {
      wasUsed = isInUse;
      managers.schedule(this::suspendIfIdle, idleCheckInterval);
    } else {
      isListening = false;
      managers.suspend();
    }
  }

  /** Waits for a server of this kind, and connects to it. */
  RoutedConnection open(ServerChoice choice, Properties login, Duration limit) throws SQLException {
    Semaphore news = new Semaphore(0);
    waiting.add(news);
    SQLException last = null;
    try {
      ensureListening();
      long deadline = System.nanoTime() + limit.toNanos();
      while (!closed && deadline - System.nanoTime() > 0) {
        Optional<KnownTopology> known = managers.known(cluster);
        for (String address : known.map(choice::listAddresses).orElse(List.of())) {
          try {
            Topology topology = known.orElseThrow().topology();
            Connection jdbc =
                await(
                    connectAsync(address, topology, login),
                    () -> isEligibleAddress(choice, address),
                    news,
                    deadline);
            RoutedConnection connection =
                new RoutedConnection(jdbc, address, topology, choice, login);
            open.put(jdbc, connection);
            if (!abortIfOutdated(connection)) {
              return connection;
            }
          } catch (SQLException e) {
            if (!isTemporary(e)) {
              throw e;
            }
            last = e;
          }
        }
        news.drainPermits();
        if (isNewest(known)) {
          var unused = news.tryAcquire(RETRY_INTERVAL.toNanos(), TimeUnit.NANOSECONDS);
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new SQLException("interrupted while waiting for cluster " + cluster, "57014", e);
    } finally {
      waiting.remove(news);
    }
    throw buildTimeout(choice, limit, last);
  }

  private SQLException buildTimeout(
      ServerChoice choice, Duration limit, @Nullable SQLException lastAttempt) {
    Optional<IOException> lost =
        managers.findLastFailure().filter(failure -> managers.manager().isEmpty());
    SQLException timeout =
        new SQLTransientConnectionException(
            "cluster %s: found no %s within %d s; %s"
                .formatted(cluster, choice, limit.toSeconds(), describeSituation()),
            "08001",
            lost.isPresent() ? lost.get() : lastAttempt);
    if (lost.isPresent() && lastAttempt != null) {
      timeout.addSuppressed(lastAttempt);
    }
    return timeout;
  }

  /** Adds settings to a login. They win over those of the server, the database and the role. */
  static Properties addOptions(Properties login, String options) {
    Properties copy = (Properties) login.clone();
    PGProperty.OPTIONS.set(
        copy, (login.getProperty(PGProperty.OPTIONS.getName(), "") + " " + options).strip());
    return copy;
  }

  private boolean isNewest(Optional<KnownTopology> known) {
    return known
        .map(KnownTopology::topology)
        .equals(managers.known(cluster).map(KnownTopology::topology));
  }

  private String describeSituation() {
    if (closed) {
      return "the data source is closed";
    }
    return managers.manager().isPresent()
        ? "to see why: primacy status " + cluster
        : "no manager reports the cluster's topology ("
            + managers.lastProblem().orElse("no answer yet")
            + ")";
  }

  /** Whether the server is gone, full, stops or starts. 08004 is a login that cannot work. */
  static boolean isTemporary(SQLException e) {
    String state = String.valueOf(e.getSQLState());
    return (state.startsWith("08") && !state.equals("08004"))
        || state.startsWith("57P0")
        || state.equals("53300");
  }

  private static CompletableFuture<Connection> connectAsync(
      String address, Topology topology, Properties login) {
    Properties properties = (Properties) login.clone();
    // A former primary may be a standby before this process hears of it.
    PGProperty.TARGET_SERVER_TYPE.set(
        properties, topology.isPrimaryAt(address) ? "primary" : "any");
    String database =
        URLEncoder.encode(
            login.getProperty(PGProperty.PG_DBNAME.getName(), ""), StandardCharsets.UTF_8);
    String url = "jdbc:postgresql://" + expandIpv6(address) + "/" + database;
    return CompletableFuture.supplyAsync(
        () -> {
          try {
            return Objects.requireNonNull(new Driver().connect(url, properties));
          } catch (SQLException e) {
            throw new CompletionException(e);
          }
        },
        THREADS);
  }

  /** The driver compares the host with a certificate's addresses as text, in Java's form. */
  @SuppressWarnings(
      "AddressSelection") // a literal in brackets is one address, and is not looked up
  private static String expandIpv6(String address) {
    if (!address.startsWith("[") || address.contains("%")) {
      return address;
    }
    int colon = address.lastIndexOf(':');
    try {
      String host = InetAddress.getByName(address.substring(0, colon)).getHostAddress();
      return (host.contains(":") ? "[" + host + "]" : host) + address.substring(colon);
    } catch (UnknownHostException e) {
      return address; // the driver reports it
    }
  }

  /** Waits for an attempt to connect, but only as long as its server is wanted. */
  private static Connection await(
      CompletableFuture<Connection> attempt,
      BooleanSupplier isWanted,
      Semaphore news,
      long deadline)
      throws SQLException, InterruptedException {
    var unused = attempt.whenComplete((connection, failure) -> news.release());
    boolean taken = false;
    try {
      while (!attempt.isDone()) {
        if (!isWanted.getAsBoolean()
            || !news.tryAcquire(deadline - System.nanoTime(), TimeUnit.NANOSECONDS)) {
          throw new SQLException("the server did not answer", "08001");
        }
      }
      taken = true;
      return attempt.join();
    } catch (CompletionException e) {
      throw e.getCause() instanceof SQLException refusal ? refusal : new SQLException(e.getCause());
    } finally {
      if (!taken) {
        var unusedLater = attempt.thenAccept(ClusterConnections::abort);
      }
    }
  }

  /** Whether a new connection could lead to this address now. */
  boolean isEligibleAddress(ServerChoice choice, String address) {
    return !closed
        && managers
            .known(cluster)
            .filter(known -> choice.listAddresses(known).contains(address))
            .isPresent();
  }

  private boolean abortIfOutdated(RoutedConnection connection) {
    boolean outdated =
        closed
            || managers
                .known(cluster)
                .map(KnownTopology::topology)
                .filter(connection::isOutdatedBy)
                .isPresent();
    if (outdated && open.remove(connection.jdbc()) != null) {
      abort(connection.jdbc());
    }
    return outdated;
  }

  private static void abort(Connection jdbc) {
    try {
      jdbc.abort(THREADS);
    } catch (SQLException e) {
      LOGGER.log(System.Logger.Level.WARNING, "cannot cut a connection", e);
    }
  }

  /** Forgets a connection that its user closes. */
  void forget(RoutedConnection connection) {
    open.remove(connection.jdbc());
  }

  @Override
  public synchronized void close() {
    closed = true;
    managers.close();
    onTopologyChanged();
  }
}
