package dev.primacy.agent.replication.logical;

import dev.primacy.postgres.session.SuperuserSession;
import java.sql.SQLException;

/** What a running server can do with logical slots. */
public enum SlotSupport {
  /** Its {@code wal_level} allows none. */
  NONE,
  /** They stay on the server on which they were made. */
  LOCAL,
  /** Standbys can keep copies. */
  FAILOVER;

  private static final String SQL =
      "select current_setting('wal_level'), current_setting('server_version_num')::int";

  public static SlotSupport of(SuperuserSession session) throws SQLException {
    return session.queryOne(
        SQL, row -> row.getString(1).equals("logical") ? ofVersion(row.getInt(2)) : NONE);
  }

  /**
   * Before 17.7 and 18.1, PostgreSQL refuses a missing slot in {@code synchronized_standby_slots}.
   * A promotion would fail because of that, and so would parallel queries.
   */
  private static SlotSupport ofVersion(int number) {
    return number >= 170007 && number != 180000 ? FAILOVER : LOCAL;
  }
}
