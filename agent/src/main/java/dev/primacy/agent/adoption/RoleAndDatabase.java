package dev.primacy.agent.adoption;

import dev.primacy.agent.replication.copy.CopySource;
import dev.primacy.agent.server.settings.CatalogObjects;
import dev.primacy.core.id.Address;
import dev.primacy.os.DurableFiles;
import dev.primacy.postgres.config.HostOwnedFiles;
import dev.primacy.postgres.datadir.DataDirectory;
import dev.primacy.postgres.datadir.LocalServerSettings;
import dev.primacy.postgres.session.PrimacyDatabase;
import dev.primacy.postgres.session.ScramSecret;
import dev.primacy.postgres.session.SqlText;
import dev.primacy.postgres.session.SuperuserSession;
import java.io.IOException;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;

/**
 * Adds the replication role and the database {@code primacy}. An existing role is never altered.
 */
final class RoleAndDatabase {
  private static final String COMMENT = "'Primacy replicates with this role'";
  private static final String OTHER_ROLE =
      "name a new role in agent.postgres.replication.user on every host, and restart the agents";
  private static final String FLAW =
      """
      select case when rolsuper then 'is a superuser'
        when not rolcanlogin or not rolreplication then 'lacks LOGIN or REPLICATION'
        when rolvaliduntil < now() then 'has expired'
        when rolconnlimit between 0 and 5 * current_setting('max_wal_senders')::int - 1 then 'has a low connection limit'
        when exists (select from pg_auth_members join pg_authid m on m.oid = member
          where roleid = a.oid and not m.rolsuper and not m.rolreplication) then 'has members, who could then read all data'
        when coalesce(rolpassword, '') !~ '^SCRAM' then 'has no SCRAM password' else '' end
      from pg_authid a where rolname =
      """;
  private static final String IS_FOREIGN =
      """
      select to_regclass('primacy.epoch') is null and (exists (select from pg_class where oid >= 16384)
        or exists (select from pg_proc where oid >= 16384) or exists (select from pg_largeobject_metadata))
      """;

  private final ExistingServer server;
  private final LocalServerSettings config;
  private final AdoptionPlan plan;
  private final String role;
  private final String literal;

  RoleAndDatabase(ExistingServer server, AdoptionPlan plan) {
    this.server = server;
    this.config = server.config();
    this.plan = plan;
    this.role = config.replication().user();
    this.literal = SqlText.quoteLiteral(role);
  }

  void addToPlan(boolean encrypted) throws SQLException, IOException {
    String password = HostOwnedFiles.readPassword(config.replication().passwordFile());
    List<String> flaw = server.queryStrings(FLAW + literal);
    if (password.isEmpty()) {
      plan.addObstacle(
          config.replication().passwordFile() + " is empty",
          "write the same replication password into that file on every host");
    } else if (!flaw.isEmpty()) {
      checkRole(flaw.getFirst(), password, encrypted);
    } else if (server.isPrimary()) {
      plan.addChange(
          "create the role %s with LOGIN and REPLICATION".formatted(role),
          () -> createRole(password));
    } else if (server.inStandbyCluster()) {
      plan.addObstacle(
          "the role %s does not exist, and a standby cluster cannot create it".formatted(role),
          "create it at the source with LOGIN, REPLICATION and the agents' password, and admit it in pg_hba.conf there; or name the source's role in agent.postgres.replication.user");
    }
    if (!server.queryBoolean(
        "exists (select from pg_hba_file_rules where type = 'local' and database && '{all,primacy}' and auth_method in ('peer', 'trust'))")) {
      plan.addObstacle(
          "no pg_hba.conf rule admits the agent to the database primacy",
          ServerAdoption.describeHowToAllowLogin(config));
    }
    if (server.isPrimary()) {
      addDatabase();
    } else if (!server.settings().hasValue("recovery_min_apply_delay", "0") && hasMarkers()) {
      plan.addObstacle(
          "this standby is delayed, but must catch up with the primary once, because Primacy has managed its data before",
          "run there: alter system set recovery_min_apply_delay = 0; then reload, adopt, and undo that change");
    }
    server
        .upstream()
        .ifPresent(primary ->
            plan.addChange(
                "log in to the %s as %s, on trial".formatted(server.nameUpstream(), role),
                () -> tryLogin(primary)));
  }

  private void checkRole(String flaw, String password, boolean encrypted)
      throws SQLException, IOException {
    if (!flaw.isEmpty()) {
      plan.addObstacle("the role %s exists, but %s".formatted(role, flaw), OTHER_ROLE);
    } else if (!ScramSecret.matches(
        server
            .queryStrings("select rolpassword from pg_authid where rolname = " + literal)
            .getFirst(),
        password)) {
      plan.addObstacle(
          "the role %s has another password than %s, and primacy adopt changes no password"
              .formatted(role, config.replication().passwordFile()),
          "write the role's password into that file, or " + OTHER_ROLE);
    } else if (isOwnedByOperator() && server.queryBoolean(buildPasswordlessLoginSql(literal))) {
      plan.addObstacle(
          "the role %s does not log in by its password alone, and Primacy's pg_hba.conf rules would change that"
              .formatted(role),
          OTHER_ROLE);
    } else if (isOwnedByOperator()
        && encrypted
        && server.queryBoolean(
            "exists (select from pg_stat_activity join pg_stat_ssl using (pid) where not ssl and client_addr is not null and usename = "
                + literal
                + ")")) {
      plan.addObstacle(
          "the role %s is in use without TLS, which Primacy's pg_hba.conf rules would refuse"
              .formatted(role),
          OTHER_ROLE);
    }
  }

  private boolean isOwnedByOperator() throws SQLException, IOException {
    return !DurableFiles.read(config.hbaFile())
            .orElse("")
            .contains(" primacy \"" + role + "\" all ")
        && !server.queryBoolean(
            "shobj_description(oid, 'pg_authid') = %s from pg_authid where rolname = %s"
                .formatted(COMMENT, literal));
  }

  /**
   * Creates the role in one transaction. A role that was left without its password would be
   * mistaken for a role that Primacy has not created.
   */
  private void createRole(String password) throws SQLException {
    CatalogObjects objects = new CatalogObjects(server.session());
    server.session().execute("begin");
    objects.createRole(role, "login replication");
    objects.setPassword(role, password);
    server
        .session()
        .execute(
            "comment on role %s is %s; commit".formatted(SqlText.quoteIdentifier(role), COMMENT));
  }

  private void addDatabase() throws SQLException {
    boolean exists =
        server.queryBoolean("exists (select from pg_database where datname = 'primacy')");
    if (exists && isForeignDatabase()) {
      plan.addObstacle(
          "a database primacy exists that Primacy has not made, or that others can change",
          "give it another name: alter database primacy rename to NAME");
    }
    plan.addChange(
        "%s the database primacy for Primacy's epoch table; in that database, %s may read the server's files, for rewinds"
            .formatted(exists ? "use" : "create", role),
        () -> {
          new CatalogObjects(server.session())
              .createDatabase(PrimacyDatabase.NAME, config.admin().user());
          if (isForeignDatabase()) {
            throw new SQLException("somebody else has just created a database primacy");
          }
          try (SuperuserSession inside = openOwnDatabase()) {
            new CatalogObjects(inside).createSchema(Optional.of(role));
            // The markers of an earlier cluster would pass for evidence about the coming epochs.
            inside.execute("delete from primacy.epoch");
          }
        });
  }

  private boolean isForeignDatabase() throws SQLException {
    if (!server.queryBoolean("datallowconn from pg_database where datname = 'primacy'")) {
      return true;
    }
    try (SuperuserSession inside = openOwnDatabase()) {
      return PrimacyDatabase.explainIfUntrusted(inside.connection()).isPresent()
          || inside.queryOne(IS_FOREIGN, row -> row.getBoolean(1));
    }
  }

  private void tryLogin(Address primary) throws SQLException, IOException {
    CopySource.Identity identity;
    try {
      identity = new CopySource(config, primary).identifySystem();
    } catch (SQLException e) {
      throw new IOException(
          "the primary at %s refuses this standby (%s); replication goes on as before; %s must hold the same password on every host"
              .formatted(primary, e.getMessage(), config.replication().passwordFile()),
          e);
    }
    if (!config
        .directory()
        .inspectContents()
        .equals(new DataDirectory.Contents.Data(identity.systemId()))) {
      throw new IOException("another database answers at " + primary);
    }
    String caughtUp =
        "select pg_last_wal_replay_lsn() >= '%s' or not exists (select from primacy.epoch)"
            .formatted(identity.end());
    if (hasMarkers()) {
      try (SuperuserSession inside = openOwnDatabase()) {
        if (!server
            .deadline()
            .await(
                ExistingServer.INTERVAL,
                () -> inside.queryOne(caughtUp, row -> row.getBoolean(1)))) {
          throw new IOException(
              "this standby is behind the primary, so its table primacy.epoch may still have rows of an earlier cluster; let its replay catch up");
        }
      }
    }
  }

  /** Whether this standby has epoch markers, which the primary may have deleted since. */
  private boolean hasMarkers() throws SQLException {
    // A standby cluster keeps the markers of its source, and is promoted above them.
    if (server.inStandbyCluster()
        || !server.queryBoolean("exists (select from pg_database where datname = 'primacy')")) {
      return false;
    }
    try (SuperuserSession inside = openOwnDatabase()) {
      return inside.queryOne(
              "select to_regclass('primacy.epoch') is not null", row -> row.getBoolean(1))
          && PrimacyDatabase.explainIfUntrusted(inside.connection()).isEmpty()
          && inside.queryOne("select exists (select from primacy.epoch)", row -> row.getBoolean(1));
    }
  }

  private SuperuserSession openOwnDatabase() throws SQLException {
    return SuperuserSession.open(config, PrimacyDatabase.NAME, config.times().busyTimeout());
  }

  // initdb trusts the loopback addresses, which matters only if the role uses them.
  private static String buildPasswordlessLoginSql(String roleLiteral) {
    return """
    exists (select from pg_hba_file_rules, pg_roles r where rolname = %s and type <> 'local'
      and 'replication' = any (database) and user_name && array['all', rolname::text]
      and (auth_method not in ('scram-sha-256', 'md5', 'password', 'reject') or options::text ~ 'clientcert')
      and (address not in ('127.0.0.1', '::1', 'localhost')
        or exists (select from pg_stat_replication where usesysid = r.oid and host(client_addr) = address)))
    """
        .formatted(roleLiteral);
  }
}
