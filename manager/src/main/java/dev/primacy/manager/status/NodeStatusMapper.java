package dev.primacy.manager.status;

import dev.primacy.api.v1.LagTimes;
import dev.primacy.api.v1.NodeStatus;
import dev.primacy.api.v1.ServerDetails;
import dev.primacy.core.cluster.ClusterState;
import dev.primacy.core.cluster.Node;
import dev.primacy.core.decision.Upstreams;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.observation.NodeObservations;
import dev.primacy.core.operation.Operation;
import dev.primacy.core.order.Goal;
import dev.primacy.core.preflight.FailoverReadiness;
import dev.primacy.core.preflight.RebuildPreflight;
import dev.primacy.core.report.AgentReport;
import dev.primacy.core.topology.DisplayedNode;
import dev.primacy.core.topology.ObservedNodes;
import dev.primacy.core.view.ClusterView;
import dev.primacy.manager.diagnostics.Rejoins;
import dev.primacy.manager.diagnostics.findings.NodeFindings;
import dev.primacy.wire.ApiEnums;
import dev.primacy.wire.RebuildMapper;
import dev.primacy.wire.SpeedMapper;
import java.util.Map;
import java.util.Optional;

/** Converts the state of one node to the API message for operators. */
public final class NodeStatusMapper {

  private NodeStatusMapper() {}

  static NodeStatus write(
      ClusterView view,
      NodeId id,
      Optional<FailoverReadiness> readiness,
      Map<NodeId, ServerDetails> details) {
    Node node = view.state().nodes().find(id).orElseThrow();
    NodeObservations observations = view.observations(id);
    DisplayedNode shown = DisplayedNode.of(view, id);
    boolean stillChanges = !detailsOf(id, details).getUnfinishedChange().isEmpty();
    NodeStatus.Builder builder =
        NodeStatus.newBuilder()
            .setName(id.name())
            .setAddress(node.settings().address())
            .setZone(node.settings().zone())
            .setSpeed(SpeedMapper.write(view.fitness().speedOf(id)))
            .setRole(ApiEnums.ROLE.write(shown.role()))
            .setState(ApiEnums.NODE_STATE.write(shown.state()))
            .setVerdict(ApiEnums.VERDICT.write(shown.verdict()))
            .setObserved(view.state().isObserved(id))
            .setReleasing(isBeingReleased(view, id) || (stillChanges && view.state().isObserved()))
            .setSyncStandby(isAcknowledger(view, id));
    node.grant().ifPresent(a -> builder.setSyncStandbyGrant(a.number()));
    if (!builder.getObserved()) {
      node.rebuild().ifPresent(r -> builder.setRebuild(ApiEnums.REBUILD_REASON.write(r.reason())));
    }
    RebuildPreflight rebuild = new RebuildPreflight(view, id);
    rebuild.findDivergedWal().map(RebuildMapper::write).ifPresent(builder::setDivergedWal);
    builder.setKeepsData(rebuild.needsConsent());
    observations
        .report()
        .ifPresent(h -> {
          AgentReport report = h.report();
          builder
              .setPromisedEpoch(report.promisedEpoch().number())
              .setAgentPaused(isPaused(view.state(), report) && !stillChanges)
              .setReportedMillisAgo(Math.max(0, view.now().millisSince(h.at())))
              .setIncarnation(report.facts().incarnation());
          report
              .facts()
              .trouble()
              .ifPresent(
                  trouble -> builder.setTroubleKind(ApiEnums.TROUBLE_KIND.write(trouble.kind())));
        });
    new Upstreams(view).findCurrentUpstream(id).map(NodeId::name).ifPresent(builder::setUpstream);
    NodeFindings findings = new NodeFindings(view, details);
    builder.setDetails(findings.buildDetails(id));
    findings.describeProblem(id).ifPresent(builder::setTrouble);
    shown
        .end()
        .ifPresent(
            end -> builder.setTimeline(end.timeline().number()).setLsn(end.lsn().toString()));
    shown.lag().ifPresent(lag -> setLag(builder, lag, findLagTimes(view, lag, details)));
    readiness
        .map(r -> r.obstacles().get(id))
        .map(ApiEnums.TAKEOVER_OBSTACLE::write)
        .ifPresent(builder::setTakeoverObstacle);
    view.runningStandby(id)
        .ifPresentOrElse(
            standby -> builder.setReplayBacklogBytes(standby.unreplayedBytes()),
            builder.getDetailsBuilder()::clearReplayPace);
    if (view.state().isStandbyCluster()) {
      new SiteStatusMapper(view, details).addTo(builder, id, shown.state());
    }
    addCatchUpProgress(builder);
    if (view.operationProgress().orderedWork().nodes().contains(id)) {
      Rejoins.judgeAfterOrder(
          builder, view.state().operation() instanceof Operation.StoppingPrimary);
    } else {
      Rejoins.judge(builder);
    }
    return builder.build();
  }

  /**
   * A standby catches up only while its lag shrinks, because its positions rise whenever the
   * primary writes. The lag before a restart is no measure for the lag after it.
   */
  private static void addCatchUpProgress(NodeStatus.Builder node) {
    boolean isDelayed = node.getDetails().getReplayPace().getDelayMillis() > 0;
    addLagProgress(node, "receiving", node.getFlushLagBytes());
    addLagProgress(node, "replaying", isDelayed ? 0 : node.getReplayLagBytes());
  }

  private static void addLagProgress(NodeStatus.Builder node, String work, long lagBytes) {
    long megabytes = lagBytes >> 20;
    if (megabytes > 0) {
      node.getDetailsBuilder()
          .putProgress("%s after start %d".formatted(work, node.getIncarnation()), -megabytes);
    }
  }

  /**
   * A report from an earlier pause does not confirm this one: the order to resume may still arrive.
   */
  private static boolean isPaused(ClusterState state, AgentReport report) {
    return report.memory().isPaused()
        && (!state.isPaused()
            || state.isOutOfService(report.node())
            || report.memory().accepted().index() > state.pauses().resumedAt());
  }

  private static boolean isBeingReleased(ClusterView view, NodeId id) {
    return view.state().operation() instanceof Operation.Observing
        && view.observations(id)
            .report()
            .map(heard -> heard.report().memory())
            .filter(memory ->
                memory.enrolled()
                    && !(memory.goal() instanceof Goal.Enrol)
                    && !memory.hasReleasedServer())
            .isPresent();
  }

  private static ServerDetails detailsOf(NodeId id, Map<NodeId, ServerDetails> details) {
    return details.getOrDefault(id, ServerDetails.getDefaultInstance());
  }

  /** Returns the times that the primary has measured for a standby's lag. */
  public static LagTimes findLagTimes(
      ClusterView view, DisplayedNode.Lag lag, Map<NodeId, ServerDetails> details) {
    LagTimes.Builder times = LagTimes.newBuilder();
    if (lag.walsender().streaming()) {
      // PostgreSQL gives no time for a streaming standby that had caught up at its last reply.
      times.setWriteMillis(0).setFlushMillis(0).setReplayMillis(0);
    }
    ObservedNodes nodes = new ObservedNodes(view);
    String name = lag.walsender().applicationName();
    int place =
        nodes
            .findPrimaryServer()
            .map(p -> p.findWalsenders(name).toList().indexOf(lag.walsender()))
            .orElse(0);
    nodes
        .findPrimary()
        .map(id -> detailsOf(id, details).getStandbyLagsMap())
        .map(lags -> lags.get(lags.containsKey(name + "#" + place) ? name + "#" + place : name))
        .ifPresent(times::mergeFrom);
    return times.build();
  }

  private static void setLag(NodeStatus.Builder builder, DisplayedNode.Lag lag, LagTimes times) {
    builder
        .setLagBytes(lag.replay())
        .setWriteLagBytes(lag.write())
        .setFlushLagBytes(lag.flush())
        .setReplayLagBytes(lag.replay());
    if (times.hasReplayMillis()) {
      builder.setLagMillis(times.getReplayMillis());
    }
  }

  private static boolean isAcknowledger(ClusterView view, NodeId id) {
    return view.state()
        .primaryEpoch()
        .filter(r -> r.rules().getFirst().rule().includes(id))
        .isPresent();
  }
}
