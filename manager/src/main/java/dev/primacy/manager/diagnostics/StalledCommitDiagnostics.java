package dev.primacy.manager.diagnostics;

import static dev.primacy.api.v1.NodeState.NODE_STATE_SILENT;
import static dev.primacy.api.v1.NodeState.NODE_STATE_UNKNOWN;
import static dev.primacy.manager.diagnostics.DiagnosticCode.COMMITS_WAIT;
import static java.util.stream.Collectors.joining;

import dev.primacy.api.v1.Absence;
import dev.primacy.api.v1.ClusterStatus;
import dev.primacy.api.v1.CommitWait;
import dev.primacy.api.v1.Diagnostic;
import dev.primacy.api.v1.MissingSyncStandby;
import dev.primacy.api.v1.NodeState;
import dev.primacy.api.v1.NodeStatus;
import dev.primacy.core.units.Amounts;
import dev.primacy.wire.EnumMapping;

/** Explains to operators that commits hang, which standbys are missing, and what to do. */
final class StalledCommitDiagnostics {

  private static final String NOTHING_LOST =
      "no acknowledged commit is lost, and the primary serves reads";

  private StalledCommitDiagnostics() {}

  static Diagnostic create(ClusterStatus cluster) {
    return COMMITS_WAIT.create(
        "%s: %s; %s"
            .formatted(describeWait(cluster), describeMissingStandbys(cluster), NOTHING_LOST),
        PrimaryDiagnostics.addLastResort(describeRemedy(cluster), cluster));
  }

  /** Returns the message without the missing standbys. */
  static String describeEffect(ClusterStatus cluster) {
    return describeWait(cluster) + ", but " + NOTHING_LOST;
  }

  private static String describeWait(ClusterStatus cluster) {
    return "writes have been waiting for "
        + Amounts.formatMillis(cluster.getCommitWait().getMillis());
  }

  private static String describeMissingStandbys(ClusterStatus cluster) {
    return cluster.getCommitWait().getMissingCount() == 0
        ? "no standby is ready to acknowledge commits"
        : cluster.getCommitWait().getMissingList().stream()
            .map(m ->
                m.getNode()
                    + " "
                    + (isReplayingBeforeConnecting(cluster, m)
                        ? "must replay its WAL before it connects to the primary"
                        : describeAbsence(m, findNodeState(cluster, m.getNode()))))
            .collect(joining(", "));
  }

  /**
   * Says why a standby does not acknowledge commits. The primary's report leaves out a silent
   * standby even if it is still connected, so the text does not claim a lost connection.
   */
  private static String describeAbsence(MissingSyncStandby missing, NodeState state) {
    return switch (missing.getAbsence()) {
      case ABSENCE_NOT_CONNECTED ->
          state == NodeState.NODE_STATE_CONNECTING
              ? "is stalled or disconnected"
              : "does not reply to the primary (%s)".formatted(EnumMapping.toWords(state));
      case ABSENCE_NOT_RECEIVING -> "is connected, but no WAL arrives there";
      case ABSENCE_CATCHING_UP -> "is still catching up";
      case ABSENCE_NOT_FLUSHING -> "does not confirm that WAL has reached its disk";
      case ABSENCE_NOT_REPLAYING ->
          "has not replayed the commits, which synchronous.remote_apply requires";
      case ABSENCE_UNSPECIFIED, UNRECOGNIZED -> "does not acknowledge them";
    };
  }

  private static String describeRemedy(ClusterStatus cluster) {
    CommitWait wait = cluster.getCommitWait();
    if (wait.hasAsyncFallbackInMillis()) {
      return "Primacy lets writes continue with fewer standbys in "
          + Amounts.formatMillis(wait.getAsyncFallbackInMillis());
    }
    String first =
        wait.getMissingList().stream()
            .filter(m ->
                m.getAbsence() != Absence.ABSENCE_CATCHING_UP
                    && !isReplayingBeforeConnecting(cluster, m))
            .map(MissingSyncStandby::getNode)
            .findFirst()
            .orElse("");
    String until =
        "writes continue when enough standbys acknowledge commits (%d needed)"
            .formatted(wait.getRequired());
    if (wait.getMissingList().stream()
        .anyMatch(m -> m.getAbsence() == Absence.ABSENCE_NOT_REPLAYING)) {
      return until
          + "; on these standbys, look for a paused replay (select pg_wal_replay_resume()), recovery_min_apply_delay and long queries";
    }
    if (wait.getMissingList().stream()
        .anyMatch(m -> m.getAbsence() == Absence.ABSENCE_NOT_RECEIVING)) {
      return "%s; check that large packets get from %s to the standbys: ping -M do -s 1472 HOST"
          .formatted(until, cluster.getPrimary());
    }
    if (first.isEmpty()) {
      return cluster.getNodesList().stream()
          .filter(n -> wait.getMissingCount() == 0 && n.getState() == NODE_STATE_SILENT)
          .findFirst()
          .map(n -> until + "; " + describeStart(n.getName()))
          .orElse(until + "; to follow their progress: primacy status --watch");
    }
    if (findNodeState(cluster, first) != NODE_STATE_SILENT
        && cluster.getNodesList().stream()
            .anyMatch(n -> n.getName().equals(cluster.getPrimary()) && !n.getTrouble().isEmpty())) {
      return "%s; begin with the error that the primary %s reports, and type there: journalctl -t primacy-agent"
          .formatted(until, cluster.getPrimary());
    }
    return findNodeState(cluster, first) == NODE_STATE_SILENT
        ? until + "; " + describeStart(first)
        : "%s; check the disk and the PostgreSQL log of %s, and type there: journalctl -t primacy-agent"
            .formatted(until, first);
  }

  private static String describeStart(String node) {
    return "start the agent on the host of %s: systemctl start primacy-agent".formatted(node);
  }

  private static NodeState findNodeState(ClusterStatus cluster, String node) {
    return NodeStatuses.find(cluster, node).map(NodeStatus::getState).orElse(NODE_STATE_UNKNOWN);
  }

  private static boolean isReplayingBeforeConnecting(
      ClusterStatus cluster, MissingSyncStandby missing) {
    return missing.getAbsence() == Absence.ABSENCE_NOT_CONNECTED
        && cluster.getNodesList().stream()
            .filter(n -> n.getName().equals(missing.getNode()) && n.getReplayBacklogBytes() > 0)
            .anyMatch(n -> WriteGapDiagnostics.findReplay(n).isPresent());
  }
}
