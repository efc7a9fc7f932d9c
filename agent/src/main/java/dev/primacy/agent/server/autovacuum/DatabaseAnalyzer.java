package dev.primacy.agent.server.autovacuum;

import dev.primacy.core.reconciliation.AnalyzePlan;
import dev.primacy.core.reconciliation.Resource;
import dev.primacy.core.reconciliation.Turn;
import dev.primacy.os.FailureText;
import dev.primacy.postgres.session.Queries;
import java.io.IOException;
import java.sql.SQLException;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Finds and recounts the tables of one database, for one round of the {@link AnalyzePlan}. */
final class DatabaseAnalyzer implements Resource<List<AnalyzePlan.Table>, AnalyzePlan.Recount> {
  private static final Logger LOGGER = LoggerFactory.getLogger(DatabaseAnalyzer.class);

  // The agent's heap is small.
  private static final int TABLES_PER_ROUND = 10_000;

  private final YieldingSession session;
  private final RecountMethod method;
  private final String withoutCounts;
  private final BooleanSupplier wanted;
  private int listed;
  private int handled;

  DatabaseAnalyzer(
      YieldingSession session, RecountMethod method, Instant promoted, BooleanSupplier wanted) {
    this.session = session;
    this.method = method;
    // pg_relation_size() would wait for locks. An almost empty table is left out, because its first
    // statistics would cause bad plans once it grows. A TOAST table without options has its
    // table's.
    this.withoutCounts =
        """
        from pg_class c,
          lateral (select size / current_setting('block_size')::int from pg_stat_file(pg_relation_filepath(c.oid), true)) file(pages)
        where relkind in ('r', 'm', 't') and relpersistence <> 't' and file.pages > 1
          and (relkind = 't' or c.oid = 'pg_statistic'::regclass) = %b
          and greatest('-infinity', pg_stat_get_last_analyze_time(c.oid), pg_stat_get_last_autoanalyze_time(c.oid),
                       pg_stat_get_last_vacuum_time(c.oid), pg_stat_get_last_autovacuum_time(c.oid)) < '%s'
          and coalesce((
            select option_value::bool from pg_options_to_table(coalesce(c.reloptions, (
              select o.reloptions from pg_depend d join pg_class o on o.oid = d.refobjid
              where d.classid = 'pg_class'::regclass and d.objid = c.oid and o.reltoastrelid = c.oid)))
            where option_name = 'autovacuum_enabled'), true)
        """
            .formatted(method == RecountMethod.VACUUM, promoted);
    this.wanted = wanted;
  }

  @Override
  public List<AnalyzePlan.Table> read(Turn turn) throws SQLException {
    List<AnalyzePlan.Table> tables =
        Queries.queryAll(
            session.connect(),
            "select c.oid, greatest(relpages, file.pages) %s order by 2 desc limit %d"
                .formatted(withoutCounts, TABLES_PER_ROUND),
            row -> new AnalyzePlan.Table(row.getLong(1), row.getLong(2)));
    listed = tables.size();
    if (listed > 0) {
      LOGGER.info(
          "running {} on {} of the tables in the database {}, so that autovacuum knows their dead rows",
          method,
          listed,
          session.database());
    }
    return tables;
  }

  @Override
  public void apply(AnalyzePlan.Recount change) throws IOException, SQLException {
    if (wanted.getAsBoolean() && recount(change.table())) {
      handled++;
    }
  }

  /** Returns false if a later round must try again. */
  private boolean recount(AnalyzePlan.Table table) throws IOException, SQLException {
    Optional<String> name = findNameIfUncounted(table);
    if (name.isEmpty()) {
      return true;
    }
    return switch (session.execute(method.command + name.get(), wanted)) {
      case YieldingSession.Result.Done _ -> findNameIfUncounted(table).isEmpty();
      case YieldingSession.Result.Interrupted _ -> false;
      case YieldingSession.Result.Failed(SQLException cause) -> {
        LOGGER.warn(
            "autovacuum may come late to a table in the database {}, because this has failed: {}{} ({})",
            session.database(),
            method.command,
            name.get(),
            FailureText.describe(cause));
        yield true;
      }
    };
  }

  /** Since it was listed, the table may have been analyzed, renamed or dropped. */
  private Optional<String> findNameIfUncounted(AnalyzePlan.Table table) throws SQLException {
    // From PostgreSQL 18 on, ANALYZE would include the children of a table.
    String sql =
        "select concat(case when current_setting('server_version_num')::int >= 180000 then 'only ' end, c.oid::regclass) %s and c.oid = '%d'"
            .formatted(withoutCounts, table.oid());
    return Queries.queryAll(session.connect(), sql, row -> row.getString(1)).stream().findFirst();
  }

  /** Ends the round, and returns whether the database needs no other. */
  boolean finish() {
    boolean isDone = handled == listed && listed < TABLES_PER_ROUND;
    if (isDone && listed > 0) {
      LOGGER.info("{} has ended in the database {}", method, session.database());
    }
    return isDone;
  }
}
