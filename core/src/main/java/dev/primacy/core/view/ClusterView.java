package dev.primacy.core.view;

import dev.primacy.core.cluster.ClusterState;
import dev.primacy.core.cluster.Node;
import dev.primacy.core.cluster.ZonePromise;
import dev.primacy.core.config.Policy.Times;
import dev.primacy.core.durability.DurabilityRule;
import dev.primacy.core.durability.PrimaryEpoch;
import dev.primacy.core.durability.SyncStandbyGrant;
import dev.primacy.core.evidence.Verdict;
import dev.primacy.core.id.Epoch;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.observation.NodeHighWaterMark;
import dev.primacy.core.observation.NodeObservations;
import dev.primacy.core.observation.StreamProgress;
import dev.primacy.core.observation.VerdictWithEvidence;
import dev.primacy.core.operation.Operation;
import dev.primacy.core.report.AgentReport;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.report.VolumeSample;
import dev.primacy.core.safeguard.Safeguards;
import dev.primacy.core.time.MonoTime;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * A snapshot of everything that a decision may depend on.
 *
 * @param times the policy's time limits, adapted to how slow the hosts have been lately
 * @param judgement the verdict on the current primary
 * @param suspectedSince since when the primary has been suspected without a break; empty while it
 *     is not
 * @param progressByNode how WAL has reached each standby lately
 */
public record ClusterView(
    ClusterState state,
    Times times,
    SortedMap<NodeId, NodeObservations> observationsByNode,
    VerdictWithEvidence judgement,
    Optional<MonoTime> suspectedSince,
    MonoTime now,
    OperationProgress operationProgress,
    SyncReplication syncReplication,
    PrimaryWal primaryWal,
    LeaseTimes leases,
    HostFences hostFences,
    SortedMap<NodeId, StreamProgress> progressByNode,
    PoolerHold poolers,
    Safeguards safeguards) {

  public static final long USUAL_LAG_BYTES = 16 << 20;

  /** A standby replays this much WAL in a few seconds. */
  public static final long MAX_REPLAY_BYTES = 256L << 20;

  public ClusterView {
    observationsByNode = Collections.unmodifiableSortedMap(new TreeMap<>(observationsByNode));
    progressByNode = Collections.unmodifiableSortedMap(new TreeMap<>(progressByNode));
  }

  /** Returns the judgement of how well each node's host would serve as primary. */
  public Fitness fitness() {
    return new Fitness(this);
  }

  public StreamProgress progress(NodeId node) {
    return progressByNode.getOrDefault(node, StreamProgress.unknown(now));
  }

  public NodeObservations observations(NodeId node) {
    return observationsByNode.getOrDefault(node, NodeObservations.NOTHING);
  }

  /**
   * Returns how long the controller may sleep if no input arrives. In a healthy cluster, that is
   * until the primary's next report is overdue. In any other cluster, it returns the present time.
   */
  public MonoTime computeIdleDeadline() {
    if (!(state.operation() instanceof Operation.Steady)
        || judgement.verdict() != Verdict.HEALTHY) {
      return now;
    }
    return state
        .primary()
        .flatMap(node -> observations(node).report())
        .map(heard -> heard.at().plus(times().suspectAfter()))
        .orElse(now);
  }

  /**
   * Returns the newest order and the highest WAL position that each node has reported. The manager
   * saves this, so that it survives a restart.
   */
  public SortedMap<NodeId, NodeHighWaterMark> highWaterMarks() {
    SortedMap<NodeId, NodeHighWaterMark> marks = new TreeMap<>();
    observationsByNode.forEach(
        (node, observations) -> marks.put(node, observations.highWaterMark()));
    return marks;
  }

  /**
   * Returns the last report of a node's agent if it can be trusted. It must be recent and about
   * this cluster's data. The agent must be enrolled and the only one for this node, and its host
   * must not have been restored to an older state.
   */
  public Optional<AgentReport> findFreshReport(NodeId node) {
    return findFreshReport(node, times.failoverDelay());
  }

  /** Returns the fresh reports of the cluster's nodes, in order of name. */
  public Stream<AgentReport> listFreshReports() {
    return state.nodes().ids().stream().flatMap(id -> findFreshReport(id).stream());
  }

  private Optional<AgentReport> findFreshReport(NodeId node, Duration age) {
    NodeObservations observations = observations(node);
    return observations.isRestored()
        ? Optional.empty()
        : observations
            .findFreshReport(now, age)
            .filter(r -> r.memory().enrolled() && !isForeign(r));
  }

  /**
   * Like {@link #findFreshReport}, but the agent may be late, as long as its connection is open.
   * Such a report is a reason to wait for the node, and never evidence.
   */
  public Optional<AgentReport> findReportEvenIfLate(NodeId node) {
    return findFreshReport(node, times.progressTimeout());
  }

  /**
   * Whether a node that the log knows has an agent without a state file, which may still appear.
   * After a power cut, its volume may be mounted late. If the agent enrolled as a new one, the node
   * would be evidence for no commit any more, and a cluster whose nodes all do so cannot have a
   * primary without an operator.
   *
   * <p>If the server runs, its host did not just start. Then the agent must enrol at once, because
   * nobody controls the server until then: it may be an old primary, or follow one.
   */
  public boolean isMemoryExpected(NodeId node) {
    NodeObservations observations = observations(node);
    return state.nodes().find(node).isPresent()
        && observations
            .unenrolledSince()
            .filter(since -> now.since(since).compareTo(stateFileTimeout()) < 0)
            .isPresent()
        && observations.report().filter(h -> isRunning(h.report().server())).isEmpty();
  }

  public static boolean isRunning(ObservedServer server) {
    return switch (server) {
      case ObservedServer.Primary _, ObservedServer.Standby _, ObservedServer.Unresponsive _ ->
          true;
      case ObservedServer.Down _, ObservedServer.Absent _, ObservedServer.Unusable _ -> false;
    };
  }

  /** How long the managers wait for the state file of a known node's agent; 30 s by default. */
  public Duration stateFileTimeout() {
    return times.busyTimeout();
  }

  /**
   * Whether the node's data counts for nothing: it is older than the recovery of the cluster's
   * record, and has not been replaced yet.
   */
  public boolean hasVoidData(AgentReport report) {
    return state
        .nodes()
        .find(report.node())
        .flatMap(Node::rebuild)
        .filter(order -> order.voidsData() && report.memory().rebuilt() < order.order())
        .isPresent();
  }

  /** Whether an agent follows a later record than this one. Then these managers decide nothing. */
  public boolean isSuperseded() {
    return observationsByNode.keySet().stream()
        .anyMatch(node -> findFreshReport(node).filter(r -> r.isBeyond(state)).isPresent());
  }

  /**
   * Whether the node still has the data that an operator discarded at an adoption or for a drill.
   */
  public boolean hasDiscardedData(AgentReport report) {
    return hasVoidData(report)
        && state
            .nodes()
            .find(report.node())
            .filter(node -> node.isDiscarded() || node.hasDrillData())
            .isPresent();
  }

  /** Returns the nodes whose servers run as primaries, whatever the log says. */
  public List<NodeId> listNodesRunningAsPrimary() {
    return state.nodes().ids().stream()
        .filter(id ->
            findFreshReport(id)
                .filter(r -> r.server() instanceof ObservedServer.Primary)
                .isPresent())
        .toList();
  }

  /** Returns the standbys that are set to get WAL from the source, those with a stream first. */
  public List<NodeId> listNodesFollowingSource() {
    return Stream.concat(
            listNodesWithUpstream(upstream -> state.source().hosts().contains(upstream.address())),
            listNodesWithUpstream(upstream ->
                state.source().archive() && upstream.equals(ObservedServer.Upstream.ARCHIVE)))
        .toList();
  }

  private Stream<NodeId> listNodesWithUpstream(Predicate<ObservedServer.Upstream> wanted) {
    return state.nodes().ids().stream()
        .filter(id ->
            runningStandby(id)
                .flatMap(ObservedServer.Standby::upstream)
                .filter(wanted)
                .isPresent());
  }

  /** Whether the reported data belong to another cluster, although they should be this one's. */
  public boolean isForeign(AgentReport report) {
    return hasOtherSystemId(report)
        && !state.isObserved(report.node())
        && !hasDiscardedData(report);
  }

  public boolean hasOtherSystemId(AgentReport report) {
    return state.systemId().isPresent()
        && report.facts().systemId().isPresent()
        && state.systemId().getAsLong() != report.facts().systemId().getAsLong();
  }

  public Epoch nextEpoch() {
    return state.epoch().next();
  }

  /** Returns the current primary's server if it runs as a primary on the expected timeline. */
  public Optional<ObservedServer.Primary> runningPrimary() {
    return state.primaryEpoch().flatMap(this::runningPrimaryOf);
  }

  /** Returns the running primary's walsender for this grant, if it streams. */
  public Optional<ObservedServer.Walsender> findStreamingWalsender(SyncStandbyGrant grant) {
    return runningPrimary()
        .flatMap(p -> p.findWalsender(grant.applicationName()))
        .filter(ObservedServer.Walsender::streaming);
  }

  /** Whether the primary's last report shows what it does now ({@link Times#maxReportAge}). */
  public boolean isPrimaryReportCurrent() {
    return state.primary().filter(this::isReportCurrent).isPresent();
  }

  /** Whether the node's agent is not late with its report. */
  public boolean isReportCurrent(NodeId node) {
    return findFreshReport(node, times.maxReportAge()).isPresent();
  }

  /** Returns the node's server if it runs as a standby. */
  public Optional<ObservedServer.Standby> runningStandby(NodeId node) {
    return findFreshReport(node)
        .flatMap(r ->
            r.server() instanceof ObservedServer.Standby s ? Optional.of(s) : Optional.empty());
  }

  /**
   * Whether a standby that is so many bytes behind the primary lacks only the WAL of about the last
   * second. Under heavy writes, no standby ever comes within a fixed number of bytes.
   */
  public boolean isCaughtUp(long bytesBehind) {
    return bytesBehind <= Math.max(times.caughtUpBytes(), primaryWal.inFlightBytes());
  }

  /** Like {@link #isCaughtUp}, but one WAL segment of any age is tolerated too. */
  public boolean isUsualLag(long bytesBehind) {
    return bytesBehind <= Math.max(USUAL_LAG_BYTES, primaryWal.inFlightBytes());
  }

  /**
   * Like {@link #isUsualLag}, by the WAL that this standby receives in a second. So it needs no
   * managed primary, which an observed cluster and a standby cluster lack.
   */
  public boolean isUsualLagOf(NodeId standby, long bytesBehind) {
    return bytesBehind <= Math.max(USUAL_LAG_BYTES, progress(standby).rate().bytesPerSecond());
  }

  /** Whether an operator restarts this standby, or shuts its host down. */
  public boolean isStopPlanned(NodeId node) {
    return findFreshReport(node).filter(r -> r.facts().isStopPlanned()).isPresent();
  }

  /**
   * Returns the standbys of a rule that could acknowledge commits if the node {@code without} were
   * gone. Each needs a fresh report too, because a walsender outlives the host of its standby.
   */
  public List<NodeId> listWorkingStandbys(DurabilityRule rule, NodeId without) {
    return rule.syncStandbys().stream()
        .filter(a -> state.nodes().grantOf(a.node()).equals(Optional.of(a)))
        .filter(a -> findStreamingWalsender(a).isPresent())
        .map(SyncStandbyGrant::node)
        .filter(id -> !id.equals(without) && !state.pauses().isNodePaused(id))
        .filter(id -> runningStandby(id).isPresent() && !isStopPlanned(id))
        .toList();
  }

  /** Whether the node runs as a standby with {@code recovery_min_apply_delay}. */
  public boolean isDelayed(NodeId node) {
    return runningStandby(node).filter(ObservedServer.Standby::delayed).isPresent();
  }

  /** Whether the node runs as a standby with {@code fsync = off}. */
  public boolean lacksFsync(NodeId node) {
    return findFreshReport(node)
        .filter(r -> r.server() instanceof ObservedServer.Standby && !r.facts().fsync())
        .isPresent();
  }

  /**
   * Whether the node can acknowledge commits once it streams. No decision waits for a node that
   * cannot. The node may be down or behind now.
   */
  public boolean canAcknowledge(NodeId node) {

    return state.nodes().find(node).filter(n -> n.settings().acknowledge()).isPresent()
        && !state.isOutOfService(node)
        && !lacksFsync(node)
        && !(state.policy().remoteApply() && (isDelayed(node) || isPrimaryWithDelay(node)));
  }

  private boolean isPrimaryWithDelay(NodeId node) {
    return findFreshReport(node)
        .filter(r -> r.server() instanceof ObservedServer.Primary p && p.delayed())
        .isPresent();
  }

  /** Like {@link #canAcknowledge}, and its zone allows it under this primary. */
  public boolean canAcknowledgeFor(NodeId primary, NodeId node) {
    return !node.equals(primary)
        && canAcknowledge(node)
        && new ZonePromise(state).allowsNow(primary, node);
  }

  /** Whether W of these nodes could acknowledge the commits of this primary. */
  public boolean hasStandbysAmong(List<NodeId> nodes, NodeId primary) {
    return nodes.stream().filter(n -> canAcknowledgeFor(primary, n)).count()
        >= state.policy().synchronousStandbys();
  }

  /** Whether the standby asks for WAL in vain, although its connection may be open. */
  public boolean receivesNoWal(NodeId node) {
    return progress(node).isStalledFor(times.responseTimeout());
  }

  /** Whether the node gets the running primary's WAL through another standby. */
  public boolean isCascading(NodeId node) {
    return progress(node).steadySince().isPresent()
        && runningStandby(node)
            .filter(ObservedServer.Standby::isCascading)
            .flatMap(s -> runningPrimary().filter(p -> p.lineage().contains(s.end())))
            .isPresent();
  }

  Optional<ObservedServer.Primary> runningPrimaryOf(PrimaryEpoch primaryEpoch) {
    return findFreshReport(primaryEpoch.primary())
        .flatMap(r ->
            r.server() instanceof ObservedServer.Primary p
                    && p.lineage().current().equals(primaryEpoch.timeline())
                ? Optional.of(p)
                : Optional.empty());
  }

  /** Whether the primary runs, but a fault of its host keeps it from serving its clients. */
  public boolean isPrimaryBroken() {
    return hasVerdict(Verdict.STORAGE_HUNG) || hasVerdict(Verdict.REFUSES_CLIENTS);
  }

  /** Whether this running primary could not serve its clients if it were reinstated. */
  public boolean isStuck(NodeId node, ObservedServer.Primary primary) {
    return hasFailedVolume(node)
        || observations(node).volumes().isCommitStuck(primary.commitWaitMillis(), now, times)
        // The client probe ends with the primary's epoch, so a later report may not show the fault.
        || (state.operation() instanceof Operation.ChoosingPrimary begun
            && begun.followsSwitchoverForFault()
            && begun.cause().node().equals(node))
        || (isPrimaryBroken() && state.primaryEpochs().getLast().primary().equals(node));
  }

  /**
   * Whether the node's data or WAL volume hangs or refuses writes, so that no step waits for it.
   */
  public boolean hasFailedVolume(NodeId node) {
    return observations(node).volumes().listFailed(now, times).stream()
        .anyMatch(VolumeSample::isEssential);
  }

  /**
   * Like {@link #hasFailedVolume}, but it begins sooner and ends later. Such a node cannot be
   * promoted.
   */
  public boolean hasStalledVolume(NodeId node) {
    return observations(node).volumes().wasEssentialStalledWithin(times.responseTimeout(), now);
  }

  /** Like {@link #hasStalledVolume}, but a tablespace counts too. Such a node ranks last. */
  public boolean hasAnyStalledVolume(NodeId node) {
    return observations(node).volumes().wasStalledWithin(times.responseTimeout(), now);
  }

  /** Returns since when a volume of the primary has completed no write; now, if all do. */
  public MonoTime findStartOfPrimaryVolumeStall() {
    return state.primary().stream()
        .flatMap(node -> observations(node).volumes().listSlow(now, times).stream())
        .filter(volume -> volume.isEssential() || volume.clientWait().isPositive())
        .map(volume -> now.minusMillis(volume.stalledFor().toMillis()))
        .reduce(now, MonoTime::orEarlier);
  }

  /** Whether every lease of the node's agent has expired, whichever leader granted it. */
  public boolean isLeaseOver(NodeId node) {
    MonoTime end = leases.ends().get(node);
    return end != null && !now.isBefore(end);
  }

  public boolean hasVerdict(Verdict verdict) {
    return judgement.verdict() == verdict;
  }

  public boolean hasOperationLasted(Duration limit) {
    return now.since(operationProgress.since()).compareTo(limit) >= 0;
  }

  /** Whether a confirmed primary accepts writes, as far as this manager knows. */
  public boolean isPrimaryUp() {
    return isPrimaryConfirmed() && mayServe(judgement.verdict());
  }

  private boolean isPrimaryConfirmed() {
    return switch (state.operation()) {
      case Operation.Steady _, Operation.PreparingSwitchover _ -> true;
      case Operation.Created _,
          Operation.Observing _,
          Operation.Adopting _,
          Operation.Following _,
          Operation.Bootstrapping _,
          Operation.StoppingPrimary _,
          Operation.ChoosingPrimary _,
          Operation.Promoting _ ->
          false;
    };
  }

  /** Whether there is a sign of life, and no sign that commits hang. */
  private static boolean mayServe(Verdict verdict) {
    return switch (verdict) {
      case HEALTHY, AGENT_SILENT, CUT_OFF, NO_LOCAL_ANSWER -> true;
      case CRASHED,
          SHUT_DOWN,
          LEASE_EXPIRED,
          UNREACHABLE,
          FROZEN,
          STORAGE_HUNG,
          REFUSES_CLIENTS,
          STOPPING,
          REPLACED_ON_REQUEST,
          BECOMING_PRIMARY,
          SUSPECTED,
          STATE_LOST,
          DUPLICATE,
          PROMOTION_FAILED,
          NOT_FOLLOWED,
          DEGRADED,
          UNKNOWN ->
          false;
    };
  }
}
