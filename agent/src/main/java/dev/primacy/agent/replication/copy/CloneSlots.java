package dev.primacy.agent.replication.copy;

import dev.primacy.core.id.Address;
import dev.primacy.core.reconciliation.ReconciliationRunner;
import dev.primacy.core.reconciliation.Resource;
import dev.primacy.core.reconciliation.Turn;
import dev.primacy.core.reconciliation.slots.CloneSlotPlan;
import dev.primacy.core.reconciliation.slots.SlotNames;
import dev.primacy.core.wal.Lsn;
import dev.primacy.os.DurableFiles;
import dev.primacy.postgres.datadir.AgentFile;
import dev.primacy.postgres.datadir.LocalServerSettings;
import dev.primacy.postgres.gate.TaskWorker;
import dev.primacy.postgres.session.PhysicalSlotCommands;
import dev.primacy.postgres.session.Queries;
import java.io.IOException;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Supplier;

/**
 * The replication slots that this node's clones and rewinds have on their sources. Such a slot
 * keeps the WAL that a clone needs until it has caught up, however long the copy takes. A file
 * beside the agent's state names the slots, so that they are deleted even if the agent starts again
 * meanwhile.
 */
public final class CloneSlots implements Resource<CloneSlotPlan.Facts, CloneSlotPlan.Release> {

  private static final long CAUGHT_UP_BYTES = 16L << 20;
  private static final String UNDEFINED_OBJECT = "42704";
  private static final List<String> EXISTS_OR_NONE_FREE = List.of("42710", "53400", "55000");
  private static final String REDO_BEFORE_SLOT =
      "select redo_lsn from pg_control_checkpoint(), pg_replication_slots where slot_name = ? and redo_lsn < restart_lsn";

  private final Supplier<LocalServerSettings> config;
  private final Path slotsFile;
  private volatile List<String> releasable = List.of();
  private volatile CloneSlotPlan.Facts last = CloneSlotPlan.Facts.NONE;

  public CloneSlots(Supplier<LocalServerSettings> config) {
    this.config = config;
    this.slotsFile = AgentFile.CLONE_SLOTS.pathIn(config.get());
  }

  /**
   * Creates a new slot on {@code source}, and returns the options with which {@code pg_basebackup}
   * uses it. That program would create it only after its checkpoint, when another checkpoint may
   * have removed the WAL. The slots of earlier attempts are deleted first, because a server has
   * only a few.
   */
  public synchronized List<String> create(Address source, boolean isCheckpointSpread)
      throws IOException, SQLException {
    String name = generateSlotName(source);
    try (Connection connection = new CopySource(config.get(), source).connectForReplication()) {
      // In three cases, pg_basebackup creates the slot itself, after its checkpoint. Under a
      // max_slot_wal_keep_size of a few segments, the backup's own checkpoint would invalidate an
      // earlier slot. The WAL written during the minutes of a spread checkpoint could invalidate it
      // too. On a source without Primacy, Patroni would drop it during the checkpoint.
      if (isCheckpointSpread
          || new CopySource(config.get(), source).isForeign()
          || Queries.queryAll(connection, "SHOW max_slot_wal_keep_size", row -> row.getString(1))
              .getFirst()
              .matches("0|\\d\\d?MB")) {
        return List.of("--create-slot", "--slot=" + name);
      }
      PhysicalSlotCommands.create(connection, name);
      return List.of("--slot=" + name);
    }
  }

  /**
   * Lets the source of a rewind keep its WAL, from the newest checkpoint that has begun. The slot
   * of an earlier attempt stays, unless PostgreSQL has invalidated it.
   */
  public synchronized void reserve(Address source) throws IOException, SQLException {
    try (Connection connection = new CopySource(config.get(), source).connectForReplication()) {
      Optional<String> earlier = findSlotName(source);
      String name = earlier.isPresent() ? earlier.get() : generateSlotName(source);
      PhysicalSlotCommands.createIfMissingOrLost(connection, name);
    } catch (SQLException e) {
      if (!EXISTS_OR_NONE_FREE.contains(String.valueOf(e.getSQLState()))) {
        throw e;
      }
    }
  }

  /**
   * Moves the slot back to the last checkpoint that the source has completed. If that is older than
   * the last common one, {@code pg_rewind} lets recovery start there. A new slot begins at the
   * checkpoint in progress, whose end would remove that WAL. On PostgreSQL 16 and 17, that
   * checkpoint ignores the move, and invalidates the slot if nothing else keeps the WAL.
   */
  public synchronized void extendToCompletedCheckpoint(Address source)
      throws IOException, SQLException {
    CopySource server = new CopySource(config.get(), source);
    String name = findSlotName(source).orElse("");
    try (Connection session = server.connect()) {
      for (Lsn redo :
          Queries.queryAll(session, REDO_BEFORE_SLOT, row -> Lsn.parse(row.getString(1)), name)) {
        try (Connection walsender = server.connectForReplication()) {
          PhysicalSlotCommands.setPosition(walsender, name, redo);
        }
      }
    }
  }

  /** Lets the source remove the WAL before this position. A lost slot is replaced. */
  public synchronized void advance(Address source, Lsn position) throws IOException, SQLException {
    reserve(source);
    try (Connection walsender = new CopySource(config.get(), source).connectForReplication()) {
      PhysicalSlotCommands.setPosition(walsender, findSlotName(source).orElse(""), position);
    }
  }

  private Optional<String> findSlotName(Address source) throws IOException {
    return listSlots().stream()
        .filter(slot -> slot.startsWith(source + " "))
        .map(slot -> slot.split(" ", 2)[1])
        .findFirst();
  }

  public void releaseAll() throws IOException {
    for (String slot : listSlots()) {
      apply(new CloneSlotPlan.Release(slot));
    }
  }

  private String generateSlotName(Address source) throws IOException {
    releaseAll();
    String name = SlotNames.CLONE_PREFIX + Long.toHexString(new SecureRandom().nextLong());
    DurableFiles.write(
        slotsFile, DurableFiles.read(slotsFile).orElse("") + source + " " + name + "\n");
    return name;
  }

  /**
   * Lets the runner release the slots that are no longer needed. The slots are listed in the
   * runner's turn, not in the background round. By the time that round runs, a clone or rewind may
   * have begun to create its slot.
   */
  public void addTo(ReconciliationRunner runner) {
    CloneSlotPlan plan = new CloneSlotPlan(CAUGHT_UP_BYTES);
    runner.addCheck(plan::schedule, _ -> releasable = listSlots());
    runner.add(plan, this, new TaskWorker("clone-slots"));
  }

  /** Returns the lines of the file, each a source and a name. Damaged ones are left out. */
  private List<String> listSlots() throws IOException {
    return DurableFiles.read(slotsFile)
        .orElse("")
        .lines()
        .filter(slot -> slot.contains(" ") && Address.parse(slot.split(" ", 2)[0]).isPresent())
        .toList();
  }

  private Connection connectToSourceOf(String slot) throws IOException, SQLException {
    return new CopySource(config.get(), Address.parse(slot.split(" ", 2)[0]).orElseThrow())
        .connectForReplication();
  }

  @Override
  public CloneSlotPlan.Facts read(Turn turn) throws IOException {
    SortedMap<String, Lsn> ends = new TreeMap<>();
    for (String slot : releasable) {
      try (Connection connection = connectToSourceOf(slot)) {
        ends.put(slot, CopySource.identifySystem(connection).end());
      } catch (SQLException e) {
        // The next round asks that source again.
      }
    }
    last = last.withRound(turn.facts().incarnation(), ends);
    return last;
  }

  @Override
  public void apply(CloneSlotPlan.Release change) throws IOException {
    try (Connection connection = connectToSourceOf(change.slot())) {
      PhysicalSlotCommands.drop(connection, change.slot().split(" ", 2)[1]);
    } catch (SQLException e) {
      if (!UNDEFINED_OBJECT.equals(e.getSQLState())) {
        return; // it is tried again
      }
    }
    forget(change.slot());
  }

  private synchronized void forget(String slot) throws IOException {
    List<String> others = listSlots().stream().filter(s -> !s.equals(slot)).toList();
    if (others.isEmpty()) {
      DurableFiles.delete(slotsFile);
    } else {
      DurableFiles.write(slotsFile, String.join("\n", others) + "\n");
    }
  }
}
