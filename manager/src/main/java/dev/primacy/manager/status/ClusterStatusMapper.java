package dev.primacy.manager.status;

import dev.primacy.api.v1.ClusterStatus;
import dev.primacy.api.v1.Durability;
import dev.primacy.api.v1.FailoverBudget;
import dev.primacy.api.v1.LostCluster;
import dev.primacy.api.v1.ServerDetails;
import dev.primacy.core.candidate.FailoverBackoff;
import dev.primacy.core.cluster.ClusterState;
import dev.primacy.core.cluster.ZonePromise;
import dev.primacy.core.config.Policy;
import dev.primacy.core.durability.DurabilityRule;
import dev.primacy.core.durability.LoggedDurabilityRule;
import dev.primacy.core.durability.PrimaryEpoch;
import dev.primacy.core.id.ClusterId;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.preflight.FailoverReadiness;
import dev.primacy.core.preflight.LastResort;
import dev.primacy.core.topology.ClusterTopology;
import dev.primacy.core.topology.DisplayedNode;
import dev.primacy.core.topology.ObservedNodes;
import dev.primacy.core.view.ClusterView;
import dev.primacy.core.view.NoActionReason;
import dev.primacy.core.view.StalledCommits;
import dev.primacy.wire.ApiEnums;
import dev.primacy.wire.ConfigurationMapper;
import dev.primacy.wire.OperationMapper;
import dev.primacy.wire.PauseMapper;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.SortedSet;

/** Converts the state of one cluster to the API message for operators. */
public final class ClusterStatusMapper {

  private ClusterStatusMapper() {}

  public static ClusterStatus write(
      ClusterView view, Optional<NoActionReason> waiting, Map<NodeId, ServerDetails> details) {
    ClusterState state = view.state();
    ClusterStatus.Builder builder =
        ClusterStatus.newBuilder()
            .setName(state.id().name())
            .setPhase(ApiEnums.PHASE.write(ClusterTopology.Phase.of(state.operation())))
            .setVerdict(ApiEnums.VERDICT.write(DisplayedNode.verdictOnPrimary(view)))
            .setBegunEpoch(state.epoch().number())
            .setRevision(state.revision())
            .setRoutineWork(view.operationProgress().orderedWork().isUnderWay())
            .addAllPauses(PauseMapper.write(state.pauses()))
            .setPolicy(ConfigurationMapper.write(state.policy()))
            .setFailoverBudget(writeFailoverBudget(view));
    state
        .lastConfirmedEpoch()
        .ifPresent(primaryEpoch ->
            builder
                .setEpoch(primaryEpoch.epoch().number())
                .setPrimary(primaryEpoch.primary().name())
                .setDurability(writeDurability(view)));
    if (state.source().isConfigured()) {
      builder.setSite(new SiteStatusMapper(view, details).write());
    }
    VerificationResults.buildStatus(view, details).ifPresent(builder::setBackup);
    StalledCommits.of(view)
        .map(ClusterStatusMapper::writeCommitWait)
        .ifPresent(builder::setCommitWait);
    state.systemId().ifPresent(id -> builder.setSystemId(Long.toUnsignedString(id)));
    waiting.map(ApiEnums.NO_ACTION_REASON::write).ifPresent(builder::setWaiting);
    LastResort.find(view, waiting.orElse(NoActionReason.NOTHING_TO_DO))
        .ifPresent(advice -> builder.setLastResort(advice.describe(state.id())));
    view.judgement().evidence().stream().map(OperationMapper::write).forEach(builder::addEvidence);
    Optional<FailoverReadiness> readiness = FailoverReadiness.of(view);
    readiness.map(FailoverReadiness::isPossible).ifPresent(builder::setFailoverPossible);
    readiness
        .flatMap(FailoverReadiness::blocker)
        .map(ApiEnums.FAILOVER_BLOCKER::write)
        .ifPresent(builder::setFailoverBlocker);
    readiness
        .flatMap(FailoverReadiness::takeover)
        .flatMap(new WriteGapEstimate(view, details)::estimate)
        .ifPresent(builder::setWriteGap);
    state
        .nodes()
        .ids()
        .forEach(id -> builder.addNodes(NodeStatusMapper.write(view, id, readiness, details)));
    return state.isObserved() ? adaptToObservedCluster(builder, view) : builder.build();
  }

  /**
   * Replaces the recorded facts of an observed cluster by what its agents report. The record
   * describes the time before a release, and is no longer in force.
   */
  private static ClusterStatus adaptToObservedCluster(
      ClusterStatus.Builder status, ClusterView view) {
    status.clearPrimary().clearSystemId().clearDurability().clearBackup().clearCommitWait();
    new ObservedNodes(view)
        .findPrimary()
        .flatMap(view::findFreshReport)
        .ifPresent(report -> {
          status.setPrimary(report.node().name()).getFailoverBudgetBuilder().setPrimaryUp(true);
          report.facts().systemId().ifPresent(id -> status.setSystemId(Long.toUnsignedString(id)));
        });
    return status.build();
  }

  public static FailoverBudget writeFailoverBudget(ClusterView view) {
    Policy.Budget budget = view.state().policy().budget();
    return FailoverBudget.newBuilder()
        .setUsed(view.state().failovers().count())
        .setAllowed(budget.maxInARow())
        .setResetAfterMillis(budget.resetAfter().toMillis())
        .setCrashes(view.state().failovers().crashes())
        .setSilenceDelayMillis(FailoverBackoff.computeForSilence(view.state()).toMillis())
        .setCrashDelayMillis(FailoverBackoff.computeForCrash(view.state()).toMillis())
        .setDelayLeftMillis(
            FailoverBackoff.computeRemaining(view)
                .filter(_ -> !view.isPrimaryUp())
                .map(Duration::toMillis)
                .orElse(0L))
        .setPrimaryUp(view.isPrimaryUp())
        .build();
  }

  private static Durability writeDurability(ClusterView view) {
    ClusterState state = view.state();
    PrimaryEpoch primaryEpoch = state.primaryEpochs().getLast();
    Policy policy = state.policy();
    Durability.Builder builder =
        Durability.newBuilder()
            .setZonePromiseBroken(new ZonePromise(state).isBroken())
            .setLeasePending(
                primaryEpoch.rules().stream()
                    .anyMatch(r ->
                        !r.lease()
                            .map(l -> l.withWatchdog(Optional.empty()))
                            .equals(policy.leaseFor(r.rule(), view.leases().shortest()))));
    for (LoggedDurabilityRule rule : primaryEpoch.rules()) {
      switch (rule.stage()) {
        case ACTIVE -> {
          builder.setRule(rule.rule().toString()).setRequired(rule.rule().required());
          builder.clearSyncStandbys();
          rule.rule().syncStandbys().forEach(a -> builder.addSyncStandbys(a.node().name()));
        }
        case PENDING -> builder.addPending(formatWithNodeNames(rule.rule()));
      }
    }
    return builder.build();
  }

  /**
   * @param nodes the nodes whose agents follow a record that these managers do not have
   */
  public static LostCluster writeLostCluster(ClusterId id, SortedSet<NodeId> nodes) {
    return LostCluster.newBuilder()
        .setName(id.name())
        .addAllNodes(nodes.stream().map(NodeId::name).toList())
        .build();
  }

  private static String formatWithNodeNames(DurabilityRule rule) {
    return rule.isAsync()
        ? "no standby"
        : "%d of (%s)"
            .formatted(
                rule.required(),
                String.join(" ", rule.syncStandbys().stream().map(a -> a.node().name()).toList()));
  }

  private static dev.primacy.api.v1.CommitWait writeCommitWait(StalledCommits wait) {
    var builder =
        dev.primacy.api.v1.CommitWait.newBuilder()
            .setMillis(wait.lasting().toMillis())
            .setRequired(wait.required());
    for (StalledCommits.Missing missing : wait.missing()) {
      builder
          .addMissingBuilder()
          .setNode(missing.node().name())
          .setAbsence(ApiEnums.ABSENCE.write(missing.absence()));
    }
    wait.untilAsyncFallback().ifPresent(left -> builder.setAsyncFallbackInMillis(left.toMillis()));
    return builder.build();
  }
}
