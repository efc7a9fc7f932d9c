package dev.primacy.core.topology;

import dev.primacy.core.cluster.ClusterState;
import dev.primacy.core.cluster.Node;
import dev.primacy.core.decision.RemovedWal;
import dev.primacy.core.evidence.Verdict;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.operation.Operation;
import dev.primacy.core.report.AgentReport;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.topology.ClusterTopology.Phase;
import dev.primacy.core.topology.ClusterTopology.Role;
import dev.primacy.core.view.ClusterView;
import dev.primacy.core.wal.Lsn;
import dev.primacy.core.wal.Position;
import java.util.Comparator;
import java.util.Optional;

/**
 * What is shown of a node: by {@code status}, the status page, the topology and the metrics. An old
 * report is never shown as the present. No decision depends on this.
 *
 * @param end where its WAL ends; empty if unknown
 * @param lag empty if unknown, and for the primary
 */
public record DisplayedNode(
    Role role, State state, Verdict verdict, Optional<Position> end, Optional<Lag> lag) {

  /** What the node does now. */
  public enum State {
    RUNNING,
    /** It was chosen, and is still a standby. */
    PROMOTING,
    /** It runs as primary, but no commit has been acknowledged in the newest epoch. */
    UNCONFIRMED,
    UNEXPECTED_PRIMARY,
    /** Both the standby and the primary report the stream, or a cascading standby gets WAL. */
    STREAMING,
    CATCHING_UP,
    CONNECTING,
    /** A WAL receiver runs, but no primary reports whether it sends anything. */
    UNKNOWN,
    DETACHED,
    REBUILDING,
    /** It takes the writes of a drill. */
    DRILL,
    UNRESPONSIVE,
    DYING,
    DOWN,
    ABSENT,
    UNUSABLE,
    SILENT,
    DUPLICATE,
    RESTORED,
    NOT_ENROLLED,
    FOREIGN;

    public boolean mayReceiveWal() {
      return this == STREAMING || this == CATCHING_UP || this == UNKNOWN;
    }
  }

  /**
   * A standby's lag in bytes as the primary sees it, because only the primary knows where its WAL
   * ends.
   */
  public record Lag(long write, long flush, long replay, ObservedServer.Walsender walsender) {

    public static Optional<Lag> of(ClusterState state, NodeId id, ObservedServer.Primary primary) {

      return DisplayedNode.findWalsender(state, id, primary)
          .map(w -> measure(primary.flushed(), w));
    }

    /**
     * The primary does not see a cascading standby. So its own report is compared with what was
     * known of the primary when that report arrived.
     */
    static Optional<Lag> of(ClusterView view, NodeId id, ObservedServer.Primary primary) {
      return view.runningStandby(id)
          .filter(ObservedServer.Standby::isCascading)
          .map(standby -> ofReport(view.progress(id).primaryEnd(), standby))
          .or(() -> of(view.state(), id, primary));
    }

    public static Lag ofReport(Lsn primaryEnd, ObservedServer.Standby standby) {
      Lsn end = standby.end().lsn();
      return measure(
          primaryEnd.isAfter(end) ? primaryEnd : end,
          new ObservedServer.Walsender("", false, end, end, standby.replayed()));
    }

    static Lag measure(Lsn end, ObservedServer.Walsender w) {
      return new Lag(
          end.bytesSince(w.written()),
          end.bytesSince(w.flushed()),
          end.bytesSince(w.replayed()),
          w);
    }
  }

  public static DisplayedNode of(ClusterView view, NodeId id) {
    Optional<AgentReport> report =
        view.observations(id).findFreshReport(view.now(), view.times().failoverDelay());
    Optional<ObservedServer> server = report.map(AgentReport::server);
    State state =
        report
            .map(r -> determineState(view, id, r))
            .orElse(view.observations(id).duplicate() ? State.DUPLICATE : State.SILENT);
    return new DisplayedNode(
        determineRole(view, id, state, server),
        state,
        determineVerdict(view, id, state, server),
        server.flatMap(ObservedServer::findWalEnd),
        view.state().isObserved(id)
            ? new ObservedNodes(view).computeLag(id)
            : view.runningPrimary()
                .filter(_ -> state != State.CONNECTING && state != State.REBUILDING)
                .flatMap(primary -> Lag.of(view, id, primary)));
  }

  /**
   * Whether a managed cluster lacks a working primary or standby leader. A manager that has just
   * started has no observations yet, and does not claim that.
   */
  public static boolean isLeaderDown(ClusterView view) {
    return view.state()
        .standbyLeader()
        .map(leader ->
            view.observations(leader).report().isPresent() && view.runningStandby(leader).isEmpty())
        .orElseGet(() -> !view.isPrimaryUp() && view.judgement().verdict() != Verdict.UNKNOWN);
  }

  /**
   * Returns the verdict to show for the primary. The managers do not judge the primary of a cluster
   * that they only observe, so that one counts as healthy if its agent says so.
   */
  public static Verdict verdictOnPrimary(ClusterView view) {
    if (!view.state().isObserved()) {
      return view.judgement().toDisplayedVerdict();
    }
    return new ObservedNodes(view).findPrimary().isPresent() ? Verdict.HEALTHY : Verdict.UNKNOWN;
  }

  /**
   * Returns the role as far as the log confirms it. Applications learn of no other primary (I14).
   */
  public static Role confirmedRole(ClusterState state, NodeId id) {
    if (state.isObserved()
        && state.primaryEpochs().isEmpty()
        && !state.isReleasedStandbyCluster()) {
      return Role.UNKNOWN;
    }
    if (state.primaryEpochs().stream()
        .noneMatch(primaryEpoch -> primaryEpoch.primary().equals(id))) {
      return Role.STANDBY;
    }
    return switch (Phase.of(state.operation())) {
      case STEADY, PREPARING_SWITCHOVER, STOPPING_PRIMARY -> Role.PRIMARY;
      case OBSERVING, ADOPTING ->
          state.releasedPrimary().equals(Optional.of(id)) ? Role.PRIMARY : Role.UNKNOWN;
      case FOLLOWING -> Role.STANDBY;
      case CREATED, BOOTSTRAPPING, CHOOSING_PRIMARY, PROMOTING -> Role.UNKNOWN;
    };
  }

  private static Role determineRole(
      ClusterView view, NodeId id, State state, Optional<ObservedServer> server) {
    if (view.state().isObserved()) {
      return new ObservedNodes(view).determineRole(id);
    }
    Role confirmed = confirmedRole(view.state(), id);
    if (confirmed != Role.UNKNOWN) {
      return confirmed;
    }
    if (state == State.UNCONFIRMED) {
      return Role.PRIMARY;
    }
    return state == State.REBUILDING
            || server.filter(ObservedServer.Standby.class::isInstance).isPresent()
        ? Role.STANDBY
        : Role.UNKNOWN;
  }

  private static State determineState(ClusterView view, NodeId id, AgentReport report) {
    if (view.observations(id).isRestored()) {
      return State.RESTORED;
    }
    if (!report.memory().enrolled()) {
      return State.NOT_ENROLLED;
    }
    if (view.isForeign(report)) {
      return State.FOREIGN;
    }
    if (report.server().equals(ObservedServer.Unresponsive.servingDrill())) {
      return State.DRILL;
    }
    if (view.state().nodes().find(id).flatMap(Node::rebuild).isPresent()
        && !view.state().isObserved(id)
        && !(report.server() instanceof ObservedServer.Standby)) {
      return State.REBUILDING;
    }
    return switch (report.server()) {
      case ObservedServer.Absent _ -> State.ABSENT;
      case ObservedServer.Unusable _ -> State.UNUSABLE;
      case ObservedServer.Down down -> down.attached() ? State.DYING : State.DOWN;
      case ObservedServer.Unresponsive _ -> State.UNRESPONSIVE;
      case ObservedServer.Primary _ when view.state().isObserved(id) ->
          new ObservedNodes(view).stateOfPrimary(id);
      case ObservedServer.Standby standby when view.state().isObserved(id) ->
          new ObservedNodes(view).stateOfStandby(id, standby);
      case ObservedServer.Primary _ when !isLastChosenPrimary(view, id) -> State.UNEXPECTED_PRIMARY;
      case ObservedServer.Primary _ ->
          confirmedRole(view.state(), id) == Role.PRIMARY ? State.RUNNING : State.UNCONFIRMED;
      case ObservedServer.Standby standby -> determineStandbyState(view, id, standby);
    };
  }

  /**
   * A running WAL receiver does not prove that the standby streams. A standby that cannot follow
   * its upstream starts a receiver for each attempt.
   */
  private static State determineStandbyState(
      ClusterView view, NodeId id, ObservedServer.Standby standby) {
    if (view.state().operation() instanceof Operation.Promoting && isLastChosenPrimary(view, id)) {
      return State.PROMOTING;
    }
    if (standby.upstream().isEmpty()) {
      return State.DETACHED;
    }
    if (view.state().isStandbyCluster()) {
      if (standby.receiving() && !standby.lacksWal()) {
        return State.STREAMING;
      }
      return standby.upstream().get().equals(ObservedServer.Upstream.ARCHIVE)
          ? State.CATCHING_UP
          : State.CONNECTING;
    }
    if (!standby.receiving() || standby.lacksWal() || RemovedWal.isNeededBy(view, id)) {
      return State.CONNECTING;
    }
    if (standby.isCascading() && view.runningPrimary().isPresent()) {
      return view.isCascading(id) ? State.STREAMING : State.CONNECTING;
    }
    return view.runningPrimary()
        .map(primary ->
            findWalsender(view.state(), id, primary)
                .filter(_ -> primary.lineage().contains(standby.end()))
                .filter(w -> w.streaming() || !view.receivesNoWal(id))
                .map(w -> w.streaming() ? State.STREAMING : State.CATCHING_UP)
                .orElse(State.CONNECTING))
        .orElse(State.UNKNOWN);
  }

  /**
   * Returns the node's walsender, once it has positions. It has none before its standby answers,
   * for example while the standby refuses the timeline.
   */
  private static Optional<ObservedServer.Walsender> findWalsender(
      ClusterState state, NodeId id, ObservedServer.Primary primary) {
    return state
        .nodes()
        .grantOf(id)
        .flatMap(grant ->
            primary
                .findWalsenders(grant.applicationName())
                .filter(w -> !w.replayed().equals(Lsn.ZERO))
                .max(Comparator.comparing(ObservedServer.Walsender::written)));
  }

  private static Verdict determineVerdict(
      ClusterView view, NodeId id, State state, Optional<ObservedServer> server) {
    if (isLastChosenPrimary(view, id)) {
      return view.judgement().toDisplayedVerdict();
    }
    if (state == State.DUPLICATE) {
      return Verdict.DUPLICATE;
    }
    if (state == State.REBUILDING
        || state == State.DRILL
        || view.observations(id).report().isEmpty()) {
      return Verdict.UNKNOWN;
    }
    return server
        .map(seen ->
            switch (seen) {
              case ObservedServer.Standby _, ObservedServer.Primary _ -> Verdict.HEALTHY;
              case ObservedServer.Unresponsive _ -> Verdict.SUSPECTED;
              case ObservedServer.Absent _ -> Verdict.UNKNOWN;
              // The server was stopped cleanly, or is only observed, so that nobody has examined
              // its stop.
              case ObservedServer.Down down
                  when down.end().isPresent() || view.state().isObserved(id) ->
                  Verdict.UNKNOWN;
              // A switchover has drained and stopped the server.
              case ObservedServer.Down _
                  when view.findFreshReport(id)
                      .flatMap(r -> r.facts().stop().drainedWalEnd())
                      .isPresent() ->
                  Verdict.UNKNOWN;
              case ObservedServer.Down _
                  when view.findFreshReport(id)
                      .filter(r -> r.facts().isStoppedByLease())
                      .isPresent() ->
                  Verdict.LEASE_EXPIRED;
              case ObservedServer.Down _, ObservedServer.Unusable _ -> Verdict.CRASHED;
            })
        .orElse(Verdict.SUSPECTED);
  }

  private static boolean isLastChosenPrimary(ClusterView view, NodeId id) {
    return !view.state().primaryEpochs().isEmpty()
        && !view.state().isObserved()
        && view.state().primaryEpochs().getLast().primary().equals(id);
  }
}
