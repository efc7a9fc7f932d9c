package dev.primacy.manager.diagnostics;

import static dev.primacy.api.v1.NodeState.NODE_STATE_CATCHING_UP;
import static dev.primacy.api.v1.NodeState.NODE_STATE_CONNECTING;
import static dev.primacy.api.v1.NodeState.NODE_STATE_DETACHED;
import static dev.primacy.api.v1.NodeState.NODE_STATE_DRILL;
import static dev.primacy.api.v1.NodeState.NODE_STATE_DUPLICATE;
import static dev.primacy.api.v1.NodeState.NODE_STATE_SILENT;
import static dev.primacy.api.v1.NodeState.NODE_STATE_UNEXPECTED_PRIMARY;
import static dev.primacy.api.v1.NodeState.NODE_STATE_UNRESPONSIVE;
import static dev.primacy.manager.diagnostics.DiagnosticCode.DELAYED_STANDBY_REPLAYS;
import static dev.primacy.manager.diagnostics.DiagnosticCode.NODE_OBSERVED;
import static dev.primacy.manager.diagnostics.DiagnosticCode.STANDBY_NOT_READY;
import static dev.primacy.manager.diagnostics.DiagnosticCode.STANDBY_NOT_STREAMING;
import static dev.primacy.manager.diagnostics.DiagnosticCode.UNEXPECTED_PRIMARY;

import dev.primacy.api.v1.ClusterStatus;
import dev.primacy.api.v1.Diagnostic;
import dev.primacy.api.v1.NodeStatus;
import dev.primacy.api.v1.Phase;
import dev.primacy.api.v1.RebuildReason;
import dev.primacy.api.v1.Rejoin;
import dev.primacy.api.v1.RejoinStep;
import dev.primacy.api.v1.ReplayPace;
import dev.primacy.api.v1.Role;
import dev.primacy.api.v1.TakeoverObstacle;
import dev.primacy.api.v1.Verdict;
import dev.primacy.core.units.Amounts;
import dev.primacy.wire.EnumMapping;
import java.util.Optional;
import java.util.Set;

/** Says why a standby could not replace the primary now. */
record StandbyDiagnostics(ClusterStatus cluster, NodeStatus node) {
  static final String CANNOT_TAKE_OVER = "cannot take over";
  private static final String SEE_LOG = "see its PostgreSQL log";
  // A WAL receiver that waits for its disk keeps its connection, and logs nothing.
  private static final String CHECK_STREAM =
      "it is stalled or disconnected, so check its disk, its PostgreSQL log, and then the network";
  private static final Set<RejoinStep> LONG_STEPS =
      Set.of(
          RejoinStep.REJOIN_STEP_REPLAYING,
          RejoinStep.REJOIN_STEP_REWINDING,
          RejoinStep.REJOIN_STEP_CLONING,
          RejoinStep.REJOIN_STEP_CATCHING_UP);

  static Optional<Diagnostic> find(ClusterStatus cluster, NodeStatus node) {
    String name = node.getName();
    if (ObservedClusterDiagnostics.isObserved(cluster)) {
      return Optional.empty();
    }
    if (node.getObserved()) {
      boolean isPrimary = node.getState() == NODE_STATE_UNEXPECTED_PRIMARY;
      return Optional.of(
          (isPrimary ? UNEXPECTED_PRIMARY : NODE_OBSERVED)
              .createFor(
                  name,
                  name
                      + " is only observed, because Primacy has neither made nor adopted its data"
                      + (isPrimary ? ", and it runs as a second primary" : ""),
                  "to keep its data: primacy adopt %1$s; to replace its data with a clone: primacy reinit %1$s %2$s"
                      .formatted(cluster.getName(), name)));
    }
    if (node.getKeepsData() && !node.getAgentPaused()) {
      // SiteDiagnostics has the advice for a site that has diverged from its source.
      return cluster.getPhase() == Phase.PHASE_FOLLOWING && node.hasDivergedWal()
          ? Optional.empty()
          : Optional.of(new StandbyDiagnostics(cluster, node).explainKeptData());
    }
    if (node.getRole() != Role.ROLE_STANDBY
        || (cluster.getSite().hasDrill() && node.getState() == NODE_STATE_DRILL)) {
      return Optional.empty();
    }
    StandbyDiagnostics standby = new StandbyDiagnostics(cluster, node);
    if (node.getState() == NODE_STATE_UNEXPECTED_PRIMARY) {
      return Optional.of(standby.explainSecondPrimary());
    }
    if (node.getTakeoverObstacle() == TakeoverObstacle.TAKEOVER_OBSTACLE_PROMOTION_FORBIDDEN
        && Set.of(NODE_STATE_CONNECTING, NODE_STATE_DETACHED).contains(node.getState())) {
      return Optional.of(
          standby
              .findDelay()
              .orElse(
                  markAsSymptom(
                      STANDBY_NOT_STREAMING.createWithSubject(
                          name, "does not receive WAL", CHECK_STREAM))));
    }
    return isObstacle(node.getTakeoverObstacle())
        ? Optional.of(standby.explainObstacle())
        : Optional.empty();
  }

  /**
   * Adds the possible causes that the node's agent may report, so that this diagnostic counts as
   * their symptom.
   */
  private static Diagnostic markAsSymptom(Diagnostic found) {
    return Diagnostics.addPossibleCauses(
        found,
        "volume_hung",
        "node_error",
        "no_wal_received",
        "server_crashed",
        "disk_full",
        "server_not_ready");
  }

  /**
   * Whether the standby has an obstacle to a takeover. A pause or a tag does not count, because the
   * operator has chosen it.
   */
  static boolean isObstacle(TakeoverObstacle obstacle) {
    return obstacle != TakeoverObstacle.TAKEOVER_OBSTACLE_UNSPECIFIED
        && obstacle != TakeoverObstacle.TAKEOVER_OBSTACLE_PAUSED
        && obstacle != TakeoverObstacle.TAKEOVER_OBSTACLE_PROMOTION_FORBIDDEN
        && obstacle != TakeoverObstacle.TAKEOVER_OBSTACLE_NEVER_SYNC_STANDBY;
  }

  private Diagnostic explainKeptData() {
    String wal =
        node.hasDivergedWal()
            ? "%s of WAL after %s"
                .formatted(
                    Amounts.formatBytes(node.getDivergedWal().getBytes()),
                    node.getDivergedWal().getFork().getLsn())
            : "WAL";
    return buildDiagnostic(
        "it has %s that the primary lacks, and keeps its data, because that may hold acknowledged commits"
            .formatted(wal),
        "save the rows that you need from it, then discard its diverged WAL: primacy reinit %s %s"
            .formatted(cluster.getName(), node.getName()));
  }

  private Diagnostic explainSecondPrimary() {
    if (cluster.getPhase() == Phase.PHASE_FOLLOWING) {
      return UNEXPECTED_PRIMARY.createWithSubject(
          node.getName(),
          "runs as a primary, although this is a standby cluster",
          "keep applications away from it; its agent stops it, unless it is paused");
    }
    return UNEXPECTED_PRIMARY.createWithSubject(
        node.getName(),
        "%s: it runs as a primary, although the managers chose %s"
            .formatted(CANNOT_TAKE_OVER, cluster.getPrimary()),
        (PauseDiagnostics.isPaused(cluster)
                ? "see: primacy resume %s --dry-run"
                : "see: primacy explain %s")
            .formatted(cluster.getName()));
  }

  private Diagnostic explainObstacle() {
    Rejoin rejoin = node.getDetails().getRejoin();
    if (Rejoins.isAdvancing(node)) {
      return buildDiagnostic("it " + Rejoins.describe(rejoin), "wait");
    }
    if (node.getTrouble().isEmpty() && LONG_STEPS.contains(rejoin.getStep())) {
      Rejoin.Builder stalled = rejoin.toBuilder();
      stalled.getProgressBuilder().clearMillisLeft();
      return buildSymptom(
          "it %s, but has made no progress for over a minute"
              .formatted(Rejoins.describe(stalled.build())),
          "check its disk, its network and its PostgreSQL log, and type on its host: journalctl -t primacy-agent");
    }
    // A node leaves its stream before its rebuild begins.
    TakeoverObstacle obstacle =
        node.getTakeoverObstacle() == TakeoverObstacle.TAKEOVER_OBSTACLE_NOT_STREAMING
                && node.getRebuild() != RebuildReason.REBUILD_REASON_UNSPECIFIED
            ? TakeoverObstacle.TAKEOVER_OBSTACLE_BEING_REBUILT
            : node.getTakeoverObstacle();
    return switch (obstacle) {
      case TAKEOVER_OBSTACLE_AGENT_SILENT -> explainMissingReport();
      case TAKEOVER_OBSTACLE_VOLUME_HUNG ->
          buildSymptom("one of its volumes takes no writes", "repair its storage");
      case TAKEOVER_OBSTACLE_BEING_REBUILT ->
          node.getTrouble().isEmpty()
              ? buildDiagnostic(
                  "it waits for a rewind or a clone", "if this lasts, see its agent's log")
              : buildSymptom(
                  "its rebuild is held up by the error that its agent reports",
                  "remove the cause of that error");
      case TAKEOVER_OBSTACLE_SERVER_NOT_RUNNING -> explainStoppedServer();
      case TAKEOVER_OBSTACLE_NOT_STREAMING ->
          node.getState() == NODE_STATE_CATCHING_UP
              ? buildDiagnostic("it still fetches older WAL", "wait until it has caught up")
              : findDelay().orElseGet(this::explainMissingStream);
      case TAKEOVER_OBSTACLE_NOT_SYNC_STANDBY ->
          buildDiagnostic(
              "commits do not wait for it yet", "Primacy adds it when it has caught up");
      case TAKEOVER_OBSTACLE_SETTINGS_TOO_LOW ->
          buildDiagnostic(
              "one of its settings is lower than the primary's, so it replays no more WAL",
              "type: primacy restart %s --node %s".formatted(cluster.getName(), node.getName()));
      case TAKEOVER_OBSTACLE_PAUSED,
          TAKEOVER_OBSTACLE_PROMOTION_FORBIDDEN,
          TAKEOVER_OBSTACLE_NEVER_SYNC_STANDBY,
          TAKEOVER_OBSTACLE_UNSPECIFIED,
          UNRECOGNIZED ->
          throw new IllegalArgumentException(node.getTakeoverObstacle() + " is no obstacle");
    };
  }

  private Diagnostic explainMissingReport() {
    if (node.getState() == NODE_STATE_DUPLICATE) {
      return buildDiagnostic("two agents claim to be this node", "stop the wrong one");
    }
    if (node.getState() != NODE_STATE_SILENT) {
      return buildDiagnostic(
          "the managers do not trust its agent's reports (%s)".formatted(formatState()),
          "if this lasts, see its agent's log");
    }
    return node.getVerdict() == Verdict.VERDICT_SUSPECTED
            || node.getVerdict() == Verdict.VERDICT_UNREACHABLE
        ? buildDiagnostic(
            "its agent is silent, and its host may be down or cut off",
            "if the host runs: systemctl start primacy-agent")
        : buildDiagnostic(
            "its agent is silent",
            "if it is stopped, start it on its host: systemctl start primacy-agent");
  }

  private Diagnostic explainStoppedServer() {
    String symptom =
        node.getState() == NODE_STATE_UNRESPONSIVE
            ? "its PostgreSQL server does not answer"
            : "its PostgreSQL server is not running (%s)".formatted(formatState());
    return PauseDiagnostics.isPaused(cluster)
        ? buildDiagnostic(symptom, "end the pause, or start it by hand")
        : buildSymptom(symptom, SEE_LOG);
  }

  private Diagnostic explainMissingStream() {
    String symptom = "it does not receive WAL from " + describeUpstream();
    return node.getReplayBacklogBytes() > 0 && WriteGapDiagnostics.findReplay(node).isPresent()
        ? buildDiagnostic(symptom, "it connects only when it has replayed its WAL")
        : buildSymptom(symptom, CHECK_STREAM);
  }

  /**
   * Reports a delayed standby that has not connected yet. After a start, PostgreSQL replays all its
   * WAL before it connects, and observes the apply delay meanwhile. An operator cannot fix that.
   * Any harm to a failover is reported as a separate problem.
   */
  private Optional<Diagnostic> findDelay() {
    ReplayPace pace = node.getDetails().getReplayPace();
    if (!pace.getWaitsForDelay()) {
      return Optional.empty();
    }
    return Optional.of(
        DELAYED_STANDBY_REPLAYS.createWithSubject(
            node.getName(),
            "receives no WAL until it has replayed what it has",
            "it connects by itself within its recovery_min_apply_delay of "
                + Amounts.formatMillis(pace.getDelayMillis())));
  }

  private String describeUpstream() {
    if (cluster.getPhase() != Phase.PHASE_FOLLOWING) {
      return cluster.getPrimary();
    }
    return cluster.getSite().getStandbyLeader().equals(node.getName())
        ? "the source"
        : "the standby leader";
  }

  private String formatState() {
    return EnumMapping.toWords(node.getState());
  }

  private Diagnostic buildSymptom(String symptom, String remedy) {
    return markAsSymptom(buildDiagnostic(symptom, remedy));
  }

  private Diagnostic buildDiagnostic(String cause, String remedy) {
    return cluster.getPhase() == Phase.PHASE_FOLLOWING
        ? STANDBY_NOT_READY.createWithLabel(node.getName(), cause, remedy)
        : STANDBY_NOT_READY.createWithSubject(
            node.getName(), CANNOT_TAKE_OVER + ": " + cause, remedy);
  }
}
