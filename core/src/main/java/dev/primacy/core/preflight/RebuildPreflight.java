package dev.primacy.core.preflight;

import dev.primacy.core.candidate.TimelineNumbers;
import dev.primacy.core.cluster.Node;
import dev.primacy.core.cluster.ReplicatedCommand.OrderRebuild;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.operation.Operation;
import dev.primacy.core.rebuild.RebuildJustification;
import dev.primacy.core.rebuild.RebuildReason;
import dev.primacy.core.report.AgentReport;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.report.ObservedServer.Standby;
import dev.primacy.core.report.ObservedSource;
import dev.primacy.core.safeguard.Safeguard;
import dev.primacy.core.view.ClusterView;
import dev.primacy.core.wal.DivergedWal;
import dev.primacy.core.wal.Lineage;
import dev.primacy.core.wal.Lsn;
import dev.primacy.core.wal.OrderedTimeline;
import dev.primacy.core.wal.Position;
import dev.primacy.core.wal.Timeline;
import dev.primacy.core.wal.Timeline.PossibleLoss;
import java.util.List;
import java.util.Optional;

/**
 * Finds the justification with which the managers may replace a node's data without asking. If
 * there is none, the node keeps them (decision 0053).
 */
public record RebuildPreflight(ClusterView view, NodeId node) {

  /** The history that the node has to follow, and where its WAL ends. */
  private record Target(Lineage lineage, Lsn end) {}

  /** Returns the order to rebuild the node; empty if there is no justification for it. */
  public Optional<OrderRebuild> buildOrder(RebuildReason reason) {
    return findJustification().map(justification -> buildOrder(reason, justification));
  }

  /** Returns the order for a justification that the caller has, such as an operator's request. */
  public OrderRebuild buildOrder(RebuildReason reason, RebuildJustification justification) {
    return new OrderRebuild(
        node,
        reason,
        justification,
        TimelineNumbers.findHighestUnlogged(view, node),
        findDivergedWal());
  }

  /** Whether the node cannot follow, and keeps its data until an operator discards them. */
  public boolean needsConsent() {
    return !view.state().isObserved(node)
        && !isOrdered()
        && (wasStartedAsPrimary() || findDivergedWal().isPresent())
        && findJustification().isEmpty();
  }

  private boolean isOrdered() {
    return view.state()
        .nodes()
        .find(node)
        .flatMap(Node::rebuild)
        .flatMap(
            order -> view.findFreshReport(node).filter(r -> r.memory().rebuilt() < order.order()))
        .isPresent();
  }

  /** Returns the WAL that a rebuild would remove; empty if there is none, or if that is unknown. */
  public Optional<DivergedWal> findDivergedWal() {
    return view.runningStandby(node)
        .flatMap(standby -> findTarget(standby).flatMap(target -> compare(standby, target)));
  }

  private static Optional<DivergedWal> compare(Standby standby, Target target) {
    if (target.lineage().contains(standby.end())) {
      return Optional.empty();
    }
    Position fork = target.lineage().findLastSharedPosition(standby.lineage(), standby.end());
    return Optional.of(
        new DivergedWal(
            fork,
            standby.end().lsn().bytesSince(fork.lsn()),
            Math.max(0, target.end().bytesSince(fork.lsn()))));
  }

  private Optional<Target> findTarget(Standby standby) {
    if (view.state().isStandbyCluster()) {
      return findSourcePrimary()
          .map(source -> new Target(source.lineage().withIdsOf(standby.lineage()), source.end()));
    }
    return view.runningPrimary()
        .map(primary ->
            new Target(view.state().primaryEpochs().getLast().writtenLineage(), primary.flushed()));
  }

  /** Returns the source's primary, if the node reaches it and may copy it. */
  public Optional<ObservedSource.Server> findSourcePrimary() {
    return view.findFreshReport(node)
        .flatMap(r -> r.facts().source())
        .flatMap(ObservedSource::findOnlyPrimary)
        .filter(primary -> primary.isUsableFor(view.state().systemId()));
  }

  /** Returns what allows a rebuild now; empty if nothing does. */
  public Optional<RebuildJustification> findJustification() {
    if (view.state().rebuilds().discardAllowed().contains(node)) {
      return Optional.of(RebuildJustification.RESUME);
    }
    if (findAbsent().isPresent() && !wasStartedAsPrimary()) {
      return Optional.of(RebuildJustification.NO_DATA);
    }
    return view.runningStandby(node)
        .flatMap(
            standby -> findTarget(standby).flatMap(target -> findJustification(standby, target)));
  }

  private Optional<RebuildJustification> findJustification(Standby standby, Target target) {

    Position end = findEndOfCommits(standby);
    if (target.lineage().contains(standby.end()) || target.lineage().contains(end)) {
      return Optional.of(RebuildJustification.PRIMARY_HAS_ALL);
    }
    DivergedWal wal = compare(standby, target).orElseThrow();
    Timeline shared = wal.fork().timeline();
    List<Timeline> own =
        standby.lineage().listTimelinesAfter(shared).stream()
            .filter(t -> !end.timeline().isBelow(t))
            .toList();
    List<Timeline> other = target.lineage().listTimelinesAfter(shared);
    // The node is left behind if it has no timeline of its own, but only more WAL on a timeline
    // that a promotion has ended.
    boolean isLeftBehind = end.timeline().equals(shared) && !other.isEmpty();
    if ((isLeftBehind
            && other.getFirst().isOrdered()
            && other.getFirst().hasPossibleLoss(PossibleLoss.NONE))
        || view.safeguards().isOff(Safeguard.REBUILD_NEEDS_JUSTIFICATION)) {
      return Optional.of(RebuildJustification.NEVER_ACKNOWLEDGED);
    }
    return view.state().isStandbyCluster()
        ? findJustificationOfStandbyCluster(wal, isLeftBehind)
        : findReplacingPromotion(end.timeline(), own, other)
            .flatMap(promotion -> findJustificationOfFailover(promotion, wal));
  }

  /**
   * Finds the justification in a standby cluster. A loss that the source's operator has allowed
   * does not count, because this site may hold the last copy. WAL that this site has handed over is
   * never discarded under the limit, because it is known to hold acknowledged commits.
   */
  private Optional<RebuildJustification> findJustificationOfStandbyCluster(
      DivergedWal wal, boolean isLeftBehind) {
    Operation.Following following = view.state().following().orElseThrow();
    if (following.acceptedForks().contains(wal.fork().lsn())) {
      return Optional.of(RebuildJustification.SITE_FOLLOW);
    }
    if (isLeftBehind
        && wal.bytes() <= view.state().source().maxDataLoss()
        && following.handover().filter(own -> wal.fork().lsn().isBefore(own.end())).isEmpty()) {
      return Optional.of(RebuildJustification.SOURCE_LIMIT);
    }
    return Optional.empty();
  }

  /**
   * Returns the first promotion after the node's last timeline. Its evidence covers only the
   * timelines that these managers have ordered, and none that was begun by hand or at another site.
   */
  private Optional<Timeline> findReplacingPromotion(
      Timeline last, List<Timeline> own, List<Timeline> other) {
    List<Timeline> ordered =
        view.state().timelines().ordered().stream().map(OrderedTimeline::timeline).toList();
    if (!ordered.containsAll(own)) {
      return Optional.empty();
    }
    return other.stream().takeWhile(ordered::contains).filter(last::isBelow).findFirst();
  }

  /**
   * Finds the justification that follows from a promotion. A failover can only estimate its loss,
   * so the real amount is now compared with the limit.
   */
  private Optional<RebuildJustification> findJustificationOfFailover(
      Timeline promotion, DivergedWal wal) {
    if (promotion.hasPossibleLoss(PossibleLoss.WITHIN_LIMIT)) {
      long limit = view.state().policy().lossInForce().maxDataLoss().orElse(Long.MAX_VALUE);
      return wal.bytes() <= limit
          ? Optional.of(RebuildJustification.FAILOVER_LIMIT)
          : Optional.empty();
    }
    return Optional.of(
        promotion.hasPossibleLoss(PossibleLoss.NONE)
            ? RebuildJustification.NEVER_ACKNOWLEDGED
            : RebuildJustification.LOSS_ACCEPTED);
  }

  /**
   * Returns the position after which the node's WAL holds no commit. Discarding the WAL after it
   * needs no further justification.
   */
  private Position findEndOfCommits(Standby standby) {
    return view.findFreshReport(node)
        .flatMap(report -> report.facts().wal().noCommitAfter())
        .map(standby.lineage()::toPosition)
        .orElse(standby.end());
  }

  /**
   * Whether a standby's data were started as a primary. The agent reports such data as absent,
   * because no position distinguishes their WAL from the primary's.
   */
  private boolean wasStartedAsPrimary() {
    return findAbsent().filter(report -> report.facts().systemId().isPresent()).isPresent();
  }

  private Optional<AgentReport> findAbsent() {
    return view.findFreshReport(node).filter(r -> r.server() instanceof ObservedServer.Absent);
  }
}
