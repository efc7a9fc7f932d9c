package dev.primacy.core.wal;

import java.util.Comparator;

/**
 * The end of a node's WAL: its LSN, and the timeline on which it lies.
 *
 * <p>The {@code lsn} always lies beyond the fork at which {@code timeline} begins. So a node that
 * merely knows of a timeline does not claim to hold WAL of it.
 */
public record Position(Timeline timeline, Lsn lsn) implements Comparable<Position> {

  // Compares the timeline first: more bytes of an abandoned history are worth nothing.
  private static final Comparator<Position> ORDER =
      Comparator.comparing(Position::timeline).thenComparing(Position::lsn);

  @Override
  public int compareTo(Position other) {
    return ORDER.compare(this, other);
  }

  public boolean isBefore(Position other) {
    return compareTo(other) < 0;
  }

  @Override
  public String toString() {
    return timeline + ":" + lsn;
  }
}
