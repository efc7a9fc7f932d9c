package dev.primacy.wire;

import dev.primacy.api.v1.CompletenessKind;
import dev.primacy.api.v1.FencingEvidenceKind;
import dev.primacy.api.v1.OrderRecord;
import dev.primacy.core.cluster.Completeness;
import dev.primacy.core.cluster.EpochCause;
import dev.primacy.core.cluster.FencingEvidence;
import dev.primacy.core.cluster.ForcedFailover;
import dev.primacy.core.cluster.Loss;
import dev.primacy.core.cluster.NodeId;
import dev.primacy.core.cluster.OperationProblem;
import dev.primacy.core.cluster.OperationRecord;
import dev.primacy.core.cluster.PhaseTime;
import dev.primacy.core.cluster.Position;
import dev.primacy.core.cluster.PrimaryChoice;
import dev.primacy.core.cluster.Ranked;
import dev.primacy.core.cluster.RecordedOrder;
import dev.primacy.core.cluster.Switchover;

/**
 * Converts one logged operation to the API message for operators, with its evidence, ranking,
 * fences and phase times.
 */
public final class OperationMapper {

  private OperationMapper() {}

  public static dev.primacy.api.v1.OperationRecord of(OperationRecord record) {
    dev.primacy.api.v1.OperationRecord.Builder builder =
        dev.primacy.api.v1.OperationRecord.newBuilder()
            .setId(record.id())
            .setEpoch(record.epoch().number())
            .setOutcome(ApiEnums.OUTCOME.write(record.outcome()))
            .setCause(cause(record.cause()))
            .setBegunAtMillis(record.begunAtMillis())
            .setConfirmedAtMillis(record.confirmedAtMillis());
    record.planned().map(OperationMapper::planned).ifPresent(builder::setPlanned);
    record.problem().map(OperationMapper::problem).ifPresent(builder::setProblem);
    record.forced().map(OperationMapper::forced).ifPresent(builder::setForced);
    record.losses().stream().map(OperationMapper::loss).forEach(builder::addLosses);
    record.choice().map(OperationMapper::choice).ifPresent(builder::setChoice);
    record.phaseTimes().stream().map(OperationMapper::mark).forEach(builder::addPhaseTimes);
    return builder.build();
  }

  private static dev.primacy.api.v1.SwitchoverOrder planned(Switchover order) {
    return dev.primacy.api.v1.SwitchoverOrder.newBuilder()
        .setFrom(order.from().name())
        .setTo(order.to().name())
        .setRequestedBy(order.requestedBy())
        .build();
  }

  private static dev.primacy.api.v1.OperationProblem problem(OperationProblem problem) {
    dev.primacy.api.v1.OperationProblem.Builder builder =
        dev.primacy.api.v1.OperationProblem.newBuilder()
            .setKind(ApiEnums.PROBLEM.write(problem.kind()))
            .setBytes(problem.bytes())
            .setHeldUpBy(problem.heldUpBy())
            .addAllNodes(problem.nodes().stream().map(NodeId::name).toList());
    problem.verdict().map(ApiEnums.VERDICT::write).ifPresent(builder::setVerdict);
    return builder.build();
  }

  private static dev.primacy.api.v1.ForcedFailoverOrder forced(ForcedFailover order) {
    dev.primacy.api.v1.ForcedFailoverOrder.Builder builder =
        dev.primacy.api.v1.ForcedFailoverOrder.newBuilder()
            .setFrom(order.from().name())
            .setTo(order.to().name())
            .setRequestedBy(order.requestedBy())
            .setFromIsDown(order.fromIsDown());
    order
        .accepted()
        .ifPresent(accepted -> {
          builder.setAcceptedBytes(accepted.bytes());
          accepted.seen().map(ApiValueMapper::position).ifPresent(builder::setSeen);
        });
    return builder.build();
  }

  private static dev.primacy.api.v1.Loss loss(Loss loss) {
    dev.primacy.api.v1.Loss.Builder builder =
        dev.primacy.api.v1.Loss.newBuilder()
            .setPrimary(loss.primary().name())
            .setKept(ApiValueMapper.position(new Position(loss.timeline(), loss.kept())));
    loss.bytes().ifPresent(builder::setBytes);
    return builder.build();
  }

  private static dev.primacy.api.v1.Cause cause(EpochCause cause) {
    return dev.primacy.api.v1.Cause.newBuilder()
        .setNode(cause.node().name())
        .setVerdict(ApiEnums.VERDICT.write(cause.verdict()))
        .addAllEvidence(cause.evidence().stream().map(ApiValueMapper::sighting).toList())
        .build();
  }

  private static dev.primacy.api.v1.PhaseTime mark(PhaseTime mark) {
    return dev.primacy.api.v1.PhaseTime.newBuilder()
        .setPhase(ApiEnums.OPERATION_PHASE.write(mark.phase()))
        .setMillis(mark.millis())
        .build();
  }

  private static dev.primacy.api.v1.Choice choice(PrimaryChoice choice) {
    return dev.primacy.api.v1.Choice.newBuilder()
        .setCandidate(choice.candidate().name())
        .setOrigin(ApiEnums.ORIGIN.write(choice.origin()))
        .setPosition(ApiValueMapper.position(choice.position()))
        .addAllFences(choice.fences().stream().map(OperationMapper::fence).toList())
        .addAllCompleteness(
            choice.completeness().stream().map(OperationMapper::completeness).toList())
        .addAllRanking(choice.ranking().stream().map(OperationMapper::ranked).toList())
        .addAllFollowers(choice.followers().stream().map(NodeId::name).toList())
        .setRequired(choice.required())
        .addAllHistory(choice.lineage().branches().stream().map(ApiValueMapper::position).toList())
        .build();
  }

  private static dev.primacy.api.v1.FencingEvidence fence(FencingEvidence fence) {
    dev.primacy.api.v1.FencingEvidence.Builder builder =
        dev.primacy.api.v1.FencingEvidence.newBuilder()
            .setEpoch(fence.epoch().number())
            .setPrimary(fence.primary().name());
    switch (fence) {
      case FencingEvidence.QuorumDetached q ->
          builder
              .setKind(FencingEvidenceKind.FENCING_EVIDENCE_KIND_QUORUM_DETACHED)
              .addAllCounts(q.counts().stream().map(OperationMapper::count).toList());
      case FencingEvidence.AgentConfirmed _ ->
          builder.setKind(FencingEvidenceKind.FENCING_EVIDENCE_KIND_AGENT_CONFIRMED);
      case FencingEvidence.SelfChosen _ ->
          builder.setKind(FencingEvidenceKind.FENCING_EVIDENCE_KIND_SELF_CHOSEN);
      case FencingEvidence.OperatorOverride o ->
          builder
              .setKind(FencingEvidenceKind.FENCING_EVIDENCE_KIND_OPERATOR_OVERRIDE)
              .setRequestedBy(o.requestedBy());
      case FencingEvidence.LeaseExpired l ->
          builder
              .setKind(FencingEvidenceKind.FENCING_EVIDENCE_KIND_LEASE_EXPIRED)
              .addAllCounts(l.counts().stream().map(OperationMapper::count).toList());
      case FencingEvidence.Earlier _ ->
          builder.setKind(FencingEvidenceKind.FENCING_EVIDENCE_KIND_EARLIER);
    }
    return builder.build();
  }

  private static dev.primacy.api.v1.Count count(FencingEvidence.Count count) {
    return dev.primacy.api.v1.Count.newBuilder()
        .setRule(count.rule())
        .addAllCounted(count.counted().stream().map(NodeId::name).toList())
        .setNeeded(count.needed())
        .build();
  }

  private static dev.primacy.api.v1.Completeness completeness(Completeness completeness) {
    dev.primacy.api.v1.Completeness.Builder builder =
        dev.primacy.api.v1.Completeness.newBuilder().setEpoch(completeness.epoch().number());
    switch (completeness) {
      case Completeness.VouchedFor v ->
          builder
              .setKind(CompletenessKind.COMPLETENESS_KIND_VOUCHED_FOR)
              .setCount(count(v.count()));
      case Completeness.LaterTimeline l ->
          builder
              .setKind(CompletenessKind.COMPLETENESS_KIND_LATER_TIMELINE)
              .setLaterEpoch(l.later().number())
              .setCandidate(l.candidate().name());
      case Completeness.LaterPosition l ->
          builder
              .setKind(CompletenessKind.COMPLETENESS_KIND_LATER_POSITION)
              .setLaterEpoch(l.later().number())
              .setCandidate(l.candidate().name());
      case Completeness.LaterMarker l ->
          builder
              .setKind(CompletenessKind.COMPLETENESS_KIND_LATER_MARKER)
              .setLaterEpoch(l.later().number())
              .setCandidate(l.candidate().name());
      case Completeness.OwnPrimary o ->
          builder
              .setKind(CompletenessKind.COMPLETENESS_KIND_OWN_PRIMARY)
              .setCandidate(o.candidate().name());
      case Completeness.FinalPosition f ->
          builder
              .setKind(CompletenessKind.COMPLETENESS_KIND_FINAL_POSITION)
              .setCandidate(f.candidate().name())
              .setPosition(ApiValueMapper.position(f.end()));
      case Completeness.LossAccepted l ->
          builder
              .setKind(CompletenessKind.COMPLETENESS_KIND_LOSS_ACCEPTED)
              .setCandidate(l.candidate().name())
              .setDistanceBytes(l.distanceBytes().orElse(0L))
              .setDistanceUnknown(l.distanceBytes().isEmpty())
              .setAcceptedBytes(l.acceptedBytes())
              .setRequestedBy(l.requestedBy());
      case Completeness.FloorHeld f ->
          builder
              .setKind(CompletenessKind.COMPLETENESS_KIND_FLOOR_HELD)
              .setCandidate(f.candidate().name())
              .setRule(f.rule())
              .setDistanceBytes(f.distanceBytes())
              .setUnseenBytes(f.unseenBytes());
    }
    return builder.build();
  }

  private static dev.primacy.api.v1.Ranked ranked(Ranked ranked) {
    return dev.primacy.api.v1.Ranked.newBuilder()
        .setNode(ranked.node().name())
        .setPosition(ApiValueMapper.position(ranked.position()))
        .setStanding(ApiEnums.STANDING.write(ranked.standing()))
        .build();
  }

  public static OrderRecord order(RecordedOrder order) {
    return OrderRecord.newBuilder()
        .setAtMillis(order.atMillis())
        .setCluster(order.cluster())
        .setBy(order.by())
        .setOrder(order.order())
        .setAnswer(order.answer())
        .build();
  }

  public static RecordedOrder order(OrderRecord order) {
    return new RecordedOrder(
        order.getAtMillis(),
        order.getCluster(),
        order.getBy(),
        order.getOrder(),
        order.getAnswer());
  }
}
