package dev.primacy.manager.operator;

import dev.primacy.api.Refusal;
import dev.primacy.api.Refusal.Reason;
import dev.primacy.api.v1.ClusterStatus;
import dev.primacy.api.v1.Diagnostic;
import dev.primacy.api.v1.GetSiteRequest;
import dev.primacy.api.v1.GetSiteResponse;
import dev.primacy.api.v1.HandOverSiteRequest;
import dev.primacy.api.v1.ServerActivity;
import dev.primacy.api.v1.ServerDetails;
import dev.primacy.api.v1.ServerFinding;
import dev.primacy.api.v1.ServerFindingKind;
import dev.primacy.api.v1.SiteChangeResponse;
import dev.primacy.core.cluster.ClusterState;
import dev.primacy.core.cluster.ReplicatedCommand;
import dev.primacy.core.durability.PrimaryEpoch;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.operation.Operation;
import dev.primacy.core.operation.Switchover;
import dev.primacy.core.preflight.SitePreflight;
import dev.primacy.core.preflight.SwitchoverPreflight;
import dev.primacy.core.topology.DisplayedNode;
import dev.primacy.core.view.ClusterView;
import dev.primacy.manager.agents.AgentStreams;
import dev.primacy.manager.agents.PoolerStreams;
import dev.primacy.manager.control.ReplicatedClusters;
import dev.primacy.manager.diagnostics.Diagnostics;
import dev.primacy.manager.diagnostics.SiteDiagnostics;
import dev.primacy.manager.diagnostics.fitness.FitnessDiagnostics;
import dev.primacy.manager.operator.PreflightWarnings.Inspected;
import dev.primacy.manager.status.ClusterStatusMapper;
import dev.primacy.manager.status.SiteStatusMapper;
import dev.primacy.wire.FitnessMapper;
import dev.primacy.wire.SiteMapper;
import dev.primacy.wire.ValueMapper;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Handles the first half of a planned move: it checks each site, and lets the writable one stop its
 * primary.
 */
record SiteMoveHandler(
    ReplicatedClusters clusters,
    AgentStreams agents,
    PoolerStreams poolers,
    ConfigurationHandler configuration) {
  // The nodes of both sites may have the same names.
  private static final NodeId NEXT_PRIMARY = new NodeId("other-site");

  GetSiteResponse get(GetSiteRequest request) {
    ClusterView view = clusters.requireManagedView(request.getCluster());
    ClusterState state = view.state();
    SitePreflight preflight = new SitePreflight(view);
    Map<NodeId, ServerDetails> details = agents.details(state.id());
    var status = ClusterStatusMapper.write(view, Optional.empty(), details);
    var site =
        GetSiteResponse.newBuilder()
            .setLastTimeline(state.timelines().last())
            .setReplaced(state.isReplaced())
            .setStatus(
                status.toBuilder()
                    .addAllDiagnostics(
                        new SiteDiagnostics(view)
                            .find(status.getSite().getPromotionLoss(), details)));
    state
        .nodes()
        .byId()
        .values()
        .forEach(node -> site.addAddresses(node.settings().replicationAddress()));
    state
        .lastConfirmedEpoch()
        .map(PrimaryEpoch::writtenLineage)
        .map(ValueMapper::write)
        .ifPresent(site::setLineage);
    view.runningPrimary().ifPresent(primary -> site.setWalEnd(primary.flushed().value()));
    if (state.operation() instanceof Operation.Following following) {
      site.setId(following.id());
      preflight
          .findNextPrimary()
          .ifPresent(node -> site.addAllFailoverSlots(listFailoverSlots(view, node)));
      preflight.findHandover().map(SiteMapper::write).ifPresent(site::setHandover);
      preflight
          .listSourcePrimaries()
          .forEach(primary -> site.setLineage(ValueMapper.write(primary.lineage())));
      findMoveObstacle(view, site.getStatus()).ifPresent(site::setMoveObstacle);
      if (request.getInspect()) {
        preflight
            .findNextPrimary()
            .flatMap(node -> inspect(state, node))
            // This site needs no copy of the slot that it keeps at the other one.
            .ifPresent(found ->
                site.setNextPrimary(found.toBuilder().addReplicationSlots(state.source().slot())));
      }
    }
    return site.build();
  }

  private Optional<ServerActivity> inspect(ClusterState state, NodeId node) {
    return new Inspected(
            node,
            new ServerInspections(clusters, agents)
                .queryActivity(state.id(), List.of(node))
                .getFirst())
        .found()
        .map(found -> {
          // Send all defects of this node, because the other site's managers get no reports from
          // it.
          var all = found.toBuilder();
          all.getInventoryBuilder()
              .clearDefects()
              .addAllDefects(
                  FitnessMapper.writeDefects(
                      clusters.view(state.id().name()).fitness().listDefects(node)));
          return all.build();
        });
  }

  private Optional<String> findMoveObstacle(ClusterView view, ClusterStatus status) {
    if (view.state().isPaused()) {
      return Optional.of("it is paused; first: primacy resume " + status.getName());
    }
    if (view.state().drill().isPresent()) {
      return Optional.of("a drill runs; first: primacy site follow " + status.getName());
    }
    Optional<String> problem =
        status.getDiagnosticsList().stream()
            .filter(Diagnostics::isProblem)
            .findFirst()
            .map(Diagnostics::describe);
    if (problem.isPresent()) {
      return problem;
    }
    SitePreflight preflight = new SitePreflight(view);
    var lags = new SiteStatusMapper(view, agents.details(view.state().id()));
    Predicate<NodeId> keepsUp =
        id ->
            DisplayedNode.of(view, id).state() == DisplayedNode.State.STREAMING
                && lags.findReplayLag(id).filter(bytes -> view.isUsualLagOf(id, bytes)).isPresent();
    return view.state().standbyLeader().filter(keepsUp).isPresent()
            && preflight.findNextPrimary().filter(keepsUp).isPresent()
            && preflight.hasStandbysToCommit(keepsUp)
        ? Optional.empty()
        : Optional.of("too few of its nodes stream and have caught up");
  }

  SiteChangeResponse handOver(HandOverSiteRequest request) {
    ClusterView view = clusters.requireManagedView(request.getCluster());
    ClusterState state = view.state();
    if (new SitePreflight(view).findSuccessor().equals(OptionalLong.of(request.getSuccessor()))) {
      return SiteChangeResponse.getDefaultInstance();
    }
    NodeId primary = requireReadyToStop(view);
    requireNoLostSlots(view, primary, request);
    if (state.source().hosts().isEmpty()) {
      configuration.setSourceHosts(
          request.getCluster(), request.getSourceHostsList(), request.getDryRun());
      if (!request.getDryRun()) {
        throw new ReplicatedClusters.ChangedMeanwhileException();
      }
    } else {
      requireWayBack(view);
    }
    var command =
        new ReplicatedCommand.PrepareSwitchover(
            new Switchover(
                primary,
                primary,
                request.getRequestedBy(),
                OptionalLong.of(request.getSuccessor())));
    var answer = SiteChangeResponse.newBuilder().setChanged(true);
    if (request.getDryRun()) {
      return answer.addAllConsequences(describeConsequences(view, primary, request)).build();
    }
    clusters.applyCommand(state, command);
    clusters.awaitNewerThan(state);
    return answer.build();
  }

  /**
   * Makes the checks of a restart, because the primary must come back if the move fails. Returns
   * the primary.
   */
  private NodeId requireReadyToStop(ClusterView view) {
    ClusterState state = view.state();
    ReplicatedClusters.requireNoPause(state);
    if (!(state.operation() instanceof Operation.Steady)) {
      throw refuse(
          Reason.TOO_EARLY,
          "the site to move from has no stable primary; to see why: primacy status");
    }
    NodeId primary = ReplicatedClusters.requirePrimary(view);
    for (SwitchoverPreflight.Finding finding : SwitchoverPreflight.check(view, primary)) {
      if (!finding.passed()) {
        throw refuse(
            SwitchoverPreflight.needsOperator(view, primary, finding.check())
                ? Reason.NOT_READY
                : Reason.TOO_EARLY,
            finding.found());
      }
    }
    for (Diagnostic warning : poolers.listSwitchoverWarnings(state.id())) {
      if (Diagnostics.isProblem(warning)) {
        throw refuse(Reason.TOO_EARLY, Diagnostics.describe(warning));
      }
    }
    if (view.runningPrimary().orElseThrow().findReplayLagOfOtherSite().isEmpty()) {
      throw refuse(
          Reason.TOO_EARLY,
          "no standby cluster streams from %s; check source.hosts at the other site"
              .formatted(primary));
    }
    return primary;
  }

  private static List<String> listFailoverSlots(ClusterView view, NodeId node) {
    return view.findFreshReport(node).orElseThrow().facts().failoverSlots();
  }

  private static void requireNoLostSlots(
      ClusterView view, NodeId primary, HandOverSiteRequest request) {
    List<String> slots =
        listFailoverSlots(view, primary).stream()
            .filter(slot -> !request.getFailoverSlotsList().contains(slot))
            .toList();
    if (!slots.isEmpty() && !request.getLoseSlots()) {
      throw refuse(
          Reason.NOT_READY,
          "nothing was done: "
              + describeLostSlots(slots)
              + "; let them catch up and repeat the command, or add --lose-slots");
    }
  }

  private static String describeLostSlots(List<String> slots) {
    return "the other site's next primary has no usable copy of the logical slots %s, so their consumers would have to start from scratch"
        .formatted(String.join(", ", slots));
  }

  /** After the move, this site must be able to follow the other one. */
  private static void requireWayBack(ClusterView view) {
    SiteDiagnostics diagnostics = new SiteDiagnostics(view);
    Optional<Diagnostic> problem =
        diagnostics.findUnusableServers().stream().findFirst().or(diagnostics::findSecondWriter);
    if (problem.isPresent()) {
      throw refuse(Reason.TOO_EARLY, Diagnostics.describe(problem.get()));
    }
    if (new SitePreflight(view).listSourceServers().findAny().isEmpty()) {
      throw refuse(
          Reason.TOO_EARLY,
          "the site to move from has not reached its source.hosts (%s), which it must follow afterwards"
              .formatted(String.join(", ", view.state().source().hosts())));
    }
  }

  private List<String> describeConsequences(
      ClusterView view, NodeId primary, HandOverSiteRequest request) {
    ClusterState state = view.state();
    List<String> lines = new ArrayList<>();
    List<String> hosts = state.source().hosts();
    String theirs = String.join(",", request.getSourceHostsList());
    if (hosts.isEmpty()) {
      lines.add("the old site gets source.hosts=" + theirs);
    } else if (!hosts.containsAll(request.getSourceHostsList())) {
      lines.add(
          "the old site will connect to its source.hosts %s, which differ from the addresses that the new site's nodes advertise: %s"
              .formatted(String.join(",", hosts), theirs));
    }
    List<String> slots =
        Stream.concat(
                listFailoverSlots(view, primary).stream(),
                agents
                    .details(state.id())
                    .getOrDefault(primary, ServerDetails.getDefaultInstance())
                    .getFindingsList()
                    .stream()
                    .filter(f ->
                        f.getKind() == ServerFindingKind.SERVER_FINDING_KIND_LOGICAL_SLOT_AT_RISK)
                    .map(ServerFinding::getName))
            .filter(slot -> !request.getFailoverSlotsList().contains(slot))
            .distinct()
            .toList();
    if (!slots.isEmpty()) {
      lines.add(describeLostSlots(slots));
    }
    if (!poolers.listStatuses(state.id()).isEmpty()) {
      lines.add("the pooler adapters of the old site will not point its poolers at the other site");
    }
    FitnessDiagnostics.warnOfTarget(
            NEXT_PRIMARY,
            FitnessMapper.readDefects(request.getNextPrimary().getInventory().getDefectsList()))
        .ifPresent(warning ->
            lines.add(
                Diagnostics.describe(warning).replace(NEXT_PRIMARY.name(), "the other site")));
    PreflightWarnings.collectForSwitchover(
            new Inspected(
                primary,
                new ServerInspections(clusters, agents)
                    .queryActivity(state.id(), List.of(primary))
                    .getFirst()),
            new Inspected(
                NEXT_PRIMARY,
                request.hasNextPrimary()
                    ? Optional.of(request.getNextPrimary())
                    : Optional.empty()))
        .forEach(warning ->
            lines.add(
                Diagnostics.describe(warning).replace(NEXT_PRIMARY.name(), "the other site")));
    return lines;
  }

  private static RuntimeException refuse(Reason reason, String message) {
    return Refusal.of(reason, message).toException();
  }
}
