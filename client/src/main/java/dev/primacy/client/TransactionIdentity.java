package dev.primacy.client;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Properties;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/**
 * Identifies a transaction across failovers (decision 0024). Its ID alone does not: a new primary
 * that has never heard of a transaction gives the same ID to another one.
 *
 * @param lsn a WAL position after the transaction's changes, and not after its commit record
 */
record TransactionIdentity(long id, long timeline, long lsn) {
  // The application's session may have any search_path, so these use no operator and no short name.
  private static final String WAL_FILE =
      "pg_catalog.pg_walfile_name(pg_catalog.pg_current_wal_insert_lsn())";
  private static final String IDENTITY =
      "select pg_catalog.pg_current_xact_id_if_assigned(), "
          + WAL_FILE
          + ", pg_catalog.pg_wal_lsn_diff(pg_catalog.pg_current_wal_insert_lsn(), '0/0')";
  private static final String INQUIRY_OPTIONS =
      "-c synchronous_commit=on -c client_min_messages=warning"
          + " -c statement_timeout=0 -c lock_timeout=0 -c default_transaction_read_only=off";

  /** Identifies the open transaction; empty if it has written nothing. */
  static Optional<TransactionIdentity> of(Connection jdbc) throws SQLException {
    try (PreparedStatement select = jdbc.prepareStatement(IDENTITY);
        ResultSet row = select.executeQuery()) {
      row.next();
      return row.getLong(1) == 0
          ? Optional.empty()
          : Optional.of(
              new TransactionIdentity(
                  row.getLong(1), parseTimeline(row.getString(2)), row.getLong(3)));
    }
  }

  private static long parseTimeline(String walFile) {
    return Long.parseLong(walFile.substring(0, 8), 16);
  }

  CommitOutcome resolveOutcome(ClusterConnections cluster, Properties login, Duration limit)
      throws SQLException {
    long deadline = System.nanoTime() + limit.toNanos();
    for (long left = limit.toNanos(); left > 0; left = deadline - System.nanoTime()) {
      try {
        RoutedConnection primary =
            cluster.open(
                ServerChoice.PRIMARY,
                ClusterConnections.addOptions(login, INQUIRY_OPTIONS),
                Duration.ofNanos(left));
        try (Connection jdbc = primary.jdbc();
            Statement statement = jdbc.createStatement()) {
          long millis = TimeUnit.NANOSECONDS.toMillis(deadline - System.nanoTime());
          jdbc.setNetworkTimeout(
              Runnable::run, (int) Math.max(1, Math.min(millis, Integer.MAX_VALUE)));
          CommitOutcome seen = queryOutcome(statement, primary.topology().primary().orElseThrow());
          if (seen != CommitOutcome.UNKNOWN && isAcknowledged(statement)) {
            return seen;
          }
        } finally {
          cluster.forget(primary);
        }
      } catch (SQLException e) {
        if (!ClusterConnections.isTemporary(e)) {
          throw e;
        }
      }
      LockSupport.parkNanos(ClusterConnections.RETRY_INTERVAL.toNanos());
    }
    return CommitOutcome.UNKNOWN;
  }

  private CommitOutcome queryOutcome(Statement statement, Topology.Primary primary)
      throws SQLException {
    Optional<CommitOutcome> decided =
        findOutcomeInHistory(parseTimeline(select(statement, WAL_FILE)), primary.timelineEnds());
    if (decided.isPresent()) {
      return decided.get();
    }
    return switch (select(statement, "pg_catalog.pg_xact_status('" + id + "')")) {
      case "committed" -> CommitOutcome.COMMITTED;
      case "aborted" -> CommitOutcome.NOT_COMMITTED;
      default -> CommitOutcome.UNKNOWN;
    };
  }

  /**
   * Returns the outcome as far as the primary's timeline history decides it. Returns empty if the
   * ID identifies this same transaction on that primary.
   */
  Optional<CommitOutcome> findOutcomeInHistory(long current, List<Topology.TimelineEnd> ends) {
    // A primary never restarts on the same timeline, so a transaction ID is unique within a
    // timeline.
    if (current == timeline) {
      return Optional.empty();
    }
    Optional<Topology.TimelineEnd> end =
        ends.stream().filter(ended -> ended.timeline() == timeline).findAny();
    if (end.isEmpty()) {
      return Optional.of(CommitOutcome.UNKNOWN);
    }
    return end.get().lsn() <= lsn ? Optional.of(CommitOutcome.NOT_COMMITTED) : Optional.empty();
  }

  /**
   * Makes a new commit, and returns whether the standbys have acknowledged it. This is needed
   * because PostgreSQL reports a transaction as committed even if its session was ended while it
   * waited for the standbys. No standby may have such a transaction.
   */
  private static boolean isAcknowledged(Statement statement) throws SQLException {
    statement.execute("select pg_catalog.pg_logical_emit_message(true, 'primacy', '')");
    return statement.getWarnings() == null; // a cancelled wait succeeds with a warning
  }

  private static String select(Statement statement, String expression) throws SQLException {
    try (ResultSet row = statement.executeQuery("select " + expression)) {
      row.next();
      return String.valueOf(row.getString(1));
    }
  }
}
