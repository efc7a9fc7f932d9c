package dev.primacy.client;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.SQLWarning;
import java.sql.Statement;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.postgresql.PGConnection;
import org.postgresql.core.BaseConnection;
import org.postgresql.core.TransactionState;
import org.postgresql.jdbc.PgConnection;
import org.postgresql.util.PSQLWarning;

/** The connection that an application gets. It passes nearly all calls on to the driver's. */
record ConnectionProxy(
    RoutedConnection connection, ClusterConnections cluster, boolean tracksCommits)
    implements InvocationHandler {
  Connection create() {
    return (Connection)
        Proxy.newProxyInstance(
            ConnectionProxy.class.getClassLoader(),
            new Class<?>[] {Connection.class, PGConnection.class},
            this);
  }

  @Override
  @SuppressWarnings("ReferenceEquality") // a connection equals only itself
  public @Nullable Object invoke(Object proxy, Method method, Object[] arguments) throws Throwable {
    return switch (method.getName()) {
      case "equals" -> proxy == arguments[0];
      // A connection to a server that is no longer eligible is invalid. This makes a pool replace
      // its connections to a standby that has fallen behind.
      case "isValid" ->
          cluster.isEligibleAddress(connection.choice(), connection.address())
              && connection.jdbc().isValid((int) arguments[0]);
      case "commit" -> {
        commit();
        yield null;
      }
      case "setAutoCommit" -> {
        if ((boolean) arguments[0] && !connection.jdbc().getAutoCommit()) {
          commit(); // the driver would commit without checking the warnings
        }
        yield delegate(method, arguments);
      }
      case "createStatement", "prepareStatement", "prepareCall" ->
          new StatementProxy(
                  (Statement) Objects.requireNonNull(delegate(method, arguments)),
                  (Connection) proxy)
              .create(method.getReturnType());
      case "close", "abort" -> {
        cluster.forget(connection);
        yield delegate(method, arguments);
      }
      default -> delegate(method, arguments);
    };
  }

  private @Nullable Object delegate(Method method, Object[] arguments) throws Throwable {
    try {
      return method.invoke(connection.jdbc(), arguments);
    } catch (InvocationTargetException e) {
      throw e.getTargetException();
    }
  }

  private void commit() throws SQLException {
    Connection jdbc = connection.jdbc();
    boolean isOpen =
        !jdbc.isClosed()
            && !jdbc.getAutoCommit()
            && jdbc.unwrap(BaseConnection.class).getTransactionState() == TransactionState.OPEN;
    Optional<TransactionIdentity> transaction =
        tracksCommits && isOpen ? TransactionIdentity.of(jdbc) : Optional.empty();
    jdbc.clearWarnings();
    try {
      if (isOpen) {
        commitWithWarnings(jdbc);
      } else {
        jdbc.commit();
      }
    } catch (SQLException e) {
      // A cancel request can also take effect after the commit, when its duration is logged.
      boolean isCancelled = "57014".equals(e.getSQLState());
      if (!jdbc.isClosed() && !isCancelled && !ClusterConnections.isTemporary(e)) {
        throw e; // the server has refused it
      }
      throw new UnansweredCommitException(
          e,
          limit ->
              transaction.isPresent()
                  ? transaction.get().resolveOutcome(cluster, connection.login(), limit)
                  : CommitOutcome.UNKNOWN);
    }
  }

  /** The application may have switched warnings off. Both statements share one round trip. */
  private static void commitWithWarnings(Connection jdbc) throws SQLException {
    try (Statement statement = jdbc.createStatement()) {
      statement.setQueryTimeout(0);
      statement.execute("SET LOCAL client_min_messages = notice;COMMIT");
      SQLWarning warnings = statement.getWarnings();
      if (warnings != null) {
        jdbc.unwrap(PgConnection.class).addWarning(warnings);
      }
      failIfWaitWasCancelled(warnings);
    }
  }

  /** PostgreSQL calls such a commit successful, although no standby may have it. */
  static void failIfWaitWasCancelled(@Nullable SQLWarning first) throws SQLException {
    for (SQLWarning warning = first; warning != null; warning = warning.getNextWarning()) {
      if (warning instanceof PSQLWarning serverWarning
          && "SyncRepWaitForLSN".equals(serverWarning.getServerErrorMessage().getRoutine())) {
        throw new SQLException(warning.getMessage(), "08007");
      }
    }
  }
}
