package dev.primacy.core.evidence;

import dev.primacy.core.id.Epoch;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.wal.Position;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * Evidence that the failover candidates hold every commit that an earlier primary may have
 * acknowledged. There is one such piece for each durability rule of that primary's epoch (protocol:
 * What a promotion needs, completeness).
 */
public sealed interface Completeness {

  Epoch epoch();

  /** Whether commits of that epoch may be lost in spite of this evidence. */
  default boolean mayLoseCommits() {
    return switch (this) {
      case FloorHeld _, LossAccepted _ -> true;
      case QuorumIntact _,
          LaterTimeline _,
          LaterPosition _,
          LaterMarker _,
          OwnPrimary _,
          FinalPosition _ ->
          false;
    };
  }

  /** Candidates are evidence for at least |A| - W + 1 grants of the rule. */
  record QuorumIntact(Epoch epoch, FencingEvidence.Count count) implements Completeness {}

  /**
   * A candidate holds WAL of a later promotion's timeline. That promotion was already proven
   * complete for this epoch.
   */
  record LaterTimeline(Epoch epoch, Epoch later, NodeId candidate) implements Completeness {}

  /** A candidate holds, on the same history, the position that a later choice recorded. */
  record LaterPosition(Epoch epoch, Epoch later, NodeId candidate) implements Completeness {}

  /** A candidate holds the epoch marker of a later epoch. */
  record LaterMarker(Epoch epoch, Epoch later, NodeId candidate) implements Completeness {}

  /** The epoch's own primary is among the candidates, with its data untouched. */
  record OwnPrimary(Epoch epoch, NodeId candidate) implements Completeness {}

  /**
   * A candidate holds the final position of the epoch's primary. That primary's agent reported it,
   * with its data untouched.
   */
  record FinalPosition(Epoch epoch, NodeId candidate, Position end) implements Completeness {}

  /**
   * For W = 0: a candidate holds the rule's floor, and lags the primary by no more than the policy
   * accepts.
   *
   * @param distanceBytes how far the candidate is behind the last position that was sampled
   * @param unseenBytes how much the primary may have written after that sample, at its highest
   *     recent rate, until its lease ended; 0 if its end was observed, and empty if unknown
   */
  record FloorHeld(
      Epoch epoch, long rule, NodeId candidate, long distanceBytes, OptionalLong unseenBytes)
      implements Completeness {}

  /**
   * There is no evidence, and an operator accepted the loss.
   *
   * @param distanceBytes how far the candidate is behind the last known position of that epoch's
   *     primary; empty if none is known
   */
  record LossAccepted(
      Epoch epoch,
      NodeId candidate,
      Optional<Long> distanceBytes,
      long acceptedBytes,
      String requestedBy)
      implements Completeness {}
}
