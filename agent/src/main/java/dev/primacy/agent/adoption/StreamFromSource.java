package dev.primacy.agent.adoption;

import dev.primacy.agent.replication.copy.CopySource;
import dev.primacy.core.config.SourceSettings;
import dev.primacy.core.id.Address;
import dev.primacy.core.preflight.ForeignStandbyNames;
import dev.primacy.core.reconciliation.slots.SlotNames;
import dev.primacy.postgres.OwnedSettings;
import dev.primacy.postgres.session.ConnInfo;
import java.io.IOException;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;

/** Checks that the source is not harmed when this server's present stream from it ends. */
record StreamFromSource(ExistingServer server, AdoptionPlan plan) {

  void check() throws SQLException, IOException {
    SourceSettings source = server.config().source();
    for (Address sender :
        server
            .session()
            .query(
                "select sender_host, sender_port from pg_stat_wal_receiver where sender_host <> ''",
                row -> new Address(row.getString(1), row.getInt(2)))) {
      if (source.hosts().contains(sender.toString())) {
        checkSlot(source.slot());
        checkCommits(sender);
        plan.addChange(
            "log in to the source as %s, on trial".formatted(server.config().replication().user()),
            () -> tryLogin(sender));
      }
    }
  }

  private void checkSlot(String wanted) {
    String used = server.settings().getValue(OwnedSettings.PRIMARY_SLOT);
    if (server.isStandbyLeader()) {
      plan.addLaterChange("keep the slot %s at the source".formatted(wanted));
    }
    if (used.isEmpty() || used.equals(wanted)) {
      return;
    }
    if (server.isStandbyLeader() && !SlotNames.isOwn(used)) {
      plan.addObstacle(
          "it streams through the source's slot %s, which would be left unread and fill the source's disk"
              .formatted(used),
          "type: primacy config set CLUSTER source.slot=" + used);
    } else {
      plan.addNote(
          "afterwards, drop the slot %s at the source, or it keeps WAL there".formatted(used));
    }
  }

  /** Comes after the decision about TLS, so it connects as the next stream will. */
  private void tryLogin(Address sender) throws IOException {
    try {
      var _ = new CopySource(server.config(), sender).identifySystem();
    } catch (SQLException e) {
      throw new IOException(
          "the source at %s refuses this node (%s); replication goes on as before; see docs/guides/second-site.md"
              .formatted(sender, e.getMessage()),
          e);
    }
  }

  private void checkCommits(Address sender) throws IOException {
    String cluster = server.settings().getValue("cluster_name");
    String name =
        ConnInfo.parse(server.settings().getValue(OwnedSettings.PRIMARY_CONNINFO))
            .parameters()
            .getOrDefault("application_name", cluster.isEmpty() ? "walreceiver" : cluster);
    try (Connection source = new CopySource(server.config(), sender).connectForReplication();
        Statement statement = source.createStatement();
        ResultSet row = statement.executeQuery("SHOW " + OwnedSettings.STANDBY_NAMES)) {
      if (row.next() && ForeignStandbyNames.parse(row.getString(1)).contains(name)) {
        plan.addObstacle(
            "the source's commits may wait for this server as %s, but a standby cluster never acts as the source's synchronous standby"
                .formatted(name),
            "take that name out of the source's synchronous_standby_names");
      }
    } catch (SQLException e) {
      plan.addNote(
          "the source's synchronous_standby_names cannot be read; make sure that it does not name "
              + name);
    }
  }
}
