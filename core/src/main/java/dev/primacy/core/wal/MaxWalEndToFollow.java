package dev.primacy.core.wal;

import java.util.Optional;

/**
 * The highest WAL position that a node may hold if it is to become a standby of a given primary.
 *
 * @param lineage the primary's history
 * @param limit the highest LSN that the node may hold on the newest timeline of that history; empty
 *     if only the primary can have sent WAL of that timeline
 */
public record MaxWalEndToFollow(Lineage lineage, Optional<Lsn> limit) {

  /**
   * Whether a node whose WAL ends at {@code end} may follow: its WAL must be a prefix of the
   * primary's (I16). PostgreSQL compares acknowledgements by LSN alone. Without this check:
   *
   * <ol>
   *   <li>The new primary's timeline branches off at 70. Node c holds the old timeline up to 90.
   *   <li>Node c connects under its grant, and reports 90 as flushed.
   *   <li>The primary acknowledges its own commits from 70 to 90, which no standby has received.
   * </ol>
   */
  public boolean includes(Position end) {
    return lineage.contains(end)
        && (!end.timeline().equals(lineage.current())
            || limit.filter(most -> end.lsn().isAfter(most)).isEmpty());
  }
}
