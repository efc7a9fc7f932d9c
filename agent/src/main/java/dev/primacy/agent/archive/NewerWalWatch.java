package dev.primacy.agent.archive;

import dev.primacy.core.order.Goal;
import dev.primacy.core.report.LocalFacts;
import dev.primacy.core.report.ObservedServer.Standby;
import dev.primacy.core.report.ObservedSource;
import dev.primacy.core.report.ObservedSource.Archive;
import dev.primacy.core.wal.Position;
import dev.primacy.core.wal.WalFileNames;
import dev.primacy.os.BackgroundTask;
import dev.primacy.os.Deadline;
import dev.primacy.postgres.LocalInstance;
import dev.primacy.postgres.datadir.AgentFile;
import dev.primacy.postgres.datadir.ControlData;
import dev.primacy.postgres.wal.HistoryFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Asks the archive whether it has WAL that the standby leader lacks, while no server of the source
 * answers. The link may have failed long before the source did.
 *
 * <p>It only reads. PostgreSQL replaces its own segment with the archived one before it checks
 * that, so it gets the archive only if that continues this node's WAL.
 */
public final class NewerWalWatch implements AutoCloseable {

  private static final Duration INTERVAL = Duration.ofSeconds(3);
  // A promotion waits so long for an archive that hangs.
  private static final Duration ANSWER_TIMEOUT = Duration.ofSeconds(30);

  private final LocalInstance instance;
  private final WalArchive archive;
  private final BackgroundTask task = BackgroundTask.create("newer-wal");
  private volatile @Nullable Outage outage;

  /** One period without a source. An answer from an earlier one does not count. */
  private static final class Outage {
    volatile Archive found = Archive.BEING_ASKED;
  }

  public NewerWalWatch(LocalInstance instance) {
    this.instance = instance;
    this.archive = WalArchive.of(instance);
  }

  /** Begins a question if one is due, and adds the last answer to the facts. It never waits. */
  public synchronized LocalFacts addTo(LocalFacts facts, Goal goal) {
    Optional<ObservedSource> source =
        instance.config().source().hosts().isEmpty()
            ? Optional.of(new ObservedSource(List.of(), List.of()))
            : facts.source().filter(found -> found.servers().isEmpty());
    if (source.isEmpty() || !(goal instanceof Goal.FollowSource) || !archive.isConfigured()) {
      outage = null;
      return facts;
    }
    if (!(facts.server() instanceof Standby standby) || facts.systemId().isEmpty()) {
      return facts;
    }
    Outage last = outage;
    Outage current = last == null ? new Outage() : last;
    outage = current;
    task.start(INTERVAL, () -> ask(current, standby.end(), facts.systemId().getAsLong()));
    return facts.withSource(Optional.of(source.get().withArchive(current.found)));
  }

  private void ask(Outage during, Position end, long systemId) throws IOException {
    Path scratch = AgentFile.TRIAL_FETCH.pathIn(instance.config().stateDir());
    Archive found = Archive.NO_ANSWER;
    try {
      Deadline deadline = Deadline.after(ANSWER_TIMEOUT, () -> !during.equals(outage));
      found =
          switch (archive.fetch(
              HistoryFiles.fileName(end.timeline().number() + 1), scratch, deadline)) {
            case WalArchive.Answer.Found _ -> Archive.LATER_TIMELINE;
            case WalArchive.Answer.NoAnswer _ -> Archive.NO_ANSWER;
            case WalArchive.Answer.NotFound _ -> compareSegments(end, systemId, scratch, deadline);
          };
    } finally {
      during.found = found;
      Files.deleteIfExists(scratch);
    }
  }

  /**
   * The last record of a segment may go on in the next, so the end stays in a segment that is read.
   */
  private Archive compareSegments(Position end, long systemId, Path scratch, Deadline deadline)
      throws IOException {
    int timeline = end.timeline().number();
    if (instance.directory().historyFiles().findNewestNumber() > timeline) {
      return Archive.NOTHING_NEWER; // the rest of this timeline may be discarded WAL
    }
    long bytes = ControlData.of(instance.config(), instance.directory(), deadline).segmentBytes();
    long first = end.lsn().value() / bytes;
    for (long number = first; number <= first + 1; number++) {
      String name = WalFileNames.formatSegmentName(timeline, number, bytes);
      WalArchive.Answer answer = archive.fetch(name, scratch, deadline);
      if (answer instanceof WalArchive.Answer.NoAnswer) {
        return Archive.NO_ANSWER;
      }
      if (answer instanceof WalArchive.Answer.NotFound
          || !WalArchive.isSegmentOf(scratch, systemId, bytes)) {
        return Archive.NOTHING_NEWER;
      }
      try {
        long differs = Files.mismatch(scratch, instance.directory().walDirectory().resolve(name));
        if (differs >= 0) {
          // A difference before the end shows another history with the same timeline number.
          return number * bytes + differs < end.lsn().value()
              ? Archive.NOTHING_NEWER
              : Archive.NEWER_WAL;
        }
      } catch (NoSuchFileException e) {
        return Archive.NEWER_WAL;
      }
    }
    return Archive.NEWER_WAL; // PostgreSQL fetches faster than this task
  }

  @Override
  public synchronized void close() {
    outage = null;
    task.shutDown();
  }
}
