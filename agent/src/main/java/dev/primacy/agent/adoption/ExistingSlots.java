package dev.primacy.agent.adoption;

import dev.primacy.agent.replication.copy.CopySource;
import dev.primacy.agent.replication.slots.ReplacedSlots;
import dev.primacy.core.reconciliation.slots.SlotNames;
import dev.primacy.core.units.Amounts;
import dev.primacy.postgres.OwnedSettings;
import dev.primacy.postgres.config.SlotLimit;
import dev.primacy.postgres.session.Queries;
import java.io.IOException;
import java.nio.file.Files;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** Decides what becomes of the replication slots that a server has. */
final class ExistingSlots {
  private static final String SLOTS =
      """
      select slot_name, slot_type = 'physical', active, coalesce((to_jsonb(s) ->> 'failover')::boolean, false),
        (case when pg_is_in_recovery() then pg_last_wal_replay_lsn() else pg_current_wal_lsn() end - restart_lsn)::bigint
      from pg_replication_slots s where not temporary order by 1
      """;

  private record Found(
      String name, boolean physical, boolean active, boolean failover, long keptBytes) {}

  private final ExistingServer server;
  private final AdoptionPlan plan;
  private final List<Found> slots;

  ExistingSlots(ExistingServer server, AdoptionPlan plan) throws SQLException {
    this.server = server;
    this.plan = plan;
    this.slots =
        server
            .session()
            .query(
                SLOTS,
                row ->
                    new Found(
                        row.getString(1),
                        row.getBoolean(2),
                        row.getBoolean(3),
                        row.getBoolean(4),
                        row.getLong(5)));
  }

  /**
   * Plans the limit on the WAL that slots may keep. It must be called before {@code primacy.conf}
   * is written, because that file gets the limit.
   */
  void addLimit(OperatorFiles files) throws SQLException, IOException {
    ExistingSettings settings = server.settings();
    String limit = files.findValueAfterReload(SlotLimit.NAME);
    if (!files.isLeftToOperator(SlotLimit.NAME)) {
      long free = Files.getFileStore(server.config().directory().walDirectory()).getUsableSpace();
      long used = server.queryLong("select sum(size)::bigint from pg_ls_waldir()");
      limit = SlotLimit.computeMegabytes(free, used) + "MB";
      plan.addChange(
          "change %s from '%s' to half of the space for WAL, now %s"
              .formatted(
                  SlotLimit.NAME,
                  settings.getValue(SlotLimit.NAME),
                  Amounts.formatBytes(SlotLimit.computeMegabytes(free, used) << 20)),
          () -> new SlotLimit(server.config()).adjust(free, used));
    }
    String megabytes = settings.normalize(SlotLimit.NAME, limit);
    if (settings.hasValue(SlotLimit.NAME, limit) || !megabytes.matches("\\d+")) {
      return;
    }
    for (Found slot : slots) {
      if (slot.keptBytes() > Long.parseLong(megabytes) << 19 && !SlotNames.isOwn(slot.name())) {
        plan.addObstacle(
            "the slot %s keeps %s of WAL, and could be lost with %s = %s"
                .formatted(
                    slot.name(), Amounts.formatBytes(slot.keptBytes()), SlotLimit.NAME, limit),
            "let the slot's reader catch up, or drop the slot if its reader is gone for good; to lift the limit, which lets any slot fill the disk, type: primacy config set CLUSTER parameters.%s=-1"
                .formatted(SlotLimit.NAME));
      }
    }
  }

  void addToPlan() throws SQLException {
    checkFreeSlots();
    String own = SlotNames.forNode(server.node());
    Map<String, String> successors = new TreeMap<>();
    String used = leads() ? "" : server.settings().getValue(OwnedSettings.PRIMARY_SLOT);
    boolean isAtSource = server.inStandbyCluster() && used.equals(server.config().source().slot());
    if (!used.isEmpty() && !SlotNames.isOwn(used) && !isAtSource) {
      successors.put(used, own);
    }
    for (Found slot : slots) {
      // Patroni names its slots after the members, and also keeps them on standbys.
      // A slot with the primary's own name may belong to a backup tool.
      String successor = SlotNames.PREFIX + slot.name();
      if (slot.physical()
          && !slot.active()
          && isOfNode(successor)
          && !(server.isPrimary() && successor.equals(own))) {
        successors.putIfAbsent(slot.name(), successor);
      } else {
        announce(slot);
      }
    }
    plan.addChange(
        "keep a slot primacy_NODE for each other node"
            + (isArchiving() ? ", and one for unarchived WAL" : ""),
        () -> prepare(own, successors));
    if (!leads() && !used.equals(own)) {
      plan.addLaterChange(
          "change " + server.settings().describeChange(OwnedSettings.PRIMARY_SLOT, own));
    }
    successors.forEach((old, next) ->
        plan.addLaterChange(
            server.isPrimary() || old.equals(used)
                ? "drop the slot %s on all nodes, once %s has taken its place".formatted(old, next)
                : "drop this standby's unread slot %s, unless the primary keeps one of that name"
                    .formatted(old)));
    List<String> readers =
        server.queryStrings(
            """
            select format('%s (%s)', application_name, coalesce(host(a.client_addr), 'local'))
            from pg_stat_replication join pg_stat_activity a using (pid, application_name)
            where datid is null and sent_lsn is not null order by 1
            """);
    if (readers.size() > (leads() ? Math.max(0, server.nodes().size() - 1) : 0)) {
      plan.addNote(
          "WAL is read by %s; readers without an agent stay connected, but Primacy does not move them to a new primary"
              .formatted(String.join(", ", readers)));
    }
  }

  private void announce(Found slot) {
    if (!slot.physical()) {
      if (server.isPrimary() && !slot.failover()) {
        plan.addNote(
            "the logical slot %s stays, but does not move to a new primary; see docs/guides/change-data-capture.md"
                .formatted(slot.name()));
      }
    } else if (SlotNames.isOfNode(slot.name()) && !isOfNode(slot.name())) {
      plan.addLaterChange(
          "drop the slot %s when no program reads it, because Primacy needs such names for its nodes"
              .formatted(slot.name()));
    } else if (!slot.active() && !SlotNames.isOwn(slot.name())) {
      plan.addNote(
          "no program reads the slot %s; %s"
              .formatted(
                  slot.name(),
                  server.isPrimary()
                      ? "the slot stays, and the standbys get copies of it"
                      : "it follows the primary's slot of that name; if there is none, it keeps WAL until you drop it"));
    }
  }

  /** Whether the other nodes stream from this server. */
  private boolean leads() {
    return server.isPrimary() || server.isStandbyLeader();
  }

  private boolean isOfNode(String slot) {
    return server.nodes().stream().map(SlotNames::forNode).anyMatch(slot::equals);
  }

  private boolean isArchiving() {
    return !server.settings().hasValue("archive_mode", "off");
  }

  /** Old and new slots exist together for a moment, and one place stays free for a clone. */
  private void checkFreeSlots() {
    long needed =
        slots.stream().filter(slot -> !SlotNames.isOwn(slot.name())).count()
            + Math.max(1, server.nodes().size())
            + (isArchiving() ? 1 : 0);
    int most = server.settings().getInt("max_replication_slots");
    if (most < needed) {
      plan.addObstacle(
          "max_replication_slots is %d, but the present slots and Primacy's need %d"
              .formatted(most, needed),
          "drop unused slots, or raise max_replication_slots and restart PostgreSQL");
    }
  }

  private void prepare(String own, Map<String, String> successors)
      throws SQLException, IOException {
    List<String> shared =
        new ArrayList<>(
            slots.stream()
                .filter(slot ->
                    slot.physical()
                        && !SlotNames.isOwn(slot.name())
                        && (server.isPrimary() || !slot.active()))
                .map(Found::name)
                .toList());
    if (server.upstream().isPresent()) {
      try (Connection primary =
          new CopySource(server.config(), server.upstream().get()).connect()) {
        List<String> originals =
            Queries.queryAll(
                primary, "select slot_name from pg_replication_slots", row -> row.getString(1));
        shared.retainAll(originals);
        String used = server.settings().getValue(OwnedSettings.PRIMARY_SLOT);
        successors.keySet().removeIf(name -> !name.equals(used) && originals.contains(name));
        // Creates this standby's slot on the primary now, so that its first attempt to connect
        // succeeds. The slot keeps no WAL until then.
        var _ =
            Queries.queryAll(
                primary,
                """
                select pg_create_physical_replication_slot(?::name) from pg_replication_slots
                having count(*) filter (where slot_name = ?) = 0 and count(*) < current_setting('max_replication_slots')::int
                """,
                _ -> true,
                own,
                own);
      }
    }
    ReplacedSlots replaced = new ReplacedSlots(server.config());
    replaced.trackAsCopies(shared);
    replaced.save(successors);
    String used = server.settings().getValue(OwnedSettings.PRIMARY_SLOT);
    replaced.saveUsed(!leads() && successors.containsKey(used) ? used : "");
  }
}
