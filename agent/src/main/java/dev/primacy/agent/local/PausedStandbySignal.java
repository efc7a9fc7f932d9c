package dev.primacy.agent.local;

import dev.primacy.core.node.ObservedServer;
import dev.primacy.core.order.Goal;
import dev.primacy.postgres.datadir.DataDirectory;
import java.io.IOException;

/**
 * Takes {@code standby.signal} from the primary for the time of a pause, so that {@code pg_ctl
 * restart} leaves it primary. That is safe because no other node is promoted meanwhile.
 */
final class PausedStandbySignal {
  private final DataDirectory directory;
  private boolean removed;

  PausedStandbySignal(DataDirectory directory) {
    this.directory = directory;
  }

  /** Removes the file only once: an operator may create it again, to make the server a standby. */
  void removeOnce(Goal.Paused goal, ObservedServer server) throws IOException {
    if (!removed
        && goal.serving() == Goal.Paused.Serving.WRITES
        && server instanceof ObservedServer.Primary) {
      directory.removeStandbySignal();
      removed = true;
    }
  }

  /**
   * After a restart of the agent, the next durability rule or the next stop restores the file
   * instead.
   */
  void restore() throws IOException {
    if (removed) {
      directory.putStandbySignal();
      removed = false;
    }
  }
}
