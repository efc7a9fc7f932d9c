package dev.primacy.agent.replication.slots;

import dev.primacy.core.reconciliation.slots.Slot;
import dev.primacy.core.reconciliation.slots.SlotFacts;
import dev.primacy.os.DurableFiles;
import dev.primacy.postgres.datadir.AgentFile;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * Names the slots of other tools that this server has from a primary, or had while it was primary.
 * Any other slot on a standby was made there by hand, and is left alone.
 *
 * <p>The file also names such slots after they were dropped. So standbys can tell a slot that was
 * dropped on their primary from one that it never had. The file lies beside the slots, so a rewind,
 * a clone and a backup leave it out together with them.
 */
final class ForeignSlotsFile {

  static final String PATH = AgentFile.FOREIGN_SLOTS.path();

  private static final String KEPT = "kept ";
  private static final String DROPPED = "dropped ";
  private static final int MAX_DROPPED = 100;

  private final Path file;
  private final List<String> lines;

  ForeignSlotsFile(Path dataDir) throws IOException {
    this.file = dataDir.resolve(PATH);
    this.lines = new ArrayList<>(DurableFiles.read(file).orElse("").lines().toList());
  }

  /** Returns all slots that the server with this text in its file has ever had. */
  static List<String> listNames(String text) {
    return text.lines().map(line -> line.substring(line.indexOf(' ') + 1)).toList();
  }

  boolean isKept(String slot) {
    return lines.contains(KEPT + slot);
  }

  void recordKept(String slot) throws IOException {
    if (!isKept(slot)) {
      lines.remove(DROPPED + slot);
      lines.add(KEPT + slot);
      save();
    }
  }

  /** Notes that this server lacks a slot that is still needed. */
  void forget(String slot) throws IOException {
    if (lines.removeAll(List.of(KEPT + slot, DROPPED + slot))) {
      save();
    }
  }

  List<String> listKept() {
    return list(KEPT);
  }

  /** Notes the slots that a primary has, and which of the kept slots are gone. */
  void update(SlotFacts local) throws IOException {
    for (Slot slot : local.slots()) {
      if (!local.server().inRecovery() && slot.isForeign()) {
        recordKept(slot.name());
      }
    }
    for (String slot : list(KEPT)) {
      if (local.find(slot).isEmpty()) {
        lines.remove(KEPT + slot);
        lines.add(DROPPED + slot);
        if (list(DROPPED).size() > MAX_DROPPED) {
          lines.remove(DROPPED + list(DROPPED).getFirst());
        }
        save();
      }
    }
  }

  private List<String> list(String state) {
    return lines.stream()
        .filter(line -> line.startsWith(state))
        .map(line -> line.substring(state.length()))
        .toList();
  }

  private void save() throws IOException {
    DurableFiles.write(file, String.join("\n", lines) + "\n");
  }
}
