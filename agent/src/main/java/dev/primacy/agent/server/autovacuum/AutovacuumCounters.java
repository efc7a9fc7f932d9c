package dev.primacy.agent.server.autovacuum;

import dev.primacy.core.reconciliation.AnalyzePlan;
import dev.primacy.core.reconciliation.ChangeKind;
import dev.primacy.core.reconciliation.ReconciliationRunner;
import dev.primacy.core.reconciliation.Schedule;
import dev.primacy.core.reconciliation.Turn;
import dev.primacy.core.reconciliation.Worker;
import dev.primacy.postgres.LocalInstance;
import dev.primacy.postgres.gate.TaskWorker;
import dev.primacy.postgres.session.SuperuserSession;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Instant;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Runs the {@link AnalyzePlan} in each database, until all are done. It saves nothing: PostgreSQL
 * knows when each table was analyzed, so a restarted agent finds the remaining ones.
 */
public final class AutovacuumCounters implements AutoCloseable {
  private static final String DATABASES =
      """
      select datname from pg_database
      where datallowconn and not datistemplate and datconnlimit <> -2
        and current_setting('autovacuum')::bool and current_setting('track_counts')::bool
      order by oid
      """;

  private record Step(RecountMethod method, String database) {}

  private final LocalInstance instance;
  private final Worker worker;
  private volatile Schedule newest = Schedule.NEVER;

  // Only the worker uses these.
  private @Nullable Object situation;
  private final Set<Step> doneSteps = new HashSet<>();
  private boolean isDone;

  public AutovacuumCounters(LocalInstance instance) {
    this(instance, new TaskWorker("analyze"));
  }

  AutovacuumCounters(LocalInstance instance, Worker worker) {
    this.instance = instance;
    this.worker = worker;
  }

  /** The runner must not rest during effects, because its turns also stop the work. */
  public void addTo(ReconciliationRunner runner) {
    runner.addCheck(turn -> newest = buildPlan().schedule(turn));
    runner.addCheck(_ -> newest, turn -> runRounds(runner, turn), worker);
  }

  private AnalyzePlan buildPlan() {
    return new AnalyzePlan(instance.config().cluster().policy().failoverAnalyze());
  }

  private void runRounds(ReconciliationRunner runner, Turn turn) throws Exception {
    Object current = buildPlan().schedule(turn).situation();
    if (!current.equals(situation)) {
      situation = current;
      doneSteps.clear();
      isDone = false;
    }
    if (isDone) {
      return;
    }
    List<String> databases = listDatabases();
    List<Step> steps =
        Stream.of(RecountMethod.values())
            .flatMap(method -> databases.stream().map(database -> new Step(method, database)))
            .toList();
    SQLException failure = null;
    for (Step step : steps) {
      try {
        if (!doneSteps.contains(step) && isWanted() && runRound(runner, step, turn)) {
          doneSteps.add(step);
        }
      } catch (SQLException e) {
        failure = e; // it must not hold up the other databases
      }
    }
    isDone = doneSteps.containsAll(steps);
    if (failure != null) {
      throw failure;
    }
  }

  private List<String> listDatabases() throws SQLException {
    try (var session =
        SuperuserSession.open(instance.config(), instance.config().times().busyTimeout())) {
      return session.query(DATABASES, row -> row.getString(1));
    }
  }

  /** Returns whether the step is done. */
  private boolean runRound(ReconciliationRunner runner, Step step, Turn turn) throws Exception {
    try (var session = new YieldingSession(instance, step.database(), step.method().costs)) {
      var analyzer =
          new DatabaseAnalyzer(session, step.method(), readPromotionTime(turn), this::isWanted);
      runner.runRound(buildPlan(), analyzer, turn);
      return analyzer.finish();
    }
  }

  private boolean isWanted() {
    Schedule schedule = newest;
    return schedule.wanted()
        && schedule.situation().equals(situation)
        && instance.gate().allows(ChangeKind.ANALYZE);
  }

  /**
   * Returns when this server was promoted, by the time of its history file. Missing counters are
   * not the only sign that a table needs a recount: a former primary keeps its outdated counters as
   * a standby.
   */
  private Instant readPromotionTime(Turn turn) throws IOException {
    Path history =
        instance
            .directory()
            .historyFiles()
            .file(turn.server().newestTimeline().orElseThrow().number());
    return Files.exists(history) ? Files.getLastModifiedTime(history).toInstant() : Instant.EPOCH;
  }

  @Override
  public void close() {
    newest = Schedule.NEVER;
  }
}
