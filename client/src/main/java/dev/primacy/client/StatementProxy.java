package dev.primacy.client;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import org.jspecify.annotations.Nullable;
import org.postgresql.PGStatement;

/**
 * The statement that an application gets. If it commits, as with auto-commit, and its wait for the
 * standbys is cancelled, it fails. The driver's statement would succeed.
 */
record StatementProxy(Statement statement, Connection connection) implements InvocationHandler {

  Object create(Class<?> type) {
    return Proxy.newProxyInstance(
        StatementProxy.class.getClassLoader(), new Class<?>[] {type, PGStatement.class}, this);
  }

  @Override
  @SuppressWarnings("ReferenceEquality") // a statement equals only itself
  public @Nullable Object invoke(Object proxy, Method method, Object[] arguments) throws Throwable {
    if (method.getName().equals("equals")) {
      return proxy == arguments[0];
    }
    Object result;
    try {
      result = method.invoke(statement, arguments);
    } catch (InvocationTargetException e) {
      throw e.getTargetException();
    }
    if (method.getName().startsWith("execute")) {
      try {
        ConnectionProxy.failIfWaitWasCancelled(statement.getWarnings());
      } catch (SQLException e) {
        throw new UnansweredCommitException(e, limit -> CommitOutcome.UNKNOWN);
      }
    }
    return method.getName().equals("getConnection") ? connection : result;
  }
}
