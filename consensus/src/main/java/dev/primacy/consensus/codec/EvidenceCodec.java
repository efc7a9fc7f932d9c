package dev.primacy.consensus.codec;

import dev.primacy.core.cluster.Completeness;
import dev.primacy.core.cluster.Completeness.FinalPosition;
import dev.primacy.core.cluster.Completeness.FloorHeld;
import dev.primacy.core.cluster.Completeness.LaterMarker;
import dev.primacy.core.cluster.Completeness.LaterPosition;
import dev.primacy.core.cluster.Completeness.LaterTimeline;
import dev.primacy.core.cluster.Completeness.LossAccepted;
import dev.primacy.core.cluster.Completeness.OwnPrimary;
import dev.primacy.core.cluster.Completeness.VouchedFor;
import dev.primacy.core.cluster.Epoch;
import dev.primacy.core.cluster.EpochCause;
import dev.primacy.core.cluster.FencingEvidence;
import dev.primacy.core.cluster.FencingEvidence.AgentConfirmed;
import dev.primacy.core.cluster.FencingEvidence.Earlier;
import dev.primacy.core.cluster.FencingEvidence.LeaseExpired;
import dev.primacy.core.cluster.FencingEvidence.OperatorOverride;
import dev.primacy.core.cluster.FencingEvidence.QuorumDetached;
import dev.primacy.core.cluster.FencingEvidence.SelfChosen;
import dev.primacy.core.cluster.NodeId;
import dev.primacy.core.cluster.Observation;
import dev.primacy.core.cluster.PhaseTime;
import dev.primacy.core.cluster.Position;
import dev.primacy.core.cluster.PrimaryChoice;
import dev.primacy.core.cluster.Ranked;
import dev.primacy.log.v1.DomainProto;
import java.util.List;
import java.util.Optional;

/**
 * Converts to protobuf and back: the cause of an epoch, the choice of its primary, and the evidence
 * for both.
 */
final class EvidenceCodec {

  private EvidenceCodec() {}

  static DomainProto.Cause write(EpochCause cause) {
    DomainProto.Cause.Builder builder =
        DomainProto.Cause.newBuilder()
            .setNode(cause.node().name())
            .setVerdict(LogEnums.VERDICT.write(cause.verdict()));
    for (Observation sighting : cause.evidence()) {
      builder.addEvidence(
          DomainProto.Observation.newBuilder()
              .setObserver(sighting.observer())
              .setHeldUpBy(sighting.heldUpBy())
              .setSeen(LogEnums.SEEN.write(sighting.seen()))
              .setMillisAgo(sighting.millisAgo()));
    }
    return builder.build();
  }

  static EpochCause read(DomainProto.Cause cause) {
    return new EpochCause(
        new NodeId(cause.getNode()),
        LogEnums.VERDICT.read(cause.getVerdict()),
        cause.getEvidenceList().stream()
            .map(s ->
                new Observation(
                    s.getObserver(),
                    LogEnums.SEEN.read(s.getSeen()),
                    s.getMillisAgo(),
                    s.getHeldUpBy()))
            .toList());
  }

  static DomainProto.Choice write(PrimaryChoice choice) {
    DomainProto.Choice.Builder builder =
        DomainProto.Choice.newBuilder()
            .setCandidate(choice.candidate().name())
            .setOrigin(LogEnums.ORIGIN.write(choice.origin()))
            .setPosition(PositionCodec.write(choice.position()))
            .setLineage(PositionCodec.write(choice.lineage()))
            .setRequired(choice.required());
    choice.fences().forEach(fence -> builder.addFences(write(fence)));
    choice.completeness().forEach(proof -> builder.addCompleteness(write(proof)));
    choice.ranking().forEach(ranked -> builder.addRanking(write(ranked)));
    choice.followers().forEach(node -> builder.addFollowers(node.name()));
    return builder.build();
  }

  static PrimaryChoice read(DomainProto.Choice choice) {
    return new PrimaryChoice(
        new NodeId(choice.getCandidate()),
        LogEnums.ORIGIN.read(choice.getOrigin()),
        PositionCodec.read(choice.getPosition()),
        PositionCodec.read(choice.getLineage()),
        choice.getFencesList().stream().map(EvidenceCodec::read).toList(),
        choice.getCompletenessList().stream().map(EvidenceCodec::read).toList(),
        choice.getRankingList().stream().map(EvidenceCodec::read).toList(),
        choice.getFollowersList().stream().map(NodeId::new).toList(),
        choice.getRequired());
  }

  private static DomainProto.FencingEvidence write(FencingEvidence fence) {
    DomainProto.FencingEvidence.Builder builder =
        DomainProto.FencingEvidence.newBuilder()
            .setEpoch(fence.epoch().number())
            .setPrimary(fence.primary().name());
    switch (fence) {
      case QuorumDetached quorum ->
          builder.setQuorumDetached(
              DomainProto.FencingEvidence.QuorumDetached.newBuilder()
                  .addAllCounts(quorum.counts().stream().map(EvidenceCodec::write).toList()));
      case AgentConfirmed _ ->
          builder.setAgentConfirmed(
              DomainProto.FencingEvidence.AgentConfirmed.getDefaultInstance());
      case SelfChosen _ ->
          builder.setSelfChosen(DomainProto.FencingEvidence.SelfChosen.getDefaultInstance());
      case OperatorOverride(_, _, var requestedBy) ->
          builder.setOperatorOverride(
              DomainProto.FencingEvidence.OperatorOverride.newBuilder()
                  .setRequestedBy(requestedBy));
      case LeaseExpired lease ->
          builder.setLeaseExpired(
              DomainProto.FencingEvidence.LeaseExpired.newBuilder()
                  .addAllCounts(lease.counts().stream().map(EvidenceCodec::write).toList()));
      case Earlier _ ->
          builder.setEarlier(DomainProto.FencingEvidence.Earlier.getDefaultInstance());
    }
    return builder.build();
  }

  private static FencingEvidence read(DomainProto.FencingEvidence fence) {
    Epoch epoch = new Epoch(fence.getEpoch());
    NodeId primary = new NodeId(fence.getPrimary());
    return switch (fence.getKindCase()) {
      case QUORUM_DETACHED -> {
        List<DomainProto.Count> counts = fence.getQuorumDetached().getCountsList();
        yield new QuorumDetached(epoch, primary, counts.stream().map(EvidenceCodec::read).toList());
      }
      case AGENT_CONFIRMED -> new AgentConfirmed(epoch, primary);
      case SELF_CHOSEN -> new SelfChosen(epoch, primary);
      case OPERATOR_OVERRIDE ->
          new OperatorOverride(epoch, primary, fence.getOperatorOverride().getRequestedBy());
      case LEASE_EXPIRED -> {
        List<DomainProto.Count> counts = fence.getLeaseExpired().getCountsList();
        yield new LeaseExpired(epoch, primary, counts.stream().map(EvidenceCodec::read).toList());
      }
      case EARLIER -> new Earlier(epoch, primary);
      case KIND_NOT_SET -> throw UnknownValues.kind("a fence");
    };
  }

  private static DomainProto.Count write(FencingEvidence.Count count) {
    return DomainProto.Count.newBuilder()
        .setRule(count.rule())
        .addAllCounted(count.counted().stream().map(NodeId::name).toList())
        .setNeeded(count.needed())
        .build();
  }

  private static FencingEvidence.Count read(DomainProto.Count count) {
    return new FencingEvidence.Count(
        count.getRule(),
        count.getCountedList().stream().map(NodeId::new).toList(),
        count.getNeeded());
  }

  private static DomainProto.Completeness write(Completeness proof) {
    DomainProto.Completeness.Builder builder =
        DomainProto.Completeness.newBuilder().setEpoch(proof.epoch().number());
    switch (proof) {
      case VouchedFor(_, FencingEvidence.Count count) -> builder.setVouchedFor(write(count));
      case LaterTimeline(_, Epoch epoch, NodeId node) ->
          builder.setLaterTimeline(later(epoch, node));
      case LaterPosition(_, Epoch epoch, NodeId node) ->
          builder.setLaterPosition(later(epoch, node));
      case LaterMarker(_, Epoch epoch, NodeId node) -> builder.setLaterMarker(later(epoch, node));
      case OwnPrimary(_, NodeId node) ->
          builder.setOwnPrimary(
              DomainProto.Completeness.OwnPrimary.newBuilder().setCandidate(node.name()));
      case FinalPosition(_, NodeId node, Position end) ->
          builder.setFinalPosition(
              DomainProto.Completeness.FinalPosition.newBuilder()
                  .setCandidate(node.name())
                  .setEnd(PositionCodec.write(end)));
      case LossAccepted accepted -> builder.setLossAccepted(write(accepted));
      case FloorHeld(_, long rule, NodeId node, long distance, long unseen) ->
          builder.setFloorHeld(
              DomainProto.Completeness.FloorHeld.newBuilder()
                  .setRule(rule)
                  .setCandidate(node.name())
                  .setDistanceBytes(distance)
                  .setUnseenBytes(unseen));
    }
    return builder.build();
  }

  private static DomainProto.Completeness.LossAccepted write(LossAccepted accepted) {
    DomainProto.Completeness.LossAccepted.Builder builder =
        DomainProto.Completeness.LossAccepted.newBuilder()
            .setCandidate(accepted.candidate().name())
            .setAcceptedBytes(accepted.acceptedBytes())
            .setRequestedBy(accepted.requestedBy());
    accepted.distanceBytes().ifPresent(builder::setDistanceBytes);
    return builder.build();
  }

  private static LossAccepted read(Epoch epoch, DomainProto.Completeness.LossAccepted accepted) {
    return new LossAccepted(
        epoch,
        new NodeId(accepted.getCandidate()),
        accepted.hasDistanceBytes() ? Optional.of(accepted.getDistanceBytes()) : Optional.empty(),
        accepted.getAcceptedBytes(),
        accepted.getRequestedBy());
  }

  private static DomainProto.Completeness.Later later(Epoch epoch, NodeId recruit) {
    return DomainProto.Completeness.Later.newBuilder()
        .setEpoch(epoch.number())
        .setCandidate(recruit.name())
        .build();
  }

  private static Completeness read(DomainProto.Completeness proof) {
    Epoch epoch = new Epoch(proof.getEpoch());
    return switch (proof.getKindCase()) {
      case VOUCHED_FOR -> new VouchedFor(epoch, read(proof.getVouchedFor()));
      case LATER_TIMELINE ->
          new LaterTimeline(
              epoch, epochOf(proof.getLaterTimeline()), recruitOf(proof.getLaterTimeline()));
      case LATER_POSITION ->
          new LaterPosition(
              epoch, epochOf(proof.getLaterPosition()), recruitOf(proof.getLaterPosition()));
      case LATER_MARKER ->
          new LaterMarker(
              epoch, epochOf(proof.getLaterMarker()), recruitOf(proof.getLaterMarker()));
      case OWN_PRIMARY -> new OwnPrimary(epoch, new NodeId(proof.getOwnPrimary().getCandidate()));
      case FINAL_POSITION ->
          new FinalPosition(
              epoch,
              new NodeId(proof.getFinalPosition().getCandidate()),
              PositionCodec.read(proof.getFinalPosition().getEnd()));
      case LOSS_ACCEPTED -> read(epoch, proof.getLossAccepted());
      case FLOOR_HELD -> {
        DomainProto.Completeness.FloorHeld held = proof.getFloorHeld();
        yield new FloorHeld(
            epoch,
            held.getRule(),
            new NodeId(held.getCandidate()),
            held.getDistanceBytes(),
            held.getUnseenBytes());
      }
      case KIND_NOT_SET -> throw UnknownValues.kind("a proof of completeness");
    };
  }

  private static Epoch epochOf(DomainProto.Completeness.Later later) {
    return new Epoch(later.getEpoch());
  }

  private static NodeId recruitOf(DomainProto.Completeness.Later later) {
    return new NodeId(later.getCandidate());
  }

  private static DomainProto.Ranked write(Ranked ranked) {
    return DomainProto.Ranked.newBuilder()
        .setNode(ranked.node().name())
        .setPosition(PositionCodec.write(ranked.position()))
        .setStanding(LogEnums.STANDING.write(ranked.standing()))
        .build();
  }

  private static Ranked read(DomainProto.Ranked ranked) {
    return new Ranked(
        new NodeId(ranked.getNode()),
        PositionCodec.read(ranked.getPosition()),
        LogEnums.STANDING.read(ranked.getStanding()));
  }

  static DomainProto.PhaseTime write(PhaseTime mark) {
    return DomainProto.PhaseTime.newBuilder()
        .setPhase(LogEnums.PHASE.write(mark.phase()))
        .setMillis(mark.millis())
        .build();
  }

  static PhaseTime read(DomainProto.PhaseTime mark) {
    return new PhaseTime(LogEnums.PHASE.read(mark.getPhase()), mark.getMillis());
  }
}
