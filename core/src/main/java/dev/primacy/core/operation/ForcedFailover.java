package dev.primacy.core.operation;

import dev.primacy.core.id.Epoch;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.wal.Position;
import java.util.Optional;

/**
 * An operator's request to replace the primary when there is no automatic failover, for example
 * because evidence is missing. The operator's statements replace the missing evidence, for one
 * epoch only.
 *
 * @param epoch the epoch that the request begins, and with which it ends
 * @param from the primary that is to be replaced
 * @param fromIsDown whether the operator states that {@code from} is down, and stays down until it
 *     reaches the managers
 * @param accepted the loss that the operator accepts; empty if none
 * @param requestedBy the name of the operator, for the audit record
 */
public record ForcedFailover(
    Epoch epoch,
    NodeId from,
    NodeId to,
    boolean fromIsDown,
    Optional<Accepted> accepted,
    String requestedBy) {
  /** The {@code requestedBy} of a failover away from a new primary with too few standbys. */
  public static final String BY_MANAGERS = "the managers";

  /** Whether a person has asked for it, and not the leader itself. */
  public boolean isByOperator() {
    return !requestedBy.equals(BY_MANAGERS);
  }

  /**
   * A loss of data that the operator has accepted.
   *
   * @param bytes the most that may be lost of the WAL that {@code from} is known to have written
   * @param seen how far {@code from} was known to have written at that time; empty if this was
   *     unknown, as the operator was shown
   */
  public record Accepted(long bytes, Optional<Position> seen) {
    public Accepted {
      if (bytes < 0) {
        throw new IllegalArgumentException("a loss of " + bytes + " bytes");
      }
    }
  }
}
