package dev.primacy.agent.rebuild;

import dev.primacy.core.wal.Lsn;
import dev.primacy.core.wal.WalFileNames;
import dev.primacy.os.Deadline;
import dev.primacy.postgres.LocalInstance;
import dev.primacy.postgres.datadir.ControlData;
import dev.primacy.postgres.datadir.DataDirectory;
import dev.primacy.postgres.wal.CompleteWalRecords;
import dev.primacy.postgres.wal.HistoryFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;

/** The WAL that this node must replay before its data are consistent. */
record RecoveryWal(DataDirectory data, Lsn start, ControlData control) {

  static RecoveryWal read(LocalInstance instance) throws IOException {
    return read(instance, instance.directory());
  }

  static RecoveryWal read(LocalInstance instance, DataDirectory data) throws IOException {
    // The backup label is read before the control file, because PostgreSQL updates the control file
    // before it renames the label.
    Optional<Lsn> label = data.readBackupStart();
    Deadline deadline = Deadline.after(instance.config().times().busyTimeout());
    ControlData control = ControlData.of(instance.config(), data, deadline);
    return new RecoveryWal(data, label.orElse(control.redo()), control);
  }

  /** The WAL by which the progress of a replay is measured. */
  record Range(Lsn start, long bytes, long segmentBytes) {
    long countBytesBefore(String segment) {
      long position = WalFileNames.parseSegmentNumber(segment, segmentBytes) * segmentBytes;
      return Math.clamp(position - start.value(), 0, bytes);
    }
  }

  Range findRange() throws IOException {
    Lsn end = control.consistentFrom();
    if (!end.isAfter(start)) { // the control file of a base backup names no end
      Optional<Path> last = data.segments().findLastFile(control.timeline());
      end =
          last.isEmpty()
              ? start
              : new Lsn(
                  (WalFileNames.parseSegmentNumber(
                              String.valueOf(last.get().getFileName()), control.segmentBytes())
                          + 1)
                      * control.segmentBytes());
    }
    return new Range(start, Math.max(0, end.value() - start.value()), control.segmentBytes());
  }

  /** Reads every record, and returns the first segment that is missing or damaged. */
  Optional<String> findGap() throws IOException {
    Lsn end =
        new Lsn(Math.max(control.consistentFrom().value(), control.checkpoint().lsn().value() + 1));
    CompleteWalRecords records =
        new CompleteWalRecords(data.walDirectory(), control.segmentBytes());
    Lsn intact = records.findIntactEnd(control.timeline(), start, end);
    if (!intact.isBefore(end)) {
      return Optional.empty();
    }
    return Optional.of(
        computeFileName(
            records.continuesInNextSegment(control.timeline(), intact)
                ? new Lsn(intact.value() + control.segmentBytes())
                : intact));
  }

  /**
   * Whether a fork's segment exists only on the old timeline. PostgreSQL then replays that one
   * beyond the fork, which no later replay undoes.
   */
  boolean mayLeaveHistory() throws IOException {

    for (HistoryFiles.Fork fork : data.historyFiles().readForks(control.timeline())) {
      if (data.segments().hasRecordAt(fork.timeline(), fork.lsn())
          && Files.notExists(data.walDirectory().resolve(computeFileName(fork.lsn())))) {
        return true;
      }
    }
    return false;
  }

  private String computeFileName(Lsn position) throws IOException {
    return new SegmentNames(data, control.segmentBytes()).computeName(position, control.timeline());
  }
}
