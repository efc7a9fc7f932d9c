package dev.primacy.manager.operator;

import dev.primacy.api.v1.FailoverFinding;
import dev.primacy.api.v1.FailoverRequest;
import dev.primacy.api.v1.FailoverResponse;
import dev.primacy.api.v1.UnprovenRule;
import dev.primacy.core.candidate.OperatorStatement;
import dev.primacy.core.cluster.ClusterState;
import dev.primacy.core.cluster.ReplicatedCommand;
import dev.primacy.core.evidence.EpochCause;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.operation.ForcedFailover;
import dev.primacy.core.operation.ForcedFailover.Accepted;
import dev.primacy.core.operation.Operation;
import dev.primacy.core.preflight.ForcedFailoverPreflight;
import dev.primacy.core.preflight.SitePreflight;
import dev.primacy.core.view.ClusterView;
import dev.primacy.core.wal.Position;
import dev.primacy.manager.control.ReplicatedClusters;
import dev.primacy.wire.ApiEnums;
import dev.primacy.wire.OperationMapper;
import dev.primacy.wire.ValueMapper;
import java.util.Optional;

/**
 * Handles requests for a forced failover, where evidence is missing. It shows what is missing and
 * what would be lost. Once the operator has attested and accepted enough, it writes the request to
 * the log.
 */
record ForcedFailoverHandler(ReplicatedClusters clusters) {

  FailoverResponse handle(FailoverRequest request) {

    ClusterView view = clusters.requireManagedView(request.getCluster());
    ClusterState state = view.state();
    ReplicatedClusters.requirePrimary(view);
    NodeId to = ReplicatedClusters.requireNode(state, request.getTo());
    ReplicatedClusters.requireNoPause(state, to);
    if (ForcedFailoverPreflight.isAlreadyPrimary(view, to)) {
      return FailoverResponse.newBuilder().setFrom(to.name()).setTo(to.name()).build();
    }
    ForcedFailoverPreflight plan = ForcedFailoverPreflight.of(view, to);
    Optional<Long> underWay = findRunningFailover(state, to, request);
    if (underWay.isPresent() || !isEnough(plan, request)) {
      return buildResponse(plan, view, underWay.orElse(0L));
    }
    EpochCause cause =
        new EpochCause(plan.from(), view.judgement().verdict(), view.judgement().evidence());
    ReplicatedCommand command =
        new ReplicatedCommand.BeginForcedFailover(toCommand(view, plan, request), cause);
    if (request.getDryRun()) {
      clusters.check(state, command);
      return buildResponse(plan, view, 0);
    }
    return buildResponse(plan, view, clusters.applyCommand(state, command));
  }

  /** Whether the operator has attested and accepted everything that the managers cannot prove. */
  private static boolean isEnough(ForcedFailoverPreflight plan, FailoverRequest request) {
    Optional<Long> accepted =
        request.hasAcceptDataLoss() ? Optional.of(request.getAcceptDataLoss()) : Optional.empty();
    return plan.isPossible()
        && new OperatorStatement(request.getPrimaryIsDown(), accepted)
            .isSufficient(
                plan.fencing() == ForcedFailoverPreflight.Fencing.PROVABLE,
                plan.losesNothing(),
                plan.lacks());
  }

  private static ForcedFailover toCommand(
      ClusterView view, ForcedFailoverPreflight plan, FailoverRequest request) {
    Optional<Accepted> accepted =
        request.hasAcceptDataLoss()
            ? Optional.of(new Accepted(request.getAcceptDataLoss(), plan.seen()))
            : Optional.empty();
    return new ForcedFailover(
        view.nextEpoch(),
        plan.from(),
        plan.to(),
        request.getPrimaryIsDown(),
        accepted,
        // Without TLS, a caller can claim any name.
        request.getRequestedBy().replace(ForcedFailover.BY_MANAGERS, "an operator"));
  }

  /**
   * Returns the number of the forced failover in progress, if the request is a repetition of it. A
   * request that attests or accepts more counts as a new one.
   */
  private static Optional<Long> findRunningFailover(
      ClusterState state, NodeId to, FailoverRequest request) {
    boolean isUnderWay =
        switch (state.operation()) {
          case Operation.ChoosingPrimary _, Operation.Promoting _ -> true;
          case Operation.Created _,
              Operation.Observing _,
              Operation.Adopting _,
              Operation.Following _,
              Operation.Bootstrapping _,
              Operation.Steady _,
              Operation.PreparingSwitchover _,
              Operation.StoppingPrimary _ ->
              false;
        };
    return isUnderWay
        ? state
            .history()
            .getLast()
            .forced()
            .filter(f -> f.to().equals(to) && covers(f, request))
            .map(_ -> state.history().getLast().id())
        : Optional.empty();
  }

  private static boolean covers(ForcedFailover requested, FailoverRequest request) {
    long before = requested.accepted().map(Accepted::bytes).orElse(-1L);
    long now = request.hasAcceptDataLoss() ? request.getAcceptDataLoss() : -1;
    return now <= before && (requested.fromIsDown() || !request.getPrimaryIsDown());
  }

  static FailoverResponse buildResponse(
      ForcedFailoverPreflight plan, ClusterView view, long operation) {
    FailoverResponse.Builder builder =
        FailoverResponse.newBuilder()
            .setOperation(operation)
            .setLossLimit(view.state().policy().lossInForce().describe())
            .setUnseenBytes(
                view.primaryWal().unseenBytes().orElse(view.hostFences().unseenBytes().orElse(0)))
            .setFrom(plan.from().name())
            .setTo(plan.to().name())
            .addAllFindings(plan.findings().stream().map(ForcedFailoverHandler::toMessage).toList())
            .setFencing(ApiEnums.FENCING.write(plan.fencing()))
            .addAllGaps(plan.gaps().stream().map(ForcedFailoverHandler::toMessage).toList());
    plan.findAllowedLoss(view).map(OperationMapper::write).ifPresent(builder::setAllowedLoss);
    plan.lacks().ifPresent(builder::setLacksBytes);
    if (plan.lacks().isEmpty() && plan.lacksAtLeast() > 0) {
      builder.setLacksAtLeastBytes(plan.lacksAtLeast());
    }
    plan.held().ifPresent(held -> builder.setOtherSiteBytes(measureOtherSiteBeyond(view, held)));
    plan.held().map(ValueMapper::write).ifPresent(builder::setHeld);
    plan.seen().map(ValueMapper::write).ifPresent(builder::setSeen);
    plan.seenMillisAgo().ifPresent(builder::setSeenMillisAgo);
    return builder.build();
  }

  private static long measureOtherSiteBeyond(ClusterView view, Position held) {
    return new SitePreflight(view)
        .listSourceServers()
        .filter(server -> !server.primary() && server.isUsableFor(view.state().systemId()))
        .filter(server -> !server.lineage().current().isBelow(held.timeline()))
        .mapToLong(server -> server.end().bytesSince(held.lsn()))
        .reduce(0, Math::max);
  }

  private static FailoverFinding toMessage(ForcedFailoverPreflight.Finding finding) {
    return FailoverFinding.newBuilder()
        .setCheck(ApiEnums.FAILOVER_CHECK.write(finding.check()))
        .setPassed(finding.passed())
        .setFound(finding.found())
        .build();
  }

  private static UnprovenRule toMessage(ForcedFailoverPreflight.Gap gap) {
    return UnprovenRule.newBuilder()
        .setEpoch(gap.epoch())
        .setNumber(gap.number())
        .setRule(gap.rule().toString())
        .setAsynchronous(gap.rule().isAsync())
        .addAllIntactStandbys(gap.intactStandbys().stream().map(NodeId::name).toList())
        .setNeeded(gap.rule().candidatesNeeded())
        .build();
  }
}
