package dev.primacy.agent.rebuild;

import dev.primacy.agent.archive.WalArchive;
import dev.primacy.agent.archive.backlog.UnarchivedWal;
import dev.primacy.agent.replication.copy.CloneSlots;
import dev.primacy.agent.replication.copy.CopyProgress;
import dev.primacy.agent.replication.copy.CopySource;
import dev.primacy.agent.replication.copy.LongStatement;
import dev.primacy.agent.server.lifecycle.ReplayUnblocker;
import dev.primacy.agent.server.lifecycle.ServerStarter;
import dev.primacy.agent.server.lifecycle.ServerStopper;
import dev.primacy.api.v1.Copying;
import dev.primacy.core.effect.LocalEffect.Clone;
import dev.primacy.core.effect.LocalEffect.Rewind;
import dev.primacy.core.id.Address;
import dev.primacy.core.order.Goal;
import dev.primacy.core.reconciliation.ChangeKind;
import dev.primacy.core.reconciliation.ReconciliationRunner;
import dev.primacy.core.reconciliation.RepairPlan;
import dev.primacy.core.report.LocalFacts;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.report.Trouble;
import dev.primacy.core.wal.Lsn;
import dev.primacy.monitor.DiskSpace;
import dev.primacy.monitor.IncarnationObservations;
import dev.primacy.os.BackgroundTask;
import dev.primacy.os.Deadline;
import dev.primacy.os.FailureText;
import dev.primacy.os.TaskSupervisor;
import dev.primacy.postgres.LocalInstance;
import dev.primacy.postgres.datadir.DataDirectory;
import dev.primacy.postgres.datadir.DrillMarkerFile;
import dev.primacy.postgres.datadir.StandbyMarkerFile;
import dev.primacy.postgres.disk.DataMover;
import dev.primacy.postgres.gate.TaskWorker;
import dev.primacy.postgres.process.EffectOutcome;
import dev.primacy.postgres.session.ReplayBlockReason;
import dev.primacy.postgres.session.ServerState;
import dev.primacy.postgres.session.SuperuserSession;
import java.io.IOException;
import java.sql.SQLException;
import java.sql.SQLTransientException;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/**
 * Replaces this node's data by a rewind or a clone from another node. This may take hours. The
 * steps that do not touch the present data let observations run meanwhile.
 */
public final class StandbyRebuilder {

  private static final Duration INTERVAL = Duration.ofMillis(20);
  private static final Duration STALL_TIMEOUT = Duration.ofSeconds(10);
  private static final Duration CLIENT_TIMEOUT = Duration.ofSeconds(1);
  private static final Duration CLEAN_STOP_TIMEOUT = Duration.ofMinutes(10);

  private final LocalInstance instance;
  private final IncarnationObservations observations;
  private final CloneSlots slots;
  private final Consumer<Copying> progress;
  private final CloneMethods methods;
  private final RebuildCheck check;
  private final DiskSpaceWait spaceWait;
  private final RewindAttempts attempts = new RewindAttempts();
  private final CloneAttempts clones = new CloneAttempts();
  private final BackgroundTask cleanup = BackgroundTask.create("clone-remains");

  public StandbyRebuilder(
      LocalInstance instance,
      IncarnationObservations observations,
      CloneSlots slots,
      CopyProgress copying) {
    this.instance = instance;
    this.observations = observations;
    this.slots = slots;
    this.progress = done -> copying.record(done, System.nanoTime());
    this.methods = new CloneMethods(instance);
    this.check = new RebuildCheck(instance, copying);
    this.spaceWait = new DiskSpaceWait(instance, observations, progress, attempts);
  }

  /** Takes the options of the next clone from the goal. May be called from any thread. */
  public void recordGoal(Goal goal) {
    methods.recordGoal(goal);
    check.recordGoal(goal);
    if (!(goal instanceof Goal.Rebuild)) {
      clones.reset();
    }
  }

  public boolean hasExhaustedCloneRetries() {
    return clones.isExhausted();
  }

  /** Must be called before the server is started. */
  public void prepareStart() throws IOException {
    check.prepareStart();
  }

  /** Adds to the facts whether rebuilt data cannot start. */
  public LocalFacts addStartFailure(LocalFacts facts) {
    try {
      return methods.isCatchingUp() ? facts : check.addTo(facts);
    } catch (IOException e) {
      return facts.withServer(new ObservedServer.Unresponsive(FailureText.describe(e)));
    }
  }

  public EffectOutcome clone(Clone effect, Deadline deadline) throws IOException, SQLException {
    Optional<Address> source = Address.parse(effect.source());
    if (source.isEmpty() && !effect.source().isEmpty()) {
      return failForInvalidAddress(effect.source());
    }
    awaitCleanup(deadline);
    if (isDone(effect.token()) && !check.hasFailed()) {
      return EffectOutcome.DONE;
    }
    Optional<EffectOutcome> refusal = clones.begin(effect);
    if (refusal.isPresent()) {
      return refusal.get();
    }
    DataDirectoryCloner cloner =
        new DataDirectoryCloner(instance, slots, source, effect.token(), progress);
    EffectOutcome outcome;
    try {
      outcome = attemptClone(cloner, source, effect.token(), deadline);
    } catch (IOException | SQLException e) {
      outcome = EffectOutcome.failed(String.valueOf(e.getMessage()), e);
    }
    return clones.record(outcome, cloner.hasBegunBaseBackup());
  }

  private EffectOutcome attemptClone(
      DataDirectoryCloner cloner, Optional<Address> source, long token, Deadline deadline)
      throws IOException, SQLException {
    EffectOutcome outcome =
        spaceWait.run(
            DiskSpaceWait.Method.CLONE,
            token,
            source,
            deadline,
            () ->
                prepareClone(cloner)
                    .then(() ->
                        source.isEmpty() ? EffectOutcome.DONE : saveUnarchivedWal(source.get()))
                    .then(() ->
                        check.hasFailed()
                            ? repair(cloner, deadline)
                            : catchUpOrReplace(cloner, deadline)));
    if (outcome instanceof EffectOutcome.Failed failed
        && RewindAttempts.lacksSpace(failed)
        && cloner.findFinishedCopy().isEmpty()) {
      // The next attempt does not need this slot, which would make the primary retain WAL.
      return runWithoutLock(() -> {
        slots.releaseAll();
        return outcome;
      });
    }
    return outcome;
  }

  private EffectOutcome catchUpOrReplace(DataDirectoryCloner cloner, Deadline deadline)
      throws IOException, SQLException {
    return instance.lock().runWithoutLock(() -> methods.catchUpFromArchive(cloner, deadline))
        ? EffectOutcome.DONE
        : replaceData(cloner, deadline);
  }

  /** Comes before any replay too, because a restartpoint removes WAL that waits for the archive. */
  private EffectOutcome saveUnarchivedWal(Address source) throws IOException, SQLException {
    return runWithoutLock(() -> {
      new UnarchivedWal(instance).saveForRebuild(source, this::findRecoveryStart);
      return EffectOutcome.DONE;
    });
  }

  private Lsn findRecoveryStart() {
    try {
      return RecoveryWal.read(instance).start();
    } catch (IOException e) {
      return Lsn.ZERO; // damaged data must not hold up their clone, so their WAL is copied
    }
  }

  /**
   * Frees the space of abandoned copies while the node streams. The runner must rest during
   * effects.
   */
  public void addTo(ReconciliationRunner reconciliation) {
    reconciliation.add(
        RepairPlan.CLONE_REMAINS, new CloneLeftovers(instance), new TaskWorker(cleanup));
  }

  /** Waits until a running cleanup has ended, because it would delete the new copy too. */
  private void awaitCleanup(Deadline deadline) throws IOException, SQLException {
    if (!instance.lock().await(deadline, INTERVAL, () -> cleanup.awaitIdle(Duration.ZERO))) {
      throw new IOException("the files of an earlier copy are still being deleted");
    }
  }

  private EffectOutcome repair(DataDirectoryCloner cloner, Deadline deadline)
      throws IOException, SQLException {
    if (instance.lock().runWithoutLock(() -> methods.replayAgain(cloner, deadline))) {
      check.reset(RebuildCheck.Repair.REPLAYED);
      return EffectOutcome.DONE;
    }
    return replaceData(cloner, deadline);
  }

  private EffectOutcome replaceData(DataDirectoryCloner cloner, Deadline deadline)
      throws IOException, SQLException {
    return runWithoutLock(() -> cloner.deleteOldDataIfRequested(deadline))
        .then(() -> runWithoutLock(() -> methods.copy(cloner, deadline)))
        .then(() -> putCopyInPlace(cloner, deadline));
  }

  private EffectOutcome putCopyInPlace(DataDirectoryCloner cloner, Deadline deadline)
      throws IOException, SQLException {
    return runWithoutLock(() -> cloner.prepareSwap(deadline))
        .then(() -> cloner.swapCopyIntoPlace(deadline))
        .then(() -> {
          if (check.hasFailed()) {
            check.reset(RebuildCheck.Repair.CLONED);
          }
          return runWithoutLock(cloner::deleteReplacedData);
        });
  }

  private static EffectOutcome failForInvalidAddress(String source) {
    return EffectOutcome.failed("'" + source + "' is not an address of the form host:port");
  }

  private EffectOutcome runWithoutLock(EffectOutcome.Attempt part)
      throws IOException, SQLException {
    return instance.lock().runWithoutLock(part::run);
  }

  private boolean isDone(long token) throws IOException {
    DataMover.of(instance.config()).recover();
    return instance.directory().inspectContents() instanceof DataDirectory.Contents.Data
        && instance.directory().readToken().equals(OptionalLong.of(token))
        && !new StandbyMarkerFile(instance.directory()).hasDiverged();
  }

  private EffectOutcome prepareClone(DataDirectoryCloner cloner) throws IOException, SQLException {
    if (instance.directory().isBeingBootstrapped()) {
      // An unfinished bootstrap contains no acknowledged commit, so it may be replaced.
      EffectOutcome _ =
          new ServerStopper(instance).stop(Deadline.after(instance.config().times().effect()));
    }
    return cloner.checkReplaceable();
  }

  public EffectOutcome rewind(Rewind effect, Deadline deadline) throws IOException, SQLException {
    Optional<Address> source = Address.parse(effect.source());
    if (source.isEmpty()) {
      return failForInvalidAddress(effect.source());
    }
    awaitCleanup(deadline);
    if (isDone(effect.token())) {
      return EffectOutcome.DONE;
    }
    DrillMarkerFile drill = new DrillMarkerFile(instance.directory());
    if (drill.isUnused()) { // pg_rewind would find nothing to do, and a clone would follow
      new StandbyMarkerFile(instance.directory()).write();
      drill.delete();
      instance.directory().writeToken(effect.token());
      return EffectOutcome.DONE;
    }
    return spaceWait.run(
        DiskSpaceWait.Method.REWIND,
        effect.token(),
        source,
        deadline,
        () -> rewindIfSpaceAllows(source.get(), effect.token(), deadline));
  }

  private EffectOutcome rewindIfSpaceAllows(Address source, long token, Deadline deadline)
      throws IOException, SQLException {
    DataDirectoryRewinder rewinder =
        new DataDirectoryRewinder(instance, slots, source, token, progress);

    Optional<String> wait =
        attempts.findSpaceWait(token, DiskSpace.measureWithState(instance.config()));
    if (wait.isPresent()) {
      return new EffectOutcome.Failed(wait.get(), EffectOutcome.Cause.NO_SPACE);
    }
    attempts.begin(token);
    try {
      EffectOutcome outcome = continueRewind(rewinder, source, token, deadline);
      if (rewinder.isImpossible()) {
        attempts.abort();
      } else if (outcome instanceof EffectOutcome.Failed failed) {
        // Rewound data are kept only after a failure that says nothing about them.
        boolean isKept = findRewoundData().isPresent();
        return recordFailure(
            failed, isKept || deadline.hasPassed() || RewindAttempts.isTransient(failed));
      }
      return outcome;
    } catch (SQLException e) {
      return recordFailure(
          EffectOutcome.failed(String.valueOf(e.getMessage()), e), RewindAttempts.isTransient(e));
    } catch (IOException e) {
      return recordFailure(
          EffectOutcome.failed(String.valueOf(e.getMessage()), e), deadline.hasPassed());
    } finally {
      deleteUnusedJournal();
    }
  }

  /** Begins with the first step that no earlier attempt has finished. */
  private EffectOutcome continueRewind(
      DataDirectoryRewinder rewinder, Address source, long token, Deadline deadline)
      throws IOException, SQLException {
    if (findRewoundData().filter(data -> data.token() == token).isPresent()) {
      return completeAndPutBack(rewinder, source, deadline);
    }
    DataDirectoryCloner cloner =
        new DataDirectoryCloner(instance, slots, Optional.of(source), token, progress);
    if (cloner.findFinishedCopy().isPresent()) {
      return saveUnarchivedWal(source).then(() -> continueClone(cloner, deadline));
    }
    return runWithoutLock(() -> rewinder.checkRewindable(deadline))
        .then(() -> saveUnarchivedWal(source))
        .then(() -> attemptRewind(rewinder, source, deadline));
  }

  /**
   * Goes on with a finished clone, although the effect is a rewind. A restarted agent does not know
   * that the rewind has already failed, and that this clone replaces it.
   */
  private EffectOutcome continueClone(DataDirectoryCloner cloner, Deadline deadline)
      throws IOException, SQLException {
    if (!instance.hasEnded() && instance.directory().runsAsStandby()) {
      EffectOutcome _ =
          new ServerStopper(instance).stop(Deadline.after(instance.config().times().effect()));
    }
    return cloner
        .checkReplaceable()
        .then(() -> runWithoutLock(() -> methods.copy(cloner, deadline)))
        .then(() -> putCopyInPlace(cloner, deadline));
  }

  private Optional<FinishedCopy> findRewoundData() throws IOException {
    return FinishedCopy.find(instance).filter(FinishedCopy::isRewound);
  }

  private void deleteUnusedJournal() throws IOException {
    if (instance.directory().inspectContents() instanceof DataDirectory.Contents.Data) {
      instance.replacementPaths().journal().delete();
      instance.replacementPaths().deleteWorkIfEmpty();
    }
  }

  private EffectOutcome recordFailure(EffectOutcome.Failed attempt, boolean isTransient)
      throws IOException, SQLException {
    EffectOutcome failure;
    try {
      deleteUnusedJournal(); // otherwise its space would count as freed, and end the wait at once
    } finally {
      // Without this record, a clone would follow instead of another rewind.
      failure =
          attempts.recordFailure(
              attempt, isTransient, DiskSpace.measureWithState(instance.config()));
    }
    return runWithoutLock(() -> {
      // The slot would fill the primary's pg_wal, which the rewind copies.
      if (attempts.waitsForSpace() && WalArchive.of(instance).isConfigured()) {
        slots.releaseAll();
      }
      return failure;
    });
  }

  /** Adds to the facts whether a rewind has failed or was interrupted, and can be tried again. */
  public LocalFacts addRewindState(LocalFacts facts) {
    if (methods.isCatchingUp()) {
      // The server's WAL still grows, so the server must not look like a detached standby.
      return facts.withServer(ObservedServer.Unresponsive.replayingArchive());
    }
    boolean hasData = facts.systemId().isPresent();
    try {
      return facts.withRewindPending(
          attempts.isPending(
              hasData,
              !hasData
                  && (instance.replacementPaths().journal().findInterruptedRewind().isPresent()
                      || findRewoundData().isPresent())));
    } catch (IOException e) {
      return facts.withTrouble(
          Trouble.Kind.CHECK_FAILED,
          "cannot read the journal of the last rewind: " + e.getMessage());
    }
  }

  private EffectOutcome attemptRewind(
      DataDirectoryRewinder rewinder, Address source, Deadline deadline)
      throws IOException, SQLException {
    if (deadline.hasPassed()) {
      return EffectOutcome.failed("the rewind was cancelled before it began");
    }

    return runWithoutLock(
            () -> {
              CloneLeftovers remains = new CloneLeftovers(instance);
              if (!rewinder.isRepeated() && remains.exist()) {
                remains.delete(); // the rewind may need their space
              }
              slots.reserve(source);
              return rewinder.awaitFreeConnection(deadline);
            })
        .then(() ->
            rewinder.isRepeated() ? EffectOutcome.DONE : replayAndStopCleanly(source, deadline))
        .then(() -> runWithoutLock(() -> prepareRewind(rewinder, deadline)))
        .then(() -> rewinder.moveAside(deadline))
        .then(() -> runWithoutLock(() -> rewinder.rewind(deadline)))
        .then(() -> completeAndPutBack(rewinder, source, deadline));
  }

  private EffectOutcome prepareRewind(DataDirectoryRewinder rewinder, Deadline deadline)
      throws IOException, SQLException {
    return new UnarchivedWal(instance).setAsideAgainOnFailure(() -> rewinder.prepare(deadline));
  }

  /**
   * After a failover, {@code source} is another server than the one that {@code pg_rewind} read.
   */
  private EffectOutcome completeAndPutBack(
      DataDirectoryRewinder rewinder, Address source, Deadline deadline)
      throws IOException, SQLException {
    FinishedCopy rewound =
        findRewoundData().orElseThrow(() -> new IOException("the rewound data are gone"));
    CopyCompletion completion =
        new CopyCompletion(instance, slots, Optional.of(source), progress, deadline);
    return runWithoutLock(() -> completion.complete(rewound))
        .then(() -> rewinder.putBack(rewound.data()));
  }

  /**
   * Replays the server's own WAL to its end and stops the server cleanly. {@code pg_rewind} reads
   * the WAL end from the control file, which after a crash shows only the last checkpoint.
   */
  private EffectOutcome replayAndStopCleanly(Address source, Deadline deadline)
      throws IOException, SQLException {
    progress.accept(CopyProgress.ofPhase("replaying its own WAL"));
    EffectOutcome started = new ServerStarter(instance, observations).startDetached(deadline);
    if (instance.findPostmaster().flatMap(observations::findClosedStandbyWalEnd).isPresent()) {
      return stopAndWait(deadline); // it lets nobody in, but has replayed all its WAL
    }
    return started
        .then(() -> awaitReplayed(deadline))
        .then(() -> runWithoutLock(() -> runCheckpoints(source, deadline)))
        .then(() -> stopAndWait(deadline));
  }

  private EffectOutcome awaitReplayed(Deadline deadline) throws IOException, SQLException {
    Lsn before = Lsn.ZERO;
    while (!instance
        .lock()
        .await(deadline.limitTo(STALL_TIMEOUT), INTERVAL, this::hasReplayEnded)) {
      ServerState state = instance.readState();
      if (deadline.hasPassed() || state.replayed().equals(before)) {
        throw buildNotYetFailure(
            "replayed its own WAL"
                + state.heldUp().map(why -> " (" + why.words() + ")").orElse(""));
      }
      before = state.replayed();
    }
    return EffectOutcome.doneIf(
        instance.findPostmaster().isPresent(),
        "the server exited while it replayed its own WAL; see " + instance.config().serverLog());
  }

  private boolean hasReplayEnded() throws IOException {
    try {
      ServerState state = instance.readState();
      if (state.heldUp().filter(ReplayBlockReason.PAUSED::equals).isPresent()) {
        ReplayUnblocker.resume(instance.session());
      } else if (state.heldUp().filter(ReplayBlockReason.IN_CONFLICT::equals).isPresent()) {
        ReplayUnblocker.terminateBlockingSessions(instance.session());
      }
      return state.parkedAt().isPresent();
    } catch (SQLException e) {
      return instance.findPostmaster().isEmpty(); // otherwise it is only slow
    }
  }

  /** A source of version 15 writes its checkpoint while this server writes its restartpoint. */
  private EffectOutcome runCheckpoints(Address source, Deadline deadline)
      throws IOException, SQLException {
    progress.accept(CopyProgress.ofPhase("waiting for checkpoints"));
    CompletableFuture<EffectOutcome> remote =
        TaskSupervisor.supplyAsync(
            "source-checkpoint",
            () -> {
              try {
                CopySource from = new CopySource(instance.config(), source);
                return instance
                    .gate()
                    .call(ChangeKind.ROLE, () -> from.runCheckpoint(deadline))
                    .orElse(EffectOutcome.DONE);
              } catch (IOException | SQLException e) {
                return EffectOutcome.DONE; // the rewinder asks again, and reports the error
              }
            });
    try {
      EffectOutcome local = forceRestartpoint(deadline);
      return remote.join().then(() -> local);
    } finally {
      var _ = remote.join();
    }
  }

  /**
   * Makes the restartpoint that the stop would make, while a slot keeps the WAL that the rewind
   * reads. Only a stop without a restartpoint writes the true WAL end into the control file.
   */
  private EffectOutcome forceRestartpoint(Deadline deadline) throws IOException, SQLException {
    try (SuperuserSession session = SuperuserSession.open(instance.config(), STALL_TIMEOUT)) {
      session.execute(
          """
          select pg_create_physical_replication_slot('primacy_rewind_' || pg_backend_pid(), true, true)
          where (select count(*) from pg_replication_slots) < current_setting('max_replication_slots')::int
          """);
      session.disableTimeout();
      return EffectOutcome.doneIf(
          LongStatement.run(() -> session.execute("checkpoint"), deadline),
          "the rewind was cancelled before it began");
    }
  }

  /**
   * Nobody needs the WAL that the rewind discards, so no client may hold up the stop. PostgreSQL
   * would wait forever for a cascading standby that has more WAL than this server.
   */
  private EffectOutcome stopAndWait(Deadline deadline) throws IOException, SQLException {
    progress.accept(CopyProgress.ofPhase("stopping PostgreSQL"));
    ServerStopper stopper = new ServerStopper(instance);
    EffectOutcome _ = stopper.beginCleanStop(); // it may just have ended by itself

    Deadline limit = deadline.limitTo(CLEAN_STOP_TIMEOUT);
    while (!instance.lock().await(limit.limitTo(CLIENT_TIMEOUT), INTERVAL, instance::hasEnded)) {
      if (limit.hasPassed()) {
        throw buildNotYetFailure("stopped");
      }
      stopper.terminateAwaitedClients();
    }
    return EffectOutcome.DONE;
  }

  private SQLException buildNotYetFailure(String what) {
    return new SQLTransientException(
        "the server has not yet %s; the agent tries again; see %s"
            .formatted(what, instance.config().serverLog()));
  }
}
