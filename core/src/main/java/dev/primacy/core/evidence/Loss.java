package dev.primacy.core.evidence;

import dev.primacy.core.durability.PrimaryEpoch;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.wal.Lsn;
import dev.primacy.core.wal.Position;
import dev.primacy.core.wal.Timeline;
import java.util.Optional;

/**
 * The commits of one primary that a failover may have lost, and how much was really lost.
 *
 * @param primary the node whose commits may be lost
 * @param timeline the timeline on which it wrote them
 * @param grant the number under which it is evidence for its data of that primary epoch
 * @param kept the position up to which the chosen node holds its WAL
 * @param bytes how much WAL it had written beyond {@code kept}; empty until its agent has reported
 *     it
 */
public record Loss(NodeId primary, Timeline timeline, long grant, Lsn kept, Optional<Long> bytes) {

  /**
   * The possible loss of a primary epoch's commits through a choice; empty if evidence shows that
   * none are lost.
   */
  public static Optional<Loss> of(PrimaryEpoch primaryEpoch, PrimaryChoice choice) {
    boolean proven =
        choice.completeness().stream()
            .filter(c -> c.epoch().equals(primaryEpoch.epoch()))
            .noneMatch(Completeness::mayLoseCommits);
    return proven
        ? Optional.empty()
        : Optional.of(
            new Loss(
                primaryEpoch.primary(),
                primaryEpoch.timeline(),
                primaryEpoch.grant(),
                primaryEpoch
                    .writtenLineage()
                    .findLastSharedPosition(choice.lineage(), choice.position())
                    .lsn(),
                Optional.empty()));
  }

  /**
   * Whether the lost primary can still tell how much was lost, given that its WAL ends at {@code
   * end}.
   */
  public boolean canBeMeasuredAt(Position end) {
    return bytes.isEmpty() && end.timeline().equals(timeline);
  }

  public Loss withMeasurement(long found) {
    return new Loss(primary, timeline, grant, kept, Optional.of(found));
  }
}
