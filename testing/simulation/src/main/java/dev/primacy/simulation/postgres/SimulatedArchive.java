package dev.primacy.simulation.postgres;

import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** A simulated WAL archive, from which a standby can restore if it is configured to. */
public final class SimulatedArchive {

  private @Nullable SimulatedWalRecord newest;
  private boolean stalled;
  private boolean asked;

  /** Archives all WAL that this host has flushed. */
  public void take(SimulatedHost host) {
    SimulatedDataDirectory disk = host.disk();
    newest = disk == null ? newest : disk.flushed;
  }

  /** Begins or ends a state in which requests for WAL get no answer. */
  public void stall(boolean begin) {
    stalled = begin;
  }

  /** Whether a server has requested WAL that the archive holds. */
  public boolean isAsked() {
    return asked;
  }

  boolean isStalled() {
    return stalled;
  }

  /** The archived WAL, if it goes beyond {@code end}. */
  Optional<SimulatedWalRecord> beyond(SimulatedWalRecord end) {
    Optional<SimulatedWalRecord> found =
        Optional.ofNullable(newest).filter(n -> n.end() > end.end());
    asked |= found.isPresent();
    return found;
  }
}
