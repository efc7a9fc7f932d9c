package dev.primacy.wire;

import dev.primacy.api.v1.Cause;
import dev.primacy.api.v1.Choice;
import dev.primacy.api.v1.CompletenessKind;
import dev.primacy.api.v1.Count;
import dev.primacy.api.v1.FencingEvidenceKind;
import dev.primacy.api.v1.RequestRecord;
import dev.primacy.core.cluster.RecordedRequest;
import dev.primacy.core.evidence.Completeness;
import dev.primacy.core.evidence.Completeness.FinalPosition;
import dev.primacy.core.evidence.Completeness.FloorHeld;
import dev.primacy.core.evidence.Completeness.LaterMarker;
import dev.primacy.core.evidence.Completeness.LaterPosition;
import dev.primacy.core.evidence.Completeness.LaterTimeline;
import dev.primacy.core.evidence.Completeness.LossAccepted;
import dev.primacy.core.evidence.Completeness.OwnPrimary;
import dev.primacy.core.evidence.Completeness.QuorumIntact;
import dev.primacy.core.evidence.EpochCause;
import dev.primacy.core.evidence.FencingEvidence;
import dev.primacy.core.evidence.FencingEvidence.AgentConfirmed;
import dev.primacy.core.evidence.FencingEvidence.Earlier;
import dev.primacy.core.evidence.FencingEvidence.HostOff;
import dev.primacy.core.evidence.FencingEvidence.LeaseExpired;
import dev.primacy.core.evidence.FencingEvidence.OperatorOverride;
import dev.primacy.core.evidence.FencingEvidence.QuorumDetached;
import dev.primacy.core.evidence.FencingEvidence.SelfChosen;
import dev.primacy.core.evidence.Loss;
import dev.primacy.core.evidence.Observation;
import dev.primacy.core.evidence.PrimaryChoice;
import dev.primacy.core.evidence.RankedCandidate;
import dev.primacy.core.id.Epoch;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.operation.ForcedFailover;
import dev.primacy.core.operation.ForcedFailover.Accepted;
import dev.primacy.core.operation.OperationProblem;
import dev.primacy.core.operation.OperationRecord;
import dev.primacy.core.operation.Outage;
import dev.primacy.core.operation.PhaseTime;
import dev.primacy.core.operation.Switchover;
import dev.primacy.core.wal.Position;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * Converts operations and their evidence to protobuf and back, for the API and for the Raft log.
 * Reading a value that this build does not know throws {@link IllegalArgumentException}.
 */
public final class OperationMapper {
  private OperationMapper() {}

  public static dev.primacy.api.v1.OperationRecord write(OperationRecord record) {
    var builder =
        dev.primacy.api.v1.OperationRecord.newBuilder()
            .setId(record.id())
            .setEpoch(record.epoch().number())
            .setCause(write(record.cause()))
            .setBegunAtMillis(record.begunAtMillis())
            .setOutcome(ApiEnums.OUTCOME.write(record.outcome()))
            .setConfirmedAtMillis(record.confirmedAtMillis());
    record.choice().ifPresent(choice -> builder.setChoice(write(choice)));
    record.planned().ifPresent(request -> builder.setPlanned(write(request)));
    record.problem().map(OperationMapper::write).ifPresent(builder::setProblem);
    record.forced().map(OperationMapper::write).ifPresent(builder::setForced);
    record.losses().forEach(loss -> builder.addLosses(write(loss)));
    record.phaseTimes().forEach(mark -> builder.addPhaseTimes(write(mark)));
    return builder.build();
  }

  public static OperationRecord read(dev.primacy.api.v1.OperationRecord record) {
    return new OperationRecord(
        record.getId(),
        new Epoch(record.getEpoch()),
        read(record.getCause()),
        record.hasPlanned() ? Optional.of(read(record.getPlanned())) : Optional.empty(),
        record.getBegunAtMillis(),
        record.hasChoice() ? Optional.of(read(record.getChoice())) : Optional.empty(),
        ApiEnums.OUTCOME.read(record.getOutcome()),
        record.getConfirmedAtMillis(),
        record.getPhaseTimesList().stream().map(OperationMapper::read).toList(),
        record.hasProblem() ? Optional.of(read(record.getProblem())) : Optional.empty(),
        record.hasForced() ? Optional.of(read(record.getForced())) : Optional.empty(),
        record.getLossesList().stream().map(OperationMapper::read).toList());
  }

  public static Cause write(EpochCause cause) {
    return Cause.newBuilder()
        .setNode(cause.node().name())
        .setVerdict(ApiEnums.VERDICT.write(cause.verdict()))
        .addAllEvidence(cause.evidence().stream().map(OperationMapper::write).toList())
        .build();
  }

  public static EpochCause read(Cause cause) {
    return new EpochCause(
        new NodeId(cause.getNode()),
        ApiEnums.VERDICT.read(cause.getVerdict()),
        cause.getEvidenceList().stream()
            .map(s ->
                new Observation(
                    s.getObserver(),
                    ApiEnums.SEEN.read(s.getSeen()),
                    s.getMillisAgo(),
                    s.getHeldUpBy(),
                    s.getDetail()))
            .toList());
  }

  public static dev.primacy.api.v1.Observation write(Observation observation) {
    return dev.primacy.api.v1.Observation.newBuilder()
        .setObserver(observation.observer())
        .setHeldUpBy(observation.heldUpBy())
        .setDetail(observation.detail())
        .setSeen(ApiEnums.SEEN.write(observation.seen()))
        .setMillisAgo(observation.millisAgo())
        .build();
  }

  public static Choice write(PrimaryChoice choice) {
    var builder =
        Choice.newBuilder()
            .setCandidate(choice.candidate().name())
            .setOrigin(ApiEnums.ORIGIN.write(choice.origin()))
            .setPosition(ValueMapper.write(choice.position()))
            .setLineage(ValueMapper.write(choice.lineage()))
            .setRequired(choice.required())
            .setTimeline(choice.timeline())
            .setAgentIncarnation(choice.agentIncarnation());
    choice.fences().forEach(fence -> builder.addFences(write(fence)));
    choice.completeness().forEach(proof -> builder.addCompleteness(write(proof)));
    choice.ranking().forEach(ranked -> builder.addRanking(write(ranked)));
    choice.followers().forEach(node -> builder.addFollowers(node.name()));
    return builder.build();
  }

  public static PrimaryChoice read(Choice choice) {
    return new PrimaryChoice(
        new NodeId(choice.getCandidate()),
        ApiEnums.ORIGIN.read(choice.getOrigin()),
        ValueMapper.read(choice.getPosition()),
        ValueMapper.read(choice.getLineage()),
        choice.getFencesList().stream().map(OperationMapper::read).toList(),
        choice.getCompletenessList().stream().map(OperationMapper::read).toList(),
        choice.getRankingList().stream().map(OperationMapper::read).toList(),
        choice.getFollowersList().stream().map(NodeId::new).toList(),
        choice.getRequired(),
        choice.getTimeline(),
        choice.getAgentIncarnation());
  }

  private static dev.primacy.api.v1.FencingEvidence write(FencingEvidence fence) {
    var builder =
        dev.primacy.api.v1.FencingEvidence.newBuilder()
            .setEpoch(fence.epoch().number())
            .setPrimary(fence.primary().name());
    switch (fence) {
      case QuorumDetached q ->
          builder
              .setKind(FencingEvidenceKind.FENCING_EVIDENCE_KIND_QUORUM_DETACHED)
              .addAllCounts(q.counts().stream().map(OperationMapper::write).toList());
      case AgentConfirmed _ ->
          builder.setKind(FencingEvidenceKind.FENCING_EVIDENCE_KIND_AGENT_CONFIRMED);
      case SelfChosen _ -> builder.setKind(FencingEvidenceKind.FENCING_EVIDENCE_KIND_SELF_CHOSEN);
      case OperatorOverride o ->
          builder
              .setKind(FencingEvidenceKind.FENCING_EVIDENCE_KIND_OPERATOR_OVERRIDE)
              .setRequestedBy(o.requestedBy());
      case LeaseExpired l ->
          builder
              .setKind(FencingEvidenceKind.FENCING_EVIDENCE_KIND_LEASE_EXPIRED)
              .setWatchdog(l.watchdog())
              .addAllCounts(l.counts().stream().map(OperationMapper::write).toList());
      case HostOff _ -> builder.setKind(FencingEvidenceKind.FENCING_EVIDENCE_KIND_HOST_OFF);
      case Earlier _ -> builder.setKind(FencingEvidenceKind.FENCING_EVIDENCE_KIND_EARLIER);
    }
    return builder.build();
  }

  private static FencingEvidence read(dev.primacy.api.v1.FencingEvidence message) {
    Epoch epoch = new Epoch(message.getEpoch());
    NodeId primary = new NodeId(message.getPrimary());
    var counts = message.getCountsList().stream().map(OperationMapper::read).toList();
    FencingEvidence fence =
        switch (message.getKind()) {
          case FENCING_EVIDENCE_KIND_QUORUM_DETACHED -> new QuorumDetached(epoch, primary, counts);
          case FENCING_EVIDENCE_KIND_AGENT_CONFIRMED -> new AgentConfirmed(epoch, primary);
          case FENCING_EVIDENCE_KIND_SELF_CHOSEN -> new SelfChosen(epoch, primary);
          case FENCING_EVIDENCE_KIND_OPERATOR_OVERRIDE ->
              new OperatorOverride(epoch, primary, message.getRequestedBy());
          case FENCING_EVIDENCE_KIND_LEASE_EXPIRED ->
              new LeaseExpired(epoch, primary, counts, message.getWatchdog());
          case FENCING_EVIDENCE_KIND_HOST_OFF -> new HostOff(epoch, primary);
          case FENCING_EVIDENCE_KIND_EARLIER -> new Earlier(epoch, primary);
          case FENCING_EVIDENCE_KIND_UNSPECIFIED, UNRECOGNIZED ->
              throw new IllegalArgumentException("unknown kind of fence");
        };
    ValueMapper.requireFullyRead(message, write(fence));
    return fence;
  }

  private static Count write(FencingEvidence.Count count) {
    return Count.newBuilder()
        .setRule(count.rule())
        .addAllCounted(count.counted().stream().map(NodeId::name).toList())
        .setNeeded(count.needed())
        .build();
  }

  private static FencingEvidence.Count read(Count count) {
    return new FencingEvidence.Count(
        count.getRule(),
        count.getCountedList().stream().map(NodeId::new).toList(),
        count.getNeeded());
  }

  public static dev.primacy.api.v1.Completeness write(Completeness completeness) {
    var builder =
        dev.primacy.api.v1.Completeness.newBuilder().setEpoch(completeness.epoch().number());
    switch (completeness) {
      case QuorumIntact v ->
          builder
              .setKind(CompletenessKind.COMPLETENESS_KIND_QUORUM_INTACT)
              .setCount(write(v.count()));
      case LaterTimeline l ->
          builder
              .setKind(CompletenessKind.COMPLETENESS_KIND_LATER_TIMELINE)
              .setLaterEpoch(l.later().number())
              .setCandidate(l.candidate().name());
      case LaterPosition l ->
          builder
              .setKind(CompletenessKind.COMPLETENESS_KIND_LATER_POSITION)
              .setLaterEpoch(l.later().number())
              .setCandidate(l.candidate().name());
      case LaterMarker l ->
          builder
              .setKind(CompletenessKind.COMPLETENESS_KIND_LATER_MARKER)
              .setLaterEpoch(l.later().number())
              .setCandidate(l.candidate().name());
      case OwnPrimary o ->
          builder
              .setKind(CompletenessKind.COMPLETENESS_KIND_OWN_PRIMARY)
              .setCandidate(o.candidate().name());
      case FinalPosition f ->
          builder
              .setKind(CompletenessKind.COMPLETENESS_KIND_FINAL_POSITION)
              .setCandidate(f.candidate().name())
              .setPosition(ValueMapper.write(f.end()));
      case LossAccepted l -> {
        l.distanceBytes().ifPresent(builder::setDistanceBytes);
        builder
            .setKind(CompletenessKind.COMPLETENESS_KIND_LOSS_ACCEPTED)
            .setCandidate(l.candidate().name())
            .setAcceptedBytes(l.acceptedBytes())
            .setRequestedBy(l.requestedBy());
      }
      case FloorHeld f ->
          builder
              .setKind(CompletenessKind.COMPLETENESS_KIND_FLOOR_HELD)
              .setCandidate(f.candidate().name())
              .setRule(f.rule())
              .setDistanceBytes(f.distanceBytes())
              .setUnseenBytes(f.unseenBytes().orElse(0))
              .setUnseenUnknown(f.unseenBytes().isEmpty());
    }
    return builder.build();
  }

  private static Completeness read(dev.primacy.api.v1.Completeness message) {
    Epoch epoch = new Epoch(message.getEpoch());
    Epoch later = new Epoch(message.getLaterEpoch());
    String node = message.getCandidate();
    Completeness proof =
        switch (message.getKind()) {
          case COMPLETENESS_KIND_QUORUM_INTACT -> new QuorumIntact(epoch, read(message.getCount()));
          case COMPLETENESS_KIND_LATER_TIMELINE ->
              new LaterTimeline(epoch, later, new NodeId(node));
          case COMPLETENESS_KIND_LATER_POSITION ->
              new LaterPosition(epoch, later, new NodeId(node));
          case COMPLETENESS_KIND_LATER_MARKER -> new LaterMarker(epoch, later, new NodeId(node));
          case COMPLETENESS_KIND_OWN_PRIMARY -> new OwnPrimary(epoch, new NodeId(node));
          case COMPLETENESS_KIND_FINAL_POSITION ->
              new FinalPosition(epoch, new NodeId(node), ValueMapper.read(message.getPosition()));
          case COMPLETENESS_KIND_LOSS_ACCEPTED ->
              new LossAccepted(
                  epoch,
                  new NodeId(node),
                  message.hasDistanceBytes()
                      ? Optional.of(message.getDistanceBytes())
                      : Optional.empty(),
                  message.getAcceptedBytes(),
                  message.getRequestedBy());
          case COMPLETENESS_KIND_FLOOR_HELD ->
              new FloorHeld(
                  epoch,
                  message.getRule(),
                  new NodeId(node),
                  message.getDistanceBytes(),
                  message.getUnseenUnknown()
                      ? OptionalLong.empty()
                      : OptionalLong.of(message.getUnseenBytes()));
          case COMPLETENESS_KIND_UNSPECIFIED, UNRECOGNIZED ->
              throw new IllegalArgumentException("unknown kind of completeness");
        };
    ValueMapper.requireFullyRead(message, write(proof));
    return proof;
  }

  private static dev.primacy.api.v1.Ranked write(RankedCandidate ranked) {
    return dev.primacy.api.v1.Ranked.newBuilder()
        .setNode(ranked.node().name())
        .setPosition(ValueMapper.write(ranked.position()))
        .setStanding(ApiEnums.STANDING.write(ranked.standing()))
        .build();
  }

  private static RankedCandidate read(dev.primacy.api.v1.Ranked ranked) {
    return new RankedCandidate(
        new NodeId(ranked.getNode()),
        ValueMapper.read(ranked.getPosition()),
        ApiEnums.STANDING.read(ranked.getStanding()));
  }

  public static dev.primacy.api.v1.PhaseTime write(PhaseTime mark) {
    return dev.primacy.api.v1.PhaseTime.newBuilder()
        .setPhase(ApiEnums.OPERATION_PHASE.write(mark.phase()))
        .setMillis(mark.millis())
        .build();
  }

  public static PhaseTime read(dev.primacy.api.v1.PhaseTime mark) {
    return new PhaseTime(ApiEnums.OPERATION_PHASE.read(mark.getPhase()), mark.getMillis());
  }

  public static dev.primacy.api.v1.OperationProblem write(OperationProblem problem) {
    var builder =
        dev.primacy.api.v1.OperationProblem.newBuilder()
            .setKind(ApiEnums.PROBLEM.write(problem.kind()))
            .setBytes(problem.bytes())
            .setHeldUpBy(problem.heldUpBy());
    problem.verdict().map(ApiEnums.VERDICT::write).ifPresent(builder::setVerdict);
    problem.nodes().forEach(node -> builder.addNodes(node.name()));
    return builder.build();
  }

  public static OperationProblem read(dev.primacy.api.v1.OperationProblem problem) {
    boolean hasVerdict = problem.getVerdict() != dev.primacy.api.v1.Verdict.VERDICT_UNSPECIFIED;
    return new OperationProblem(
        ApiEnums.PROBLEM.read(problem.getKind()),
        hasVerdict ? Optional.of(ApiEnums.VERDICT.read(problem.getVerdict())) : Optional.empty(),
        problem.getBytes(),
        problem.getNodesList().stream().map(NodeId::new).toList(),
        problem.getHeldUpBy());
  }

  public static dev.primacy.api.v1.Switchover write(Switchover request) {
    var builder = dev.primacy.api.v1.Switchover.newBuilder();
    request.successor().ifPresent(builder::setSuccessor);
    builder.setKeepsSlots(request.keepsSlots());
    request.fault().ifPresent(cause -> builder.setFault(write(cause)));
    return builder
        .setFrom(request.from().name())
        .setTo(request.to().name())
        .setRequestedBy(request.requestedBy())
        .build();
  }

  public static Switchover read(dev.primacy.api.v1.Switchover request) {
    return new Switchover(
        new NodeId(request.getFrom()),
        new NodeId(request.getTo()),
        request.getRequestedBy(),
        request.hasSuccessor() ? OptionalLong.of(request.getSuccessor()) : OptionalLong.empty(),
        request.getKeepsSlots(),
        request.hasFault() ? Optional.of(read(request.getFault())) : Optional.empty());
  }

  public static dev.primacy.api.v1.ForcedFailover write(ForcedFailover request) {
    var builder =
        dev.primacy.api.v1.ForcedFailover.newBuilder()
            .setEpoch(request.epoch().number())
            .setFrom(request.from().name())
            .setTo(request.to().name())
            .setRequestedBy(request.requestedBy())
            .setFromIsDown(request.fromIsDown());
    request
        .accepted()
        .ifPresent(accepted -> {
          builder.setAcceptedBytes(accepted.bytes());
          accepted.seen().map(ValueMapper::write).ifPresent(builder::setSeen);
        });
    return builder.build();
  }

  public static ForcedFailover read(dev.primacy.api.v1.ForcedFailover request) {
    Optional<Position> seen =
        request.hasSeen() ? Optional.of(ValueMapper.read(request.getSeen())) : Optional.empty();
    return new ForcedFailover(
        new Epoch(request.getEpoch()),
        new NodeId(request.getFrom()),
        new NodeId(request.getTo()),
        request.getFromIsDown(),
        request.hasAcceptedBytes()
            ? Optional.of(new Accepted(request.getAcceptedBytes(), seen))
            : Optional.empty(),
        request.getRequestedBy());
  }

  private static dev.primacy.api.v1.Loss write(Loss loss) {
    var builder =
        dev.primacy.api.v1.Loss.newBuilder()
            .setPrimary(loss.primary().name())
            .setSyncStandbyGrant(loss.grant())
            .setKept(ValueMapper.write(new Position(loss.timeline(), loss.kept())));
    loss.bytes().ifPresent(builder::setBytes);
    return builder.build();
  }

  private static Loss read(dev.primacy.api.v1.Loss loss) {
    Position kept = ValueMapper.read(loss.getKept());
    return new Loss(
        new NodeId(loss.getPrimary()),
        kept.timeline(),
        loss.getSyncStandbyGrant(),
        kept.lsn(),
        loss.hasBytes() ? Optional.of(loss.getBytes()) : Optional.empty());
  }

  public static dev.primacy.api.v1.Outage write(Outage outage) {
    var builder =
        dev.primacy.api.v1.Outage.newBuilder()
            .setBeganAtMillis(outage.beganAtMillis())
            .setEndedAtMillis(outage.endedAtMillis())
            .setCause(outage.cause())
            .setOperation(outage.operation());
    outage.length().map(Duration::toMillis).ifPresent(builder::setMillis);
    return builder.build();
  }

  public static Outage read(dev.primacy.api.v1.Outage outage) {
    return new Outage(
        outage.getBeganAtMillis(),
        outage.getEndedAtMillis(),
        outage.hasMillis() ? Optional.of(Duration.ofMillis(outage.getMillis())) : Optional.empty(),
        outage.getCause(),
        outage.getOperation());
  }

  public static RequestRecord write(RecordedRequest request) {
    return RequestRecord.newBuilder()
        .setAtMillis(request.atMillis())
        .setCluster(request.cluster())
        .setBy(request.by())
        .setRequest(request.request())
        .setAnswer(request.answer())
        .build();
  }

  public static RecordedRequest read(RequestRecord request) {
    return new RecordedRequest(
        request.getAtMillis(),
        request.getCluster(),
        request.getBy(),
        request.getRequest(),
        request.getAnswer());
  }
}
