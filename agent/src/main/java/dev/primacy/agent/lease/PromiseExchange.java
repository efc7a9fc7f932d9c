package dev.primacy.agent.lease;

import dev.primacy.core.order.EpochPromise;
import dev.primacy.core.time.MonoTime;
import dev.primacy.postgres.session.Queries;
import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Locale;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Supplier;

/**
 * Lets the primary's agent ask the other agents what they have promised. Agents have no connection
 * to each other, but each can log in to the primary. So a question and its answers are the {@code
 * application_name} of sessions there. That needs neither a port nor a commit.
 *
 * <p>An answer repeats the time of its question, so an old one extends no lease. Only sessions of
 * the replication role count.
 */
record PromiseExchange(Connection session) {
  private static final String QUESTION = "primacy asks at ";

  void ask(MonoTime now) throws SQLException {
    setName(QUESTION + now.nanos());
  }

  /** Answers the newest question, if there is one. The promise must be read after the question. */
  void answer(Supplier<EpochPromise> own) throws SQLException {
    Optional<MonoTime> asked = findNewestTime(QUESTION);
    if (asked.isPresent()) {
      setName(formatAnswer(own.get()) + asked.get().nanos());
    }
  }

  /** Whether an agent still had this promise after that time. */
  boolean isConfirmed(EpochPromise promise, MonoTime since) throws SQLException {
    return findNewestTime(formatAnswer(promise)).filter(at -> !at.isBefore(since)).isPresent();
  }

  /** Uses a hash, because PostgreSQL cuts a name after 63 bytes. */
  private static String formatAnswer(EpochPromise promise) {
    String text =
        String.format(
            Locale.ROOT,
            "%s %d %d %d %d",
            promise.node().name(),
            promise.enrolmentIndex(),
            promise.generation().number(),
            promise.generation().draw(),
            promise.epoch().number());
    return "primacy promise %x at "
        .formatted(
            UUID.nameUUIDFromBytes(text.getBytes(StandardCharsets.UTF_8))
                .getLeastSignificantBits());
  }

  private void setName(String name) throws SQLException {
    var _ =
        Queries.queryAll(
            session, "select set_config('application_name', ?, false)", _ -> true, name);
  }

  private Optional<MonoTime> findNewestTime(String prefix) throws SQLException {
    String sql =
        """
        select substring(application_name from '-?[0-9]+$')::bigint from pg_stat_activity
        where usename = session_user and application_name ~ ? order by 1 desc
        """;
    return Queries.queryAll(
            session, sql, row -> new MonoTime(row.getLong(1)), "^" + prefix + "-?[0-9]+$")
        .stream()
        .findFirst();
  }
}
