package dev.primacy.agent.adoption;

import dev.primacy.core.id.Address;
import dev.primacy.os.Deadline;
import dev.primacy.postgres.datadir.LocalServerSettings;
import dev.primacy.postgres.session.SuperuserSession;
import java.io.IOException;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * A running server that is about to be adopted.
 *
 * @param upstream the primary's address; empty on the primary, or if there is none. In a standby
 *     cluster, the standby leader stands in for it
 * @param node this node's name
 * @param nodes the names of all nodes
 */
record ExistingServer(
    LocalServerSettings config,
    SuperuserSession session,
    ExistingSettings settings,
    boolean isPrimary,
    boolean inStandbyCluster,
    Optional<Address> upstream,
    String node,
    Set<String> nodes,
    Deadline deadline) {
  static final Duration INTERVAL = Duration.ofMillis(10);

  boolean isStandbyLeader() {
    return inStandbyCluster && upstream.isEmpty();
  }

  String nameUpstream() {
    if (!inStandbyCluster) {
      return "primary";
    }
    return isStandbyLeader() ? "source" : "standby leader";
  }

  boolean queryBoolean(String condition) throws SQLException {
    return session.queryOne("select " + condition, row -> row.getBoolean(1));
  }

  long queryLong(String query) throws SQLException {
    return session.queryOne(query, row -> row.getLong(1));
  }

  List<String> queryStrings(String query) throws SQLException {
    return session.query(query, row -> row.getString(1));
  }

  /** Reloads the server's configuration files, and waits until it has loaded them. */
  void reload() throws SQLException, IOException {
    String time = "select pg_conf_load_time()::text";
    List<String> before = queryStrings(time);
    session.execute("select pg_reload_conf()");
    if (!deadline.await(INTERVAL, () -> !queryStrings(time).equals(before))) {
      throw new IOException("PostgreSQL has not reloaded its configuration files in time");
    }
  }
}
