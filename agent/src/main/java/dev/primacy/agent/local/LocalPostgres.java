package dev.primacy.agent.local;

import dev.primacy.agent.adoption.AdoptionWriteGap;
import dev.primacy.agent.adoption.ServerAdoption;
import dev.primacy.agent.archive.NewerWalWatch;
import dev.primacy.agent.rebuild.CommitSearch;
import dev.primacy.agent.replication.prewarm.Prewarmer;
import dev.primacy.agent.replication.source.SourceWatch;
import dev.primacy.agent.server.lifecycle.ServerLogRotation;
import dev.primacy.agent.server.lifecycle.ServerStopper;
import dev.primacy.agent.server.settings.ConfigurationCheck;
import dev.primacy.agent.server.settings.ReceivedConfiguration;
import dev.primacy.api.v1.ConfigurationChecked;
import dev.primacy.api.v1.NodeAdoptionPlan;
import dev.primacy.api.v1.NodeReload;
import dev.primacy.api.v1.PlanAdoption;
import dev.primacy.api.v1.ServerDetails;
import dev.primacy.core.config.ClusterConfiguration;
import dev.primacy.core.effect.LocalEffect;
import dev.primacy.core.effect.LocalEffect.Stop;
import dev.primacy.core.effect.LocalServer;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.order.Goal;
import dev.primacy.core.reconciliation.AgentMode;
import dev.primacy.core.reconciliation.ChangeKind;
import dev.primacy.core.reconciliation.Turn;
import dev.primacy.core.report.LocalFacts;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.report.Trouble;
import dev.primacy.monitor.HostNames;
import dev.primacy.monitor.UnmanagedServerObserver;
import dev.primacy.os.Deadline;
import dev.primacy.postgres.LocalInstance;
import dev.primacy.postgres.LockHolderLookup;
import dev.primacy.postgres.ServerStateLock;
import dev.primacy.postgres.datadir.LocalServerSettings;
import dev.primacy.postgres.gate.ChangeGate;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Supplier;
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

  // `primacy restart` repeats its announcement within this time. If that command is killed, the
  // announcement expires, and the standby returns to the durability rule.
  private static final Duration RESTART_ANNOUNCEMENT_TTL = Duration.ofSeconds(10);

  private record AnnouncedRestart(long incarnation, Deadline end) {}

  private final LocalInstance instance;
  private final ChangeGate gate;
  private final ReceivedConfiguration configuration;
  private final UnmanagedServerObserver observer;
  private final ServerLogRotation serverLog;
  private final SourceWatch source;
  private final NewerWalWatch newerWal;
  private final CommitSearch commits;
  private final Supplier<ManagedServer> newManaged;
  private volatile ManagedServer managed;
  private volatile Goal goal = new Goal.Enrol(0);
  private volatile Optional<NodeId> node = Optional.empty();
  private volatile Map<String, String> addresses = Map.of();
  private Optional<AdoptionWriteGap> adoptionWriteGap = Optional.empty();
  private volatile boolean restarts;
  private volatile Optional<AnnouncedRestart> announced = Optional.empty();
  private volatile boolean hostShutsDown;
  private volatile ServerDetails details = ServerDetails.getDefaultInstance();
  private Optional<Trouble> loginRefusal = Optional.empty();

  /**
   * Opens access to the server, which is only observed until a goal says otherwise.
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
      Consumer<Duration> committed,
      HostNames names) {
    instance = new LocalInstance(config);
    gate = instance.gate();
    configuration = new ReceivedConfiguration(instance);
    observer = new UnmanagedServerObserver(instance.config());
    source = new SourceWatch(instance);
    newerWal = new NewerWalWatch(instance);
    this.commits = new CommitSearch(instance);
    serverLog = new ServerLogRotation(config.serverLog());
    instance.setAcknowledges(acknowledges);
    newManaged =
        () ->
            new ManagedServer(
                instance,
                configuration,
                this::createAdoption,
                instance::acknowledges,
                observeSoon,
                committed,
                names);
    managed = newManaged.get();
  }

  private void replaceManagedServer() {
    managed.close();
    instance.findings().clear();
    managed = newManaged.get();
    restarts = false;
    node.ifPresent(this::setOwnNode);
    setNodes(addresses);
  }

  /** Whether the agent has stopped retrying a clone. Any thread may call it. */
  public boolean hasExhaustedCloneRetries() {
    return managed.hasExhaustedCloneRetries();
  }

  /** See {@link LockHolderLookup#describeTopHolder}. The thread that observes must not call it. */
  public Optional<String> describeTopLockHolder() {
    return instance.lockHolders().describeTopHolder();
  }

  public ChangeGate gate() {
    return gate;
  }

  @Override
  public void setGoal(Goal next) {
    gate.setMode(AgentMode.of(next));
    if (next.managesServer()) {
      observer.close();
      if (goal instanceof Goal.Adopt) {
        postponeReconciliationDuring(new AdoptionWriteGap(next));
      }
    } else if (!next.getClass().equals(goal.getClass())) {
      managed.recordGoal(next);
      replaceManagedServer();
    }
    goal = next;
    adoptionWriteGap = adoptionWriteGap.filter(begun -> begun.goal().equals(next));
    if (next instanceof Goal.Observe) {
      gate.runUnchecked(ChangeKind.STATE_DIRECTORY, createAdoption()::recordObserved);
    }
    managed.recordGoal(next);
  }

  /** Postpones all reconciliation that the waiting commits do not need. */
  public void postponeReconciliationDuring(AdoptionWriteGap begun) {
    adoptionWriteGap = Optional.of(begun);
  }

  @Override
  public LocalFacts observe() {
    return commits.addTo(
        addOtherSite(
            goal.managesServer()
                ? addDamagedWal(runLocked(managed::observe))
                : observeUnmanaged()));
  }

  /** A rebuild replaces the damaged data, and reports its own failures. */
  private LocalFacts addDamagedWal(LocalFacts facts) {
    return goal instanceof Goal.Rebuild ? facts : DamagedWal.addTo(facts, instance.directory());
  }

  private LocalFacts addOtherSite(LocalFacts facts) {
    return newerWal.addTo(source.addTo(facts, goal), goal);
  }

  @Override
  public LocalFacts observeAndMaintain() {
    serverLog.rotateIfNeeded(gate); // a released server still writes there
    if (goal.managesServer()) {
      LocalFacts maintained = addOtherSite(addDamagedWal(runLocked(this::runTurn)));
      newerWal.startIfDue(maintained);
      return commits.addTo(maintained);
    }
    LocalFacts facts = observeUnmanaged();
    // The disks are remembered only once the managers have accepted the agent. Before that, they
    // may be the wrong ones.
    if (goal.isObserving()) {
      gate.runUnchecked(ChangeKind.STATE_DIRECTORY, () -> observer.rememberDisks(facts));
    }
    return addOtherSite(facts);
  }

  /**
   * Holds the lock over observation and reconciliation. If a promotion could end between them, the
   * new primary would get the settings of a standby.
   */
  private LocalFacts runLocked(Supplier<LocalFacts> steps) {
    ServerStateLock lock = instance.lock();
    lock.lock();
    try {
      instance.beginObservation(lock.isEffectWaiting());
      return steps.get();
    } finally {
      instance.finishObservation();
      lock.unlock();
    }
  }

  private LocalFacts runTurn() {
    Turn turn = managed.beginTurn(goal);
    adoptionWriteGap = adoptionWriteGap.filter(begun -> begun.isOngoing(turn.server()));
    if (adoptionWriteGap.isPresent()) {
      details = managed.collectBasicDetails(turn.facts()).build();
      return managed.runUrgentReconciliation(turn);
    }
    LocalFacts facts = addPlannedStop(managed.runReconciliation(turn));
    details = managed.collectDetails(facts);
    return facts;
  }

  private LocalFacts observeUnmanaged() {
    LocalFacts facts = observer.collect();
    instance.followRole(facts.server());
    if (!facts.trouble().equals(loginRefusal)) {
      loginRefusal = facts.trouble();
      loginRefusal.ifPresent(refusal -> LOGGER.warn("{}", refusal.message()));
    }
    ServerDetails.Builder found =
        observer.details().toBuilder().setConfigurationVersion(settings().cluster().version());
    configuration.describeRefusal().ifPresent(found::addFindings);
    details = found.build();
    return loginRefusal.or(managed::lastFailure).map(facts::withTrouble).orElse(facts);
  }

  /** Returns the display-only part of a report. May be called from any thread. */
  public ServerDetails details() {
    ServerDetails.Builder all = details.toBuilder();
    gate.findUnfinishedChange().ifPresent(kind -> all.setUnfinishedChange(kind.description()));
    source.lag().ifPresent(all::setSourceLag);
    all.putAllMissingSourceSettings(source.missingSettings());
    return all.build();
  }

  @Override
  public boolean perform(LocalEffect effect) {
    try {
      return managed.perform(effect);
    } finally {
      if (!goal.managesServer()) {
        instance.close(); // its sessions would hold up a smart shutdown
      }
    }
  }

  /**
   * Ends the report of a failed effect that is no longer needed, for example after a start by hand.
   * While the server does not work, the failure may still be the reason.
   */
  public void clearFailureIfWorking(ObservedServer server) {
    if (server instanceof ObservedServer.Primary || details.getReplayPace().getStreaming()) {
      managed.clearFailure();
    }
  }

  /** Lets the next observations report a planned stop. May be called from any thread. */
  public void announceHostShutdown() {
    hostShutsDown = true;
  }

  /** Tells the checkpoints whether this host's volumes or network links are degraded. */
  public void setDegraded(boolean degraded) {
    managed.checkpoints().setDegraded(degraded);
  }

  /**
   * Shortens the checkpoints before a switchover to the time that the shutdown of the host allows.
   */
  public void hurryHandover() {
    managed.checkpoints().recordHostShutdown();
  }

  /**
   * For some seconds, lets the observations report that a stop of this incarnation of the server is
   * planned. May be called from any thread.
   */
  public void announceRestart(long incarnation) {
    announced =
        Optional.of(new AnnouncedRestart(incarnation, Deadline.after(RESTART_ANNOUNCEMENT_TTL)));
  }

  private LocalFacts addPlannedStop(LocalFacts facts) {
    if (restarts
        && facts.server() instanceof ObservedServer.Standby
        && !managed.shutdown().wasRequested(facts.incarnation())) {
      restarts = false;
    }
    boolean isAnnounced =
        announced
            .filter(a -> a.incarnation() == facts.incarnation() && !a.end().hasPassed())
            .isPresent();
    return restarts || hostShutsDown || isAnnounced ? facts.withPlannedStop() : facts;
  }

  /**
   * Takes over the parameters and client rules of a changed configuration. The next observation
   * brings them to the running server, without a restart. May be called from any thread.
   */
  public void reconfigure(LocalServerSettings changed) {
    managed.hostSettings().refuse(Optional.empty());
    instance.reconfigure(changed);
    checkCertificatesSoon();
  }

  /** Installs PostgreSQL's certificate, which the check of a cluster's configuration may need. */
  public void prepareTls() {
    try {
      gate.run(ChangeKind.STATE_DIRECTORY, managed.tls()::prepare);
    } catch (IOException e) {
      LOGGER.debug("the first observation tries again, and reports it", e);
    }
  }

  /** Whether this node could not verify that node's server. May be called from any thread. */
  public boolean refusesCertificateOf(String node) {
    return managed.tls().listRefusedServers().contains(node);
  }

  void checkCertificatesSoon() {
    managed.tls().checkSoon();
  }

  /** See {@link Prewarmer#request}. */
  public void requestPrewarm(long number) {
    managed.prewarmer().request(number);
  }

  /** Says which of the nodes this one is. */
  public void setOwnNode(NodeId node) {
    this.node = Optional.of(node);
    managed.setOwnNode(node);
  }

  /** Takes the replication addresses of all nodes, by name. May be called from any thread. */
  public void setNodes(Map<String, String> addresses) {
    this.addresses = addresses;
    managed.setNodes(addresses);
  }

  /** Takes the WAL that this standby has yet to receive. May be called from any thread. */
  public void setWriteLag(long bytes) {
    managed.setWriteLag(bytes);
  }

  /** Returns the present settings, with the cluster's. May be called from any thread. */
  public LocalServerSettings settings() {
    return instance.config();
  }

  public ReceivedConfiguration configuration() {
    return configuration;
  }

  /** Finds out whether this node could use a configuration. May be called from any thread. */
  public ConfigurationChecked checkConfiguration(ClusterConfiguration proposed) {
    ConfigurationChecked ofSource = source.check(proposed);
    return ofSource.getProblemsCount() > 0
        ? ofSource
        : ofSource.toBuilder().mergeFrom(new ConfigurationCheck(instance).check(proposed)).build();
  }

  /** Returns why this node cannot use a changed host's file. May be called from any thread. */
  public List<String> findHostFileProblems(LocalServerSettings changed) {
    return new ConfigurationCheck(instance).findHostFileProblems(changed);
  }

  /** Reloads the server, and waits for the result. Another thread must observe meanwhile. */
  public NodeReload reload(Duration limit) {
    if (!gate.allows(ChangeKind.SETTINGS)) {
      return NodeReload.newBuilder()
          .setProblem(
              goal.managesServer()
                  ? "it is paused, and gets its settings when it is resumed"
                  : "it is only observed, and gets its settings after primacy adopt")
          .build();
    }
    configuration.update();
    NodeReload.Builder result = NodeReload.newBuilder();
    managed
        .hostSettings()
        .reload(limit)
        .ifPresentOrElse(
            result::addAllFindings,
            () -> result.setProblem("its PostgreSQL does not run or does not answer"));
    configuration.describeRefusal().ifPresent(result::addFindings);
    return result.build();
  }

  /** Takes over {@code synchronous.remote_apply}; empty unless the node is to be primary. */
  public void setRemoteApply(Optional<Boolean> wanted) {
    managed.setRemoteApply(wanted);
  }

  /** Takes over a changed tag {@code acknowledge}. May be called from any thread. */
  public void mayAcknowledge(boolean may) {
    instance.setAcknowledges(may);
  }

  /**
   * Reports from now on that a changed configuration was refused, and why. May be called from any
   * thread.
   */
  public void refuseConfiguration(String problem) {
    managed.hostSettings().refuse(Optional.of(problem));
  }

  @Override
  public void cancelEffect() {
    instance.lock().cancelEffect();
  }

  /**
   * Requests an immediate stop, whatever else is in progress, and returns without waiting. A later
   * {@link Stop} completes it. May be called from any thread.
   */
  public void requestImmediateShutdown() {
    gate.runUnchecked(ChangeKind.FENCE, new ServerStopper(instance)::requestImmediateShutdown);
  }

  /** Kills the server without touching a disk. May be called from any thread. */
  public void kill() {
    gate.runUnchecked(ChangeKind.FENCE, new ServerStopper(instance)::killLastSeen);
  }

  /** Says whether an immediate stop must kill the server. May be called from any thread. */
  public void setVolumeStalled(boolean isStalled) {
    instance.setVolumeStalled(isStalled);
  }

  /**
   * Begins a clean end of the server, if it still is the given incarnation. Returns whether it has.
   * May be called from any thread.
   */
  public boolean requestFastShutdown(long incarnation) {
    boolean begun =
        gate.callUnchecked(
                ChangeKind.ROLE, () -> new ServerStopper(instance).requestFastShutdown(incarnation))
            .orElse(false);
    if (begun) {
      managed.shutdown().recordRequest(incarnation);
      restarts = true;
    }
    return begun;
  }

  /** Closes the sessions and the watch. The server keeps running. */
  @Override
  public void close() {
    configuration.close();
    source.close();
    newerWal.close();
    observer.close();
    managed.close();
  }

  /** Returns what an adoption would do on this host. It changes nothing. */
  public NodeAdoptionPlan planAdoption(PlanAdoption question) {
    prepareTls(); // writes only to the state directory
    return createAdoption().describePlan(question);
  }

  private ServerAdoption createAdoption() {
    return new ServerAdoption(
        instance, configuration, node.map(NodeId::name).orElse(""), addresses.keySet());
  }
}
