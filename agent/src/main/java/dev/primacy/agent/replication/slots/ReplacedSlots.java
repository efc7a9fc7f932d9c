package dev.primacy.agent.replication.slots;

import dev.primacy.core.reconciliation.slots.SlotNames;
import dev.primacy.os.DurableFiles;
import dev.primacy.postgres.datadir.AgentFile;
import dev.primacy.postgres.datadir.LocalServerSettings;
import java.io.IOException;
import java.nio.file.Path;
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

  /** Saves the names of the old slots, each with that of its successor. */
  public void save(Map<String, String> successors) throws IOException {
    if (successors.isEmpty()) {
      DurableFiles.delete(file());
    } else {
      DurableFiles.writeIfChanged(
          file(),
          successors.entrySet().stream()
              .map(s -> s.getKey() + " " + s.getValue() + "\n")
              .collect(Collectors.joining()));
    }
  }

  /** Lets these slots follow those of the same name on the primary, also when they are dropped. */
  public void trackAsCopies(Collection<String> slots) throws IOException {
    ForeignSlotsFile foreign = new ForeignSlotsFile(config.dataDir());
    for (String slot : slots) {
      foreign.recordKept(slot);
    }
  }

  /** Saves the slot that this standby has streamed through. It may lie on another standby. */
  public void saveUsed(String slot) throws IOException {
    if (slot.isEmpty() || SlotNames.isOwn(slot)) {
      DurableFiles.delete(usedFile());
    } else {
      DurableFiles.writeIfChanged(usedFile(), slot);
    }
  }

  Optional<String> readUsed() throws IOException {
    return DurableFiles.read(usedFile());
  }

  void forget(String name) throws IOException {
    Map<String, String> rest = read();
    rest.remove(name);
    save(rest);
  }

  Map<String, String> read() throws IOException {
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
    return AgentFile.USED_SLOT.pathIn(config);
  }

  private Path file() {
    return AgentFile.REPLACED_SLOTS.pathIn(config);
  }
}
