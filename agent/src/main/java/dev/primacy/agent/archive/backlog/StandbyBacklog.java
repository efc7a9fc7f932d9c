package dev.primacy.agent.archive.backlog;

import dev.primacy.agent.archive.backlog.BacklogStore.View;
import dev.primacy.api.v1.ServerFinding;
import dev.primacy.api.v1.ServerFindingKind;
import dev.primacy.core.id.Address;
import dev.primacy.core.reconciliation.ChangeKind;
import dev.primacy.core.reconciliation.backlog.Backlog;
import dev.primacy.core.reconciliation.backlog.BacklogPlan;
import dev.primacy.core.reconciliation.backlog.BacklogPlan.WalFiles;
import dev.primacy.os.BackgroundTask;
import dev.primacy.os.FailureText;
import dev.primacy.os.TaskSupervisor;
import dev.primacy.postgres.Findings;
import dev.primacy.postgres.LocalInstance;
import dev.primacy.postgres.config.SlotLimit;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** Keeps a standby able to archive all that its primary has not archived yet. */
final class StandbyBacklog implements AutoCloseable {

  private static final String SUBJECT = "WAL that waits for the archive";
  private static final String FETCHING = "the agent is fetching that WAL from the primary";
  // Missing WAL is reported only after this many rounds, because a new clone lacks the segment that
  // a healthy archiver is just archiving.
  private static final int QUIET_ROUNDS = 2;
  private static final Duration REFUSAL_BACKOFF = Duration.ofSeconds(5);

  private final LocalInstance instance;
  private final BacklogStore store;
  private final BacklogEditor editor;
  private final Path wal;
  private final RetainedSegments kept;
  private final BackgroundTask polls = BackgroundTask.create("backlog-of-primary");
  private final BackgroundTask copies = BackgroundTask.create("backlog-copy");
  private volatile Optional<PeerWal> primary = Optional.empty();
  private volatile String progress = FETCHING;
  private volatile boolean isAllArchived;
  private int lackingRounds;

  StandbyBacklog(LocalInstance instance, BacklogStore store) {
    this.instance = instance;
    this.store = store;
    this.editor = new BacklogEditor(instance, store);
    this.wal = instance.directory().walDirectory();
    this.kept = new RetainedSegments(wal);
  }

  /** Whether the last poll has ended, and has found nothing that waits for the archive. */
  boolean isAllArchived() {
    return isAllArchived;
  }

  /** Returns at once, so that a silent primary holds up nothing after a promotion. */
  void startPollingPrimary(View view, ArchiveState state, Address upstream) {
    polls.start(
        Duration.ZERO,
        () -> {
          try {
            pollPrimary(view, state, upstream);
          } catch (IOException | SQLException e) {
            disconnect();
            throw e;
          }
        });
  }

  private void pollPrimary(View view, ArchiveState state, Address upstream)
      throws IOException, SQLException {
    isAllArchived = false;
    PeerWal peer = connect(upstream);
    Optional<Backlog> ofPrimary = peer.readBacklog(view.chain());
    if (ofPrimary.isEmpty()) {
      if (!peer.isArchiving()) {
        editor.apply(view, BacklogPlan.planWithoutArchive(kept.list()));
        instance.findings().publish(SUBJECT, List.of());
      }
      return;
    }
    Backlog backlog = store.mergeFromPrimary(view, ofPrimary.get());
    editor.saveBacklog(view);
    WalFiles files = new WalFiles(WalNames.read(wal), new ArchiveStatus(wal).read(), kept.list());
    editor.apply(view, BacklogPlan.planStandby(view.chain(), view.end(), backlog, files));
    long slot = state.slot().map(view.chain()::toSegmentNumber).orElse(view.end());
    Set<String> onPrimary = backlog.late().isEmpty() ? Set.of() : peer.listWaiting().listNames();
    List<Long> toKeep =
        BacklogPlan.planCopies(view.chain(), view.end(), backlog, files, slot, onPrimary);
    long segments = view.end() - slot + kept.list().size() + toKeep.size();
    if (state.limitBytes() >= 0 && segments * state.segmentBytes() > state.limitBytes()) {
      progress =
          "more WAL waits than max_slot_wal_keep_size allows, so repair the archiver or raise that limit";
    } else if (state.slot().isEmpty() && exceedsDisk(segments * state.segmentBytes())) {
      progress = "more WAL waits than this node's disk can keep, so repair the archiver";
    } else if (!toKeep.isEmpty()) {
      copies.start(Duration.ZERO, () -> copyAll(view, upstream, toKeep));
    }
    reportMissingSegments(
        view,
        toKeep.stream().filter(n -> !files.inWal().contains(view.chain().toFileName(n))).toList());
    isAllArchived =
        toKeep.isEmpty()
            && backlog.late().isEmpty()
            && view.chain().findFirstNotBefore(backlog.next()) >= view.end();
  }

  /** Copies must not take the space that was freed when the archive's slot was dropped. */
  private boolean exceedsDisk(long bytes) throws IOException {
    return new SlotLimit(instance.config())
        .readMegabytes()
        .filter(most -> (bytes >> 20) > most)
        .isPresent();
  }

  /** Begins with the newest segments, because the archiver takes the oldest meanwhile. */
  private void copyAll(View view, Address upstream, List<Long> segments)
      throws IOException, SQLException {
    long bytes = view.chain().segmentBytes();
    try (PeerWal peer = new PeerWal(instance.config(), upstream)) {
      PeerWal.Waiting waiting = peer.listWaiting();
      for (long segment : segments.reversed()) {
        store.requireCurrent(view);
        String name = view.chain().toFileName(segment);
        if (!instance.gate().run(ChangeKind.ARCHIVE, () -> copy(name, bytes, peer, waiting))) {
          progress = "the agent fetches that WAL after primacy resume";
          copies.postpone(REFUSAL_BACKOFF);
          return;
        }
        progress = FETCHING;
      }
    } catch (IOException | SQLException e) {
      progress = "the agent cannot fetch that WAL, and tries again: " + FailureText.describe(e);
      throw e;
    }
  }

  private void copy(String name, long bytes, PeerWal peer, PeerWal.Waiting waiting)
      throws IOException, SQLException {
    String path = waiting.findPath(name);
    if (Files.exists(wal.resolve(name))) {
      kept.addOwn(name, bytes);
    } else if (path != null) {
      kept.add(name, bytes, draft -> peer.copy(path, bytes, draft));
    }
  }

  private void reportMissingSegments(View view, List<Long> lacking) throws IOException {
    store.requireCurrent(view);
    lackingRounds = lacking.isEmpty() ? 0 : lackingRounds + 1;
    List<ServerFinding> found = new ArrayList<>();
    if (lackingRounds > QUIET_ROUNDS) {
      found.add(
          Findings.problem(
              ServerFindingKind.SERVER_FINDING_KIND_UNARCHIVED_WAL_NOT_KEPT,
              "",
              "this node lacks %s, which the primary has not archived yet; its promotion could leave a hole in the archive"
                  .formatted(view.chain().describe(lacking)),
              progress));
    }
    instance.findings().publish(SUBJECT, found);
  }

  private PeerWal connect(Address upstream) throws IOException, SQLException {
    Optional<PeerWal> open = primary.filter(peer -> peer.address().equals(upstream));
    if (open.isPresent()) {
      return open.get();
    }
    disconnect();
    PeerWal opened = new PeerWal(instance.config(), upstream);
    primary = Optional.of(opened);
    return opened;
  }

  private void disconnect() {
    Optional<PeerWal> open = primary;
    primary = Optional.empty();
    open.ifPresent(peer -> TaskSupervisor.spawn("close-sessions", peer::close));
  }

  /** Ends the work until the next call of {@link #startPollingPrimary}. */
  @Override
  public void close() {
    disconnect();
    instance.findings().publish(SUBJECT, List.of());
  }
}
