package dev.primacy.monitor;

import dev.primacy.core.wal.Lsn;
import dev.primacy.core.wal.Position;
import dev.primacy.postgres.datadir.DataDirectory;
import dev.primacy.postgres.session.ServerState;
import dev.primacy.postgres.wal.HistoryFiles;
import dev.primacy.postgres.wal.WholeRecords;
import java.io.IOException;
import java.util.Optional;
import java.util.OptionalInt;

/** Finds the WAL end of a server, and the timeline that it is on. */
public final class WalEndFinder {

  private WalEndFinder() {}

  /**
   * Returns the received or the replayed position, whichever is further. The received position is
   * unknown after a restart, and it falls back to the start of a segment after the standby is
   * attached again.
   */
  public static Lsn received(ServerState state) {
    Lsn replayed = state.replayed();
    return state.received().filter(r -> r.isAfter(replayed)).orElse(replayed);
  }

  /**
   * Returns the end of the last whole record at or before {@code upTo}, with its timeline; empty if
   * no file contains it. It saves the timeline's ID, so an observation must not use it.
   */
  public static Optional<Position> at(DataDirectory directory, Lsn upTo, ServerState state)
      throws IOException {
    Optional<HistoryFiles.Fork> end = numberedEnd(directory, upTo, state);
    if (end.isPresent()) {
      directory.history().saveIds(end.get().timeline());
    }
    return end.isEmpty()
        ? Optional.empty()
        : Optional.of(
            new Position(directory.history().timeline(end.get().timeline()), end.get().lsn()));
  }

  /** Like {@link #at}, but without the timeline's ID, so that none is saved. */
  static Optional<HistoryFiles.Fork> numberedEnd(
      DataDirectory directory, Lsn upTo, ServerState state) throws IOException {
    long segmentBytes = state.settings().segmentBytes();
    OptionalInt file = directory.segments().timelineOf(upTo, segmentBytes);
    if (file.isEmpty()) {
      return Optional.empty();
    }
    Lsn whole =
        upTo.isAfter(state.replayed())
            ? whole(directory, file.getAsInt(), upTo, segmentBytes)
            : upTo;
    Lsn end = state.replayed().isAfter(whole) ? state.replayed() : whole;
    OptionalInt timeline =
        end.equals(upTo) ? file : directory.segments().timelineOf(end, segmentBytes);
    return timeline.isEmpty()
        ? Optional.empty()
        : Optional.of(new HistoryFiles.Fork(timeline.getAsInt(), end));
  }

  /** Returns the end of the last whole record that a primary has flushed. */
  public static Lsn flushed(DataDirectory directory, ServerState state) throws IOException {
    return wholeBefore(state.flushed(), directory, state);
  }

  /** Returns the end of the last whole record at or before {@code upTo} on a primary. */
  static Lsn wholeBefore(Lsn upTo, DataDirectory directory, ServerState state) throws IOException {
    return whole(directory, state.timeline().orElseThrow(), upTo, state.settings().segmentBytes());
  }

  private static Lsn whole(DataDirectory directory, int timeline, Lsn upTo, long segmentBytes)
      throws IOException {
    return new WholeRecords(directory.wal(), segmentBytes).endBefore(timeline, upTo).orElse(upTo);
  }
}
