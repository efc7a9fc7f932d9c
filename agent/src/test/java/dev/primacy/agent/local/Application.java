package dev.primacy.agent.local;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.primacy.postgres.session.Queries;
import dev.primacy.postgres.session.SuperuserSession;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;

/** The sessions of a role without privileges. They all take the name of the agent's sessions. */
public final class Application implements AutoCloseable {
  private final List<Connection> sessions = new ArrayList<>();

  public Connection connect(TestServer server) throws SQLException {
    sessions.add(
        DriverManager.getConnection(
            "jdbc:postgresql://%s/postgres?ApplicationName=primacy".formatted(server.address()),
            "app",
            "pass:app"));
    return sessions.getLast();
  }

  /** Takes every connection that the role can get. */
  public void takeAllConnections(TestServer server) throws SQLException {
    try {
      while (true) {
        var _ = connect(server);
      }
    } catch (SQLException e) {
      if (!SuperuserSession.isOutOfConnections(e)) {
        throw e;
      }
    }
  }

  /** Returns how many locks still fit into the lock table. */
  public int countFreeLocks(TestServer server) throws SQLException {
    Connection session = connect(server);
    assertThatThrownBy(() ->
            Queries.execute(
                session, "select count(pg_advisory_lock(i)) from generate_series(1, 1000000) i"))
        .hasMessageContaining("out of shared memory");
    String count = "select count(*) from pg_lock_status() where locktype = 'advisory'";
    int locks = Queries.queryAll(session, count, row -> row.getInt(1)).getFirst();
    Queries.execute(session, "select pg_advisory_unlock_all()");
    return locks;
  }

  /** Takes advisory locks until no login succeeds. */
  public void fillLockTable(TestServer server) throws SQLException {
    Connection session = connect(server);
    TestCluster.await()
        .untilAsserted(() -> {
          // Each failed statement frees its own locks, which may be enough for one login.
          assertThatThrownBy(() ->
                  Queries.execute(
                      session,
                      "select count(pg_advisory_lock(i)) from generate_series(1, 100000) i"))
              .hasMessageContaining("out of shared memory");
          assertThatThrownBy(() -> server.sql("select 1"))
              .hasMessageContaining("out of shared memory");
        });
  }

  @Override
  public void close() throws SQLException {
    for (Connection session : sessions) {
      session.close();
    }
  }
}
