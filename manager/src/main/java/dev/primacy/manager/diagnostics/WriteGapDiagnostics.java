package dev.primacy.manager.diagnostics;

import static dev.primacy.api.v1.ServerFindingKind.SERVER_FINDING_KIND_LOWER_THAN_PRIMARY;
import static dev.primacy.manager.diagnostics.DiagnosticCode.DELAYED_STANDBY_REPLAYS;
import static dev.primacy.manager.diagnostics.DiagnosticCode.FAILOVER_SLOW;
import static dev.primacy.manager.diagnostics.DiagnosticCode.FAILOVER_TIME_UNKNOWN;
import static dev.primacy.manager.diagnostics.DiagnosticCode.REPLAY_BEHIND;
import static dev.primacy.manager.diagnostics.DiagnosticCode.REPLAY_PAUSED;

import dev.primacy.api.v1.ClusterStatus;
import dev.primacy.api.v1.Diagnostic;
import dev.primacy.api.v1.NodeStatus;
import dev.primacy.api.v1.ReplayPace;
import dev.primacy.api.v1.WriteGap;
import dev.primacy.core.units.Amounts;
import java.util.Optional;
import java.util.stream.Stream;

/** Says how long a change of primary would stop writes, and whose replay they would wait for. */
public final class WriteGapDiagnostics {

  private static final long LONG_MILLIS = 15_000;

  private static final long NOTABLE_BYTES = 16 << 20;

  private WriteGapDiagnostics() {}

  /** Returns the words that follow "writes stop for". */
  public static String formatDuration(WriteGap gap) {
    String time =
        gap.getMillis() < 60_000
            ? Math.round(gap.getMillis() / 1000.0) + " s"
            : Amounts.formatMillis(gap.getMillis());
    if (!gap.getUnknown()) {
      return "about " + time + (gap.getShutdownCheckpoint() ? " plus a shutdown checkpoint" : "");
    }
    return gap.getMillis() > LONG_MILLIS ? "at least " + time : "an unknown time";
  }

  public static boolean isShort(WriteGap gap) {
    return !gap.getUnknown() && !isLong(gap);
  }

  /** Whether the write gap is long, not counting the wait that the operator has configured. */
  private static boolean isLong(WriteGap gap) {
    return gap.getMillis() - gap.getConfiguredMillis() > LONG_MILLIS;
  }

  /** An unknown gap is no problem while replay runs: its speed is measured within seconds. */
  private static boolean isProblem(ClusterStatus cluster) {
    WriteGap gap = cluster.getWriteGap();
    return isLong(gap)
        || (gap.getUnknown()
            && findSlowestNode(cluster)
                .map(node -> node.getDetails().getReplayPace())
                .filter(p -> p.getPaused() || isStalled(p))
                .isPresent());
  }

  /** Says why the write gap is not short. */
  static Diagnostic explainLongGap(ClusterStatus cluster) {
    WriteGap gap = cluster.getWriteGap();
    DiagnosticCode code = isProblem(cluster) ? FAILOVER_SLOW : FAILOVER_TIME_UNKNOWN;
    String message =
        "a failover to %s would stop writes for %s"
            .formatted(gap.getCandidate(), formatDuration(gap));
    if (gap.getSlowest().isEmpty()) {
      return code.create(message, "see: primacy explain " + cluster.getName());
    }
    Optional<Diagnostic> replay = findSlowestNode(cluster).flatMap(WriteGapDiagnostics::findReplay);
    Diagnostic found =
        code.createFor(
            gap.getSlowest(),
            message
                + ", because "
                + replay
                    .map(Diagnostic::getMessage)
                    .orElse(gap.getSlowest() + " must fetch WAL first"),
            replay
                .map(Diagnostic::getRemedy)
                .filter(remedy -> !remedy.isEmpty())
                .orElse(
                    "repair it if it does not stream; otherwise let it catch up, or add a faster standby"));
    return code == FAILOVER_TIME_UNKNOWN && replay.isEmpty()
        ? Diagnostics.addPossibleCauses(found, DiagnosticCode.STANDBY_NOT_READY.label())
        : found;
  }

  static String describeShortGap(ClusterStatus cluster) {
    WriteGap gap = cluster.getWriteGap();
    String others = TakeoverDiagnostics.describeOtherReadyStandbys(cluster);
    boolean alone = gap.getRequired() == 0 && cluster.getDurability().getRequired() > 0;
    return "a failover would work now, to %s%s; writes would stop for %s%s"
            .formatted(
                gap.getCandidate(),
                others.isEmpty() ? "" : " or else " + others,
                formatDuration(gap),
                alone ? ", and then wait for no standby" : "")
        + describeLoss(cluster);
  }

  /** Whether the diagnostic already says what {@link #findReplay} would say of the node. */
  static boolean explainsReplay(Diagnostic diagnostic, String node) {
    return diagnostic.getNodesList().contains(node)
        && Stream.of(FAILOVER_SLOW, FAILOVER_TIME_UNKNOWN, DELAYED_STANDBY_REPLAYS)
            .anyMatch(code -> code.matches(diagnostic));
  }

  /** Describes a standby's replay; empty if it keeps up. */
  static Optional<Diagnostic> findReplay(NodeStatus node) {
    ReplayPace pace = node.getDetails().getReplayPace();
    if (pace.getPaused()) {
      return buildDiagnostic(
              node,
              ", and replay is paused",
              NodeStatuses.hasFinding(node, SERVER_FINDING_KIND_LOWER_THAN_PRIMARY)
                  ? "do not resume it, because PostgreSQL would stop; its agent restarts it"
                  : "to continue, run there: select pg_wal_replay_resume()")
          .map(found -> found.toBuilder().setCode(REPLAY_PAUSED.label()).build());
    }
    if (pace.getDelayMillis() > 0) {
      return buildDiagnostic(
          node,
          ", because recovery_min_apply_delay is " + Amounts.formatMillis(pace.getDelayMillis()),
          "");
    }
    if (isStalled(pace)) {
      return buildDiagnostic(
          node, ", and replay makes no progress", "check its disk and its PostgreSQL log");
    }
    if (pace.hasBytesPerSecond()) {
      long seconds = node.getReplayBacklogBytes() / pace.getBytesPerSecond();
      String speed =
          " at %s/s, which takes %s"
              .formatted(
                  Amounts.formatBytes(pace.getBytesPerSecond()),
                  Amounts.formatMillis(seconds * 1000));
      return seconds > 0
          ? buildDiagnostic(node, speed, "check its disk and its load")
          : Optional.empty();
    }
    return node.getReplayBacklogBytes() > NOTABLE_BYTES
        ? buildDiagnostic(
            node, " at an unknown speed", "if this lasts, a query there holds replay up")
        : Optional.empty();
  }

  private static Optional<Diagnostic> buildDiagnostic(NodeStatus node, String pace, String remedy) {
    String has =
        "has %s of WAL to replay".formatted(Amounts.formatBytes(node.getReplayBacklogBytes()));
    return Optional.of(REPLAY_BEHIND.createWithSubject(node.getName(), has + pace, remedy));
  }

  private static String describeLoss(ClusterStatus cluster) {
    return cluster.hasPolicy() && cluster.getDurability().getRequired() == 0
        ? "; it may lose the last commits, because they wait for no standby"
        : "";
  }

  private static boolean isStalled(ReplayPace pace) {
    return pace.hasBytesPerSecond() && pace.getBytesPerSecond() == 0;
  }

  private static Optional<NodeStatus> findSlowestNode(ClusterStatus cluster) {
    return NodeStatuses.find(cluster, cluster.getWriteGap().getSlowest());
  }
}
