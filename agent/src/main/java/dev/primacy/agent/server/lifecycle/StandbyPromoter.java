package dev.primacy.agent.server.lifecycle;

import dev.primacy.agent.archive.backlog.Archiver;
import dev.primacy.agent.replication.logical.SynchronizedStandbySlots;
import dev.primacy.agent.replication.logical.UnsafeSlots;
import dev.primacy.core.effect.LocalEffect.Promote;
import dev.primacy.core.wal.Lsn;
import dev.primacy.core.wal.Position;
import dev.primacy.core.wal.Timeline;
import dev.primacy.monitor.WalEndFinder;
import dev.primacy.os.Deadline;
import dev.primacy.os.linux.Libc;
import dev.primacy.postgres.LocalInstance;
import dev.primacy.postgres.ServerStateLock;
import dev.primacy.postgres.SettingsWriter;
import dev.primacy.postgres.datadir.StandbyMarkerFile;
import dev.primacy.postgres.process.EffectOutcome;
import dev.primacy.postgres.process.Postmaster;
import dev.primacy.postgres.session.ReplayBlockReason;
import dev.primacy.postgres.session.ServerState;
import dev.primacy.postgres.session.SuperuserSession;
import dev.primacy.postgres.wal.CompleteWalRecords;
import dev.primacy.postgres.wal.HistoryFiles;
import dev.primacy.postgres.wal.Segments;
import java.io.IOException;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Promotes a detached standby to primary on exactly the ordered timeline. It prepares the history
 * files, loads the durability rule, promotes at once, and then restores {@code standby.signal}.
 *
 * <p>A promotion has one attempt in its epoch. So it waits for a server that runs but does not
 * answer, until the managers give a newer order.
 */
public final class StandbyPromoter {

  // More frequent queries take a processor from the promotion itself.
  private static final Duration INTERVAL = Duration.ofMillis(4);
  // A standby that has just lost its upstream sleeps before it notices the promotion. A reload
  // wakes it.
  private static final Duration WAKE_INTERVAL = Duration.ofMillis(20);
  private static final long CHECKED_AT_ONCE = 16 << 20; // bytes

  private static final Duration SAMPLE_INTERVAL = Duration.ofSeconds(5);

  private final LocalInstance instance;
  // How long recovery may stall in a server that answers. It doubles after each such failure.
  private Duration stallTimeout;

  public StandbyPromoter(LocalInstance instance) {
    this.instance = instance;
    this.stallTimeout = instance.config().times().busyTimeout().multipliedBy(2);
  }

  public EffectOutcome ensurePromoted(Promote effect, Deadline deadline)
      throws SQLException, IOException {
    ServerState state = readState();
    if (!state.inRecovery()) {
      instance.directory().putStandbySignal();
      return EffectOutcome.doneIf(
          isOnTimeline(effect.timeline(), state),
          "the server is already a primary, on another timeline");
    }
    if (state.receiver()
        || state.mayRestoreFromArchive()
        || !state.settings().primaryConninfo().isBlank()) {
      return EffectOutcome.failed(
          "the server may still receive WAL from another node or an archive");
    }
    Optional<Position> end =
        WalEndFinder.findEndUpTo(instance.directory(), WalEndFinder.findReceivedEnd(state), state);
    if (end.isEmpty()) {
      return EffectOutcome.failed("no WAL file contains the end of its WAL");
    }
    if (checkUnreplayedWal(end.get(), state, deadline) instanceof EffectOutcome.Failed failed) {
      return failed;
    }
    try (RecycledSegments recycled = new RecycledSegments()) {
      Segments segments = new Segments(instance.directory().walDirectory());
      recycled.delete(segments, end.get(), state.settings().segmentBytes());
      return prepareAndPromote(effect, state, deadline);
    }
  }

  private EffectOutcome prepareAndPromote(Promote effect, ServerState state, Deadline deadline)
      throws SQLException, IOException {
    UnsafeSlots slots = new UnsafeSlots(instance);
    boolean holdsConsumers = runWithRetries(() -> slots.mayNeedDropAfter(effect.timeline()));
    // The history files are prepared before the rule is loaded. If somebody promotes the server by
    // hand after that, it begins the ordered timeline. The commits that the rule acknowledges there
    // then count.
    EffectOutcome promoted =
        prepareHistoryFiles(effect, findLastWrittenTimeline(state))
            .then(() -> runWithRetries(() -> loadRule(effect, holdsConsumers)))
            .then(() -> promote(deadline))
            .then(() -> verifyTimeline(effect.timeline()));
    if (!holdsConsumers) {
      return promoted;
    }
    // If this is interrupted, the rule counts as not loaded, and its next load drops the slots.
    return promoted
        .then(() -> slots.drop(Deadline.after(instance.config().times().effect())))
        .then(() -> loadRule(effect, false));
  }

  /**
   * Reads the WAL that the server has received but not replayed. PostgreSQL would take a damaged or
   * missing record for the end of its WAL, and become primary without the commits behind it.
   */
  private EffectOutcome checkUnreplayedWal(Position end, ServerState state, Deadline deadline)
      throws SQLException, IOException {
    int timeline = end.timeline().number();
    Lsn upTo = end.lsn();
    CompleteWalRecords records =
        new CompleteWalRecords(
            instance.directory().walDirectory(), state.settings().segmentBytes());
    Lsn checked = state.replayed();
    while (checked.isBefore(upTo)) {
      Lsn from = checked;
      Lsn until = new Lsn(Math.min(upTo.value(), from.value() + CHECKED_AT_ONCE));
      Lsn intact =
          instance.lock().runWithoutLock(() -> records.findIntactEnd(timeline, from, until));
      // PostgreSQL may have replayed more meanwhile, and removed those files.
      Lsn replayed = intact.isBefore(upTo) ? readState().replayed() : intact;
      checked = replayed.isAfter(intact) ? replayed : intact;
      if (deadline.isCancelled()) {
        return EffectOutcome.failed("a newer command from the managers cancelled the promotion");
      }
      if (checked.equals(from)) {
        return EffectOutcome.failed(
            ("it has received WAL up to %s, but the WAL after %s is damaged or missing in %s; writes wait"
                    + " for a node that has every commit; check that disk; see: primacy explain")
                .formatted(upTo, intact, instance.directory().walDirectory()));
      }
    }
    return EffectOutcome.DONE;
  }

  private int findLastWrittenTimeline(ServerState state) throws IOException {
    return WalEndFinder.findEndUpTo(instance.directory(), state.replayed(), state)
        .map(end -> end.timeline().number())
        .orElse(instance.directory().historyFiles().findNewestNumber());
  }

  /**
   * Prepares the history files, so that the promotion begins exactly the wanted timeline.
   *
   * @param written number of the timeline on which the server's WAL ends
   */
  EffectOutcome prepareHistoryFiles(Promote effect, int written) throws IOException {
    Timeline wanted = effect.timeline();
    HistoryFiles history = instance.directory().historyFiles();
    if (history.exists(wanted.number())) {
      return EffectOutcome.failed("timeline " + wanted + " already has a history file");
    }
    int own = history.findNewestNumber();
    // Timeline numbers only rise: PostgreSQL would take a higher number than the ordered one.
    if (own >= wanted.number()) {
      return EffectOutcome.failed("the server is already on timeline " + own);
    }
    history.setOfOtherSite(false);
    new StandbyMarkerFile(instance.directory()).delete();
    history.prepareForPromotion(written, wanted, effect.skipped());
    return EffectOutcome.DONE;
  }

  private EffectOutcome loadRule(Promote effect, boolean holdsConsumers)
      throws SQLException, IOException {
    Map<String, String> settings =
        new TreeMap<>(SynchronizedStandbySlots.buildSettingsForRule(instance, effect.rule()));
    if (holdsConsumers) {
      settings.putAll(SynchronizedStandbySlots.buildStandbySettings(instance));
    }
    return new SettingsWriter(instance)
        .writeAndReload(
            settings, instance.lock().createDeadline(instance.config().times().busyTimeout()));
  }

  /**
   * Does what {@code pg_ctl promote} does. This method needs no answer from the server, which could
   * come too late.
   */
  private EffectOutcome promote(Deadline deadline) throws SQLException, IOException {
    Optional<Postmaster> postmaster = instance.findPostmaster();
    if (postmaster.isEmpty()) {
      return EffectOutcome.failed("PostgreSQL has exited; see " + instance.config().serverLog());
    }
    instance.directory().requestPromotion();
    postmaster.get().signal(Libc.SIGUSR1);
    try {
      EffectOutcome ended = runWithRetries(() -> awaitEndOfRecovery(postmaster.get(), deadline));
      if (ended instanceof EffectOutcome.Done || !deadline.isCancelled()) {
        return ended;
      }
    } catch (SQLException e) {
      if (!deadline.isCancelled()) {
        throw e;
      }
    }
    // Otherwise the server would complete the promotion, although its order is no longer valid.
    EffectOutcome _ =
        new ServerStopper(instance).stop(Deadline.after(instance.config().times().effect()));
    instance.directory().putStandbySignal();
    return EffectOutcome.failed("a newer command from the managers cancelled the promotion");
  }

  /**
   * Waits until recovery ends, for as long as replay advances or the startup process works. No
   * other node would be ready sooner.
   */
  private EffectOutcome awaitEndOfRecovery(Postmaster postmaster, Deadline deadline)
      throws SQLException, IOException {
    SuperuserSession session = instance.session();
    ServerStateLock lock = instance.lock();
    Deadline end = lock.createDeadline(stallTimeout);
    Deadline nextSample = Deadline.after(SAMPLE_INTERVAL);
    Lsn replayed = Lsn.ZERO;
    long ticks = 0;
    while (!lock.await(end.limitTo(WAKE_INTERVAL), INTERVAL, () -> !isInRecovery(session))) {
      if (end.hasPassed()) {
        stallTimeout = deadline.isCancelled() ? stallTimeout : stallTimeout.multipliedBy(2);
        return EffectOutcome.failed(
            "the promotion did not end, and replay made no progress; see "
                + instance.config().serverLog());
      }
      ServerState state = instance.readState();
      if (state.replayed().isAfter(replayed)) {
        replayed = state.replayed();
        end = lock.createDeadline(stallTimeout);
      } else if (state.heldUp().filter(ReplayBlockReason.IN_CONFLICT::equals).isPresent()) {
        ReplayUnblocker.terminateBlockingSessions(
            session); // a promotion ends only pauses and delays by itself
      }
      // A reload makes every process of the server read its files, so it is sent only if needed.
      if (state.parkedAt().isPresent() || state.heldUp().isPresent()) {
        SettingsWriter.reload(postmaster);
      } else if (nextSample.hasPassed()) {
        long used = postmaster.readStartupCpuTicks();
        end = used > ticks ? lock.createDeadline(stallTimeout) : end;
        ticks = used;
        nextSample = Deadline.after(SAMPLE_INTERVAL);
      }
    }
    return EffectOutcome.DONE;
  }

  private static boolean isInRecovery(SuperuserSession session) throws SQLException {
    return session.queryOne("select pg_is_in_recovery()", row -> row.getBoolean(1));
  }

  /** Reads the server's state, however long the server takes to answer. */
  public ServerState readState() throws SQLException, IOException {
    return runWithRetries(instance::readState);
  }

  /**
   * Repeats a step whose session was lost or too slow, while the same postmaster runs and the order
   * is valid. The agent reports between the attempts.
   */
  private <T> T runWithRetries(ServerStateLock.ServerAction<T> step)
      throws SQLException, IOException {
    Optional<Postmaster> postmaster = instance.findPostmaster();
    while (true) {
      try {
        return step.run();
      } catch (SQLException e) {
        Deadline pause = instance.lock().createDeadline(WAKE_INTERVAL);
        boolean _ = instance.lock().await(pause, WAKE_INTERVAL, () -> false);
        if (!SuperuserSession.isLost(e)
            || pause.isCancelled()
            || postmaster.filter(Postmaster::isAlive).isEmpty()) {
          throw e;
        }
      }
    }
  }

  /**
   * Checks that the server is on the ordered timeline. Otherwise stops it, because commits on
   * another timeline must not count.
   */
  EffectOutcome verifyTimeline(Timeline ordered) throws SQLException, IOException {
    instance.directory().putStandbySignal();
    ServerState state = readState();
    if (isOnTimeline(ordered, state)) {
      HistoryFiles history = instance.directory().historyFiles();
      if (history.restoreOriginal(history.readForks(ordered.number()).getLast().timeline())) {
        Archiver.wake(instance);
      }
      return EffectOutcome.DONE;
    }
    instance.findPostmaster().ifPresent(p -> p.signal(Libc.SIGQUIT));
    return EffectOutcome.failed(
        "another program promoted the server to timeline %d instead of %s, so it was stopped"
            .formatted(state.timeline().orElse(0), ordered));
  }

  private boolean isOnTimeline(Timeline wanted, ServerState state) throws IOException {
    return state.timeline().isPresent()
        && instance
            .directory()
            .historyFiles()
            .readTimeline(state.timeline().getAsInt())
            .equals(wanted);
  }
}
