package dev.primacy.core.control;

import static dev.primacy.core.safeguard.Safeguard.LEASE_NEEDS_PROVEN_LEADER;

import dev.primacy.core.candidate.UnfollowedPrimary;
import dev.primacy.core.cluster.ClusterState;
import dev.primacy.core.cluster.ReplicatedCommand;
import dev.primacy.core.control.ControllerInput.Asked;
import dev.primacy.core.control.ControllerInput.Committed;
import dev.primacy.core.control.ControllerInput.Connection;
import dev.primacy.core.control.ControllerInput.LeadershipGained;
import dev.primacy.core.control.ControllerInput.LeadershipLost;
import dev.primacy.core.control.ControllerInput.ManagersCounted;
import dev.primacy.core.control.ControllerInput.Probed;
import dev.primacy.core.control.ControllerInput.ProposalEnded;
import dev.primacy.core.control.ControllerInput.Proven;
import dev.primacy.core.control.ControllerInput.Reported;
import dev.primacy.core.control.ControllerInput.Tick;
import dev.primacy.core.control.ControllerInput.Unproven;
import dev.primacy.core.control.ControllerOutput.Ask;
import dev.primacy.core.control.ControllerOutput.Judged;
import dev.primacy.core.control.ControllerOutput.ProbeNow;
import dev.primacy.core.control.ControllerOutput.Propose;
import dev.primacy.core.control.ControllerOutput.Send;
import dev.primacy.core.control.ControllerOutput.Waiting;
import dev.primacy.core.decision.Decision;
import dev.primacy.core.decision.DecisionMaker;
import dev.primacy.core.decision.NodeGoals;
import dev.primacy.core.durability.LeaseTerms;
import dev.primacy.core.evidence.Verdict;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.observation.NodeHighWaterMark;
import dev.primacy.core.observation.ProbeResult;
import dev.primacy.core.observation.VerdictWithEvidence;
import dev.primacy.core.operation.Operation;
import dev.primacy.core.operation.PhaseTime;
import dev.primacy.core.order.Goal;
import dev.primacy.core.order.Order;
import dev.primacy.core.order.OrderStamp;
import dev.primacy.core.safeguard.Safeguards;
import dev.primacy.core.time.MonoTime;
import dev.primacy.core.view.ClusterView;
import dev.primacy.core.view.NoActionReason;
import dev.primacy.core.view.SwitchoverTarget;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * The manager's decision logic for one cluster, without any I/O.
 *
 * <p>Every manager keeps its {@link ManagerObservations} up to date, but only the leader decides.
 * Each decision starts from the committed state, so a new leader simply continues, without any
 * recovery code. Not thread-safe: only the control thread may use it.
 */
public final class Controller {

  private static final Duration PROBE_INTERVAL = Duration.ofMillis(200);
  // A probe's result counts for the response timeout. The probe is repeated this many times in that
  // period, however short the policy makes it.
  private static final int PROBES_PER_RESPONSE_TIMEOUT = 4;

  private final ManagerObservations observations;

  private ClusterState state;
  private OptionalLong term = OptionalLong.empty();
  private boolean proposing;
  private Optional<NoActionReason> waiting = Optional.empty();
  private Optional<Verdict> lastVerdict = Optional.empty();
  private Optional<MonoTime> probedAt = Optional.empty();
  private Optional<MonoTime> targetProbedAt = Optional.empty();
  private Optional<MonoTime> connectionsAskedAt = Optional.empty();

  private final Safeguards safeguards;
  private final ReportsToConfirmedLeader proof = new ReportsToConfirmedLeader();
  private final Leases leases;
  private FenceAttempts fences = new FenceAttempts();
  private final SortedMap<NodeId, Order> sent = new TreeMap<>();

  /**
   * @param managers the number of managers; a majority of them must agree on a silent node
   * @param remembered the newest order and the highest WAL position of each node when this manager
   *     last ran
   */
  public Controller(
      ClusterState state, int managers, SortedMap<NodeId, NodeHighWaterMark> remembered) {
    this(state, managers, remembered, Safeguards.ALL);
  }

  /** Creates a controller with some safeguards off, for the simulator's tests only. */
  public Controller(
      ClusterState state,
      int managers,
      SortedMap<NodeId, NodeHighWaterMark> remembered,
      Safeguards safeguards) {
    this.state = state;
    this.observations = new ManagerObservations(managers, remembered, safeguards);
    this.safeguards = safeguards;
    this.leases = new Leases(safeguards);
  }

  public ClusterState state() {
    return state;
  }

  /** Handles one input and returns the actions that follow from it. */
  public List<ControllerOutput> handle(ControllerInput input, MonoTime now) {
    acceptInput(input, now);
    return computeOutputs(now);
  }

  /** Handles one input, and leaves the actions to {@link #computeOutputs}. */
  public void acceptInput(ControllerInput input, MonoTime now) {
    switch (input) {
      case Reported(var report) -> {
        observations.recordReport(report, state, now);
        leases.recordReport(report, state, now);
      }
      case Connection(var node, var open, var duplicate) ->
          onConnectionChanged(node, open, duplicate);
      case ControllerInput.VolumesReported(var node, var slow) ->
          observations.recordVolumes(node, slow, state, now);
      case Probed(var node, var probe) -> observations.recordProbe(node, probe);
      case Asked(var node, var standby, var answer) ->
          observations.recordPeerAnswer(node, standby, new ProbeResult.Asked(answer, now));
      case Committed(var committed) -> onStateCommitted(committed, now);
      case LeadershipGained(var newTerm) -> onLeadershipChanged(OptionalLong.of(newTerm), now);
      case LeadershipLost _ -> onLeadershipChanged(OptionalLong.empty(), now);
      case Proven(var of) -> proof.recordProofSuccess(of);
      case Unproven(var of) -> proof.recordProofFailure(of);
      case ProposalEnded _ -> proposing = false;
      case ManagersCounted(int managers) -> observations.setManagers(managers);
      case ControllerInput.PoolersChanged(var hold) -> observations.setPoolers(hold);
      case ControllerInput.FenceCommandsKnown(var timeouts) -> fences.configure(timeouts);
      case ControllerInput.SwitchOffEnded(var request, var failure) ->
          fences.recordResult(request, failure, now);
      case ControllerInput.ElectionTimeoutKnown(var timeout) ->
          leases.setShortest(LeaseTerms.computeLengthForElection(timeout));
      case Tick _ -> {}
    }
  }

  /**
   * Returns a controller that replaces this one after a bug. Like that of a restarted manager, it
   * has no reports. Like a new leader, it assumes that a lease was granted just now.
   */
  public Controller createSuccessor(
      ClusterState committed, SortedMap<NodeId, NodeHighWaterMark> remembered, MonoTime now) {
    Controller next = new Controller(committed, observations.managers(), remembered, safeguards);
    // The successor must know the fence commands, and cancel those that still run.
    next.fences = fences;
    next.leases.setShortest(leases.shortest());
    next.onLeadershipChanged(term, now);
    next.proof.continueAfter(proof);
    next.observations.keepSampleOf(observations);
    return next;
  }

  /**
   * Returns why the leader commits nothing now; empty if it commits a command, or if this manager
   * is not the leader.
   */
  public Optional<NoActionReason> waiting() {
    return waiting;
  }

  /** Returns everything that a decision depends on now. Status and explanations use it, too. */
  public ClusterView buildView(MonoTime now) {
    return observations.buildView(state, leases, fences, now);
  }

  private void onConnectionChanged(NodeId node, boolean open, boolean duplicate) {
    observations.recordConnection(node, open, duplicate);
    sent.remove(node);
  }

  private void onStateCommitted(ClusterState committed, MonoTime now) {
    observations.onStateChanged(state, committed, now);
    leases.recordChange(state, committed);
    if (!state.operation().equals(committed.operation()) || committed.isPaused()) {
      fences.forget();
    }
    state = committed;
  }

  private void onLeadershipChanged(OptionalLong newTerm, MonoTime now) {
    term = newTerm;
    proposing = false;
    proof.forget();
    fences.forget();
    leases.setLeaderSince(newTerm.isPresent() ? Optional.of(now) : Optional.empty());
    sent.clear();
    waiting = Optional.empty();
  }

  /** Returns the actions that follow from all inputs so far. */
  public List<ControllerOutput> computeOutputs(MonoTime now) {
    List<ControllerOutput> outputs = new ArrayList<>();
    ClusterView view = buildView(now);
    observations.updateSuspicion(view.judgement(), now);
    reportVerdict(view, outputs);
    fences.cancel(outputs);
    if (term.isPresent()) {
      proof
          .requestProofIfDue(
              observations.collectLastReports(),
              Leases.findHolder(state),
              Leases.renewalInterval(state))
          .ifPresent(outputs::add);
      askForConnections(view, now, outputs);
      decide(view, term.getAsLong(), outputs);
      if (!proposing) {
        fences.startDue(view, outputs);
      }
      if (!view.isSuperseded()) {
        sendOrders(view, term.getAsLong(), outputs);
      }
    }
    // Probes come last, because a decision must not wait for them.
    probeOnSuspicion(view, now, outputs);
    probeSwitchoverTarget(view, now, outputs);
    return outputs;
  }

  private void reportVerdict(ClusterView view, List<ControllerOutput> outputs) {
    VerdictWithEvidence judgement = view.judgement();
    if (lastVerdict.filter(judgement.verdict()::equals).isEmpty()
        && !state.primaryEpochs().isEmpty()) {
      lastVerdict = Optional.of(judgement.verdict());
      outputs.add(new Judged(state.primaryEpochs().getLast().primary(), judgement));
    }
  }

  /**
   * Probes a suspected primary, and repeats that while the suspicion lasts. Every manager probes by
   * itself, because a majority must agree. The standbys are asked to probe, too, because they may
   * reach a node that no manager reaches.
   */
  private void probeOnSuspicion(ClusterView view, MonoTime now, List<ControllerOutput> outputs) {
    Optional<NodeId> suspected = findSuspect();
    if (suspected.isPresent()
        && !view.judgement().isUnsuspicious()
        && !hasProbedRecently(view, now)) {
      probedAt = Optional.of(now);
      probeFromAllHosts(view, suspected.get(), outputs);
    }
  }

  private void probeFromAllHosts(ClusterView view, NodeId node, List<ControllerOutput> outputs) {
    outputs.add(new ProbeNow(node));
    state.nodes().ids().stream()
        .filter(id -> !id.equals(node) && view.findFreshReport(id).isPresent())
        .forEach(id -> outputs.add(new Ask(id, node)));
  }

  private void probeSwitchoverTarget(
      ClusterView view, MonoTime now, List<ControllerOutput> outputs) {
    Optional<SwitchoverTarget> target =
        SwitchoverTarget.find(view).filter(SwitchoverTarget::isSuspected);
    if (target.isPresent()
        && targetProbedAt.filter(at -> now.since(at).compareTo(PROBE_INTERVAL) < 0).isEmpty()) {
      targetProbedAt = Optional.of(now);
      outputs.add(new ProbeNow(target.get().node()));
    }
  }

  /**
   * Lets every agent try to connect to every other node, and repeats that, while a new primary
   * still waits for its standbys. The results show whether the fault lies with that node alone.
   */
  private void askForConnections(ClusterView view, MonoTime now, List<ControllerOutput> outputs) {
    Duration renewal =
        Duration.ofNanos(view.times().responseTimeout().toNanos() / PROBES_PER_RESPONSE_TIMEOUT);
    if (!UnfollowedPrimary.isSuspected(view)
        || connectionsAskedAt.filter(at -> now.since(at).compareTo(renewal) < 0).isPresent()) {
      return;
    }
    connectionsAskedAt = Optional.of(now);
    for (NodeId node : state.nodes().ids()) {
      state.nodes().ids().stream()
          .filter(other -> !other.equals(node) && view.findFreshReport(other).isPresent())
          .forEach(other -> outputs.add(new Ask(other, node)));
    }
  }

  /**
   * Whether the last probe is recent enough.
   *
   * <p>If the agent itself reports that its server has exited, that counts as a first probe: a
   * dozen attempts to reach a dead server would delay the failover. If no failover begins soon,
   * probing starts after all. A leader that does not hear that agent needs the other managers'
   * results.
   */
  private boolean hasProbedRecently(ClusterView view, MonoTime now) {
    Optional<MonoTime> byItsAgent =
        view.judgement().isExitReported() && state.primary().isPresent()
            ? observations.suspectedSince()
            : Optional.empty();
    Duration renewal =
        Duration.ofNanos(view.times().responseTimeout().toNanos() / PROBES_PER_RESPONSE_TIMEOUT);
    Duration interval = renewal.compareTo(PROBE_INTERVAL) < 0 ? renewal : PROBE_INTERVAL;
    return Stream.of(probedAt, byItsAgent)
        .flatMap(Optional::stream)
        .anyMatch(at -> now.since(at).compareTo(interval) < 0);
  }

  /**
   * Returns the node to probe if it is suspected. This is the current primary, or an old one whose
   * lease must still expire. An agent that died cannot stop its server, and only a probe shows that
   * the server still runs.
   */
  private Optional<NodeId> findSuspect() {
    return state.primary().or(() -> Leases.findAwaitedHolder(state)).or(this::mayBeSwitchedOff);
  }

  /**
   * Returns the old primary if a fence command may switch it off. The managers keep probing it,
   * because only a probe shows that the command has switched off the wrong host.
   */
  private Optional<NodeId> mayBeSwitchedOff() {
    return state.operation() instanceof Operation.ChoosingPrimary begun && !begun.isPlanned()
        ? Optional.of(state.primaryEpochs().getLast().primary()).filter(fences::hasCommand)
        : Optional.empty();
  }

  private void decide(ClusterView view, long raftTerm, List<ControllerOutput> outputs) {
    if (proposing) {
      return;
    }
    switch (DecisionMaker.decide(view)) {
      case Decision.Commit(var command) when isApplicable(command) && !awaitsProof(command) -> {
        proposing = true;
        waiting = Optional.empty();
        if (command instanceof ReplicatedCommand.Choose) {
          observations.recordPhase(PhaseTime.Phase.CANDIDATES_READY, view.now());
        }
        outputs.add(new Propose(raftTerm, state.revision(), command));
      }
      // Only a bug makes the log miss evidence that the proof has found, but the operator must see
      // it.
      case Decision.Commit(ReplicatedCommand.Choose choose) when !isApplicable(choose) ->
          hold(NoActionReason.CANDIDATES_INCOMPLETE, outputs);
      case Decision.Commit _ -> {}
      case Decision.Hold(var reason) -> hold(reason, outputs);
    }
  }

  private void hold(NoActionReason reason, List<ControllerOutput> outputs) {
    if (waiting.filter(reason::equals).isEmpty()) {
      waiting = Optional.of(reason);
      outputs.add(new Waiting(reason));
    }
  }

  /**
   * Whether CHOOSE must wait until this leader has proven its leadership to the candidate's agent.
   * That agent promotes only if such a proof shows that its process started before CHOOSE.
   */
  private boolean awaitsProof(ReplicatedCommand command) {
    return command instanceof ReplicatedCommand.Choose choose
        && !proof.coversAgent(choose.choice().candidate(), observations.collectLastReports());
  }

  // A command that the log would refuse is not proposed: it would be proposed again forever.
  private boolean isApplicable(ReplicatedCommand command) {
    return !state
        .apply(command, state.revision(), state.revision() + 1, 0, safeguards)
        .equals(state);
  }

  private void sendOrders(ClusterView view, long raftTerm, List<ControllerOutput> outputs) {
    OrderStamp stamp =
        new OrderStamp(state.generation(), state.epoch(), raftTerm, state.revision());
    for (NodeId node : view.observationsByNode().keySet()) {
      NodeGoals.computeGoal(view, node)
          .map(goal -> buildOrder(stamp, node, goal, view.now()))
          .filter(order -> isDue(node, order))
          .ifPresent(order -> {
            sent.put(node, order);
            outputs.add(new Send(node, order, state));
          });
    }
  }

  private Order buildOrder(OrderStamp stamp, NodeId node, Goal goal, MonoTime now) {
    Optional<ReportsToConfirmedLeader.Heard> known = proof.findConfirmedReport(node);
    // A lease answers only a request from before the last proof of leadership. Otherwise a former
    // leader could go on renewing it, while the new leader takes it for expired.
    Optional<ReportsToConfirmedLeader.Heard> asking =
        safeguards.isOn(LEASE_NEEDS_PROVEN_LEADER)
            ? known
            : Optional.ofNullable(observations.collectLastReports().get(node));
    return new Order(
        stamp,
        goal,
        known.map(ReportsToConfirmedLeader.Heard::incarnation),
        leases.grant(state, node, asking, now));
  }

  private boolean isDue(NodeId node, Order order) {
    boolean notAccepted =
        observations.shouldRepeatOrder(node, order); // always call it: it handles a report once
    return notAccepted || !order.equals(sent.get(node));
  }
}
