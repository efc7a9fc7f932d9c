package dev.primacy.agent.backlog;

import dev.primacy.agent.backlog.BacklogStore.View;
import dev.primacy.api.v1.ServerFinding;
import dev.primacy.api.v1.ServerFindingKind;
import dev.primacy.core.id.Address;
import dev.primacy.os.BackgroundTask;
import dev.primacy.os.DurableFiles;
import dev.primacy.os.FailureText;
import dev.primacy.os.TaskSupervisor;
import dev.primacy.postgres.Findings;
import dev.primacy.postgres.LocalInstance;
import dev.primacy.postgres.WalOriginals;
import dev.primacy.postgres.config.SlotLimit;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Keeps a standby able to archive all that its primary has not archived yet. */
final class StandbyBacklog implements AutoCloseable {

  private static final Logger LOGGER = LoggerFactory.getLogger(StandbyBacklog.class);
  private static final String SUBJECT = "WAL that waits for the archive";
  private static final String FETCHING = "the agent is fetching that WAL from the primary";
  // A new clone lacks the segment that a healthy archiver is just taking.
  private static final int QUIET_ROUNDS = 2;

  private final LocalInstance instance;
  private final BacklogStore store;
  private final Path wal;
  private final KeptSegments kept;
  private final BackgroundTask polls = BackgroundTask.named("backlog-of-primary");
  private final BackgroundTask copies = BackgroundTask.named("backlog-copy");
  private volatile Optional<PeerWal> primary = Optional.empty();
  private volatile String progress = FETCHING;
  private int lackingRounds;

  StandbyBacklog(LocalInstance instance, BacklogStore store) {
    this.instance = instance;
    this.store = store;
    this.wal = instance.directory().wal();
    this.kept = new KeptSegments(wal);
  }

  /** Returns at once, so that a silent primary holds up nothing after a promotion. */
  void follow(View view, ArchiveState state, Address upstream, boolean paused) {
    polls.start(
        Duration.ZERO,
        () -> {
          try {
            poll(view, state, upstream, paused);
          } catch (IOException | SQLException e) {
            LOGGER.debug("cannot follow the primary's archiver; the next round tries again", e);
            disconnect();
          }
        });
  }

  private void poll(View view, ArchiveState state, Address upstream, boolean paused)
      throws IOException, SQLException {
    PeerWal peer = connected(upstream);
    Optional<Backlog> ofPrimary = peer.backlog(view.chain());
    if (ofPrimary.isEmpty()) {
      if (!paused && !peer.archives()) {
        store.forget(view);
        kept.retain(_ -> false);
        instance.findings().publish(SUBJECT, List.of());
      }
      return;
    }
    Backlog backlog = store.follow(view, ofPrimary.get());
    List<Long> wanted = backlog.segments(view.chain(), view.end());
    Set<String> inWal = Set.copyOf(DurableFiles.names(wal));
    store.save(view);
    if (paused) {
      progress = "the agent fetches that WAL when it is resumed";
    } else {
      completePadding(view.chain(), wanted, inWal);
      store.markStandby(view, backlog);
      kept.retain(name -> backlog.wants(view.chain(), name));
    }
    long slot = state.slot().map(view.chain()::number).orElse(view.end());
    Set<String> aside = kept.names();
    // The primary itself reports what it lacks.
    Set<String> offered = backlog.late().isEmpty() ? Set.of() : peer.waiting().keySet();
    List<Long> lacking = new ArrayList<>();
    List<String> toKeep = new ArrayList<>();
    for (long segment : wanted) {
      String name = view.chain().name(segment);
      boolean lacks =
          !inWal.contains(name) && (!backlog.late().contains(segment) || offered.contains(name));
      if (!aside.contains(name) && (lacks || (segment < slot && inWal.contains(name)))) {
        toKeep.add(name);
        lacking.addAll(lacks ? List.of(segment) : List.of());
      }
    }
    long segments = view.end() - slot + aside.size() + toKeep.size();
    if (state.limitBytes() >= 0 && segments * state.segmentBytes() > state.limitBytes()) {
      progress =
          "more WAL waits than max_slot_wal_keep_size allows, so repair the archiver or raise that limit";
    } else if (state.slot().isEmpty() && exceedsDisk(segments * state.segmentBytes())) {
      progress = "more WAL waits than this node's disk can keep, so repair the archiver";
    } else if (!paused && !toKeep.isEmpty()) {
      copies.start(Duration.ZERO, () -> keep(view, upstream, toKeep));
    }
    report(view, lacking);
  }

  /** Copies must not take the space that was freed when the archive's slot was given up. */
  private boolean exceedsDisk(long bytes) throws IOException {
    return new SlotLimit(instance.config())
        .megabytes()
        .filter(most -> (bytes >> 20) > most)
        .isPresent();
  }

  private void completePadding(SegmentChain chain, List<Long> wanted, Set<String> inWal)
      throws IOException {
    Set<String> checked = new ArchiveStatus(wal).read().ready();
    for (long segment : wanted) {
      String name = chain.name(segment);
      if (inWal.contains(name) && !checked.contains(name)) {
        new SwitchPadding(wal, chain).complete(name, new WalOriginals(instance)::keep);
      }
    }
  }

  /** Begins with the newest segments, because the archiver takes the oldest meanwhile. */
  private void keep(View view, Address upstream, List<String> names) {
    long bytes = view.chain().segmentBytes();
    try (PeerWal peer = new PeerWal(instance.config(), upstream)) {
      Map<String, String> waiting = peer.waiting();
      for (String name : names.reversed()) {
        store.check(view);
        String path = waiting.get(name);
        if (Files.exists(wal.resolve(name))) {
          kept.addOwn(name, bytes);
        } else if (path != null) {
          kept.add(name, bytes, draft -> peer.copy(path, bytes, draft));
        }
        progress = FETCHING;
      }
    } catch (IOException | SQLException e) {
      progress = "the agent cannot fetch that WAL, and tries again: " + FailureText.of(e);
    }
  }

  private void report(View view, List<Long> lacking) throws IOException {
    store.check(view);
    lackingRounds = lacking.isEmpty() ? 0 : lackingRounds + 1;
    List<ServerFinding> found = new ArrayList<>();
    if (lackingRounds > QUIET_ROUNDS) {
      found.add(
          Findings.problem(
              ServerFindingKind.SERVER_FINDING_KIND_UNARCHIVED_WAL_NOT_KEPT,
              "",
              "this node lacks %s, which the primary has not archived yet; its promotion could leave a hole in the archive; %s"
                  .formatted(view.chain().describe(lacking), progress)));
    }
    instance.findings().publish(SUBJECT, found);
  }

  private PeerWal connected(Address upstream) throws IOException, SQLException {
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

  /** Ends the work until the next call of {@link #follow}. */
  @Override
  public void close() {
    disconnect();
    instance.findings().publish(SUBJECT, List.of());
  }
}
