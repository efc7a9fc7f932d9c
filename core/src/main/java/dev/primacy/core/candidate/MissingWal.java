package dev.primacy.core.candidate;

import dev.primacy.core.view.ClusterView;
import dev.primacy.core.wal.Lineage;
import dev.primacy.core.wal.Lsn;
import dev.primacy.core.wal.Position;
import dev.primacy.core.durability.Reign;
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
   * @param told an end of the primary's WAL that was known earlier; it may be further than what is
   *     known now
   */
  public static MissingWal of(
      ClusterView view, Reign reign, FailoverCandidate candidate, Optional<Position> told) {
    // If a later primary epoch began with a promotion, its start includes everything of this primary epoch. So no
    // more than that can be missing. A later reinstatement does not count: that primary keeps its
    // earlier durability rules until it has loaded the new one.
    Optional<Reign> later =
        view.state().reigns().stream()
            .filter(r -> reign.epoch().isBefore(r.epoch()))
            .filter(r -> !r.timeline().equals(reign.timeline()))
            .findFirst();
    if (later.isPresent()) {
      Optional<Position> end = Optional.of(later.get().start());
      return of(candidate, later.get().lineage(), end, Stream.empty());
    }
    Optional<Position> sampled =
        Stream.concat(view.lastSampled().stream(), told.stream()).max(Position::compareTo);
    return of(candidate, reign.written(), sampled, others(view, reign, candidate));
  }

  /** Returns the number of missing bytes; empty if only a part of it is known. */
  public Optional<Long> bytes() {
    return seen.map(_ -> atLeast);
  }

  /**
   * Returns the WAL ends of the other nodes on the primary epoch's timeline. They received that WAL from
   * its primary.
   */
  private static Stream<Position> others(
      ClusterView view, Reign reign, FailoverCandidate candidate) {
    return view.sights().entrySet().stream()
        .filter(e -> !e.getKey().equals(candidate.node()))
        .flatMap(e -> e.getValue().furthest().stream())
        .filter(p -> p.timeline().equals(reign.timeline()));
  }

  private static MissingWal of(
      FailoverCandidate candidate,
      Lineage written,
      Optional<Position> sampled,
      Stream<Position> others) {
    Lsn shared = written.sharedWith(candidate.lineage(), candidate.end()).lsn();
    Optional<Position> furthest = Stream.concat(sampled.stream(), others).max(Position::compareTo);
    long missing = furthest.map(p -> p.lsn().bytesSince(shared)).orElse(0L);
    return new MissingWal(candidate, sampled.flatMap(_ -> furthest), missing);
  }
}
