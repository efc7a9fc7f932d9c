package dev.primacy.core.candidate;

import static dev.primacy.core.safeguard.Safeguard.ASYNC_FLOOR;
import static dev.primacy.core.safeguard.Safeguard.COMPLETENESS_BEFORE_CHOICE;
import static dev.primacy.core.safeguard.Safeguard.DETACHED_NODE_KNOWN_TO_PRIMARY;
import static dev.primacy.core.safeguard.Safeguard.FENCE_BEFORE_CHOICE;
import static dev.primacy.core.safeguard.Safeguard.HOST_OFF_IS_CONFIRMED;
import static dev.primacy.core.safeguard.Safeguard.LEASE_KNOWN_TO_PRIMARY;
import static dev.primacy.core.safeguard.Safeguard.PRIMARY_DATA_INTACT;
import static dev.primacy.core.safeguard.Safeguard.PROVE_EVERY_EPOCH;
import static dev.primacy.core.safeguard.Safeguard.PROVE_PENDING_RULES;
import static dev.primacy.core.safeguard.Safeguard.REINSTATEMENT_NEEDS_MARKER;
import static dev.primacy.core.safeguard.Safeguard.STANDBY_DATA_INTACT;
import static dev.primacy.core.safeguard.Safeguard.STANDBY_HOLDS_ACKNOWLEDGED;
import static dev.primacy.core.safeguard.Safeguard.UNUSED_GRANT_COUNTS;
import static dev.primacy.core.safeguard.Safeguard.WAIT_FOR_LEASE_EXPIRY;

import dev.primacy.core.cluster.Pauses;
import dev.primacy.core.config.LossPolicy;
import dev.primacy.core.durability.DurabilityRule;
import dev.primacy.core.durability.LoggedDurabilityRule;
import dev.primacy.core.durability.LoggedDurabilityRule.Floor;
import dev.primacy.core.durability.PrimaryEpoch;
import dev.primacy.core.durability.SyncStandbyGrant;
import dev.primacy.core.evidence.Completeness;
import dev.primacy.core.evidence.FencingEvidence;
import dev.primacy.core.id.Epoch;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.report.AgentMemory;
import dev.primacy.core.report.AgentReport;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.safeguard.Safeguards;
import dev.primacy.core.view.ClusterView;
import dev.primacy.core.wal.Position;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * Checks whether there is enough evidence that one of the failover candidates can safely be
 * promoted. It asks two questions about the last confirmed epoch, and about each choice since:
 *
 * <ul>
 *   <li>{@linkplain #findFences Fence}: is its primary unable to acknowledge any further commit?
 *   <li>{@linkplain #proveCompleteness() Completeness}: does a candidate hold every commit that it
 *       has acknowledged?
 * </ul>
 *
 * <p>The fence keeps the set of acknowledged commits from growing, and completeness finds that set
 * among the candidates. So the candidate with the most WAL has them all (I4, I5). Usually one
 * quorum of detached standbys answers both questions: see {@link
 * dev.primacy.core.durability.DurabilityRule}.
 *
 * <p>Neither answer replaces the other. Take primary a with the rule 1 of (b, c), where c cannot be
 * reached. If a is known to be down, it is fenced, but its last commit may be on c alone. If b has
 * all that a has written so far, it is complete, but a running a can commit more with c.
 */
public final class CandidateProof {

  /** A distance in bytes that exceeds every loss that a policy allows. */
  private static final long FAR = Long.MAX_VALUE;

  private final ClusterView view;
  private final List<FailoverCandidate> candidates;
  private final List<PrimaryEpoch> primaryEpochs;
  private final Safeguards safeguards;
  private final OperatorEvidence statement;

  /** Checks every primary epoch since the last confirmed one. */
  public CandidateProof(ClusterView view, List<FailoverCandidate> candidates) {
    this(view, candidates, OperatorEvidence.of(view));
  }

  private CandidateProof(
      ClusterView view, List<FailoverCandidate> candidates, OperatorEvidence statement) {
    this.view = view;
    this.candidates = List.copyOf(candidates);
    this.primaryEpochs = view.state().primaryEpochs();
    this.safeguards = view.safeguards();
    this.statement = statement;
  }

  /** A new forced failover replaces the one under way, with all that its operator has stated. */
  public CandidateProof forNewRequest() {
    return new CandidateProof(view, candidates, new OperatorEvidence(view, Optional.empty()));
  }

  /**
   * Returns the fencing evidence against every earlier primary; empty unless each fence is proven.
   *
   * <p>A node that was chosen but never confirmed needs a fence too: it may have been promoted
   * unseen. A fence stays valid for all later epochs, because agents never take back a promise.
   */
  public Optional<List<FencingEvidence>> findFences(Optional<NodeId> reinstated) {
    List<FencingEvidence> fences = new ArrayList<>();
    for (PrimaryEpoch primaryEpoch : primaryEpochs) {
      Fence fence = skipLeaseIfTested(primaryEpoch, checkFence(primaryEpoch, reinstated));
      if (fence instanceof Fence.Proven(FencingEvidence evidence)) {
        fences.add(evidence);
      } else if (safeguards.isOn(FENCE_BEFORE_CHOICE)) {
        return Optional.empty();
      }
    }

    return Optional.of(fences);
  }

  /**
   * Changes nothing in the product. Only the simulator switches safeguards off, to show that its
   * invariants notice.
   */
  private Fence skipLeaseIfTested(PrimaryEpoch primaryEpoch, Fence fence) {
    if (fence != Fence.Pending.LEASE_EXPIRY || safeguards.isOn(WAIT_FOR_LEASE_EXPIRY)) {
      return fence;
    }

    NodeId node = primaryEpoch.primary();
    return new Fence.Proven(
        new FencingEvidence.LeaseExpired(
            primaryEpoch.epoch(), node, List.of(), view.state().isBackedByWatchdog(node)));
  }

  /** Forecasts whether a failover that begins now would get a fence against each primary. */
  public boolean canBeFenced() {
    return primaryEpochs.stream()
            .map(primaryEpoch -> checkFence(primaryEpoch, Optional.empty()))
            .noneMatch(Fence.Impossible.class::isInstance)
        || safeguards.isOff(FENCE_BEFORE_CHOICE);
  }

  /**
   * Whether a forced failover needs neither a fence command nor the operator's word. Before the
   * failover has begun, a promise or the expiry of a lease is still expected.
   */
  public boolean isFencedWithoutHelp() {
    return isBegun() ? findFences(Optional.empty()).isPresent() : canBeFencedWithoutCommand();
  }

  /** Once the failover has begun, this means that at most the expiry of a lease is missing. */
  boolean canBeFencedWithoutCommand() {
    return canBeFenced() && listPrimariesWith(Fence.Pending.FENCE_COMMAND).isEmpty();
  }

  /**
   * Returns the primaries that only their fence command can fence. The list is empty if the
   * failover would lack other evidence even then.
   */
  List<NodeId> listPrimariesToSwitchOff() {
    boolean isLastSwitchedOff =
        checkFence(primaryEpochs.getLast(), Optional.empty()) == Fence.Pending.FENCE_COMMAND;
    OptionalLong unseen =
        isLastSwitchedOff ? view.hostFences().unseenBytes() : estimateUnseenBytes();
    return canBeFenced() && proveCompleteness(unseen).isPresent()
        ? listPrimariesWith(Fence.Pending.FENCE_COMMAND)
        : List.of();
  }

  private List<NodeId> listPrimariesWith(Fence.Pending pending) {
    return primaryEpochs.stream()
        .filter(primaryEpoch -> checkFence(primaryEpoch, Optional.empty()) == pending)
        .map(PrimaryEpoch::primary)
        .distinct()
        .toList();
  }

  /**
   * Returns the evidence of completeness for every epoch and each of its durability rules; empty if
   * any is missing.
   *
   * <p>The last epoch alone is not enough:
   *
   * <ol>
   *   <li>In epoch 1, only b flushes a commit of a. Then a fails.
   *   <li>Epoch 2 chooses b, with the rule 1 of (c). Then b fails before c has caught up.
   *   <li>In epoch 3, c is a full quorum for epoch 2, but it lacks the commit of epoch 1.
   * </ol>
   */
  public Optional<List<Completeness>> proveCompleteness() {
    return proveCompleteness(estimateUnseenBytes());
  }

  private Optional<List<Completeness>> proveCompleteness(OptionalLong unseen) {
    List<Completeness> proofs = new ArrayList<>();
    List<PrimaryEpoch> asked =
        safeguards.isOn(PROVE_EVERY_EPOCH)
            ? primaryEpochs
            : primaryEpochs.subList(primaryEpochs.size() - 1, primaryEpochs.size());
    for (PrimaryEpoch primaryEpoch : asked) {
      Optional<List<Completeness>> proof = proveCompleteness(primaryEpoch, unseen);
      if (proof.isEmpty()) {
        return Optional.empty();
      }
      proofs.addAll(proof.get());
    }
    return Optional.of(proofs);
  }

  private Fence checkFence(PrimaryEpoch primaryEpoch, Optional<NodeId> reinstated) {
    Epoch epoch = primaryEpoch.epoch();
    NodeId node = primaryEpoch.primary();
    if (reinstated.equals(Optional.of(node))) {
      return new Fence.Proven(new FencingEvidence.SelfChosen(epoch, node));
    }
    if (primaryEpoch.fenced()) {
      return new Fence.Proven(new FencingEvidence.Earlier(epoch, node));
    }

    List<LoggedDurabilityRule> rules = listRulesInEffect(primaryEpoch);
    List<FencingEvidence.Count> counts =
        rules.stream()
            .filter(logged -> !logged.rule().isAsync())
            .map(logged -> countDetached(logged, reinstated))
            .toList();
    boolean hasQuorum = counts.stream().allMatch(FencingEvidence.Count::isSufficient);
    if (hasQuorum && rules.stream().noneMatch(logged -> logged.rule().isAsync())) {
      return new Fence.Proven(new FencingEvidence.QuorumDetached(epoch, node, counts));
    }

    Optional<AgentReport> down = view.findFreshReport(node).filter(CandidateProof::isServerDown);
    if (down.isPresent() && !isBegun()) {
      return Fence.Pending.PROMISE;
    }
    if (down.isPresent() && down.get().hasPromised(view.state())) {
      return new Fence.Proven(new FencingEvidence.AgentConfirmed(epoch, node));
    }
    // A drained server that still replays counts as down if a candidate has all its commits.
    if (proveByFinalPosition(primaryEpoch).isPresent()) {
      return new Fence.Proven(new FencingEvidence.AgentConfirmed(epoch, node));
    }

    if (isHostOff(node)) {
      return new Fence.Proven(new FencingEvidence.HostOff(epoch, node));
    }

    boolean hasLease = hasQuorum && stopsWhenLeaseExpires(primaryEpoch);
    boolean isLeaseOver = isBegun() && view.isLeaseOver(node);
    if (hasLease && isLeaseOver && !OperatorEvidence.isSeenAlive(view, node)) {
      return new Fence.Proven(
          new FencingEvidence.LeaseExpired(
              epoch, node, counts, view.state().isBackedByWatchdog(node)));
    }

    Optional<FencingEvidence> stated = statement.findFence(primaryEpoch);
    if (stated.isPresent()) {
      return new Fence.Proven(stated.get());
    }

    // If a server has outlived its lease, more waiting is of no use.
    if (hasLease && !isLeaseOver && !view.judgement().reachedByOthers() && canEndLease(node)) {
      return Fence.Pending.LEASE_EXPIRY;
    }
    if (view.hostFences().hasCommand(node)) {
      return Fence.Pending.FENCE_COMMAND;
    }
    return new Fence.Impossible();
  }

  /**
   * Whether the primary's agent must stop its server when the lease expires. The agent must be
   * known to need a lease, and it must not be paused. Only that agent knows whether it has stopped
   * the server, so the expiry does not count if another observer has just reached the server.
   *
   * <p>With W = 0, detaching standbys takes nothing from the primary. Until its lease expires, it
   * may acknowledge commits that a successor would never receive.
   */
  private boolean stopsWhenLeaseExpires(PrimaryEpoch primaryEpoch) {
    return (primaryEpoch.isBoundByLease() || safeguards.isOff(LEASE_KNOWN_TO_PRIMARY))
        && !view.state().pauses().leavesInDoubt(primaryEpoch);
  }

  /** A primary can extend its lease until one of the nodes that it asks has detached. */
  private boolean canEndLease(NodeId primary) {
    return candidates.stream().anyMatch(c -> view.state().isInFollowerCheckOf(primary, c.node()))
        || safeguards.isOff(DETACHED_NODE_KNOWN_TO_PRIMARY);
  }

  /**
   * Whether the node's fence command has confirmed that its host is off. If the server answers all
   * the same, the command has switched off another host.
   */
  private boolean isHostOff(NodeId node) {
    boolean confirmed =
        view.hostFences().isOff(node)
            || (view.hostFences().hasFailed(node) && safeguards.isOff(HOST_OFF_IS_CONFIRMED));
    return confirmed && !OperatorEvidence.isSeenAlive(view, node);
  }

  /**
   * The most bytes of WAL that the last primary may write between its sample and its fence. A
   * command that only confirms an expired lease adds nothing: the limit on the loss could otherwise
   * forbid the failover once the host is off.
   */
  private OptionalLong estimateUnseenBytes() {
    PrimaryEpoch last = primaryEpochs.getLast();
    if (last.isBoundByLease()
        && isBegun()
        && view.isLeaseOver(last.primary())
        && isHostOff(last.primary())) {
      return view.primaryWal().unseenBytes();
    }

    Fence fence = checkFence(last, Optional.empty());
    boolean isSwitchedOff =
        fence instanceof Fence.Proven(FencingEvidence.HostOff _)
            || (fence == Fence.Pending.FENCE_COMMAND && !isBegun());
    return isSwitchedOff ? view.hostFences().unseenBytes() : view.primaryWal().unseenBytes();
  }

  /** Whether the reported server is dead, or is a standby that follows no primary. */
  private static boolean isServerDown(AgentReport report) {
    return switch (report.server()) {
      case ObservedServer.Down(boolean attached, _) -> !attached;
      case ObservedServer.Standby standby -> standby.isDetached() || standby.isCatchingUp();
      case ObservedServer.Absent _,
          ObservedServer.Unusable _,
          ObservedServer.Unresponsive _,
          ObservedServer.Primary _ ->
          false;
    };
  }

  // Before BEGIN, the check only asks whether the evidence could be obtained.
  private boolean isBegun() {
    return view.state().primaryEpoch().isEmpty();
  }

  private FencingEvidence.Count countDetached(
      LoggedDurabilityRule logged, Optional<NodeId> reinstated) {
    List<NodeId> counted =
        candidates.stream()
            .filter(r -> !r.runningPrimary() && reinstated.filter(r.node()::equals).isEmpty())
            .map(FailoverCandidate::node)
            .filter(logged.rule()::includes)
            .toList();
    return new FencingEvidence.Count(logged.number(), counted, logged.rule().candidatesNeeded());
  }

  private Optional<List<Completeness>> proveCompleteness(
      PrimaryEpoch primaryEpoch, OptionalLong unseen) {
    Optional<Completeness> whole =
        proveByLaterEpoch(primaryEpoch)
            .or(() -> proveByOldPrimary(primaryEpoch))
            .or(() -> proveByFinalPosition(primaryEpoch));
    if (whole.isPresent()) {
      return Optional.of(List.of(whole.get()));
    }
    List<Completeness> proofs = new ArrayList<>();
    for (LoggedDurabilityRule rule : listRulesInEffect(primaryEpoch)) {
      Optional<Completeness> proof = proveForRule(primaryEpoch, rule, unseen);
      if (proof.isEmpty()) {
        return statement.findAcceptedLoss(primaryEpoch, candidates).map(List::of);
      }
      proofs.add(proof.get());
    }
    return Optional.of(proofs);
  }

  private Optional<Completeness> proveForRule(
      PrimaryEpoch primaryEpoch, LoggedDurabilityRule rule, OptionalLong unseen) {
    if (primaryEpoch.origin() == PrimaryEpoch.Origin.SOURCE) {
      // The primary ran at the other site, so its rule names no standby here, and any candidate
      // would be a quorum. Instead, a candidate must hold the recorded position.
      return proveByHolderOf(primaryEpoch.start(), primaryEpoch);
    }
    return rule.rule().isAsync()
        ? proveWithinLossLimit(primaryEpoch, rule, unseen)
        : proveByQuorum(primaryEpoch, rule);
  }

  /** Returns the durability rules for which evidence of completeness is missing. */
  public List<Gap> findUnprovenRules() {
    OptionalLong unseen = estimateUnseenBytes();
    List<Gap> gaps = new ArrayList<>();
    for (PrimaryEpoch primaryEpoch : primaryEpochs) {
      if (proveCompleteness(primaryEpoch, unseen).isEmpty()) {
        for (LoggedDurabilityRule rule : listRulesInEffect(primaryEpoch)) {
          if (proveForRule(primaryEpoch, rule, unseen).isEmpty()) {
            gaps.add(new Gap(primaryEpoch, rule, listIntactStandbys(rule)));
          }
        }
      }
    }
    return gaps;
  }

  /** A durability rule without evidence of completeness, and the standbys that count for it. */
  public record Gap(
      PrimaryEpoch primaryEpoch, LoggedDurabilityRule rule, List<NodeId> intactStandbys) {}

  /**
   * Looks for evidence in later epochs. The node chosen for a later epoch held every commit of this
   * one. WAL has no gaps, so the same is true of each candidate that has reached the position of
   * that promotion, its timeline, or its epoch marker.
   */
  private Optional<Completeness> proveByLaterEpoch(PrimaryEpoch primaryEpoch) {
    for (PrimaryEpoch later : primaryEpochs) {
      if (later.epoch().compareTo(primaryEpoch.epoch()) <= 0) {
        continue;
      }
      for (FailoverCandidate r : candidates) {
        // A reinstated primary keeps its timeline, so WAL on that timeline proves nothing.
        if ((later.origin() == PrimaryEpoch.Origin.PROMOTED
                || safeguards.isOff(REINSTATEMENT_NEEDS_MARKER))
            && r.lineage().hasReachedTimeline(r.end(), later.timeline())) {
          return Optional.of(
              new Completeness.LaterTimeline(primaryEpoch.epoch(), later.epoch(), r.node()));
        }
        if (r.marker().equals(later.epoch())) {
          return Optional.of(
              new Completeness.LaterMarker(primaryEpoch.epoch(), later.epoch(), r.node()));
        }
        if (later.origin() == PrimaryEpoch.Origin.PROMOTED
            && r.lineage().holds(r.end(), later.start())) {
          return Optional.of(
              new Completeness.LaterPosition(primaryEpoch.epoch(), later.epoch(), r.node()));
        }
      }
    }
    return Optional.empty();
  }

  private Optional<Completeness> proveByOldPrimary(PrimaryEpoch primaryEpoch) {
    return candidates.stream()
        .filter(r -> r.node().equals(primaryEpoch.primary()))
        .filter(r -> hasItsData(r.memory(), primaryEpoch))
        .findFirst()
        .map(r -> new Completeness.OwnPrimary(primaryEpoch.epoch(), r.node()));
  }

  /**
   * Looks for evidence in the position at which the old primary stopped. Its agent reports that
   * position and still has the same data. The position is final: the agent has promised the new
   * epoch, so it does not start the server as a primary again.
   */
  private Optional<Completeness> proveByFinalPosition(PrimaryEpoch primaryEpoch) {
    return view.findFreshReport(primaryEpoch.primary())
        .filter(r -> r.hasPromised(view.state()) && isBegun())
        .filter(r -> hasItsData(r.memory(), primaryEpoch))
        .flatMap(CandidateProof::findEndOfStoppedServer)
        .filter(p -> p.timeline().equals(primaryEpoch.timeline()))
        .flatMap(end -> proveByHolderOf(end, primaryEpoch));
  }

  private static Optional<Position> findEndOfStoppedServer(AgentReport report) {
    Optional<Position> drained = report.facts().stop().drainedWalEnd();
    if (report.server() instanceof ObservedServer.Down(boolean attached, var end)) {
      return attached ? Optional.empty() : end.or(() -> drained);
    }
    // Its agent has started the drained server again, as a standby that still replays.
    boolean isReplaying =
        report.server() instanceof ObservedServer.Unresponsive
            && report.memory().goal().detachesStandby()
            && !report.facts().isStopping();
    return isReplaying ? drained : Optional.empty();
  }

  private Optional<Completeness> proveByHolderOf(Position end, PrimaryEpoch primaryEpoch) {
    return candidates.stream()
        .filter(r -> r.lineage().holds(r.end(), end))
        .findFirst()
        .map(r -> new Completeness.FinalPosition(primaryEpoch.epoch(), r.node(), end));
  }

  /**
   * A primary flushes each commit before it acknowledges it, so its own WAL is complete. That is no
   * longer true once its data were rewound, cloned or restored.
   */
  private boolean hasItsData(AgentMemory primary, PrimaryEpoch primaryEpoch) {
    return primary.isEvidenceFor(primaryEpoch.grant()) || safeguards.isOff(PRIMARY_DATA_INTACT);
  }

  /**
   * Looks for R standbys of the rule, with {@code R + W > N}, that still hold what they
   * acknowledged. A detached standby whose data were replaced counts for the fence, but not here.
   */
  private Optional<Completeness> proveByQuorum(
      PrimaryEpoch primaryEpoch, LoggedDurabilityRule logged) {
    FencingEvidence.Count count =
        new FencingEvidence.Count(
            logged.number(), listIntactStandbys(logged), logged.rule().candidatesNeeded());
    return count.isSufficient() || safeguards.isOff(COMPLETENESS_BEFORE_CHOICE)
        ? Optional.of(new Completeness.QuorumIntact(primaryEpoch.epoch(), count))
        : Optional.empty();
  }

  private List<NodeId> listIntactStandbys(LoggedDurabilityRule logged) {
    return logged.rule().syncStandbys().stream()
        .filter(a ->
            candidates.stream().anyMatch(r -> r.node().equals(a.node()) && isEvidenceFor(r, a)))
        .map(SyncStandbyGrant::node)
        .toList();
  }

  /**
   * Looks for evidence under a rule with W = 0, where the policy accepts a limited loss (I6).
   *
   * <p>The limit applies only to commits made under that rule. Suppose commits up to 90 were
   * synchronous, then W fell to 0, and the primary failed at 100. A candidate at 80 is within a
   * limit of 50, but lacks commits that were promised to survive. So it must also hold the floor,
   * 90.
   */
  private Optional<Completeness> proveWithinLossLimit(
      PrimaryEpoch primaryEpoch, LoggedDurabilityRule logged, OptionalLong unseen) {
    if (!primaryEpoch.equals(primaryEpochs.getLast())) {
      return Optional.empty();
    }
    return candidates.stream()
        .filter(r -> holdsEarlierCommits(r, primaryEpoch, logged) || safeguards.isOff(ASYNC_FLOOR))
        .map(r ->
            new Completeness.FloorHeld(
                primaryEpoch.epoch(), logged.number(), r.node(), computeKnownLoss(r), unseen))
        .filter(this::isWithinLimits)
        .min(Comparator.comparingLong(Completeness.FloorHeld::distanceBytes))
        .map(Completeness.class::cast);
  }

  /**
   * The WAL of the primary's last second does not count as lag. A busy primary always has megabytes
   * on their way to healthy standbys.
   */
  private boolean isWithinLimits(Completeness.FloorHeld loss) {
    LossPolicy limits = view.state().policy().lossInForce();
    long known = loss.distanceBytes();
    OptionalLong unseen = loss.unseenBytes();
    return limits
            .maxLagLastSeen()
            .map(most -> known - view.primaryWal().inFlightBytes() <= most)
            .orElse(true)
        && limits
            .maxDataLoss()
            .map(most -> unseen.isPresent() && known <= most - unseen.getAsLong())
            .orElse(true);
  }

  /**
   * Returns how many bytes of WAL the candidate is known to lack. If only the lag is limited, this
   * needs no recent sample of the primary: even a restarted manager knows the highest position that
   * each node has reported.
   */
  private long computeKnownLoss(FailoverCandidate candidate) {
    return view.state().policy().lossInForce().limitsOnlyLag()
        ? MissingWal.of(view, primaryEpochs.getLast(), candidate, Optional.empty()).atLeast()
        : view.primaryWal().lastSampled().map(p -> computeBytesBehind(candidate, p)).orElse(FAR);
  }

  /**
   * Whether the candidate holds the commits from before the rule. The position at which the primary
   * was promoted includes all of them. If only the lag is limited, a pending rule needs no floor:
   * the rules before it have their own evidence.
   */
  private boolean holdsEarlierCommits(
      FailoverCandidate r, PrimaryEpoch primaryEpoch, LoggedDurabilityRule logged) {
    boolean holdsPromotion =
        primaryEpoch.origin() == PrimaryEpoch.Origin.PROMOTED
            && logged.floor().filter(Floor.FirstWal.class::isInstance).isPresent()
            && r.lineage().holds(r.end(), primaryEpoch.start());
    return logged.floor().filter(f -> holdsFloor(r, f)).isPresent()
        || holdsPromotion
        || (view.state().policy().lossInForce().limitsOnlyLag()
            && logged.stage() == LoggedDurabilityRule.Stage.PENDING);
  }

  private long computeBytesBehind(FailoverCandidate candidate, Position sampled) {
    if (candidate.lineage().holds(candidate.end(), sampled)) {
      return 0;
    }
    if (candidate.common().timeline().equals(sampled.timeline())) {
      return sampled.lsn().bytesSince(candidate.common().lsn());
    }
    // It has not reached the primary's timeline, so it lacks all that was written there.
    PrimaryEpoch last = primaryEpochs.getLast();
    return last.origin() == PrimaryEpoch.Origin.PROMOTED
            && candidate.lineage().holds(candidate.end(), last.start())
        ? sampled.lsn().bytesSince(last.start().lsn())
        : FAR;
  }

  private static boolean holdsFloor(FailoverCandidate r, Floor floor) {
    return switch (floor) {
      case Floor.At(Position at) -> r.lineage().holds(r.end(), at);
      case Floor.FirstWal(var timeline) -> r.lineage().hasReachedTimeline(r.end(), timeline);
      case Floor.Marker(var epoch) -> r.marker().equals(epoch);
    };
  }

  /**
   * Whether the candidate still holds all that was acknowledged under the grant. A grant that it
   * never used counts too: it acknowledged nothing under it. Otherwise a primary that fails before
   * its standbys have attached could not be replaced.
   */
  private boolean isEvidenceFor(FailoverCandidate candidate, SyncStandbyGrant grant) {
    boolean taken = grant.number() <= candidate.memory().token();
    return (candidate.memory().isEvidenceFor(grant.number())
            || safeguards.isOff(STANDBY_DATA_INTACT))
        && (taken || safeguards.isOn(UNUSED_GRANT_COUNTS))
        && (holdsAcknowledged(candidate, grant) || safeguards.isOff(STANDBY_HOLDS_ACKNOWLEDGED))
        && (!isBegun() || !hasLostChosenWal(candidate, grant));
  }

  /**
   * Whether the candidate was chosen after the grant, with more WAL than it has now. The log shows
   * that even to a manager that has just started.
   */
  private boolean hasLostChosenWal(FailoverCandidate candidate, SyncStandbyGrant grant) {
    return primaryEpochs.stream()
        .filter(
            r -> r.origin() == PrimaryEpoch.Origin.PROMOTED && r.primary().equals(candidate.node()))
        .filter(r -> grant.number() < r.grant())
        .anyMatch(r -> !candidate.lineage().holds(candidate.end(), r.start()));
  }

  /**
   * Whether the candidate holds all WAL that was acknowledged under the grant. Another program may
   * have used the standby's name and acknowledged WAL that the standby lacks.
   */
  private boolean holdsAcknowledged(FailoverCandidate candidate, SyncStandbyGrant grant) {
    Position furthest = view.syncReplication().acknowledged().get(grant);
    // Before BEGIN, a standby's last report may be older than its last acknowledgement.
    return furthest == null || !isBegun() || candidate.lineage().holds(candidate.end(), furthest);
  }

  /**
   * Returns every rule by which the primary may have acknowledged a commit. It may have loaded a
   * pending rule without any manager knowing. If 1 of (b) is active and 1 of (b, c) is pending, a
   * commit may be on c alone, so b is not enough.
   */
  private List<LoggedDurabilityRule> listRulesInEffect(PrimaryEpoch primaryEpoch) {
    Pauses pauses = view.state().pauses();
    if (pauses.leavesInDoubt(primaryEpoch)) {
      // Assume the weakest rule. It has no floor, so only the primary's own WAL is complete.
      return List.of(
          new LoggedDurabilityRule(
              pauses.resumedAt(),
              DurabilityRule.NONE_REQUIRED,
              LoggedDurabilityRule.Stage.ACTIVE,
              Optional.empty()));
    }
    // The marker is written after the primary epoch's rule has replaced those of earlier primary
    // epochs.
    boolean marked = candidates.stream().anyMatch(r -> r.marker().equals(primaryEpoch.epoch()));
    return primaryEpoch.listRulesToProve(marked ? List.of(primaryEpoch) : primaryEpochs).stream()
        .filter(r ->
            safeguards.isOn(PROVE_PENDING_RULES) || r.stage() == LoggedDurabilityRule.Stage.ACTIVE)
        .toList();
  }
}
