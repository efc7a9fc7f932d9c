package dev.primacy.simulation.cluster;

import dev.primacy.core.durability.SyncStandbyGrant;
import dev.primacy.core.id.NodeId;

/** The source of a simulated cluster's faults. */
public interface Faults {

  void startFaults();

  /** Ends all faults, except permanent losses. */
  void calm();

  /** Whether data or an agent's memory was lost. */
  boolean hasDestroyed();

  /** Whether another program has streamed under the name of this grant. */
  boolean wasNameTaken(SyncStandbyGrant grant);

  /** Called after each change of the log. */
  void appended();

  /** Called when an agent writes its state file or performs an effect. */
  void working(NodeId node);
}
