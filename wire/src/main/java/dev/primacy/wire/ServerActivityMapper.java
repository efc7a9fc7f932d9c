package dev.primacy.wire;

import dev.primacy.core.node.ServerActivity;
import dev.primacy.core.node.ServerInventory;
import java.time.Duration;
import java.util.TreeMap;
import java.util.TreeSet;

/** Converts a server's activity report to and from protobuf messages. */
public final class ServerActivityMapper {

  private ServerActivityMapper() {}

  public static dev.primacy.api.v1.ServerActivity write(ServerActivity found) {
    return dev.primacy.api.v1.ServerActivity.newBuilder()
        .setUnarchived(found.unarchived())
        .setArchiverFails(found.archiverFails())
        .setLongTransactions(found.longTransactions())
        .setOldestTransactionMillis(found.oldestTransaction().toMillis())
        .setPreparedTransactions(found.prepared())
        .setBackups(found.backups())
        .putAllCollations(found.collations())
        .addAllReplicationSlots(found.replicationSlots())
        .addAllMissing(found.inventory().missing())
        .addAllUnlogged(found.inventory().unlogged())
        .putAllSettings(found.inventory().settings())
        .addAllClientRules(found.inventory().clientRules())
        .setIncomplete(!found.inventory().complete())
        .build();
  }

  public static ServerActivity read(dev.primacy.api.v1.ServerActivity found) {
    return new ServerActivity(
        found.getUnarchived(),
        found.getArchiverFails(),
        found.getLongTransactions(),
        Duration.ofMillis(found.getOldestTransactionMillis()),
        found.getPreparedTransactions(),
        found.getBackups(),
        new TreeMap<>(found.getCollationsMap()),
        new TreeSet<>(found.getReplicationSlotsList()),
        new ServerInventory(
            found.getMissingList(),
            found.getUnloggedList(),
            new TreeMap<>(found.getSettingsMap()),
            found.getClientRulesList(),
            !found.getIncomplete()));
  }
}
