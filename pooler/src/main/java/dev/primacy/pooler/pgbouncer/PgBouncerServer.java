package dev.primacy.pooler.pgbouncer;

import dev.primacy.os.linux.Sockets;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;

/**
 * One row of {@code SHOW SERVERS}: a connection from PgBouncer to PostgreSQL.
 *
 * @param client the {@code ptr} of the client that uses it; empty if none does
 * @param isObsolete whether PgBouncer will close it once no client uses it
 * @param tcp empty for a Unix socket, and while it connects
 */
record PgBouncerServer(
    String database,
    String client,
    Use use,
    boolean isObsolete,
    Optional<Sockets.TcpConnection> tcp) {

  /** For how long a client keeps the connection. */
  enum Use {
    TRANSACTION,
    SESSION,
    /** Like a session, whatever the mode of its pool. */
    REPLICATION
  }

  /**
   * @param sessionPools the rows of {@code SHOW POOLS} that are in session mode
   */
  static PgBouncerServer of(Map<String, String> row, List<Map<String, String>> sessionPools) {
    boolean isSession =
        sessionPools.stream()
            .anyMatch(pool ->
                Objects.equals(pool.get("database"), row.get("database"))
                    && Objects.equals(pool.get("user"), row.get("user")));
    boolean isReplication = !row.getOrDefault("replication", "none").equals("none");
    return new PgBouncerServer(
        row.getOrDefault("database", ""),
        row.getOrDefault("link", ""),
        isReplication ? Use.REPLICATION : isSession ? Use.SESSION : Use.TRANSACTION,
        "1".equals(row.get("close_needed")),
        parseConnection(row));
  }

  private static Optional<Sockets.TcpConnection> parseConnection(Map<String, String> row) {
    try {
      return Optional.of(
          new Sockets.TcpConnection(
              Integer.parseInt(row.getOrDefault("local_port", "")),
              new InetSocketAddress(
                  InetAddress.ofLiteral(row.getOrDefault("addr", "")),
                  Integer.parseInt(row.getOrDefault("port", "")))));
    } catch (IllegalArgumentException _) {
      return Optional.empty();
    }
  }

  boolean hasClient() {
    return !client.isEmpty();
  }
}
