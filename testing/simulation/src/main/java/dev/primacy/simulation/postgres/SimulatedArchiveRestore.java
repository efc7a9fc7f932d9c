package dev.primacy.simulation.postgres;

import java.util.Optional;

/**
 * Simulates how a standby's startup process restores WAL from an archive, if the standby has one.
 */
final class SimulatedArchiveRestore {

  private final SimulatedInstance standby;
  private boolean underWay;

  SimulatedArchiveRestore(SimulatedInstance standby) {
    this.standby = standby;
  }

  /**
   * Whether a restore command is running. It ends in its own time, even if the settings have
   * changed.
   */
  boolean isUnderWay() {
    return underWay;
  }

  void begin() {
    if (!underWay) {
      standby.disk().archive.ifPresent(this::ask);
    }
  }

  private void ask(SimulatedArchive archive) {
    Optional<SimulatedWalRecord> more = archive.beyond(standby.disk().flushed);
    underWay = more.isPresent() && archive.isStalled();
    if (underWay) {
      standby.later(standby.pace().retry(), () -> ask(archive));
    } else if (more.isPresent()) {
      standby.recovery().restored(more.get());
    } else {
      standby.later(standby.pace().retry(), standby.recovery()::receiveSoon);
    }
  }
}
