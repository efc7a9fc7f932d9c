package dev.primacy.replication;

import dev.primacy.core.node.ServerFinding;
import dev.primacy.core.node.ServerFinding.Kind;
import dev.primacy.postgres.SuperuserSession;
import java.sql.SQLException;
import java.util.List;

/** Finds that PostgreSQL refuses new clients, because others use all of its connections. */
final class TakenConnections {

  // PostgreSQL 15 does not know reserved_connections.
  private static final String SQL =
      """
      select used, most from (
        select count(*) as used, current_setting('max_connections')::int as most
        from pg_stat_activity where backend_type = 'client backend') s
      where used >= most - current_setting('superuser_reserved_connections')::int
        - coalesce(current_setting('reserved_connections', true)::int, 0)
      """;

  private TakenConnections() {}

  /** Returns what an operator should know; empty if an ordinary client can still connect. */
  static List<ServerFinding> review(SuperuserSession session) throws SQLException {
    return session.query(
        SQL,
        row ->
            new ServerFinding(
                Kind.CONNECTIONS_TAKEN, "max_connections", row.getString(1), row.getString(2), ""));
  }
}
