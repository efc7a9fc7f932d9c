package dev.primacy.agent.replication.copy;

import dev.primacy.core.id.Address;
import dev.primacy.core.upkeep.ChangeKind;
import dev.primacy.core.wal.Lsn;
import dev.primacy.os.BackgroundTask;
import dev.primacy.os.DurableFiles;
import dev.primacy.postgres.datadir.AgentFile;
import dev.primacy.postgres.datadir.LocalServerSettings;
import dev.primacy.postgres.gate.ChangeGate;
import dev.primacy.postgres.session.Queries;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * The replication slots that this node's clones and rewinds have on their sources. Such a slot
 * keeps the WAL that a clone needs until it has caught up, however long the copy takes. A file
 * beside the agent's state names the slots, so that they are deleted even if the agent starts again
 * meanwhile.
 */
public final class CloneSlots {

  public static final String PREFIX = "primacy__clone_";

  private static final long CAUGHT_UP_BYTES = 16L << 20;
  private static final Duration INTERVAL = Duration.ofSeconds(10);
  private static final String UNDEFINED_OBJECT = "42704";
  private static final List<String> EXISTS_OR_NONE_FREE = List.of("42710", "53400", "55000");

  private final Supplier<LocalServerSettings> config;
  private final Path slotsFile;
  private final BackgroundTask releases = BackgroundTask.create("clone-slots");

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
  public synchronized List<String> create(Address source) throws IOException, SQLException {
    String name = generateSlotName(source);
    try (Connection connection = new CopySource(config.get(), source).connectForReplication();
        Statement statement = connection.createStatement()) {
      // Under a limit of a few segments, the backup's own checkpoint would invalidate the slot.
      // Patroni would drop it during that checkpoint.
      if (new CopySource(config.get(), source).isForeign()
          || Queries.queryAll(connection, "SHOW max_slot_wal_keep_size", row -> row.getString(1))
              .getFirst()
              .matches("0|\\d\\d?MB")) {
        return List.of("--create-slot", "--slot=" + name);
      }
      statement.execute("CREATE_REPLICATION_SLOT " + name + " PHYSICAL RESERVE_WAL");
      return List.of("--slot=" + name);
    }
  }

  /** Lets the source of a rewind keep its WAL, from its last checkpoint on. */
  public synchronized void reserve(Address source) throws IOException, SQLException {
    try (Connection connection = new CopySource(config.get(), source).connectForReplication();
        Statement statement = connection.createStatement()) {
      Optional<String> earlier =
          DurableFiles.read(slotsFile)
              .orElse("")
              .lines()
              .filter(slot -> slot.startsWith(source + " "))
              .findFirst();
      String name = earlier.isPresent() ? earlier.get().split(" ", 2)[1] : generateSlotName(source);
      statement.execute("CREATE_REPLICATION_SLOT " + name + " PHYSICAL RESERVE_WAL");
    } catch (SQLException e) {
      if (!EXISTS_OR_NONE_FREE.contains(String.valueOf(e.getSQLState()))) {
        throw e;
      }
    }
  }

  public void releaseAll() throws IOException {
    release(Optional.empty());
  }

  private String generateSlotName(Address source) throws IOException {
    releaseAll();
    String name = PREFIX + Long.toHexString(new SecureRandom().nextLong());
    DurableFiles.write(
        slotsFile, DurableFiles.read(slotsFile).orElse("") + source + " " + name + "\n");
    return name;
  }

  /**
   * Begins to delete the slots that are no longer needed, if it is time for that.
   *
   * @param end the end of this node's WAL; a slot stays until its source has hardly more
   */
  public void releaseIfDue(Lsn end, ChangeGate gate) {
    if (Files.exists(slotsFile)) {
      releases.start(
          INTERVAL, () -> gate.run(ChangeKind.WAL_RETENTION, () -> release(Optional.of(end))));
    }
  }

  /**
   * @param end empty if no clone needs a slot any more
   */
  private void release(Optional<Lsn> end) throws IOException {
    for (String slot : DurableFiles.read(slotsFile).orElse("").lines().toList()) {
      if (isReleased(slot, end)) {
        forget(slot);
      }
    }
  }

  private synchronized void forget(String slot) throws IOException {
    List<String> others =
        DurableFiles.read(slotsFile).orElse("").lines().filter(s -> !s.equals(slot)).toList();
    if (others.isEmpty()) {
      DurableFiles.delete(slotsFile);
    } else {
      DurableFiles.write(slotsFile, String.join("\n", others) + "\n");
    }
  }

  private boolean isReleased(String slot, Optional<Lsn> end) throws IOException {
    String[] words = slot.split(" ", 2);
    Optional<Address> source = Address.parse(words[0]);
    if (source.isEmpty() || words.length < 2) {
      return true; // the file was damaged
    }
    try (Connection connection =
            new CopySource(config.get(), source.get()).connectForReplication();
        Statement statement = connection.createStatement()) {
      if (end.isPresent()
          && CopySource.identifySystem(connection).end().bytesSince(end.get()) > CAUGHT_UP_BYTES) {
        return false;
      }
      statement.execute("DROP_REPLICATION_SLOT " + words[1]);
      return true;
    } catch (SQLException e) {
      return UNDEFINED_OBJECT.equals(e.getSQLState()); // otherwise it is tried again
    }
  }
}
