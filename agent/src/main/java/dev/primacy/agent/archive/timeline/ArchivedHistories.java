package dev.primacy.agent.archive.timeline;

import static dev.primacy.api.v1.ServerFindingKind.SERVER_FINDING_KIND_FOREIGN_TIMELINE;
import static dev.primacy.api.v1.ServerFindingKind.SERVER_FINDING_KIND_TIMELINE_CLASH;

import dev.primacy.agent.archive.WalArchive;
import dev.primacy.api.v1.ServerFinding;
import dev.primacy.core.wal.Lineage;
import dev.primacy.os.Deadline;
import dev.primacy.os.DurableFiles;
import dev.primacy.postgres.Findings;
import dev.primacy.postgres.LocalInstance;
import dev.primacy.postgres.datadir.AgentFile;
import dev.primacy.postgres.wal.HistoryFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Finds the timelines that other servers have written into the cluster's WAL archive, such as a
 * restored copy. All methods but {@link #highestFound} wait for the archive.
 */
final class ArchivedHistories {
  static final Duration FETCH_TIMEOUT = Duration.ofSeconds(30);

  // A command that answers every name must not use up the numbers.
  private static final int MAX_TIMELINES_ABOVE = 100;

  private final LocalInstance instance;
  private final HistoryFiles history;
  private final WalArchive archive;
  // This number never decreases, because an archive that is down may answer as if a history file
  // were gone.
  private final AtomicInteger highestFound = new AtomicInteger();

  ArchivedHistories(LocalInstance instance, WalArchive archive) {
    this.instance = instance;
    this.history = instance.directory().historyFiles();
    this.archive = archive;
  }

  boolean isReadable() {
    return archive.isConfigured();
  }

  int highestFound() {
    return highestFound.get();
  }

  /**
   * Returns the timeline that a restore would follow if it is above {@code own}, or else {@code
   * own}.
   */
  int findNewestTimelineAbove(int own, Deadline deadline) throws IOException {
    int followed = own;
    int found = own;
    // The search looks past one missing number, because the next promotion would fill that gap.
    for (int number = own + 1; number <= Math.min(found + 2, own + MAX_TIMELINES_ABOVE); number++) {
      if (read(number, deadline)
          .filter(text -> !HistoryFiles.parseEntries(text).isEmpty())
          .isPresent()) {
        found = number;
        followed = number == followed + 1 ? number : followed;
        highestFound.accumulateAndGet(number, Math::max);
      }
    }
    return followed;
  }

  /** Returns what in the archive would mislead a restore of this primary. */
  List<ServerFinding> review(Lineage lineage, Deadline deadline) throws IOException {
    List<ServerFinding> found = new ArrayList<>();
    int own = lineage.current().number();
    int followed = findNewestTimelineAbove(own, deadline);
    if (followed > own) {
      found.add(describeForeignTimeline(followed, own));
    }
    List<Integer> compared = new ArrayList<>(List.of(own));
    lineage.branches().stream()
        .map(branch -> branch.timeline().number())
        .filter(this::hasReadyFile)
        .forEach(compared::add);
    for (int number : compared) {
      Optional<String> text = number == 1 ? Optional.empty() : read(number, deadline);
      if (text.isPresent() && !history.agreesWith(number, text.get())) {
        found.add(describeClash(number));
      }
    }
    return found;
  }

  boolean hasReadyFile(int number) {
    return Files.exists(history.readyFile(number));
  }

  boolean has(String name, Deadline deadline) throws IOException {
    Path target = fetchTargetFile();
    try {
      return archive.tryFetch(name, target, deadline);
    } finally {
      Files.deleteIfExists(target);
    }
  }

  private Optional<String> read(int number, Deadline deadline) throws IOException {
    Path target = fetchTargetFile();
    try {
      return !deadline.hasPassed()
              && archive.tryFetch(HistoryFiles.fileName(number), target, deadline)
          ? DurableFiles.read(target)
          : Optional.empty();
    } finally {
      Files.deleteIfExists(target);
    }
  }

  private Path fetchTargetFile() {
    return instance
        .config()
        .stateDir()
        .resolve(
            AgentFile.FETCHED_HISTORY.fileName(Long.toString(Thread.currentThread().threadId())));
  }

  private static ServerFinding describeForeignTimeline(int followed, int own) {
    return Findings.problem(
        SERVER_FINDING_KIND_FOREIGN_TIMELINE,
        HistoryFiles.fileName(followed),
        "another server, such as a restored copy, has archived timeline %d; a restore would follow it instead of this cluster's timeline %d"
            .formatted(followed, own),
        "unless a failover has just replaced this primary, stop that server's archiving, then move the cluster to a higher timeline: primacy switchover");
  }

  private ServerFinding describeClash(int number) {
    String repair =
        hasReadyFile(number)
            ? "move all files whose names begin with %08X out of the archive".formatted(number)
            : "type: primacy switchover; then take a new full backup";
    return Findings.problem(
        SERVER_FINDING_KIND_TIMELINE_CLASH,
        HistoryFiles.fileName(number),
        "the archive has another server's timeline %d, and this cluster uses that number too; a restore can get that server's rows"
            .formatted(number),
        "stop its archiving, then %s".formatted(repair));
  }

  static ServerFinding describePossibleClash(int number) {
    return Findings.warning(
        SERVER_FINDING_KIND_TIMELINE_CLASH,
        HistoryFiles.fileName(number),
        "%s waits for the archive, and so do all later WAL files"
            .formatted(HistoryFiles.fileName(number)),
        "if the archive works and has another server's file of that name, move all files whose names begin with %08X out of the archive; if backup.restore_command is set, Primacy avoids timeline numbers that the archive already has"
            .formatted(number));
  }
}
