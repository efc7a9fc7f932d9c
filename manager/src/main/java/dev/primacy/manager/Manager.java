package dev.primacy.manager;

import dev.primacy.api.v1.AuditServiceGrpc;
import dev.primacy.consensus.ReplicatedLog;
import dev.primacy.core.cluster.AllClusters;
import dev.primacy.core.cluster.Entry;
import dev.primacy.core.control.ControllerInput;
import dev.primacy.core.id.ClusterId;
import dev.primacy.core.time.MonoTime;
import dev.primacy.core.view.ClusterView;
import dev.primacy.manager.agents.AgentStreams;
import dev.primacy.manager.agents.PoolerStreams;
import dev.primacy.manager.config.ManagerSettings;
import dev.primacy.manager.control.ControlLoop;
import dev.primacy.manager.control.HighWaterMarkFile;
import dev.primacy.manager.control.LeadershipMover;
import dev.primacy.manager.control.ReplicatedClusters;
import dev.primacy.manager.diagnostics.InspectedProblems;
import dev.primacy.manager.fences.FenceRunner;
import dev.primacy.manager.fences.FenceTests;
import dev.primacy.manager.group.DissolveGroupHandler;
import dev.primacy.manager.group.GroupJoiner;
import dev.primacy.manager.group.MembershipWatch;
import dev.primacy.manager.group.PeerService;
import dev.primacy.manager.metrics.AvailabilityCounters;
import dev.primacy.manager.metrics.DiagnosticGauges;
import dev.primacy.manager.metrics.InstrumentedReplicatedLog;
import dev.primacy.manager.metrics.ManagerGauges;
import dev.primacy.manager.metrics.OperationCounts;
import dev.primacy.manager.operator.RequestRoutes;
import dev.primacy.manager.operator.StatusQueries;
import dev.primacy.manager.page.StatusPage;
import dev.primacy.manager.pause.PauseExpiry;
import dev.primacy.manager.peers.JoinedGroup;
import dev.primacy.manager.peers.PeerManagers;
import dev.primacy.manager.revocation.RevocationFile;
import dev.primacy.manager.revocation.RevocationHandler;
import dev.primacy.manager.revocation.SeenCertificates;
import dev.primacy.manager.rpc.ApiPort;
import dev.primacy.manager.rpc.ApiServer;
import dev.primacy.manager.rpc.AuditQueue;
import dev.primacy.manager.rpc.ConnectedClients;
import dev.primacy.manager.rpc.RequestRouter;
import dev.primacy.manager.topology.TopologyPublisher;
import dev.primacy.manager.tracking.ItemTracker;
import dev.primacy.manager.tracking.KnownPoolers;
import dev.primacy.manager.tracking.OutageHistory;
import dev.primacy.manager.tracking.PoolerIncidentRecorder;
import dev.primacy.metrics.GaugeReadings;
import dev.primacy.metrics.ManagerMetric;
import dev.primacy.metrics.Metrics;
import dev.primacy.monitor.Prober;
import dev.primacy.os.BackgroundTask;
import dev.primacy.os.WallClock;
import dev.primacy.ports.HttpListener;
import dev.primacy.tls.CertificateLimits;
import dev.primacy.tls.RevokedCertificates;
import dev.primacy.tls.TlsFiles;
import io.grpc.BindableService;
import io.grpc.protobuf.services.HealthStatusManager;
import io.grpc.protobuf.services.ProtoReflectionServiceV1;
import java.io.IOException;
import java.time.Clock;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** A running manager, with its log, control loop, services and HTTP pages. */
public final class Manager implements AutoCloseable {

  private final PeerManagers peers;
  private final ReplicatedLog<Entry, AllClusters, AllClusters.Outcome> log;
  private final TopologyPublisher topology;
  private final ControlLoop loop;
  private final FenceRunner fences;
  private final PoolerStreams poolers;
  private final HighWaterMarkFile marks;
  private final AvailabilityCounters availability;
  private final AuditQueue history;
  private final ApiServer server;
  private final HttpListener http;
  private final LeadershipMover placement;
  private final PauseExpiry pauseExpiry;
  private final MembershipWatch membership;
  private final BackgroundTask inspections;
  private final BackgroundTask tracking;
  private final BackgroundTask outageRecording;
  private final BackgroundTask incidentRecording;
  private final SeenCertificates callers = new SeenCertificates();
  private final ConnectedClients clients = new ConnectedClients();
  private final CompletableFuture<End> ended = new CompletableFuture<>();

  /**
   * Why a manager ended.
   *
   * @param startsAgain whether this process may start the manager again at once. It then waits for
   *     an operator
   */
  public record End(String reason, boolean startsAgain) {}

  private Manager(
      ManagerSettings settings,
      PeerManagers peers,
      ApiServer server,
      JoinedGroup member,
      Runnable onIteration)
      throws IOException {
    this.peers = peers;
    this.server = server;
    peers.useGroupMembers(member);
    ClusterEventLog events = new ClusterEventLog();
    Clock audit = WallClock.clock();
    Metrics metrics = Metrics.ofManager(settings.id().name());
    log = new InstrumentedReplicatedLog<>(member.log(), metrics);
    topology =
        new TopologyPublisher(
            settings.id(),
            log::status,
            () -> log.state().highestDeletedRevision(),
            TopologyPublisher.MAX_SUBSCRIBERS,
            settings.electionTimeout(),
            ApiPort::awaitNetworkThreads);
    AgentStreams agents =
        new AgentStreams(
            settings.id(), log::state, this::findView, this::post, log::status, metrics);
    Prober prober = new Prober(settings.id());
    OperationCounts operations = new OperationCounts(metrics, audit.millis());
    marks = new HighWaterMarkFile(settings.dataDir(), member.group().toString());
    availability = new AvailabilityCounters(metrics);
    fences = new FenceRunner(settings, log, this::post);
    FenceTests fenceTests = new FenceTests(settings, peers, System::nanoTime);
    loop =
        new ControlLoop(
            peers::countManagers,
            marks.load(),
            new ControllerOutputRunner(
                settings.id(),
                settings.electionTimeout(),
                log,
                agents,
                prober,
                fences,
                peers,
                this::post,
                metrics,
                audit),
            snapshot -> {
              onSnapshot(snapshot, operations);
              events.onSnapshot(snapshot);
            },
            cluster -> {
              topology.withdraw(cluster);
              events.onClusterRemoved(cluster);
              availability.onClusterRemoved(cluster);
            },
            this::fail,
            onIteration);
    poolers = new PoolerStreams(loop::snapshots, log::status, this::post);
    ReplicatedClusters clusters = new ReplicatedClusters(log, loop::snapshots);
    OutageHistory outages = new OutageHistory(log, clusters, events::getOutages);
    StatusQueries questions =
        new StatusQueries(
            settings,
            log,
            clusters,
            peers,
            clients,
            agents,
            poolers,
            fenceTests,
            new InspectedProblems(),
            outages,
            loop::timeWithoutLeader);
    DissolveGroupHandler leaveGroup =
        new DissolveGroupHandler(
            settings, member, peers, reason -> ended.complete(new End(reason, true)));
    RequestRouter router = new RequestRouter(settings.id(), log::status, peers);
    List<BindableService> services =
        new ArrayList<>(List.of(agents, clients.watch(poolers), clients.watch(topology)));
    services.addAll(
        new RequestRoutes(
                settings,
                member,
                peers,
                clusters,
                agents,
                poolers,
                questions,
                leaveGroup,
                new RevocationHandler(settings, log, clusters, peers, agents, callers))
            .addTo(router));
    services.add(
        new PeerService(
            settings,
            member,
            peers.disks(),
            log::status,
            this::post,
            router,
            leaveGroup::leaveGroupLocally,
            fenceTests::runLocally,
            clients));
    history = new AuditQueue(request -> router.call(AuditServiceGrpc.getRecordMethod(), request));
    services.add(new HealthStatusManager().getHealthService());
    services.add(ProtoReflectionServiceV1.newInstance());
    server.yieldToStreams(topology::areHeartbeatsLate);
    server.setListeners(history::add, callers::add);
    server.serve(services);
    metrics.setGaugeSource(
        new ManagerGauges(
                log::status, loop::snapshots, agents::details, loop.reportGaps(), Manager::now)
            .andThen(page -> page.set(ManagerMetric.SUBSCRIBERS, topology.countSubscribers()))
            .andThen(
                new DiagnosticGauges(
                    log::status, () -> questions.buildStatus("", CertificateLimits.NONE)))
            .andThen(poolers::addGauges)
            .andThen(page -> addCertificateGauge(page, settings)));
    http =
        ManagerPages.serve(
            settings.self().http(),
            settings.tls(),
            log::status,
            metrics,
            (request, limits) -> StatusPage.of(questions, limits).respond(request));
    inspections = questions.startInspecting();
    tracking = new ItemTracker(log, clusters, poolers::listStatuses, agents::details).start();
    outageRecording = outages.start();
    incidentRecording =
        new PoolerIncidentRecorder(
                log, clusters, id -> KnownPoolers.collect(log.state(), id, poolers))
            .start();
    pauseExpiry = new PauseExpiry(clusters, log::status, history::add);
    placement = new LeadershipMover(settings.id(), log, loop::snapshots, Manager::now);
    membership =
        new MembershipWatch(member, peers, reason -> ended.complete(new End(reason, true)));
  }

  /**
   * Starts the manager. Returns once it takes part in a group: as the member that it was, as a
   * founder, or as a replacement that an operator requested.
   *
   * @param onIteration called several times a second while the manager serves, even if it only
   *     waits for a group
   * @throws IOException if a port or the directory cannot be used, with the reason and the fix
   */
  public static Manager start(ManagerSettings settings, Runnable onIteration) throws IOException {
    RevocationFile revocations =
        RevocationFile.load(
            settings.dataDir(),
            settings.tls().map(TlsFiles::revoked).orElseGet(RevokedCertificates::new));
    PeerManagers peers = new PeerManagers(settings);
    ApiServer server = new ApiServer(settings);
    try {
      JoinedGroup member = GroupJoiner.awaitMembership(settings, peers, server, onIteration);
      member.log().addListener(revocations);
      Manager manager = new Manager(settings, peers, server, member, onIteration);
      manager.run();
      return manager;
    } catch (IOException | RuntimeException e) {
      server.close();
      peers.close();
      throw e;
    }
  }

  private void run() {
    Thread.ofPlatform().name("control").start(loop);
    log.addListener(loop);
    marks.startSavingPeriodically(loop::snapshots);
    placement.start(this::fail);
    pauseExpiry.start(this::fail);
    membership.start();
  }

  private static void addCertificateGauge(GaugeReadings page, ManagerSettings settings) {
    settings
        .tls()
        .ifPresent(own -> page.set(ManagerMetric.CERTIFICATE, own.remainingValidity().toSeconds()));
  }

  private static MonoTime now() {
    return new MonoTime(System.nanoTime());
  }

  private void onSnapshot(ControlLoop.Snapshot snapshot, OperationCounts operations) {
    // Publish the topology first, so that clients get it even if a later step throws.
    topology.onSnapshot(snapshot);
    if (!snapshot.isOutdated()) {
      poolers.onSnapshot(snapshot);
    }
    operations.update(snapshot.view().state());
    availability.observe(snapshot.view(), loop.isLeader());
  }

  private Optional<ClusterView> findView(ClusterId cluster) {
    return Optional.ofNullable(loop.snapshots().get(cluster)).map(ControlLoop.Snapshot::view);
  }

  private void post(ClusterId cluster, ControllerInput input) {
    loop.post(cluster, input);
  }

  /**
   * Ends this manager after its log has failed. Ratis also ends the log of a manager that the group
   * has removed, and in that case the manager may start again.
   */
  private void fail(String reason) {
    ended.complete(
        membership
            .detectStaleMembership()
            .map(removed -> new End(removed, true))
            .orElseGet(() -> new End(reason, false)));
  }

  /**
   * Completes when the manager has to end. The process then exits, unless the manager may start
   * again.
   */
  public CompletableFuture<End> ended() {
    return ended;
  }

  /**
   * Transfers the Raft leadership, so that the other managers need not wait for an election. Call
   * it before {@link #close} if this host shuts down.
   */
  public void prepareHostShutdown() {
    placement.handOverLeadership();
  }

  @Override
  public void close() {
    membership.close();
    inspections.cancel();
    tracking.cancel();
    outageRecording.cancel();
    incidentRecording.cancel();
    placement.close();
    pauseExpiry.close();
    marks.close();
    server.close();
    history.close();
    topology.close();
    http.close();
    loop.stop();
    fences.close();
    log.close();
    peers.close();
  }
}
