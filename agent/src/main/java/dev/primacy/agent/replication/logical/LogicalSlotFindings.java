package dev.primacy.agent.replication.logical;

import static dev.primacy.api.v1.ServerFindingKind.SERVER_FINDING_KIND_CONSUMERS_WAIT;
import static dev.primacy.api.v1.ServerFindingKind.SERVER_FINDING_KIND_LOGICAL_SLOT_AT_RISK;
import static dev.primacy.api.v1.ServerFindingKind.SERVER_FINDING_KIND_LOGICAL_SLOT_NOT_COPIED;
import static dev.primacy.api.v1.ServerFindingKind.SERVER_FINDING_KIND_UNREAD_SLOT;

import dev.primacy.api.v1.ServerFinding;
import dev.primacy.core.reconciliation.slots.LogicalSlot;
import dev.primacy.core.reconciliation.slots.SlotNames;
import dev.primacy.core.reconciliation.slots.SlotSupport;
import dev.primacy.postgres.Findings;
import dev.primacy.postgres.session.SuperuserSession;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Says what a change of primary would do to the consumers of logical slots. */
final class LogicalSlotFindings {

  private static final String LIST = "select current_setting('synchronized_standby_slots')";
  private static final String AWAITED =
      """
      select name from string_to_table(current_setting('synchronized_standby_slots'), ',') name
      where not exists (select from pg_replication_slots where slot_name = name and active)
      """;
  private static final String STREAMING =
      "select application_name from pg_stat_replication where state = 'streaming'";
  private static final String SWITCHED_OFF =
      """
      select name from unnest(array['hot_standby_feedback', 'sync_replication_slots']) name
      where current_setting(name) = 'off'
      """;
  // A subscription makes such a slot while it copies a table.
  private static final String OF_TABLE_COPY = "pg_\\d+_sync_.*";

  private LogicalSlotFindings() {}

  static List<ServerFinding> checkPrimary(
      SuperuserSession session, SlotSupport support, List<LogicalSlot> slots) throws SQLException {
    List<ServerFinding> found = new ArrayList<>();
    for (LogicalSlot slot : slots) {
      String name = slot.name();
      if (slot.temporary() || !slot.valid() || name.matches(OF_TABLE_COPY)) {
        continue;
      }
      if (support != SlotSupport.FAILOVER) {
        found.add(
            describeRisk(name, "plan for that, or upgrade to PostgreSQL 17.7, 18.1 or later"));
      } else if (!slot.failover()) {
        found.add(
            describeRisk(
                name,
                ("to keep it, stop the consumer and run: alter subscription NAME set (failover = true),"
                        + " or for another consumer: psql 'dbname=NAME replication=database' -c"
                        + " 'ALTER_REPLICATION_SLOT %s (failover)'")
                    .formatted(name)));
      } else if (session.queryOne(LIST, row -> row.getString(1).isEmpty())) {
        found.add(
            Findings.warning(
                SERVER_FINDING_KIND_LOGICAL_SLOT_AT_RISK,
                name,
                "commits wait for no standby, so the consumer of the logical slot %s may see commits that a failover then loses, and may miss later commits"
                    .formatted(name),
                "it needs a synchronous standby"));
      }
    }
    if (support == SlotSupport.FAILOVER && !LogicalSlot.listReady(slots).isEmpty()) {
      // If a standby streams without its slot, this agent moves that slot along.
      List<String> moved =
          session.query(STREAMING, row -> SlotNames.forApplicationName(row.getString(1)));
      session.query(AWAITED, row -> row.getString(1)).stream()
          .filter(name -> !moved.contains(name))
          .forEach(name -> found.add(describeWait(name)));
    }
    return found;
  }

  private static ServerFinding describeRisk(String slot, String remedy) {
    return Findings.warning(
        SERVER_FINDING_KIND_LOGICAL_SLOT_AT_RISK,
        slot,
        ("a failover or switchover would lose the logical slot %s, and its consumer would have to"
                + " copy its data again")
            .formatted(slot),
        remedy);
  }

  private static ServerFinding describeWait(String physicalSlot) {
    return Findings.problem(
        SERVER_FINDING_KIND_CONSUMERS_WAIT,
        physicalSlot,
        ("consumers of logical slots get no changes, because they wait for a standby that is not"
                + " connected (%s)")
            .formatted(physicalSlot),
        "start the standby, or end a pause with: primacy resume");
  }

  /**
   * @param ofPrimary the primary's failover slots; empty while this standby does not stream
   */
  static List<ServerFinding> checkStandby(
      SuperuserSession session,
      List<LogicalSlot> slots,
      Optional<List<String>> ofPrimary,
      boolean cascades)
      throws SQLException {
    List<String> wanted = ofPrimary.orElse(List.of());
    List<ServerFinding> found = new ArrayList<>();
    slots.stream()
        .filter(s -> s.isUnreadOriginal())
        .filter(s -> !s.failover() || (ofPrimary.isPresent() && !wanted.contains(s.name())))
        .forEach(s -> found.add(describeLeftover(s.name())));
    if (wanted.isEmpty()) {
      return found;
    }
    List<String> off = session.query(SWITCHED_OFF, row -> row.getString(1));
    boolean works = !SlotSynchronization.listWorkerPids(session).isEmpty();
    for (String name : wanted) {
      if (cascades) {
        found.add(
            describeMissingCopy(
                    name,
                    "PostgreSQL copies no slots to a cascading standby, so a failover prefers another standby that has as much WAL")
                .toBuilder()
                .setWarning(true)
                .build());
      } else if (!off.isEmpty()) {
        // The operator may want that, for example on a delayed standby.
        found.add(
            describeMissingCopy(name, off.getFirst() + " is off here; remove that setting")
                .toBuilder()
                .setWarning(true)
                .build());
      } else if (!works) {
        found.add(
            describeMissingCopy(
                name, "PostgreSQL's slot sync worker fails, and the server's log says why"));
      } else if (!LogicalSlot.listReady(slots).contains(name)) {
        found.add(
            describeMissingCopy(
                name,
                "PostgreSQL copies the slot when the consumer has confirmed newer changes, so start the"
                    + " consumer, and terminate long transactions on the primary;"
                    + " if the consumer's tables get no writes, Debezium needs heartbeat.action.query"));
      }
    }
    return found;
  }

  private static ServerFinding describeMissingCopy(String slot, String why) {
    return Findings.problem(
        SERVER_FINDING_KIND_LOGICAL_SLOT_NOT_COPIED,
        slot,
        "this standby has no current copy of the logical slot %s, so a failover may lose it"
            .formatted(slot),
        why);
  }

  private static ServerFinding describeLeftover(String slot) {
    return Findings.warning(
        SERVER_FINDING_KIND_UNREAD_SLOT,
        slot,
        "no program reads the logical slot %s on this standby, and it keeps WAL up to max_slot_wal_keep_size"
            .formatted(slot),
        "a reader that still needs it would lose its changes with it; if it is only left from this node's time as primary or from Patroni, run here: select pg_drop_replication_slot('%s')"
            .formatted(slot));
  }
}
