package dev.primacy.agent.replication.slots;

import dev.primacy.core.node.ObservedServer;
import dev.primacy.core.upkeep.ChangeKind;
import dev.primacy.os.Deadline;
import dev.primacy.postgres.LocalInstance;
import dev.primacy.postgres.OwnedSettings;
import dev.primacy.postgres.SettingsWriter;
import dev.primacy.postgres.process.EffectOutcome;
import java.io.IOException;
import java.sql.SQLException;
import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sets {@code primary_slot_name}. PostgreSQL does not stream while that slot is missing, lost or in
 * use, and commits might wait for it. So a standby goes without its slot until that is usable.
 */
record StreamingSlot(LocalInstance instance) {

  private static final Logger LOGGER = LoggerFactory.getLogger(StreamingSlot.class);

  // A change restarts the receiver, which gets the WAL that is not replayed yet a second time.
  private static final long SMALL_BACKLOG = 1 << 20;

  /** Lets a standby use its slot, which was just seen usable. */
  void use(String slot, ObservedServer.Standby standby) throws IOException, SQLException {
    if (standby.unreplayedBytes() < SMALL_BACKLOG && !readName().equals(slot) && set(slot)) {
      LOGGER.info("this standby streams through its replication slot {} from now on", slot);
    }
  }

  /** Lets a standby go without its slot, which was seen unusable while it did not stream. */
  void stopUsing() throws IOException, SQLException {
    String slot = readName();
    if (!slot.isEmpty() && !instance.readState().isStreaming() && set("")) {
      LOGGER.info(
          "this standby goes without its replication slot {} until its upstream has it ready",
          slot);
    }
  }

  /** Removes the name from a primary, so that no standby made from its backup inherits it. */
  void clear() throws IOException, SQLException {
    if (!readName().isEmpty()) {
      boolean _ = set("");
    }
  }

  String readName() throws IOException {
    return instance.directory().readAutoConf().getValue(OwnedSettings.PRIMARY_SLOT).orElse("");
  }

  private boolean set(String slot) throws IOException, SQLException {
    return instance.gate().call(ChangeKind.SETTINGS, () -> write(slot)).orElse(false);
  }

  private boolean write(String slot) throws IOException, SQLException {
    // The server syncs a file for this, which may take longer than an observation allows.
    instance.setQueryTimeout(instance.config().times().effect());
    try {
      return new SettingsWriter(instance)
              .writeAndReload(
                  Map.of(OwnedSettings.PRIMARY_SLOT, slot),
                  Deadline.after(instance.config().times().observation()))
          instanceof EffectOutcome.Done;
    } finally {
      instance.setQueryTimeout(instance.config().times().observation());
    }
  }
}
