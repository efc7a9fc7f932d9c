package dev.primacy.core.id;

/**
 * The number of an attempt to have one primary, which serves as the fencing token. The Raft log
 * assigns it, and it only grows.
 *
 * <p>It plays the part of a ballot number in Paxos. BEGIN takes a new epoch. Each agent promises on
 * disk to obey no order of an older one, detaches its standby, and only then reports its WAL
 * position. So a late order cannot attach that standby to the old primary again, and the reported
 * position is still true when CHOOSE relies on it.
 */
public record Epoch(long number) implements Comparable<Epoch> {

  /** The epoch of a cluster that has not had a primary yet. */
  public static final Epoch NONE = new Epoch(0);

  public Epoch {
    if (number < 0) {
      throw new IllegalArgumentException("epoch " + number + " is negative");
    }
  }

  public Epoch next() {
    return new Epoch(number + 1);
  }

  public boolean isBefore(Epoch other) {
    return number < other.number;
  }

  @Override
  public int compareTo(Epoch other) {
    return Long.compare(number, other.number);
  }

  @Override
  public String toString() {
    return Long.toString(number);
  }
}
