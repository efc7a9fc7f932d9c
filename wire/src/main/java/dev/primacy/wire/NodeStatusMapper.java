package dev.primacy.wire;

import static dev.primacy.api.v1.ServerFindingKind.SERVER_FINDING_KIND_CONFIGURATION_BEHIND;
import static dev.primacy.api.v1.ServerFindingKind.SERVER_FINDING_KIND_CONFIGURATION_REFUSED;
import static dev.primacy.api.v1.ServerFindingKind.SERVER_FINDING_KIND_LOWER_THAN_PRIMARY;

import dev.primacy.api.v1.LagTimes;
import dev.primacy.api.v1.NodeStanding;
import dev.primacy.api.v1.NodeStatus;
import dev.primacy.api.v1.ServerDetails;
import dev.primacy.api.v1.ServerFinding;
import dev.primacy.api.v1.ServerFindingKind;
import dev.primacy.core.cluster.ClusterState;
import dev.primacy.core.cluster.Node;
import dev.primacy.core.decision.DisplayedNode;
import dev.primacy.core.decision.ObservedNodes;
import dev.primacy.core.decision.RemovedWal;
import dev.primacy.core.document.ConfigurationDiff;
import dev.primacy.core.events.VerdictText;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.node.AgentReport;
import dev.primacy.core.node.ObservedServer;
import dev.primacy.core.observation.NodeObservations;
import dev.primacy.core.operation.Operation;
import dev.primacy.core.operation.OperationProblem;
import dev.primacy.core.order.Goal;
import dev.primacy.core.preflight.FailoverReadiness;
import dev.primacy.core.preflight.RebuildPreflight;
import dev.primacy.core.preflight.StandbySettingsCheck;
import dev.primacy.core.view.ClusterView;
import java.util.Comparator;
import java.util.Map;
import java.util.Optional;

/** Converts the state of one node to the API message for operators. */
public final class NodeStatusMapper {

  private static final String WAL_REMOVED =
      "the primary has removed WAL that this node still needs, so it cannot follow; it gets that"
          + " WAL from the archive, or else is cloned, as soon as no commit depends on them";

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
            .setRole(TopologyMapper.writeRole(shown.role()))
            .setState(ApiEnums.NODE_STATE.write(shown.state()))
            .setVerdict(ApiEnums.VERDICT.write(shown.verdict()))
            .setObserved(view.state().isObserved(id))
            .setLettingGo(isBeingReleased(view, id) || (stillChanges && view.state().isObserved()))
            .setSyncStandby(isAcknowledger(view, id));
    node.grant().ifPresent(a -> builder.setSyncStandbyGrant(a.number()));
    node.rebuild()
        .filter(_ -> !builder.getObserved())
        .ifPresent(r -> builder.setRebuild(ApiEnums.REBUILD_REASON.write(r.reason())));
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
              .setIncarnation(report.facts().incarnation())
              .setDetails(
                  new ArchiveFindings(view, details)
                      .buildDisplayedDetails(id).toBuilder().clearVerifications());
        });
    if (builder.hasDetails()) {
      builder.getDetailsBuilder().getFindingsBuilderList().forEach(NodeStatusMapper::hideSecrets);
    }
    StandbySettingsCheck.findTooLowSettings(view, id)
        .forEach(low -> builder.getDetailsBuilder().addFindings(toFinding(low)));
    checkConfigurationVersion(view.state(), detailsOf(id, details))
        .filter(_ -> !builder.getObserved())
        .ifPresent(finding -> builder.getDetailsBuilder().addFindings(finding));
    findOlderVersion(view, id, details)
        .ifPresent(found -> builder.getDetailsBuilder().addFindings(found));
    UpstreamFinding.findCurrentUpstream(view, id)
        .ifPresent(upstream -> builder.setUpstream(upstream.name()));
    UpstreamFinding.check(view, id)
        .ifPresent(found -> builder.getDetailsBuilder().addFindings(found));
    describeProblem(view, id).ifPresent(builder::setTrouble);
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
    return builder.build();
  }

  /** The status also reaches callers that may not read the passwords in the configuration. */
  private static void hideSecrets(ServerFinding.Builder finding) {
    switch (finding.getKind()) {
      case SERVER_FINDING_KIND_OVERRIDDEN,
          SERVER_FINDING_KIND_RESTART_PENDING,
          SERVER_FINDING_KIND_UNREADABLE_SETTING -> {
        String key = "parameters." + finding.getName();
        finding
            .setValue(ConfigurationDiff.redactSecret(key, finding.getValue()))
            .setOther(ConfigurationDiff.redactSecret(key, finding.getOther()));
      }
      default -> {}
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

  private static Optional<ServerFinding> findOlderVersion(
      ClusterView view, NodeId id, Map<NodeId, ServerDetails> details) {
    String own = detailsOf(id, details).getServerVersion();
    boolean needsOnlyRestart =
        detailsOf(id, details).getFindingsList().stream()
            .anyMatch(
                f -> f.getKind() == ServerFindingKind.SERVER_FINDING_KIND_OTHER_VERSION_INSTALLED);
    return view.state().nodes().ids().stream()
        .map(node -> detailsOf(node, details).getServerVersion())
        .max(Comparator.comparingInt(String::length).thenComparing(Comparator.naturalOrder()))
        .filter(newest -> !own.isEmpty() && !own.equals(newest) && !needsOnlyRestart)
        .map(newest ->
            ServerFinding.newBuilder()
                .setKind(ServerFindingKind.SERVER_FINDING_KIND_OLDER_VERSION)
                .setWarning(true)
                .setCause("PostgreSQL %s runs here, but another node has %s".formatted(own, newest))
                .setRemedy(
                    "install that version, then type: primacy restart %s --rolling"
                        .formatted(view.state().id().name()))
                .build());
  }

  private static ServerDetails detailsOf(NodeId id, Map<NodeId, ServerDetails> details) {
    return details.getOrDefault(id, ServerDetails.getDefaultInstance());
  }

  private static Optional<ServerFinding> checkConfigurationVersion(
      ClusterState state, ServerDetails details) {
    String newest = Long.toString(state.configuration().version());
    String used = Long.toString(details.getConfigurationVersion());
    boolean refused =
        details.getFindingsList().stream()
            .anyMatch(f ->
                f.getKind() == SERVER_FINDING_KIND_CONFIGURATION_REFUSED
                    && f.getOther().equals(newest));
    return refused || !details.hasConfigurationVersion() || used.equals(newest)
        ? Optional.empty()
        : Optional.of(
            ServerFinding.newBuilder()
                .setKind(SERVER_FINDING_KIND_CONFIGURATION_BEHIND)
                .setValue(used)
                .setOther(newest)
                .build());
  }

  private static ServerFinding toFinding(StandbySettingsCheck.TooLow low) {
    return ServerFinding.newBuilder()
        .setKind(SERVER_FINDING_KIND_LOWER_THAN_PRIMARY)
        .setName(low.name())
        .setValue(Long.toString(low.value()))
        .setOther(Long.toString(low.needed()))
        .setCause(low.primary().name())
        .build();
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

  /** Returns the last problem on the node's host, in words. */
  public static Optional<String> describeProblem(ClusterView view, NodeId id) {
    return view.observations(id)
        .report()
        .flatMap(
            h -> describeMissingStateFile(view, id).or(() -> describeTrouble(view, h.report())));
  }

  /** Says what an agent without a state file waits for. */
  private static Optional<String> describeMissingStateFile(ClusterView view, NodeId id) {
    return view.isMemoryExpected(id)
        ? Optional.of(
            ("its agent finds no state file (agent.state_dir): perhaps a volume is mounted late."
                    + " After %d s, the node joins as a new one, and its data prove no commit any"
                    + " more")
                .formatted(view.stateFileTimeout().toSeconds()))
        : Optional.empty();
  }

  private static Optional<String> describeTrouble(ClusterView view, AgentReport report) {
    if (RemovedWal.isNeededBy(view, report.node())) {
      return Optional.of(WAL_REMOVED);
    }
    return report.server() instanceof ObservedServer.Unusable(String reason)
        ? Optional.of(reason)
        : report.facts().trouble();
  }

  private static boolean isAcknowledger(ClusterView view, NodeId id) {
    return view.state()
        .primaryEpoch()
        .filter(r -> r.rules().getFirst().rule().includes(id))
        .isPresent();
  }

  /** Returns what an agent needs for the health checks of load balancers. */
  public static NodeStanding buildStanding(
      ClusterState state, AgentReport own, Optional<AgentReport> ofPrimary) {
    NodeId node = own.node();
    NodeStanding.Builder standing =
        NodeStanding.newBuilder()
            .setEpoch(state.epoch().number())
            .setConfirmedPrimary(
                state
                    .lastConfirmedEpoch()
                    .filter(r -> r.epoch().equals(state.epoch()) && r.primary().equals(node))
                    .isPresent())
            .setSyncStandby(
                state.primaryEpoch().filter(r -> r.newestRule().rule().includes(node)).isPresent());
    standing.setOtherPrimary(!standing.getConfirmedPrimary());
    if (ofPrimary.isPresent()
        && ofPrimary.get().server() instanceof ObservedServer.Primary primary) {
      Optional<DisplayedNode.Lag> found =
          own.server() instanceof ObservedServer.Standby standby && standby.isCascading()
              ? Optional.of(DisplayedNode.Lag.ofReport(primary.flushed(), standby))
                  .filter(_ -> primary.lineage().contains(standby.end()))
              : DisplayedNode.Lag.of(state, node, primary);
      found.ifPresent(lag -> standing.setWriteLagBytes(lag.write()));
    } else if (state.isStandbyCluster()
        && ofPrimary.isPresent()
        && ofPrimary.get().server() instanceof ObservedServer.Standby leader
        && own.server() instanceof ObservedServer.Standby follower
        && leader.lineage().contains(follower.end())) {
      standing.setWriteLagBytes(Math.max(0, leader.end().lsn().bytesSince(follower.end().lsn())));
    }
    state
        .lastConfirmedEpoch()
        .filter(last -> last.epoch().equals(state.epoch()))
        .ifPresent(last -> standing.setPrimary(last.primary().name()));
    state.history().stream()
        .filter(
            operation -> operation.epoch().equals(state.epoch()) && operation.planned().isEmpty())
        .filter(operation ->
            !operation.hasProblem(OperationProblem.Kind.PROMOTED_BY_HAND)
                && !operation.hasProblem(OperationProblem.Kind.SITE_REPLACED)
                && !operation.hasProblem(OperationProblem.Kind.SITE_SWITCHOVER))
        .forEach(failover ->
            standing.setFailoverCause(
                failover.forced().isPresent()
                        || failover.hasProblem(OperationProblem.Kind.SITE_PROMOTED)
                    ? "an operator has forced it"
                    : VerdictText.describe(failover.cause())));
    return standing.build();
  }
}
