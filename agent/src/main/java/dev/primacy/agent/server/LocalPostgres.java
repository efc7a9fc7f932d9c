package dev.primacy.agent.server;

import dev.primacy.agent.adoption.ServerAdoption;
import dev.primacy.agent.adoption.WritePause;
import dev.primacy.agent.archive.WalArchive;
import dev.primacy.agent.archive.health.ArchiverWatch;
import dev.primacy.agent.backlog.ArchiverHandover;
import dev.primacy.agent.backlog.BacklogKeeper;
import dev.primacy.agent.copy.CloneSlots;
import dev.primacy.agent.copy.CopyProgress;
import dev.primacy.agent.lifecycle.ClosedStandbyPromotion;
import dev.primacy.agent.lifecycle.ClusterBootstrapper;
import dev.primacy.agent.lifecycle.IncompleteWalRecordRemover;
import dev.primacy.agent.lifecycle.InterruptedPromotion;
import dev.primacy.agent.lifecycle.ReplayUnblocker;
import dev.primacy.agent.lifecycle.ServerLogExcerpt;
import dev.primacy.agent.lifecycle.ServerLogRotation;
import dev.primacy.agent.lifecycle.ServerStarter;
import dev.primacy.agent.lifecycle.ServerStopper;
import dev.primacy.agent.lifecycle.ShutdownSupervisor;
import dev.primacy.agent.lifecycle.StandbyAttacher;
import dev.primacy.agent.lifecycle.StandbyPromoter;
import dev.primacy.agent.lifecycle.SynchronizedCopies;
import dev.primacy.agent.lifecycle.UnloggedTables;
import dev.primacy.agent.lifecycle.UpstreamIpAddress;
import dev.primacy.agent.lifecycle.UpstreamLogin;
import dev.primacy.agent.logical.LogicalSlotWatch;
import dev.primacy.agent.rebuild.StandbyRebuilder;
import dev.primacy.agent.release.ServerRelease;
import dev.primacy.agent.settings.CatalogReconciler;
import dev.primacy.agent.settings.ConfigurationCheck;
import dev.primacy.agent.settings.DurabilityRuleLoader;
import dev.primacy.agent.settings.HostSettingsWatch;
import dev.primacy.agent.settings.OwnedSettingsWatch;
import dev.primacy.agent.settings.ReceivedConfiguration;
import dev.primacy.agent.settings.RevertedSettings;
import dev.primacy.agent.slots.SlotKeeper;
import dev.primacy.agent.timeline.TimelineWatch;
import dev.primacy.agent.tls.TlsWatch;
import dev.primacy.api.v1.ConfigurationChecked;
import dev.primacy.api.v1.NodeAdoptionPlan;
import dev.primacy.api.v1.NodeReload;
import dev.primacy.api.v1.PlanAdoption;
import dev.primacy.api.v1.ServerDetails;
import dev.primacy.core.cluster.ClusterConfiguration;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.node.LocalEffect;
import dev.primacy.core.node.LocalEffect.Attach;
import dev.primacy.core.node.LocalEffect.Checkpoint;
import dev.primacy.core.node.LocalEffect.Clone;
import dev.primacy.core.node.LocalEffect.CreateDatabaseCluster;
import dev.primacy.core.node.LocalEffect.Detach;
import dev.primacy.core.node.LocalEffect.LoadRule;
import dev.primacy.core.node.LocalEffect.Promote;
import dev.primacy.core.node.LocalEffect.Rewind;
import dev.primacy.core.node.LocalEffect.StartDetached;
import dev.primacy.core.node.LocalEffect.Stop;
import dev.primacy.core.node.LocalEffect.StopCleanly;
import dev.primacy.core.node.LocalEffect.WriteMarker;
import dev.primacy.core.node.LocalFacts;
import dev.primacy.core.node.LocalServer;
import dev.primacy.core.node.LongRunningEffects;
import dev.primacy.core.node.ObservedServer;
import dev.primacy.core.order.Goal;
import dev.primacy.core.wal.Lsn;
import dev.primacy.core.wal.Position;
import dev.primacy.fencing.StandbyDetacher;
import dev.primacy.monitor.HostNames;
import dev.primacy.monitor.IncarnationObservations;
import dev.primacy.monitor.LocalFactsCollector;
import dev.primacy.monitor.WalEndFinder;
import dev.primacy.os.Deadline;
import dev.primacy.postgres.ApplyDelay;
import dev.primacy.postgres.EpochMarkerTable;
import dev.primacy.postgres.LocalInstance;
import dev.primacy.postgres.ServerStateLock;
import dev.primacy.postgres.datadir.DataDirectory;
import dev.primacy.postgres.datadir.LocalServerSettings;
import dev.primacy.postgres.gate.AgentMode;
import dev.primacy.postgres.process.EffectOutcome;
import dev.primacy.postgres.process.Postmaster;
import dev.primacy.postgres.session.Checkpoints;
import dev.primacy.postgres.session.ServerState;
import java.io.IOException;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The {@link LocalServer} for the real PostgreSQL server of this host. The server keeps running
 * when the agent restarts, and the new agent takes it over with its first observation.
 *
 * <p>One thread observes the server and acts on it. During a long effect, another may observe.
 */
public final class LocalPostgres implements LocalServer, AutoCloseable {

  private static final Logger LOGGER = LoggerFactory.getLogger(LocalPostgres.class);

  private final Lasting lasting;
  private final BooleanSupplier earlierTasksHaveEnded;
  private final LocalServerSettings config;
  private final LocalInstance instance;
  private final IncarnationObservations observations = new IncarnationObservations();
  private final EpochMarkerTable marker;
  private final Checkpoints checkpoints;
  private final LocalFactsCollector collector;
  private final RevertedSettings reverted = new RevertedSettings();
  private final OwnedSettingsWatch settings;

  private final SlotKeeper slots;
  private final ReplayUnblocker replayUnblocker;
  private final IncompleteWalRecordRemover incompleteRecord;
  private final HostSettingsWatch hostSettings;
  private final ReceivedConfiguration configuration;
  private final CatalogReconciler catalog;
  private final UpstreamLogin login;
  private final TlsWatch tls;
  private final ArchiverWatch archiver;
  private final LogicalSlotWatch logicalSlots;
  private final UpstreamIpAddress ipAddress;
  private final ServerLogRotation serverLog;
  private final CloneSlots cloneSlots;
  private final StandbyRebuilder rebuilder;
  private final StandbyPromoter promoter;
  private final UnloggedTables unlogged;
  private final BacklogKeeper backlog;
  private final TimelineWatch timelines;
  private final ArchiverHandover handover;
  private final PausedStandbySignal standbySignal;
  private volatile Optional<Goal.Paused> pause = Optional.empty();
  private volatile boolean suspendsApplyDelay;
  private Optional<WritePause> writePause = Optional.empty();
  private Optional<ShutdownSupervisor> shutdown = Optional.empty();
  private volatile long askedToStop; // an incarnation
  private volatile boolean restarts;
  private volatile boolean hostShutsDown;
  private final CopyProgress copying = new CopyProgress();
  private volatile ServerDetails details = ServerDetails.getDefaultInstance();
  private volatile Optional<String> trouble = Optional.empty();

  /**
   * Opens access to the server, without starting or changing anything.
   *
   * @param observeSoon called within milliseconds after the end of the postmaster or the streaming
   *     WAL receiver that the last observation found, from a separate thread; also when the next
   *     observation is urgent
   * @param acknowledges whether the node may be a synchronous standby
   * @param committed receives the duration of each probe commit on a primary, from a separate
   *     thread
   */
  public LocalPostgres(
      LocalServerSettings config,
      Runnable observeSoon,
      boolean acknowledges,
      Consumer<Duration> committed) {
    this(config, observeSoon, acknowledges, committed, new HostNames());
  }

  public LocalPostgres(
      LocalServerSettings config,
      Runnable observeSoon,
      boolean acknowledges,
      Consumer<Duration> committed,
      HostNames names) {
    this(new Lasting(config, observeSoon, acknowledges, committed, names), () -> true);
  }

  /** What {@link #renewed} keeps. */
  private static final class Lasting {
    final LocalServerSettings config;
    final LocalInstance instance;
    final ReceivedConfiguration configuration;
    final Runnable observeSoon;
    final Consumer<Duration> committed;
    final HostNames names;
    volatile boolean acknowledges;
    volatile Optional<NodeId> node = Optional.empty();
    volatile Map<String, String> addresses = Map.of();

    Lasting(
        LocalServerSettings config,
        Runnable observeSoon,
        boolean acknowledges,
        Consumer<Duration> committed,
        HostNames names) {
      this.config = config;
      this.instance = new LocalInstance(config);
      instance.gate().setMode(AgentMode.MANAGED);
      this.configuration = new ReceivedConfiguration(instance);
      this.observeSoon = observeSoon;
      this.acknowledges = acknowledges;
      this.committed = committed;
      this.names = names;
    }
  }

  private LocalPostgres(Lasting lasting, BooleanSupplier earlierTasksHaveEnded) {
    this.lasting = lasting;
    this.earlierTasksHaveEnded = earlierTasksHaveEnded;
    this.config = lasting.config;
    this.instance = lasting.instance;
    this.marker = new EpochMarkerTable(instance);
    this.cloneSlots = new CloneSlots(config);
    this.rebuilder =
        new StandbyRebuilder(
            instance, observations, cloneSlots, done -> copying.note(done, System.nanoTime()));
    this.promoter = new StandbyPromoter(instance);
    this.unlogged = new UnloggedTables(instance);
    this.standbySignal = new PausedStandbySignal(instance.directory());
    this.checkpoints = new Checkpoints(config, lasting.observeSoon);
    WalArchive archive = WalArchive.of(instance);
    this.timelines = new TimelineWatch(instance, archive);
    this.backlog = new BacklogKeeper(instance, archive);
    this.handover = new ArchiverHandover(instance, archive);
    this.settings = new OwnedSettingsWatch(instance, observations, reverted);
    this.hostSettings = new HostSettingsWatch(instance, reverted);
    this.configuration = lasting.configuration;
    this.catalog = new CatalogReconciler(config, marker, instance.findings());
    this.slots = new SlotKeeper(instance, lasting.observeSoon);
    this.replayUnblocker = new ReplayUnblocker(instance, lasting.acknowledges);
    this.incompleteRecord = new IncompleteWalRecordRemover(instance);
    this.login = new UpstreamLogin(config);
    this.tls = new TlsWatch(instance);
    this.archiver = new ArchiverWatch(instance);
    this.logicalSlots = new LogicalSlotWatch(instance, () -> pause.isPresent());
    this.ipAddress = new UpstreamIpAddress(instance, lasting.names);
    this.serverLog = new ServerLogRotation(config.serverLog());
    this.collector =
        new LocalFactsCollector(
            instance, observations, marker, checkpoints, lasting.observeSoon, lasting.committed);
  }

  /**
   * Ends all tasks and sessions. The result replaces this object, and is idle until it observes.
   */
  LocalPostgres renewed() {
    endTasks();
    instance.findings().clear();
    LocalPostgres next = new LocalPostgres(lasting, () -> slots.hasEnded() && backlog.hasEnded());
    lasting.node.ifPresent(next::setOwnNode);
    next.setNodes(lasting.addresses);
    return next;
  }

  /** Returns why the last effect has failed. */
  Optional<String> lastFailure() {
    return trouble;
  }

  void closeSessions() {
    instance.close();
  }

  @Override
  public LocalFacts observe() {
    ServerStateLock lock = instance.lock();
    lock.lock();
    try {
      instance.beginObservation(lock.isEffectWaiting());
      Optional<String> failure = trouble;
      LocalFacts seen = collector.collect();
      LocalFacts facts = rebuilder.addRewindState(failure.map(seen::withTrouble).orElse(seen));
      writePause = writePause.filter(begun -> begun.lasts(seen.server()));
      if (writePause.isPresent()) {
        return maintainBriefly(facts);
      }
      if (!lock.isEffectWaiting() && facts.token().isPresent()) {
        facts = pause.isPresent() ? onlyObserve(pause.get(), facts) : withShutdown(maintain(facts));
        backlog.keepIfDue(facts, pause.isPresent());
        timelines.checkIfDue(facts, pause.isPresent());
      }
      if (facts.server() instanceof ObservedServer.Standby || facts.incarnation() == 0) {
        catalog.clearFindings();
      }
      facts = withPlannedStop(facts);
      ServerDetails.Builder found = collector.details().toBuilder();
      tls.checkIfDue(facts.server());
      found.addAllFindings(tls.findings()).addAllFindings(instance.findings().all());
      archiver.checkIfDue(facts.server()).ifPresent(found::setArchiver);
      found.addAllSlots(slots.keptWal());
      copying.at(System.nanoTime()).ifPresent(found::setCopying);
      found.setConfigurationVersion(hostSettings.configurationVersion(facts));
      configuration.finding().ifPresent(found::addFindings);
      details = found.addAllFindings(hostSettings.findings(facts)).build();
      return logicalSlots
          .observe(hostSettings.withLimits(facts))
          .plusFailoverSlots(
              facts.server() instanceof ObservedServer.Standby ? slots.usableCopies() : List.of())
          .withArchivedTimeline(timelines.archivedTimeline());
    } finally {
      instance.endObservation();
      lock.unlock();
    }
  }

  /**
   * Returns what the last observation has found only for operators. May be called from any thread.
   */
  public ServerDetails details() {
    return details;
  }

  /**
   * Restores the settings that protect commits, and reports other changes. Called only when no
   * effect is in progress and the data belong to this node.
   */
  private LocalFacts maintain(LocalFacts facts) {
    try {
      standbySignal.restore();
      serverLog.rotateIfNeeded();
      Optional<String> found = Optional.empty();
      switch (facts.server()) {
        case ObservedServer.Down _ -> settings.ensureStandbyStart();
        case ObservedServer.Standby _ when closedEnd().isPresent() -> {}
        case ObservedServer.Standby standby -> {
          cloneSlots.releaseIfDue(standby.end().lsn());
          settings.revertChanges(standby);
          new ApplyDelay(instance).setSuspended(standby.delayed() && suspendsApplyDelay);
          replayUnblocker.unblockIfNeeded(standby);
          ipAddress.refreshIfDue();
          incompleteRecord.removeIfNeeded(standby);
          found = login.testIfDue(standby.upstream());
          hostSettings.reconcile(facts);
        }
        case ObservedServer.Primary primary -> {
          cloneSlots.releaseIfDue(primary.flushed());
          settings.revertChanges(primary);
          new ApplyDelay(instance).setSuspended(false);
          for (ServerState.Sender stale : collector.mayCountTwice()) {
            DurabilityRuleLoader.end(instance.session(), stale.pid());
          }
          found = catalog.checkIfDue(observations.incarnation());
          hostSettings.reconcile(facts);
        }
        case ObservedServer.Unresponsive _ -> {}
        case ObservedServer.Absent _ -> stopVoidServer();
        case ObservedServer.Unusable _ -> {}
      }
      keepSlots(facts);
      unlogged.tidyIfDue(facts.server());
      return facts.trouble().isPresent() ? facts : found.map(facts::withTrouble).orElse(facts);
    } catch (IOException | SQLException e) {
      return facts.withTrouble(
          "cannot restore the PostgreSQL settings that Primacy needs: " + e.getMessage());
    }
  }

  /** Postpones all upkeep that this pause does not need. */
  public void hurryThrough(WritePause begun) {
    writePause = Optional.of(begun);
  }

  /** A standby gets the settings that protect commits when it is detached. */
  private LocalFacts maintainBriefly(LocalFacts facts) {
    details =
        collector.details().toBuilder()
            .setConfigurationVersion(hostSettings.configurationVersion(facts))
            .build();
    try {
      if (facts.server() instanceof ObservedServer.Standby standby) {
        replayUnblocker.unblockIfNeeded(standby);
      } else {
        settings.revertChanges(facts.server());
      }
      keepSlots(facts);
      return facts;
    } catch (IOException | SQLException e) {
      return facts.withTrouble("cannot check the adopted server: " + e.getMessage());
    }
  }

  @Override
  public void noteGoal(Goal goal) {
    instance.gate().setMode(AgentMode.of(goal));
    writePause = writePause.filter(begun -> begun.goal().equals(goal));
    if (goal instanceof Goal.Observe) {
      adoption().noteObserved();
    }
    handover.noteGoal(goal);
    rebuilder.noteGoal(goal);
    // A rewind brings the data up to date anyway.
    suspendsApplyDelay =
        goal.suspendsApplyDelay() || (goal instanceof Goal.Rebuild && lasting.acknowledges);
    pause = goal instanceof Goal.Paused paused ? Optional.of(paused) : Optional.empty();
  }

  /** Replaces {@link #maintain} during a pause. */
  private LocalFacts onlyObserve(Goal.Paused goal, LocalFacts facts) {
    LocalFacts found = facts;
    try {
      found = facts.withStoredTimeline(instance.directory().history().newest().current());
      standbySignal.removeOnce(goal, facts.server());
      new ApplyDelay(instance).setSuspended(false);
      serverLog.rotateIfNeeded();
      if (facts.server() instanceof ObservedServer.Standby standby) {
        // The slot of a finished copy would fill the primary's disk.
        cloneSlots.releaseIfDue(standby.end().lsn());
      }
      if (facts.server() instanceof ObservedServer.Primary
          || (facts.server() instanceof ObservedServer.Standby && closedEnd().isEmpty())) {
        hostSettings.reviewIfDue(facts);
      }
      if (facts.server() instanceof ObservedServer.Primary) {
        catalog.onlyReviewIfDue(observations.incarnation());
      }
      keepSlots(facts);
      return found;
    } catch (IOException | SQLException e) {
      return found.withTrouble("cannot check the paused server: " + e.getMessage());
    }
  }

  private void keepSlots(LocalFacts facts) throws IOException, SQLException {
    if (closedEnd().isEmpty()) {
      slots.keepIfDue(facts, pause.isPresent());
    }
  }

  /** Lets the next observations report a planned stop. May be called from any thread. */
  public void announceHostShutdown() {
    hostShutsDown = true;
  }

  private LocalFacts withPlannedStop(LocalFacts facts) {
    if (restarts
        && facts.server() instanceof ObservedServer.Standby
        && facts.incarnation() != askedToStop) {
      restarts = false;
    }
    return restarts || hostShutsDown ? facts.withPlannedStop() : facts;
  }

  /** Notices a shutdown, helps it to its end, and reports it until the next start. */
  private LocalFacts withShutdown(LocalFacts facts) {
    long incarnation = facts.incarnation();
    if (incarnation != 0 && shutdown.filter(s -> s.incarnation() == incarnation).isEmpty()) {
      boolean asked = askedToStop == incarnation; // a frozen postmaster would not say so
      try {
        shutdown =
            instance
                .recentPostmaster()
                .filter(p -> asked || p.status().equals("stopping"))
                .map(p ->
                    new ShutdownSupervisor(
                        instance,
                        p,
                        asked,
                        collector.goneStandbys(),
                        logicalSlots.resumableSenders(incarnation)));
      } catch (IOException e) {
        return facts.withTrouble("cannot read postmaster.pid: " + e.getMessage());
      }
    }
    return shutdown.map(s -> s.advance(facts)).orElse(facts);
  }

  /** Stops a server whose data no longer count. No order would, because it is reported absent. */
  private void stopVoidServer() throws IOException, SQLException {
    if (!instance.hasEnded()) {
      EffectOutcome _ = new ServerStopper(instance).run(Deadline.in(config.times().effect()));
    }
  }

  /**
   * Takes over the parameters and client rules of a changed configuration. The next observation
   * brings them to the running server, without a restart. May be called from any thread.
   */
  public void reconfigure(LocalServerSettings changed) {
    hostSettings.refuse(Optional.empty());
    instance.reconfigure(changed);
    checkCertificatesSoon();
  }

  /** Installs PostgreSQL's certificate, which the check of a cluster's configuration may need. */
  public void prepareTls() {
    try {
      tls.prepare();
    } catch (IOException e) {
      LOGGER.debug("the first observation tries again, and reports it", e);
    }
  }

  /** Whether this node could not verify that node's server. May be called from any thread. */
  public boolean refusesCertificateOf(String node) {
    return tls.refuses(node);
  }

  void checkCertificatesSoon() {
    tls.checkSoon();
  }

  /** Says which of the nodes this one is. */
  public void setOwnNode(NodeId node) {
    lasting.node = Optional.of(node);
    slots.setOwnNode(node);
  }

  /** Takes the replication addresses of all nodes, by name. May be called from any thread. */
  public void setNodes(Map<String, String> addresses) {
    lasting.addresses = addresses;
    slots.setNodes(addresses.keySet());
    tls.setNodes(addresses);
    backlog.setNodes(addresses.values());
  }

  /** Returns the present settings, with the cluster's. May be called from any thread. */
  public LocalServerSettings settings() {
    return instance.config();
  }

  public ReceivedConfiguration configuration() {
    return configuration;
  }

  /** Finds out whether this node could use a configuration. May be called from any thread. */
  public ConfigurationChecked check(ClusterConfiguration proposed) {
    return new ConfigurationCheck(instance).of(proposed);
  }

  /** Reloads the server, and waits for the result. Another thread must observe meanwhile. */
  public NodeReload reload(Duration limit) {
    if (pause.isPresent()) {
      return NodeReload.newBuilder()
          .setProblem("it is paused, and gets its settings when it is resumed")
          .build();
    }
    configuration.update();
    NodeReload.Builder result = NodeReload.newBuilder();
    hostSettings
        .reload(limit)
        .ifPresentOrElse(
            result::addAllFindings,
            () -> result.setProblem("its PostgreSQL does not run or does not answer"));
    configuration.finding().ifPresent(result::addFindings);
    return result.build();
  }

  /** Takes over {@code synchronous.remote_apply}; empty unless the node is to be primary. */
  public void remoteApply(Optional<Boolean> wanted) {
    catalog.remoteApply(wanted);
  }

  /** Takes over a changed tag {@code acknowledge}. May be called from any thread. */
  public void mayAcknowledge(boolean may) {
    lasting.acknowledges = may;
    replayUnblocker.mayAcknowledge(may);
  }

  /**
   * Reports from now on that a changed configuration was refused, and why. May be called from any
   * thread.
   */
  public void refuseConfiguration(String problem) {
    hostSettings.refuse(Optional.of(problem));
  }

  @Override
  public void giveUp() {
    instance.lock().giveUp();
  }

  /**
   * Requests an immediate stop, whatever else is in progress, and returns without waiting. A later
   * {@link Stop} completes it. May be called from any thread.
   */
  public void quit() {
    new ServerStopper(instance).quit();
  }

  /**
   * Begins a clean end of the server, if it still is the given incarnation. Returns whether it has.
   * May be called from any thread.
   */
  public boolean endCleanly(long incarnation) {
    boolean begun = pause.isEmpty() && new ServerStopper(instance).endCleanly(incarnation);
    if (begun) {
      askedToStop = incarnation;
      restarts = true;
    }
    return begun;
  }

  @Override
  public boolean perform(LocalEffect effect) {
    instance.lock().begin();
    EffectOutcome outcome =
        missingConfiguration(effect).map(EffectOutcome::failed).orElseGet(() -> attempt(effect));
    Optional<String> before = trouble;
    trouble =
        switch (outcome) {
          case EffectOutcome.Done _ -> Optional.empty();
          case EffectOutcome.Failed failed ->
              Optional.of(EffectFailureMessage.failure(effect, failed.reason()));
        };
    if (instance.lock().isGivenUp()) {
      // That is no fault, and a server that was launched goes on starting.
      if (trouble.isPresent() && !(effect instanceof StartDetached)) {
        LOGGER.info("the agent no longer tries to {}", EffectFailureMessage.what(effect));
      }
    } else if (!trouble.equals(before)) {
      trouble.ifPresent(message -> LOGGER.warn("{}", message));
    }
    return outcome instanceof EffectOutcome.Done;
  }

  /** A database is created only with the newest configuration, and no server starts without any. */
  private Optional<String> missingConfiguration(LocalEffect effect) {
    boolean isFirst = !instance.config().knowsCluster();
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
    Duration time = timeFor(effect);
    Deadline deadline =
        LongRunningEffects.is(effect) ? instance.lock().deadline(time) : Deadline.in(time);
    try {
      return instance.lock().effect(() -> carryOutLocked(effect, deadline));
    } catch (IOException | SQLException e) {
      return EffectOutcome.failed(String.valueOf(e.getMessage()));
    } finally {
      copying.end();
    }
  }

  private Duration timeFor(LocalEffect effect) {
    return switch (effect) {
      case CreateDatabaseCluster _ -> config.times().bootstrap();
      case Promote _, StartDetached _, LocalEffect.TakeOver _, LocalEffect.LetGo _ ->
          config.times().patience();
      case Clone _, Rewind _ -> config.times().copy();
      case Stop _, StopCleanly _, Checkpoint _, Detach _, Attach _, LoadRule _, WriteMarker _ ->
          config.times().effect();
    };
  }

  /**
   * Returns the time limit for single answers during an effect. A copy takes hours, but its queries
   * must not, because observations wait for them.
   */
  private Duration queryTimeoutFor(LocalEffect effect) {
    return effect instanceof CreateDatabaseCluster ? timeFor(effect) : config.times().effect();
  }

  private EffectOutcome carryOutLocked(LocalEffect effect, Deadline deadline)
      throws IOException, SQLException {
    instance.setQueryTimeout(queryTimeoutFor(effect));
    try {
      if (effect instanceof Attach && isWarmStandby()) {
        return new ServerStopper(instance)
            .run(deadline)
            .then(() ->
                EffectOutcome.failed(
                    "another node has become primary, so PostgreSQL starts again as a hot standby"));
      }
      refreshIncarnation();
      if (effect instanceof CreateDatabaseCluster
          || effect instanceof LocalEffect.TakeOver
          || effect instanceof StartDetached
          || effect instanceof Clone
          || effect instanceof Rewind) {
        tls.prepare();
      }
      if (effect instanceof Attach || effect instanceof Clone || effect instanceof Rewind) {
        backlog.beforeRejoin();
        timelines.stop();
      }
      if (effect instanceof Clone
          || effect instanceof Rewind
          || effect instanceof LocalEffect.LetGo) {
        unlogged.discard();
      }
      if (effect instanceof LocalEffect.TakeOver) {
        instance.directory().history().saveObservedIds(); // the managers record the observed ones
      }
      return carryOut(effect, deadline);
    } finally {
      instance.setQueryTimeout(config.times().observation());
      instance.closeSpareSession();
    }
  }

  private EffectOutcome carryOut(LocalEffect effect, Deadline deadline)
      throws IOException, SQLException {
    return switch (effect) {
      case CreateDatabaseCluster step ->
          new ClusterBootstrapper(instance, observations).run(step.token(), deadline);
      case LocalEffect.TakeOver step -> adoption().takeOver(step, deadline);
      case StartDetached _ -> start(deadline);
      case Stop _ -> new ServerStopper(instance).run(deadline);
      case StopCleanly _ -> {
        askedToStop = observations.incarnation();
        handover.beginStop();
        yield new ServerStopper(instance).beginCleanly();
      }
      case Checkpoint step ->
          checkpoints.begin(
              step.number(),
              observations.incarnation(),
              _ -> {
                timelines.lookBeforeSwitchover();
                handover.prepare();
              });
      case Detach _ -> new StandbyDetacher(instance, observations).run(deadline);
      // It keeps its copies of the slots, which it needs as the next primary.
      case Attach step when step.upstream().isForCatchUp() ->
          new StandbyAttacher(instance, ipAddress, Optional.empty())
              .run(step, observations, deadline);
      case Attach step ->
          (step.upstream().isStandby() && closedEnd().isEmpty()
                  ? new SynchronizedCopies(instance).remove(deadline)
                  : EffectOutcome.DONE)
              .then(() ->
                  new StandbyAttacher(instance, ipAddress, slots.expectedSlot())
                      .run(step, observations, deadline));
      case Promote step -> promote(step, deadline);
      case LoadRule step -> load(step, deadline);
      case WriteMarker step -> mark(step);
      case LocalEffect.LetGo step -> letGo(step, deadline);
      case Rewind step ->
          (isWarmStandby() ? new ServerStopper(instance).run(deadline) : EffectOutcome.DONE)
              .then(() -> rebuilder.rewind(step, deadline));
      case Clone step ->
          adoption().beforeClone(step, deadline).then(() -> rebuilder.clone(step, deadline));
    };
  }

  /**
   * A start whose postmaster runs has not failed: recovery may take hours, and observations show
   * its end.
   */
  private EffectOutcome start(Deadline deadline) throws IOException, SQLException {
    if (instance.hasEnded()
        && instance.directory().contents() instanceof DataDirectory.Contents.Data) {
      unlogged.prepareStart();
    }
    EffectOutcome started = new ServerStarter(instance, observations).asCandidate(deadline);
    return instance.postmaster().filter(p -> p.isStarting() || p.isWarmStandby()).isPresent()
        ? EffectOutcome.DONE
        : started;
  }

  /** A round that still runs could create a slot or a mark again. */
  private EffectOutcome letGo(LocalEffect.LetGo step, Deadline deadline)
      throws IOException, SQLException {
    return EffectOutcome.doneIf(
            deadline.await(Duration.ofMillis(10), earlierTasksHaveEnded::getAsBoolean),
            "PostgreSQL has not answered the agent's last statements yet")
        .then(() -> new ServerRelease(instance).run(step, deadline));
  }

  private boolean isWarmStandby() throws IOException {
    return instance.postmaster().filter(Postmaster::isWarmStandby).isPresent();
  }

  private void refreshIncarnation() throws IOException {
    observations.resetIfNew(instance.postmaster().map(Postmaster::incarnation).orElse(0L));
  }

  private EffectOutcome promote(Promote step, Deadline deadline) throws IOException, SQLException {
    if (observations.proven().filter(p -> p.number() == step.number()).isPresent()) {
      return EffectOutcome.DONE;
    }
    catalog.postpone();
    ServerLogExcerpt serverLog = ServerLogExcerpt.begin(config);
    try {
      Optional<Position> end = finalEnd();
      unlogged.beginPromotion(end);
      return new InterruptedPromotion(instance)
          .checkBeforePromotion(step.timeline(), end, deadline)
          .then(() -> promoteNow(step, deadline));
    } catch (SQLException e) {
      return EffectOutcome.failed(
          "PostgreSQL ended: " + serverLog.failedRecovery().orElseThrow(() -> e));
    } finally {
      unlogged.endPromotion();
    }
  }

  private EffectOutcome promoteNow(Promote step, Deadline deadline)
      throws IOException, SQLException {
    Optional<Position> closedEnd = closedEnd();
    if (closedEnd.isPresent()) {
      backlog.beforePromotion(closedEnd.get(), step.timeline());
      return new ClosedStandbyPromotion(instance).run(step, closedEnd.get());
    }
    ServerState state = promoter.state();
    boolean waiting = state.inRecovery();
    if (waiting && backlog.mayArchive(observations.incarnation())) {
      WalEndFinder.at(instance.directory(), WalEndFinder.received(state), state)
          .ifPresent(end -> backlog.beforePromotion(end, step.timeline()));
    }
    EffectOutcome promoted = promoter.run(step, deadline);
    // If the server was a primary already, the rule that its processes use is unknown. A later
    // LoadRule proves it.
    if (waiting && promoted instanceof EffectOutcome.Done) {
      // The rule was set in recovery and read back, so each process that started since then uses
      // it.
      Lsn barrier = WalEndFinder.flushed(instance.directory(), promoter.state());
      observations.loaded(new IncarnationObservations.Proven(step.number(), step.rule(), barrier));
      new DurabilityRuleLoader(instance).noteProven(step.rule());
    }
    return promoted;
  }

  /** Returns the WAL end of a standby that receives no more WAL; empty if it is not known. */
  private Optional<Position> finalEnd() throws IOException, SQLException {
    if (closedEnd().isPresent()) {
      return closedEnd();
    }
    ServerState state = promoter.state();
    Optional<Lsn> end = state.inRecovery() ? observations.settledEnd(state) : Optional.empty();
    return end.isEmpty()
        ? Optional.empty()
        : WalEndFinder.at(instance.directory(), end.get(), state);
  }

  /** Returns the WAL end of a standby that lets nobody in; empty if the server is another one. */
  private Optional<Position> closedEnd() throws IOException {
    return instance.recentPostmaster().flatMap(observations::closedEnd);
  }

  private EffectOutcome load(LoadRule step, Deadline deadline) throws IOException, SQLException {
    // If somebody else has changed the setting, it is unknown which rule each process uses.
    String current = instance.state().settings().standbyNames();
    Optional<IncarnationObservations.Proven> known =
        observations.proven().filter(p -> p.rule().standbyNames().equals(current));
    if (known.filter(p -> p.number() == step.number()).isPresent()) {
      return EffectOutcome.DONE;
    }
    observations.loading();
    DurabilityRuleLoader.Result result =
        new DurabilityRuleLoader(instance)
            .run(step.rule(), known.map(IncarnationObservations.Proven::rule), deadline);
    if (result.outcome() instanceof EffectOutcome.Done) {
      observations.loaded(
          new IncarnationObservations.Proven(step.number(), step.rule(), result.barrier()));
    }
    return result.outcome();
  }

  private EffectOutcome mark(WriteMarker step) throws IOException, SQLException {
    if (observations.proven().isEmpty()) {
      return EffectOutcome.failed("the server has not loaded its durability rule yet");
    }
    return instance.state().inRecovery()
        ? EffectOutcome.failed("the server runs as a standby")
        : marker.begin(step, observations.incarnation());
  }

  /** Closes the sessions and the watch. The server keeps running. */
  @Override
  public void close() {
    configuration.close();
    endTasks();
  }

  private void endTasks() {
    tls.close();
    logicalSlots.close();
    slots.close();
    collector.close();
    catalog.close();
    marker.close();
    archiver.close();
    checkpoints.close();
    backlog.close();
    timelines.stop();
    instance.close();
  }

  /** Returns what an adoption would do on this host. It changes nothing. */
  public NodeAdoptionPlan planAdoption(PlanAdoption question) {
    prepareTls(); // writes only to the state directory
    return adoption().describe(question);
  }

  private ServerAdoption adoption() {
    return new ServerAdoption(
        instance,
        configuration,
        lasting.node.map(NodeId::name).orElse(""),
        lasting.addresses.keySet());
  }
}
