package dev.primacy.core.preflight;

import dev.primacy.core.cluster.ClusterState;
import dev.primacy.core.evidence.Observation;
import dev.primacy.core.evidence.Verdict;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.operation.Operation;
import dev.primacy.core.operation.OperationRecord;
import dev.primacy.core.speed.Measurement;
import dev.primacy.core.speed.Measurement.Part;
import dev.primacy.core.speed.Measurement.State;
import dev.primacy.core.speed.NodeSpeed;
import dev.primacy.core.units.Amounts;
import dev.primacy.core.view.ClusterView;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Decides whether a primary with a sick volume or cable hands over to a standby (decision 0057).
 *
 * @param node the confirmed primary
 */
public record SickPrimary(ClusterView view, NodeId node) {

  /** Why a sick primary keeps its role. */
  public enum Obstacle {
    /** {@code failover.when_sick} is false. */
    SWITCHED_OFF,
    PAUSED,
    /** Commits wait for fewer standbys than they should, or for none. */
    NOT_SYNCHRONOUS,
    /** A failover would lose something else; see {@link #listLosses}. */
    WOULD_LOSE_DATA,
    /** Another failover for a sickness was not long ago, and has not helped. */
    ALREADY_MOVED,
    /**
     * The successor, or the standbys that its commits would wait for, are missing or not clearly
     * well.
     */
    NO_WELL_SUCCESSOR,
    /** Nobody uses the disks, or they are not slow enough to be worth a failover. */
    HARMLESS,
    /** The sickness may still end by itself. */
    TOO_EARLY
  }

  private static final Duration HARMFUL = Duration.ofMillis(100);
  // Longer than a day, so that a sickness that returns each night counts as one.
  private static final Duration RELAPSE = Duration.ofHours(25);
  // A standby replays this much in a few seconds.
  private static final long LONGEST_REPLAY_BYTES = 256L << 20;

  /** Returns empty unless the confirmed primary is sick, and has not been ordered to stop. */
  public static Optional<SickPrimary> find(ClusterView view) {
    return view.state()
        .primary()
        .filter(node ->
            (view.state().operation() instanceof Operation.Steady
                    || view.state().operation() instanceof Operation.PreparingSwitchover)
                && view.fitness().speedOf(node).isSick())
        .map(node -> new SickPrimary(view, node));
  }

  /** Returns how long a sickness must last; 15 s by default. */
  public Duration limit() {
    return view.times().patience().dividedBy(2);
  }

  /** Returns empty if the failover should begin. */
  public Optional<Obstacle> findObstacle() {
    ClusterState state = view.state();
    if (!state.policy().replacesSickPrimary()) {
      return Optional.of(Obstacle.SWITCHED_OFF);
    }
    if (state.isPaused()) {
      return Optional.of(Obstacle.PAUSED);
    }
    if (state.policy().required() == 0 || state.primaryEpochs().getLast().mayBeAsync()) {
      return Optional.of(Obstacle.NOT_SYNCHRONOUS);
    }
    if (!listLosses().isEmpty()) {
      return Optional.of(Obstacle.WOULD_LOSE_DATA);
    }
    if (findLastSickPrimary(state).isPresent()) {
      return Optional.of(Obstacle.ALREADY_MOVED);
    }
    if (!view.hasVerdict(Verdict.HEALTHY)) {
      return Optional.of(Obstacle.TOO_EARLY); // a late report is no ground for this decision
    }
    if (findTakeover().filter(this::isWell).isEmpty()) {
      return Optional.of(Obstacle.NO_WELL_SUCCESSOR);
    }
    List<Measurement> lasting = view.fitness().speedOf(node).listSickParts(limit());
    if (lasting.isEmpty()) {
      return Optional.of(Obstacle.TOO_EARLY);
    }
    return lasting.stream().anyMatch(this::isHarmful)
        ? Optional.empty()
        : Optional.of(Obstacle.HARMLESS);
  }

  /** Names the slots and the writers' commits that a failover would lose now. */
  public List<String> listLosses() {
    Stream<String> slots =
        findTakeover().stream()
            .flatMap(next ->
                listSlots(node).stream()
                    .filter(slot -> !listSlots(next.candidate()).contains(slot)));
    return Stream.concat(
            view.fitness().conditionOf(node).lostAtFailover().stream(),
            slots.map("the slot "::concat))
        .distinct()
        .toList();
  }

  private List<String> listSlots(NodeId id) {
    return view.findFreshReport(id).map(report -> report.facts().failoverSlots()).orElse(List.of());
  }

  private Optional<ExpectedTakeover> findTakeover() {
    return FailoverReadiness.of(view).flatMap(FailoverReadiness::takeover);
  }

  private boolean isHarmful(Measurement sick) {
    return sick.part() == Part.LINK
        || view.fitness()
            .speedOf(node)
            .commit()
            .filter(commit -> commit.compareTo(HARMFUL) >= 0 || sick.time().compareTo(HARMFUL) >= 0)
            .isPresent();
  }

  /** Without W other well standbys, the successor's commits would wait for a sick node again. */
  private boolean isWell(ExpectedTakeover takeover) {
    NodeId next = takeover.candidate();
    return isWell(next)
        && view.fitness().listNewMajorDefects(next).isEmpty()
        && takeover.followers().stream().filter(id -> isWell(id) && isLinkWell(next, id)).count()
            >= view.state().policy().required();
  }

  private boolean isWell(NodeId id) {
    List<Measurement> volumes = view.fitness().speedOf(id).list(Part.VOLUME);
    return !volumes.isEmpty()
        && volumes.stream().allMatch(m -> m.hasBeen(State.WELL, view.times().stuck()))
        && !view.isStopPlanned(id)
        && !view.lacksFsync(id)
        && FailoverReadiness.keepsUp(view, id)
        && view.runningStandby(id)
            .filter(s -> !s.delayed() && s.unreplayedBytes() <= LONGEST_REPLAY_BYTES)
            .isPresent();
  }

  /** Nodes on one host have no links at all. Otherwise a missing link is one without answers. */
  private boolean isLinkWell(NodeId next, NodeId follower) {
    List<Measurement> links = view.fitness().speedOf(follower).list(Part.LINK);
    return (links.isEmpty() && view.fitness().speedOf(node).list(Part.LINK).isEmpty())
        || links.stream().anyMatch(m -> m.leadsTo(next) && m.state() == State.WELL);
  }

  /**
   * Returns the measurements for {@code explain}: the sick parts, and the same parts of the other
   * nodes.
   */
  public List<Observation> collectEvidence() {
    NodeSpeed own = view.fitness().speedOf(node);
    List<Measurement> sick = own.listSickParts(limit());
    List<Observation> evidence = new ArrayList<>();
    sick.forEach(m ->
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
                  && sick.stream().anyMatch(s -> s.part() == m.part()))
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
   * Whether the sickness has followed the primary role. The count of failovers is then kept, and
   * with it {@link Obstacle#ALREADY_MOVED}.
   */
  public static boolean hasMoveFailed(ClusterView view) {
    return findLastSickPrimary(view.state())
        .flatMap(sick -> view.state().primary().filter(id -> !id.equals(sick)))
        .flatMap(id -> view.fitness().speedOf(id).sinceSick())
        .filter(ago -> ago.compareTo(RELAPSE) < 0 && view.hasOperationLasted(ago))
        .isPresent();
  }

  /**
   * Looks among the failovers that still count for one because of a sickness. Its first attempt may
   * have been superseded.
   */
  private static Optional<NodeId> findLastSickPrimary(ClusterState state) {
    int counted = 0;
    for (OperationRecord past : state.history().reversed()) {
      if (past.outcome() == OperationRecord.Outcome.CONFIRMED
          && past.planned().isEmpty()
          && ++counted > state.failovers()) {
        break;
      }
      if (past.cause().verdict() == Verdict.SICK) {
        return Optional.of(past.cause().node()).filter(_ -> state.failovers() > 0);
      }
    }
    return Optional.empty();
  }
}
