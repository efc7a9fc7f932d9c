package dev.primacy.agent.archive.backlog;

import dev.primacy.agent.archive.WalArchive;
import dev.primacy.agent.archive.backlog.BacklogStore.View;
import dev.primacy.api.v1.ServerFinding;
import dev.primacy.api.v1.ServerFindingKind;
import dev.primacy.core.reconciliation.ChangeKind;
import dev.primacy.core.reconciliation.backlog.BacklogChange.CompletePadding;
import dev.primacy.core.reconciliation.backlog.BacklogChange.SetStatus;
import dev.primacy.core.reconciliation.backlog.BacklogChange.Status;
import dev.primacy.core.reconciliation.backlog.BacklogChange.WakeArchiver;
import dev.primacy.core.wal.WalFileNames;
import dev.primacy.os.BackgroundTask;
import dev.primacy.os.Deadline;
import dev.primacy.postgres.Findings;
import dev.primacy.postgres.LocalInstance;
import dev.primacy.postgres.datadir.AgentFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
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
  private static final Duration INTERVAL = Duration.ofSeconds(3);
  private static final Duration HOLE_CHECK_INTERVAL = Duration.ofSeconds(15);
  private static final Duration FETCH_TIMEOUT = Duration.ofMinutes(1);

  private final LocalInstance instance;
  private final BacklogStore store;
  private final BacklogEditor editor;
  private final WalArchive archive;
  private final Path wal;
  private final ArchiveStatus status;
  private final BackgroundTask task = BackgroundTask.create("backlog-comparison");
  private Optional<String> lastRefused = Optional.empty();

  ArchiveComparison(LocalInstance instance, BacklogStore store, WalArchive archive) {
    this.instance = instance;
    this.store = store;
    this.editor = new BacklogEditor(instance, store);
    this.archive = archive;
    this.wal = instance.directory().walDirectory();
    this.status = new ArchiveStatus(wal);
  }

  /**
   * Begins a comparison in the background.
   *
   * @param refused the waiting file on which the archiver has failed
   * @param hole the waiting segments that this node lacks
   */
  void compareIfDue(View view, Optional<String> refused, List<Long> hole) {
    if (refused.isEmpty()) {
      withdrawFindings();
    }
    if (refused.isPresent() || !hole.isEmpty()) {
      task.start(
          refused.isPresent() ? INTERVAL : HOLE_CHECK_INTERVAL, () -> compare(view, refused, hole));
    }
  }

  private void compare(View view, Optional<String> refused, List<Long> hole)
      throws IOException, SQLException {
    Optional<ServerFinding> found =
        refused.isPresent() ? compareFrom(view, refused.get()) : Optional.empty();
    // At first, the old primary's command may still be writing, or that node may soon answer.
    boolean lasts = refused.equals(lastRefused);
    store.requireCurrent(view);
    instance.findings().publish(SUBJECT, lasts ? found.stream().toList() : List.of());
    lastRefused = refused;
    forgetArchived(view, hole);
    instance.gate().run(ChangeKind.STATE_DIRECTORY, () -> Files.deleteIfExists(scratchFile()));
  }

  private Optional<ServerFinding> compareFrom(View view, String refused)
      throws IOException, SQLException {
    if (!archive.isConfigured()) {
      return Optional.of(refused).filter(view.chain()::isInherited).map(this::describeUncompared);
    }
    List<String> waiting =
        status.read().ready().stream()
            .filter(name -> name.compareTo(refused) >= 0 && WalFileNames.isArchivable(name))
            .sorted()
            .toList();
    for (String name : waiting) {
      if (!fetch(view, name)) {
        break;
      }
      boolean isInherited = view.chain().isInherited(name);
      if (isInherited && WalFileNames.isSegment(name)) {
        editor.apply(view, List.of(new CompletePadding(name)));
      }
      long mismatch = Files.mismatch(scratchFile(), wal.resolve(name));
      if (mismatch >= 0) {
        boolean isCut = mismatch == Files.size(scratchFile());
        // Another history under the same number is a problem of the timeline, with its own repair.
        return isCut || !WalFileNames.isHistory(name)
            ? Optional.of(describeMismatch(name, isCut))
            : Optional.empty();
      }
      // Only a file inherited from an earlier primary counts as archived here. For this primary's
      // own file, the command may have failed in a second step, such as a second copy.
      if (!isInherited
          || !editor.apply(view, List.of(new SetStatus(name, Status.DONE), new WakeArchiver()))) {
        break;
      }
      LOGGER.info(
          "the archive already has {} with the same content, so it counts as archived", name);
    }
    return Optional.empty();
  }

  /** Takes the segments out of the backlog that the archive has completely, oldest first. */
  void forgetArchived(View view, List<Long> hole) throws IOException {
    for (long segment : hole) {
      if (!fetch(view, view.chain().toFileName(segment))
          || Files.size(scratchFile()) != view.chain().segmentBytes()) {
        return;
      }
      store.update(view, backlog -> backlog.withoutLate(List.of(segment)));
    }
  }

  private boolean fetch(View view, String name) throws IOException {
    Deadline deadline =
        Deadline.after(FETCH_TIMEOUT, () -> store.generation() != view.generation());
    boolean isFound = archive.tryFetch(name, scratchFile(), deadline);
    store.requireCurrent(view);
    return isFound;
  }

  private Path scratchFile() {
    return AgentFile.COMPARED_WAL.pathIn(instance.config());
  }

  private ServerFinding describeMismatch(String name, boolean isCut) {
    return Findings.problem(
        ServerFindingKind.SERVER_FINDING_KIND_ARCHIVED_FILE_DIFFERS,
        name,
        "the archive has %s; nothing more is archived, and a restore cannot pass that file"
            .formatted(
                isCut
                    ? "only the beginning of " + name + ", as after an interrupted copy"
                    : name + " with another content, perhaps from another server"),
        "move that file out of the archive, and PostgreSQL archives the right file within a minute");
  }

  private ServerFinding describeUncompared(String name) {
    return Findings.problem(
        ServerFindingKind.SERVER_FINDING_KIND_ARCHIVED_FILE_NOT_COMPARED,
        name,
        "the archiver fails on %s, which an earlier primary may have archived already; nothing more is archived"
            .formatted(name),
        "set backup.restore_command, so that the agent can compare the local file with the archived file; or, if the archive has that file, move it out of the archive");
  }

  void withdrawFindings() {
    instance.findings().publish(SUBJECT, List.of());
  }
}
