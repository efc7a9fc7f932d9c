package dev.primacy.agent.server.settings;

import dev.primacy.agent.replication.copy.CopySource;
import dev.primacy.core.id.Epoch;
import dev.primacy.core.reconciliation.ChangeKind;
import dev.primacy.core.reconciliation.ReconciliationRunner;
import dev.primacy.core.reconciliation.Schedule;
import dev.primacy.core.reconciliation.Turn;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.report.Trouble;
import dev.primacy.postgres.EpochMarkerTable;
import dev.primacy.postgres.Findings;
import dev.primacy.postgres.IdleBackoff;
import dev.primacy.postgres.LocalInstance;
import dev.primacy.postgres.datadir.LocalServerSettings;
import dev.primacy.postgres.gate.ChangeGate;
import dev.primacy.postgres.gate.TaskWorker;
import dev.primacy.postgres.session.PrimacyDatabase;
import dev.primacy.postgres.session.SqlText;
import dev.primacy.postgres.session.SuperuserSession;
import java.io.IOException;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reports changes to the databases and roles that Primacy needs. Otherwise they would show only at
 * the next failover. It undoes none, but makes its own database and schema again if they are gone.
 * It also makes {@link SynchronousSubscriptions}, and reports {@link UnprotectedWriters}.
 *
 * <p>Only a primary can do that. It uses its own thread and session, because {@code CREATE
 * DATABASE} may wait minutes for a checkpoint.
 */
public final class CatalogReconciler implements AutoCloseable {

  private static final Logger LOGGER = LoggerFactory.getLogger(CatalogReconciler.class);
  private static final Duration INTERVAL = Duration.ofSeconds(1);

  // A failed check is reported only after this many failures in a row. A busy machine may answer
  // late, and a server that stops ends its sessions.
  private static final int FAILURES = 3;

  private static final String COMPLETE =
      """
      select to_regclass('primacy.epoch') is not null
        and to_regprocedure('primacy.cached_pages()') is not null
        and to_regprocedure('primacy.libraries_and_rules()') is not null
        and to_regprocedure('primacy.checkpoint()') is not null
      """;
  private static final String MAY_COPY =
      """
      select coalesce(bool_and(has_database_privilege(r.oid, current_database(), 'connect')
        and has_function_privilege(r.oid, 'pg_ls_dir(text, boolean, boolean)', 'execute')
        and has_function_privilege(r.oid, 'pg_stat_file(text, boolean)', 'execute')
        and has_function_privilege(r.oid, 'pg_read_binary_file(text)', 'execute')
        and has_schema_privilege(r.oid, to_regnamespace('primacy'), 'usage')
        and has_function_privilege(r.oid, to_regprocedure('primacy.checkpoint()'), 'execute')
        and has_function_privilege(r.oid,
          'pg_read_binary_file(text, bigint, bigint, boolean)', 'execute')), false)
      from pg_roles r where rolname =\
      """;
  private static final String MAY_LOG_IN =
      "select rolcanlogin from pg_authid where rolname = session_user";
  private static final String WRITERS = "commits that wait for no standby";
  private static final String WRITERS_CHECK = "the check for " + WRITERS;
  private static final Duration WRITERS_TIMEOUT = Duration.ofSeconds(5);
  private static final String IS_SYNCHRONOUS =
      "select current_setting('synchronous_standby_names') <> ''";
  private static final String NEWEST = "select coalesce(max(epoch), 0) from primacy.epoch";
  private static final String OPEN = "select datallowconn from pg_database where datname = ";

  private final LocalServerSettings config;
  private final EpochMarkerTable marker;
  private final ReplicationLoginCheck role;
  private final Findings findings;
  private final ChangeGate gate;
  private final LongSupplier writes;
  private final IdleBackoff backoff = new IdleBackoff();
  private final AtomicInteger promotions = new AtomicInteger();
  private volatile @Nullable SuperuserSession session;
  private volatile Optional<Trouble> trouble = Optional.empty();
  private volatile long incarnation;
  private volatile Optional<Boolean> remoteApply = Optional.empty();

  // One check at a time uses these.
  private int failures;
  private boolean areSubscriptionsDone = true;

  /**
   * @param writes changes when a transaction may have changed the catalog
   */
  public CatalogReconciler(LocalInstance instance, EpochMarkerTable marker, LongSupplier writes) {
    this.writes = writes;
    this.gate = instance.gate();
    this.findings = instance.findings();
    this.config = instance.config();
    this.marker = marker;
    this.role = new ReplicationLoginCheck(config);
  }

  /** Checks a primary in the background. */
  public void addTo(ReconciliationRunner reconciliation) {
    reconciliation.addCheck(this::recordIncarnation);
    reconciliation.addCheck(
        turn ->
            Schedule.every(INTERVAL)
                .rerunOnChange(promotions.get(), promotions.get() == 0 ? Duration.ZERO : INTERVAL)
                .onlyIf(turn.primary().isPresent()),
        this::checkOnChange,
        new TaskWorker("catalog-watch"));
  }

  /** Returns what the last check of this primary has found. */
  public Optional<Trouble> findTrouble(Turn turn) {
    return turn.primary().flatMap(_ -> trouble);
  }

  /** Takes back the findings if the server is no longer the primary. */
  public void clearOldFindings(Turn turn) {
    if (turn.server() instanceof ObservedServer.Standby || turn.facts().incarnation() == 0) {
      findings.publish(WRITERS, List.of());
      findings.publish(WRITERS_CHECK, List.of());
    }
  }

  private void recordIncarnation(Turn turn) {
    if (turn.primary().isPresent() && turn.facts().incarnation() != incarnation) {
      incarnation = turn.facts().incarnation();
      closeSession();
      trouble = Optional.empty();
    }
  }

  /** Sets what the next check makes of {@link RemoteApply}; if empty, it stays as it is. */
  public void setRemoteApply(Optional<Boolean> wanted) {
    remoteApply = wanted;
  }

  /** Leaves the processor to the first commits of a new primary. */
  public void postpone() {
    promotions.incrementAndGet();
  }

  private void checkOnChange(Turn turn) throws IOException, SQLException {
    long running = turn.facts().incarnation();
    backoff.run(
        failures == 0 && areSubscriptionsDone && trouble.isEmpty() && !findings.has(WRITERS_CHECK),
        List.of(
            running,
            writes.getAsLong(),
            gate.mode(),
            remoteApply,
            turn.primary().map(ObservedServer.Primary::standbyNames),
            config.replication().passwordFile().toFile().lastModified(),
            config.passFile().toFile().lastModified()),
        () -> check(running));
  }

  private void check(long forIncarnation) {
    try {
      SuperuserSession open = openSession();
      protectWriters(open);
      if (!gate.run(ChangeKind.CATALOG, () -> restore(open, forIncarnation))) {
        trouble = Optional.empty();
        if (!open.isKept()) {
          closeSession();
        }
      }
      failures = 0;
    } catch (SQLException | IOException e) {
      closeSession();
      if (++failures >= FAILURES) {
        trouble =
            Optional.of(
                new Trouble(
                    Trouble.Kind.CHECK_FAILED,
                    "what Primacy needs in the database cannot be checked or restored, and a failover"
                        + " may fail without it: "
                        + e.getMessage()));
      }
    } finally {
      if (forIncarnation != incarnation) {
        // The check may have opened the session while close() was called.
        closeSession();
      }
    }
  }

  /** A lock or a huge setting must not hold up the repairs, which a failover needs. */
  private void protectWriters(SuperuserSession open) throws SQLException, IOException {
    boolean synchronous = open.queryOne(IS_SYNCHRONOUS, row -> row.getBoolean(1));
    setStatementTimeout(open, WRITERS_TIMEOUT);
    try {
      areSubscriptionsDone =
          !synchronous
              || gate.call(ChangeKind.CATALOG, () -> SynchronousSubscriptions.ensure(open, config))
                  .orElse(true);
      findings.publish(WRITERS, synchronous ? UnprotectedWriters.find(open) : List.of());
      findings.publish(WRITERS_CHECK, List.of());
    } catch (SQLException e) {
      if (!open.isOpen()) {
        throw e;
      }
      findings.publish(WRITERS_CHECK, List.of(UnprotectedWriters.describeFailure(e)));
    }
    setStatementTimeout(open, Duration.ZERO);
  }

  private static void setStatementTimeout(SuperuserSession open, Duration timeout)
      throws SQLException {
    var _ =
        open.query(
            "select set_config('statement_timeout', '" + timeout.toMillis() + "', false)",
            _ -> true);
  }

  private void restore(SuperuserSession open, long forIncarnation)
      throws SQLException, IOException {
    Optional<Boolean> wanted = remoteApply;
    if (wanted.isPresent()) {
      RemoteApply.ensure(open, wanted.get());
    }
    List<String> found = new ArrayList<>();
    reviewLogin(open).ifPresent(found::add);
    role.review(open).ifPresent(found::add);
    reviewAdminDatabase(open).ifPresent(found::add);
    reviewOwnDatabase(open, forIncarnation).ifPresent(found::add);
    Optional<String> all = found.stream().reduce((one, next) -> one + "; also: " + next);
    if (!all.equals(trouble.map(Trouble::message))) {
      all.ifPresent(words -> LOGGER.warn("{}", words));
    }
    Trouble.Kind kind =
        role.isLocked() ? Trouble.Kind.REPLICATION_ROLE_LOCKED : Trouble.Kind.CATALOG_NEEDS_REPAIR;
    trouble = all.map(message -> new Trouble(kind, message));
  }

  private SuperuserSession openSession() throws SQLException {
    SuperuserSession kept = session;
    if (kept != null && kept.isOpen()) {
      return kept;
    }
    SuperuserSession opened = EpochMarkerTable.openSession(config, config.times().busyTimeout());
    opened.disableTimeout();
    opened.hideQueries();
    session = opened;
    return opened;
  }

  private Optional<String> reviewLogin(SuperuserSession open) throws SQLException {
    return open.queryOne(MAY_LOG_IN, row -> row.getBoolean(1))
        ? Optional.empty()
        : Optional.of(
            ("the role %1$s has NOLOGIN, so the agents can open no new session, and no failover"
                    + " would end; as a superuser, run on this node: alter role %1$s login")
                .formatted(SqlText.quoteIdentifier(config.admin().user())));
  }

  private Optional<String> reviewAdminDatabase(SuperuserSession open) throws SQLException {
    String name = config.admin().database();
    Optional<Boolean> isOpen = allowsConnections(open, name);
    String remedy =
        isOpen.isEmpty()
            ? "create database %1$s template template0"
            : "alter database %1$s allow_connections true";
    return isOpen.orElse(false)
        ? Optional.empty()
        : Optional.of(
            ("the database %1$s is missing or closed; writes and failovers work, because the"
                    + " agents log in to another database; run on this node: "
                    + remedy)
                .formatted(SqlText.quoteIdentifier(name)));
  }

  /** Returns nothing if there is no such database. */
  private static Optional<Boolean> allowsConnections(SuperuserSession open, String database)
      throws SQLException {
    return open.query(OPEN + SqlText.quoteLiteral(database), row -> row.getBoolean(1)).stream()
        .findAny();
  }

  private Optional<String> reviewOwnDatabase(SuperuserSession open, long forIncarnation)
      throws SQLException {
    String name = PrimacyDatabase.NAME;
    Optional<Boolean> isOpen = allowsConnections(open, name);
    if (isOpen.isEmpty()) {
      new CatalogObjects(open).createDatabase(name, config.admin().user());
      LOGGER.warn("the database {} was missing, and the agent has created it again", name);
    } else if (!isOpen.get()) {
      closeSession();
      return Optional.of(
          "the database primacy is closed; writes continue, but no node can be rewound or cloned;"
              + " run on this node: alter database primacy allow_connections true");
    }
    SuperuserSession inside = open;
    if (!name.equals(open.queryOne("select current_database()", row -> row.getString(1)))) {
      closeSession();
      inside = SuperuserSession.open(config, name, config.times().effect());
      session = inside;
      inside.disableTimeout();
      inside.hideQueries();
    }
    Optional<String> distrust = PrimacyDatabase.explainIfUntrusted(inside.connectionForQueries());
    if (distrust.isPresent()) {
      closeSession(); // so that the database can be renamed
      return distrust;
    }
    return reviewSchema(inside, forIncarnation);
  }

  private Optional<String> reviewSchema(SuperuserSession open, long forIncarnation)
      throws SQLException {
    String user = config.replication().user();
    boolean isTrusted = ReplicationLoginCheck.isTrusted(open, user);
    if (!open.queryOne(COMPLETE, row -> row.getBoolean(1))) {
      new CatalogObjects(open).createSchema(isTrusted ? Optional.of(user) : Optional.empty());
      LOGGER.warn(
          "the schema primacy was missing or incomplete, and the agent has created it again");
    }
    Epoch written = marker.lastAcknowledgedEpoch(forIncarnation);
    if (new Epoch(open.queryOne(NEWEST, row -> row.getLong(1))).isBefore(written)) {
      marker.forgetWritten();
    }
    if (!isTrusted
        || open.queryOne(MAY_COPY + " " + SqlText.quoteLiteral(user), row -> row.getBoolean(1))) {
      return Optional.empty();
    }
    String grants =
        String.join("; ", CopySource.buildGrantStatements(SqlText.quoteIdentifier(user)));
    return Optional.of(
        ("the role %s lacks a right; writes continue, but a rewind or a clone may fail; run on"
                + " this node, in the database primacy: %s")
            .formatted(user, grants.replaceAll("\\s+", " ")));
  }

  /** Closes the session, which also ends a check in progress. */
  @Override
  public void close() {
    incarnation = 0;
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
