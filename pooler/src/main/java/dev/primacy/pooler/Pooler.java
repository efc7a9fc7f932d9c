package dev.primacy.pooler;

import dev.primacy.api.v1.PoolerInstruction;
import dev.primacy.api.v1.PoolerReport;
import dev.primacy.api.v1.TopologyPrimary;
import java.io.IOException;

/** A program that passes clients on to the primary, and that an adapter controls. */
public interface Pooler {

  /**
   * Makes the program agree with the managers' newest instruction, and returns its state. This is
   * called after each change and every second, also while no manager answers.
   *
   * @param newest has no topology until a manager has answered
   * @throws IOException if the program cannot be controlled now; the message says why
   */
  PoolerReport applyInstruction(PoolerInstruction newest) throws IOException;

  /** Whether the program would lead its clients to this primary if it started now. */
  boolean wouldStartWith(TopologyPrimary primary);

  /** Lets waiting clients continue, because the adapter ends. */
  void releaseClients() throws IOException;

  /** Whether the program runs, and a switchover has to wait for its pause. */
  boolean hasClientsToHold();
}
