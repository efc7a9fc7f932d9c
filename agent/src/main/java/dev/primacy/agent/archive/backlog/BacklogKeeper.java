package dev.primacy.agent.archive.backlog;

import dev.primacy.agent.archive.WalArchive;
import dev.primacy.agent.archive.backlog.BacklogStore.View;
import dev.primacy.agent.replication.copy.CopySpace;
import dev.primacy.core.id.Address;
import dev.primacy.core.reconciliation.ChangeKind;
import dev.primacy.core.reconciliation.ReconciliationRunner;
import dev.primacy.core.reconciliation.Schedule;
import dev.primacy.core.reconciliation.Worker;
import dev.primacy.core.reconciliation.backlog.BacklogPlan;
import dev.primacy.core.reconciliation.backlog.SegmentChain;
import dev.primacy.core.report.LocalFacts;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.wal.Lineage;
import dev.primacy.core.wal.Lsn;
import dev.primacy.core.wal.Position;
import dev.primacy.core.wal.Timeline;
import dev.primacy.os.BackgroundTask;
import dev.primacy.os.FailureText;
import dev.primacy.postgres.IdleBackoff;
import dev.primacy.postgres.LocalInstance;
import dev.primacy.postgres.gate.TaskWorker;
import dev.primacy.postgres.session.PersistentSession;
import dev.primacy.postgres.session.PrimacyDatabase;
import dev.primacy.postgres.session.ServerState;
import dev.primacy.postgres.session.SuperuserSession;
import java.io.IOException;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the WAL archive free of holes across changes of primary. Once a second, in the background,
 * each node learns what is archived, and keeps the rest.
 */
public final class BacklogKeeper implements AutoCloseable {

  private static final Logger LOGGER = LoggerFactory.getLogger(BacklogKeeper.class);
  private static final Duration INTERVAL = Duration.ofSeconds(1);
  private static final Duration QUERY_TIMEOUT = Duration.ofSeconds(10);

  private final LocalInstance instance;
  private final BacklogStore store;
  private final BacklogEditor editor;
  private final StandbyBacklog asStandby;
  private final PrimaryBacklog asPrimary;
  private final LeaderBacklog asLeader;
  private final UnarchivedWal unarchived;
  private final PersistentSession session;
  private final IdleBackoff backoff = new IdleBackoff();
  private final BackgroundTask rounds = BackgroundTask.create("backlog");
  private final BackgroundTask cleanup = BackgroundTask.create("backlog-space");
  private volatile List<String> nodes = List.of();
  private volatile long withoutArchive; // an incarnation
  private Optional<Situation> last = Optional.empty();
  private volatile Worker.Round round = () -> {};

  /** The work in the background begins again when any of this changes. */
  private record Situation(
      long incarnation, boolean primary, Optional<Address> upstream, boolean leads) {}

  public BacklogKeeper(LocalInstance instance, WalArchive archive) {
    this.instance = instance;
    this.store = new BacklogStore(instance.directory());
    this.editor = new BacklogEditor(instance, store);
    this.asStandby = new StandbyBacklog(instance, store);
    this.asLeader = new LeaderBacklog(instance, store);
    this.asPrimary = new PrimaryBacklog(instance, store, archive);
    this.unarchived = new UnarchivedWal(instance);
    this.session = new PersistentSession(instance.config(), Optional.empty());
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

  /** Runs the rounds in the background. The runner must rest during effects. */
  public void addTo(ReconciliationRunner reconciliation) {
    reconciliation.addCheck(turn -> recordServer(turn.facts()));
    reconciliation.addCheck(
        turn ->
            Schedule.every(INTERVAL)
                .rerunOnChange(last)
                .onlyIf(
                    mayArchive(turn.facts().incarnation())
                        && (turn.primary().isPresent()
                            || turn.server() instanceof ObservedServer.Standby)),
        _ -> round.run(),
        new TaskWorker(rounds));
  }

  private void recordServer(LocalFacts facts) {
    long incarnation = facts.incarnation();
    if (incarnation == 0) {
      store.invalidateViews();
      asStandby.close();
      asPrimary.withdrawFindings();
    }
    if (!mayArchive(incarnation)) {
      return;
    }
    if (facts.server() instanceof ObservedServer.Primary primary) {
      prepareRound(
          new Situation(incarnation, true, Optional.empty(), false),
          primary.lineage(),
          primary.flushed());
    } else if (facts.server() instanceof ObservedServer.Standby standby) {
      Optional<Address> followed =
          standby.followedUpstream().flatMap(u -> Address.parse(u.primaryAddress()));
      // A standby whose disk is full does not receive.
      followed.ifPresent(
          address -> cleanup.start(INTERVAL, () -> makeRoomIfFull(address, standby.receiving())));
      Optional<Address> upstream = followed.filter(_ -> standby.receiving());
      prepareRound(
          new Situation(
              incarnation,
              false,
              upstream,
              standby.upstream().filter(ObservedServer.Upstream::isOtherSite).isPresent()),
          standby.lineage(),
          standby.end().lsn());
    }
  }

  private void makeRoomIfFull(Address upstream, boolean receives) throws IOException, SQLException {
    if (unarchived.isEmpty() || !CopySpace.lacksSpace(unarchived.directory(), 0)) {
      unarchived.resetCommitTimeout();
      return;
    }

    instance
        .gate()
        .run(
            ChangeKind.ARCHIVE,
            () -> {
              boolean _ = unarchived.deleteFetched(upstream);
              // If this node receives WAL, commits wait for another one.
              if (!receives && CopySpace.lacksSpace(unarchived.directory(), 0)) {
                unarchived.discardIfCommitsWait(upstream);
              } else {
                unarchived.resetCommitTimeout();
              }
            });
  }

  private void prepareRound(Situation now, Lineage lineage, Lsn end) {
    if (!last.equals(Optional.of(now))) {
      last = Optional.of(now);
      store.invalidateViews();
    }
    // The generation is read now, so that a later effect invalidates the round.
    long generation = store.generation();
    round =
        () ->
            backoff.run(
                now.primary()
                    ? asPrimary.isAllArchived()
                    : asStandby.isAllArchived() && !now.leads(),
                List.of(instance.readWalFingerprint(), generation, end),
                () -> runRound(now, generation, lineage, end));
  }

  private void runRound(Situation now, long generation, Lineage lineage, Lsn end)
      throws IOException, SQLException {
    try {
      SuperuserSession open = session.getOrOpen(now.incarnation(), QUERY_TIMEOUT);
      ArchiveState state = ArchiveState.read(open);
      SegmentChain chain = new SegmentChain(lineage, state.segmentBytes());
      View view = new View(generation, chain, chain.toSegmentNumber(end));
      // A source without Primacy does not tell what it has archived.
      boolean isUnknown =
          !now.primary()
              && state.mode().equals("on")
              && instance.config().source().isConfigured()
              && !PrimacyDatabase.exists(open);
      OptionalLong ofPrimary = isUnknown ? OptionalLong.empty() : update(now, view, state);
      OptionalLong oldest =
          now.leads() && mayArchive(now.incarnation())
              ? OptionalLong.of(asLeader.advance(view, now.incarnation(), ServerState.read(open)))
              : ofPrimary;
      if (oldest.isPresent()) {
        instance
            .gate()
            .run(ChangeKind.WAL_RETENTION, () -> state.advanceSlot(open, oldest.getAsLong()));
      }
    } catch (SQLException e) {
      if (!SuperuserSession.isStartingOrStopping(e)) {
        throw e;
      }
    } finally {
      session.finishRound();
    }
  }

  /** Returns the oldest segment that the archive's slot must keep, if this node decides that. */
  private OptionalLong update(Situation now, View view, ArchiveState state)
      throws IOException, SQLException {
    if (state.mode().equals("on") && now.primary()) {
      asStandby.close();
      // The other site's hosts are searched too. After the primary has moved from there, only that
      // site may have the WAL that it has not archived.
      return asPrimary.advance(
          view,
          state,
          Stream.concat(nodes.stream(), instance.config().source().hosts().stream()).toList());
    }
    asPrimary.withdrawFindings();
    if (!state.mode().equals("on")) {
      asStandby.close();
      Set<String> kept = new RetainedSegments(instance.directory().walDirectory()).list();
      if (editor.apply(view, BacklogPlan.planWithoutArchive(kept)) && state.mode().equals("off")) {
        withoutArchive = now.incarnation();
        session.close();
      }
    } else if (now.upstream().isPresent()) {
      asStandby.startPollingPrimary(view, state, now.upstream().get());
    } else if (store.read(view).isPresent()) {
      // Saves what this node has archived as a primary, so that its successor can read it.
      editor.saveBacklog(view);
    }
    // With "always", each node archives all that it receives by itself.
    return now.primary() && state.mode().equals("always")
        ? OptionalLong.of(view.end())
        : OptionalLong.empty();
  }

  /**
   * Creates the {@code .ready} files for what the next primary has to archive. A failure does not
   * hold up the promotion.
   */
  public void preparePromotion(Position end, Timeline next) {
    try {
      if (next.number() > end.timeline().number()) {
        store.takeOverAtPromotion(end, next);
      }
    } catch (IOException e) {
      LOGGER.warn(
          "cannot create the .ready files for unarchived WAL; the agent tries again after the promotion: {}",
          FailureText.describe(e));
    }
  }

  /** Notes what this node has archived, before it follows another or its data are replaced. */
  public void prepareRejoin() {
    store.invalidateViews();
    try {
      store.readOwnStatus();
    } catch (IOException e) {
      LOGGER.debug(
          "cannot read the status files, so some files may be offered to the archive again", e);
    }
  }

  /** Protects a former primary's waiting WAL. A failure does not keep the node from following. */
  public void prepareAttach() {
    try {
      unarchived.saveBeforeFollowing();
    } catch (IOException | SQLException e) {
      LOGGER.warn(
          "cannot set aside the WAL that waits for the archive, so the next restartpoint may remove it: {}",
          FailureText.describe(e));
    }
  }

  @Override
  public void close() {
    store.invalidateViews();
    rounds.enqueue(asStandby::close);
    rounds.enqueue(session::close);
    rounds.shutDown();
    cleanup.shutDown();
  }
}
