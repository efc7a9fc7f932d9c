package dev.primacy.chaos.bench;

import dev.primacy.operatorclient.CommandFailure;
import dev.primacy.operatorclient.ConnectionString;
import dev.primacy.operatorclient.Exit;
import dev.primacy.os.Deadline;
import dev.primacy.os.ProgramRunner;
import java.io.IOException;
import java.io.UncheckedIOException;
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
import java.util.Optional;
import java.util.concurrent.locks.LockSupport;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Keeps a database busy with pgbench's standard transaction, as fast as the server allows. pgbench
 * ends when its primary does, so it is started again and again.
 */
final class Pgbench {

  static final int CLIENTS = 4;
  static final int SECONDS_BEFORE_FAULT = 3;

  private static final Duration RESTART_INTERVAL = Duration.ofMillis(100);
  private static final Duration POLL_INTERVAL = Duration.ofMillis(20);
  private static final Duration LIMIT = Duration.ofMinutes(1);
  private static final Duration LONGEST_RUN = Duration.ofDays(1);
  private static final Pattern PROGRESS = Pattern.compile("progress: \\S+ s, (\\d+)\\.\\d+ tps.*");

  private final Path binDir;
  private final ConnectionString target;
  private volatile Optional<Thread> thread = Optional.empty();
  private volatile boolean isStopped;

  // The transactions of each second since the last one without any. Guarded by this.
  private final List<Long> rates = new ArrayList<>();
  private volatile String lastLine = "";

  private Pgbench(Path binDir, ConnectionString target) {
    this.binDir = binDir;
    this.target = target;
  }

  /** Fills pgbench's tables. */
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

  private void run() {
    while (!isStopped) {
      try {
        var _ =
            program(
                    "--no-vacuum",
                    "--progress=1",
                    "--client=" + CLIENTS,
                    "--time=" + LONGEST_RUN.toSeconds())
                .onLine(this::note)
                .run(Deadline.after(LONGEST_RUN, () -> isStopped));
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
      LockSupport.parkNanos(RESTART_INTERVAL.toNanos());
    }
  }

  private synchronized void note(String line) {
    lastLine = line;
    Matcher progress = PROGRESS.matcher(line);
    long rate = progress.matches() ? Long.parseLong(progress.group(1)) : 0;
    if (rate == 0) {
      rates.clear();
    } else {
      rates.add(rate);
    }
  }

  private synchronized List<Long> rates() {
    return List.copyOf(rates);
  }

  /**
   * Starts the load, waits for some seconds of it without a break, and returns their median rate.
   */
  long start() throws IOException, SQLException {
    synchronized (this) {
      rates.clear();
    }
    isStopped = false;
    thread = Optional.of(Thread.ofPlatform().name("pgbench").daemon().start(this::run));
    if (!Deadline.after(LIMIT).await(POLL_INTERVAL, () -> rates().size() >= SECONDS_BEFORE_FAULT)) {
      throw new CommandFailure(Exit.FAILED, "pgbench commits nothing: " + lastLine);
    }
    return Series.median(rates());
  }

  void stop() {
    isStopped = true;
    try {
      if (thread.isPresent()) {
        thread.get().join(LIMIT);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
