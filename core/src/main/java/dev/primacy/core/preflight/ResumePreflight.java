package dev.primacy.core.preflight;

import dev.primacy.core.candidate.OperatorEvidence;
import dev.primacy.core.cluster.Node;
import dev.primacy.core.cluster.ReplicatedCommand;
import dev.primacy.core.cluster.ReplicatedCommand.ResumeCluster.PromotedByHand;
import dev.primacy.core.durability.PrimaryEpoch;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.report.AgentReport;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.report.ObservedSource;
import dev.primacy.core.view.ClusterView;
import dev.primacy.core.wal.Lineage;
import dev.primacy.core.wal.Lsn;
import dev.primacy.core.wal.Position;
import dev.primacy.core.wal.Timeline;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Finds out what was done to the nodes during a pause, and whether it can end without a loss.
 * Afterwards every node must follow the primary, so WAL that the primary lacks would be removed. In
 * a standby cluster, that is the primary of the source.
 *
 * @param node the node whose pause ends; empty for the pause of the cluster
 * @param wantedPrimary a node that the operator has promoted by hand, and wants to keep as primary
 * @param discardAllowed the nodes on which the operator discards whatever the primary lacks
 */
public record ResumePreflight(
    ClusterView view,
    Optional<NodeId> node,
    Optional<NodeId> wantedPrimary,
    List<NodeId> discardAllowed) {

  /** What was found on one node. */
  public enum Finding {
    PRIMARY_RUNS(true),
    /** Its {@code synchronous_standby_names} was changed. */
    PRIMARY_WITH_OTHER_RULE(true),
    PRIMARY_ADOPTED(true),
    /** It is stopped, or runs as a standby. */
    PRIMARY_STOPPED(true),
    STANDBY_RUNS(true),
    STANDBY_STOPPED(true),
    /** It has no data, or their replacement was ordered before the pause. */
    TO_BE_REBUILT(true),
    AGENT_SILENT(false),
    SERVER_SILENT(false),
    OTHER_PRIMARY(false),
    /** It holds WAL that the primary lacks. */
    OWN_WAL(false),
    /** It may hold WAL that the wanted primary lacks. */
    WAL_END_UNKNOWN(false),
    DATA_REPLACED(false),
    FOREIGN_DATA(false),
    /** It is the wanted primary, but does not run as one. */
    NOT_PROMOTED(false),
    /** The old primary answers, but its agent does not. Nothing would stop it. */
    OLD_PRIMARY_UNCONTROLLED(false);

    private final boolean safe;

    Finding(boolean safe) {
      this.safe = safe;
    }

    public boolean isSafe() {
      return safe;
    }
  }

  public ResumePreflight {
    discardAllowed = List.copyOf(discardAllowed);
    if (view.state().isStandbyCluster()) {
      wantedPrimary = Optional.empty();
    }
  }

  /**
   * Returns the nodes whose agents act again after this pause, and any that would be a second
   * primary.
   */
  public List<NodeId> listAffectedNodes() {
    return view.state().nodes().ids().stream()
        .filter(id -> !view.state().isObserved(id))
        .filter(id ->
            node.isPresent()
                ? node.get().equals(id)
                : isPrimary(id) || !view.state().isOutOfService(id) || runsAsPrimary(id))
        .toList();
  }

  private boolean runsAsPrimary(NodeId id) {
    return view.findFreshReport(id)
        .filter(r -> r.server() instanceof ObservedServer.Primary)
        .isPresent();
  }

  /** Whether this is the node whose WAL counts. */
  public boolean isPrimary(NodeId id) {
    return wantedPrimary.map(id::equals).orElseGet(() -> wasPrimary(id));
  }

  private boolean wasPrimary(NodeId id) {
    return !view.state().isStandbyCluster() && id.equals(lastPrimaryEpoch().primary());
  }

  /** Returns the command that ends the pause; empty if that is not safe. */
  public Optional<ReplicatedCommand> buildCommand() {
    if (!listAffectedNodes().stream().allMatch(this::passes)) {
      return Optional.empty();
    }
    return Optional.of(
        node.isPresent()
            ? new ReplicatedCommand.ResumeNode(node.get(), losesOwnWal(node.get()))
            : new ReplicatedCommand.ResumeCluster(
                findManualPromotion(),
                listAffectedNodes().stream().filter(this::losesOwnWal).toList()));
  }

  /**
   * Whether the operator's consent discards this node's own WAL. Resuming without a silent node is
   * no consent to lose the WAL that it may turn out to hold.
   */
  private boolean losesOwnWal(NodeId id) {
    return discardAllowed.contains(id)
        && !view.state().isStandbyCluster()
        && (node.isPresent() || !view.state().isOutOfService(id))
        && (findManualPromotion().isPresent()
            ? !isPrimary(id)
            : List.of(Finding.OTHER_PRIMARY, Finding.OWN_WAL, Finding.DATA_REPLACED)
                .contains(checkNode(id)));
  }

  public boolean passes(NodeId id) {
    Finding finding = checkNode(id);
    return finding.isSafe()
        || (discardAllowed.contains(id)
            && wantedPrimary.filter(id::equals).isEmpty()
            && finding != Finding.FOREIGN_DATA
            && finding != Finding.OLD_PRIMARY_UNCONTROLLED);
  }

  public Finding checkNode(NodeId id) {
    if (node.isPresent() && !view.state().isOutOfService(id)) {
      // The node is not out of service, so its agent has never stopped managing it.
      return Finding.STANDBY_RUNS;
    }
    Optional<AgentReport> report =
        view.observations(id).findFreshReport(view.now(), view.times().failoverDelay());
    if (wantedPrimary.filter(id::equals).isEmpty()
        && report.filter(view::hasDiscardedData).isPresent()) {
      return Finding.TO_BE_REBUILT;
    }
    if (report.filter(view::isForeign).isPresent()) {
      return Finding.FOREIGN_DATA;
    }
    if (report.isPresent() && view.findFreshReport(id).isEmpty()) {
      return Finding.DATA_REPLACED;
    }
    // An agent observes its server after it has saved an order. So a report under an order of the
    // current revision is newer than the last change of the record.
    if (report.filter(r -> r.memory().accepted().index() >= view.state().revision()).isPresent()) {
      return checkData(report.get());
    }
    boolean isReplaced = wasPrimary(id) && !isPrimary(id);
    return isReplaced && OperatorEvidence.isSeenAlive(view, id)
        ? Finding.OLD_PRIMARY_UNCONTROLLED
        : Finding.AGENT_SILENT;
  }

  private Finding checkData(AgentReport report) {
    boolean isPrimary = isPrimary(report.node());
    boolean isEmpty =
        report.server() instanceof ObservedServer.Absent && report.facts().token().isEmpty();
    if (!isPrimary && (isEmpty || isBeingRebuilt(report))) {
      // Missing data are a problem on the old primary, which may have held commits that the wanted
      // primary lacks.
      return wasPrimary(report.node()) ? Finding.DATA_REPLACED : Finding.TO_BE_REBUILT;
    }
    if (isEmpty
        || !report.memory().owns(report.facts().token().orElse(0))
        || (isPrimary
            && findManualPromotion().isEmpty()
            && !report.memory().isEvidenceFor(lastPrimaryEpoch().grant()))) {
      return Finding.DATA_REPLACED;
    }
    return switch (report.server()) {
      case ObservedServer.Unusable _ -> Finding.DATA_REPLACED;
      // Data that are reported as absent here were started without standby.signal.
      case ObservedServer.Absent _ -> Finding.OWN_WAL;
      case ObservedServer.Unresponsive _ -> Finding.SERVER_SILENT;
      case ObservedServer.Primary server ->
          isPrimary ? checkPrimary(server) : Finding.OTHER_PRIMARY;
      case ObservedServer.Standby s ->
          checkWal(report, Optional.of(s.end()), s.settled() || s.receiving() || s.lacksWal());
      case ObservedServer.Down(boolean attached, var end) ->
          attached ? Finding.SERVER_SILENT : checkWal(report, end, end.isPresent());
    };
  }

  private boolean isBeingRebuilt(AgentReport report) {
    return (!ClusterView.isRunning(report.server())
            || view.state().nodes().find(report.node()).filter(Node::hasDrillData).isPresent())
        && wantedPrimary.isEmpty()
        && view.state().nodes().find(report.node()).flatMap(Node::rebuild).isPresent();
  }

  private Finding checkPrimary(ObservedServer.Primary server) {
    if (findManualPromotion().isPresent()) {
      return Finding.PRIMARY_ADOPTED;
    }
    if (!server.lineage().current().equals(lastPrimaryEpoch().timeline())) {
      return Finding.OTHER_PRIMARY;
    }
    return server.standbyNames().equals(lastPrimaryEpoch().newestRule().rule().formatStandbyNames())
        ? Finding.PRIMARY_RUNS
        : Finding.PRIMARY_WITH_OTHER_RULE;
  }

  private Finding checkWal(AgentReport report, Optional<Position> end, boolean isEndKnown) {
    NodeId id = report.node();
    if (wantedPrimary.filter(id::equals).isPresent()) {
      return Finding.NOT_PROMOTED;
    }
    Optional<Position> seen = view.observations(id).furthestPosition();
    Optional<Position> stored =
        report.facts().wal().storedTimeline().map(t -> new Position(t, Lsn.ZERO));
    if (view.state().isStandbyCluster()
        ? hasTimelineOfItsOwn(report)
        : !Stream.of(end, seen, stored).flatMap(Optional::stream).allMatch(this::isKept)) {
      return Finding.OWN_WAL;
    }
    boolean runs = report.server() instanceof ObservedServer.Standby;
    if (isPrimary(id)) {
      boolean isOlder = !runs && end.isPresent() && seen.filter(end.get()::isBefore).isPresent();
      return isOlder ? Finding.DATA_REPLACED : Finding.PRIMARY_STOPPED;
    }
    if (findManualPromotion().isPresent() && !isEndKnown) {
      return Finding.WAL_END_UNKNOWN;
    }
    return runs ? Finding.STANDBY_RUNS : Finding.STANDBY_STOPPED;
  }

  /**
   * Whether WAL that ends here loses nothing by following the primary. A node that has missed a
   * failover may have more of an old timeline, which that failover has already left behind.
   */
  private boolean isKept(Position end) {
    Lineage kept =
        findManualPromotion()
            .map(PromotedByHand::lineage)
            .orElse(lastPrimaryEpoch().writtenLineage());
    return kept.contains(node.isPresent() ? new Position(end.timeline(), Lsn.ZERO) : end);
  }

  /**
   * Whether a node of a standby cluster was promoted by hand, or has followed one that was. After
   * the source's next failovers, the commits on that timeline could be rewound without an
   * operator's consent.
   */
  private boolean hasTimelineOfItsOwn(AgentReport report) {
    Timeline own =
        report
            .server()
            .newestTimeline()
            .or(report.facts().wal()::storedTimeline)
            .orElse(Timeline.FIRST);
    if (own.equals(Timeline.FIRST) || own.isOrdered()) {
      return false;
    }
    if (report.server() instanceof ObservedServer.Down down && down.end().isPresent()) {
      // Only a server that was stopped as a primary reports the end of its WAL.
      return true;
    }
    List<Lineage> histories = listSourceHistories(report.node());
    return !histories.isEmpty()
        && histories.stream()
            .noneMatch(history ->
                report.server() instanceof ObservedServer.Standby standby
                    ? beginsWith(history.withIdsOf(standby.lineage()), standby.lineage())
                    : Stream.concat(
                            history.branches().stream().map(Position::timeline),
                            Stream.of(history.current()))
                        .anyMatch(known -> !known.isOrdered() && known.number() == own.number()));
  }

  private static boolean beginsWith(Lineage history, Lineage part) {
    return history.branches().containsAll(part.branches())
        && history.contains(new Position(part.current(), Lsn.ZERO));
  }

  /**
   * Returns the histories of the source's primaries. If none answers, it returns the histories of
   * the other running standbys.
   */
  private List<Lineage> listSourceHistories(NodeId checked) {
    List<Lineage> ofSource =
        new SitePreflight(view)
            .listSourcePrimaries().stream().map(ObservedSource.Server::lineage).toList();
    return ofSource.isEmpty()
        ? view.state().nodes().ids().stream()
            .filter(id -> !id.equals(checked))
            .flatMap(id -> view.runningStandby(id).stream())
            .map(ObservedServer.Standby::lineage)
            .toList()
        : ofSource;
  }

  private Optional<PromotedByHand> findManualPromotion() {
    return wantedPrimary
        .flatMap(view::findFreshReport)
        .flatMap(r ->
            r.server() instanceof ObservedServer.Primary p
                    && !(r.node().equals(lastPrimaryEpoch().primary())
                        && p.lineage().current().equals(lastPrimaryEpoch().timeline()))
                ? Optional.of(
                    new PromotedByHand(r.node(), view.nextEpoch(), p.lineage(), p.flushed()))
                : Optional.empty());
  }

  private PrimaryEpoch lastPrimaryEpoch() {
    return view.state().primaryEpochs().getLast();
  }
}
