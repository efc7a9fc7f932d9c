package dev.primacy.benchmarks;

import dev.primacy.operatorclient.CommandFailure;
import dev.primacy.operatorclient.ConnectionString;
import dev.primacy.operatorclient.Exit;
import dev.primacy.os.Deadline;
import dev.primacy.os.ProgramRunner;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** Fills a database with pgbench's tables. */
final class Pgbench {
  private static final Duration LONGEST_RUN = Duration.ofDays(1);

  private final Path binDir;
  private final ConnectionString target;

  private Pgbench(Path binDir, ConnectionString target) {
    this.binDir = binDir;
    this.target = target;
  }

  static Pgbench fill(Path binDir, ConnectionString target, int scale) throws IOException {
    Pgbench pgbench = new Pgbench(binDir, target);
    ProgramRunner.Ended filled =
        pgbench.program("--initialize", "--scale=" + scale).run(Deadline.after(LONGEST_RUN));
    if (!filled.succeeded()) {
      throw new CommandFailure(Exit.FAILED, "pgbench cannot fill its tables: " + filled.lastLine());
    }
    return pgbench;
  }

  String databaseSize() throws SQLException {
    // The servers are still busy with the bulk load.
    String url = target.toJdbcUrl() + "&loginTimeout=60&connectTimeout=60";
    try (Connection connection = DriverManager.getConnection(url);
        Statement statement = connection.createStatement();
        ResultSet row =
            statement.executeQuery("select pg_size_pretty(pg_database_size(current_database()))")) {
      row.next();
      return row.getString(1);
    }
  }

  private ProgramRunner program(String... options) {
    List<String> command = new ArrayList<>(List.of(binDir.resolve("pgbench").toString()));
    command.addAll(List.of(options));
    command.add(target.withLogin(target.user(), target.database(), "").toString());
    return new ProgramRunner(command)
        .withEnglishOutput()
        .withEnvironment(Map.of("PGPASSWORD", target.password()));
  }
}
