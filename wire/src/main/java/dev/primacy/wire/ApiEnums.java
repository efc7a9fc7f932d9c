package dev.primacy.wire;

import dev.primacy.api.v1.Absence;
import dev.primacy.api.v1.AcceptedFence;
import dev.primacy.api.v1.ArchiveState;
import dev.primacy.api.v1.ClientProbeState;
import dev.primacy.api.v1.DefectKind;
import dev.primacy.api.v1.FailoverBlocker;
import dev.primacy.api.v1.FailoverCheck;
import dev.primacy.api.v1.Fencing;
import dev.primacy.api.v1.MeasuredPart;
import dev.primacy.api.v1.MeasuredState;
import dev.primacy.api.v1.NodeState;
import dev.primacy.api.v1.OperationPhase;
import dev.primacy.api.v1.OperationProblemKind;
import dev.primacy.api.v1.Origin;
import dev.primacy.api.v1.Outcome;
import dev.primacy.api.v1.PeerProbeState;
import dev.primacy.api.v1.Phase;
import dev.primacy.api.v1.ProbeAnswer;
import dev.primacy.api.v1.RecoveryDoubt;
import dev.primacy.api.v1.Role;
import dev.primacy.api.v1.Seen;
import dev.primacy.api.v1.Standing;
import dev.primacy.api.v1.SwitchoverCheck;
import dev.primacy.api.v1.TakeoverObstacle;
import dev.primacy.api.v1.TroubleKind;
import dev.primacy.api.v1.ZoneLossOutcome;
import dev.primacy.core.config.LossPolicy;
import dev.primacy.core.config.PromotionPriority;
import dev.primacy.core.durability.PrimaryEpoch;
import dev.primacy.core.evidence.Observation;
import dev.primacy.core.evidence.RankedCandidate;
import dev.primacy.core.evidence.Verdict;
import dev.primacy.core.observation.ProbeResult;
import dev.primacy.core.operation.OperationProblem;
import dev.primacy.core.operation.OperationRecord;
import dev.primacy.core.operation.PhaseTime;
import dev.primacy.core.preflight.FailoverReadiness;
import dev.primacy.core.preflight.ForcedFailoverPreflight;
import dev.primacy.core.preflight.SwitchoverPreflight;
import dev.primacy.core.preflight.ZoneLoss;
import dev.primacy.core.rebuild.RebuildJustification;
import dev.primacy.core.rebuild.RebuildReason;
import dev.primacy.core.recovery.RecoveryPlan;
import dev.primacy.core.report.Defect;
import dev.primacy.core.report.ObservedSource;
import dev.primacy.core.report.Trouble;
import dev.primacy.core.speed.ClientProbeResult;
import dev.primacy.core.speed.Measurement;
import dev.primacy.core.speed.PeerProbeResult;
import dev.primacy.core.topology.ClusterTopology;
import dev.primacy.core.topology.DisplayedNode;
import dev.primacy.core.view.NoActionReason;
import dev.primacy.core.view.StalledCommits;
import java.util.Locale;

/**
 * The enums of {@code core} that the API shows or the log stores, each paired with the API's enum.
 */
public final class ApiEnums {

  public static final EnumMapping<StalledCommits.Absence, Absence> ABSENCE =
      EnumMapping.of(StalledCommits.Absence.class, Absence.class);

  public static final EnumMapping<RecoveryPlan.Doubt, RecoveryDoubt> DOUBT =
      EnumMapping.of(RecoveryPlan.Doubt.class, RecoveryDoubt.class);

  public static final EnumMapping<ForcedFailoverPreflight.Check, FailoverCheck> FAILOVER_CHECK =
      EnumMapping.of(ForcedFailoverPreflight.Check.class, FailoverCheck.class);

  public static final EnumMapping<ForcedFailoverPreflight.Fencing, Fencing> FENCING =
      EnumMapping.of(ForcedFailoverPreflight.Fencing.class, Fencing.class);

  public static final EnumMapping<NoActionReason, dev.primacy.api.v1.NoActionReason>
      NO_ACTION_REASON =
          EnumMapping.of(NoActionReason.class, dev.primacy.api.v1.NoActionReason.class);

  public static final EnumMapping<DisplayedNode.State, NodeState> NODE_STATE =
      EnumMapping.of(DisplayedNode.State.class, NodeState.class);
  public static final EnumMapping<Defect.Kind, DefectKind> DEFECT_KIND =
      EnumMapping.of(Defect.Kind.class, DefectKind.class);
  public static final EnumMapping<ClientProbeResult.State, ClientProbeState> CLIENT_PROBE_STATE =
      EnumMapping.of(ClientProbeResult.State.class, ClientProbeState.class);
  static final EnumMapping<PeerProbeResult.State, PeerProbeState> PEER_PROBE_STATE =
      EnumMapping.of(PeerProbeResult.State.class, PeerProbeState.class);
  static final EnumMapping<Measurement.Part, MeasuredPart> MEASURED_PART =
      EnumMapping.of(Measurement.Part.class, MeasuredPart.class);
  static final EnumMapping<Measurement.State, MeasuredState> MEASURED_STATE =
      EnumMapping.of(Measurement.State.class, MeasuredState.class);

  public static final EnumMapping<PhaseTime.Phase, OperationPhase> OPERATION_PHASE =
      EnumMapping.of(PhaseTime.Phase.class, OperationPhase.class);

  public static final EnumMapping<PrimaryEpoch.Origin, Origin> ORIGIN =
      EnumMapping.of(PrimaryEpoch.Origin.class, Origin.class);

  public static final EnumMapping<OperationRecord.Outcome, Outcome> OUTCOME =
      EnumMapping.of(OperationRecord.Outcome.class, Outcome.class);

  public static final EnumMapping<ClusterTopology.Phase, Phase> PHASE =
      EnumMapping.of(ClusterTopology.Phase.class, Phase.class);

  public static final EnumMapping<ProbeResult.Answer, ProbeAnswer> PROBE_ANSWER =
      EnumMapping.of(ProbeResult.Answer.class, ProbeAnswer.class);

  public static final EnumMapping<OperationProblem.Kind, OperationProblemKind> PROBLEM =
      EnumMapping.of(OperationProblem.Kind.class, OperationProblemKind.class);

  public static final EnumMapping<PromotionPriority, dev.primacy.api.v1.PromotionPriority>
      PROMOTION_PRIORITY =
          EnumMapping.of(PromotionPriority.class, dev.primacy.api.v1.PromotionPriority.class);

  public static final EnumMapping<RebuildReason, dev.primacy.api.v1.RebuildReason> REBUILD_REASON =
      EnumMapping.of(RebuildReason.class, dev.primacy.api.v1.RebuildReason.class);

  public static final EnumMapping<RebuildJustification, dev.primacy.api.v1.RebuildJustification>
      REBUILD_JUSTIFICATION =
          EnumMapping.of(RebuildJustification.class, dev.primacy.api.v1.RebuildJustification.class);

  public static final EnumMapping<Trouble.Kind, TroubleKind> TROUBLE_KIND =
      EnumMapping.of(Trouble.Kind.class, TroubleKind.class);

  public static final EnumMapping<ClusterTopology.Role, Role> ROLE =
      EnumMapping.of(ClusterTopology.Role.class, Role.class);
  public static final EnumMapping<Observation.Seen, Seen> SEEN =
      EnumMapping.of(Observation.Seen.class, Seen.class);

  public static final EnumMapping<ObservedSource.Archive, ArchiveState> ARCHIVE_STATE =
      EnumMapping.of(ObservedSource.Archive.class, ArchiveState.class);

  public static final EnumMapping<RankedCandidate.Standing, Standing> STANDING =
      EnumMapping.of(RankedCandidate.Standing.class, Standing.class);

  public static final EnumMapping<SwitchoverPreflight.Check, SwitchoverCheck> SWITCHOVER_CHECK =
      EnumMapping.of(SwitchoverPreflight.Check.class, SwitchoverCheck.class);

  public static final EnumMapping<FailoverReadiness.Obstacle, TakeoverObstacle> TAKEOVER_OBSTACLE =
      EnumMapping.of(FailoverReadiness.Obstacle.class, TakeoverObstacle.class);

  public static final EnumMapping<FailoverReadiness.Blocker, FailoverBlocker> FAILOVER_BLOCKER =
      EnumMapping.of(FailoverReadiness.Blocker.class, FailoverBlocker.class);
  public static final EnumMapping<LossPolicy.Fence, AcceptedFence> ACCEPTED_FENCE =
      EnumMapping.of(LossPolicy.Fence.class, AcceptedFence.class);

  public static final EnumMapping<Verdict, dev.primacy.api.v1.Verdict> VERDICT =
      EnumMapping.of(Verdict.class, dev.primacy.api.v1.Verdict.class);

  public static final EnumMapping<ZoneLoss.Outcome, ZoneLossOutcome> ZONE_LOSS_OUTCOME =
      EnumMapping.of(ZoneLoss.Outcome.class, ZoneLossOutcome.class);

  private ApiEnums() {}

  /** Returns an enum constant as the value of a metric label. */
  public static String toMetricLabel(Enum<?> word) {
    return word.name().toLowerCase(Locale.ROOT);
  }
}
