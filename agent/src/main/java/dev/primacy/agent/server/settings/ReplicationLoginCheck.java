package dev.primacy.agent.server.settings;

import dev.primacy.postgres.config.HostOwnedFiles;
import dev.primacy.postgres.datadir.LocalServerSettings;
import dev.primacy.postgres.session.ScramSecret;
import dev.primacy.postgres.session.SqlText;
import dev.primacy.postgres.session.SuperuserSession;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reports why standbys could not log in to this primary with their role. Somebody may have locked
 * the role on purpose, so nothing is undone. The role changes only when the operator writes a new
 * password into this host's {@code password_file}.
 */
final class ReplicationLoginCheck {

  private static final Logger LOGGER = LoggerFactory.getLogger(ReplicationLoginCheck.class);
  // A standby and its agent have up to five connections.
  private static final String FOUND =
      """
      select rolreplication, coalesce(rolpassword, ''),
        (select min(m.oid::regrole::text) from pg_auth_members join pg_authid m on m.oid = member
          where roleid = a.oid and not m.rolsuper and not m.rolreplication),
        concat_ws(' ',
          case when not rolcanlogin then 'login' end,
          case when rolconnlimit between 0 and 5 * current_setting('max_wal_senders')::int - 1
            then 'connection limit -1' end,
          case when rolvaliduntil < now() + interval '30 days' then 'valid until ' || quote_literal('infinity') end)
      from pg_authid a where rolname =\
      """;

  private final LocalServerSettings config;
  private final String name;
  // Comparing a password with a hash is slow on purpose, so the last result is kept.
  private List<String> compared = List.of();
  private boolean fits;
  // Stays set until the role has the password, because the attempt may fail.
  private boolean isNewFile;
  private boolean isLocked;

  /**
   * @param member a role without the right to replicate that can act as this one
   * @param lacks the attributes that the role needs, in the syntax of {@code ALTER ROLE}
   */
  private record Found(boolean replicates, String hash, Optional<String> member, String lacks) {}

  ReplicationLoginCheck(LocalServerSettings config) {
    this.config = config;
    this.name = config.replication().user();
  }

  /** Returns whether the role may get the right to read all files. Anybody may have made it. */
  static boolean isTrusted(SuperuserSession session, String name) throws SQLException {
    return find(session, name)
        .filter(role -> role.replicates() && role.member().isEmpty())
        .isPresent();
  }

  /** Passes a new password on to the role. Returns what is wrong with the role, and what to do. */
  Optional<String> review(SuperuserSession session) throws SQLException, IOException {
    isLocked = false;
    String role = SqlText.quoteIdentifier(name);
    Found found = find(session, name).orElse(null);
    if (found == null) {
      return describeLockout("is missing", "create role " + role + " login replication");
    }
    if (found.member().isPresent()) {
      return Optional.of(
          ("the role %1$s is a member of %2$s, so it could read all data and lock out the"
                  + " standbys; run on this node: revoke %2$s from %1$s")
              .formatted(found.member().get(), role));
    }
    Path file = config.replication().passwordFile();
    boolean hadPassword = Files.exists(config.passFile());
    isNewFile |= new HostOwnedFiles(config).refreshPassFile() && hadPassword;
    String password = HostOwnedFiles.readPassword(file);
    if (!matchesPassword(found.hash(), password)) {
      if (!isNewFile || !found.replicates() || password.isEmpty()) {
        isLocked = true;
        return describeLockout(
            "does not have the password in %s (if the role's password is the right one, write it into that file on every host)"
                .formatted(file),
            "\\password " + role);
      }
      new CatalogObjects(session).setPassword(name, password);
      LOGGER.info("the role {} now has the new password from {}", name, file);
    }
    isNewFile = false;
    if (!found.replicates()) {
      return describeLockout("may not replicate", "alter role " + role + " replication");
    }
    isLocked = !found.lacks().isEmpty();
    return found.lacks().isEmpty()
        ? Optional.empty()
        : describeLockout(
            "is locked, limited, or expires within 30 days",
            "alter role " + role + " " + found.lacks());
  }

  /** Returns whether the last review has found another password, a lock, a limit or an expiry. */
  boolean isLocked() {
    return isLocked;
  }

  // Without the SET, the remedy would wait for the standbys that it is to let in.
  private Optional<String> describeLockout(String why, String remedy) {
    return Optional.of(
        ("the role %s %s; standbys may be unable to connect again, as after a failover, and"
                + " writes then stop; run in psql on this node: set synchronous_commit = local; %s")
            .formatted(name, why, remedy));
  }

  private boolean matchesPassword(String hash, String password) {
    if (!compared.equals(List.of(hash, password))) {
      compared = List.of(hash, password);
      fits = ScramSecret.matches(hash, password);
    }
    return fits;
  }

  private static Optional<Found> find(SuperuserSession session, String name) throws SQLException {
    return session
        .query(
            FOUND + " " + SqlText.quoteLiteral(name),
            row ->
                new Found(
                    row.getBoolean(1),
                    row.getString(2),
                    Optional.ofNullable(row.getString(3)),
                    row.getString(4)))
        .stream()
        .findAny();
  }
}
