import dev.primacy.client.CommitOutcome;
import dev.primacy.client.PrimacyDataSource;
import dev.primacy.client.UnansweredCommitException;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.UUID;
import javax.sql.DataSource;

/**
 * Places two orders a second, and stores each exactly once, also during a failover.
 *
 * <p>The arguments are CLUSTER and MANAGER,MANAGER,... The login comes from PGDATABASE, PGUSER and
 * PGPASSWORD. For managers with TLS, PRIMACY_CERTIFICATES names the directory with roots.pem and
 * client-NAME.pem. Against the playground: {@code docs/examples/run java}.
 */
public final class PlaceOrders {

  private static final UUID CUSTOMER = UUID.randomUUID();

  public static void main(String[] arguments) throws SQLException, InterruptedException {
    // A real application puts a pool such as HikariCP in front of this data source.
    try (PrimacyDataSource database = new PrimacyDataSource()) {
      database.setCluster(arguments[0]);
      database.setManagers(arguments[1]);
      if (System.getenv("PRIMACY_CERTIFICATES") instanceof String directory) {
        database.setCertificates(directory);
      }
      database.setDatabaseName(System.getenv("PGDATABASE"));
      database.setUser(System.getenv("PGUSER"));
      database.setPassword(System.getenv("PGPASSWORD"));
      database.setApplicationName("PlaceOrders");
      database.setSocketTimeout(60); // in case this host loses its own network

      createTable(database);
      int number = 1;
      while (true) {
        if (tryToPlace(database, number)) {
          number++;
        }
        Thread.sleep(500);
      }
    }
  }

  /** The table has no unique key, so an order that was stored twice would show. */
  private static void createTable(DataSource database) throws SQLException {
    try (Connection connection = database.getConnection();
        Statement statement = connection.createStatement()) {
      statement.execute("create table if not exists orders (customer uuid, number integer)");
    }
  }

  /** Returns whether the order is stored. If it is not, it is safe to repeat. */
  private static boolean tryToPlace(DataSource database, int number) throws SQLException {
    // During a failover, getConnection() waits for the new primary.
    try (Connection connection = database.getConnection()) {
      connection.setAutoCommit(false); // only commit() can tell its outcome later
      String server = insert(connection, number);
      connection.commit();
      report(number, "stored on " + server);
      return true;
    } catch (UnansweredCommitException e) {
      // The order may be stored or not. The next primary knows.
      CommitOutcome outcome = e.outcome(Duration.ofMinutes(1));
      report(number, "the commit got no answer; its outcome is " + outcome);
      return switch (outcome) {
        case COMMITTED -> true;
        case NOT_COMMITTED -> false;
        case UNKNOWN -> throw e;
      };
    } catch (SQLException e) {
      if (!isConnectionFailure(e)) {
        throw e;
      }
      report(number, "not stored, and will be repeated: " + e.getMessage());
      return false;
    }
  }

  /** Inserts the order, and returns the server's address. */
  private static String insert(Connection connection, int number) throws SQLException {
    String sql =
        """
        insert into orders values (?, ?)
        returning host(inet_server_addr()) || ':' || inet_server_port()
        """;
    try (PreparedStatement insert = connection.prepareStatement(sql)) {
      insert.setObject(1, CUSTOMER);
      insert.setInt(2, number);
      try (ResultSet row = insert.executeQuery()) {
        row.next();
        return row.getString(1);
      }
    }
  }

  /** The state 08004 is a login that cannot work. */
  private static boolean isConnectionFailure(SQLException e) {
    String state = String.valueOf(e.getSQLState());
    return (state.startsWith("08") && !state.equals("08004")) || state.startsWith("57P");
  }

  private static void report(int number, String text) {
    System.out.printf("%1$tT.%1$tL order %2$d: %3$s%n", System.currentTimeMillis(), number, text);
  }
}
