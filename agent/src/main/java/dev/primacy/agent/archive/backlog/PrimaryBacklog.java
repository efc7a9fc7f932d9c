package dev.primacy.agent.archive.backlog;

import dev.primacy.agent.archive.WalArchive;
import dev.primacy.agent.archive.backlog.BacklogStore.View;
import dev.primacy.agent.replication.copy.CopySource;
import dev.primacy.api.v1.ServerFinding;
import dev.primacy.api.v1.ServerFindingKind;
import dev.primacy.core.id.Address;
import dev.primacy.core.reconciliation.ChangeKind;
import dev.primacy.core.reconciliation.backlog.Backlog;
import dev.primacy.core.reconciliation.backlog.BacklogChange;
import dev.primacy.core.reconciliation.backlog.BacklogChange.Offer;
import dev.primacy.core.reconciliation.backlog.BacklogChange.WakeArchiver;
import dev.primacy.core.reconciliation.backlog.BacklogPlan;
import dev.primacy.core.reconciliation.backlog.BacklogPlan.WalFiles;
import dev.primacy.core.reconciliation.backlog.SegmentChain;
import dev.primacy.core.wal.WalFileNames;
import dev.primacy.os.BackgroundTask;
import dev.primacy.os.DurableFiles;
import dev.primacy.postgres.Findings;
import dev.primacy.postgres.LocalInstance;
import dev.primacy.postgres.datadir.AgentFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.LongPredicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Offers a primary's archiver what earlier primaries have left, and reports what no node has. */
final class PrimaryBacklog {

  private static final Logger LOGGER = LoggerFactory.getLogger(PrimaryBacklog.class);
  private static final String SUBJECT = "holes in the archive";
  private static final Duration SEARCH_INTERVAL = Duration.ofSeconds(3);

  private final LocalInstance instance;
  private final BacklogStore store;
  private final BacklogEditor editor;
  private final Path wal;
  private final ArchiveStatus status;
  private final RetainedSegments kept;
  private final ArchiveComparison comparison;
  private final Map<String, BackgroundTask> searches = new TreeMap<>();
  // The late segments that this primary has seen waiting for its archiver. Other late segments may
  // have been removed before its promotion.
  private final Set<Long> seenWaiting = new HashSet<>();
  private long seenIn;
  private boolean isAllArchived;

  PrimaryBacklog(LocalInstance instance, BacklogStore store, WalArchive archive) {
    this.instance = instance;
    this.store = store;
    this.editor = new BacklogEditor(instance, store);
    this.wal = instance.directory().walDirectory();
    this.status = new ArchiveStatus(wal);
    this.kept = new RetainedSegments(wal);
    this.comparison = new ArchiveComparison(instance, store, archive);
  }

  /** Whether the last round has found nothing that waits for the archive. */
  boolean isAllArchived() {
    return isAllArchived;
  }

  /** Returns the oldest segment that the slot must keep; empty if that is not known. */
  OptionalLong advance(View view, ArchiveState state, Collection<String> nodes)
      throws IOException, SQLException {
    isAllArchived = false;
    SegmentChain chain = view.chain();
    if (instance
        .gate()
        .call(ChangeKind.ARCHIVE, () -> store.takeOverRunningPrimary(view))
        .orElse(false)) {
      editor.apply(view, List.of(new WakeArchiver()));
    }
    if (store.read(view).filter(backlog -> store.isOwner(chain, backlog)).isEmpty()) {
      return OptionalLong.empty();
    }
    store.update(view, backlog -> dropRemovedSegments(view, backlog));
    editor.saveBacklog(view);
    Backlog backlog = store.read(view).orElseThrow();
    List<Long> hole = markLateSegmentsReady(view, backlog);
    if (hole.isEmpty()) {
      // The operator's confirmation of a new backup must not count for a later hole.
      instance.gate().run(ChangeKind.STATE_FILES, () -> Files.deleteIfExists(confirmationFile()));
    } else if (isBackedUpAfter(chain, hole.getLast())) {
      LOGGER.info(
          "a backup is newer than the hole in the archive, which lacks {}", chain.describe(hole));
      store.update(view, known -> known.withoutLate(hole));
    }
    instance
        .findings()
        .publish(SUBJECT, hole.isEmpty() ? List.of() : List.of(describeHole(chain, hole)));
    Optional<String> refused =
        Optional.of(state.lastFailed())
            .filter(WalFileNames::isArchivable)
            .filter(name -> Files.exists(status.resolve(name, ArchiveStatus.READY)));
    comparison.compareIfDue(view, refused, hole);
    if (refused.filter(chain::isInherited).isPresent() || !hole.isEmpty()) {
      for (String node : nodes) {
        searches
            .computeIfAbsent(node, _ -> BackgroundTask.create("backlog-search"))
            .start(
                SEARCH_INTERVAL,
                () -> Address.parse(node).ifPresent(a -> searchNode(view, a, hole)));
      }
    }
    long next = chain.findFirstNotBefore(backlog.next());
    isAllArchived =
        next >= view.end() && backlog.late().isEmpty() && status.read().ready().isEmpty();
    return OptionalLong.of(BacklogPlan.findOldestToKeep(chain, backlog, hole));
  }

  /** A primary removes a segment and its status file only after it was archived. */
  private Backlog dropRemovedSegments(View view, Backlog backlog) {
    LongPredicate isGone =
        segment -> Files.notExists(wal.resolve(view.chain().toFileName(segment)));
    long next = view.chain().findFirstNotBefore(backlog.next());
    while (next < view.end() && isGone.test(next)) {
      next++;
    }
    if (seenIn != view.generation()) {
      seenWaiting.clear();
      seenIn = view.generation();
    }
    seenWaiting.retainAll(backlog.late());
    return backlog
        .withNext(view.chain().toFileName(next))
        .withoutLate(seenWaiting.stream().filter(isGone::test).toList());
  }

  /** Offers the late segments that this node has by now, and returns those that it lacks. */
  private List<Long> markLateSegmentsReady(View view, Backlog backlog)
      throws IOException, SQLException {
    SegmentChain chain = view.chain();
    Set<String> aside = kept.list();
    Set<String> complete = new HashSet<>();
    List<String> awaited = new ArrayList<>();
    for (long segment : backlog.late().headSet(chain.findFirstOfNewestTimeline())) {
      String name = chain.toFileName(segment);
      // An operator may still be copying it here.
      if (wal.resolve(name).toFile().length() == chain.segmentBytes()) {
        complete.add(name);
      }
      if (complete.contains(name) && status.exists(name)) {
        seenWaiting.add(segment);
      } else if (!seenWaiting.contains(segment)) {
        awaited.add(name);
      }
    }
    WalFiles files = new WalFiles(complete, status.read(), aside);
    for (BacklogChange change : BacklogPlan.planPrimary(chain, backlog, awaited, files)) {
      if (!editor.apply(view, List.of(change))) {
        break;
      }
      if (change instanceof Offer(String name)) {
        seenWaiting.add(chain.toSegmentNumber(name));
      }
    }
    awaited.removeIf(name -> complete.contains(name) || aside.contains(name));
    return awaited.stream().map(chain::toSegmentNumber).toList();
  }

  /** Learns what another node knows to be archived, and fetches what it has of the hole. */
  private void searchNode(View view, Address node, List<Long> hole) {
    SegmentChain chain = view.chain();
    try (PeerWal peer = new PeerWal(instance.config(), node)) {
      Optional<Backlog> its = peer.readBacklog(chain).filter(b -> chain.hasTimelineOf(b.next()));
      if (its.isPresent()) {
        withdrawArchived(view, its.get());
      }
      PeerWal.Waiting waiting = hole.isEmpty() ? PeerWal.Waiting.NONE : peer.listWaiting();
      for (long segment : hole) {
        String name = chain.toFileName(segment);
        String path = waiting.findPath(name);
        if (path != null && !kept.has(name) && !status.exists(name)) {
          store.requireCurrent(view);

          instance
              .gate()
              .run(
                  ChangeKind.ARCHIVE,
                  () ->
                      kept.add(
                          name,
                          chain.segmentBytes(),
                          draft -> peer.copy(path, chain.segmentBytes(), draft)));
        }
      }
    } catch (IOException | SQLException e) {
      // That node may be gone for good. The hole or the failing archiver is reported.
      LOGGER.debug("cannot ask {} for WAL that waits for the archive", node, e);
    }
  }

  private void withdrawArchived(View view, Backlog other) throws IOException, SQLException {
    SegmentChain chain = view.chain();
    Backlog own = store.read(view).orElse(other);
    if (editor.apply(view, BacklogPlan.planWithdrawal(chain, own, other, status.read()))) {
      store.update(view, backlog -> backlog.merge(chain, other));
    }
  }

  /** PostgreSQL leaves a file for the last backup that was taken from a primary. */
  private boolean isBackedUpAfter(SegmentChain chain, long segment) throws IOException {
    for (String name : status.read().done()) {
      if (name.endsWith(".backup")
          && WalFileNames.isArchivable(name)
          && WalFileNames.parseTimeline(name) == chain.timeline()
          && chain.toSegmentNumber(name) > segment
          && DurableFiles.read(wal.resolve(name))
              .filter(text -> !text.contains("LABEL: " + CopySource.CLONE_LABEL))
              .isPresent()) {
        return true;
      }
    }
    return Files.exists(confirmationFile());
  }

  private Path confirmationFile() {
    return AgentFile.BACKUP_TAKEN.pathIn(instance.config());
  }

  private ServerFinding describeHole(SegmentChain chain, List<Long> hole) {
    return Findings.problem(
        ServerFindingKind.SERVER_FINDING_KIND_ARCHIVE_HOLE,
        "",
        ("an earlier primary left %s unarchived, and no other node has supplied that WAL so far; a"
                + " restore from an older backup would end there without an error")
            .formatted(chain.describe(hole)),
        "take a new backup, and if this message then stays, type on this node: touch "
            + confirmationFile());
  }

  /** Withdraws the findings of a node that is no archiving primary. */
  void withdrawFindings() {
    instance.findings().publish(SUBJECT, List.of());
    comparison.withdrawFindings();
  }
}
