package dev.primacy.manager.adoption;

import static dev.primacy.api.v1.AdoptionOutcome.ADOPTION_OUTCOME_NOTHING_TO_DO;
import static dev.primacy.api.v1.AdoptionOutcome.ADOPTION_OUTCOME_POSSIBLE;
import static dev.primacy.api.v1.AdoptionOutcome.ADOPTION_OUTCOME_REFUSED;
import static dev.primacy.api.v1.AdoptionOutcome.ADOPTION_OUTCOME_UNDER_WAY;

import dev.primacy.api.Refusal;
import dev.primacy.api.v1.AdoptRequest;
import dev.primacy.api.v1.AdoptResponse;
import dev.primacy.api.v1.AdoptionStatus;
import dev.primacy.api.v1.NodeAdoptionPlan;
import dev.primacy.api.v1.PlanAdoption;
import dev.primacy.core.cluster.ClusterState;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.operation.Operation;
import dev.primacy.core.preflight.AdoptionPreflight;
import dev.primacy.core.view.ClusterView;
import dev.primacy.manager.agents.AgentStreams;
import dev.primacy.manager.control.ReplicatedClusters;
import dev.primacy.os.Deadline;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;

/** Handles requests to take over running servers. With any obstacle, it changes nothing. */
public record AdoptHandler(ReplicatedClusters clusters, AgentStreams agents) {

  private static final Duration REPORT_TIMEOUT = Duration.ofSeconds(2);
  private static final Duration INTERVAL = Duration.ofMillis(50);

  public AdoptResponse handle(AdoptRequest request) {
    AdoptionPreflight found = runPreflight(request);
    ClusterState state = found.view().state();
    if (!state.isObserved() && !state.isManaged()) {
      throw Refusal.of(
              Refusal.Reason.NOT_READY,
              "%1$s was created for a new database, so nothing was done. Stop its agents, then type: primacy cluster delete %1$s; primacy cluster create %1$s --adopt"
                  .formatted(state.id()))
          .toException();
    }
    if ((!state.isObserved() && found.listNodes().isEmpty()) || isUnderWay(found)) {
      return buildProgressResponse(found, request);
    }
    return begin(awaitReports(request), request);
  }

  /**
   * Whether the requested adoption is already under way. A running adoption continues while a node
   * is away, although the preflight checks would refuse a new adoption.
   */
  private static boolean isUnderWay(AdoptionPreflight found) {
    return found.isUnderWay()
        || (found.view().state().operation() instanceof Operation.Adopting(var begun, _)
            && !found.passes()
            && (found.discarded().isEmpty() || begun.discarded().equals(found.discarded()))
            && !new AdoptionProgress(found.view()).isOutdated());
  }

  private static AdoptResponse buildProgressResponse(
      AdoptionPreflight found, AdoptRequest request) {
    AdoptionStatus status =
        new AdoptionProgress(found.view())
            .buildStatus()
            .orElseGet(AdoptionStatus::getDefaultInstance);
    AdoptResponse.Builder answer = buildResponse(found).setGuarantees(status.getGuarantees());
    if (status.getWaitsForCount() > 0) {
      return answer.setOutcome(ADOPTION_OUTCOME_UNDER_WAY).build();
    }
    for (String node : request.getDiscardList()) {
      answer
          .addPlansBuilder()
          .setNode(node)
          .addNotes(
              "it is managed already, so --discard does nothing; to clone it again: primacy reinit");
    }
    return answer.setOutcome(ADOPTION_OUTCOME_NOTHING_TO_DO).build();
  }

  private AdoptResponse begin(AdoptionPreflight before, AdoptRequest request) {
    Map<NodeId, NodeAdoptionPlan> ofAgents = askAgents(before);
    AdoptionPreflight found = runPreflight(request);
    if (!found.findOnlyPrimary().equals(before.findOnlyPrimary())
        || found.isStandbyCluster() != before.isStandbyCluster()
        || !ofAgents.keySet().containsAll(listNodesToAsk(found))) {
      throw new ReplicatedClusters.ChangedMeanwhileException();
    }
    AdoptResponse.Builder answer =
        buildResponse(found).addAllPlans(new AdoptionPlans(found).combineWith(ofAgents));
    if (answer.getPlansList().stream().anyMatch(plan -> plan.getObstaclesCount() > 0)
        || !found.passes()) {
      return answer
          .setOutcome(ADOPTION_OUTCOME_REFUSED)
          .addAllSilentNodes(listSilentNodes(before, found, ofAgents))
          .build();
    }
    if (!request.getPrimary().isEmpty() && !request.getPrimary().equals(answer.getPrimary())) {
      throw Refusal.of(
              Refusal.Reason.STALE,
              "the primary is %s now, not %s, so nothing was done; repeat the command"
                  .formatted(answer.getPrimary(), request.getPrimary()))
          .toException();
    }
    var command = found.buildCommand(request.getRequestedBy()).orElseThrow();
    if (request.getDryRun()) {
      clusters.check(found.view().state(), command);
      return answer.setOutcome(ADOPTION_OUTCOME_POSSIBLE).build();
    }
    long revision = clusters.applyCommand(found.view().state(), command);
    return answer.setOutcome(ADOPTION_OUTCOME_UNDER_WAY).setRevision(revision).build();
  }

  /**
   * Returns the nodes that were silent before or after their agents were asked. An agent that was
   * still starting at the question may have answered without the cluster's configuration.
   */
  static List<String> listSilentNodes(
      AdoptionPreflight before, AdoptionPreflight after, Map<NodeId, NodeAdoptionPlan> ofAgents) {
    return Stream.of(before, after)
        .flatMap(found -> new AdoptionPlans(found).listSilentNodes(ofAgents).stream())
        .distinct()
        .sorted()
        .toList();
  }

  private static AdoptResponse.Builder buildResponse(AdoptionPreflight found) {
    ClusterState state = found.view().state();
    return AdoptResponse.newBuilder()
        .setStandbyCluster(found.isStandbyCluster())
        .setRisk(AdoptionProgress.describeRisk(state.policy()))
        .setCluster(state.id().name())
        .setRevision(state.revision())
        .setPrimary(found.findOnlyPrimary().map(NodeId::name).orElse(""));
  }

  /**
   * Repeats the preflight checks until they pass or time out, because the agents' last reports may
   * be older than the operator's last step.
   */
  private AdoptionPreflight awaitReports(AdoptRequest request) {
    Deadline deadline = Deadline.after(REPORT_TIMEOUT);
    while (true) {
      AdoptionPreflight found = runPreflight(request);
      if (found.passes() || deadline.hasPassed()) {
        return found;
      }
      LockSupport.parkNanos(INTERVAL.toNanos());
    }
  }

  /**
   * Runs the preflight checks. Nodes that are already managed are left out of the nodes to discard,
   * so that a repeated request discards nothing twice.
   */
  private AdoptionPreflight runPreflight(AdoptRequest request) {
    ClusterView view = clusters.view(request.getCluster());
    return new AdoptionPreflight(
        view,
        request.getDiscardList().stream()
            .map(name -> ReplicatedClusters.requireNode(view.state(), name))
            .filter(view.state()::isObserved)
            .toList());
  }

  private static List<NodeId> listNodesToAsk(AdoptionPreflight found) {
    return found.listNodes().stream()
        .filter(id -> found.view().findFreshReport(id).isPresent())
        .toList();
  }

  private Map<NodeId, NodeAdoptionPlan> askAgents(AdoptionPreflight found) {
    Map<NodeId, NodeAdoptionPlan> plans = new ConcurrentHashMap<>();
    try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
      listNodesToAsk(found)
          .forEach(id -> threads.execute(() -> plans.put(id, askAgentForPlan(found, id))));
    }
    return plans;
  }

  private NodeAdoptionPlan askAgentForPlan(AdoptionPreflight found, NodeId id) {
    ClusterState state = found.view().state();
    PlanAdoption.Builder question =
        PlanAdoption.newBuilder()
            .setStandbyCluster(found.isStandbyCluster())
            .setDiscard(found.discarded().contains(id));
    found
        .findOnlyPrimary()
        .ifPresent(primary ->
            question
                .setPrimary(primary.name())
                .setPrimaryAddress(
                    state.nodes().find(primary).orElseThrow().settings().replicationAddress()));
    return agents
        .questions()
        .requestAdoptionPlan(state.id(), id, question.build())
        .orElse(AdoptionPlans.UNANSWERED);
  }
}
