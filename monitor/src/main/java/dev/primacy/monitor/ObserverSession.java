package dev.primacy.monitor;

import dev.primacy.os.Deadline;
import dev.primacy.os.DurableFiles;
import dev.primacy.postgres.datadir.LocalServerSettings;
import dev.primacy.postgres.process.Postmaster;
import dev.primacy.postgres.session.PersistentSession;
import dev.primacy.postgres.session.SuperuserSession;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Optional;

/**
 * The only session of a {@link UnmanagedServerObserver}. It stays out of other tools' way, and out
 * of the server's log.
 */
final class ObserverSession implements AutoCloseable {

  private static final Duration FIRST_BACKOFF = Duration.ofSeconds(1);
  private static final Duration MAX_BACKOFF = Duration.ofMinutes(1);
  private static final String NOT_NOW = "57P03";
  private static final String NEEDS_PASSWORD = "08004";
  private static final String QUIET =
      """
      set log_statement = none; set log_duration = off; set log_min_duration_statement = -1;
      set default_transaction_read_only = on
      """;

  /** A refused login is tried again at once when any of this changes. */
  private record Situation(long incarnation, long rulesChanged) {}

  private final LocalServerSettings config;
  private final PersistentSession session;
  private Optional<SuperuserSession> quiet = Optional.empty();
  private Situation situation = new Situation(0, 0);
  private Optional<String> refusal = Optional.empty();
  private Duration backoff = FIRST_BACKOFF;
  private Deadline retry = Deadline.after(Duration.ZERO);

  ObserverSession(LocalServerSettings config) {
    this.config = config;
    this.session = new PersistentSession(config, Optional.of(config.admin().database()));
  }

  /** Returns the session. Pass each failure, also of a statement, to {@link #recordFailure}. */
  SuperuserSession getOrOpen(Postmaster server) throws SQLException, IOException {
    // A smart shutdown waits for every session, and pg_upgrade drops the database postgres.
    boolean upgrades = MajorUpgradeDetector.isStartedByPgUpgrade(server);
    if (upgrades || !server.acceptsSessions()) {
      close();
      throw new SQLException(upgrades ? "pg_upgrade works on it" : server.status(), NOT_NOW);
    }
    Situation now = new Situation(server.incarnation(), config.hbaFile().toFile().lastModified());
    if (!now.equals(situation)) {
      situation = now;
      backoff = FIRST_BACKOFF;
      retry = Deadline.after(Duration.ZERO);
    }
    if (retry.hasPassed()) {
      refusal = detectWrongSocket(server);
    }
    if (refusal.isPresent()) {
      throw new SQLException(refusal.get(), NOT_NOW);
    }
    SuperuserSession open = session.getOrOpen(server.incarnation(), config.times().observation());
    if (!quiet.equals(Optional.of(open))) {
      open.execute(QUIET);
      quiet = Optional.of(open);
    }
    return open;
  }

  /** Another server of this host may answer at the configured socket. */
  private Optional<String> detectWrongSocket(Postmaster server) throws IOException {
    String lock = DurableFiles.read(Path.of(config.socketPath() + ".lock")).orElse("");
    return lock.startsWith(server.pid() + "\n")
        ? Optional.empty()
        : Optional.of(
            ("the agent cannot log in, because the server of %s has no socket %s; correct"
                    + " agent.postgres.admin.socket or the port in agent.postgres.listen, and restart the agent")
                .formatted(config.dataDir(), config.socketPath()));
  }

  /** Returns the reason in words. The server logs each refusal, so the attempts become rarer. */
  String recordFailure(SQLException failure) {
    session.onFailure(failure);
    String reason = String.valueOf(failure.getMessage()).lines().findFirst().orElse("");
    if (SuperuserSession.isLost(failure) && !NEEDS_PASSWORD.equals(failure.getSQLState())) {
      return reason;
    }
    session.close();
    retry = Deadline.after(backoff);
    if (SuperuserSession.isOutOfConnections(failure)) {
      refusal = Optional.of("the agent cannot log in, because all connections are taken");
    } else {
      backoff = Collections.min(List.of(backoff.multipliedBy(2), MAX_BACKOFF));
      refusal =
          Optional.of(
              ("the agent cannot log in as the superuser %1$s (%2$s); the server is not affected; put"
                      + " 'local all %1$s peer' first in pg_hba.conf and reload PostgreSQL, or correct agent.postgres.admin")
                  .formatted(config.admin().user(), reason));
    }
    return refusal.orElseThrow();
  }

  /** Says why the agent cannot log in, and what to do. */
  Optional<String> refusal() {
    return refusal;
  }

  @Override
  public void close() {
    session.close();
    refusal = Optional.empty();
    situation = new Situation(0, 0);
  }
}
