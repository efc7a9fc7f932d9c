package dev.primacy.agent.local;

import dev.primacy.agent.adoption.ServerAdoption;
import dev.primacy.agent.adoption.release.ServerRelease;
import dev.primacy.agent.archive.backlog.ArchiverHandover;
import dev.primacy.agent.archive.backlog.BacklogKeeper;
import dev.primacy.agent.archive.timeline.TimelineWatch;
import dev.primacy.agent.rebuild.StandbyRebuilder;
import dev.primacy.agent.replication.slots.SlotKeeper;
import dev.primacy.agent.server.lifecycle.ClosedStandbyPromotion;
import dev.primacy.agent.server.lifecycle.ClusterBootstrapper;
import dev.primacy.agent.server.lifecycle.DrillServer;
import dev.primacy.agent.server.lifecycle.InterruptedPromotion;
import dev.primacy.agent.server.lifecycle.PrimaryDrainer;
import dev.primacy.agent.server.lifecycle.ServerLogExcerpt;
import dev.primacy.agent.server.lifecycle.ServerStarter;
import dev.primacy.agent.server.lifecycle.ServerStopper;
import dev.primacy.agent.server.lifecycle.StandbyAttacher;
import dev.primacy.agent.server.lifecycle.StandbyPromoter;
import dev.primacy.agent.server.lifecycle.SynchronizedCopies;
import dev.primacy.agent.server.lifecycle.UnloggedTables;
import dev.primacy.agent.server.lifecycle.UpstreamIpAddress;
import dev.primacy.agent.server.settings.CatalogReconciler;
import dev.primacy.agent.server.settings.DurabilityRuleLoader;
import dev.primacy.agent.server.settings.HostSettingsWatch;
import dev.primacy.agent.server.settings.ReceivedConfiguration;
import dev.primacy.agent.server.tls.TlsWatch;
import dev.primacy.core.config.ServerRole;
import dev.primacy.core.effect.LocalEffect;
import dev.primacy.core.effect.LocalEffect.Attach;
import dev.primacy.core.effect.LocalEffect.Checkpoint;
import dev.primacy.core.effect.LocalEffect.Clone;
import dev.primacy.core.effect.LocalEffect.CreateDatabaseCluster;
import dev.primacy.core.effect.LocalEffect.Detach;
import dev.primacy.core.effect.LocalEffect.LoadRule;
import dev.primacy.core.effect.LocalEffect.Promote;
import dev.primacy.core.effect.LocalEffect.Rewind;
import dev.primacy.core.effect.LocalEffect.StartDetached;
import dev.primacy.core.effect.LocalEffect.Stop;
import dev.primacy.core.effect.LocalEffect.StopCleanly;
import dev.primacy.core.effect.LocalEffect.WriteMarker;
import dev.primacy.core.effect.LongRunningEffects;
import dev.primacy.core.reconciliation.ChangeKind;
import dev.primacy.core.wal.Lsn;
import dev.primacy.core.wal.Position;
import dev.primacy.fencing.StandbyDetacher;
import dev.primacy.monitor.IncarnationObservations;
import dev.primacy.monitor.WalEndFinder;
import dev.primacy.os.Deadline;
import dev.primacy.postgres.EpochMarkerTable;
import dev.primacy.postgres.LocalInstance;
import dev.primacy.postgres.datadir.DataDirectory;
import dev.primacy.postgres.process.EffectOutcome;
import dev.primacy.postgres.process.Postmaster;
import dev.primacy.postgres.session.Checkpoints;
import dev.primacy.postgres.session.ServerState;
import java.io.IOException;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Locale;
import java.util.Optional;
import java.util.function.LongConsumer;
import java.util.function.Supplier;

/** Carries out the controller's {@link LocalEffect}s on the real server, one at a time. */
record EffectRunner(
    LocalInstance instance,
    IncarnationObservations observations,
    ReceivedConfiguration configuration,
    HostSettingsWatch hostSettings,
    Supplier<ServerAdoption> adoption,
    EpochMarkerTable marker,
    Checkpoints checkpoints,
    TlsWatch tls,
    UpstreamIpAddress ipAddress,
    UnloggedTables unlogged,
    CatalogReconciler catalog,
    SlotKeeper slots,
    BacklogKeeper backlog,
    TimelineWatch timelines,
    ArchiverHandover handover,
    PrimaryDrainer drainer,
    StandbyRebuilder rebuilder,
    LongConsumer onCleanStop,
    StandbyPromoter promoter) {
  // A release waits this long for unfinished changes. No report is sent meanwhile, so the wait is
  // only one heartbeat long. If it times out, the controller repeats the release.
  private static final Duration UNFINISHED_CHANGES_TIMEOUT = Duration.ofMillis(250);

  EffectOutcome perform(LocalEffect effect) {
    instance.lock().beginEffect();
    return describeMissingConfiguration(effect)
        .map(EffectOutcome::failed)
        .orElseGet(() -> attempt(effect));
  }

  /** A database is created only with the newest configuration, and no server starts without any. */
  private Optional<String> describeMissingConfiguration(LocalEffect effect) {
    boolean isFirst = !instance.config().hasClusterConfiguration();
    if (isFirst && effect instanceof Clone) {
      var _ =
          configuration
              .awaitCheck(); // a copy takes long, and can go on while a mistake is corrected
    }
    return effect instanceof CreateDatabaseCluster || (isFirst && effect instanceof StartDetached)
        ? configuration.awaitCheck()
        : Optional.empty();
  }

  private EffectOutcome attempt(LocalEffect effect) {
    Duration time = timeoutFor(effect);
    Deadline deadline =
        LongRunningEffects.includes(effect)
            ? instance.lock().createDeadline(time)
            : Deadline.after(time);
    try {
      return instance
          .gate()
          .call(
              ChangeKind.of(effect),
              () -> instance.lock().runEffect(() -> executeLocked(effect, deadline)))
          .orElseGet(() ->
              EffectOutcome.failed(
                  "the node is " + instance.gate().mode().name().toLowerCase(Locale.ROOT)));
    } catch (IOException | SQLException e) {
      return EffectOutcome.failed(String.valueOf(e.getMessage()));
    }
  }

  private Duration timeoutFor(LocalEffect effect) {
    return switch (effect) {
      case CreateDatabaseCluster _ -> instance.config().times().bootstrap();
      case Promote _, StartDetached _, LocalEffect.TakeOver _, LocalEffect.LetGo _ ->
          instance.config().times().busyTimeout();
      case Clone _, Rewind _, LocalEffect.OpenDrill _ -> instance.config().times().copy();
      case LocalEffect.Drain _ ->
          PrimaryDrainer.DRAIN_TIMEOUT.plus(instance.config().times().effect());
      case Stop _, StopCleanly _, Checkpoint _, Detach _, Attach _, LoadRule _, WriteMarker _ ->
          instance.config().times().effect();
    };
  }

  /**
   * Returns the time limit for single answers during an effect. A copy takes hours, but its queries
   * must not, because observations wait for them.
   */
  private Duration queryTimeoutFor(LocalEffect effect) {
    if (effect instanceof LocalEffect.Drain) {
      return PrimaryDrainer.DRAIN_TIMEOUT; // its commit may wait for a slow disk
    }
    return effect instanceof CreateDatabaseCluster
        ? timeoutFor(effect)
        : instance.config().times().effect();
  }

  private EffectOutcome executeLocked(LocalEffect effect, Deadline deadline)
      throws IOException, SQLException {
    instance.setQueryTimeout(queryTimeoutFor(effect));
    try {
      if (effect instanceof Attach && isWarmStandby()) {
        return new ServerStopper(instance)
            .stop(deadline)
            .then(() ->
                EffectOutcome.failed(
                    "another node has become primary, so PostgreSQL starts again as a hot standby"));
      }
      refreshIncarnation();
      findRoleAfter(effect).ifPresent(instance::setRole);
      if (effect instanceof CreateDatabaseCluster
          || effect instanceof LocalEffect.TakeOver
          || effect instanceof StartDetached
          || effect instanceof Clone
          || effect instanceof Rewind) {
        tls.prepare();
      }
      if (effect instanceof Attach || effect instanceof Clone || effect instanceof Rewind) {
        backlog.prepareRejoin();
        timelines.stop();
      }
      if (effect instanceof Attach) {
        backlog.prepareAttach();
      }
      if (effect instanceof Clone
          || effect instanceof Rewind
          || effect instanceof LocalEffect.LetGo) {
        unlogged.discard();
      }
      if ((effect instanceof Detach || effect instanceof Promote || effect instanceof WriteMarker)
          && instance.findPostmaster().filter(Postmaster::acceptsSessions).isPresent()
          && findClosedStandbyWalEnd().isEmpty()) {
        instance.lockHolders().terminateTopHolderIfFull();
      }
      if (effect instanceof LocalEffect.TakeOver) {
        // The adoption records the timeline IDs that this agent has reported, so they must not
        // change.
        instance.directory().historyFiles().saveObservedIds();
      }
      return execute(effect, deadline);
    } finally {
      instance.setQueryTimeout(instance.config().times().observation());
      instance.closeSpareSession();
    }
  }

  /** Each server starts as a standby, except for the first of a new cluster, and a drill's. */
  private static Optional<ServerRole> findRoleAfter(LocalEffect effect) {
    return switch (effect) {
      case CreateDatabaseCluster _, LocalEffect.OpenDrill _ -> Optional.of(ServerRole.PRIMARY);
      case LocalEffect.TakeOver step ->
          Optional.of(step.isForPrimary() ? ServerRole.PRIMARY : ServerRole.STANDBY);
      case StartDetached _, Clone _, Rewind _ -> Optional.of(ServerRole.STANDBY);
      default -> Optional.empty();
    };
  }

  private EffectOutcome execute(LocalEffect effect, Deadline deadline)
      throws IOException, SQLException {
    return switch (effect) {
      case CreateDatabaseCluster step ->
          new ClusterBootstrapper(instance, observations).run(step.token(), deadline);
      case LocalEffect.TakeOver step -> adoption.get().takeOver(step, deadline);
      case StartDetached _ -> startServer(deadline);
      case Stop _ -> new ServerStopper(instance).stop(deadline);
      case StopCleanly _ -> beginCleanStop();
      case LocalEffect.Drain(var terms) ->
          drainer.drain(terms, deadline) ? EffectOutcome.DONE : beginCleanStop();
      case Checkpoint step ->
          checkpoints.begin(
              step,
              observations.incarnation(),
              _ -> {
                timelines.searchArchiveBeforeSwitchover();
                handover.prepare();
              });
      case Detach _ -> new StandbyDetacher(instance, observations).detach(deadline);
      // A standby that catches up keeps its copies of the slots, which it needs as the next
      // primary. At another site, a slot with this node's name is missing, or belongs to that
      // site's node of the same name.
      case Attach step when step.upstream().isForCatchUp() || step.upstream().isOtherSite() ->
          new StandbyAttacher(instance, ipAddress, slots.expectedSlot())
              .attach(step, observations, deadline);
      case Attach step ->
          (step.upstream().isStandby() && findClosedStandbyWalEnd().isEmpty()
                  ? new SynchronizedCopies(instance).remove(deadline)
                  : EffectOutcome.DONE)
              .then(() ->
                  new StandbyAttacher(instance, ipAddress, slots.expectedSlot())
                      .attach(step, observations, deadline));
      case LocalEffect.OpenDrill step ->
          new DrillServer(instance, observations).open(step, deadline);
      case Promote step -> promote(step, deadline);
      case LoadRule step -> loadDurabilityRule(step, deadline);
      case WriteMarker step -> commitMarker(step);
      case LocalEffect.LetGo step -> releaseServer(step, deadline);
      case Rewind step ->
          (isWarmStandby() ? new ServerStopper(instance).stop(deadline) : EffectOutcome.DONE)
              .then(() -> rebuilder.rewind(step, deadline));
      case Clone step ->
          adoption
              .get()
              .takeOverBeforeClone(step, deadline)
              .then(() -> rebuilder.clone(step, deadline));
    };
  }

  private EffectOutcome beginCleanStop() throws IOException {
    onCleanStop.accept(observations.incarnation());
    handover.beginStop();
    return new ServerStopper(instance).beginCleanStop();
  }

  /**
   * A start whose postmaster runs has not failed: recovery may take hours, and observations show
   * its end.
   */
  private EffectOutcome startServer(Deadline deadline) throws IOException, SQLException {
    if (instance.hasEnded()
        && instance.directory().inspectContents() instanceof DataDirectory.Contents.Data) {
      unlogged.prepareStart();
      rebuilder.prepareStart();
    }
    EffectOutcome started = new ServerStarter(instance, observations).startAsCandidate(deadline);
    return instance.findPostmaster().filter(p -> p.isStarting() || p.isWarmStandby()).isPresent()
        ? EffectOutcome.DONE
        : started;
  }

  /** A change that still runs could create a slot or a .ready file again. */
  private EffectOutcome releaseServer(LocalEffect.LetGo step, Deadline deadline)
      throws IOException, SQLException {
    return EffectOutcome.doneIf(
            deadline
                .limitTo(UNFINISHED_CHANGES_TIMEOUT)
                .await(
                    Duration.ofMillis(10), () -> instance.gate().findUnfinishedChange().isEmpty()),
            "an earlier change of the server has not ended yet")
        .then(() -> new ServerRelease(instance).run(step, deadline));
  }

  private Optional<Position> findClosedStandbyWalEnd() throws IOException {
    return instance.recentPostmaster().flatMap(observations::findClosedStandbyWalEnd);
  }

  private boolean isWarmStandby() throws IOException {
    return instance.findPostmaster().filter(Postmaster::isWarmStandby).isPresent();
  }

  private void refreshIncarnation() throws IOException {
    observations.resetIfNew(instance.findPostmaster().map(Postmaster::incarnation).orElse(0L));
  }

  private EffectOutcome promote(Promote step, Deadline deadline) throws IOException, SQLException {
    if (observations.provenRule().filter(p -> p.number() == step.number()).isPresent()) {
      return EffectOutcome.DONE;
    }
    catalog.postpone();
    ServerLogExcerpt serverLog = ServerLogExcerpt.startAtCurrentEnd(instance.config());
    try {
      Optional<Position> end = findFinalWalEnd();
      unlogged.beginPromotion(end);
      return new InterruptedPromotion(instance)
          .checkBeforePromotion(step.timeline(), end, deadline)
          .then(() -> promoteNow(step, deadline));
    } catch (SQLException e) {
      return EffectOutcome.failed(
          "PostgreSQL exited: " + serverLog.findRecoveryFailure().orElseThrow(() -> e));
    } finally {
      unlogged.finishPromotion();
    }
  }

  private EffectOutcome promoteNow(Promote step, Deadline deadline)
      throws IOException, SQLException {
    hostSettings.loadPrimarySettings();
    Optional<Position> closedEnd = findClosedStandbyWalEnd();
    if (closedEnd.isPresent()) {
      backlog.preparePromotion(closedEnd.get(), step.timeline());
      return new ClosedStandbyPromotion(instance).run(step, closedEnd.get());
    }
    ServerState state = promoter.readState();
    boolean waiting = state.inRecovery();
    if (waiting && backlog.mayArchive(observations.incarnation())) {
      WalEndFinder.findEndUpTo(instance.directory(), WalEndFinder.findReceivedEnd(state), state)
          .ifPresent(end -> backlog.preparePromotion(end, step.timeline()));
    }
    EffectOutcome promoted = promoter.ensurePromoted(step, deadline);
    // If the server was a primary already, the rule that its processes use is unknown. A later
    // LoadRule proves it.
    if (waiting && promoted instanceof EffectOutcome.Done) {
      // The rule was set in recovery and read back, so each process that started since then uses
      // it.
      Lsn barrier = WalEndFinder.findFlushedEnd(instance.directory(), promoter.readState());
      observations.recordProvenRule(
          new IncarnationObservations.Proven(step.number(), step.rule(), barrier));
      new DurabilityRuleLoader(instance).saveProvenRule(step.rule());
    }
    return promoted;
  }

  /** Returns the WAL end of a standby that receives no more WAL; empty if it is not known. */
  private Optional<Position> findFinalWalEnd() throws IOException, SQLException {
    if (findClosedStandbyWalEnd().isPresent()) {
      return findClosedStandbyWalEnd();
    }
    ServerState state = promoter.readState();
    Optional<Lsn> end = state.inRecovery() ? observations.findFinalWalEnd(state) : Optional.empty();
    return end.isEmpty()
        ? Optional.empty()
        : WalEndFinder.findEndUpTo(instance.directory(), end.get(), state);
  }

  private EffectOutcome loadDurabilityRule(LoadRule step, Deadline deadline)
      throws IOException, SQLException {
    // If somebody else has changed the setting, it is unknown which rule each process uses.
    String current = instance.readState().settings().standbyNames();
    Optional<IncarnationObservations.Proven> known =
        observations.provenRule().filter(p -> p.rule().formatStandbyNames().equals(current));
    if (known.filter(p -> p.number() == step.number()).isPresent()) {
      return EffectOutcome.DONE;
    }
    observations.forgetProvenRule();
    DurabilityRuleLoader.Result result =
        new DurabilityRuleLoader(instance)
            .loadAndProve(step.rule(), known.map(IncarnationObservations.Proven::rule), deadline);
    if (result.outcome() instanceof EffectOutcome.Done) {
      observations.recordProvenRule(
          new IncarnationObservations.Proven(step.number(), step.rule(), result.barrier()));
    }
    return result.outcome();
  }

  private EffectOutcome commitMarker(WriteMarker step) throws IOException, SQLException {
    if (observations.provenRule().isEmpty()) {
      return EffectOutcome.failed("the server has not loaded synchronous_standby_names yet");
    }
    return instance.readState().inRecovery()
        ? EffectOutcome.failed("the server runs as a standby")
        : marker.beginWrite(step, observations.incarnation());
  }
}
