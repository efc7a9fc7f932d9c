package dev.primacy.postgres.datadir;

import dev.primacy.core.wal.Lsn;
import dev.primacy.core.wal.Position;
import dev.primacy.os.Deadline;
import dev.primacy.os.ProgramRunner;
import dev.primacy.postgres.process.EffectOutcome;
import dev.primacy.postgres.wal.DuplicateTimelines;
import dev.primacy.postgres.wal.HistoryFiles.Fork;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Finds the end of a server's WAL in its files, with {@code pg_waldump}. */
public final class IntactWal {

  // pg_waldump reads until a record is invalid, and then names the last valid one.
  private static final Pattern LAST_RECORD =
      Pattern.compile(".*error in WAL record at ([0-9A-F]+/[0-9A-F]+): .*");

  private IntactWal() {}

  /**
   * Returns the end of the last record that is complete. This may take seconds, because all WAL
   * since the last checkpoint is read. Empty if the files do not show it.
   *
   * @param beforeChange keeps a copy of a history file that has to be corrected
   */
  public static Optional<Position> findEnd(
      LocalServerSettings config, Consumer<Path> beforeChange, Deadline deadline)
      throws IOException {
    DataDirectory directory = config.directory();
    ControlData control = ControlData.of(config, directory, deadline);
    Fork from = directory.segments().findNewestTimelineAfter(control.checkpoint());
    Optional<Path> first = directory.segments().findFile(from.timeline(), from.lsn());
    Optional<Path> last = directory.segments().findLastFile(from.timeline());
    if (first.isEmpty() || last.isEmpty()) {
      return Optional.empty();
    }
    List<String> command =
        List.of(
            config.binaryPath("pg_waldump").toString(),
            "--quiet",
            "--start=" + from.lsn(),
            first.get().toString(),
            last.get().toString());
    List<String> lines = new ArrayList<>();
    EffectOutcome read =
        EffectOutcome.of(
            new ProgramRunner(command).withEnglishOutput().onLine(lines::add).run(deadline));
    for (String line : lines) {
      Matcher found = LAST_RECORD.matcher(line);
      if (found.matches()) {
        Optional<Lsn> end =
            directory.segments().findEndOfRecord(from.timeline(), Lsn.parse(found.group(1)));
        return end.isEmpty()
            ? Optional.empty()
            : toPosition(directory, end.get(), control, beforeChange);
      }
    }
    // If pg_waldump has succeeded, it found no invalid record, so the WAL ends with the last file.
    return read instanceof EffectOutcome.Done
        ? toPosition(
            directory, directory.segments().computeEndLsn(last.get()), control, beforeChange)
        : Optional.empty();
  }

  private static Optional<Position> toPosition(
      DataDirectory directory, Lsn end, ControlData control, Consumer<Path> beforeChange)
      throws IOException {
    OptionalInt timeline = directory.segments().findTimelineOf(end, control.segmentBytes());
    if (timeline.isPresent()) {
      new DuplicateTimelines(directory.historyFiles())
          .correctHistory(timeline.getAsInt(), beforeChange);
    }
    return timeline.isEmpty()
        ? Optional.empty()
        : Optional.of(
            new Position(directory.historyFiles().readTimeline(timeline.getAsInt()), end));
  }
}
