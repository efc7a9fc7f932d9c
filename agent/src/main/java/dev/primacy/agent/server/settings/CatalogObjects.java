package dev.primacy.agent.server.settings;

import dev.primacy.agent.replication.copy.CopySource;
import dev.primacy.agent.replication.prewarm.PrimaryPages;
import dev.primacy.agent.replication.source.SourceComparison;
import dev.primacy.postgres.EpochMarkerTable;
import dev.primacy.postgres.session.PrimacyDatabase;
import dev.primacy.postgres.session.SecretStatement;
import dev.primacy.postgres.session.SqlText;
import dev.primacy.postgres.session.SuperuserSession;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.postgresql.PGConnection;

/** Creates roles and databases, where they do not exist yet. */
public record CatalogObjects(SuperuserSession session) {

  public void createRole(String name, String attributes) throws SQLException {
    if (!exists("pg_roles where rolname", name)) {
      session.execute("create role " + SqlText.quoteIdentifier(name) + " " + attributes);
    }
  }

  /** Sets a role's password. The server gets only the SCRAM secret, and does not log it. */
  public void setPassword(String role, String password) throws SQLException {
    session.execute(SecretStatement.buildPasswordNotice(role));
    session.execute(SecretStatement.HIDE);
    try {
      session
          .connection()
          .unwrap(PGConnection.class)
          .alterUserPassword(role, password.toCharArray(), "scram-sha-256");
    } finally {
      if (session.isOpen()) {
        session.execute(SecretStatement.RESET);
      }
    }
  }

  public void createDatabase(String name, String owner) throws SQLException {
    if (!exists("pg_database where datname", name)) {
      // CREATE DATABASE fails while a session is connected to the template, and no session can
      // connect to template0.
      session.execute(
          "create database %s owner %s template template0"
              .formatted(SqlText.quoteIdentifier(name), SqlText.quoteIdentifier(owner)));
    }
  }

  /**
   * Creates what Primacy keeps in its own database, in one transaction. The session must be in that
   * database, and the database must be trusted.
   *
   * @param copier the role that may copy this server's files, if there is one
   */
  public void createSchema(Optional<String> copier) throws SQLException {
    List<String> statements = new ArrayList<>();
    statements.add("revoke all on database " + PrimacyDatabase.NAME + " from public");
    statements.add("create schema if not exists primacy");
    statements.add(EpochMarkerTable.TABLE);

    statements.add(PrimaryPages.FUNCTION);
    statements.add("revoke execute on function primacy.cached_pages() from public");
    statements.add(SourceComparison.FUNCTION);
    statements.add("revoke execute on function primacy.libraries_and_rules() from public");
    statements.add(
        "create or replace function primacy.checkpoint() returns void language sql security definer set search_path = pg_catalog, pg_temp as 'checkpoint'");
    statements.add("revoke execute on function primacy.checkpoint() from public");
    copier
        .map(SqlText::quoteIdentifier)
        .map(CopySource::buildGrantStatements)
        .ifPresent(statements::addAll);
    // With pg_log_standby_snapshot(), a standby gets usable copies of logical slots sooner.
    // PostgreSQL 15 lacks that function.
    if (copier.isPresent() && exists("pg_proc where proname", "pg_log_standby_snapshot")) {
      statements.add(
          "grant execute on function pg_log_standby_snapshot() to "
              + SqlText.quoteIdentifier(copier.get()));
    }
    // The slot sync worker logs in like an application, so a full primary would refuse it.
    if (copier.isPresent() && exists("pg_roles where rolname", "pg_use_reserved_connections")) {
      statements.add(
          "grant pg_use_reserved_connections to " + SqlText.quoteIdentifier(copier.get()));
    }
    session.execute("begin;" + String.join(";", statements));
    // Another role may have got the name since the caller checked it.
    if (copier.isPresent() && !ReplicationLoginCheck.isTrusted(session, copier.get())) {
      session.execute("rollback");
      throw new SQLException(
          "the role %s has just been changed, and got no rights".formatted(copier.get()));
    }
    session.execute("commit");
  }

  private boolean exists(String where, String name) throws SQLException {
    return session.queryOne(
        "select count(*) from " + where + " = " + SqlText.quoteLiteral(name),
        row -> row.getInt(1) > 0);
  }
}
