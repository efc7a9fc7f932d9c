package dev.primacy.agent.slots;

import dev.primacy.os.DurableFiles;
import dev.primacy.postgres.datadir.LocalServerSettings;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.Collection;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * The slots through which the nodes streamed before an adoption. Each would fill a disk. It is
 * dropped when Primacy's slot for the same node keeps the WAL, and not sooner.
 */
public record ReplacedSlots(LocalServerSettings config) {
  private static final String REASON = "its node uses Primacy's slot since the adoption";

  /** Saves the names of the old slots, each with that of its successor. */
  public void save(Map<String, String> successors) throws IOException {
    if (successors.isEmpty()) {
      DurableFiles.delete(file());
    } else {
      DurableFiles.ensure(
          file(),
          successors.entrySet().stream()
              .map(s -> s.getKey() + " " + s.getValue() + "\n")
              .collect(Collectors.joining()));
    }
  }

  /** Lets these slots follow those of the same name on the primary, also when they are dropped. */
  public void share(Collection<String> slots) throws IOException {
    ForeignSlotsFile foreign = new ForeignSlotsFile(config.dataDir());
    for (String slot : slots) {
      foreign.keep(slot);
    }
  }

  /**
   * @param own the name of this node's slot, which it does not need as a primary
   */
  void dropAsPrimary(LocalSlots local, String own) throws IOException, SQLException {
    for (Map.Entry<String, String> old : read().entrySet()) {
      if (old.getValue().equals(own) || keepsWal(local.find(old.getValue()))) {
        drop(local, old.getKey());
      }
    }
  }

  /** Only a standby knows which slot it has used, so it drops that on the primary. */
  void dropOnUpstream(UpstreamSlots upstream, UpstreamSlots.Originals primary)
      throws IOException, SQLException {
    for (Map.Entry<String, String> old : read().entrySet()) {
      if (keepsWal(primary.find(old.getValue()))
          && primary.find(old.getKey()).filter(slot -> !slot.active()).isPresent()) {
        upstream.drop(old.getKey(), REASON);
      }
    }
  }

  /** A cascading standby never reads its slot on the primary, but gives it a position. */
  void dropForCascade(UpstreamSlots primary, UpstreamSlots.Originals originals, String own)
      throws IOException, SQLException {
    for (Map.Entry<String, String> old : read().entrySet()) {
      if (old.getValue().equals(own) && originals.find(own).flatMap(Slot::position).isPresent()) {
        primary.drop(old.getKey(), REASON);
      }
    }
  }

  /** Saves the slot that this standby has streamed through. It may lie on another standby. */
  public void saveUsed(String slot) throws IOException {
    if (slot.isEmpty() || SlotNames.isOwn(slot)) {
      DurableFiles.delete(usedFile());
    } else {
      DurableFiles.ensure(usedFile(), slot);
    }
  }

  /**
   * Drops that slot when the node first cascades, also if it has followed the primary meanwhile.
   */
  void dropOnStandby(UpstreamSlots upstream, UpstreamSlots.Originals slots, String own)
      throws IOException, SQLException {
    Optional<String> used = DurableFiles.read(usedFile());
    if (used.isPresent() && keepsWal(slots.find(own))) {
      if (slots.find(used.get()).isPresent()) {
        upstream.drop(used.get(), REASON);
      } else {
        DurableFiles.delete(usedFile());
      }
    }
  }

  void dropAsStandby(LocalSlots local, UpstreamSlots.Originals primary)
      throws IOException, SQLException {
    for (String old : read().keySet()) {
      if (primary.find(old).isEmpty()) {
        drop(local, old);
      }
    }
  }

  private static boolean keepsWal(Optional<Slot> successor) {
    return successor.filter(Slot::active).flatMap(Slot::position).isPresent();
  }

  private void drop(LocalSlots local, String name) throws IOException, SQLException {
    Optional<Slot> slot = local.find(name).filter(Slot::isForeign);
    if (slot.isPresent()) {
      local.drop(slot.get(), REASON);
    }
    if (local.find(name).filter(Slot::isForeign).isEmpty()) {
      Map<String, String> rest = read();
      rest.remove(name);
      save(rest);
    }
  }

  private Map<String, String> read() throws IOException {
    Map<String, String> successors = new TreeMap<>();
    DurableFiles.read(file())
        .orElse("")
        .lines()
        .map(line -> line.split(" ", 2))
        .filter(words -> words.length == 2)
        .forEach(words -> successors.put(words[0], words[1]));
    return successors;
  }

  private Path usedFile() {
    return config.stateDir().resolve("used-slot");
  }

  private Path file() {
    return config.stateDir().resolve("replaced-slots");
  }
}
