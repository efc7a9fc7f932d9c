package dev.primacy.core.control;

import static dev.primacy.core.safeguard.Safeguard.DETECT_RESTORED_HOST;

import dev.primacy.core.candidate.FailoverBackoff;
import dev.primacy.core.cluster.ClusterState;
import dev.primacy.core.durability.DurabilityRule;
import dev.primacy.core.durability.PrimaryEpoch;
import dev.primacy.core.durability.SyncStandbyGrant;
import dev.primacy.core.evidence.Verdict;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.observation.FailureDetector;
import dev.primacy.core.observation.NodeHighWaterMark;
import dev.primacy.core.observation.NodeObservations;
import dev.primacy.core.observation.PrimaryAppointment;
import dev.primacy.core.observation.ProbeResult;
import dev.primacy.core.observation.StreamProgress;
import dev.primacy.core.observation.VerdictWithEvidence;
import dev.primacy.core.operation.Operation;
import dev.primacy.core.operation.Operation.Adopting;
import dev.primacy.core.operation.Operation.Bootstrapping;
import dev.primacy.core.operation.Operation.ChoosingPrimary;
import dev.primacy.core.operation.Operation.Created;
import dev.primacy.core.operation.Operation.Following;
import dev.primacy.core.operation.Operation.Observing;
import dev.primacy.core.operation.Operation.PreparingSwitchover;
import dev.primacy.core.operation.Operation.Promoting;
import dev.primacy.core.operation.Operation.Steady;
import dev.primacy.core.operation.Operation.StoppingPrimary;
import dev.primacy.core.operation.PhaseTime;
import dev.primacy.core.order.Order;
import dev.primacy.core.report.AgentReport;
import dev.primacy.core.report.LocalFacts;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.report.VolumeSample;
import dev.primacy.core.safeguard.Safeguards;
import dev.primacy.core.time.MonoTime;
import dev.primacy.core.view.ClusterView;
import dev.primacy.core.view.LeaseTimes;
import dev.primacy.core.view.OperationProgress;
import dev.primacy.core.view.PoolerHold;
import dev.primacy.core.view.PrimaryWal;
import dev.primacy.core.view.SyncReplication;
import dev.primacy.core.view.UnacknowledgedWal;
import dev.primacy.core.wal.Lsn;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The observations of one manager that are not in the log: reports, probe results, missing
 * standbys, and the phase times of the current operation.
 *
 * <p>Every manager collects its own, so a new leader can decide at once. When the manager stops, it
 * forgets them by design, except each node's newest order and highest WAL position ({@link
 * NodeHighWaterMark}).
 */
final class ManagerObservations {

  private final Safeguards safeguards;
  private final SortedMap<NodeId, NodeObservations> observationsByNode = new TreeMap<>();
  private final SortedMap<SyncStandbyGrant, MonoTime> missingSince = new TreeMap<>();
  // The last report of each node, until it is compared with the newest order. A node that has not
  // accepted that order gets it again.
  private final SortedMap<NodeId, AgentReport> uncheckedReports = new TreeMap<>();

  private final AcknowledgedPositions acknowledged = new AcknowledgedPositions();
  private final OrderedWorkTimers orderedWork = new OrderedWorkTimers();

  private final SortedMap<NodeId, StreamProgress> progress = new TreeMap<>();
  private int managers;
  private PoolerHold poolers = PoolerHold.NO_POOLERS;
  private Optional<MonoTime> shortSince = Optional.empty();
  private Optional<UnacknowledgedWal> unacknowledged = Optional.empty();
  private Optional<UnacknowledgedWal> unreleased = Optional.empty();
  private Optional<MonoTime> committedAfter = Optional.empty();
  private Optional<MonoTime> suspectedSince = Optional.empty();
  private Optional<MonoTime> checkpointProgressAt = Optional.empty();
  private Optional<MonoTime> operationSince = Optional.empty();

  private Optional<PrimaryWalSample> sample = Optional.empty();
  private PhaseTimes marks = PhaseTimes.none();

  ManagerObservations(
      int managers, SortedMap<NodeId, NodeHighWaterMark> remembered, Safeguards safeguards) {
    remembered.forEach((node, highWaterMark) ->
        observationsByNode.put(node, NodeObservations.fromHighWaterMark(highWaterMark)));
    this.managers = managers;
    this.safeguards = safeguards;
  }

  void setPoolers(PoolerHold hold) {
    poolers = hold;
  }

  /**
   * Takes over the last sample of the primary's WAL. A dead primary sends no new one, and without a
   * sample the managers cannot limit the loss of an asynchronous failover.
   */
  void keepSampleOf(ManagerObservations earlier) {
    sample = earlier.sample;
  }

  int managers() {
    return managers;
  }

  void setManagers(int present) {
    managers = present;
  }

  /**
   * Takes a report, and compares it with the node's {@link NodeHighWaterMark}. If a whole host is
   * restored from an image, its state file and data still match each other. Its agent then claims
   * to hold all that it acknowledged, and only the managers can know better.
   */
  void recordReport(AgentReport report, ClusterState state, MonoTime now) {
    NodeObservations observations =
        observationsByNode.getOrDefault(report.node(), NodeObservations.NOTHING);
    Optional<MonoTime> madeAfter = observations.report().flatMap(h -> h.findBoundFor(report, now));
    if (report.hasJustEnrolled(state)) {
      observations = observations.resetForEnrolment(report);
    }
    observationsByNode.put(
        report.node(),
        (safeguards.isOn(DETECT_RESTORED_HOST) ? observations : observations.withoutHighWaterMark())
            .withReport(report, now));
    uncheckedReports.put(report.node(), report);
    if (report.facts().stop().checkpoint() == LocalFacts.CheckpointStage.WRITING) {
      checkpointProgressAt = Optional.of(now);
      orderedWork.recordProgress(state, now);
    }
    state
        .primaryEpoch()
        .filter(r -> r.primary().equals(report.node()))
        .ifPresent(r -> recordPrimaryReport(r, report, madeAfter, state, now));
    acknowledged.update(state, report);
    progress.put(
        report.node(),
        progress
            .getOrDefault(report.node(), StreamProgress.unknown(now))
            .withReport(report, findPrimaryWalEnd(state), state.policy(), now));
    // The primary's WAL is sampled even after BEGIN, because a primary that is suspected wrongly
    // continues to write.
    if (!state.primaryEpochs().isEmpty()) {
      sample =
          PrimaryWalSample.updateFromReport(
              sample, state.primaryEpochs().getLast(), report, state.policy().times(), now);
    }
  }

  private Lsn findPrimaryWalEnd(ClusterState state) {
    return state
        .primary()
        .flatMap(node -> observationsByNode.getOrDefault(node, NodeObservations.NOTHING).report())
        .map(h -> h.report().server() instanceof ObservedServer.Primary p ? p.flushed() : Lsn.ZERO)
        .orElse(Lsn.ZERO);
  }

  void recordConnection(NodeId node, boolean open, boolean duplicate) {
    NodeObservations observations = observationsByNode.getOrDefault(node, NodeObservations.NOTHING);
    observationsByNode.put(node, observations.withConnection(open, duplicate));
  }

  void recordVolumes(NodeId node, List<VolumeSample> slow, ClusterState state, MonoTime now) {
    observationsByNode.computeIfPresent(
        node, (_, known) -> known.withVolumes(slow, now, state.policy().times()));
  }

  void recordProbe(NodeId node, ProbeResult probe) {
    observationsByNode.put(
        node, observationsByNode.getOrDefault(node, NodeObservations.NOTHING).withProbe(probe));
  }

  void recordPeerAnswer(NodeId node, NodeId standby, ProbeResult.Asked answer) {
    observationsByNode.put(
        node,
        observationsByNode
            .getOrDefault(node, NodeObservations.NOTHING)
            .withPeerAnswer(standby, answer));
  }

  /** Takes a new state from the log. Observations for one operation do not count for the next. */
  void onStateChanged(ClusterState from, ClusterState to, MonoTime now) {
    acknowledged.retainGrantsOf(to);
    orderedWork.onStateChanged(from, to, now);
    if (to.isObserved() || to.isStandbyCluster() || from.adoptedAt() != to.adoptedAt()) {
      unacknowledged = Optional.empty();
      unreleased = Optional.empty();
    }
    if (from.isPaused() && !to.isPaused()) {
      // No node could meet a time limit during the pause, so all timers start again.
      operationSince = Optional.of(now);
      suspectedSince = Optional.empty();
      missingSince.clear();
      shortSince = Optional.empty();
    }
    if (!from.operation().equals(to.operation())) {
      operationSince = Optional.of(now);
      missingSince.clear();
      shortSince = Optional.empty();
      switch (to.operation()) {
        case ChoosingPrimary _ -> {
          if (!(from.operation() instanceof StoppingPrimary)) {
            marks =
                PhaseTimes.startingAt(from.isStandbyCluster() ? now : suspectedSince.orElse(now))
                    .withPhase(PhaseTime.Phase.BEGUN, now);
          }
        }
        case Promoting _ -> marks = marks.withPhase(PhaseTime.Phase.CHOSEN, now);
        // A switchover begins without a suspicion, so its phases are counted from the stop.
        case StoppingPrimary _ ->
            marks = PhaseTimes.startingAt(now).withPhase(PhaseTime.Phase.BEGUN, now);
        case Created _,
            Observing _,
            Adopting _,
            Following _,
            Bootstrapping _,
            PreparingSwitchover _,
            Steady _ -> {
          suspectedSince = Optional.empty();
        }
      }
    }
  }

  void recordPhase(PhaseTime.Phase phase, MonoTime now) {
    marks = marks.withPhase(phase, now);
  }

  void updateSuspicion(VerdictWithEvidence judgement, MonoTime now) {
    if (judgement.isUnsuspicious()) {
      suspectedSince = Optional.empty();
    } else if (suspectedSince.isEmpty()) {
      suspectedSince = Optional.of(now);
    }
  }

  Optional<MonoTime> suspectedSince() {
    return suspectedSince;
  }

  SortedMap<NodeId, ReportsToConfirmedLeader.Heard> collectLastReports() {
    SortedMap<NodeId, ReportsToConfirmedLeader.Heard> all = new TreeMap<>();
    observationsByNode.forEach((node, observations) ->
        observations
            .report()
            .ifPresent(h -> all.put(node, ReportsToConfirmedLeader.Heard.of(h.report()))));
    return all;
  }

  /**
   * Whether to repeat the order, because the node has reported again and still not accepted it. The
   * order is also repeated if the node has accepted an earlier order with the same stamp, which
   * arrived later.
   */
  boolean shouldRepeatOrder(NodeId node, Order order) {
    AgentReport report = uncheckedReports.remove(node);
    return report != null
        && (!report.memory().accepted().equals(order.stamp())
            || !report.memory().goal().getClass().equals(order.goal().getClass())
            || (order.goal().namesWalSource() && !report.memory().goal().equals(order.goal())));
  }

  ClusterView buildView(ClusterState state, Leases leases, FenceAttempts fences, MonoTime now) {
    Optional<PrimaryWalSample> last = sample.filter(s -> s.isOfLastPrimary(state));
    // If this manager started in the middle of an operation, the operation counts from that start.
    operationSince = Optional.of(operationSince.orElse(now));
    var times = state.policy().times();
    var judgement = judgePrimary(state, now);
    // If a healthy primary were cut off now, it would write on until its standbys have detached.
    MonoTime noticed =
        judgement.verdict() == Verdict.HEALTHY && state.primaryEpoch().isPresent()
            ? now.plus(
                times
                    .failoverDelay()
                    .plus(FailoverBackoff.computeForSilence(state))
                    .plus(times.responseTimeout()))
            : now;
    var view =
        new ClusterView(
            state,
            times,
            observationsByNode,
            judgement,
            suspectedSince,
            now,
            new OperationProgress(
                operationSince.get(),
                checkpointProgressAt,
                marks.list(),
                orderedWork.find(state, now)),
            new SyncReplication(
                missingSince, shortSince, unacknowledged, committedAfter, acknowledged.furthest()),
            new PrimaryWal(
                last.map(PrimaryWalSample::position),
                last.map(PrimaryWalSample::inFlightBytes).orElse(0L),
                last.map(s ->
                        s.estimateUnseenBytes(
                            leases.computeExpiryTimes(state, noticed), state.policy().times(), now))
                    .orElseGet(OptionalLong::empty)),
            new LeaseTimes(leases.computeExpiryTimes(state, now), leases.shortest()),
            fences.buildView(last, noticed),
            progress,
            poolers,
            safeguards);
    orderedWork.forgetReturnedNodes(view);
    return view;
  }

  private VerdictWithEvidence judgePrimary(ClusterState state, MonoTime now) {
    if (state.primaryEpochs().isEmpty() || state.isObserved()) {
      return VerdictWithEvidence.UNKNOWN;
    }
    if (isReplacedOnRequest(state.operation())) {
      return VerdictWithEvidence.REPLACED_ON_REQUEST;
    }
    PrimaryEpoch last = state.primaryEpochs().getLast();
    return new FailureDetector(
            observationsByNode, managers, state.policy().times(), now, safeguards)
        .judge(
            last.primary(),
            last.grant(),
            mayReportLate(state, last)
                ? PrimaryAppointment.HELD_UNHEARD
                : PrimaryAppointment.of(state.operation(), last),
            suspectedSince);
  }

  /**
   * Whether the confirmed primary's last report may be older than its promotion. Reports wait in a
   * connection that is cut, while other managers go on.
   */
  private boolean mayReportLate(ClusterState state, PrimaryEpoch primaryEpoch) {
    NodeObservations observations =
        observationsByNode.getOrDefault(primaryEpoch.primary(), NodeObservations.NOTHING);
    return (state.operation() instanceof Steady || state.operation() instanceof PreparingSwitchover)
        && observations
            .furthestPosition()
            .filter(end -> end.timeline().equals(primaryEpoch.timeline()))
            .isEmpty()
        && observations
            .report()
            .filter(h -> !h.report().hasAccepted(state.epoch(), state.revision()))
            .isPresent();
  }

  private static boolean isReplacedOnRequest(Operation operation) {
    return switch (operation) {
      case StoppingPrimary _ -> true;
      case ChoosingPrimary begun -> begun.cause().verdict() == Verdict.REPLACED_ON_REQUEST;
      case Created _,
          Observing _,
          Adopting _,
          Following _,
          Bootstrapping _,
          Steady _,
          PreparingSwitchover _,
          Promoting _ ->
          false;
    };
  }

  private void recordPrimaryReport(
      PrimaryEpoch primaryEpoch,
      AgentReport report,
      Optional<MonoTime> madeAfter,
      ClusterState state,
      MonoTime now) {
    if (!(report.server() instanceof ObservedServer.Primary primary)
        || !primary.lineage().current().equals(primaryEpoch.timeline())) {
      return;
    }
    boolean remoteApply = state.policy().remoteApply();
    unacknowledged =
        UnacknowledgedWal.updateFromReport(unacknowledged, primaryEpoch, primary, remoteApply, now);
    Optional<UnacknowledgedWal> before = unreleased;
    unreleased =
        UnacknowledgedWal.updateWithPendingRule(before, primaryEpoch, primary, remoteApply, now);
    if (madeAfter.isPresent()
        && UnacknowledgedWal.showsCommits(before, unreleased, primaryEpoch, primary)) {
      committedAfter = madeAfter;
    }
    marks = marks.withPhase(PhaseTime.Phase.PROMOTED, now);
    if (!primary.marker().isBefore(primaryEpoch.epoch())) {
      marks = marks.withPhase(PhaseTime.Phase.FIRST_COMMIT, now);
    }
    DurabilityRule rule = primaryEpoch.newestRule().rule();
    rule.syncStandbys().forEach(a -> missingSince.putIfAbsent(a, now));
    // This includes grants that the rule no longer names, because a busy standby keeps its grant
    // and returns with it.
    missingSince.keySet().removeIf(a -> primary.findWalsender(a.applicationName()).isPresent());
    long present =
        rule.syncStandbys().stream()
            .filter(a -> state.nodes().grantOf(a.node()).filter(a::equals).isPresent())
            .filter(a -> primary.findWalsender(a.applicationName()).isPresent())
            .count();
    shortSince =
        present >= rule.required() ? Optional.empty() : Optional.of(shortSince.orElse(now));
  }

  /** When this manager saw each phase of one operation, relative to the operation's start. */
  private record PhaseTimes(Optional<MonoTime> start, List<PhaseTime> list) {

    static PhaseTimes none() {
      return new PhaseTimes(Optional.empty(), List.of());
    }

    static PhaseTimes startingAt(MonoTime start) {
      return new PhaseTimes(
          Optional.of(start), List.of(new PhaseTime(PhaseTime.Phase.SUSPECTED, 0)));
    }

    /** Adds a phase, unless it was seen before or no operation is under way. */
    PhaseTimes withPhase(PhaseTime.Phase phase, MonoTime now) {
      if (start.isEmpty() || list.stream().anyMatch(m -> m.phase() == phase)) {
        return this;
      }
      List<PhaseTime> longer = new ArrayList<>(list);
      longer.add(new PhaseTime(phase, now.millisSince(start.get())));
      return new PhaseTimes(start, List.copyOf(longer));
    }
  }
}
