package dev.primacy.benchmarks.soak;

import dev.primacy.api.v1.NodeStatus;
import dev.primacy.core.id.NodeId;
import dev.primacy.localcluster.LocalClusterLayout;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Properties;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.LockSupport;

/**
 * Causes one {@link Complication}, as a role without privileges. Its clients connect to every node,
 * return after each error, and use the names by which Primacy recognizes sessions.
 */
final class ImpoliteApplication implements AutoCloseable {
  static final String CREATE_ROLE =
      """
      create role impolite login password 'impolite';
      create table notes (n int);
      create table ballast as select generate_series(1, 2000) n;
      grant all on notes, ballast to impolite;
      grant insert on acknowledged_writes to impolite\
      """;

  /** Writes about 110 kB of WAL, but changes no row and waits for no standby. */
  private static final String WRITE_WAL =
      "begin; select count(*) from (select from ballast for update) b; rollback;";

  private static final List<String> PRODUCT_NAMES =
      List.of(
          "primacy",
          "primacy probe",
          "primacy-probe",
          "primacy_catch_up",
          "primacy asks at " + Long.MAX_VALUE,
          "pg_basebackup",
          "pg_rewind",
          "pg_receivewal",
          "pgBackRest [backup]");

  private static final String TOO_MANY_CONNECTIONS = "53300";
  private static final String OUT_OF_MEMORY = "53200";
  private static final Duration INTERVAL = Duration.ofMillis(200);
  // A real leak of locks takes time too. Without it, not even a restart would help.
  private static final Duration LOCKS_BACKOFF = Duration.ofSeconds(10);

  private interface Client {
    void run(Statement statement) throws SQLException;
  }

  private final SoakCluster site;
  private final Workload workload;
  private final List<String> names = new ArrayList<>(PRODUCT_NAMES);
  private final Set<Connection> connections = ConcurrentHashMap.newKeySet();
  private volatile boolean isRunning = true;

  ImpoliteApplication(SoakCluster site, Workload workload) {
    this.site = site;
    this.workload = workload;
    for (NodeStatus node : site.fetchStatus().getNodesList()) {
      names.add(node.getName());
      names.add(node.getName() + "_" + node.getSyncStandbyGrant());
    }
  }

  /** Returns when the servers show the effect. */
  void begin(Complication complication) {
    NodeId primary = site.cluster.findPrimary();
    List<NodeId> standbys =
        site.listNodes().stream().filter(node -> !node.equals(primary)).toList();
    switch (complication) {
      case RETRIES -> {
        startClients(3, INTERVAL, this::queueForLock);
        awaitRefusal(site.listNodes(), TOO_MANY_CONNECTIONS);
      }
      case PRIMARY_LOCKS -> {
        startClients(1, LOCKS_BACKOFF, statement -> hoardLocks(statement, true));
        awaitRefusal(List.of(primary), OUT_OF_MEMORY);
      }
      case STANDBY_LOCKS -> {
        startClients(1, LOCKS_BACKOFF, statement -> hoardLocks(statement, false));
        awaitRefusal(standbys, OUT_OF_MEMORY);
      }
      case OPEN_TRANSACTIONS -> {
        startClients(names.size(), INTERVAL, this::leaveTransactionOpen);
        awaitAllNames(List.of(primary), "backend_xid is not null");
      }
      case LONG_QUERIES -> blockReplay(standbys);
      case SLOW_REPLAY -> slowDownReplay(standbys);
    }
  }

  private void blockReplay(List<NodeId> standbys) {
    startClients(names.size(), INTERVAL, this::runLongQuery);
    awaitAllNames(standbys, "wait_event = 'PgSleep'");
    site.executeOnPrimary("set role impolite; set synchronous_commit = local; truncate notes");
    awaitOnEach(
        standbys,
        "the replay is not blocked",
        "select count(*) > 0 from pg_stat_activity where backend_type = 'startup'"
            + " and (wait_event_type = 'Lock' or wait_event like 'RecoveryConflict%')");
  }

  /** A server that restarts soon has to replay the first 22 MB again, which takes minutes. */
  private void slowDownReplay(List<NodeId> standbys) {
    site.executeOnPrimary("set role impolite;" + WRITE_WAL.repeat(200));
    String end = site.executeOnPrimary("select pg_current_wal_flush_lsn()");
    awaitOnEach(
        standbys, "the replay is behind", "select pg_last_wal_replay_lsn() >= '%s'".formatted(end));
    site.slowReplay.begin();
    startClients(1, INTERVAL, this::keepWritingWal);
    awaitOnEach(
        standbys,
        "the replay does not advance slowly",
        "select replayed - '%s' > 200000 and pg_last_wal_receive_lsn() - replayed > 150000 from pg_last_wal_replay_lsn() replayed"
            .formatted(end));
  }

  /**
   * PostgreSQL keeps a waiting session whose client has left. The one client that gets the lock
   * stands in for the soak's writer, which may find no free connection.
   */
  private void queueForLock(Statement statement) throws SQLException {
    statement.getConnection().setNetworkTimeout(Runnable::run, 100);
    statement.execute("select pg_advisory_lock(0)");
    statement.getConnection().setNetworkTimeout(Runnable::run, 30_000);
    while (awaitRole(statement, true)) {
      workload.writeAndMeasure(statement);
    }
  }

  /** A session keeps its advisory locks after the error. It leaves if its node changes the role. */
  private void hoardLocks(Statement statement, boolean onPrimary) throws SQLException {
    var _ = awaitRole(statement, onPrimary);
    while (isRunning && Workload.isPrimary(statement) == onPrimary) {
      try {
        statement.execute("select count(pg_advisory_lock(i)) from generate_series(1, 1000000) i");
      } catch (SQLException e) {
        if (!OUT_OF_MEMORY.equals(e.getSQLState())) {
          throw e;
        }
      }
      LockSupport.parkNanos(INTERVAL.toNanos());
    }
  }

  private void leaveTransactionOpen(Statement statement) throws SQLException {
    if (awaitRole(statement, true)) {
      statement.execute("begin isolation level repeatable read; insert into notes values (1)");
    }
    while (awaitRole(statement, true)) {
      statement.execute("select"); // notices the end of the session
    }
  }

  private void runLongQuery(Statement statement) throws SQLException {
    statement.execute("set client_connection_check_interval = 200"); // ends it with the client
    if (awaitRole(statement, false)) {
      statement.execute("select pg_sleep(3600 + count(*)) from notes");
    }
  }

  private void keepWritingWal(Statement statement) throws SQLException {
    while (awaitRole(statement, true)) {
      statement.execute(WRITE_WAL);
      LockSupport.parkNanos(Duration.ofSeconds(1).minus(INTERVAL).toNanos());
    }
  }

  /** Waits for at least one interval. Returns false if the application has ended. */
  private boolean awaitRole(Statement statement, boolean isPrimary) throws SQLException {
    do {
      LockSupport.parkNanos(INTERVAL.toNanos());
    } while (isRunning && Workload.isPrimary(statement) != isPrimary);
    return isRunning;
  }

  private void startClients(int perNode, Duration backoff, Client client) {
    for (NodeId node : site.listNodes()) {
      for (int i = 0; i < perNode; i++) {
        int first = i;
        Thread.ofPlatform()
            .name("impolite-" + node)
            .daemon()
            .start(() -> {
              for (int name = first; isRunning; name = (name + perNode) % names.size()) {
                runSession(node, names.get(name), client);
                LockSupport.parkNanos(backoff.toNanos());
              }
            });
      }
    }
  }

  private void runSession(NodeId node, String name, Client client) {
    try (Connection connection = connect(node, name);
        Statement statement = connection.createStatement()) {
      connections.add(connection);
      try {
        if (isRunning) {
          client.run(statement);
        }
      } finally {
        connections.remove(connection);
      }
    } catch (SQLException e) {
      // The client tries again.
    }
  }

  private Connection connect(NodeId node, String name) throws SQLException {
    Properties properties = new Properties();
    properties.setProperty("user", "impolite");
    properties.setProperty("password", "impolite");
    properties.setProperty("ApplicationName", name);
    // So many TLS handshakes would starve the hosts, which share this machine's cores.
    return DriverManager.getConnection(
        "jdbc:postgresql://%s/%s?sslmode=disable&loginTimeout=10&preferQueryMode=simple"
            .formatted(site.layout.node(node).postgres(), LocalClusterLayout.APPLICATION),
        properties);
  }

  private void awaitRefusal(List<NodeId> nodes, String sqlState) {
    for (NodeId node : nodes) {
      Check.COMPLICATION.await(
          node + " refuses no login with " + sqlState,
          () -> {
            try (Connection _ = connect(node, "soak")) {
              return false;
            } catch (SQLException e) {
              site.operator.log(node + " refuses a login: " + e.getMessage());
              return sqlState.equals(e.getSQLState());
            }
          });
    }
  }

  private void awaitAllNames(List<NodeId> nodes, String condition) {
    awaitOnEach(
        nodes,
        "not every name has a session with " + condition,
        "select count(distinct application_name) = %d from pg_stat_activity where usename = 'impolite' and %s"
            .formatted(names.size(), condition));
  }

  private void awaitOnEach(List<NodeId> nodes, String otherwise, String query) {
    for (NodeId node : nodes) {
      Check.COMPLICATION.await(
          otherwise + " on " + node, () -> site.execute(node, query).equals("t"));
    }
  }

  @Override
  public void close() {
    isRunning = false;
    for (Connection connection : connections) {
      try {
        connection.abort(Runnable::run);
      } catch (SQLException e) {
        // It has ended already.
      }
    }
  }
}
