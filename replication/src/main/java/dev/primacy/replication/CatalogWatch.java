package dev.primacy.replication;

import dev.primacy.core.cluster.Epoch;
import dev.primacy.postgres.BackgroundTask;
import dev.primacy.postgres.EpochMarkerTable;
import dev.primacy.postgres.LocalServerSettings;
import dev.primacy.postgres.SqlText;
import dev.primacy.postgres.SuperuserSession;
import java.io.IOException;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Notices when somebody drops or changes the databases or the roles that Primacy needs, and makes
 * them again. Otherwise the loss would show only at the next failover, and prevent it.
 *
 * <p>Only a primary can do that. It uses its own thread and session, because {@code CREATE
 * DATABASE} may wait minutes for a checkpoint.
 */
final class CatalogWatch implements AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(CatalogWatch.class);
  private static final Duration PAUSE = Duration.ofSeconds(1);

  // A busy machine may be late, and a server that stops ends its sessions.
  private static final int FAILURES = 3;

  // Each part is null if what it asks for does not exist.
  private static final String COMPLETE =
      """
      select coalesce(bool_and(to_regclass('primacy.epoch') is not null
        and has_database_privilege(r.oid, current_database(), 'connect')
        and has_schema_privilege(r.oid, to_regnamespace('primacy'), 'usage')
        and has_function_privilege(r.oid, to_regprocedure('primacy.checkpoint()'), 'execute')
        and has_function_privilege(r.oid,
          'pg_read_binary_file(text, bigint, bigint, boolean)', 'execute')), false)
      from pg_roles r where rolname =\
      """;
  private static final String MAY_LOG_IN =
      "select rolcanlogin from pg_authid where rolname = session_user";
  private static final String NEWEST = "select coalesce(max(epoch), 0) from primacy.epoch";
  private static final String OPEN =
      "select count(*) from pg_database where datallowconn and datname = ";

  private final LocalServerSettings config;
  private final EpochMarkerTable marker;
  private final ReplicationRole role;
  private final BackgroundTask checks = BackgroundTask.named("catalog-watch");
  private volatile @Nullable SuperuserSession session;
  private volatile Optional<String> trouble = Optional.empty();
  private volatile long life;
  private int failures; // one check at a time uses it

  CatalogWatch(LocalServerSettings config, EpochMarkerTable marker) {
    this.config = config;
    this.marker = marker;
    this.role = new ReplicationRole(config);
  }

  /**
   * Begins the next check of a primary if it is due and none is in progress.
   *
   * @param ofLife the incarnation of the server
   * @return what the last check could not put right, in words for operators
   */
  Optional<String> keepOn(long ofLife) {
    if (ofLife != life) {
      life = ofLife;
      closeSession();
      trouble = Optional.empty();
    }
    checks.start(PAUSE, () -> check(ofLife));
    return trouble;
  }

  /** Leaves the processor to the first commits of a new primary. */
  void postpone() {
    checks.postpone(PAUSE);
  }

  private void check(long ofLife) {
    try {
      SuperuserSession open = open();
      restoreLogin(open);
      Optional<String> found = role.keep(open);
      restore(open, ofLife);
      trouble = found;
      failures = 0;
    } catch (SQLException | IOException e) {
      closeSession();
      if (++failures >= FAILURES) {
        trouble =
            Optional.of(
                "what Primacy needs in the database cannot be checked or restored, and a failover"
                    + " may fail without it: "
                    + e.getMessage());
      }
    } finally {
      if (ofLife != life) {
        closeSession(); // it was opened while the watch was closed
      }
    }
  }

  private SuperuserSession open() throws SQLException {
    SuperuserSession kept = session;
    if (kept != null && kept.isOpen()) {
      return kept;
    }
    SuperuserSession opened;
    try {
      opened = SuperuserSession.open(config, EpochMarkerTable.DATABASE, config.times().look());
    } catch (SQLException e) {
      if (!SuperuserSession.lacksDatabase(e)) {
        throw e;
      }
      try (SuperuserSession elsewhere = SuperuserSession.open(config, config.times().look())) {
        create(elsewhere, EpochMarkerTable.DATABASE);
      }
      opened = SuperuserSession.open(config, EpochMarkerTable.DATABASE, config.times().look());
    }
    opened.answerAnyTime();
    session = opened;
    return opened;
  }

  /** Only a session from before the change can undo it: no new one would be let in. */
  private void restoreLogin(SuperuserSession open) throws SQLException {
    if (!open.one(MAY_LOG_IN, row -> row.getBoolean(1))) {
      open.execute("alter role session_user login");
      LOG.warn("the agent could not log in as {}: the role was restored", config.admin().user());
    }
  }

  private void create(SuperuserSession from, String database) throws SQLException {
    from.answerAnyTime();
    new CatalogObjects(from).createDatabase(database, config.admin().user());
    LOG.warn("the database {}, which Primacy uses, was missing: it was made again", database);
  }

  private void restore(SuperuserSession open, long ofLife) throws SQLException {
    if (!open.one(OPEN + SqlText.literal(config.admin().database()), row -> row.getInt(1) > 0)) {
      create(open, config.admin().database());
    }
    if (!open.one(
        COMPLETE + " " + SqlText.literal(config.replication().user()), row -> row.getBoolean(1))) {
      new CatalogObjects(open).createSchema(config);
      LOG.warn("the schema primacy or a right to it was missing: it was made again");
    }
    Epoch written = marker.acknowledged(ofLife);
    if (new Epoch(open.one(NEWEST, row -> row.getLong(1))).isBefore(written)) {
      marker.forgetWritten();
    }
  }

  /** Closes the session, which also ends a check in progress. */
  @Override
  public void close() {
    life = 0;
    closeSession();
  }

  private void closeSession() {
    SuperuserSession open = session;
    if (open != null) {
      open.close();
      session = null;
    }
  }
}
