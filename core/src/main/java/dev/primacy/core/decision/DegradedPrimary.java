package dev.primacy.core.decision;

import dev.primacy.core.candidate.FailoverCandidate;
import dev.primacy.core.candidate.FailoverForecast;
import dev.primacy.core.cluster.ClusterState;
import dev.primacy.core.evidence.EpochCause;
import dev.primacy.core.evidence.Observation;
import dev.primacy.core.evidence.Verdict;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.observation.ClientAccess;
import dev.primacy.core.observation.VolumeObservations;
import dev.primacy.core.operation.Operation;
import dev.primacy.core.operation.OperationRecord;
import dev.primacy.core.preflight.ExpectedTakeover;
import dev.primacy.core.preflight.FailoverReadiness;
import dev.primacy.core.preflight.SwitchoverPreflight;
import dev.primacy.core.report.Defect;
import dev.primacy.core.report.HostCondition;
import dev.primacy.core.report.VolumeSample;
import dev.primacy.core.speed.ClientProbeResult;
import dev.primacy.core.speed.Measurement;
import dev.primacy.core.speed.Measurement.Part;
import dev.primacy.core.speed.Measurement.State;
import dev.primacy.core.speed.NodeSpeed;
import dev.primacy.core.units.Amounts;
import dev.primacy.core.view.ClusterView;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The rule for leaving a primary that still runs: its clients are harmed, and a successor would do
 * better (decision 0057).
 *
 * <p>Only a fault of the primary's host counts, because the data and the load would move with the
 * role. A primary that is merely slow still serves, so it keeps the role if a switchover would lose
 * something. A server that cannot write its WAL any more has failed, and gets a failover instead.
 *
 * @param node the confirmed primary
 */
public record DegradedPrimary(ClusterView view, NodeId node, Fault fault) {

  /** What is wrong with the primary's host. */
  public enum Fault {
    /** Clients or the server itself wait for a volume that hangs or refuses writes. */
    STORAGE,
    /** The server cannot start new sessions, or new connections or large packets get lost. */
    LOGINS,
    /** A volume or the network is slow, and load does not explain that. */
    LATENCY
  }

  /** Why a degraded primary keeps its role. */
  public enum Obstacle {
    /** {@code failover.when_degraded} is false. */
    SWITCHED_OFF,
    PAUSED,
    /** The move would lose something; see {@link #listLosses}. */
    WOULD_LOSE_DATA,
    /** The managers have left another running primary not long ago. */
    ALREADY_MOVED,
    /** The standbys have the same fault, or could not take over. */
    NO_BETTER_SUCCESSOR,
    /** Clients hardly wait for the slow volume or network. */
    HARMLESS,
    /** The fault may still end by itself. */
    TOO_EARLY
  }

  private static final Duration HARMFUL_LATENCY_THRESHOLD = Duration.ofMillis(100);
  // Longer than a day, so that a degradation that returns each night counts as one.
  private static final Duration RECURRENCE_WINDOW = Duration.ofHours(25);

  /** Returns empty unless the confirmed primary is degraded, and has not been ordered to stop. */
  public static Optional<DegradedPrimary> find(ClusterView view) {
    Operation operation = view.state().operation();
    if (!(operation instanceof Operation.Steady
        || operation instanceof Operation.PreparingSwitchover)) {
      return Optional.empty();
    }
    return view.state()
        .primary()
        .flatMap(
            node -> findFault(view, node).map(fault -> new DegradedPrimary(view, node, fault)));
  }

  private static Optional<Fault> findFault(ClusterView view, NodeId node) {
    // Storage that hangs can freeze the server before any volume counts as failed.
    if (view.hasVerdict(Verdict.STORAGE_HUNG)
        || (view.hasVerdict(Verdict.FROZEN)
            && view.observations(node).volumes().listSlow(view.now(), view.times()).stream()
                .anyMatch(volume -> volume.isEssential() && volume.stalledFor().isPositive()))) {
      return Optional.of(Fault.STORAGE);
    }
    if (view.hasVerdict(Verdict.REFUSES_CLIENTS)) {
      return Optional.of(Fault.LOGINS);
    }
    return view.fitness().speedOf(node).isDegraded()
        ? Optional.of(Fault.LATENCY)
        : Optional.empty();
  }

  /** Returns the verdict and the evidence that the move records. */
  EpochCause buildCause() {
    return fault == Fault.LATENCY
        ? new EpochCause(node, Verdict.DEGRADED, collectMeasurements())
        : new EpochCause(node, view.judgement().verdict(), view.judgement().evidence());
  }

  /**
   * Returns how long the fault must last while a better successor is available; by default 10 s for
   * storage and for WAL that does not get through, and otherwise 15 s.
   */
  public Duration limit() {
    return fault == Fault.STORAGE || (fault == Fault.LOGINS && isWalCutOff(view, node))
        ? view.times().progressTimeout()
        : view.times().busyTimeout().dividedBy(2);
  }

  /**
   * Whether large packets get lost at the address for replication, and commits have already waited
   * for the standbys for as long as a drain may take. An old report cannot show that they still do.
   */
  static boolean isWalCutOff(ClusterView view, NodeId primary) {
    String address =
        view.state().nodes().find(primary).orElseThrow().settings().replicationAddress();
    return view.isReportCurrent(primary)
        && view.syncReplication()
            .unacknowledged()
            .filter(wal ->
                view.now().since(wal.since()).compareTo(view.times().faultStopTimeout()) >= 0)
            .isPresent()
        && view.fitness()
            .clientAccessOf(primary)
            .findNetworkFault()
            .filter(fault -> fault.losesLargePackets() && fault.address().equals(address))
            .isPresent();
  }

  /** Returns empty if the move should begin. */
  public Optional<Obstacle> findObstacle() {
    if (view.state().isPaused()) {
      return Optional.of(Obstacle.PAUSED);
    }
    if (canWriteWal() && !view.state().policy().failoverWhenDegraded()) {
      return Optional.of(Obstacle.SWITCHED_OFF);
    }
    if (fault == Fault.LATENCY && !listLosses().isEmpty()) {
      return Optional.of(Obstacle.WOULD_LOSE_DATA);
    }
    if (canWriteWal() && hasJustMoved()) {
      return Optional.of(Obstacle.ALREADY_MOVED);
    }
    if (fault == Fault.LATENCY && !view.hasVerdict(Verdict.HEALTHY)) {
      return Optional.of(Obstacle.TOO_EARLY); // a late report does not justify this decision
    }
    if (listBetterSuccessors(view.times().responseTimeout()).isEmpty() || !isReplaceable()) {
      return Optional.of(Obstacle.NO_BETTER_SUCCESSOR);
    }
    // Hosts recover from a shared fault one by one, and the primary may be the last.
    if (!hasLasted() || listBetterSuccessors(limit()).isEmpty()) {
      return Optional.of(Obstacle.TOO_EARLY);
    }
    return areClientsHarmed() ? Optional.empty() : Optional.of(Obstacle.HARMLESS);
  }

  /** Returns the best successor; empty if the primary cannot write WAL any more. */
  Optional<NodeId> findSwitchoverTarget() {
    return listBetterSuccessors(limit()).stream()
        .filter(_ -> canWriteWal())
        .min(buildTargetComparator());
  }

  /**
   * Whether the primary can still commit. With a storage fault, it can only if the failed volume
   * holds just a tablespace.
   */
  private boolean canWriteWal() {
    List<VolumeSample> harmful =
        view.observations(node).volumes().listHarmful(view.now(), view.times());
    return fault != Fault.STORAGE
        || (view.runningPrimary().isPresent()
            && !harmful.isEmpty()
            && !view.hasStalledVolume(node));
  }

  /**
   * Whether a failover or a switchover could get its evidence. In a switchover, the primary's own
   * agent confirms the stop, which is the fence. A target that is ready gets all WAL, so it need
   * not be within the limits on data loss beforehand.
   */
  private boolean isReplaceable() {
    // With one of these faults, a switchover will probably end as a failover.
    if (!canWriteWal()
        || findNetworkFault()
            .filter(found -> found.losesLargePackets() || view.findFreshReport(node).isEmpty())
            .isPresent()) {
      return Failover.isReplaceable(view);
    }
    List<FailoverCandidate> potential = FailoverCandidate.listPotential(view);
    return FailoverReadiness.mayOneBePromoted(view, potential)
        && (new FailoverForecast(view, potential).isComplete()
            || listBetterSuccessors(view.times().responseTimeout()).stream()
                .anyMatch(id -> SwitchoverPreflight.findFirstProblem(view, id).isEmpty()));
  }

  /**
   * Whether the managers have recently replaced another running primary for a fault. Load can
   * exceed a limit on every host, such as that on processes, and then looks like a fault of each
   * new primary's host. The symptoms may differ from host to host, so an earlier move for any fault
   * counts.
   */
  private boolean hasJustMoved() {
    return findLastMove(view.state())
        .filter(last ->
            !view.hasOperationLasted(view.state().policy().budget().resetAfter())
                || (fault == Fault.LATENCY && last.verdict() == Verdict.DEGRADED)
                || (fault == Fault.LOGINS && haveLoginsFailedTwice(view)))
        .isPresent();
  }

  /**
   * Whether the last two primaries were both left because they refused clients. Two hosts can break
   * one after the other, but a third with that fault shows that it follows the role.
   */
  private static boolean haveLoginsFailedTwice(ClusterView view) {
    return !view.hasOperationLasted(RECURRENCE_WINDOW)
        && view.state().history().reversed().stream()
                .filter(past -> past.outcome() == OperationRecord.Outcome.CONFIRMED)
                .limit(2)
                .filter(past -> past.cause().verdict() == Verdict.REFUSES_CLIENTS)
                .count()
            == 2;
  }

  private boolean hasLasted() {
    return switch (fault) {
      // The verdict on storage is given only after the fault has lasted long enough.
      case STORAGE -> true;
      case LOGINS -> view.fitness().clientProbeOf(node).lasting().compareTo(limit()) >= 0;
      case LATENCY -> !view.fitness().speedOf(node).listDegradedParts(limit()).isEmpty();
    };
  }

  /**
   * Whether the fault harms clients. Only latency needs a check, because the verdicts on storage
   * and logins already rest on what clients see.
   */
  private boolean areClientsHarmed() {
    if (fault != Fault.LATENCY) {
      return true;
    }
    NodeSpeed speed = view.fitness().speedOf(node);
    boolean waitsForStorage =
        view.observations(node).volumes().listSlow(view.now(), view.times()).stream()
            .anyMatch(volume -> volume.clientWait().compareTo(HARMFUL_LATENCY_THRESHOLD) >= 0);
    boolean losesPackets = speed.retransmits() && speed.commit().isPresent();
    return speed
            .commit()
            .filter(latency -> latency.compareTo(HARMFUL_LATENCY_THRESHOLD) >= 0)
            .isPresent()
        || speed.listDegradedParts(limit()).stream()
            .anyMatch(slow -> slow.part() == Part.LINK ? losesPackets : waitsForStorage);
  }

  /** Lists the standbys that could take over, and have been free of the fault for {@code time}. */
  private List<NodeId> listBetterSuccessors(Duration time) {
    Stream<NodeId> standbys = listPromotable();
    Stream<NodeId> better =
        switch (fault) {
          case STORAGE -> standbys.filter(id -> hasBetterStorage(id, time));
          case LOGINS ->
              standbys.filter(id -> admitsClients(id, time) && wouldSuccessorHaveStandbys());
          case LATENCY ->
              findTakeover()
                  .filter(takeover -> isHealthy(takeover, time))
                  .map(ExpectedTakeover::candidate)
                  .stream();
        };
    return better.toList();
  }

  /**
   * Whether the successor would have enough standbys without this host. Sessions that are open here
   * still commit, but no commit could succeed if the successor depended on a standby that refuses
   * logins.
   */
  private boolean wouldSuccessorHaveStandbys() {
    return FailoverReadiness.of(view)
        .flatMap(FailoverReadiness::blocker)
        .filter(FailoverReadiness.Blocker.TOO_FEW_TO_ACKNOWLEDGE::equals)
        .isEmpty();
  }

  /**
   * A standby whose tablespace hangs is still better than a primary whose data or WAL volume does.
   */
  private boolean hasBetterStorage(NodeId id, Duration time) {
    VolumeObservations own = view.observations(node).volumes();
    VolumeObservations other = view.observations(id).volumes();
    List<VolumeSample> harmful = own.listHarmful(view.now(), view.times());
    if (!harmful.isEmpty() && harmful.stream().noneMatch(VolumeSample::isEssential)) {
      return !other.wasStalledWithin(time, view.now());
    }
    // If none of the primary's volumes has failed yet, they are only slow. A standby with a slow
    // volume is then no better.
    boolean areBothSlow =
        harmful.isEmpty()
            && Stream.of(own, other)
                .allMatch(volumes ->
                    volumes.listSlow(view.now(), view.times()).stream()
                        .anyMatch(VolumeSample::isEssential));
    return !areBothSlow && !other.wasEssentialStalledWithin(time, view.now());
  }

  /** Names what a move would lose now, and what an operator's switchover would ask about. */
  public List<String> listLosses() {
    List<String> losses = new ArrayList<>(view.fitness().conditionOf(node).lostAtFailover());
    findTakeover()
        .map(ExpectedTakeover::candidate)
        .ifPresent(next -> {
          List<String> copies = listSlots(next);
          copies.stream().map(HostCondition::describePhysicalSlot).forEach(losses::remove);
          listSlots(node).stream()
              .filter(slot -> !copies.contains(slot))
              .forEach(slot -> losses.add("the slot " + slot));
          if (!view.fitness().listDefects(next, Defect.Kind.ARCHIVE_AT_RISK).isEmpty()) {
            losses.add("WAL that is not archived yet");
          }
        });
    return losses.stream().distinct().toList();
  }

  private List<String> listSlots(NodeId id) {
    return view.findFreshReport(id).map(report -> report.facts().failoverSlots()).orElse(List.of());
  }

  private Optional<ExpectedTakeover> findTakeover() {
    return listPromotable()
        .min(
            Comparator.comparing((NodeId id) -> !isHealthy(id, view.times().responseTimeout()))
                .thenComparing(buildTargetComparator()))
        .map(id -> ExpectedTakeover.ofSwitchover(view, id));
  }

  private Stream<NodeId> listPromotable() {
    return FailoverCandidate.listPotential(view).stream()
        .map(FailoverCandidate::node)
        .filter(id -> !id.equals(node) && view.state().nodes().mayBePromoted(id));
  }

  /** Only a standby that streams from the primary itself can get all WAL in a switchover. */
  private Comparator<NodeId> buildTargetComparator() {
    return Comparator.comparing((NodeId id) -> view.isCascading(id))
        .thenComparing(id -> !FailoverReadiness.keepsUp(view, id))
        .thenComparing(SwitchoverPreflight.buildTargetComparator(view))
        .thenComparingInt(id -> -listSlots(id).size())
        .thenComparing(id -> SwitchoverPreflight.findFirstProblem(view, id).isPresent());
  }

  /**
   * Without W other healthy standbys, the successor's commits would wait for a degraded node again.
   */
  private boolean isHealthy(ExpectedTakeover takeover, Duration time) {
    NodeId next = takeover.candidate();
    return isHealthy(next, time)
        && !mayBeLineBetweenZones()
        && view.fitness().listNewMajorDefects(next).isEmpty()
        && takeover.followers().stream()
                .filter(id -> isHealthy(id, time) && isLinkHealthy(next, id))
                .count()
            >= view.state().policy().synchronousStandbys();
  }

  /**
   * Whether the slow links may all be the one network line to the only other zone. The applications
   * may be in the primary's zone, and after a move their queries would cross that slow line.
   */
  private boolean mayBeLineBetweenZones() {
    return areAllOthersInOneOtherZone()
        && view.fitness().speedOf(node).listDegradedParts(Duration.ZERO).stream()
            .allMatch(slow -> slow.part() == Part.LINK);
  }

  private boolean admitsClients(NodeId id, Duration time) {
    if (findNetworkFault().isEmpty()) {
      return view.fitness().clientProbeOf(id).hasSucceededFor(time);
    }
    // While commits work, applications in the primary's zone may still get in.
    boolean mayBeFirewallBetweenZones =
        areAllOthersInOneOtherZone()
            && view.fitness().clientAccessOf(node).findCurrentOwnState()
                == ClientProbeResult.State.SUCCEEDED;
    return !mayBeFirewallBetweenZones
        && view.fitness().clientAccessOf(id).hasSucceededFor(time, node);
  }

  private boolean areAllOthersInOneOtherZone() {
    List<String> others =
        view.state().nodes().ids().stream()
            .filter(id -> !id.equals(node))
            .map(this::zoneOf)
            .distinct()
            .toList();
    return others.size() == 1 && !others.contains(zoneOf(node));
  }

  private Optional<ClientAccess.NetworkFault> findNetworkFault() {
    return view.fitness().clientAccessOf(node).findNetworkFault();
  }

  private String zoneOf(NodeId id) {
    return view.state().nodes().find(id).orElseThrow().settings().zone();
  }

  private boolean isHealthy(NodeId id, Duration time) {
    List<Measurement> volumes = view.fitness().speedOf(id).list(Part.VOLUME);
    return !volumes.isEmpty()
        && volumes.stream().allMatch(m -> m.hasBeen(State.HEALTHY, time))
        && !view.isStopPlanned(id)
        && !view.lacksFsync(id)
        && FailoverReadiness.keepsUp(view, id)
        && view.runningStandby(id)
            .filter(s -> !s.delayed() && s.unreplayedBytes() <= ClusterView.MAX_REPLAY_BYTES)
            .isPresent();
  }

  /**
   * Whether the network from the follower to the next primary is healthy. Nodes that share one host
   * measure no links at all. In other clusters, a missing measurement means that the peer did not
   * answer.
   */
  private boolean isLinkHealthy(NodeId next, NodeId follower) {
    List<Measurement> links = view.fitness().speedOf(follower).list(Part.LINK);
    return (links.isEmpty() && view.fitness().speedOf(node).list(Part.LINK).isEmpty())
        || links.stream().anyMatch(m -> m.leadsTo(next) && m.state() == State.HEALTHY);
  }

  /** Returns the slow parts, and the same parts of the other nodes, for {@code explain}. */
  private List<Observation> collectMeasurements() {
    NodeSpeed own = view.fitness().speedOf(node);
    List<Measurement> degraded = own.listDegradedParts(limit());
    List<Observation> evidence = new ArrayList<>();
    degraded.forEach(m ->
        evidence.add(
            buildObservation(
                node, m.describe() + ", for " + Amounts.formatMillis(m.lasting().toMillis()))));
    own.commit()
        .ifPresent(time ->
            evidence.add(buildObservation(node, "a commit takes " + Amounts.formatLatency(time))));
    for (NodeId other : view.state().nodes().ids()) {
      view.fitness().speedOf(other).measurements().stream()
          .filter(m ->
              !other.equals(node)
                  && !m.leadsTo(node)
                  && degraded.stream().anyMatch(s -> s.part() == m.part()))
          .forEach(m -> evidence.add(buildObservation(other, m.describe())));
    }
    return evidence;
  }

  private Observation buildObservation(NodeId by, String words) {
    long ago =
        view.observations(by).report().map(heard -> view.now().millisSince(heard.at())).orElse(0L);
    return new Observation("agent " + by, Observation.Seen.MEASURED, ago, "", words);
  }

  /**
   * Whether the new primary has become degraded too, after its predecessor was replaced for that,
   * or a fault of logins has followed the role. The count of failovers is then not reset, so that
   * {@link Obstacle#ALREADY_MOVED} prevents another move.
   */
  public static boolean hasMoveFailed(ClusterView view) {
    return haveLoginsFailedTwice(view)
        || findLastMove(view.state())
            .filter(cause -> cause.verdict() == Verdict.DEGRADED)
            .map(EpochCause::node)
            .flatMap(degraded -> view.state().primary().filter(id -> !id.equals(degraded)))
            .flatMap(id -> view.fitness().speedOf(id).sinceDegraded())
            .filter(ago -> ago.compareTo(RECURRENCE_WINDOW) < 0 && view.hasOperationLasted(ago))
            .isPresent();
  }

  /**
   * Returns the cause of the last switchover for a fault, unless the count of failovers has been
   * reset since. If a failover has superseded that switchover, the two count as one.
   */
  private static Optional<EpochCause> findLastMove(ClusterState state) {
    int counted = 0;
    for (OperationRecord past : state.history().reversed()) {
      if (past.isSwitchoverForFault()) {
        int needed = past.outcome() == OperationRecord.Outcome.SUPERSEDED ? counted : counted + 1;
        return state.failovers().count() >= Math.max(1, needed)
            ? Optional.of(past.cause())
            : Optional.empty();
      }
      if (past.outcome() == OperationRecord.Outcome.CONFIRMED
          && past.planned().isEmpty()
          && past.forced().isEmpty()) {
        counted++;
      }
    }
    return Optional.empty();
  }
}
