package dev.primacy.agent.replication.source;

import dev.primacy.agent.replication.copy.CopySource;
import dev.primacy.core.id.Address;
import dev.primacy.core.preflight.ForeignStandbyNames;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.report.ObservedSource;
import dev.primacy.core.wal.Lineage;
import dev.primacy.os.FailureText;
import dev.primacy.postgres.datadir.InstalledVersion;
import dev.primacy.postgres.datadir.LocalServerSettings;
import dev.primacy.postgres.datadir.TestedVersions;
import dev.primacy.postgres.session.Queries;
import dev.primacy.postgres.session.SuperuserSession;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.SQLInvalidAuthorizationSpecException;
import org.jspecify.annotations.Nullable;

/**
 * Asks one server of the other site for its role and history. It needs only the right to replicate.
 * Not thread-safe.
 */
final class SourceHost implements AutoCloseable {
  /** The result of one question. */
  sealed interface Answer {}

  /** A usable answer. The server had no more WAL at {@code askedNanos}. */
  record Found(ObservedSource.Server server, long askedNanos) implements Answer {}

  record Refused(String reason, boolean hasOtherVersion) implements Answer {}

  /** The server runs, but admits nobody: it starts, recovers or stops. */
  record Starting() implements Answer {}

  /** The server is down, or out of reach. */
  record Silent() implements Answer {}

  private final String address;
  private @Nullable Connection connection;
  private Lineage lineage = Lineage.FIRST;
  private int ownVersion;

  SourceHost(String address) {
    this.address = address;
  }

  /** Asks over the last connection, if that still works. */
  Answer ask(LocalServerSettings config) {
    boolean wasOpen = connection != null;
    try {
      if (connection == null) {
        connection = new CopySource(config, Address.parse(address).orElseThrow()).connectToWatch();
      }
      return query(connection, config);
    } catch (SQLException e) {
      close();
      return wasOpen && !SuperuserSession.isTimeout(e) ? ask(config) : classify(e, config);
    } catch (IOException e) {
      close();
      return new Refused("this node cannot ask it: " + FailureText.describe(e), false);
    }
  }

  private Answer query(Connection open, LocalServerSettings config)
      throws SQLException, IOException {
    int version = open.getMetaData().getDatabaseMajorVersion();
    var untested = TestedVersions.checkDatabase("it", version);
    if (untested.isPresent()) {
      return new Refused(untested.get().describe(), true);
    }
    if (version != ownVersion) {
      ownVersion = InstalledVersion.readMajor(config);
    }
    if (version != ownVersion) {
      return new Refused(
          "it runs PostgreSQL %d, and this node %d; use the same major version at both sites (agent.postgres.bin_dir)"
              .formatted(version, ownVersion),
          true);
    }
    ForeignStandbyNames counted =
        ForeignStandbyNames.parse(
            Queries.queryAll(open, "SHOW synchronous_standby_names", row -> row.getString(1))
                .getFirst());
    // The role is read before the timeline, so that no primary is reported with the timeline from
    // before its promotion.
    boolean primary = CopySource.isPrimary(open);
    long asked = System.nanoTime();
    CopySource.Identity identity = CopySource.identifySystem(open);
    if (identity.timeline() != lineage.current().number()) {
      lineage = CopySource.readLineage(open, identity.timeline());
    }
    boolean countsThisSite =
        counted.contains("*") || counted.contains(ObservedServer.Upstream.STANDBY_LEADER);
    return new Found(
        new ObservedSource.Server(
            address,
            primary,
            identity.systemId(),
            lineage,
            identity.end(),
            primary && countsThisSite),
        asked);
  }

  private static Answer classify(SQLException failure, LocalServerSettings config) {
    String state = String.valueOf(failure.getSQLState());
    Throwable cause = FailureText.findRootCause(failure);
    if (state.startsWith("57")) {
      return new Starting();
    }
    if (cause instanceof IOException && !(cause instanceof FileNotFoundException)) {
      return new Silent();
    }
    if (failure instanceof SQLInvalidAuthorizationSpecException) {
      return new Refused(FailureText.describe(failure), false);
    }
    String role = config.replication().user();
    String words =
        switch (state) {
          case "28P01" ->
              "it refuses the password of the role %s; both sites need the same role, with the password in %s"
                  .formatted(role, config.replication().passwordFile());
          case "28000", "42501" ->
              "it does not let the role %s replicate; give the role LOGIN and REPLICATION there, and a line for replication from this host in pg_hba.conf"
                  .formatted(role);
          case "53300" -> "it has no free connection for replication; raise max_wal_senders there";
          case "08004", "08006" ->
              "this node cannot verify its certificate; it needs TLS and a certificate with its name, from a CA in agent.postgres.tls.ca_file of this host";
          default -> "it does not tell its WAL position; see its log";
        };
    return new Refused(
        "%s (%s)".formatted(words, FailureText.describe(failure).lines().findFirst().orElse("")),
        false);
  }

  /** Closes the connection. The next question opens another, perhaps to other data. */
  @Override
  public void close() {
    lineage = Lineage.FIRST;
    try (Connection _ = connection) {
      connection = null;
    } catch (SQLException e) {
      // The connection has ended already.
    }
  }
}
