package dev.primacy.core.decision;

import dev.primacy.core.cluster.ReplicatedCommand;
import dev.primacy.core.view.NoActionReason;

/** What the leader does next: commit a command to the log, or wait for a stated reason. */
public sealed interface Decision {

  /** Commit this command. Agents only get orders that follow from committed commands. */
  record Commit(ReplicatedCommand command) implements Decision {}

  /** Commit nothing. All nodes keep their goals. */
  record Hold(NoActionReason reason) implements Decision {}
}
