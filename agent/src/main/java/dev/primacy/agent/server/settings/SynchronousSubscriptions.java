package dev.primacy.agent.server.settings;

import dev.primacy.os.FailureText;
import dev.primacy.postgres.datadir.LocalServerSettings;
import dev.primacy.postgres.session.SqlText;
import dev.primacy.postgres.session.SuperuserSession;
import java.sql.SQLException;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Lets the commits of subscriptions wait for the synchronous standbys. With PostgreSQL's default,
 * {@code off}, the publisher hears that rows are safe which no standby has. It never sends them
 * again, so a failover loses them. Any other value is its owner's choice, and stays.
 */
final class SynchronousSubscriptions {

  private static final Logger LOGGER = LoggerFactory.getLogger(SynchronousSubscriptions.class);

  // In random order, so that some that cannot be changed do not keep the others waiting.
  private static final String WITH_DEFAULT =
      """
      select datname, subname from pg_subscription join pg_database d on d.oid = subdbid
      where subsynccommit = 'off' and datallowconn order by random() limit 10
      """;

  // The statement waits for the transaction that is being applied, and holds up later ones. Before
  // version 17, only session_replication_role keeps a database's event triggers from firing.
  private static final String SETTINGS =
      "set lock_timeout = '1s'; set session_replication_role = replica";

  private record Subscription(String database, String name) {}

  private SynchronousSubscriptions() {}

  /** Returns whether no subscription was left to change. */
  static boolean ensure(SuperuserSession primary, LocalServerSettings config) throws SQLException {
    List<Subscription> found =
        primary.query(WITH_DEFAULT, row -> new Subscription(row.getString(1), row.getString(2)));
    found.forEach(subscription -> change(subscription, config));
    return found.isEmpty();
  }

  private static void change(Subscription subscription, LocalServerSettings config) {
    String database = SqlText.quoteIdentifier(subscription.database());
    String statement =
        "alter subscription %s set (synchronous_commit = on)"
            .formatted(SqlText.quoteIdentifier(subscription.name()));
    try (SuperuserSession inside =
        SuperuserSession.open(config, subscription.database(), config.times().effect())) {
      inside.execute(SETTINGS);
      inside.execute(statement);
      LOGGER.info(
          "so that a failover loses no subscribed row, the agent has run in the database {}: {}",
          database,
          statement);
    } catch (SQLException e) {
      // UnprotectedWriters reports the subscription meanwhile.
      LOGGER.debug("cannot run in {}: {}: {}", database, statement, FailureText.describe(e));
    }
  }
}
