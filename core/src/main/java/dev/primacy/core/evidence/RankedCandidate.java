package dev.primacy.core.evidence;

import dev.primacy.core.id.NodeId;
import dev.primacy.core.wal.Position;

/** One node's place in the ranking of candidates, and the reason for it. */
public record RankedCandidate(NodeId node, Position position, Standing standing) {

  /** The reason for a node's place. */
  public enum Standing {
    /** It was chosen. */
    CHOSEN,
    /** It holds as much WAL as the chosen node, but its priority, zone or name ranked it lower. */
    EQUAL,
    /** It holds less WAL than the chosen node. */
    BEHIND,
    /** Its settings forbid its promotion. */
    EXCLUDED,
    /** It was the primary and still runs, so it could have been reinstated. */
    REINSTATABLE,
    /** It holds as much WAL as the chosen node, but has more of it left to replay. */
    MORE_TO_REPLAY,
    /** It holds as much WAL as the chosen node, but fewer usable replication slots. */
    FEWER_SLOTS,
    /** Other nodes refuse its certificate. */
    CERTIFICATE_REFUSED,
    /** Its host has a defect that the chosen node has not. */
    LESS_FIT,
    /** It has {@code recovery_min_apply_delay}, and the chosen node has not. */
    DELAYED,
    /** It held more WAL, which the chosen node has fetched from it. */
    WAL_SOURCE,
    /** It holds more WAL, which the chosen node could not fetch. */
    LEFT_AHEAD
  }
}
