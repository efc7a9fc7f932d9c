package dev.primacy.agent.backlog;

import dev.primacy.agent.archive.WalArchive;
import dev.primacy.agent.backlog.BacklogStore.View;
import dev.primacy.api.v1.ServerFindingKind;
import dev.primacy.core.id.Address;
import dev.primacy.core.node.LocalFacts;
import dev.primacy.core.node.ObservedServer;
import dev.primacy.core.wal.Lineage;
import dev.primacy.core.wal.Lsn;
import dev.primacy.core.wal.Position;
import dev.primacy.core.wal.Timeline;
import dev.primacy.os.BackgroundTask;
import dev.primacy.os.DurableFiles;
import dev.primacy.os.FailureText;
import dev.primacy.os.TaskSupervisor;
import dev.primacy.postgres.Findings;
import dev.primacy.postgres.LocalInstance;
import dev.primacy.postgres.datadir.DataDirectory;
import dev.primacy.postgres.session.KeptSession;
import dev.primacy.postgres.session.SuperuserSession;
import java.io.IOException;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the WAL archive free of holes across changes of primary. Once a second, in the background,
 * each node learns what is archived, and keeps and marks the rest.
 *
 * <p>During a pause it changes no mark and no WAL file. It still notes the archiver's progress and
 * advances the slot, which would otherwise fill the disk.
 */
public final class BacklogKeeper implements AutoCloseable {

  private static final Logger LOGGER = LoggerFactory.getLogger(BacklogKeeper.class);
  private static final Duration PAUSE = Duration.ofSeconds(1);
  private static final Duration FOR_ANSWER = Duration.ofSeconds(10);
  private static final int QUIET_FAILURES = 10;
  private static final String SUBJECT = "its notes on the archive";

  private final LocalInstance instance;
  private final BacklogStore store;
  private final StandbyBacklog asStandby;
  private final PrimaryBacklog asPrimary;
  private final KeptSession session;
  private final BackgroundTask rounds = BackgroundTask.named("backlog");
  private volatile List<String> nodes = List.of();
  private volatile long withoutArchive; // an incarnation
  private Optional<Situation> last = Optional.empty();
  private int failures;
  private volatile boolean closed;
  private volatile boolean ended;

  /** The work in the background begins anew when any of this changes. */
  private record Situation(
      long incarnation, boolean primary, Optional<Address> upstream, boolean paused) {}

  public BacklogKeeper(LocalInstance instance, WalArchive archive) {
    this.instance = instance;
    this.store = new BacklogStore(instance.directory());
    this.asStandby = new StandbyBacklog(instance, store);
    this.asPrimary = new PrimaryBacklog(instance, store, archive);
    this.session = new KeptSession(instance.config(), Optional.empty());
  }

  /** Takes the replication addresses of all nodes. May be called from any thread. */
  public void setNodes(Collection<String> addresses) {
    if (!addresses.isEmpty()) {
      nodes = List.copyOf(addresses);
    }
  }

  /** Returns false once it is known that this start of the server has no archive. */
  public boolean mayArchive(long incarnation) {
    return incarnation != withoutArchive;
  }

  /** Begins a round if one is due. Is called with each observation, while no effect runs. */
  public void keepIfDue(LocalFacts facts, boolean paused) {
    long incarnation = facts.incarnation();
    if (!mayArchive(incarnation)) {
      return;
    }
    if (facts.server() instanceof ObservedServer.Primary primary) {
      begin(
          new Situation(incarnation, true, Optional.empty(), paused),
          primary.lineage(),
          primary.flushed());
    } else if (facts.server() instanceof ObservedServer.Standby standby) {
      Optional<Address> upstream =
          standby
              .followed()
              .filter(_ -> standby.receiving())
              .flatMap(u -> Address.parse(u.primaryAddress()));
      begin(
          new Situation(incarnation, false, upstream, paused),
          standby.lineage(),
          standby.end().lsn());
    }
  }

  private void begin(Situation now, Lineage lineage, Lsn end) {
    if (!last.equals(Optional.of(now))) {
      last = Optional.of(now);
      store.outdateViews();
      rounds.postpone(Duration.ZERO);
    }
    long generation = store.generation();
    rounds.start(PAUSE, () -> tryRound(now, generation, lineage, end));
  }

  private synchronized void tryRound(Situation now, long generation, Lineage lineage, Lsn end) {
    if (closed) {
      return;
    }
    try {
      round(now, generation, lineage, end);
      failures = 0;
      instance.findings().publish(SUBJECT, List.of());
    } catch (SQLException e) {
      LOGGER.debug("the server did not answer about its archive", e);
      session.close();
    } catch (IOException e) {
      noteFailure(e);
    } finally {
      session.endRound();
    }
  }

  private void round(Situation now, long generation, Lineage lineage, Lsn end)
      throws IOException, SQLException {
    SuperuserSession open = session.of(now.incarnation(), FOR_ANSWER);
    ArchiveState state = ArchiveState.read(open);
    SegmentChain chain = new SegmentChain(lineage, state.segmentBytes());
    View view = new View(generation, chain, chain.number(end));
    if (!state.mode().equals("on")) {
      standDown(now, view, state, open);
    } else if (now.primary()) {
      asStandby.close();
      OptionalLong oldest = asPrimary.advance(view, state, nodes, now.paused());
      if (oldest.isPresent()) {
        state.advanceSlot(open, oldest.getAsLong());
      }
    } else {
      asPrimary.end();
      if (now.upstream().isPresent()) {
        asStandby.follow(view, state, now.upstream().get(), now.paused());
      } else if (store.read(view).isPresent()) {
        store.save(view); // what it archived as a primary, for its successor
      }
    }
  }

  /** With {@code archive_mode = always}, each node archives all that it receives by itself. */
  private void standDown(Situation now, View view, ArchiveState state, SuperuserSession open)
      throws IOException, SQLException {
    asStandby.close();
    asPrimary.end();
    store.forget(view);
    new KeptSegments(instance.directory().wal()).retain(_ -> false);
    if (state.mode().equals("off")) {
      withoutArchive = now.incarnation();
      session.close();
    } else if (now.primary()) {
      state.advanceSlot(open, view.end());
    }
  }

  private void noteFailure(IOException failure) {
    LOGGER.debug("cannot note what is archived; the next round tries again", failure);
    if (++failures > QUIET_FAILURES) {
      String sentence =
          "the agent cannot note what is archived (%s); a failover could leave a hole in the archive; check the disk of the data directory"
              .formatted(FailureText.of(failure));
      instance
          .findings()
          .publish(
              SUBJECT,
              List.of(
                  Findings.problem(
                      ServerFindingKind.SERVER_FINDING_KIND_UNARCHIVED_WAL_NOT_KEPT,
                      Backlog.FILE,
                      sentence)));
    }
  }

  /** Marks what the next primary has to archive. A failure does not hold up the promotion. */
  public void beforePromotion(Position end, Timeline next) {
    try {
      if (next.number() > end.timeline().number()) {
        store.promote(end, next);
      }
    } catch (IOException e) {
      LOGGER.warn(
          "cannot mark the WAL that waits for the archive, and tries again after the promotion: {}",
          FailureText.of(e));
    }
  }

  /** Notes what this node has archived, before it follows another or its data are replaced. */
  public void beforeRejoin() {
    store.outdateViews();
    try {
      store.readOwnMarks();
    } catch (IOException e) {
      LOGGER.debug("cannot read the marks, so some files may be offered to the archive again", e);
    }
  }

  @Override
  public void close() {
    closed = true;
    store.outdateViews();
    TaskSupervisor.spawn(
        "close-sessions", this::closeSessions); // a round may wait for a server that hangs
  }

  /** Whether it is closed, and its last round is over. */
  public boolean hasEnded() {
    return ended;
  }

  private synchronized void closeSessions() {
    ended = true;
    asStandby.close();
    session.close();
  }

  /**
   * Deletes the notes that came with restored or released data. PostgreSQL's own marks count then.
   */
  public static void forgetNotes(DataDirectory directory) throws IOException {
    DurableFiles.delete(directory.path().resolve(Backlog.FILE));
  }
}
