package dev.primacy.core.decision;

import dev.primacy.core.candidate.FailoverBackoff;
import dev.primacy.core.candidate.FailoverCandidate;
import dev.primacy.core.candidate.PrimaryChoiceResult;
import dev.primacy.core.candidate.UnfollowedPrimary;
import dev.primacy.core.cluster.ClusterState;
import dev.primacy.core.cluster.Node;
import dev.primacy.core.durability.PrimaryEpoch;
import dev.primacy.core.evidence.Completeness;
import dev.primacy.core.evidence.PrimaryChoice;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.operation.Operation.ChoosingPrimary;
import dev.primacy.core.report.AgentReport;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.view.ClusterView;
import dev.primacy.core.view.SwitchoverTarget;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * A choice that has its evidence, but is not committed yet. It tells {@link BetterChoiceWait} what
 * this choice lacks, and which other nodes may still become candidates.
 *
 * @param candidates the nodes that have detached so far
 */
record ProvisionalChoice(
    ClusterView view,
    ChoosingPrimary begun,
    List<FailoverCandidate> candidates,
    PrimaryChoice choice) {

  /** Whether the chosen node would have too few synchronous standbys to acknowledge a commit. */
  boolean lacksStandbys() {
    return choice.followers().size() < choice.required();
  }

  /** Whether the chosen node lacks WAL that was seen, and only the limit on the lag allows that. */
  boolean losesKnownWal() {
    return view.state().policy().lossInForce().limitsOnlyLag()
        && choice.completeness().stream()
            .anyMatch(c -> c instanceof Completeness.FloorHeld held && held.distanceBytes() > 0);
  }

  boolean isDelayed() {
    return view.isDelayed(chosen());
  }

  boolean isInspectionOutdated() {
    return view.fitness().conditionOf(chosen()).outdated();
  }

  /**
   * Whether the failover waits for the crashed primary to restart. If that node is already a
   * candidate and still not the choice, waiting changes nothing.
   */
  boolean isCrashedPrimaryExpected() {
    return FailoverBackoff.findRestartingPrimary(view, begun)
        .filter(crashed -> !crashed.equals(chosen()))
        .filter(crashed -> candidates.stream().noneMatch(c -> c.node().equals(crashed)))
        .isPresent();
  }

  /** Whether a node is on its way that would let commits go on, or that holds the missing WAL. */
  boolean isStandbyOrWalExpected() {
    return listOtherNodesInService()
        .filter(node -> !choice.followers().contains(node))
        .filter(node -> !isStoppedForSwitchover(node))
        .filter(node -> holdsMissingWal(node) || couldLetCommitsGoOn(node))
        .filter(node -> !UnfollowedPrimary.isPassedOver(view, begun, node))
        .flatMap(node -> view.findFreshReport(node).stream())
        .filter(report -> !view.hasDiscardedData(report))
        .anyMatch(this::isOnItsWay);
  }

  /**
   * Whether the node is the old primary, stopped for a switchover. The choice does not wait for it:
   * it can follow the new primary without a rewind, and starting it first would take longer.
   */
  private boolean isStoppedForSwitchover(NodeId node) {
    return begun.isPlanned()
        && view.state().primaryEpochs().getLast().primary().equals(node)
        && view.findFreshReport(node).filter(ProvisionalChoice::isDown).isPresent();
  }

  private boolean holdsMissingWal(NodeId node) {
    return node.equals(oldPrimary()) && losesKnownWal();
  }

  /** Whether the node could acknowledge the commits of the chosen one, or the reverse. */
  private boolean couldLetCommitsGoOn(NodeId node) {
    if (view.isDelayed(node)) {
      return false;
    }
    return view.canAcknowledgeFor(chosen(), node) || isWorthSwappingRolesWith(node);
  }

  /**
   * Whether the node should become primary instead, with the chosen one as its standby. That is
   * worth a long wait only if tags or zones leave the chosen one too few standbys for ever.
   */
  private boolean isWorthSwappingRolesWith(NodeId node) {
    if (!mayBePromoted(node) || !view.canAcknowledgeFor(node, chosen())) {
      return false;
    }
    List<NodeId> all = view.state().nodes().ids();
    boolean onlyItHasStandbys =
        view.hasStandbysAmong(all, node) && !view.hasStandbysAmong(all, chosen());
    return onlyItHasStandbys || !view.hasOperationLasted(view.times().responseTimeout());
  }

  boolean isPreferredNodeExpected() {
    return begun
        .preferred()
        .or(() -> PrimaryChoiceResult.findPrimaryStoppedInPause(view))
        .filter(node -> !node.equals(chosen()) && !SwitchoverTarget.isLostIn(view))
        .flatMap(view::findReportEvenIfLate)
        .filter(report -> isLate(report) || mayBecomeCandidate(report))
        .filter(report -> !hasFailedToStart(report))
        .isPresent();
  }

  boolean isPreferredAgentReconnecting() {
    return begun.preferred().filter(this::isReconnecting).isPresent();
  }

  /** Whether a node is on its way that would change the choice, or keep it from losing commits. */
  boolean isBetterNodeExpected() {
    if (!isPromotion() || begun.isPlanned()) {
      return false;
    }
    List<NodeId> expected =
        view.listFreshReports()
            .filter(this::isOnItsWay)
            .map(AgentReport::node)
            .filter(node -> !view.state().isOutOfService(node))
            .toList();
    // Any node is better than a delayed standby, even one whose server must start first.
    if (isDelayed() && expected.stream().anyMatch(this::mayBePromoted)) {
      return true;
    }
    List<FailoverCandidate> standbys =
        FailoverCandidate.listPotential(view).stream()
            .filter(c -> expected.contains(c.node()) && view.runningStandby(c.node()).isPresent())
            .toList();
    if (standbys.isEmpty()) {
      return false;
    }
    boolean mayLoseCommits = choice.completeness().stream().anyMatch(Completeness::mayLoseCommits);
    return mayLoseCommits || wouldChangeWith(standbys);
  }

  private boolean wouldChangeWith(List<FailoverCandidate> more) {
    List<FailoverCandidate> all = Stream.concat(candidates.stream(), more.stream()).toList();
    return PrimaryChoiceResult.rank(view, begun, all)
        .findBest()
        .filter(best -> !best.node().equals(chosen()) || !best.end().equals(choice.position()))
        .isPresent();
  }

  boolean hasAlternative() {
    return listAlternatives().findAny().isPresent();
  }

  boolean isFitterNodeExpected() {
    return listAlternatives()
        .filter(report -> view.fitness().isFitter(report.node(), chosen()))
        .anyMatch(this::mayBecomeCandidate);
  }

  /** Lists the nodes that could be promoted instead, if the chosen one has a defect. */
  private Stream<AgentReport> listAlternatives() {
    if (!isPromotion() || begun.preferred().equals(Optional.of(chosen()))) {
      return Stream.empty();
    }
    return listOtherNodesInService()
        .filter(this::mayBePromoted)
        .flatMap(node -> view.findFreshReport(node).stream())
        .filter(report -> !report.facts().isBlockedByTrouble());
  }

  /**
   * Whether only another primary can have enough standbys, and an agent is reconnecting. Its node
   * may be that primary, or one of its standbys.
   */
  boolean isNodeWithStandbysExpected() {
    List<NodeId> survivors =
        view.state().nodes().ids().stream()
            .filter(node -> !node.equals(oldPrimary()))
            .filter(node -> view.observations(node).connected() || isReconnecting(node))
            .toList();
    if (begun.isPlanned() || hasStandbysAmong(survivors, chosen())) {
      return false;
    }
    boolean anotherHasStandbys =
        survivors.stream()
            .filter(this::mayBePromoted)
            .anyMatch(n -> hasStandbysAmong(survivors, n));
    return anotherHasStandbys && survivors.stream().anyMatch(this::isReconnecting);
  }

  /**
   * Whether enough of these nodes could acknowledge the commits of this primary. The count is
   * compared with the W of this choice, which a fallback may have set below the policy's W.
   */
  private boolean hasStandbysAmong(List<NodeId> nodes, NodeId primary) {
    return nodes.stream().filter(node -> view.canAcknowledgeFor(primary, node)).count()
        >= choice.required();
  }

  /**
   * Whether no other node than the old primary could acknowledge commits soon. A promotion would
   * then not bring writes back. It would only make the old primary diverge, and writes would wait
   * for a whole clone (decision 0009).
   */
  boolean needsOldPrimaryAsStandby() {
    ClusterState state = view.state();
    boolean wasNeverConfirmed = state.primaryEpochs().size() > 1;
    boolean mayFallBack = state.asyncFallbackDelay().isPresent();
    if (begun.preferred().isPresent() || wasNeverConfirmed || mayFallBack) {
      return false;
    }
    long otherStandbys =
        listOtherNodesInService()
            .filter(node -> !node.equals(oldPrimary()))
            .flatMap(node -> view.findFreshReport(node).stream())
            .filter(ProvisionalChoice::hasServerThatCanRun)
            .count();
    return otherStandbys < choice.required() && couldOldPrimaryBecomeStandby();
  }

  /**
   * Whether the old primary could become a synchronous standby of the chosen node. That includes a
   * silent host, which may only be rebooting, and a host with a hung volume, which may recover.
   */
  private boolean couldOldPrimaryBecomeStandby() {
    return view.state().nodes().find(oldPrimary()).flatMap(Node::rebuild).isEmpty()
        && view.canAcknowledgeFor(chosen(), oldPrimary())
        && view.findFreshReport(oldPrimary()).map(this::hasYetToDetach).orElse(true);
  }

  /** Whether the node is about to become a candidate, and its agent reports nothing in the way. */
  private boolean isOnItsWay(AgentReport report) {
    return mayBecomeCandidate(report) && !hasTroubleThatEndsWait(report);
  }

  /** A wait that may save asynchronous commits ends early only for a server that cannot start. */
  private boolean hasTroubleThatEndsWait(AgentReport report) {
    if (choice.completeness().stream().anyMatch(Completeness.FloorHeld.class::isInstance)) {
      return isDown(report)
          && report.facts().trouble().filter(found -> found.kind().isFailedStep()).isPresent();
    }
    return report.facts().isBlockedByTrouble();
  }

  private boolean mayBecomeCandidate(AgentReport report) {
    return hasYetToDetach(report) && !view.hasFailedVolume(report.node());
  }

  /** Whether the node has data, but has not reported the final end of its WAL in this epoch. */
  private boolean hasYetToDetach(AgentReport report) {
    return switch (report.server()) {
      case ObservedServer.Down _, ObservedServer.Unresponsive _, ObservedServer.Primary _ -> true;
      case ObservedServer.Standby s ->
          !s.isDetached() || !s.settled() || !report.obeys(view.state().epoch(), begun.index());
      case ObservedServer.Absent _, ObservedServer.Unusable _ -> false;
    };
  }

  private static boolean hasServerThatCanRun(AgentReport report) {
    return switch (report.server()) {
      case ObservedServer.Absent _, ObservedServer.Unusable _ -> false;
      case ObservedServer.Down _ -> !hasFailedToStart(report);
      case ObservedServer.Standby _, ObservedServer.Primary _, ObservedServer.Unresponsive _ ->
          true;
    };
  }

  /**
   * Whether the server is down, and its agent reports a problem that blocks it. Such a server will
   * fail again, whereas a server that runs in spite of a problem may only be slow.
   */
  private static boolean hasFailedToStart(AgentReport report) {
    return isDown(report) && report.facts().isBlockedByTrouble();
  }

  private static boolean isDown(AgentReport report) {
    return report.server() instanceof ObservedServer.Down;
  }

  private boolean isLate(AgentReport report) {
    return view.findFreshReport(report.node()).isEmpty();
  }

  private boolean isReconnecting(NodeId node) {
    return !view.observations(node).connected()
        && !view.observations(node).isSilentFor(view.now(), view.times().responseTimeout());
  }

  private Stream<NodeId> listOtherNodesInService() {
    return view.state().nodes().ids().stream()
        .filter(node -> !node.equals(chosen()) && !view.state().isOutOfService(node));
  }

  private boolean mayBePromoted(NodeId node) {
    return view.state().nodes().mayBePromoted(node);
  }

  /** Whether a standby would be promoted, rather than the old primary reinstated. */
  private boolean isPromotion() {
    return choice.origin() == PrimaryEpoch.Origin.PROMOTED;
  }

  private NodeId chosen() {
    return choice.candidate();
  }

  private NodeId oldPrimary() {
    return begun.cause().node();
  }
}
