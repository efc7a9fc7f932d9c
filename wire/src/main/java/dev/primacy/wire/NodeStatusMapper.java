package dev.primacy.wire;

import dev.primacy.api.v1.NodeStanding;
import dev.primacy.api.v1.NodeStatus;
import dev.primacy.api.v1.Role;
import dev.primacy.core.cluster.ClusterState;
import dev.primacy.core.cluster.Lsn;
import dev.primacy.core.cluster.Node;
import dev.primacy.core.cluster.NodeId;
import dev.primacy.core.cluster.Position;
import dev.primacy.core.cluster.Verdict;
import dev.primacy.core.decision.ClusterView;
import dev.primacy.core.decision.FailoverReadiness;
import dev.primacy.core.decision.LimitComparison;
import dev.primacy.core.decision.RemovedWal;
import dev.primacy.core.node.AgentReport;
import dev.primacy.core.node.ObservedServer;
import dev.primacy.core.observation.NodeObservations;
import java.util.Optional;

/** Converts the state of one node to the API message for operators. */
public final class NodeStatusMapper {

  private static final long KILOBYTE = 1024;
  private static final String EXEMPTED =
      "synchronous_commit is lowered for a role or a database: its commits wait for no standby,"
          + " and a failover may lose them; to undo that, run: ";

  private static final String WAL_REMOVED =
      "the primary has removed WAL that this node still needs, so it cannot follow; its data are"
          + " replaced by a copy as soon as no commit depends on them";

  private NodeStatusMapper() {}

  static NodeStatus of(ClusterView view, NodeId id, Optional<FailoverReadiness> readiness) {
    Node node = view.state().nodes().find(id).orElseThrow();
    NodeObservations sight = view.sight(id);
    NodeStatus.Builder builder =
        NodeStatus.newBuilder()
            .setName(id.name())
            .setAddress(node.settings().address())
            .setRole(isPrimary(view, id) ? Role.ROLE_PRIMARY : Role.ROLE_STANDBY)
            .setState(state(view, id, node))
            .setVerdict(ApiEnums.VERDICT.write(verdict(view, id)))
            .setSyncStandby(isAcknowledger(view, id));
    node.grant().ifPresent(a -> builder.setSyncStandbyGrant(a.number()));
    node.rebuild().ifPresent(r -> builder.setRebuild(ApiEnums.REBUILD_REASON.write(r.reason())));
    sight
        .report()
        .ifPresent(h -> {
          AgentReport report = h.report();
          builder
              .setPromisedEpoch(report.promised().number())
              .setReportedMillisAgo(Math.max(0, view.now().millisSince(h.at())));
          builder
              .setIncarnation(report.facts().incarnation())
              .addAllSettings(ServerSettingsMapper.write(report.facts().settings().findings()))
              .addAllSettings(ServerSettingsMapper.write(LimitComparison.of(view, id)));
          report
              .facts()
              .copying()
              .ifPresent(c ->
                  builder
                      .setCopiedBytes(c.doneKilobytes() * KILOBYTE)
                      .setCopyTotalBytes(c.totalKilobytes() * KILOBYTE));
          end(report.server())
              .ifPresent(
                  end -> builder.setTimeline(end.timeline().number()).setLsn(end.lsn().toString()));
        });
    problem(view, id).ifPresent(builder::setTrouble);
    lag(view, id, node, builder);
    readiness
        .map(r -> r.obstacles().get(id))
        .map(ApiEnums.TAKEOVER_OBSTACLE::write)
        .ifPresent(builder::setTakeoverObstacle);
    return builder.build();
  }

  /** Returns the last problem on the node's host, in words. */
  public static Optional<String> problem(ClusterView view, NodeId id) {
    return view.sight(id)
        .report()
        .flatMap(h -> missingMemory(view, id).or(() -> trouble(view, h.report())));
  }

  /** Says what an agent without a state file waits for. */
  private static Optional<String> missingMemory(ClusterView view, NodeId id) {
    return view.isMemoryExpected(id)
        ? Optional.of(
            ("its agent finds no state file (agent.state_dir): perhaps a volume is mounted late."
                    + " After %d s, the node joins as a new one, and its data prove no commit any"
                    + " more")
                .formatted(view.memoryPatience().toSeconds()))
        : Optional.empty();
  }

  private static Optional<String> trouble(ClusterView view, AgentReport report) {
    if (RemovedWal.isNeededBy(view, report.node())) {
      return Optional.of(WAL_REMOVED);
    }
    return report.server() instanceof ObservedServer.Unusable(String reason)
        ? Optional.of(reason)
        : report.facts().trouble().or(() -> report.facts().exemptions().map(EXEMPTED::concat));
  }

  public static boolean isPrimary(ClusterView view, NodeId id) {
    return view.state().confirmed().filter(r -> r.primary().equals(id)).isPresent();
  }

  private static boolean isAcknowledger(ClusterView view, NodeId id) {
    return view.state().reign().filter(r -> r.rules().getFirst().rule().names(id)).isPresent();
  }

  private static Verdict verdict(ClusterView view, NodeId id) {
    boolean inCharge =
        !view.state().reigns().isEmpty() && view.state().reigns().getLast().primary().equals(id);
    if (inCharge) {
      return view.judgement().verdict();
    }
    NodeObservations sight = view.sight(id);
    if (sight.duplicate()) {
      return Verdict.DUPLICATE;
    }
    Optional<AgentReport> report = sight.fresh(view.now(), view.times().silent());
    if (report.isEmpty()) {
      return sight.report().isEmpty() ? Verdict.UNKNOWN : Verdict.SUSPECTED;
    }
    return switch (report.get().server()) {
      case ObservedServer.Standby _, ObservedServer.Primary _ -> Verdict.HEALTHY;
      case ObservedServer.Unresponsive _ -> Verdict.SUSPECTED;
      case ObservedServer.Down _, ObservedServer.Absent _, ObservedServer.Unusable _ ->
          Verdict.CRASHED;
    };
  }

  public static String state(ClusterView view, NodeId id, Node node) {
    NodeObservations sight = view.sight(id);
    Optional<AgentReport> report = sight.fresh(view.now(), view.times().silent());
    if (sight.duplicate()) {
      return "duplicate";
    }
    if (report.isEmpty()) {
      return "silent";
    }
    if (sight.isRestored()) {
      return "restored";
    }
    if (!report.get().memory().born()) {
      return "newborn";
    }
    if (view.isForeign(report.get())) {
      return "foreign";
    }
    return node.rebuild().isPresent() && !(report.get().server() instanceof ObservedServer.Standby)
        ? "rebuilding"
        : state(view, id, node, report.get().server());
  }

  private static String state(ClusterView view, NodeId id, Node node, ObservedServer server) {
    return switch (server) {
      case ObservedServer.Absent _ -> "absent";
      case ObservedServer.Unusable _ -> "unusable";
      case ObservedServer.Down(boolean attached, _) -> attached ? "dying" : "down";
      case ObservedServer.Unresponsive _ -> "unresponsive";
      case ObservedServer.Primary _ ->
          view.state().primary().filter(id::equals).isPresent() ? "running" : "unexpected_primary";
      case ObservedServer.Standby s when s.upstream().isEmpty() -> "detached";
      // The WAL receiver of a standby that lacks WAL starts again and again.
      case ObservedServer.Standby s ->
          s.receiving()
                  && !s.lacksWal()
                  && !RemovedWal.isNeededBy(view, id)
                  && !isUnknownToPrimary(view, id, node)
              ? "streaming"
              : "connecting";
    };
  }

  /**
   * Returns whether the primary has no connection from this standby. A standby whose login is
   * refused has a WAL receiver all the same: a new one for each attempt.
   */
  private static boolean isUnknownToPrimary(ClusterView view, NodeId id, Node node) {
    return node.grant().isPresent()
        && view.runningPrimary().isPresent()
        && walsender(view, id, node).isEmpty();
  }

  private static Optional<Position> end(ObservedServer server) {
    return switch (server) {
      case ObservedServer.Standby s -> Optional.of(s.end());
      case ObservedServer.Primary p -> Optional.of(p.end());
      case ObservedServer.Absent _,
          ObservedServer.Unusable _,
          ObservedServer.Down _,
          ObservedServer.Unresponsive _ ->
          Optional.empty();
    };
  }

  /**
   * Sets the lag as the primary sees it, because only the primary knows how far its own WAL goes.
   */
  private static void lag(ClusterView view, NodeId id, Node node, NodeStatus.Builder builder) {
    walsender(view, id, node)
        .ifPresent(w -> {
          Lsn end = view.runningPrimary().orElseThrow().flushed();
          builder
              .setLagBytes(end.bytesSince(w.replayed()))
              .setWriteLagBytes(end.bytesSince(w.written()))
              .setFlushLagBytes(end.bytesSince(w.flushed()))
              .setReplayLagBytes(end.bytesSince(w.replayed()))
              .setLagMillis(w.lag().replay().orElse(0L));
        });
  }

  /** Returns the running primary's walsender for a standby; empty if there is none. */
  public static Optional<ObservedServer.Walsender> walsender(
      ClusterView view, NodeId id, Node node) {
    return isPrimary(view, id)
        ? Optional.empty()
        : node.grant()
            .flatMap(a -> view.runningPrimary().flatMap(p -> p.walsender(a.applicationName())));
  }

  /** Returns what an agent needs for the health checks of load balancers. */
  public static NodeStanding standing(
      ClusterState state, NodeId node, Optional<AgentReport> ofPrimary) {
    NodeStanding.Builder standing =
        NodeStanding.newBuilder()
            .setEpoch(state.epoch().number())
            .setConfirmedPrimary(
                state
                    .confirmed()
                    .filter(r -> r.epoch().equals(state.epoch()) && r.primary().equals(node))
                    .isPresent())
            .setSyncStandby(
                state.reign().filter(r -> r.newestRule().rule().names(node)).isPresent());
    if (ofPrimary.isPresent()
        && ofPrimary.get().server() instanceof ObservedServer.Primary primary) {
      state
          .nodes()
          .grantOf(node)
          .flatMap(grant -> primary.walsender(grant.applicationName()))
          .ifPresent(w ->
              standing.setWriteLagBytes(Math.max(0, primary.flushed().bytesSince(w.written()))));
    }
    return standing.build();
  }
}
