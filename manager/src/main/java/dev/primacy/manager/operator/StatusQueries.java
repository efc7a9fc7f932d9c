package dev.primacy.manager.operator;

import dev.primacy.api.v1.ClusterStatus;
import dev.primacy.api.v1.Diagnostic;
import dev.primacy.api.v1.ExplainRequest;
import dev.primacy.api.v1.ExplainResponse;
import dev.primacy.api.v1.FenceTest;
import dev.primacy.api.v1.HistoryResponse;
import dev.primacy.api.v1.StatusRequest;
import dev.primacy.api.v1.StatusResponse;
import dev.primacy.consensus.LogStatus;
import dev.primacy.consensus.ReplicatedLog;
import dev.primacy.core.availability.WriteEvidence;
import dev.primacy.core.cluster.AllClusters;
import dev.primacy.core.cluster.ClusterState;
import dev.primacy.core.cluster.Entry;
import dev.primacy.core.id.ClusterId;
import dev.primacy.core.id.ManagerId;
import dev.primacy.core.id.Names;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.operation.OperationRecord;
import dev.primacy.core.time.MonoTime;
import dev.primacy.core.topology.DisplayedNode;
import dev.primacy.core.view.ClusterView;
import dev.primacy.manager.adoption.AdoptionProgress;
import dev.primacy.manager.agents.AgentStreams;
import dev.primacy.manager.agents.PoolerStreams;
import dev.primacy.manager.config.ManagerSettings;
import dev.primacy.manager.control.ControlLoop.Snapshot;
import dev.primacy.manager.control.ReplicatedClusters;
import dev.primacy.manager.diagnostics.DiagnosticCode;
import dev.primacy.manager.diagnostics.Diagnostics;
import dev.primacy.manager.diagnostics.InspectedProblems;
import dev.primacy.manager.diagnostics.InspectedProblems.Inspection;
import dev.primacy.manager.diagnostics.SiteDiagnostics;
import dev.primacy.manager.diagnostics.WriteDoubt;
import dev.primacy.manager.diagnostics.fitness.ClientDiagnostics;
import dev.primacy.manager.diagnostics.fitness.FitnessDiagnostics;
import dev.primacy.manager.diagnostics.fitness.SpeedDiagnostics;
import dev.primacy.manager.fences.FenceFindings;
import dev.primacy.manager.fences.FenceTests;
import dev.primacy.manager.group.ManagerStatusMapper;
import dev.primacy.manager.operator.PreflightWarnings.Inspected;
import dev.primacy.manager.peers.PeerManagers;
import dev.primacy.manager.rpc.CallerCheck;
import dev.primacy.manager.rpc.ConnectedClients;
import dev.primacy.manager.rpc.ResponseFilter;
import dev.primacy.manager.status.ClusterStatusMapper;
import dev.primacy.manager.tracking.CancelledCommitLosses;
import dev.primacy.manager.tracking.ItemTracker;
import dev.primacy.manager.tracking.KnownPoolers;
import dev.primacy.manager.tracking.OutageHistory;
import dev.primacy.manager.tracking.PoolerIncidents;
import dev.primacy.os.BackgroundTask;
import dev.primacy.os.WallClock;
import dev.primacy.tls.CertificateLimits;
import dev.primacy.wire.ApiEnums;
import dev.primacy.wire.OperationMapper;
import dev.primacy.wire.RebuildMapper;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Answers the requests that change nothing, from the newest state that this manager has seen. */
public record StatusQueries(
    ManagerSettings settings,
    ReplicatedLog<Entry, AllClusters, AllClusters.Outcome> log,
    ReplicatedClusters clusters,
    PeerManagers peers,
    ConnectedClients clients,
    AgentStreams agents,
    PoolerStreams poolers,
    FenceTests fenceTests,
    InspectedProblems inspected,
    OutageHistory outages,
    Supplier<Duration> timeWithoutLeader) {

  StatusResponse buildStatus(StatusRequest request) {
    if (request.getManagersOnly()) {
      return Diagnostics.addTo(buildManagerStatus().build(), WallClock.millis());
    }
    StatusResponse status =
        request.getInspect()
            ? inspect(request.getCluster(), CallerCheck.currentLimits())
            : buildStatus(request.getCluster(), CallerCheck.currentLimits());
    return request.getSummarize() ? ClusterSummaries.summarize(status) : status;
  }

  /**
   * Returns the state of the managers and of one cluster. If the name is empty, it has all clusters
   * within the limits.
   */
  public StatusResponse buildStatus(String cluster, CertificateLimits limits) {
    StatusResponse.Builder response = collectFacts(cluster, limits);
    response
        .getClustersBuilderList()
        .forEach(each -> each.addAllDiagnostics(inspected.get(new ClusterId(each.getName()))));
    return Diagnostics.addTo(response.build(), WallClock.millis());
  }

  /**
   * Returns the status of one cluster, or else the summaries of all that are within the limits. It
   * is the leader's, unless the leader does not answer: only the leader knows what the managers
   * wait for, and what the inspections have found.
   */
  public StatusResponse fetchFromLeader(String wanted, CertificateLimits limits) {
    List<String> visible =
        clusters.snapshots().keySet().stream()
            .map(ClusterId::name)
            .filter(limits::allowsCluster)
            .toList();
    String only = visible.size() == 1 ? visible.getFirst() : "";
    String name = visible.contains(wanted) ? wanted : only;
    StatusRequest request = StatusRequest.newBuilder().setCluster(name).setSummarize(true).build();
    StatusResponse status =
        log.status()
            .leader()
            .filter(leader -> !leader.equals(settings.id()))
            .flatMap(leader -> peers.fetchStatus(leader, request))
            .orElseGet(() -> ClusterSummaries.summarize(buildStatus(name, limits)));
    // The leader's summary of certificates may name a cluster beyond the limits.
    List<Diagnostic> shown =
        status.getDiagnosticsList().stream()
            .filter(each -> !DiagnosticCode.CERTIFICATES_VALID.matches(each))
            .toList();
    return new ResponseFilter(limits)
        .filter(status.toBuilder().clearDiagnostics().addAllDiagnostics(shown).build());
  }

  /** Keeps the {@link InspectedProblems} of a leader current. */
  public BackgroundTask startInspecting() {
    return inspected.startInspecting(
        InspectedProblems.INTERVAL,
        () ->
            log.status().role() == LogStatus.Role.LEADER
                ? clusters.snapshots().keySet()
                : List.of(),
        this::inspectCluster);
  }

  private Inspection inspectCluster(ClusterId id) {
    Snapshot snapshot = clusters.snapshots().get(id);
    if (snapshot == null) {
      return Inspection.NONE;
    }
    var tests = fenceTests.runOnAllManagers(id.name(), CertificateLimits.NONE);
    return buildInspection(snapshot.view(), collectWarnings(snapshot.view()), tests);
  }

  private static Inspection buildInspection(
      ClusterView view, List<Diagnostic> warnings, SortedMap<ManagerId, List<FenceTest>> tests) {
    return new Inspection(
        Stream.concat(warnings.stream(), FenceFindings.deriveFromTests(view, tests).stream())
            .toList(),
        tests.values().stream().flatMap(List::stream).allMatch(FenceTest::hasAgeSeconds));
  }

  private StatusResponse.Builder collectFacts(String cluster, CertificateLimits limits) {
    StatusResponse.Builder response = buildManagerStatus();
    for (Snapshot snapshot : listVisibleSnapshots(cluster, limits)) {
      ClusterId id = snapshot.view().state().id();
      ClusterView view = snapshot.view();
      ClusterStatus facts = ClusterStatusMapper.write(view, snapshot.waiting(), agents.details(id));
      WriteEvidence evidence = new WriteEvidence(view, new MonoTime(System.nanoTime()));
      ClusterStatus.Builder shown =
          facts.toBuilder()
              .addAllPoolers(KnownPoolers.collect(log.state(), id, poolers).listAll())
              .addAllDiagnostics(new ClientDiagnostics(view).find())
              .addAllDiagnostics(new WriteDoubt(evidence).find().stream().toList())
              .addAllDiagnostics(poolers.listUnreachableNodes(view))
              .addAllDiagnostics(new SpeedDiagnostics(view).find())
              .addAllDiagnostics(new FitnessDiagnostics(view).find())
              .addAllDiagnostics(
                  new SiteDiagnostics(view)
                      .find(facts.getSite().getPromotionLoss(), agents.details(id)))
              .addAllDiagnostics(FenceFindings.deriveFromSettings(view, agents.details(id)))
              .addAllDiagnostics(agents.listRefusedAgents(view.state()));
      shown.addAllDiagnostics(ItemTracker.listProblems(log.state(), id, shown.getPoolersList()));
      shown.addAllRecentOutages(
          outages.describeRecent(view.state(), agents.details(id), WallClock.millis()));
      shown.addAllRecentOutages(
          PoolerIncidents.read(log.state(), id).describeRecent(WallClock.millis()));
      new AdoptionProgress(view).buildStatus().ifPresent(shown::setAdoption);
      snapshot.fault().ifPresent(shown::setControllerFault);
      response.addClusters(shown);
      response.addAllCertificates(agents.listCertificates(id));
    }
    listLostClusters()
        .forEach((id, nodes) -> {
          if (cluster.isEmpty() ? limits.allowsCluster(id.name()) : id.name().equals(cluster)) {
            response.addLost(ClusterStatusMapper.writeLostCluster(id, nodes));
          }
        });
    return response;
  }

  private StatusResponse.Builder buildManagerStatus() {
    return ManagerStatusMapper.buildStatus(settings, log.status(), peers)
        .addAllCertificates(clients.listExpiringCertificates())
        .setAnsweredBy(settings.id().name())
        .setNoLeaderMillis(timeWithoutLeader.get().toMillis())
        .setInsecureNetwork(settings.isExposed());
  }

  /**
   * Returns the clusters to show to the caller. If a certificate is limited to one cluster, its
   * requests always name that cluster. Such a caller still gets the managers' status if the cluster
   * does not exist.
   */
  private List<Snapshot> listVisibleSnapshots(String cluster, CertificateLimits limits) {
    return cluster.isEmpty() || limits.clusters().size() == 1
        ? clusters.snapshots().values().stream()
            .filter(each -> limits.allowsCluster(each.view().state().id().name()))
            .toList()
        : List.of(clusters.snapshot(cluster));
  }

  /** Also asks the agents what applications would lack on another primary, all clusters at once. */
  private StatusResponse inspect(String cluster, CertificateLimits limits) {
    StatusResponse.Builder response;
    try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
      Map<String, List<Diagnostic>> found = new ConcurrentHashMap<>();
      var inspections =
          listVisibleSnapshots(cluster, limits).stream()
              .map(Snapshot::view)
              .map(view ->
                  CompletableFuture.runAsync(
                      () -> found.put(view.state().id().name(), collectWarnings(view)), threads))
              .toList();
      var tests = fenceTests.runOnAllManagers(cluster, limits);
      inspections.forEach(CompletableFuture::join);
      // Collect the facts again, so that they include the defects that were just found.
      response = collectFacts(cluster, limits);
      for (ClusterStatus.Builder each : response.getClustersBuilderList()) {
        ClusterView view = clusters.snapshot(each.getName()).view();
        Inspection inspection =
            buildInspection(view, found.getOrDefault(each.getName(), List.of()), tests);
        inspected.put(view.state().id(), inspection);
        each.addAllDiagnostics(inspection.found())
            .addAllZoneLosses(ZoneLosses.assess(view, response.getManagersList()));
      }
    }
    return Diagnostics.addTo(response.build(), WallClock.millis());
  }

  private List<Diagnostic> collectWarnings(ClusterView view) {
    List<NodeId> nodes = PreflightWarnings.listNodesToInspect(view);
    if (view.state().isObserved()) {
      return List.of();
    }
    // The other standbys get no warnings, but their defects should be current too.
    Stream<NodeId> standbys =
        view.state().nodes().ids().stream().filter(id -> view.runningStandby(id).isPresent());
    var found =
        new ServerInspections(clusters, agents)
            .queryActivity(
                view.state().id(), Stream.concat(nodes.stream(), standbys).distinct().toList());
    if (nodes.isEmpty()) {
      return List.of();
    }
    List<Inspected> all =
        IntStream.range(0, nodes.size())
            .mapToObj(i -> new Inspected(nodes.get(i), found.get(i)))
            .toList();
    return PreflightWarnings.collectForFailover(view, all.getFirst(), all.subList(1, all.size()));
  }

  ExplainResponse explain(ExplainRequest request) {
    Snapshot snapshot = clusters.snapshot(request.getCluster());
    ClusterView view = snapshot.view();
    ExplainResponse.Builder response =
        ExplainResponse.newBuilder()
            .setCluster(request.getCluster())
            .setVerdict(ApiEnums.VERDICT.write(DisplayedNode.verdictOnPrimary(view)))
            .setFailoverBudget(ClusterStatusMapper.writeFailoverBudget(view));
    snapshot.waiting().map(ApiEnums.NO_ACTION_REASON::write).ifPresent(response::setWaiting);
    view.judgement().evidence().stream().map(OperationMapper::write).forEach(response::addEvidence);
    response.addAllFences(FenceFindings.deriveFromState(view, agents.details(view.state().id())));
    NoFailoverExplanation.explain(view).ifPresent(response::setBestLeft);

    Optional<OperationRecord> operation = findOperation(snapshot, request);
    operation.map(OperationMapper::write).ifPresent(response::setOperation);
    operation
        .map(
            new CancelledCommitLosses(view.state(), agents.details(view.state().id()))::countLostBy)
        .ifPresent(response::setLostCommits);
    operation.ifPresent(found -> addEffectOnClients(response, view.state(), found));
    return response.build();
  }

  private void addEffectOnClients(
      ExplainResponse.Builder response, ClusterState state, OperationRecord operation) {
    outages.find(state, operation).ifPresent(response::setOutage);
    long begun = operation.begunAtMillis();
    long from = response.hasOutage() ? response.getOutage().getBeganAtMillis() : begun;
    long to =
        operation.outcome() == OperationRecord.Outcome.UNDER_WAY
            ? WallClock.millis()
            : Math.max(begun, operation.confirmedAtMillis());
    response.addAllPoolerIncidents(
        PoolerIncidents.read(log.state(), state.id()).listAround(Math.min(from, begun), to));
  }

  /** The requests that named a cluster are shown even if there is no such cluster now. */
  public HistoryResponse buildHistory(String cluster) {
    HistoryResponse.Builder response = HistoryResponse.newBuilder().setCluster(cluster);
    boolean hasOnlyRequests =
        Names.isName(cluster)
            && log.state().find(new ClusterId(cluster)).isEmpty()
            && log.state().requests().stream()
                .anyMatch(recorded -> recorded.cluster().equals(cluster));
    if (!hasOnlyRequests) {
      clusters.view(cluster).state().history().stream()
          .map(OperationMapper::write)
          .forEach(response::addOperations);
      clusters.view(cluster).state().rebuilds().history().stream()
          .map(RebuildMapper::write)
          .forEach(response::addRebuilds);
      response.addAllLostCommits(
          new CancelledCommitLosses(
                  clusters.view(cluster).state(), agents.details(new ClusterId(cluster)))
              .list());
      response.addAllOutages(outages.listWithBounds(clusters.view(cluster).state()));
    }
    response.addAllPoolerIncidents(PoolerIncidents.read(log.state(), new ClusterId(cluster)).all());
    log.state().requests().stream()
        .filter(recorded -> recorded.cluster().isEmpty() || recorded.cluster().equals(cluster))
        .filter(recorded -> !PoolerIncidents.isIncident(recorded))
        .map(OperationMapper::write)
        .forEach(response::addRequests);
    return response.build();
  }

  /**
   * Returns the clusters whose agents follow a record that these managers do not have, with the
   * nodes that say so.
   */
  private SortedMap<ClusterId, SortedSet<NodeId>> listLostClusters() {
    SortedMap<ClusterId, SortedSet<NodeId>> lost = new TreeMap<>(agents.listLostClusters());
    clusters
        .snapshots()
        .forEach((id, snapshot) -> {
          if (snapshot.view().isSuperseded()) {
            lost.put(id, new TreeSet<>(agents.collectLastReports(id).keySet()));
          }
        });
    return lost;
  }

  private static Optional<OperationRecord> findOperation(
      Snapshot snapshot, ExplainRequest request) {
    List<OperationRecord> history = snapshot.view().state().history();
    if (request.getOperation() == 0) {
      return history.isEmpty() ? Optional.empty() : Optional.of(history.getLast());
    }
    return history.stream().filter(r -> r.id() == request.getOperation()).findFirst();
  }
}
