package dev.primacy.postgres.session;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.Optional;

/**
 * Checks that only superusers can change the database {@code primacy}, before anything in it is
 * used. A trigger, view or function of another role would run with the agent's rights. A forged
 * epoch marker would count as evidence in a failover.
 */
public final class PrimacyDatabase {

  public static final String NAME = "primacy";

  /** Where the replication role logs in while the data come from a source without Primacy. */
  public static final String SUBSTITUTE = "postgres";

  // This query reads only catalogs that every role may read. Only a superuser can change a database
  // that passes the check. So no other role can change it between this check and the next
  // statement.
  private static final String FLAW =
      """
      with d as (select datdba, datacl from pg_database where datname = current_database()),
        s as (select oid, nspowner, nspacl from pg_namespace where nspname = 'primacy'),
        t as (select * from pg_class where relname = 'epoch' and relnamespace = (select oid from s)),
        a as (select attnum, atttypid, attgenerated, attacl from pg_attribute
          where attrelid = (select oid from t) and attnum > 0),
        objects (name, owner, acl) as (
          select 'the database', datdba, datacl from d
          union all select 'the schema primacy', nspowner, nspacl from s
          union all select 'the table primacy.epoch', relowner, relacl from t
          union all select 'the table primacy.epoch', null, attacl from a
          union all select 'the function primacy.' || proname, proowner, null from pg_proc
            where proname in ('checkpoint', 'cached_pages', 'buffers', 'libraries_and_rules')
              and pronamespace = (select oid from s)
          union all select 'the function of the event trigger ' || evtname,
            (select proowner from pg_proc where oid = evtfoid), null from pg_event_trigger),
        writers (name, who) as (
          select name, owner from objects where owner is not null
          union all select name, grantee from objects, aclexplode(acl)
            where privilege_type not in ('CONNECT', 'TEMPORARY', 'USAGE', 'SELECT')
          union all select 'the table primacy.epoch', oid from pg_roles
            where exists (select from pg_auth_members where roleid = to_regrole('pg_write_all_data'))
              and rolcanlogin and pg_has_role(oid, to_regrole('pg_write_all_data'), 'member')
              and has_database_privilege(oid, current_database(), 'connect'))
      select format('%s can change %s',
          case who when 0 then 'every role' else 'the role ' || pg_get_userbyid(who) end, name)
        from writers where (select rolsuper from pg_roles where oid = who) is not true
      union all
      select 'primacy.epoch has a trigger or a rule, or is not the table that Primacy made' from t
        where relkind <> 'r' or relpersistence <> 'p' or relhastriggers or relhasrules
          or relhassubclass or relispartition or relchecks > 0
          or array(select indisprimary from pg_index where indrelid = t.oid) <> '{t}'
          or array(select atttypid::regtype from a where attgenerated = '' order by attnum)
            <> '{int8,text,int8,int4,timestamptz}' or relnatts <> 5
      union all
      select 'it was renamed' where current_database() <> 'primacy'
      limit 1
      """;

  private PrimacyDatabase() {}

  /**
   * Whether the server has the database. A copy of a source without Primacy gets it at its
   * promotion.
   */
  public static boolean exists(SuperuserSession session) throws SQLException {
    return !session.query("select from pg_database where datname = 'primacy'", _ -> true).isEmpty();
  }

  public static boolean isDatabaseOf(Connection connection) throws SQLException {
    return NAME.equals(connection.getCatalog());
  }

  /**
   * Says why the database must not be used, and what to do; empty if it may be used.
   *
   * @param connection a session in that database, with {@link SessionOptions}
   */
  public static Optional<String> explainIfUntrusted(Connection connection) throws SQLException {
    try (PreparedStatement statement = connection.prepareStatement(FLAW);
        ResultSet flaws = statement.executeQuery()) {
      return flaws.next()
          ? Optional.of(
              ("Primacy does not use the database primacy, because %s; writes continue, but no node"
                      + " can be rewound, and a failover may need an operator; save what is yours in it,"
                      + " then run this on the primary, whose agent makes a new one: drop database"
                      + " primacy with (force)")
                  .formatted(flaws.getString(1)))
          : Optional.empty();
    }
  }
}
