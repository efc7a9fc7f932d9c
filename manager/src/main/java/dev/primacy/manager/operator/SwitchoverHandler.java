package dev.primacy.manager.operator;

import static dev.primacy.manager.diagnostics.DiagnosticCode.POOLER_CANNOT_PAUSE;
import static dev.primacy.manager.diagnostics.DiagnosticCode.TARGET_DELAYED;
import static dev.primacy.manager.diagnostics.DiagnosticCode.WRITES_AT_RISK;

import dev.primacy.api.Refusal;
import dev.primacy.api.v1.ActivityFound;
import dev.primacy.api.v1.Diagnostic;
import dev.primacy.api.v1.ServerActivity;
import dev.primacy.api.v1.ServerDetails;
import dev.primacy.api.v1.ServerFindingKind;
import dev.primacy.api.v1.SwitchoverFinding;
import dev.primacy.api.v1.SwitchoverRequest;
import dev.primacy.api.v1.SwitchoverResponse;
import dev.primacy.core.cluster.ClusterState;
import dev.primacy.core.cluster.ReplicatedCommand;
import dev.primacy.core.decision.DegradedPrimary;
import dev.primacy.core.id.ClusterId;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.operation.Operation;
import dev.primacy.core.operation.OperationProblem;
import dev.primacy.core.operation.Switchover;
import dev.primacy.core.preflight.ExpectedTakeover;
import dev.primacy.core.preflight.SwitchoverPreflight;
import dev.primacy.core.preflight.SwitchoverPreflight.Check;
import dev.primacy.core.report.Defect.Weight;
import dev.primacy.core.view.ClusterView;
import dev.primacy.manager.control.ReplicatedClusters;
import dev.primacy.manager.diagnostics.fitness.FitnessDiagnostics;
import dev.primacy.manager.operator.PreflightWarnings.Inspected;
import dev.primacy.manager.status.WriteGapEstimate;
import dev.primacy.wire.ApiEnums;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * Handles requests for a switchover. It reports what prevents the switchover; if nothing does, it
 * writes the request to the log.
 */
final class SwitchoverHandler {

  // A standby whose replay is delayed by so much does not catch up while a command waits.
  private static final Duration APPLY_DELAY_THRESHOLD = Duration.ofMinutes(1);

  private static final Diagnostic NOBODY_LEFT =
      WRITES_AT_RISK.create(
          "writes would not continue, because too few other nodes run with acknowledge: true",
          "start or add such a standby first");

  /**
   * Asks the agents of these nodes for backups, long transactions and other activity that a
   * switchover would interrupt. The results are in the order of the nodes.
   */
  interface Inquiry {
    List<ActivityFound> queryActivity(ClusterId cluster, List<NodeId> nodes);
  }

  /** Asks the agent of a standby to read the primary's cached pages. */
  interface Prewarming {
    void request(ClusterId cluster, NodeId standby, long number);
  }

  private final ReplicatedClusters clusters;
  private final Inquiry inquiry;
  private final Function<ClusterId, Map<NodeId, ServerDetails>> details;
  private final ConnectionTrials trials;
  private final Prewarming prewarming;
  private final Function<ClusterId, List<Diagnostic>> poolerWarnings;

  SwitchoverHandler(
      ReplicatedClusters clusters,
      Inquiry inquiry,
      Function<ClusterId, Map<NodeId, ServerDetails>> details,
      ConnectionTrials.Agents agents,
      Prewarming prewarming,
      Function<ClusterId, List<Diagnostic>> poolerWarnings) {
    this.clusters = clusters;
    this.inquiry = inquiry;
    this.details = details;
    this.prewarming = prewarming;
    this.trials = new ConnectionTrials(clusters, agents);
    this.poolerWarnings = poolerWarnings;
  }

  SwitchoverResponse handle(SwitchoverRequest request) {

    ClusterView view = clusters.requireManagedView(request.getCluster());
    ClusterState state = view.state();
    ClusterId cluster = state.id();
    ReplicatedClusters.requireNoPause(state);
    NodeId from = ReplicatedClusters.requirePrimary(view);
    if (!request.getFrom().isEmpty() && !request.getFrom().equals(from.name())) {
      return buildResponse(from, from, List.of(), 0).build();
    }
    if (request.getCancel() != 0) {
      cancel(state, request);
      return buildResponse(from, from, List.of(), 0).build();
    }
    Optional<NodeId> next = findRunningSwitchoverTarget(state).filter(node -> !node.equals(from));
    NodeId to =
        request.getTo().isEmpty()
            ? next.orElseGet(() -> chooseBestTarget(view, from))
            : ReplicatedClusters.requireNode(state, request.getTo());
    if (next.filter(to::equals).isPresent()) {
      boolean warns = request.getDryRun() && isCancellable(state);
      return buildResponse(from, to, List.of(), state.history().getLast().id())
          .addAllWarnings(
              warns
                  ? collectWarnings(
                      cluster, from, to, inquiry.queryActivity(cluster, List.of(from, to)))
                  : List.of())
          .build();
    }
    if (to.equals(from)) {
      return buildResponse(from, to, List.of(), 0).build();
    }
    trials.run(cluster, to);
    Switchover wanted =
        new Switchover(
            from,
            to,
            request.getRequestedBy(),
            OptionalLong.empty(),
            !request.getLoseSlots(),
            Optional.empty());
    ReplicatedCommand command = new ReplicatedCommand.PrepareSwitchover(wanted);
    List<SwitchoverFinding> findings =
        runChecks(clusters.view(request.getCluster()), wanted, request);
    boolean clear = findings.stream().allMatch(SwitchoverFinding::getPassed);
    if (request.getDryRun()) {
      List<ActivityFound> found = inquiry.queryActivity(cluster, List.of(from, to));
      SwitchoverResponse.Builder plan =
          buildResponse(from, to, findings, 0)
              .addAllWarnings(collectWarnings(cluster, from, to, found));
      if (view.isDelayed(to)) {
        plan.addWarnings(
            TARGET_DELAYED.createFor(
                to.name(),
                to
                    + " is a delayed standby; as primary, it no longer keeps a delayed copy of the data",
                "start another standby, and name it with --to"));
      }
      if (clear) {
        clusters.check(state, command);
        new WriteGapEstimate(view, details.apply(cluster))
            .estimateSwitchover(to)
            // The estimate assumes hosts that act at once.
            .map(gap ->
                found.stream().allMatch(ActivityFound::hasFound)
                    ? gap
                    : gap.toBuilder().setUnknown(true).build())
            .ifPresentOrElse(plan::setWriteGap, () -> plan.addWarnings(NOBODY_LEFT));
        plan.setNoFailoverAfterwards(ExpectedTakeover.leavesNoSpare(view, to));
        ServerActivity primary = found.getFirst().getFound();
        if (primary.hasWalSinceCheckpoint() && !plan.getWriteGap().getShutdownCheckpoint()) {
          plan.setReplayAfterwards(primary.getWalSinceCheckpoint());
        }
      }
      return plan.addAllWarnings(
              poolerWarnings.apply(cluster).stream()
                  .filter(w -> !preventsHoldingClients(w))
                  .filter(w -> w.getNodesCount() == 0 || w.getNodesList().contains(to.name()))
                  .toList())
          .build();
    }
    ServerDetails target =
        details.apply(cluster).getOrDefault(to, ServerDetails.getDefaultInstance());
    // Skip prewarming if the primary is degraded: staying on it costs more than a cold cache.
    if (clear
        && request.getPrewarm()
        && target.hasCache()
        && DegradedPrimary.find(view).isEmpty()) {
      long number = target.getCache().getRequest() + 1;
      prewarming.request(cluster, to, number);
      return buildResponse(from, to, findings, 0).setPrewarmRequest(number).build();
    }
    return buildResponse(from, to, findings, clear ? clusters.applyCommand(state, command) : 0)
        .build();
  }

  private void cancel(ClusterState state, SwitchoverRequest request) {
    if (!request.getDryRun()
        && isCancellable(state)
        && state.history().getLast().id() == request.getCancel()) {
      clusters.applyCommand(
          state,
          new ReplicatedCommand.CancelSwitchover(
              OperationProblem.of(OperationProblem.Kind.NEW_WARNING)));
    }
  }

  private static boolean isCancellable(ClusterState state) {
    return state.operation() instanceof Operation.PreparingSwitchover preparing
        && !preparing.request().isForShutdown()
        && !preparing.request().isForFault();
  }

  /** Makes all checks of a request, whether it is a dry run or not. */
  private List<SwitchoverFinding> runChecks(
      ClusterView view, Switchover wanted, SwitchoverRequest request) {
    List<SwitchoverPreflight.Finding> findings = new ArrayList<>(runPreflight(view, wanted.to()));
    if (view.state().operation() instanceof Operation.PreparingSwitchover) {
      // The preflight checks pass while a switchover is being prepared, because that switchover
      // repeats them itself. A new request must be refused nevertheless.
      findings.removeIf(f -> f.check() == Check.NOTHING_ELSE_UNDER_WAY);
      findings.addFirst(
          new SwitchoverPreflight.Finding(
              Check.NOTHING_ELSE_UNDER_WAY, false, "another switchover is under way"));
    }
    // Skip these checks if the host shuts down: the failover that would follow otherwise has no
    // better candidate.
    if (!wanted.isForShutdown()) {
      SwitchoverPreflight.checkOldPrimary(view, wanted.to()).ifPresent(findings::add);
      if (request.getTo().isEmpty()) {
        SwitchoverPreflight.checkFitness(view, wanted.to()).ifPresent(findings::add);
      }
    }
    if (!request.getLoseSlots()) {
      SwitchoverPreflight.checkLogicalSlots(view, wanted.to()).ifPresent(findings::add);
    }
    poolerWarnings.apply(view.state().id()).stream()
        .filter(w -> preventsHoldingClients(w) && !wanted.isForShutdown())
        .forEach(w ->
            findings.add(
                new SwitchoverPreflight.Finding(Check.POOLERS_CAN_PAUSE, false, w.getMessage())));
    return findings.stream().map(f -> toMessage(f, needsOperator(view, wanted.to(), f))).toList();
  }

  private static boolean preventsHoldingClients(Diagnostic warning) {
    return POOLER_CANNOT_PAUSE.matches(warning);
  }

  private boolean needsOperator(ClusterView view, NodeId to, SwitchoverPreflight.Finding finding) {
    long delay =
        details
            .apply(view.state().id())
            .getOrDefault(to, ServerDetails.getDefaultInstance())
            .getReplayPace()
            .getDelayMillis();
    return !finding.passed()
        && (SwitchoverPreflight.needsOperator(view, to, finding.check())
            || (finding.check() == Check.TARGET_CAUGHT_UP
                && delay >= APPLY_DELAY_THRESHOLD.toMillis()));
  }

  /**
   * Returns the best standby that passes all checks. If none does, returns the first one that may
   * become ready, to show why.
   */
  private NodeId chooseBestTarget(ClusterView view, NodeId from) {
    List<NodeId> standbys =
        view.state().nodes().ids().stream().filter(id -> !id.equals(from)).toList();
    return standbys.stream()
        .filter(id -> runPreflight(view, id).stream().allMatch(SwitchoverPreflight.Finding::passed))
        .min(SwitchoverPreflight.buildTargetComparator(view))
        // A fitter standby that is catching up is worth the wait.
        .filter(best ->
            standbys.stream()
                .noneMatch(id ->
                    view.fitness().isFitter(id, best)
                        && view.runningStandby(id)
                            .filter(standby -> standby.receiving())
                            .isPresent()
                        && SwitchoverPreflight.buildTargetComparator(view).compare(id, best) < 0
                        && !isExcluded(view, id)))
        .or(() ->
            standbys.stream()
                .min(
                    Comparator.comparing((NodeId id) -> isExcluded(view, id))
                        .thenComparing(view.fitness().compareBy(Weight.CRITICAL, Weight.SERIOUS))))
        .orElseThrow(() ->
            Refusal.of(
                    Refusal.Reason.UNKNOWN_NODE,
                    view.state().id()
                        + " has no standby that could become primary; add a node first")
                .toException());
  }

  /** Adds a failed check if a running node would refuse the target's certificate. */
  private List<SwitchoverPreflight.Finding> runPreflight(ClusterView view, NodeId to) {
    Stream<SwitchoverPreflight.Finding> refusal =
        details.apply(view.state().id()).entrySet().stream()
            .filter(node ->
                view.runningStandby(node.getKey()).isPresent()
                    || view.state().primary().equals(Optional.of(node.getKey())))
            .flatMap(node -> node.getValue().getFindingsList().stream())
            .filter(f ->
                f.getKind() == ServerFindingKind.SERVER_FINDING_KIND_UNVERIFIED_SERVER
                    && f.getName().equals(to.name()))
            .limit(1)
            .map(f ->
                new SwitchoverPreflight.Finding(
                    SwitchoverPreflight.Check.TARGET_REACHED, false, f.getCause()));
    return Stream.concat(SwitchoverPreflight.check(view, to).stream(), refusal).toList();
  }

  private boolean isExcluded(ClusterView view, NodeId id) {
    return runPreflight(view, id).stream().anyMatch(f -> needsOperator(view, id, f));
  }

  /** Returns the node to which a switchover in progress moves the primary. */
  private static Optional<NodeId> findRunningSwitchoverTarget(ClusterState state) {
    return switch (state.operation()) {
      case Operation.PreparingSwitchover preparing -> Optional.of(preparing.request().to());
      case Operation.StoppingPrimary stopping -> Optional.of(stopping.request().to());
      case Operation.ChoosingPrimary choosing -> choosing.preferred();
      case Operation.Created _,
          Operation.Observing _,
          Operation.Adopting _,
          Operation.Following _,
          Operation.Bootstrapping _,
          Operation.Steady _,
          Operation.Promoting _ ->
          Optional.empty();
    };
  }

  private static SwitchoverResponse.Builder buildResponse(
      NodeId from, NodeId to, List<SwitchoverFinding> findings, long operation) {
    return SwitchoverResponse.newBuilder()
        .setOperation(operation)
        .setFrom(from.name())
        .setTo(to.name())
        .addAllFindings(findings);
  }

  private static SwitchoverFinding toMessage(
      SwitchoverPreflight.Finding finding, boolean needsOperator) {
    return SwitchoverFinding.newBuilder()
        .setCheck(ApiEnums.SWITCHOVER_CHECK.write(finding.check()))
        .setPassed(finding.passed())
        .setNeedsOperator(needsOperator)
        .setFound(finding.found())
        .build();
  }

  /**
   * Returns warnings about other activity on both servers. Only a dry run asks for them, because a
   * request does not wait for answers of agents.
   */
  private List<Diagnostic> collectWarnings(
      ClusterId cluster, NodeId from, NodeId to, List<ActivityFound> found) {
    List<Diagnostic> rebuilds = PreflightWarnings.findRebuilds(clusters.view(cluster.name()));
    Inspected primary = new Inspected(from, found.getFirst()).withoutClones(rebuilds.size());
    Inspected target = new Inspected(to, found.getLast());
    List<Diagnostic> all = new ArrayList<>(PreflightWarnings.collectForSwitchover(primary, target));
    all.addAll(PreflightWarnings.findAlteredSettings(cluster, primary, List.of(target)));
    FitnessDiagnostics.warnOfTarget(to, clusters.view(cluster.name()).fitness().listDefects(to))
        .ifPresent(all::add);
    all.addAll(rebuilds);
    all.addAll(PreflightWarnings.findLosses(cluster, from, to, details.apply(cluster)));
    return all;
  }
}
