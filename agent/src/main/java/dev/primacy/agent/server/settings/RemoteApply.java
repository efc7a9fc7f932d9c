package dev.primacy.agent.server.settings;

import dev.primacy.postgres.session.SuperuserSession;
import java.sql.SQLException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes {@code remote_apply} the default of {@code synchronous_commit} for all roles, or takes that
 * back.
 *
 * <p>The server's command line says {@code on}, so that no file can lower it. Only a default in the
 * catalog outranks that without a restart. It reaches the standbys with the WAL, so it holds from
 * the first commit after a failover. Sessions that are open keep their value.
 */
final class RemoteApply {
  private static final Logger LOGGER = LoggerFactory.getLogger(RemoteApply.class);

  private static final String IS_SET =
      """
      select exists (select from pg_db_role_setting
        where setrole = 0 and setdatabase = 0 and 'synchronous_commit=remote_apply' = any (setconfig))
      """;

  private RemoteApply() {}

  static void ensure(SuperuserSession primary, boolean wanted) throws SQLException {
    boolean isSet = primary.queryOne(IS_SET, row -> row.getBoolean(1));
    if (isSet != wanted) {
      primary.execute(
          wanted
              ? "alter role all set synchronous_commit = remote_apply"
              : "alter role all reset synchronous_commit");
      LOGGER.info(
          "new sessions commit with synchronous_commit = {}, as synchronous.remote_apply says",
          wanted ? "remote_apply" : "on");
    }
  }
}
