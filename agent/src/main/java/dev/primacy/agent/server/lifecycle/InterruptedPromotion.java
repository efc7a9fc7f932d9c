package dev.primacy.agent.server.lifecycle;

import dev.primacy.core.wal.Lineage;
import dev.primacy.core.wal.Position;
import dev.primacy.core.wal.Timeline;
import dev.primacy.os.Deadline;
import dev.primacy.postgres.LocalInstance;
import dev.primacy.postgres.WalFileBackups;
import dev.primacy.postgres.datadir.ControlData;
import dev.primacy.postgres.datadir.DataDirectory;
import dev.primacy.postgres.datadir.StandbyMarkerFile;
import dev.primacy.postgres.process.EffectOutcome;
import dev.primacy.postgres.wal.DuplicateTimelines;
import dev.primacy.postgres.wal.HistoryFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;

/**
 * Removes the history file of a timeline of which this node has no WAL. A promotion writes that
 * file before its first record, and standbys fetch it before that record. If the promotion ends in
 * between, PostgreSQL keeps aiming at the dead timeline. It then follows no other primary, and its
 * own promotion names that timeline as its parent. No WAL is deleted here.
 */
public final class InterruptedPromotion {

  private final LocalInstance instance;
  private final HistoryFiles history;

  public InterruptedPromotion(LocalInstance instance) {
    this.instance = instance;
    this.history = instance.directory().historyFiles();
  }

  /** Forgets this server's own promotion if it wrote no record. The server must be down. */
  void deleteOwnHistoryFiles(Deadline deadline) throws IOException {
    DataDirectory directory = instance.directory();
    int newest = history.findNewestNumber();
    if (newest <= directory.readCheckpointTimeline()
        || Files.exists(new StandbyMarkerFile(directory).file())
        || directory.segments().hasRecordAt(newest, history.readForks(newest).getLast().lsn())) {
      return;
    }
    // The record may only be damaged. The control file names a timeline before its first commit.
    if (ControlData.of(instance.config(), directory, deadline).timeline() < newest) {
      new WalFileBackups(instance).saveCopy(history.file(newest));
      history.delete(history.file(newest));
    }
  }

  /**
   * Succeeds if the standby knows no later timeline than that of its final WAL end. Otherwise stops
   * the standby, deletes the history files of those timelines, and fails.
   */
  public EffectOutcome checkBeforePromotion(
      Timeline ordered, Optional<Position> end, Deadline deadline)
      throws SQLException, IOException {
    // A file with the ordered number stays, so that the promotion is refused.
    List<Path> files =
        end.isEmpty() || history.exists(ordered.number())
            ? List.of()
            : new DuplicateTimelines(history)
                .listUnreachedHistoryFiles(end.get().timeline().number(), Lineage.FIRST);
    return files.isEmpty() ? EffectOutcome.DONE : stopAndDeleteHistoryFiles(files, deadline);
  }

  /** Stops the server and deletes history files. Only a start makes PostgreSQL forget them. */
  EffectOutcome stopAndDeleteHistoryFiles(List<Path> files, Deadline deadline)
      throws SQLException, IOException {
    if (new ServerStopper(instance).stop(deadline) instanceof EffectOutcome.Failed failed) {
      return failed;
    }
    for (Path file : files) {
      new WalFileBackups(instance).saveCopy(file);
      history.delete(file);
    }
    return EffectOutcome.failed(
        "it had the history file of a timeline that may not be the primary's; PostgreSQL starts"
            + " again without that file, and keeps all its WAL");
  }
}
