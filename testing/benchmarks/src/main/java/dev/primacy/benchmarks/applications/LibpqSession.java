package dev.primacy.benchmarks.applications;

import static java.lang.foreign.ValueLayout.ADDRESS;
import static java.lang.foreign.ValueLayout.JAVA_INT;

import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.SymbolLookup;
import java.lang.invoke.MethodHandle;
import java.sql.SQLException;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/**
 * A session of the machine's libpq. The JDBC driver cannot stand in for it, because it has neither
 * libpq's TCP limits nor its way of trying several hosts.
 */
@SuppressWarnings("restricted") // native access is granted on the command line
final class LibpqSession implements Session {
  private static final int CONNECTION_OK = 0;
  private static final int PGRES_COMMAND_OK = 1;
  private static final int PG_DIAG_SQLSTATE = 'C';
  private static final int ERROR_BUFFER_BYTES = 256;
  private static final SymbolLookup LIBRARY =
      SymbolLookup.libraryLookup("libpq.so.5", Arena.global());
  private static final ScheduledThreadPoolExecutor TIMER =
      new ScheduledThreadPoolExecutor(1, Thread.ofPlatform().daemon().factory());

  /** The functions of libpq-fe.h. */
  @SuppressWarnings("ImmutableEnumChecker") // a method handle is immutable
  private enum Function {
    VERSION("PQlibVersion", FunctionDescriptor.of(JAVA_INT)),
    CONNECT("PQconnectdb", FunctionDescriptor.of(ADDRESS, ADDRESS)),
    STATUS("PQstatus", FunctionDescriptor.of(JAVA_INT, ADDRESS)),
    ERROR_MESSAGE("PQerrorMessage", FunctionDescriptor.of(ADDRESS, ADDRESS)),
    FINISH("PQfinish", FunctionDescriptor.ofVoid(ADDRESS)),
    EXEC("PQexec", FunctionDescriptor.of(ADDRESS, ADDRESS, ADDRESS)),
    RESULT_STATUS("PQresultStatus", FunctionDescriptor.of(JAVA_INT, ADDRESS)),
    ERROR_FIELD("PQresultErrorField", FunctionDescriptor.of(ADDRESS, ADDRESS, JAVA_INT)),
    CLEAR("PQclear", FunctionDescriptor.ofVoid(ADDRESS)),
    GET_CANCEL("PQgetCancel", FunctionDescriptor.of(ADDRESS, ADDRESS)),
    CANCEL("PQcancel", FunctionDescriptor.of(JAVA_INT, ADDRESS, ADDRESS, JAVA_INT)),
    FREE_CANCEL("PQfreeCancel", FunctionDescriptor.ofVoid(ADDRESS));

    private final MethodHandle handle;

    Function(String symbol, FunctionDescriptor signature) {
      handle = Linker.nativeLinker().downcallHandle(LIBRARY.findOrThrow(symbol), signature);
    }

    Object call(Object... arguments) {
      try {
        return handle.invokeWithArguments(arguments);
      } catch (Throwable e) {
        throw new IllegalStateException("libpq's " + this + " has failed", e);
      }
    }

    String callForText(Object... arguments) {
      MemorySegment text = (MemorySegment) call(arguments);
      return text.address() == 0 ? "" : text.reinterpret(Long.MAX_VALUE).getString(0);
    }
  }

  private final Object connection;

  private LibpqSession(Object connection) {
    this.connection = connection;
  }

  static int readMajorVersion() {
    return (int) Function.VERSION.call() / 10_000;
  }

  static Session open(String connectionString) throws SQLException {
    try (Arena arena = Arena.ofConfined()) {
      Object connection = Function.CONNECT.call(arena.allocateFrom(connectionString));
      if ((int) Function.STATUS.call(connection) != CONNECTION_OK) {
        String message = Function.ERROR_MESSAGE.callForText(connection);
        Function.FINISH.call(connection);
        throw new SQLException(message);
      }
      return new LibpqSession(connection);
    }
  }

  @Override
  public void begin(String sql) throws SQLException {
    execute("begin; " + sql);
  }

  @Override
  public void commit() throws SQLException {
    execute("commit");
  }

  private void execute(String sql) throws SQLException {
    Object request = Function.GET_CANCEL.call(connection);
    // A cancel request to a silent host blocks, so each has its own thread.
    Future<?> timeout =
        TIMER.schedule(
            () -> Thread.ofPlatform().daemon().start(() -> cancelAndFree(request)),
            QUERY_TIMEOUT.toMillis(),
            TimeUnit.MILLISECONDS);
    try (Arena arena = Arena.ofConfined()) {
      requireSuccess(Function.EXEC.call(connection, arena.allocateFrom(sql)));
    } finally {
      // Future.cancel() also succeeds while the task runs, so only the queue says who must free.
      if (TIMER.remove((Runnable) timeout)) {
        Function.FREE_CANCEL.call(request);
      }
    }
  }

  private void requireSuccess(Object result) throws SQLException {
    try {
      if ((int) Function.RESULT_STATUS.call(result) != PGRES_COMMAND_OK) {
        throw new SQLException(
            Function.ERROR_MESSAGE.callForText(connection),
            Function.ERROR_FIELD.callForText(result, PG_DIAG_SQLSTATE));
      }
    } finally {
      Function.CLEAR.call(result);
    }
  }

  private static void cancelAndFree(Object request) {
    try (Arena arena = Arena.ofConfined()) {
      Function.CANCEL.call(request, arena.allocate(ERROR_BUFFER_BYTES), ERROR_BUFFER_BYTES);
      Function.FREE_CANCEL.call(request);
    }
  }

  @Override
  public void close() {
    Function.FINISH.call(connection);
  }
}
