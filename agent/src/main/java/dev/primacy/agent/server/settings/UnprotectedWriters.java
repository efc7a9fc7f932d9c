package dev.primacy.agent.server.settings;

import static dev.primacy.api.v1.ServerFindingKind.SERVER_FINDING_KIND_UNPROTECTED_WRITER;

import dev.primacy.api.v1.ServerFinding;
import dev.primacy.os.FailureText;
import dev.primacy.postgres.Findings;
import dev.primacy.postgres.session.SuperuserSession;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;

/**
 * Finds the subscriptions, roles and databases whose commits do not wait until a standby has
 * flushed them. Their {@code synchronous_commit} overrides the server's. Primacy only reports them,
 * except for {@link SynchronousSubscriptions}.
 *
 * <p>The {@code SET} clause of a function is harmless, because it ends before the commit.
 */
public final class UnprotectedWriters {

  // All databases share these catalogs. A value is stored as it was typed.
  // The workers of pglogical commit with "off" or "local", whatever is configured.
  private static final String ALL =
      """
      select writer, substr(level, 1, 60) as level, place, remedy, count(*) over () as total from (
        select format('the subscription %I of the database %I', subname, datname), subsynccommit,
          'in that database', format('alter subscription %I set (synchronous_commit = on)', subname)
        from pg_subscription join pg_database d on d.oid = subdbid
        union all
        select coalesce('the ' || target, 'every role'), split_part(setting, '=', 2),
          'on the primary', format('alter %s reset synchronous_commit', coalesce(target, 'role all'))
        from pg_db_role_setting
          left join pg_roles r on r.oid = setrole
          left join pg_database d on d.oid = setdatabase,
          unnest(setconfig) setting,
          nullif(concat_ws(' in ', 'role ' || quote_ident(rolname), 'database ' || quote_ident(datname)), '') target
        where setting ~* '^synchronous_commit='
        union all
        select distinct format('pglogical in the database %I', datname), 'off or local', '', ''
        from pg_stat_activity where backend_type like 'pglogical apply %' and datname is not null
          and current_setting('shared_preload_libraries') ~ 'pglogical'
      ) writers (writer, level, place, remedy)
      where lower(level) not in ('on', 'true', 'yes', '1', 'remote_apply') order by remedy = '', 1 limit 20
      """;

  private static final String HAS_TITLES = "select current_setting('update_process_title')::bool";

  private UnprotectedWriters() {}

  /**
   * Returns a finding for each of the first writers, and one for all others. It must not be part of
   * an observation: {@code DROP SUBSCRIPTION} locks its catalog for as long as it waits for the
   * publisher.
   */
  public static List<ServerFinding> find(SuperuserSession session) throws SQLException {
    record Row(ServerFinding finding, long total) {}
    List<Row> rows = session.query(ALL, row -> new Row(toFinding(row), row.getLong("total")));
    List<ServerFinding> found = new ArrayList<>(rows.stream().map(Row::finding).toList());
    long more = rows.isEmpty() ? 0 : rows.getFirst().total() - rows.size();
    if (more > 0) {
      found.add(
          Findings.warning(
              SERVER_FINDING_KIND_UNPROTECTED_WRITER,
              more + " more writers",
              more
                  + " more roles, databases or subscriptions wait for no standby, so a failover may lose their last commits",
              "to list them, type in psql: \\drds and \\dRs+"));
    }
    if (!session.queryOne(HAS_TITLES, row -> row.getBoolean(1))) {
      found.add(
          Findings.warning(
              SERVER_FINDING_KIND_UNPROTECTED_WRITER,
              "cancelled commits",
              "update_process_title is off, so the agent cannot hold commits: a client that cancels one gets a success, although a failover may lose it",
              "set the parameter update_process_title to on"));
    }
    return found;
  }

  /**
   * Describes a failed check. The finding has the same kind as an unprotected writer, because "not
   * checked" must not be mistaken for "nothing is lost".
   */
  static ServerFinding describeFailure(SQLException failure) {
    return Findings.warning(
        SERVER_FINDING_KIND_UNPROTECTED_WRITER,
        "writers that could not be checked",
        "the agent cannot check which writers wait for no standby (%s); that alone stops neither writes nor failovers"
            .formatted(FailureText.describe(failure)),
        "look for a lock on pg_subscription, or for very long settings in pg_db_role_setting");
  }

  private static ServerFinding toFinding(ResultSet row) throws SQLException {
    String writer = row.getString("writer");
    String statement = row.getString("remedy");
    String remedy =
        statement.isEmpty()
            ? "no setting changes that, so compare the tables that this writer changes after a failover, or use a subscription of PostgreSQL"
            : "run %s: %s".formatted(row.getString("place"), statement);
    String sentence =
        "%s has synchronous_commit = %s, so a failover may lose its last commits without an error"
            .formatted(writer, row.getString("level"));
    return Findings.problem(SERVER_FINDING_KIND_UNPROTECTED_WRITER, writer, sentence, remedy)
        .toBuilder()
        .setWarning(statement.isEmpty())
        .build();
  }
}
