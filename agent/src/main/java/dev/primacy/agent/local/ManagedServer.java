package dev.primacy.agent.local;

import dev.primacy.agent.adoption.ServerAdoption;
import dev.primacy.agent.archive.WalArchive;
import dev.primacy.agent.archive.backlog.ArchiverHandover;
import dev.primacy.agent.archive.backlog.BacklogKeeper;
import dev.primacy.agent.archive.health.ArchiverWatch;
import dev.primacy.agent.archive.timeline.TimelineWatch;
import dev.primacy.agent.rebuild.StandbyRebuilder;
import dev.primacy.agent.replication.copy.CloneSlots;
import dev.primacy.agent.replication.copy.CopyProgress;
import dev.primacy.agent.replication.logical.LogicalSlotWatch;
import dev.primacy.agent.replication.prewarm.Prewarmer;
import dev.primacy.agent.replication.slots.SlotKeeper;
import dev.primacy.agent.server.autovacuum.AutovacuumCounters;
import dev.primacy.agent.server.commit.CancelledCommitWatch;
import dev.primacy.agent.server.commit.CommitHoldWatch;
import dev.primacy.agent.server.lifecycle.FullLockTable;
import dev.primacy.agent.server.lifecycle.PrimaryDrainer;
import dev.primacy.agent.server.lifecycle.ReplayUnblocker;
import dev.primacy.agent.server.lifecycle.ShutdownSupervisor;
import dev.primacy.agent.server.lifecycle.SilentBlockers;
import dev.primacy.agent.server.lifecycle.SourceArchive;
import dev.primacy.agent.server.lifecycle.StandbyPromoter;
import dev.primacy.agent.server.lifecycle.StreamGuard;
import dev.primacy.agent.server.lifecycle.UnloggedTables;
import dev.primacy.agent.server.lifecycle.UnresponsiveStandby;
import dev.primacy.agent.server.lifecycle.UpstreamIpAddress;
import dev.primacy.agent.server.lifecycle.UpstreamLogin;
import dev.primacy.agent.server.settings.CatalogReconciler;
import dev.primacy.agent.server.settings.HostSettingsWatch;
import dev.primacy.agent.server.settings.OwnedSettingsWatch;
import dev.primacy.agent.server.settings.ReceivedConfiguration;
import dev.primacy.agent.server.settings.RevertedSettings;
import dev.primacy.agent.server.tls.TlsWatch;
import dev.primacy.api.v1.ServerDetails;
import dev.primacy.core.effect.LocalEffect;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.order.Goal;
import dev.primacy.core.reconciliation.ConninfoPlan;
import dev.primacy.core.reconciliation.ReconciliationRunner;
import dev.primacy.core.reconciliation.RepairPlan;
import dev.primacy.core.reconciliation.ReplayPlan;
import dev.primacy.core.reconciliation.SettingsPlan;
import dev.primacy.core.reconciliation.StreamPlan;
import dev.primacy.core.reconciliation.Turn;
import dev.primacy.core.reconciliation.shutdown.ShutdownPlan;
import dev.primacy.core.report.LocalFacts;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.report.Trouble;
import dev.primacy.core.safeguard.Safeguards;
import dev.primacy.core.time.MonoTime;
import dev.primacy.monitor.HostNames;
import dev.primacy.monitor.IncarnationObservations;
import dev.primacy.monitor.LocalFactsCollector;
import dev.primacy.postgres.EpochMarkerTable;
import dev.primacy.postgres.LocalInstance;
import dev.primacy.postgres.process.EffectOutcome;
import dev.primacy.postgres.session.Checkpoints;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Joins the observation, the reconciliation and the effects of a server that Primacy manages. After
 * {@code primacy release}, the agent replaces this object, because an operator may then replace the
 * data directory.
 */
final class ManagedServer implements AutoCloseable {
  private static final Logger LOGGER = LoggerFactory.getLogger(ManagedServer.class);

  private final LocalInstance instance;
  private final ReceivedConfiguration configuration;
  private final IncarnationObservations observations = new IncarnationObservations();
  private final CopyProgress copying = new CopyProgress();
  private final WorkProgress progress = new WorkProgress();
  private final RejoinWatch rejoin = new RejoinWatch();
  private final EpochMarkerTable marker;
  private final Checkpoints checkpoints;
  private volatile boolean isSwitchoverOrdered;
  private final LocalFactsCollector collector;
  private final SlotKeeper slots;
  private final LogicalSlotWatch logicalSlots;
  private final ShutdownSupervisor shutdown;
  private final HostSettingsWatch hostSettings;
  private final CatalogReconciler catalog;
  private final UpstreamLogin login;
  private final TlsWatch tls;
  private final Prewarmer prewarmer;
  private final ArchiverWatch archiver;
  private final AutovacuumCounters counters;
  private final BacklogKeeper backlog;
  private final TimelineWatch timelines;
  private final ArchiverHandover handover;
  private final PrimaryDrainer drainer;
  private final StandbyRebuilder rebuilder;
  private final UpstreamIpAddress ipAddress;
  private final EffectRunner effects;
  private final CommitHoldWatch commitHold;
  private final CancelledCommitWatch cancelledCommits;
  private volatile Optional<Trouble> failure = Optional.empty(); // of the last effect

  // The repairs do not run while an effect is in progress, or while the data directory has no
  // token that marks it as this node's.
  private final ReconciliationRunner repairs;
  // The watches run in every turn, also when the repairs do not.
  private final ReconciliationRunner watches;
  // While commits wait during an adoption, only these run, instead of the repairs and watches.
  private final ReconciliationRunner urgentRepairs;

  ManagedServer(
      LocalInstance instance,
      ReceivedConfiguration configuration,
      Supplier<ServerAdoption> adoption,
      BooleanSupplier acknowledges,
      Runnable observeSoon,
      Consumer<Duration> committed,
      HostNames names) {
    this.instance = instance;
    this.configuration = configuration;
    var reverted = new RevertedSettings();
    var settings = new OwnedSettingsWatch(instance, observations, reverted, acknowledges);
    var replay = new ReplayUnblocker(instance, acknowledges);
    ipAddress = new UpstreamIpAddress(instance, names);
    var cloneSlots = new CloneSlots(instance::config);
    var unlogged = new UnloggedTables(instance);
    var unresponsive = new UnresponsiveStandby(instance);
    WalArchive archive = WalArchive.of(instance);
    marker = new EpochMarkerTable(instance);
    checkpoints = new Checkpoints(instance.config(), observeSoon);
    collector =
        new LocalFactsCollector(
            instance, observations, marker, checkpoints, observeSoon, committed);
    slots =
        new SlotKeeper(
            instance, observeSoon, () -> collector.details().getReplayPace().getStreaming());
    logicalSlots = new LogicalSlotWatch(instance);
    shutdown = new ShutdownSupervisor(instance, collector, logicalSlots);
    hostSettings = new HostSettingsWatch(instance, reverted);
    catalog = new CatalogReconciler(instance, marker, collector::countBusyRounds);
    login = new UpstreamLogin(instance);
    tls = new TlsWatch(instance);
    prewarmer = new Prewarmer(instance, observeSoon);
    archiver = new ArchiverWatch(instance);
    counters = new AutovacuumCounters(instance);
    backlog = new BacklogKeeper(instance, archive);
    timelines = new TimelineWatch(instance, archive);
    handover = new ArchiverHandover(instance, archive);
    commitHold = new CommitHoldWatch(instance);
    cancelledCommits = new CancelledCommitWatch(instance);
    drainer = new PrimaryDrainer(instance, handover);
    rebuilder = new StandbyRebuilder(instance, observations, cloneSlots, copying);
    effects =
        new EffectRunner(
            instance,
            observations,
            configuration,
            hostSettings,
            adoption,
            marker,
            checkpoints,
            tls,
            ipAddress,
            unlogged,
            catalog,
            slots,
            backlog,
            timelines,
            handover,
            drainer,
            rebuilder,
            shutdown::recordRequest,
            new StandbyPromoter(instance));

    repairs = new ReconciliationRunner(instance.gate());
    backlog.addTo(repairs);
    timelines.addTo(repairs);
    rebuilder.addTo(repairs);
    cloneSlots.addTo(repairs);
    logicalSlots.addTo(repairs);
    repairs.add(new ShutdownPlan(Safeguards.ALL), shutdown);
    repairs.add(new SettingsPlan(Safeguards.ALL), settings);
    repairs.add(new ReplayPlan(Safeguards.ALL), replay);
    repairs.add(unresponsive::buildPlan, unresponsive);
    repairs.add(new ConninfoPlan(), ipAddress);
    repairs.add(RepairPlan.SOURCE_ARCHIVE, new SourceArchive(instance));
    repairs.add(new StreamPlan(), new StreamGuard(instance, collector));
    repairs.add(RepairPlan.LOCK_TABLE, new FullLockTable(instance.lockHolders()));
    login.addTo(repairs);
    catalog.addTo(repairs);
    repairs.add(hostSettings::buildPlan, hostSettings);
    slots.addTo(repairs);
    unlogged.addTo(repairs);
    new SilentBlockers(instance).addTo(repairs);

    watches = new ReconciliationRunner(instance.gate());
    commitHold.addTo(watches);
    cancelledCommits.addTo(watches);
    watches.addCheck(catalog::clearOldFindings);
    prewarmer.addTo(watches);
    tls.addTo(watches);
    archiver.addTo(watches);
    counters.addTo(watches);
    new ChecksumWatch(instance).addTo(watches);

    // An adopted standby gets its settings when it is detached.
    urgentRepairs = new ReconciliationRunner(instance.gate());
    urgentRepairs.addIf(
        turn -> turn.primary().isPresent(), new SettingsPlan(Safeguards.ALL), settings);
    urgentRepairs.add(new ReplayPlan(Safeguards.ALL), replay);
    slots.addTo(urgentRepairs);
  }

  /** Only reads. The caller holds the lock. */
  LocalFacts observe() {
    return addEffectResults(collector.collect());
  }

  /**
   * Observes the server, and saves the state files that the facts depend on. The caller holds the
   * lock until the reconciliation has run.
   */
  Turn beginTurn(Goal goal) {
    LocalFacts facts = addEffectResults(collector.saveStateFiles(collector.collect()));
    instance.followRole(facts.server());
    collector.startProbes(facts);
    return new Turn(facts, goal, new MonoTime(System.nanoTime()), isClosedStandby());
  }

  private boolean isClosedStandby() {
    try {
      return instance.recentPostmaster().flatMap(observations::findClosedStandbyWalEnd).isPresent();
    } catch (IOException e) {
      return false; // the observation reports that
    }
  }

  /** Runs the reconciliation that is due, and returns the facts with what it has found. */
  LocalFacts runReconciliation(Turn turn) {
    LocalFacts facts = turn.facts();
    if (!instance.lock().isEffectWaiting() && facts.token().isPresent()) {
      facts = shutdown.addShutdown(facts, turn.now());
      facts =
          repairs
              .run(new Turn(facts, turn.goal(), turn.now(), turn.closed()))
              .map("cannot check or restore the PostgreSQL settings that Primacy needs: "::concat)
              .map(message -> new Trouble(Trouble.Kind.CHECK_FAILED, message))
              .or(facts::trouble)
              .or(() -> catalog.findTrouble(turn))
              .or(() -> login.findTrouble(turn))
              .map(facts::withTrouble)
              .orElse(facts);
    }
    facts =
        watches
            .run(turn)
            .map(cause -> new Trouble(Trouble.Kind.CHECK_FAILED, cause))
            .map(facts::withTrouble)
            .orElse(facts);
    if (checkpoints.isAdvancing()) {
      facts = facts.withCheckpoint(LocalFacts.CheckpointStage.WRITING);
    }
    return hostSettings
        .addLimits(logicalSlots.addSlots(facts))
        .withAddedFailoverSlots(
            facts.server() instanceof ObservedServer.Standby ? slots.usableCopies() : List.of())
        .withRefusedServers(tls.listRefusedServers())
        .withArchivedTimeline(timelines.archivedTimeline());
  }

  LocalFacts runUrgentReconciliation(Turn turn) {
    return urgentRepairs
        .run(turn)
        .map(cause ->
            turn.facts()
                .withTrouble(
                    Trouble.Kind.CHECK_FAILED, "cannot check the adopted server: " + cause))
        .orElse(turn.facts());
  }

  private LocalFacts addEffectResults(LocalFacts collected) {
    LocalFacts seen =
        rebuilder
            .addStartFailure(drainer.addDrainedWalEnd(collected))
            .withRebuildAdvancing(copying.isAdvancingAt(System.nanoTime()));
    // The last failure is not reported once the next attempt copies data, because its cause is then
    // gone.
    boolean copies = copying.hasCopied();
    return rebuilder.addRewindState(copies ? seen : failure.map(seen::withTrouble).orElse(seen));
  }

  ServerDetails.Builder collectBasicDetails(LocalFacts facts) {
    return collector.details().toBuilder()
        .setConfigurationVersion(hostSettings.configurationVersion(facts));
  }

  ServerDetails collectDetails(LocalFacts facts) {
    ServerDetails.Builder found = collectBasicDetails(facts);
    found.addAllFindings(tls.findings()).addAllFindings(instance.findings().all());
    archiver.figures().ifPresent(found::setArchiver);
    prewarmer.status().ifPresent(found::setCache);
    found.setLastCheckpointMillis(checkpoints.lastRound().toMillis());
    found.addAllSlots(slots.keptWal()).addAllLostSlots(logicalSlots.listLostSlots());
    found.addAllLostCommits(cancelledCommits.listLost());
    copying.getProgressAt(System.nanoTime()).ifPresent(found::setCopying);
    addProgress(facts, found);
    configuration.describeRefusal().ifPresent(found::addFindings);
    return found.addAllFindings(hostSettings.listFindings(facts)).build();
  }

  private void addProgress(LocalFacts facts, ServerDetails.Builder found) {
    MonoTime now = new MonoTime(System.nanoTime());
    try {
      progress.observe(facts.server(), instance.recentPostmaster(), now);
    } catch (IOException e) {
      // The observation reports files that cannot be read.
    }
    progress.addTo(found, now);
    rejoin.observe(facts, found, progress.replayBytesLeft(), now).ifPresent(found::setRejoin);
  }

  boolean hasExhaustedCloneRetries() {
    return rebuilder.hasExhaustedCloneRetries();
  }

  boolean perform(LocalEffect effect) {
    rejoin.recordEffect(effect);
    EffectOutcome outcome = effects.perform(effect);
    if (!(effect instanceof LocalEffect.StartDetached)) { // a started copy still replays
      copying.end(System.nanoTime());
    }
    Optional<Trouble> before = failure;
    failure =
        switch (outcome) {
          case EffectOutcome.Done _ -> Optional.empty();
          case EffectOutcome.Failed failed ->
              Optional.of(
                  new Trouble(
                      Trouble.Kind.EFFECT_FAILED,
                      EffectFailureMessage.describeFailure(effect, failed.reason())));
        };
    if (instance.lock().isEffectCancelled()) {
      // A cancelled effect is no fault. A cancelled start is not logged: the server goes on
      // starting.
      if (failure.isPresent() && !(effect instanceof LocalEffect.StartDetached)) {
        LOGGER.info("the agent no longer tries to {}", EffectFailureMessage.describeEffect(effect));
      }
    } else if (!failure.equals(before)) {
      failure.ifPresent(trouble -> LOGGER.warn("{}", trouble.message()));
    }
    return outcome instanceof EffectOutcome.Done;
  }

  void recordGoal(Goal goal) {
    handover.recordGoal(goal);
    if (isSwitchoverOrdered && !(goal instanceof Goal.PrepareSwitchover)) {
      checkpoints.close();
    }
    isSwitchoverOrdered = goal instanceof Goal.PrepareSwitchover;
    rebuilder.recordGoal(goal);
    rejoin.recordGoal(goal);
  }

  void setWriteLag(long bytes) {
    rejoin.setWriteLag(bytes);
  }

  void setOwnNode(NodeId node) {
    slots.setOwnNode(node);
    ipAddress.setOwnNode(node);
  }

  void setNodes(Map<String, String> addresses) {
    slots.setNodes(addresses.keySet());
    tls.setNodes(addresses);
    backlog.setNodes(addresses.values());
    ipAddress.setNodes(addresses);
  }

  void setRemoteApply(Optional<Boolean> wanted) {
    catalog.setRemoteApply(wanted);
  }

  Optional<Trouble> lastFailure() {
    return failure;
  }

  void clearFailure() {
    failure = Optional.empty();
  }

  HostSettingsWatch hostSettings() {
    return hostSettings;
  }

  ShutdownSupervisor shutdown() {
    return shutdown;
  }

  Prewarmer prewarmer() {
    return prewarmer;
  }

  Checkpoints checkpoints() {
    return checkpoints;
  }

  TlsWatch tls() {
    return tls;
  }

  /** Ends all tasks and sessions. */
  @Override
  public void close() {
    commitHold.close();
    prewarmer.close();
    tls.close();
    logicalSlots.close();
    slots.close();
    collector.close();
    catalog.close();
    marker.close();
    archiver.close();
    counters.close();
    checkpoints.close();
    backlog.close();
    timelines.stop();
    instance.close();
  }
}
