package dev.primacy.simulation.postgres;

import dev.primacy.core.id.Epoch;
import dev.primacy.core.wal.Lineage;
import dev.primacy.core.wal.Lsn;
import dev.primacy.core.wal.Position;
import dev.primacy.core.wal.Timeline;
import dev.primacy.simulation.postgres.SimulatedWalRecord.Payload.Initial;
import dev.primacy.simulation.postgres.SimulatedWalRecord.Payload.Marker;
import org.jspecify.annotations.Nullable;

/**
 * One simulated WAL record. It is linked to the record before it, and so stands for all WAL up to
 * its end.
 *
 * <p>Two servers hold the same WAL exactly if they hold the same object. PostgreSQL cannot see
 * that: it compares only timelines and positions. The model makes the same mistakes.
 */
public final class SimulatedWalRecord {

  /** Size of most records. */
  public static final int BYTES = 96;

  private final @Nullable SimulatedWalRecord parent;
  private final Payload content;
  private final Position position;
  private final Lineage lineage;
  private final Epoch marker;

  private SimulatedWalRecord(
      @Nullable SimulatedWalRecord parent,
      Payload content,
      Position position,
      Lineage lineage,
      Epoch marker) {
    this.parent = parent;
    this.content = content;
    this.position = position;
    this.lineage = lineage;
    this.marker = marker;
  }

  static SimulatedWalRecord initial() {
    Position start = new Position(Timeline.FIRST, new Lsn(BYTES));
    return new SimulatedWalRecord(null, new Initial(), start, Lineage.FIRST, Epoch.NONE);
  }

  /** Returns the next record. It begins a new timeline if {@code timeline} is another one. */
  SimulatedWalRecord followedBy(Payload next, Timeline timeline) {
    return followedBy(next, timeline, BYTES);
  }

  SimulatedWalRecord followedBy(Payload next, Timeline timeline, int bytes) {
    Lsn end = new Lsn(end() + bytes);
    Lineage line = timeline.equals(timeline()) ? lineage : lineage.forkAt(position.lsn(), timeline);
    Epoch newest = next instanceof Marker m && marker.isBefore(m.epoch()) ? m.epoch() : marker;
    return new SimulatedWalRecord(this, next, new Position(timeline, end), line, newest);
  }

  public @Nullable SimulatedWalRecord parent() {
    return parent;
  }

  public Payload content() {
    return content;
  }

  public Position position() {
    return position;
  }

  public Timeline timeline() {
    return position.timeline();
  }

  public Lineage lineage() {
    return lineage;
  }

  /** The newest epoch whose marker is in this record or before it. */
  public Epoch marker() {
    return marker;
  }

  public Lsn lsn() {
    return position.lsn();
  }

  public long end() {
    return position.lsn().value();
  }

  /**
   * Returns the last record that ends at or before {@code lsn}, or the first one if there is none.
   */
  public SimulatedWalRecord upTo(long lsn) {
    SimulatedWalRecord at = this;
    while (at.end() > lsn && at.parent != null) {
      at = at.parent;
    }
    return at;
  }

  /** Whether WAL that ends with {@code later} contains this record and all before it. */
  public boolean isIn(SimulatedWalRecord later) {
    return later.upTo(end()) == this;
  }

  SimulatedWalRecord back(int records) {
    SimulatedWalRecord at = this;
    for (int i = 0; i < records && at.parent != null; i++) {
      at = at.parent;
    }
    return at;
  }

  /**
   * Returns the WAL of a receiver, which ends with this record, after it was sent {@code source}.
   * Bytes beyond its own end are appended, whatever came before them.
   */
  SimulatedWalRecord extendedBy(SimulatedWalRecord source) {
    if (source.end() <= end()) {
      return this;
    }
    SimulatedWalRecord common = source.upTo(end());
    return common == this ? source : copied(source);
  }

  private SimulatedWalRecord copied(SimulatedWalRecord source) {
    if (source.end() <= end() || source.parent == null) {
      return this;
    }
    SimulatedWalRecord before = copied(source.parent);
    // A history file that is there is not fetched again, so the timeline keeps the id it had here.
    Lineage line =
        before.timeline().isBelow(source.timeline()) ? before.lineageOn(source) : before.lineage;
    Position end = new Position(line.current(), source.lsn());
    return new SimulatedWalRecord(before, source.content, end, line, source.marker);
  }

  /**
   * Returns the history that the agent reports if {@code next} of a later timeline follows this
   * record. It notices if this record is on a twin of one of that timeline's ancestors.
   */
  private Lineage lineageOn(SimulatedWalRecord next) {
    boolean throughTwin =
        next.lineage.branches().stream()
            .map(Position::timeline)
            .anyMatch(t -> t.number() == timeline().number() && !t.equals(timeline()));
    return throughTwin
        ? lineage.forkAt(lsn(), new Timeline(next.timeline().number(), timeline().id()))
        : next.lineage;
  }

  @Override
  public String toString() {
    return content + "@" + position;
  }

  /** The content of one simulated WAL record. */
  public sealed interface Payload {

    /** The first record of a data directory. */
    record Initial() implements Payload {}

    /** A client's commit, with a number that is unique in the run. */
    record Commit(long number) implements Payload {}

    /** The epoch marker: a new row in {@code primacy.epoch}. */
    record Marker(Epoch epoch) implements Payload {}

    /** The end of recovery: the first record of a new timeline. */
    record Promotion() implements Payload {}

    /**
     * A record that the protocol ignores: a checkpoint, or the small commit that wakes the
     * walsenders.
     */
    record Noise() implements Payload {}
  }
}
