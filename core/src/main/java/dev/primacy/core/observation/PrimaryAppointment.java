package dev.primacy.core.observation;

import dev.primacy.core.durability.PrimaryEpoch;
import dev.primacy.core.operation.Operation;
import dev.primacy.core.operation.Operation.Adopting;
import dev.primacy.core.operation.Operation.Bootstrapping;
import dev.primacy.core.operation.Operation.ChoosingPrimary;
import dev.primacy.core.operation.Operation.Created;
import dev.primacy.core.operation.Operation.Following;
import dev.primacy.core.operation.Operation.Observing;
import dev.primacy.core.operation.Operation.PreparingSwitchover;
import dev.primacy.core.operation.Operation.Promoting;
import dev.primacy.core.operation.Operation.Steady;
import dev.primacy.core.operation.Operation.StoppingPrimary;
import dev.primacy.core.report.ObservedServer;

/**
 * How the current primary got its role: it already had it, was chosen among the standbys, or is the
 * cluster's first primary. This tells in which states its server may be before it accepts writes.
 */
public enum PrimaryAppointment {
  /** The node has already been primary. If its server no longer is, it has failed. */
  HELD,
  /**
   * The node has already been primary, but this manager has not heard that from its agent. So its
   * last report may be from before the promotion.
   */
  HELD_UNHEARD,
  /** The node was chosen among the standbys, and remains a standby until it is promoted. */
  CHOSEN,
  /** The node is to become the first primary, and has no server until one is created. */
  BOOTSTRAPPED;

  public static PrimaryAppointment of(Operation operation, PrimaryEpoch primaryEpoch) {
    return switch (operation) {
      case Bootstrapping _ -> BOOTSTRAPPED;
      case Promoting _ -> primaryEpoch.origin() == PrimaryEpoch.Origin.PROMOTED ? CHOSEN : HELD;
      case Created _,
          Observing _,
          Adopting _,
          Following _,
          Steady _,
          PreparingSwitchover _,
          StoppingPrimary _,
          ChoosingPrimary _ ->
          HELD;
    };
  }

  /** Whether this state of the server is normal for a node that has not become primary yet. */
  boolean isAwaitedBy(ObservedServer server) {
    return switch (this) {
      case HELD, HELD_UNHEARD -> false;
      case CHOSEN -> server instanceof ObservedServer.Standby;
      case BOOTSTRAPPED ->
          switch (server) {
            case ObservedServer.Absent _, ObservedServer.Down _, ObservedServer.Unresponsive _ ->
                true;
            case ObservedServer.Unusable _, ObservedServer.Standby _, ObservedServer.Primary _ ->
                false;
          };
    };
  }
}
