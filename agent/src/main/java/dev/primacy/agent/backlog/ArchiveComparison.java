package dev.primacy.agent.backlog;

import dev.primacy.agent.archive.WalArchive;
import dev.primacy.agent.backlog.BacklogStore.View;
import dev.primacy.api.v1.ServerFinding;
import dev.primacy.api.v1.ServerFindingKind;
import dev.primacy.os.BackgroundTask;
import dev.primacy.os.Deadline;
import dev.primacy.postgres.Findings;
import dev.primacy.postgres.LocalInstance;
import dev.primacy.postgres.WalOriginals;
import dev.primacy.postgres.wal.WalFileNames;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Asks the archive for files that a primary cannot archive. The last primary may have archived them
 * in its last second, and a command such as {@code test ! -f && cp} then fails forever.
 */
final class ArchiveComparison {

  private static final Logger LOGGER = LoggerFactory.getLogger(ArchiveComparison.class);
  private static final String SUBJECT = "files that the archive refuses";
  private static final Duration PAUSE = Duration.ofSeconds(3);
  private static final Duration PAUSE_FOR_HOLE = Duration.ofSeconds(15);
  private static final Duration FOR_FETCH = Duration.ofMinutes(1);

  private final LocalInstance instance;
  private final BacklogStore store;
  private final WalArchive archive;
  private final Path wal;
  private final ArchiveStatus status;
  private final BackgroundTask task = BackgroundTask.named("backlog-comparison");
  private Optional<String> lastRefused = Optional.empty();

  ArchiveComparison(LocalInstance instance, BacklogStore store, WalArchive archive) {
    this.instance = instance;
    this.store = store;
    this.archive = archive;
    this.wal = instance.directory().wal();
    this.status = new ArchiveStatus(wal);
  }

  /**
   * Begins a comparison in the background.
   *
   * @param refused the waiting file on which the archiver has failed
   * @param hole the waiting segments that this node lacks
   */
  void compareIfDue(View view, Optional<String> refused, List<Long> hole, boolean paused) {
    if (refused.isEmpty()) {
      end();
    }
    if (refused.isPresent() || !hole.isEmpty()) {
      task.start(
          refused.isPresent() ? PAUSE : PAUSE_FOR_HOLE,
          () -> {
            try {
              Optional<ServerFinding> found =
                  refused.isPresent() ? compareFrom(view, refused.get(), paused) : Optional.empty();
              // At first, the old primary's command may still be writing, or that node may soon
              // answer.
              boolean lasts = refused.equals(lastRefused);
              instance.findings().publish(SUBJECT, found.filter(_ -> lasts).stream().toList());
              lastRefused = refused;
              lookFor(view, hole);
              Files.deleteIfExists(fetched());
            } catch (IOException e) {
              LOGGER.debug("cannot compare a file with the archive; the next round tries again", e);
            }
          });
    }
  }

  private Optional<ServerFinding> compareFrom(View view, String refused, boolean paused)
      throws IOException {
    if (!archive.isConfigured()) {
      return Optional.of(refused).filter(name -> isInherited(view, name)).map(this::unknown);
    }
    List<String> waiting =
        status.read().ready().stream()
            .filter(name -> name.compareTo(refused) >= 0 && ArchiveStatus.isArchivable(name))
            .sorted()
            .toList();
    for (String name : waiting) {
      if (!fetch(view, name)) {
        break;
      }
      boolean mayChange = !paused && isInherited(view, name);
      if (mayChange && WalFileNames.isSegment(name)) {
        new SwitchPadding(wal, view.chain()).complete(name, new WalOriginals(instance)::keep);
      }
      long mismatch = Files.mismatch(fetched(), wal.resolve(name));
      if (mismatch >= 0) {
        boolean isCut = mismatch == Files.size(fetched());
        // Another history under the same number is a problem of the timeline, with its own repair.
        return Optional.of(differs(name, isCut))
            .filter(_ -> isCut || !WalFileNames.isHistory(name));
      }
      if (!mayChange) {
        break; // the command may have failed in a second step, such as a copy to another site
      }
      LOGGER.info(
          "the archive already has {} with the same content, so it counts as archived", name);
      status.markDone(name);
      Archiver.wake(instance);
    }
    return Optional.empty();
  }

  private void lookFor(View view, List<Long> hole) throws IOException {
    for (long segment : hole) {
      if (!fetch(view, view.chain().name(segment))
          || Files.size(fetched()) != view.chain().segmentBytes()) {
        return;
      }
      store.change(view, backlog -> backlog.withoutLate(List.of(segment)));
    }
  }

  private boolean fetch(View view, String name) throws IOException {
    Deadline deadline = Deadline.in(FOR_FETCH, () -> store.generation() != view.generation());
    WalArchive.Answer answer = archive.fetch(name, fetched(), deadline);
    store.check(view);
    return answer instanceof WalArchive.Answer.Found;
  }

  private Path fetched() {
    return instance.config().stateDir().resolve("compared.wal");
  }

  private static boolean isInherited(View view, String name) {
    return WalFileNames.timelineOf(name) < view.chain().timeline();
  }

  private ServerFinding differs(String name, boolean isCut) {
    return Findings.problem(
        ServerFindingKind.SERVER_FINDING_KIND_ARCHIVED_FILE_DIFFERS,
        name,
        ("the archive has %s; nothing more is archived, and a restore cannot pass that file; move it"
                + " out of the archive, and PostgreSQL archives the right one within a minute")
            .formatted(
                isCut
                    ? "only the beginning of " + name + ", as after an interrupted copy"
                    : name + " with another content, perhaps from another server"));
  }

  private ServerFinding unknown(String name) {
    return Findings.problem(
        ServerFindingKind.SERVER_FINDING_KIND_ARCHIVED_FILE_NOT_COMPARED,
        name,
        ("the archiver fails on %s, which an earlier primary may have archived already; nothing more"
                + " is archived; set backup.restore_command, so that the agent can compare the two;"
                + " or, if the archive has that file, move it out of the archive")
            .formatted(name));
  }

  void end() {
    instance.findings().publish(SUBJECT, List.of());
  }
}
