package dev.primacy.benchmarks.applications;

import dev.primacy.benchmarks.applications.Attempt.Outcome;
import dev.primacy.operatorclient.Waits;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/** One place in an application's pool. After an error, it closes its connection, as pools do. */
final class Client implements AutoCloseable {
  static final String TABLE = "application_rows";

  // A writer waits this long before and after each commit, so that a fault finds some writers in a
  // transaction, and some between two.
  private static final Duration WORK_DELAY = Duration.ofMillis(50);
  private static final AtomicLong NEXT_ROW = new AtomicLong();

  private final Session.Source source;
  private final int number;
  private final List<Attempt> attempts = new ArrayList<>(); // guarded by this
  private Optional<Attempt> running = Optional.empty(); // guarded by this
  private @Nullable Session session;

  Client(Session.Source source, int number) {
    this.source = source;
    this.number = number;
  }

  /** Makes one attempt, and returns whether it has committed. */
  boolean write() {
    long row = NEXT_ROW.incrementAndGet();
    noteStart(row);
    Outcome outcome = Outcome.LOGIN_FAILED;
    try {
      Session open = session == null ? source.open(number) : session;
      session = open;
      outcome = Outcome.FIRST_STATEMENT_FAILED;
      open.begin("insert into " + TABLE + " values (" + row + ")");
      outcome = Outcome.OPEN_TRANSACTION_FAILED;
      Waits.sleep(WORK_DELAY);
      open.commit();
      outcome = Outcome.COMMITTED;
      noteEnd(outcome, "", "");
    } catch (SQLException e) {
      noteEnd(outcome, Objects.toString(e.getSQLState(), ""), String.valueOf(e.getMessage()));
      close();
    }
    Waits.sleep(WORK_DELAY);
    return outcome == Outcome.COMMITTED;
  }

  private synchronized void noteStart(long row) {
    long now = System.nanoTime();
    running = Optional.of(new Attempt(row, now, now, Outcome.UNANSWERED, "", ""));
  }

  private synchronized void noteEnd(Outcome outcome, String sqlState, String message) {
    attempts.add(running.orElseThrow().toEnded(outcome, sqlState, message));
    running = Optional.empty();
  }

  /** Returns all attempts in their order. One that still runs counts until now. */
  synchronized List<Attempt> listAttempts() {
    List<Attempt> all = new ArrayList<>(attempts);
    running.ifPresent(attempt -> all.add(attempt.toEnded(Outcome.UNANSWERED, "", "")));
    return all;
  }

  @Override
  public void close() {
    if (session != null) {
      session.close();
      session = null;
    }
  }
}
