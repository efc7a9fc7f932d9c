package dev.primacy.cli.output;

import dev.primacy.api.v1.ClusterStatus;
import dev.primacy.api.v1.NodeStatus;
import dev.primacy.api.v1.ReplayPace;
import dev.primacy.api.v1.WriteGap;
import dev.primacy.core.units.Amounts;
import java.util.List;
import java.util.Optional;

/** Says how long a change of primary would stop writes, and whose replay they would wait for. */
public final class WriteGapText {

  /** The alert PrimacyFailoverWouldBeSlow has the same limit. */
  private static final long LONG_MILLIS = 15_000;

  private static final long NOTABLE_BYTES = 16 << 20;

  private WriteGapText() {}

  /** Returns the words that follow "writes pause for". */
  public static String time(WriteGap gap) {
    String time =
        gap.getMillis() < 60_000
            ? Math.round(gap.getMillis() / 1000.0) + " s"
            : Amounts.millis(gap.getMillis());
    if (!gap.getUnknown()) {
      return "about " + time;
    }
    return gap.getMillis() > LONG_MILLIS ? "at least " + time : "an unknown time";
  }

  public static boolean isShort(WriteGap gap) {
    return !gap.getUnknown() && !isLong(gap);
  }

  /** A wait that the operator has chosen is no fault. */
  private static boolean isLong(WriteGap gap) {
    return gap.getMillis() - gap.getConfiguredMillis() > LONG_MILLIS;
  }

  /** An unknown gap is no problem while replay runs: its speed is measured within seconds. */
  static boolean isProblem(ClusterStatus cluster) {
    WriteGap gap = cluster.getWriteGap();
    return isLong(gap)
        || (gap.getUnknown()
            && slowest(cluster)
                .map(node -> node.getDetails().getReplayPace())
                .filter(p -> p.getPaused() || isStalled(p))
                .isPresent());
  }

  /** Returns what a failover would do to writes. The cluster must have a write gap. */
  static String of(ClusterStatus cluster) {
    WriteGap gap = cluster.getWriteGap();
    if (!isShort(gap)) {
      return "a failover to %s would stop writes for %s%s"
          .formatted(
              gap.getCandidate(),
              time(gap),
              slowest(cluster)
                  .map(n -> ", because " + replay(n).orElse(n.getName() + " must fetch WAL first"))
                  .orElse(""));
    }
    String others = TakeoverText.alsoReady(cluster);
    boolean alone = gap.getRequired() == 0 && cluster.getDurability().getRequired() > 0;
    return "a failover would work now, to %s%s; writes would pause for %s%s"
        .formatted(
            gap.getCandidate(),
            others.isEmpty() ? "" : " or else " + others,
            time(gap),
            alone ? ", and then wait for no standby" : "");
  }

  /** Returns a line for each standby with slow replay that {@link #of} does not name. */
  static List<String> otherReplays(ClusterStatus cluster) {
    WriteGap gap = cluster.getWriteGap();
    return cluster.getNodesList().stream()
        .filter(node -> isShort(gap) || !node.getName().equals(gap.getSlowest()))
        .flatMap(node -> replay(node).stream())
        .toList();
  }

  /** Describes a standby's replay; empty if it keeps up. */
  static Optional<String> replay(NodeStatus node) {
    ReplayPace pace = node.getDetails().getReplayPace();
    String has =
        "%s has %s of WAL to replay"
            .formatted(node.getName(), Amounts.bytes(node.getReplayBacklogBytes()));
    if (pace.getPaused()) {
      return Optional.of(
          has + ", and replay is paused; to continue, run there: select pg_wal_replay_resume()");
    }
    if (pace.getDelayMillis() > 0) {
      return Optional.of(
          "%s, because recovery_min_apply_delay is %s"
              .formatted(has, Amounts.millis(pace.getDelayMillis())));
    }
    if (isStalled(pace)) {
      return Optional.of(has + ", and replay stands still; check its disk and its PostgreSQL log");
    }
    if (pace.hasBytesPerSecond()) {
      long seconds = node.getReplayBacklogBytes() / pace.getBytesPerSecond();
      return Optional.of(
              "%s at %s/s, which takes %s; check its disk and its load"
                  .formatted(
                      has, Amounts.bytes(pace.getBytesPerSecond()), Amounts.millis(seconds * 1000)))
          .filter(_ -> seconds > 0);
    }
    return Optional.of(has + " at an unknown speed; if this lasts, a query there holds replay up")
        .filter(_ -> node.getReplayBacklogBytes() > NOTABLE_BYTES);
  }

  private static boolean isStalled(ReplayPace pace) {
    return pace.hasBytesPerSecond() && pace.getBytesPerSecond() == 0;
  }

  private static Optional<NodeStatus> slowest(ClusterStatus cluster) {
    return cluster.getNodesList().stream()
        .filter(node -> node.getName().equals(cluster.getWriteGap().getSlowest()))
        .findFirst();
  }
}
