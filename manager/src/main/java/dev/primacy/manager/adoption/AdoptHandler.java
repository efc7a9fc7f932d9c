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

/** Handles requests to take over running servers. With any obstacle, it changes nothing. */
public record AdoptHandler(ReplicatedClusters clusters, AgentStreams agents) {

  private static final Duration FOR_REPORTS = Duration.ofSeconds(2);
  private static final Duration INTERVAL = Duration.ofMillis(50);

  public AdoptResponse handle(AdoptRequest request) {
    AdoptionPreflight found = preflight(request);
    ClusterState state = found.view().state();
    if (!state.isObserved() && !state.hasHadPrimary()) {
      throw Refusal.of(
              Refusal.Reason.NOT_READY,
              "%1$s was created for a new database, so nothing was done. Stop its agents, then type: primacy cluster delete %1$s; primacy cluster create %1$s --adopt"
                  .formatted(state.id()))
          .toException();
    }
    if ((!state.isObserved() && found.nodes().isEmpty()) || isUnderWay(found)) {
      return progress(found, request);
    }
    return begin(awaitReports(request), request);
  }

  /** An adoption goes on while a node is away, although a new one would be refused. */
  private static boolean isUnderWay(AdoptionPreflight found) {
    return found.isUnderWay()
        || (found.view().state().operation() instanceof Operation.Adopting(var begun, _)
            && !found.passes()
            && (found.discarded().isEmpty() || begun.discarded().equals(found.discarded()))
            && !new AdoptionProgress(found.view()).isOutdated());
  }

  private static AdoptResponse progress(AdoptionPreflight found, AdoptRequest request) {
    AdoptionStatus status =
        new AdoptionProgress(found.view()).status().orElseGet(AdoptionStatus::getDefaultInstance);
    AdoptResponse.Builder answer = answer(found).setGuarantees(status.getGuarantees());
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
    AdoptionPreflight found = preflight(request);
    if (!found.primary().equals(before.primary()) || !ofAgents.keySet().containsAll(toAsk(found))) {
      throw new ReplicatedClusters.ChangedMeanwhileException();
    }
    AdoptResponse.Builder answer =
        answer(found).addAllPlans(new AdoptionPlans(found).with(ofAgents));
    if (answer.getPlansList().stream().anyMatch(plan -> plan.getObstaclesCount() > 0)
        || !found.passes()) {
      return answer.setOutcome(ADOPTION_OUTCOME_REFUSED).build();
    }
    if (!request.getPrimary().isEmpty() && !request.getPrimary().equals(answer.getPrimary())) {
      throw Refusal.of(
              Refusal.Reason.STALE,
              "the primary is %s now, not %s, so nothing was done; repeat the command"
                  .formatted(answer.getPrimary(), request.getPrimary()))
          .toException();
    }
    var command = found.command(request.getRequestedBy()).orElseThrow();
    if (request.getDryRun()) {
      clusters.check(found.view().state(), command);
      return answer.setOutcome(ADOPTION_OUTCOME_POSSIBLE).build();
    }
    long revision = clusters.change(found.view().state(), command);
    return answer.setOutcome(ADOPTION_OUTCOME_UNDER_WAY).setRevision(revision).build();
  }

  private static AdoptResponse.Builder answer(AdoptionPreflight found) {
    ClusterState state = found.view().state();
    return AdoptResponse.newBuilder()
        .setRisk(AdoptionProgress.risk(state.policy()))
        .setCluster(state.id().name())
        .setRevision(state.revision())
        .setPrimary(found.primary().map(NodeId::name).orElse(""));
  }

  /** The last reports may be older than the operator's last step. */
  private AdoptionPreflight awaitReports(AdoptRequest request) {
    Deadline deadline = Deadline.in(FOR_REPORTS);
    while (true) {
      AdoptionPreflight found = preflight(request);
      if (found.passes() || deadline.hasPassed()) {
        return found;
      }
      LockSupport.parkNanos(INTERVAL.toNanos());
    }
  }

  /** Leaves out managed nodes, so that a repeated request discards nothing twice. */
  private AdoptionPreflight preflight(AdoptRequest request) {
    ClusterView view = clusters.view(request.getCluster());
    return new AdoptionPreflight(
        view,
        request.getDiscardList().stream()
            .map(name -> ReplicatedClusters.node(view.state(), name))
            .filter(view.state()::isObserved)
            .toList());
  }

  private static List<NodeId> toAsk(AdoptionPreflight found) {
    return found.nodes().stream().filter(id -> found.view().report(id).isPresent()).toList();
  }

  private Map<NodeId, NodeAdoptionPlan> askAgents(AdoptionPreflight found) {
    Map<NodeId, NodeAdoptionPlan> plans = new ConcurrentHashMap<>();
    try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
      toAsk(found).forEach(id -> threads.execute(() -> plans.put(id, ask(found, id))));
    }
    return plans;
  }

  private NodeAdoptionPlan ask(AdoptionPreflight found, NodeId id) {
    ClusterState state = found.view().state();
    PlanAdoption.Builder question =
        PlanAdoption.newBuilder().setDiscard(found.discarded().contains(id));
    found
        .primary()
        .ifPresent(primary ->
            question
                .setPrimary(primary.name())
                .setPrimaryAddress(
                    state.nodes().find(primary).orElseThrow().settings().replicationAddress()));
    return agents
        .configurations()
        .plan(state.id(), id, question.build())
        .orElse(AdoptionPlans.UNANSWERED);
  }
}
