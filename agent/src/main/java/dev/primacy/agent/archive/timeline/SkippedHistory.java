package dev.primacy.agent.archive.timeline;

import static dev.primacy.api.v1.ServerFindingKind.SERVER_FINDING_KIND_HISTORY_NOT_ARCHIVED;

import dev.primacy.agent.archive.backlog.Archiver;
import dev.primacy.api.v1.ServerFinding;
import dev.primacy.core.reconciliation.backlog.HistoryOffer;
import dev.primacy.core.reconciliation.backlog.HistoryOffer.ArchiverCounts;
import dev.primacy.core.time.MonoTime;
import dev.primacy.os.Deadline;
import dev.primacy.os.DurableFiles;
import dev.primacy.postgres.Findings;
import dev.primacy.postgres.LocalInstance;
import dev.primacy.postgres.wal.HistoryFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.Optional;

/**
 * Brings the history file of one skipped timeline number into the archive. A restore counts the
 * numbers upwards, and ends silently at the first that has no file.
 *
 * <p>The skipped promotion may have archived its file, or may still do so. So the archiver gets the
 * same bytes, if they are known. They lie in {@code pg_wal} only for that moment, because a standby
 * could take them for its own history. A refused file is withdrawn, so that no WAL waits behind it.
 */
final class SkippedHistory {

  private final LocalInstance instance;
  private final HistoryFiles history;
  private final ArchivedHistories archive;
  private final int number;
  private final String name;
  private final HistoryOffer offer;
  private Optional<String> replaced = Optional.empty();

  SkippedHistory(LocalInstance instance, ArchivedHistories archive, int number) {
    this.instance = instance;
    this.history = instance.directory().historyFiles();
    this.archive = archive;
    this.number = number;
    this.name = HistoryFiles.fileName(number);
    this.offer = new HistoryOffer(name);
  }

  boolean isUrgent() {
    return offer.isUrgent();
  }

  void advance(int own, ArchiverCounts now, Deadline deadline) throws IOException {
    if (archive.hasReadyFile(number)) {
      withdrawIfRefused(now);
      return;
    }
    offer.recordNoReadyFile(now);
    if (!offer.mayBeReadAgain() && replaced.isPresent()) {
      DurableFiles.write(history.file(number), replaced.get());
      replaced = Optional.empty();
    }
    // The primary's own file goes first, or a restore would follow the skipped timeline.
    if (offer.isDue(archive.isReadable(), new MonoTime(System.nanoTime()))
        && !archive.hasReadyFile(own)) {
      archiveIfMissing(own, now, deadline);
    }
  }

  private void archiveIfMissing(int own, ArchiverCounts now, Deadline deadline) throws IOException {
    Optional<String> exact =
        history.reconstructPromotedFile(number, instance.directory().readMajorVersion());
    // An archive that is down may answer as if the file were missing.
    boolean mayOffer =
        exact.isPresent() || !archive.isReadable() || isArchiveReachable(own, now, deadline);
    boolean archived =
        archive.has(name, deadline.limitTo(Duration.ofSeconds(exact.isPresent() ? 5 : 20)));
    offer.recordSearch(archived);
    if (archived || deadline.isCancelled()) {
      return;
    }
    if (!mayOffer) {
      offer.recordUnreachableArchive();
      return;
    }
    if (replaced.isEmpty()) {
      replaced = DurableFiles.read(history.file(number));
    }
    DurableFiles.write(history.file(number), exact.orElse(HistoryFiles.NEUTRAL));
    Files.deleteIfExists(history.readyFile(number).resolveSibling(name + ".done"));
    DurableFiles.write(history.readyFile(number), "");
    offer.recordOffer(now);
    Archiver.wake(instance);
  }

  private boolean isArchiveReachable(int own, ArchiverCounts now, Deadline deadline)
      throws IOException {
    return archive.has(HistoryFiles.fileName(own), deadline)
        || (!now.lastArchived().isEmpty() && archive.has(now.lastArchived(), deadline));
  }

  private void withdrawIfRefused(ArchiverCounts now) throws IOException {
    if (offer.isRefused(now)) {
      Files.deleteIfExists(history.readyFile(number));
      offer.recordWithdrawal(now, archive.isReadable(), new MonoTime(System.nanoTime()));
      Archiver.wake(instance);
    }
  }

  Optional<ServerFinding> findProblem() {
    if (!offer.isInDoubt()) {
      return Optional.empty();
    }
    String danger = "without that file, a restore ends early and shows no error";
    return Optional.of(
        archive.isReadable()
            ? Findings.problem(
                SERVER_FINDING_KIND_HISTORY_NOT_ARCHIVED,
                name,
                "%s, the history file of a skipped timeline number, was not found in the archive; %s"
                    .formatted(name, danger),
                "the agent archives it as soon as archive_command and backup.restore_command work")
            : Findings.warning(
                SERVER_FINDING_KIND_HISTORY_NOT_ARCHIVED,
                name,
                "the archive has refused %s, the history file of a skipped timeline number, and may already have it; %s"
                    .formatted(name, danger),
                "to let Primacy find out, set backup.restore_command"));
  }
}
