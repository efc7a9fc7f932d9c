package dev.primacy.core.decision;

import dev.primacy.core.cluster.ClusterState;
import dev.primacy.core.cluster.Node;
import dev.primacy.core.cluster.ZonePromise;
import dev.primacy.core.durability.PrimaryEpoch;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.observation.StreamProgress;
import dev.primacy.core.operation.Operation;
import dev.primacy.core.order.Goal;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.report.ObservedServer.Standby;
import dev.primacy.core.report.ObservedServer.Upstream;
import dev.primacy.core.view.ClusterView;
import dev.primacy.core.wal.Timeline;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Chooses from which server a standby with the tag {@code upstream} streams (decision 0038).
 *
 * <p>The choice is not logged, because no evidence rests on it. A node that any rule in effect
 * names streams from the primary. To move there from another standby, it must detach and have its
 * history checked.
 */
public record Upstreams(ClusterView view) {
  private static final int MAX_DOUBLINGS = 6;

  /** Returns the standby that the node is to stream from; empty for the primary. */
  Optional<NodeId> chooseFor(NodeId id) {
    List<NodeId> choices = view.state().upstreamTags().listPossibleUpstreams(id);
    if (choices.isEmpty() || isNeededForCommits(id)) {
      return Optional.empty();
    }
    Optional<Upstream> ordered = findOrderedUpstream(id);
    Optional<NodeId> present = ordered.flatMap(this::findStandbyAt).filter(choices::contains);
    if (present.isEmpty() && ordered.filter(upstream -> !upstream.isStandby()).isEmpty()) {
      return choices.stream().filter(upstream -> mayFollow(id, upstream)).findFirst();
    }
    if (present.filter(upstream -> hasFailed(upstream, id)).isPresent()) {
      return Optional.empty(); // the fault may lie with this node, so it tries no other standby yet
    }
    return choices.stream()
        .takeWhile(better -> !present.equals(Optional.of(better)))
        .filter(better -> isWorthMoving(id, better))
        .findFirst()
        .or(() -> present);
  }

  /**
   * Whether the node should wait a moment before it streams. After a change of primary, its
   * upstream is attached at the same time, and a whole site would otherwise connect to the primary.
   */
  boolean awaitsUpstream(NodeId id) {
    return !view.hasOperationLasted(view.times().responseTimeout())
        && findOrderedUpstream(id).isEmpty()
        && view.state().upstreamTags().listPossibleUpstreams(id).stream()
            .anyMatch(upstream -> view.runningStandby(upstream).isPresent())
        && !isNeededForCommits(id)
        && chooseFor(id).isEmpty();
  }

  /**
   * Whether a durability rule that may be in effect names the node, or commits lack a synchronous
   * standby and need this node as a substitute.
   */
  public boolean isNeededForCommits(NodeId id) {
    PrimaryEpoch last = view.state().primaryEpochs().getLast();
    if (last.rules().stream().anyMatch(logged -> logged.rule().includes(id))) {
      return true;
    }
    int required = view.state().policy().synchronousStandbys();
    // A delayed standby could not change its upstream later without losing its delay.
    boolean mustDecideNow =
        view.isDelayed(id)
            && view.state().operation() instanceof Operation.Promoting
            && last.newestRule().rule().syncStandbys().size() < last.newestRule().rule().required();
    boolean waits =
        lacksSyncStandbysFor(view.times().progressTimeout())
            || ((mustDecideNow || lacksSyncStandbysFor(view.times().syncStandbyTimeout()))
                && chooseFirstSubstitutes(last).contains(id));
    ZonePromise zones = new ZonePromise(view.state());
    boolean inRightZone = zones.allows(last.primary(), id);
    boolean weakened =
        (last.newestRule().rule().required() < required && zones.allowsNow(last.primary(), id))
            || (inRightZone && zones.hasFallenBack());
    return view.canAcknowledge(id)
        && (inRightZone || zones.mayFallBack())
        && (waits
            || (inRightZone
                && view.hasOperationLasted(view.times().progressTimeout())
                && countUsableStandbys(last) < required)
            || (weakened
                && view.hasOperationLasted(view.times().responseTimeout())
                && countUntaggedStandbys(last.primary()) < required));
  }

  private boolean lacksSyncStandbysFor(Duration time) {
    return view.syncReplication()
        .shortSince()
        .filter(at -> view.now().since(at).compareTo(time) >= 0)
        .isPresent();
  }

  /**
   * Returns the W cascading standbys that move to the primary first when commits lack a standby.
   * The others wait longer, so that a short fault does not connect a whole site to the primary.
   */
  private List<NodeId> chooseFirstSubstitutes(PrimaryEpoch last) {
    ZonePromise zones = new ZonePromise(view.state());
    return view.state().nodes().ids().stream()
        .filter(id -> view.state().hasUpstreamTag(id) && !last.newestRule().rule().includes(id))
        .filter(id -> view.canAcknowledge(id))
        .filter(id -> view.runningStandby(id).isPresent() && !isUnfit(id))
        .sorted(Comparator.comparing(id -> !zones.allows(last.primary(), id)))
        .limit(view.state().policy().synchronousStandbys())
        .toList();
  }

  /**
   * Counts the standbys that a rule could keep without a further substitute. One whose agent is
   * dead still acknowledges commits, but is no evidence in a failover.
   */
  private long countUsableStandbys(PrimaryEpoch last) {
    return new ZonePromise(view.state())
        .filterAllowed(last.primary(), view.state().nodes().ids()).stream()
            .filter(id -> !id.equals(last.primary()))
            .filter(id -> !view.state().hasUpstreamTag(id) || last.newestRule().rule().includes(id))
            .filter(id -> view.canAcknowledge(id))
            .filter(id ->
                !view.observations(id).isSilentFor(view.now(), view.times().progressTimeout()))
            .count();
  }

  /** Counts the running standbys that may enter a rule, and follow no other standby. */
  private long countUntaggedStandbys(NodeId primary) {
    return new ZonePromise(view.state())
        .filterAllowed(primary, view.state().nodes().ids()).stream()
            .filter(
                id -> !view.state().hasUpstreamTag(id) && !view.state().pauses().isNodePaused(id))
            .filter(id -> view.canAcknowledge(id) && isAttached(id))
            .count();
  }

  /**
   * Returns the standby that has this address; empty for the primary, or a server without agent.
   */
  public Optional<NodeId> findStandbyAt(Upstream upstream) {
    return view.state().nodes().byId().entrySet().stream()
        .filter(e -> upstream.isStandby())
        .filter(e -> e.getValue().settings().replicationAddress().equals(upstream.address()))
        .map(Map.Entry::getKey)
        .findFirst();
  }

  /** Returns what the node was told under its present grant, and so in this epoch. */
  private Optional<Upstream> findOrderedUpstream(NodeId id) {
    return view.findFreshReport(id)
        .flatMap(report ->
            report.memory().goal() instanceof Goal.BeStandby goal
                    && view.state().nodes().grantOf(id).equals(Optional.of(goal.grant()))
                ? Optional.of(Upstream.of(goal))
                : Optional.empty());
  }

  /**
   * Whether the node runs with the upstream that was ordered under its present grant. Its history
   * was then checked in this epoch, because each epoch has new grants, and an agent checks before
   * it uses one.
   */
  private boolean isAttached(NodeId id) {
    return findOrderedUpstream(id).isPresent()
        && view.runningStandby(id).flatMap(Standby::upstream).equals(findOrderedUpstream(id));
  }

  /**
   * Whether a standby may get a new follower. One that was attached in an earlier epoch may still
   * receive from a fenced primary, and would pass that on after the follower's history was checked.
   */
  private boolean mayFollow(NodeId id, NodeId upstream) {
    Timeline timeline = view.state().primaryEpochs().getLast().timeline();
    long behind = view.progress(id).end().bytesSince(view.progress(upstream).end());
    return isAttached(upstream)
        && view.isUsualLag(behind)
        && !isUnfit(upstream)
        && view.runningStandby(upstream)
            .filter(s -> s.end().timeline().equals(timeline))
            .isPresent()
        && view.progress(upstream).steadySince().isPresent();
  }

  /** Whether the upstream is known to send nothing, or may send WAL of another history. */
  private boolean isUnfit(NodeId upstream) {
    ClusterState state = view.state();
    return state.pauses().isNodePaused(upstream)
        || state.nodes().find(upstream).flatMap(Node::rebuild).isPresent()
        || view.observations(upstream).isRestored()
        || view.findFreshReport(upstream)
            .filter(report ->
                switch (report.server()) {
                  case Standby standby -> !NodeProvisioning.isOnHistory(view, standby);
                  case ObservedServer.Unresponsive _ -> false;
                  case ObservedServer.Primary _,
                      ObservedServer.Down _,
                      ObservedServer.Absent _,
                      ObservedServer.Unusable _ ->
                      true;
                })
            .isPresent();
  }

  /** A silent agent alone is no failure: its server may send WAL as before. */
  private boolean hasFailed(NodeId upstream, NodeId follower) {
    Duration limit =
        view.findFreshReport(upstream).isEmpty()
            ? view.times().responseTimeout()
            : view.times().progressTimeout();
    return isUnfit(upstream) || view.progress(follower).isStalledFor(limit);
  }

  /**
   * Whether the node should move to this upstream, which must have streamed steadily for a while.
   * That time doubles with each of the node's {@link StreamProgress#fallbacks}, because the
   * upstream may be flapping, or unreachable from this node.
   */
  private boolean isWorthMoving(NodeId id, NodeId upstream) {
    StreamProgress own = view.progress(id);
    StreamProgress other = view.progress(upstream);
    Duration wait =
        view.times()
            .progressTimeout()
            .multipliedBy(1L << Math.clamp(own.fallbacks() - 1, 0, MAX_DOUBLINGS));
    return mayFollow(id, upstream)
        && other.isSteadyFor(wait, view.now())
        && (own.fallbacks() == 0 || view.now().since(own.orderedSince()).compareTo(wait) >= 0);
  }

  /** Returns the standby that the node streams from; empty for the primary. */
  public Optional<NodeId> findCurrentUpstream(NodeId id) {
    return view.runningStandby(id)
        .flatMap(ObservedServer.Standby::upstream)
        .flatMap(this::findStandbyAt);
  }
}
