package dev.primacy.core.candidate;

import dev.primacy.core.durability.PrimaryEpoch;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.view.ClusterView;
import dev.primacy.core.wal.Lineage;
import dev.primacy.core.wal.Lsn;
import dev.primacy.core.wal.Position;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * How much WAL of an earlier primary a failover candidate lacks, as far as known. WAL that the
 * primary wrote after its last report cannot be counted.
 *
 * @param seen the last known end of that primary's WAL; empty if unknown
 * @param atLeast how many bytes are certainly missing
 */
public record MissingWal(FailoverCandidate candidate, Optional<Position> seen, long atLeast) {

  /**
   * @param knownEarlier an end of the primary's WAL that was known earlier; it may be further than
   *     what is known now
   */
  public static MissingWal of(
      ClusterView view,
      PrimaryEpoch primaryEpoch,
      FailoverCandidate candidate,
      Optional<Position> knownEarlier) {
    // If a later primary epoch began with a promotion, its start includes everything of this
    // primary epoch. So no more than that can be missing. A later reinstatement does not count:
    // that primary keeps its earlier durability rules until it has loaded the new one.
    Optional<PrimaryEpoch> later =
        view.state().primaryEpochs().stream()
            .filter(r -> primaryEpoch.epoch().isBefore(r.epoch()))
            .filter(r -> !r.timeline().equals(primaryEpoch.timeline()))
            .findFirst();
    if (later.isPresent()) {
      Optional<Position> end = Optional.of(later.get().start());
      return of(candidate, later.get().lineage(), end, Stream.empty());
    }
    if (primaryEpoch.origin() == PrimaryEpoch.Origin.SOURCE) {
      return of(
          candidate, primaryEpoch.lineage(), Optional.of(primaryEpoch.start()), Stream.empty());
    }
    Optional<Position> sampled =
        Stream.concat(view.primaryWal().lastSampled().stream(), knownEarlier.stream())
            .max(Position::compareTo);
    MissingWal missing =
        of(
            candidate,
            primaryEpoch.writtenLineage(),
            sampled,
            listOtherWalEnds(view, primaryEpoch, candidate));
    return knownEarlier.isEmpty() && hasEndedUnseen(view, primaryEpoch)
        ? new MissingWal(candidate, Optional.empty(), missing.atLeast)
        : missing;
  }

  /**
   * Whether the agent reports that the server no longer runs as primary, but so long after the last
   * sample that the WAL written in between is unknown.
   */
  private static boolean hasEndedUnseen(ClusterView view, PrimaryEpoch primaryEpoch) {
    return view.primaryWal().unseenBytes().isEmpty()
        && view.observations(primaryEpoch.primary())
            .report()
            .map(heard -> heard.report().server())
            .filter(s ->
                !(s instanceof ObservedServer.Primary || s instanceof ObservedServer.Unresponsive))
            .isPresent();
  }

  /** Returns the number of missing bytes; empty if only a part of it is known. */
  public Optional<Long> bytes() {
    return seen.map(_ -> atLeast);
  }

  /**
   * Returns the WAL ends of the other nodes on the primary epoch's timeline. They received that WAL
   * from its primary.
   */
  private static Stream<Position> listOtherWalEnds(
      ClusterView view, PrimaryEpoch primaryEpoch, FailoverCandidate candidate) {
    return view.observationsByNode().entrySet().stream()
        .filter(e -> !e.getKey().equals(candidate.node()))
        .flatMap(e -> e.getValue().furthestPosition().stream())
        .filter(p -> p.timeline().equals(primaryEpoch.timeline()));
  }

  private static MissingWal of(
      FailoverCandidate candidate,
      Lineage written,
      Optional<Position> sampled,
      Stream<Position> others) {
    Lsn shared = written.findLastSharedPosition(candidate.lineage(), candidate.end()).lsn();
    Optional<Position> furthest = Stream.concat(sampled.stream(), others).max(Position::compareTo);
    long missing = furthest.map(p -> p.lsn().bytesSince(shared)).orElse(0L);
    return new MissingWal(candidate, sampled.flatMap(_ -> furthest), missing);
  }
}
