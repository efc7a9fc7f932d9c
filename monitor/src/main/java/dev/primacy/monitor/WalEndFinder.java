package dev.primacy.monitor;

import dev.primacy.core.wal.Lsn;
import dev.primacy.core.wal.Position;
import dev.primacy.postgres.datadir.DataDirectory;
import dev.primacy.postgres.session.ServerState;
import dev.primacy.postgres.wal.CompleteWalRecords;
import dev.primacy.postgres.wal.HistoryFiles;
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
  public static Lsn findReceivedEnd(ServerState state) {
    Lsn replayed = state.replayed();
    return state.received().filter(r -> r.isAfter(replayed)).orElse(replayed);
  }

  /**
   * Returns the end of the last complete record at or before {@code upTo}, with its timeline; empty
   * if no file contains it. It saves the timeline's ID, so an observation must not use it.
   */
  public static Optional<Position> findEndUpTo(DataDirectory directory, Lsn upTo, ServerState state)
      throws IOException {
    Optional<HistoryFiles.Fork> end = findEndWithTimelineNumber(directory, upTo, state);
    if (end.isPresent()) {
      directory.historyFiles().saveIds(end.get().timeline());
    }
    return end.isEmpty()
        ? Optional.empty()
        : Optional.of(
            new Position(
                directory.historyFiles().readTimeline(end.get().timeline()), end.get().lsn()));
  }

  /** Like {@link #findEndUpTo}, but without the timeline's ID, so that none is saved. */
  static Optional<HistoryFiles.Fork> findEndWithTimelineNumber(
      DataDirectory directory, Lsn upTo, ServerState state) throws IOException {
    long segmentBytes = state.settings().segmentBytes();
    OptionalInt file = directory.segments().findTimelineOf(upTo, segmentBytes);
    if (file.isEmpty()) {
      return Optional.empty();
    }
    Lsn whole =
        upTo.isAfter(state.replayed())
            ? findRecordEnd(directory, file.getAsInt(), upTo, segmentBytes)
            : upTo;
    Lsn end = state.replayed().isAfter(whole) ? state.replayed() : whole;
    OptionalInt timeline =
        end.equals(upTo) ? file : directory.segments().findTimelineOf(end, segmentBytes);
    return timeline.isEmpty()
        ? Optional.empty()
        : Optional.of(new HistoryFiles.Fork(timeline.getAsInt(), end));
  }

  /** Returns the end of the last complete record that a primary has flushed. */
  public static Lsn findFlushedEnd(DataDirectory directory, ServerState state) throws IOException {
    return findRecordEndBefore(state.flushed(), directory, state);
  }

  /** Returns the end of the last complete record at or before {@code upTo} on a primary. */
  static Lsn findRecordEndBefore(Lsn upTo, DataDirectory directory, ServerState state)
      throws IOException {
    return findRecordEnd(
        directory, state.timeline().orElseThrow(), upTo, state.settings().segmentBytes());
  }

  private static Lsn findRecordEnd(
      DataDirectory directory, int timeline, Lsn upTo, long segmentBytes) throws IOException {
    return new CompleteWalRecords(directory.walDirectory(), segmentBytes)
        .findEndBefore(timeline, upTo)
        .orElse(upTo);
  }
}
