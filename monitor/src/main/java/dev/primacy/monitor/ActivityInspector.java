package dev.primacy.monitor;

import dev.primacy.api.v1.ServerActivity;
import dev.primacy.os.Deadline;
import dev.primacy.postgres.datadir.LocalServerSettings;
import dev.primacy.postgres.session.ActivityViews;
import dev.primacy.postgres.session.Checkpoints;
import dev.primacy.postgres.session.SqlText;
import dev.primacy.postgres.session.SuperuserSession;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.util.TreeSet;

/**
 * Finds long transactions, backups and other work on this host's server that operators should know
 * of before a switchover. It uses its own session, so that the agent's regular queries do not wait
 * for it.
 */
public final class ActivityInspector {

  /** The age from which a transaction counts as long. */
  public static final Duration LONG_TRANSACTION_THRESHOLD = Duration.ofMinutes(1);

  private static final Duration QUERY_TIMEOUT = Duration.ofSeconds(1);
  // Leaves time for the answer to reach the manager that waits for it.
  private static final Duration INVENTORY_TIMEOUT = Duration.ofMillis(800);

  // No view lists the backups of tools that copy the files themselves, so their sessions count.
  private static final String COUNTS =
      """
      select
        count(*) as transactions,
        coalesce(extract(epoch from max(clock_timestamp() - xact_start)), 0) as oldest,
        (select count(*) from pg_prepared_xacts) as prepared,
        (select count(*) from pg_stat_progress_basebackup)
          + (select count(*) from pg_stat_activity
            where has_function_privilege(usesysid, 'pg_backup_start(text, boolean)', 'execute')
              and (application_name = 'pgBackRest [backup]'
                or not ${OWN} and query ~* '(select|from) +(pg_catalog.)?pg_backup_start *[(]')) as backups,
        (select count(*) from pg_stat_progress_basebackup join pg_stat_activity using (pid)
          where usename = ${REPLICATION_ROLE} and query like '%LABEL ''primacy clone''%') as clones
      from pg_stat_activity
      where backend_type = 'client backend' and not ${OWN} and usename is distinct from ${REPLICATION_ROLE}
        and clock_timestamp() - xact_start > interval '1 s' * ${LONG}
      """;

  // A copy of a slot is of no use yet if the server lacks its WAL, as after a clone.
  // Logical slots need other remedies, and the agent has findings of its own for them.
  private static final String SLOTS =
      """
      select slot_name from pg_replication_slots s
      where not temporary and slot_name !~ '^primacy_' and wal_status is distinct from 'lost'
        and slot_type = 'physical'
        and (restart_lsn is null or restart_lsn - '0/0' >= (
          select min((substr(name, 9, 8) || '/0')::pg_lsn - '0/0' + ('x' || substr(name, 17))::bit(32)::bigint * size)
          from pg_ls_waldir() where name ~ '^[0-9A-F]{24}$'))
      """;

  private final LocalServerSettings config;
  private final Duration longThreshold;
  private final RecentInventory inventory;

  /**
   * @param inventory gets the result of each inspection, for the agent's reports
   */
  public ActivityInspector(LocalServerSettings config, RecentInventory inventory) {
    this(config, inventory, LONG_TRANSACTION_THRESHOLD);
  }

  /**
   * @param longThreshold age from which a transaction counts as long
   */
  public ActivityInspector(
      LocalServerSettings config, RecentInventory inventory, Duration longThreshold) {
    this.config = config;
    this.longThreshold = longThreshold;
    this.inventory = inventory;
  }

  /** The activity that was found within about a second, or the reason why that failed. */
  public sealed interface Result {
    record Found(ServerActivity inspection) implements Result {}

    record Failed(String reason) implements Result {}
  }

  public Result inspect() {
    return inspect(QUERY_TIMEOUT, INVENTORY_TIMEOUT);
  }

  /**
   * Like {@link #inspect()}, for a caller that can wait longer for a query and for the scan of the
   * databases.
   */
  public Result inspect(Duration queryTimeout, Duration scanTimeout) {
    Deadline due = Deadline.after(scanTimeout);
    try (SuperuserSession session = SuperuserSession.openForPolls(config, queryTimeout)) {
      session.execute("set statement_timeout = " + queryTimeout.toMillis());
      return new Result.Found(inspect(session).setInventory(inventory.awaitOrGetLast(due)).build());
    } catch (SQLException e) {
      // The driver's own message would name localhost:5432.
      return new Result.Failed(
          "08001".equals(e.getSQLState())
              ? "PostgreSQL does not answer at " + config.socketPath()
              : String.valueOf(e.getMessage()));
    }
  }

  private ServerActivity.Builder inspect(SuperuserSession session) throws SQLException {
    ServerActivity.Builder found =
        session
            .queryOne(
                COUNTS
                    .replace("${LONG}", String.valueOf(longThreshold.toSeconds()))
                    .replace("${OWN}", ActivityViews.IS_OF_AGENT)
                    .replace(
                        "${REPLICATION_ROLE}", SqlText.quoteLiteral(config.replication().user())),
                ActivityInspector::read)
            .addAllReplicationSlots(new TreeSet<>(session.query(SLOTS, row -> row.getString(1))));
    Checkpoints.findWalToReplay(session).ifPresent(found::setWalSinceCheckpoint);
    return found;
  }

  private static ServerActivity.Builder read(ResultSet row) throws SQLException {
    return ServerActivity.newBuilder()
        .setLongTransactions(row.getLong("transactions"))
        .setOldestTransactionMillis((long) (row.getDouble("oldest") * 1000))
        .setPreparedTransactions(row.getLong("prepared"))
        .setBackups(row.getLong("backups"))
        .setClones(row.getLong("clones"));
  }
}
