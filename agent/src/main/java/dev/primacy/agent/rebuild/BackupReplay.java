package dev.primacy.agent.rebuild;

import dev.primacy.agent.archive.WalArchive;
import dev.primacy.agent.replication.copy.CloneSlots;
import dev.primacy.agent.replication.copy.CopySource;
import dev.primacy.agent.replication.copy.CopySpace;
import dev.primacy.api.v1.Copying;
import dev.primacy.core.id.Address;
import dev.primacy.os.Deadline;
import dev.primacy.os.DurableFiles;
import dev.primacy.postgres.LocalInstance;
import dev.primacy.postgres.datadir.AgentFile;
import dev.primacy.postgres.datadir.ControlData;
import dev.primacy.postgres.datadir.DataDirectory;
import dev.primacy.postgres.process.EffectOutcome;
import dev.primacy.postgres.wal.HistoryFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * Replays archived WAL into a restored backup in a standby cluster, where no server hands out its
 * files for an {@link ArchiveReplay}.
 */
record BackupReplay(
    LocalInstance instance, DataDirectory data, Consumer<Copying> progress, Deadline deadline) {
  private static final Duration RETRY_INTERVAL = Duration.ofSeconds(1);
  // A start opens the segment of its checkpoint up to three times.
  private static final int REQUESTS_WHEN_STUCK = 5;

  /**
   * Replays all that the archive has of the upstream's history, so that the node can stream from
   * there. Without an upstream, it follows the newest timeline, as a restore does.
   */
  EffectOutcome run(Optional<Address> upstream, CloneSlots slots) throws IOException, SQLException {
    progress.accept(Copying.newBuilder().setMethod("replaying archived WAL").build());
    ControlData control = ControlData.of(instance.config(), data, deadline);
    int timeline = control.timeline();
    if (upstream.isPresent()) {
      CopySource server = new CopySource(instance.config(), upstream.get());
      slots.reserve(upstream.get());
      timeline = server.identifySystem().timeline();
      server.fetchHistory(data.historyFiles(), timeline);
    } else {
      timeline = fetchHistory(timeline);
    }
    try (ReplayServer server = new ReplayServer(instance.config(), data, timeline)) {
      return replay(server, new ArchivedSegments(instance, data, control.segmentBytes()), timeline)
          .then(() -> server.stop(deadline));
    }
  }

  /** Fetches all history files, and returns the newest timeline. */
  private int fetchHistory(int ofBackup) throws IOException {
    Path fetched = AgentFile.REWIND_WAL.pathIn(data.path());
    for (int timeline = 2; ; timeline++) {
      switch (WalArchive.of(instance, data.path())
          .fetch(
              HistoryFiles.fileName(timeline),
              fetched,
              deadline.limitTo(instance.config().times().busyTimeout()))) {
        case WalArchive.Answer.Found _ -> {
          DurableFiles.copy(fetched, data.historyFiles().file(timeline));
          Files.delete(fetched);
        }
        case WalArchive.Answer.NoAnswer none -> throw new IOException(none.reason());
        case WalArchive.Answer.NotFound _ -> {
          if (timeline > ofBackup) {
            return data.historyFiles().findNewestNumber();
          }
        }
      }
    }
  }

  private EffectOutcome replay(ReplayServer server, ArchivedSegments archive, int timeline)
      throws IOException, SQLException {
    Duration archiveTimeout = archive.computeWaitLimit(deadline);
    String furthest = "";
    int requests = 0;
    Deadline limit = deadline;
    while (true) {
      String name = server.awaitSegmentRequest(deadline);

      if (name.equals(archive.computeFileName(archive.computeStartPosition(name), timeline))) {
        if (name.compareTo(furthest) > 0) {
          furthest = name;
          requests = 0;
          limit = deadline.limitTo(archiveTimeout);
        }
        if (name.equals(furthest) && ++requests >= REQUESTS_WHEN_STUCK) {
          if (server.isConsistent() || !limit.sleep(RETRY_INTERVAL)) {
            return EffectOutcome.doneIf(
                server.isConsistent(),
                "the backup needs %s, which is damaged or not in the archive".formatted(name));
          }
        }
        CopySpace.require(data.walDirectory(), 0);
        // Without it, the server reads the file that the backup has brought, or asks again.
        EffectOutcome _ =
            archive.fetch(
                name,
                ReplayServer.inboxDirectory(data).resolve(name),
                deadline.limitTo(archiveTimeout));
      }
      server.answerSegmentRequest();
    }
  }
}
