package dev.primacy.agent;

import dev.primacy.agent.adoption.othertools.OtherFailoverToolsWatch;
import dev.primacy.agent.archive.health.BackupWatch;
import dev.primacy.agent.archive.verify.VerificationFeature;
import dev.primacy.agent.clients.health.AgentPorts;
import dev.primacy.agent.clients.health.HealthChecks;
import dev.primacy.agent.clients.health.PatroniApi;
import dev.primacy.agent.clients.health.PatroniNode;
import dev.primacy.agent.clients.role.RoleWatch;
import dev.primacy.agent.clients.virtualip.VirtualIpStateFiles;
import dev.primacy.agent.config.AgentSettings;
import dev.primacy.agent.feature.AgentFeature;
import dev.primacy.agent.lease.FollowerCheck;
import dev.primacy.agent.lease.PromiseResponder;
import dev.primacy.agent.local.ConditionWatch;
import dev.primacy.agent.local.HandoverCosts;
import dev.primacy.agent.local.LocalPostgres;
import dev.primacy.agent.local.PrewarmFeature;
import dev.primacy.agent.local.ServerWatch;
import dev.primacy.agent.loop.AgentLoopThread;
import dev.primacy.agent.loop.DiagnosticsGuard;
import dev.primacy.agent.loop.HostShutdown;
import dev.primacy.agent.loop.VolumeReporter;
import dev.primacy.agent.managers.ActivityResponder;
import dev.primacy.agent.managers.HostRequestResponder;
import dev.primacy.agent.managers.KnownManagers;
import dev.primacy.agent.managers.KnownManagersFile;
import dev.primacy.agent.managers.ManagerLink;
import dev.primacy.agent.managers.ManagerLinks;
import dev.primacy.agent.managers.ManagerRefusals;
import dev.primacy.agent.managers.MessageLimits;
import dev.primacy.agent.managers.PeerProber;
import dev.primacy.agent.metrics.AgentGauges;
import dev.primacy.agent.metrics.InstrumentedLocalServer;
import dev.primacy.agent.metrics.TaskReport;
import dev.primacy.api.ConnectionSecurity;
import dev.primacy.api.Refusal;
import dev.primacy.api.v1.ActivityFound;
import dev.primacy.api.v1.AgentMessage;
import dev.primacy.api.v1.Hello;
import dev.primacy.api.v1.KeptRecord;
import dev.primacy.api.v1.ManagerMessage;
import dev.primacy.api.v1.NodeStanding;
import dev.primacy.api.v1.ReportsReceived;
import dev.primacy.api.v1.ServerDetails;
import dev.primacy.api.v1.TellRecord;
import dev.primacy.core.cluster.AllClusters;
import dev.primacy.core.config.NodeSettings;
import dev.primacy.core.id.Address;
import dev.primacy.core.id.Epoch;
import dev.primacy.core.node.AgentEvent;
import dev.primacy.core.node.AgentLoop;
import dev.primacy.core.node.NodeController;
import dev.primacy.core.order.Goal;
import dev.primacy.core.order.Lease;
import dev.primacy.core.order.Order;
import dev.primacy.core.reconciliation.ChangeKind;
import dev.primacy.core.report.AgentMemory;
import dev.primacy.core.report.AgentReport;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.fencing.AgentStateFile;
import dev.primacy.fencing.HostWatchdog;
import dev.primacy.fencing.LeaseFile;
import dev.primacy.fencing.LeaseTimer;
import dev.primacy.metrics.AgentMetric;
import dev.primacy.metrics.GaugeReadings;
import dev.primacy.metrics.Metrics;
import dev.primacy.monitor.AcknowledgedCommitProbe;
import dev.primacy.monitor.ActivityInspector;
import dev.primacy.monitor.DiskSpace;
import dev.primacy.monitor.HostNames;
import dev.primacy.monitor.InventoryScan;
import dev.primacy.monitor.RecentInventory;
import dev.primacy.monitor.client.ClientProbe;
import dev.primacy.monitor.client.PeerClientProbes;
import dev.primacy.monitor.speed.SpeedWatch;
import dev.primacy.monitor.speed.StorageWaits;
import dev.primacy.monitor.speed.VolumeWatch;
import dev.primacy.os.BackgroundTask;
import dev.primacy.os.Deadline;
import dev.primacy.os.NewerStateException;
import dev.primacy.os.TaskSupervisor;
import dev.primacy.postgres.PostgresPrerequisites;
import dev.primacy.postgres.config.DebianCluster;
import dev.primacy.postgres.datadir.LocalServerSettings;
import dev.primacy.postgres.datadir.TestedVersions;
import dev.primacy.tls.TlsFiles;
import dev.primacy.wire.ApiEnums;
import dev.primacy.wire.ConfigurationMapper;
import dev.primacy.wire.OrderMapper;
import dev.primacy.wire.ReportMapper;
import dev.primacy.wire.ValueMapper;
import java.io.IOException;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The agent process of one node. It connects the parts: the saved state, the PostgreSQL server, the
 * control loop, the links to all managers and the HTTP pages. The optional parts are a list of
 * {@link AgentFeature}s. PostgreSQL keeps running when the agent ends.
 */
public final class Agent implements AutoCloseable {

  private static final Logger LOGGER = LoggerFactory.getLogger(Agent.class);

  private static final int CERTIFICATE_SECONDS = 5;

  // These timeouts and those of HostShutdown must together be shorter than TimeoutStopSec of the
  // systemd unit.
  private static final Duration MANAGERS_TIMEOUT = Duration.ofSeconds(15);
  // How long a closing agent waits for the managers before it disarms the watchdog. A manager may
  // restart together with this agent, and the others may need it for a majority.
  private static final Duration RESTARTING_MANAGERS_TIMEOUT = Duration.ofSeconds(60);
  private static final Duration CRASH_CAUSE_TIMEOUT = Duration.ofMillis(50);
  private static final Duration REPORT_TIMEOUT = Duration.ofSeconds(2);
  private static final Duration SERVER_EXIT_TIMEOUT = Duration.ofSeconds(10);
  // Leaves time for the answer to reach the manager that waits for it.
  private static final Duration CLIENT_PROBE_TIMEOUT = Duration.ofMillis(800);
  private static final Duration INTERVAL = Duration.ofMillis(20);

  // This field comes first, because the other parts create their background tasks under it.
  private final TaskSupervisor tasks = TaskSupervisor.install();
  private final AgentSettings settings;
  private final AgentStateFile stateFile;
  private final LocalPostgres server;
  private final LeaseTimer leases;
  private final PromiseResponder promiseResponder;
  private final Optional<HostWatchdog> watchdog;
  private final AgentLoopThread loop;
  private final Thread control;
  private final ManagerLinks links;
  private final PeerProber peerProber;
  private final ActivityResponder activityResponder;
  private final HostRequestResponder configurationResponder;
  private final TaskReport taskReport = new TaskReport(tasks);
  private final DiagnosticsGuard diagnostics = new DiagnosticsGuard();
  private final HealthChecks checks = new HealthChecks(this::requestCommit);
  private final AcknowledgedCommitProbe commits;
  private final AgentPorts ports;
  private final ManagerRefusals refusals;
  private final ServerWatch serverWatch;
  private final ClientProbe clientProbe;
  private final PeerClientProbes peerProbes;
  private final StorageWaits storageWaits;
  private final VolumeWatch volumes;
  private final VolumeReporter volumeReporter;
  private final SpeedWatch speeds = new SpeedWatch();
  private final ConditionWatch condition;
  private final List<AgentFeature> features;
  private volatile Optional<Address> primary = Optional.empty();
  private final CompletableFuture<End> ended = new CompletableFuture<>();
  private volatile Optional<AgentGauges.TimedReport> lastReport = Optional.empty();
  private volatile NodeSettings nodeSettings;

  /**
   * Why an agent ended.
   *
   * @param startsAgain whether this process may start the agent again at once
   */
  public record End(String reason, boolean startsAgain) {}

  private Agent(AgentSettings settings, Runnable onIteration, Runnable readHostFile)
      throws IOException {
    this.settings = settings;
    nodeSettings = settings.settings();
    Metrics metrics = Metrics.ofAgent(settings.cluster().name(), settings.node().name());
    LocalServerSettings postgres = settings.postgres();
    commits = new AcknowledgedCommitProbe(postgres, checks::onCommit);

    // The saved state, the HTTP ports and the PostgreSQL server.
    stateFile = AgentStateFile.open(postgres.stateDir(), settings.cluster(), settings.node());
    AgentMemory memory = stateFile.load();
    checks.onStart(memory);
    // The ports open early: a health check then waits for the first report, instead of failing.
    ports =
        new AgentPorts(
            settings.http(),
            settings.tls(),
            settings.cluster(),
            settings.health(),
            postgres.dataDir(),
            checks,
            createPatroniApi(),
            metrics);
    server =
        new LocalPostgres(
            postgres,
            this::wakeLoop,
            settings.settings().acknowledge(),
            took -> {
              metrics.recordDuration(AgentMetric.COMMIT, took);
              speeds.onLocalCommit(took);
            },
            new HostNames());

    // The parts that observe the host for the reports, and answer the managers' questions.
    RecentInventory inventory =
        new RecentInventory(InventoryScan.createScanner(postgres), this::wakeLoop);
    ActivityInspector inspector = new ActivityInspector(postgres, inventory);
    condition = new ConditionWatch(settings.node(), inventory, new HandoverCosts(inspector));
    activityResponder = new ActivityResponder(() -> inspectAndProbe(inspector), this::sendActivity);
    peerProbes = new PeerClientProbes(server::settings);
    clientProbe =
        new ClientProbe(
            server::settings, server.gate(), server::describeTopLockHolder, this::wakeLoop);
    storageWaits = new StorageWaits(postgres);
    volumes =
        new VolumeWatch(
            () -> DiskSpace.measure(postgres),
            () -> DiskSpace.listDirectories(postgres),
            server.gate());
    volumeReporter =
        new VolumeReporter(server, this::send, storageWaits, () -> onVolumeStall(onIteration));
    serverWatch = new ServerWatch(postgres, settings.cluster().name());
    peerProber =
        new PeerProber(
            answered -> send(AgentMessage.newBuilder().setAnswered(answered)),
            server::refusesCertificateOf,
            metrics);
    configurationResponder = new HostRequestResponder(server, readHostFile, this::send);

    // The controller continues with the saved state, and the lease of the previous agent.
    server.setOwnNode(settings.node());
    server.prepareTls();
    InstrumentedLocalServer measured = new InstrumentedLocalServer(server, metrics);
    long instance = new SecureRandom().nextLong();
    LeaseFile file = new LeaseFile(postgres.stateDir());
    Optional<Lease> lease = file.inherit();
    prepareServer(memory, postgres.stateDir());
    NodeController controller =
        new NodeController(settings.node(), settings.settings(), memory, lease, instance);

    features = createFeatures();

    // The control loop, with the lease and the watchdog that fence a primary.
    promiseResponder = new PromiseResponder(server::settings);
    leases = new LeaseTimer(file, server::requestImmediateShutdown);
    watchdog = settings.watchdog().map(given -> new HostWatchdog(given, controller.lease()));
    loop =
        new AgentLoopThread(
            new AgentLoop(controller, AgentLoop.Pace.DEFAULT),
            measured,
            stateFile,
            leases,
            watchdog,
            this::publish,
            new FollowerCheck(server::settings, this::post)::startRound,
            () -> ended.complete(new End("its state file has appeared", true)),
            onIteration);

    links = createLinks(instance);
    refusals = new ManagerRefusals(() -> links.all().size());
    metrics.setGaugeSource(
        new AgentGauges(
                () -> lastReport, measured::running, server::hasExhaustedCloneRetries, links::all)
            .andThen(this::setCertificateGauge)
            .andThen(taskReport::setGauges));
    control =
        Thread.ofPlatform()
            .name("control")
            .uncaughtExceptionHandler((_, e) -> onLoopFailure(e))
            .unstarted(loop);
  }

  /** Lists the optional parts. A report has their findings in this order. */
  private List<AgentFeature> createFeatures() throws IOException {
    return List.of(
        new RoleWatch(settings.cluster(), settings.node(), settings.onRoleChange()),
        ports.portSharing(),
        taskReport,
        new OtherFailoverToolsWatch(settings.postgres().dataDir(), checks::isManaged),
        new VerificationFeature(
            settings, server::settings, () -> primary, server.gate(), this::wakeLoop),
        new BackupWatch(settings.backupCheck(), settings.cluster()),
        new PrewarmFeature(server, this::wakeLoop),
        new VirtualIpStateFiles(settings.postgres().stateDir()));
  }

  private ManagerLinks createLinks(long instance) {
    Hello hello =
        Hello.newBuilder()
            .setCluster(settings.cluster().name())
            .setNode(settings.node().name())
            .setInstance(instance)
            .setFeatureLevel(AllClusters.NEWEST_LEVEL)
            .setSettings(ValueMapper.write(settings.settings()))
            .build();
    return new ManagerLinks(
        settings.managers(),
        new KnownManagersFile(settings.postgres().stateDir()),
        manager ->
            new ManagerLink(
                manager,
                settings.tls(),
                hello,
                this::onOrder,
                this::onQuery,
                this::onReportsReceived,
                refusal -> onRefusal(manager, refusal)));
  }

  /**
   * Inspects the server, and runs a new client probe meanwhile. So {@code primacy check} judges the
   * node by a commit that began after the operator's command.
   */
  private ActivityInspector.Result inspectAndProbe(ActivityInspector inspector) {
    Deadline due = Deadline.after(CLIENT_PROBE_TIMEOUT);
    clientProbe.request();
    ActivityInspector.Result found = inspector.inspect();
    clientProbe.awaitAttempts(due);
    return found;
  }

  private void sendActivity(ActivityFound found) {
    ActivityFound answer =
        found.toBuilder()
            .setClientProbe(ApiEnums.CLIENT_PROBE_STATE.write(clientProbe.state()))
            .build();
    send(AgentMessage.newBuilder().setInspected(answer));
  }

  /**
   * @param showAlive tells systemd that the agent is alive. Otherwise systemd would restart it, and
   *     the new agent would hang on the stalled volume
   */
  private void onVolumeStall(Runnable showAlive) {
    showAlive.run();
    checks.onVolumeStall();
    clientProbe.requireCommit();
  }

  private void onLoopFailure(Throwable failure) {
    try {
      volumeReporter.onAgentFailure();
    } finally {
      ended.completeExceptionally(failure);
    }
  }

  private PatroniApi createPatroniApi() {
    return new PatroniApi(
        checks,
        new PatroniNode(
            settings.cluster(),
            settings.node(),
            () ->
                lastReport
                    .map(AgentGauges.TimedReport::details)
                    .orElse(ServerDetails.getDefaultInstance())),
        () -> PatroniNode.queryServer(server.settings()),
        // The ports are open before the links exist.
        () -> lastReport.flatMap(_ -> ManagerLink.requestStatus(links.all(), settings.cluster())));
  }

  /**
   * Sends the status of the agent's certificate to the managers periodically, because an open
   * connection does not show them a renewed certificate.
   */
  private void reportCertificate(TlsFiles own) {
    BackgroundTask.create("certificate-report")
        .repeat(
            Duration.ofSeconds(1),
            Duration.ofSeconds(CERTIFICATE_SECONDS),
            () ->
                send(
                    AgentMessage.newBuilder()
                        .setCertificate(ConnectionSecurity.readCertificateStatus(own))));
  }

  private void setCertificateGauge(GaugeReadings page) {
    settings
        .tls()
        .ifPresent(own -> page.set(AgentMetric.CERTIFICATE, own.remainingValidity().toSeconds()));
  }

  /**
   * Gives the saved state to the server. A new agent fails at once if PostgreSQL could not run here
   * or its data directory is unusable, because it has no promises to keep yet.
   */
  private void prepareServer(AgentMemory memory, Path directory) throws IOException {
    server.configuration().load(memory);
    if (!memory.enrolled()) {
      LOGGER.info(
          "no state file in {}: this is a new node, or a volume is mounted late; if the file"
              + " appears, the agent uses it",
          directory);
      List<String> missing = PostgresPrerequisites.listMissing(settings.postgres());
      if (!missing.isEmpty()) {
        throw new IOException(String.join("\n", missing));
      }
    }
    if (!memory.enrolled()
        && server.observe().server() instanceof ObservedServer.Unusable(String reason)) {
      throw new IOException(
          reason
              + "; name an empty or missing directory for a new node, or the server's data_directory to adopt an existing server (agent.postgres.data_dir)");
    }
  }

  /** Refuses the state of a newer version. Call it before {@link #start}, which writes files. */
  public static void requireKnownState(AgentSettings settings) throws NewerStateException {
    Path directory = settings.postgres().stateDir();
    try {
      var _ = AgentStateFile.peek(directory, settings.cluster(), settings.node());
      var _ = new LeaseFile(directory).load();
    } catch (NewerStateException e) {
      throw e;
    } catch (IOException e) {
      // The start reports any other problem, with its remedy.
    }
  }

  /**
   * Returns why a new node may not use its PostgreSQL. Call it before {@link #start}, which writes
   * files. The agent of a member starts all the same: its server may run, and need a lease.
   */
  public static Optional<TestedVersions.Untested> findUntestedVersion(AgentSettings settings) {
    LocalServerSettings postgres = settings.postgres();
    try {
      return AgentStateFile.peek(postgres.stateDir(), settings.cluster(), settings.node())
              .enrolled()
          ? Optional.empty()
          : TestedVersions.checkHost(postgres.dataDir(), postgres.binDir());
    } catch (IOException e) {
      return Optional.empty(); // the start reports that, with its remedy
    }
  }

  /**
   * Starts an agent.
   *
   * @param onIteration called after each iteration of the control loop, several times a second
   * @param readHostFile reads the host's file again, and passes the result to this agent
   * @throws IOException if its directory, address or state cannot be used; the message says how to
   *     fix it
   */
  public static Agent start(AgentSettings settings, Runnable onIteration, Runnable readHostFile)
      throws IOException {
    Agent agent = new Agent(settings, onIteration, readHostFile);
    agent.control.start();
    agent.links.open();
    agent.features.forEach(AgentFeature::start);
    agent.volumes.start(agent.volumeReporter::onSamples);
    agent.speeds.start(agent.volumes::sample);
    settings.tls().ifPresent(agent::reportCertificate);
    return agent;
  }

  /**
   * Takes over the PostgreSQL parameters, client rules and tags of a changed configuration file,
   * without a restart of anything. Other changes wait for a restart of the agent.
   *
   * @param all the settings of all agents of this host
   * @return false if the whole file is refused
   */
  public boolean reconfigure(List<AgentSettings> all) {
    Optional<AgentSettings> changed =
        all.stream()
            .filter(s -> s.cluster().equals(settings.cluster()) && s.node().equals(settings.node()))
            .findFirst();
    if (changed.isEmpty()) {
      refuseConfiguration(
          "it no longer names node %s of cluster %s; restart the agent to apply that"
              .formatted(settings.node(), settings.cluster()));
      return false;
    }
    List<String> problems = server.findHostFileProblems(changed.get().postgres());
    if (!problems.isEmpty()) {
      refuseConfiguration("nothing of it applies, because of a mistake: " + problems.getFirst());
      return false;
    }
    server.reconfigure(changed.get().postgres());
    nodeSettings = settings.withReloadable(changed.get()).settings();
    server.mayAcknowledge(nodeSettings.acknowledge());
    features.forEach(feature -> feature.reconfigure(changed.get()));
    wakeLoop();
    LOGGER.info("{} has read its configuration file again", settings.node());
    if (!settings.withReloadable(changed.get()).equals(changed.get())) {
      refuseConfiguration(
          "parameters, hba and tags apply; restart the agent, so that the other changes apply too");
    }
    return true;
  }

  /** Reports that a changed configuration file was refused, until a better one is read. */
  public void refuseConfiguration(String problem) {
    LOGGER.warn("the configuration file of {} has changed: {}", settings.node(), problem);
    server.refuseConfiguration(problem);
    wakeLoop();
  }

  /**
   * Completes if the managers refuse the agent permanently, or if it has to start again. Completes
   * exceptionally if a bug or a disk failure ends the agent.
   */
  public CompletableFuture<End> ended() {
    return ended;
  }

  @Override
  public void close() throws IOException {
    disarmWatchdog(RESTARTING_MANAGERS_TIMEOUT);
    awaitRenewal();
    ports.close();
    loop.stop();
    links.close();
    commits.close();
    clientProbe.close();
    peerProbes.close();
    volumes.close();
    storageWaits.close();
    speeds.close();
    features.forEach(AgentFeature::close);
    promiseResponder.close();
    leases.close();
    watchdog.ifPresent(HostWatchdog::close);
    server.close();
    tasks.close();
    stateFile.close();
  }

  /**
   * Moves the primary to another host if it is here, and stops PostgreSQL cleanly. Call it before
   * {@link #close} if this host shuts down.
   */
  public void prepareHostShutdown(Consumer<Duration> extendTimeout) throws Exception {
    if (!server.gate().allows(ChangeKind.SHUTDOWN)) {
      return;
    }
    LOGGER.info(
        "the host of {} shuts down, so its agent switches over if it is the primary, and stops PostgreSQL",
        settings.node());
    server.hurryHandover();
    HostShutdown.handOverPrimaryRole(
        () -> lastReport.map(AgentGauges.TimedReport::report),
        () -> ManagerLink.requestSwitchover(links.all(), settings.cluster(), settings.node()),
        System::nanoTime);
    announceHostShutdown();
    HostShutdown.awaitRuleWithout(
        settings.node(), () -> ManagerLink.requestStatus(links.all(), settings.cluster()));
    disarmWatchdog(MANAGERS_TIMEOUT);
    loop.stop();
    control.join();
    HostShutdown.stop(server, leases, extendTimeout);
    features.forEach(AgentFeature::onHostShutdown);
  }

  /** Tells the managers, so that commits do not wait their whole fallback time for this node. */
  private void announceHostShutdown() throws IOException {
    server.announceHostShutdown();
    wakeLoop();
    var _ =
        await(
            REPORT_TIMEOUT,
            () -> lastReport.filter(last -> last.report().facts().isStopPlanned()).isPresent());
  }

  /**
   * Disarms the watchdog before a planned end of the agent. The managers must first record that it
   * no longer backs the lease. Without their answer, only the end of PostgreSQL makes that safe.
   */
  private void disarmWatchdog(Duration limit) throws IOException {
    watchdog.ifPresent(HostWatchdog::beginShutdown);
    if (await(limit, this::isDisarmed)) {
      return;
    }
    LOGGER.error(
        "the managers have not allowed the agent to disarm the watchdog, so PostgreSQL is"
            + " stopped and writes fail until a primary is chosen again");
    server.requestImmediateShutdown();
    if (!await(SERVER_EXIT_TIMEOUT, this::isDisarmed)) {
      LOGGER.error("PostgreSQL does not exit, so the watchdog will reset this host");
    }
  }

  /**
   * Waits until an overdue lease is renewed, or has stopped the server. The next agent extends the
   * lease that it inherits, so that it has time to start. That must not let a primary continue that
   * is already cut off.
   */
  private void awaitRenewal() throws IOException {
    Optional<Lease> overdue = leases.findOverdueLease();
    if (overdue.isPresent()) {
      var _ =
          await(
              MANAGERS_TIMEOUT,
              () -> !control.isAlive() || !leases.findOverdueLease().equals(overdue));
    }
  }

  private static boolean await(Duration limit, BooleanSupplier condition) throws IOException {
    return Deadline.after(limit).await(INTERVAL, condition::getAsBoolean);
  }

  private boolean isDisarmed() {
    if (watchdog.filter(HostWatchdog::isArmed).isEmpty()) {
      return true;
    }
    if (!control.isAlive()) {
      var _ = loop.observe();
    }
    return false;
  }

  private void requestCommit() {
    server.gate().runUnchecked(ChangeKind.TEST_COMMITS, commits::requestCommit);
  }

  private void post(AgentEvent event) {
    loop.post(event);
  }

  private void wakeLoop() {
    loop.post(new AgentEvent.ServerChanged());
  }

  private void onOrder(Order order) {
    loop.post(new AgentEvent.OrderReceived(order));
  }

  private void send(AgentMessage.Builder message) {
    links.all().forEach(link -> link.send(message));
  }

  private void onReportsReceived(ReportsReceived confirmation) {
    loop.post(new AgentEvent.ManagerHeard());
    NodeStanding standing = confirmation.getStanding();
    if (!standing.getObserved()
        && !standing.getPrimary().isEmpty()
        && !standing.getConfirmedPrimary()) {
      loop.post(new AgentEvent.OtherPrimaryConfirmed(new Epoch(standing.getEpoch())));
    }
    checks.onConfirmation(confirmation.getStanding());
    volumeReporter.onConfirmation(confirmation.getStanding());
    features.forEach(feature -> feature.onConfirmation(confirmation));
    primary =
        Address.parse(
            confirmation.getReplicationAddressesOrDefault(
                confirmation.getStanding().getPrimary(), ""));
    if (standing.hasWriteLagBytes()) {
      server.setWriteLag(standing.getWriteLagBytes());
    }
    server.setNodes(confirmation.getReplicationAddressesMap());
    speeds.setNodes(confirmation.getReplicationAddressesMap());
    peerProbes.setNodes(confirmation);
    clientProbe.onConfirmation(confirmation);
    lastReport
        .map(latest -> latest.report().memory().accepted().generation())
        .ifPresent(obeyed ->
            KnownManagers.read(confirmation.getManagers())
                .ifPresent(latest -> links.updateManagers(latest, obeyed)));
  }

  private void onQuery(ManagerMessage message) {
    if (message.hasAsk()) {
      peerProber.handle(message.getAsk());
      // The managers also need a new report of what this standby still hears from the primary.
      wakeLoop();
    }
    if (message.hasInspect()) {
      activityResponder.handle(message.getInspect());
    }
    if (message.hasTellRecord()) {
      sendRecord(message.getTellRecord());
    }
    if (message.hasOrder()) {
      var order = message.getOrder();
      server
          .configuration()
          .offer(
              OrderMapper.read(order.getStamp()),
              order.hasConfiguration()
                  ? Optional.of(ConfigurationMapper.read(order.getConfiguration()))
                  : Optional.empty());
    }
    if (message.hasCheck()) {
      configurationResponder.handle(message.getCheck());
    }
    if (message.hasPlan()) {
      configurationResponder.handle(message.getPlan());
    }
    if (message.hasReload()) {
      configurationResponder.handle(message.getReload());
    }
    features.forEach(feature -> feature.onRequest(message));
    if (message.getRestart().getAnnounceOnly()) {
      server.announceRestart(message.getRestart().getIncarnation());
      wakeLoop();
    } else if (message.hasRestart()) {
      restart(message.getRestart().getIncarnation());
    }
  }

  /** Ends the server if it is a standby. The control loop then starts it again. */
  private void restart(long incarnation) {
    boolean isStandby =
        lastReport
            .filter(latest -> latest.report().server() instanceof ObservedServer.Standby)
            .isPresent();
    if (isStandby && server.requestFastShutdown(incarnation)) {
      LOGGER.info("{} restarts PostgreSQL, as an operator has requested", settings.node());
    }
  }

  /** Sends the managers the copy of the cluster's record that the agent's last report contained. */
  private void sendRecord(TellRecord question) {
    KeptRecord.Builder answer = KeptRecord.newBuilder().setQuestion(question.getQuestion());
    lastReport.ifPresent(latest -> answer.setRecord(latest.report().memory().record().text()));
    send(AgentMessage.newBuilder().setRecord(answer));
  }

  private void onRefusal(Address manager, Refusal refusal) {
    refusals
        .add(manager, refusal, System.nanoTime())
        .map(reason ->
            refusal.reason() == Refusal.Reason.FOREIGN_DATA
                ? reason + DebianCluster.describeHowToDelete(settings.postgres().dataDir())
                : reason)
        .ifPresent(reason -> ended.complete(new End(reason, false)));
  }

  private void publish(AgentReport made) {
    if (loop.isAtGoal()) {
      server.clearFailureIfWorking(made.server());
    }
    volumes.setServerRunning(made.facts().incarnation() != 0);
    volumeReporter.onReport(made);
    server.setRemoteApply(made.memory().goal().asPrimary().map(Goal.BePrimary::remoteApply));
    // A reload may have changed the tags.
    var diagnosed = diagnostics.addDiagnostics(made.with(nodeSettings), this::collectDiagnostics);
    AgentReport report = peerProbes.addResults(clientProbe.addResult(diagnosed.report()));
    ServerDetails details = diagnosed.details();
    speeds.onReport(report, details);
    checks.onReport(report);
    promiseResponder.onReport(report, primary);
    lastReport = Optional.of(new AgentGauges.TimedReport(report, details, System.nanoTime()));
    var message = MessageLimits.truncate(ReportMapper.write(report, details));
    links.all().forEach(link -> link.sendReport(message));
    features.forEach(feature -> feature.onReport(report));
  }

  /** Takes the last results of the checks. They run in the background, because they may hang. */
  private DiagnosticsGuard.Diagnosed collectDiagnostics(AgentReport made) {
    AgentReport report = made.with(serverWatch.addCrashCause(made.facts(), CRASH_CAUSE_TIMEOUT));
    ServerDetails.Builder observed = server.details().toBuilder();
    watchdog.ifPresent(device -> device.describe(observed));
    serverWatch.addDetails(made.facts(), observed);
    for (AgentFeature feature : features) {
      feature.addDetails(report, observed);
    }
    ServerDetails details = observed.build();
    if (made.memory().goal().managesServer()) {
      report = report.with(condition.addCondition(report.facts(), details, speeds.speed()));
      server.setDegraded(report.facts().condition().speed().isDegraded());
    }
    return new DiagnosticsGuard.Diagnosed(report, details);
  }

  /**
   * Also answers {@code curl localhost:8008}. Call it only if the host has a single agent:
   * otherwise the caller would not know which agent answers.
   */
  public void serveHealthOnLoopback() {
    ports.addLoopback();
  }
}
