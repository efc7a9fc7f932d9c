package dev.primacy.core.reconciliation;

import dev.primacy.core.order.Goal;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.safeguard.Safeguard;
import dev.primacy.core.safeguard.Safeguards;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/**
 * Lets replay go on if it keeps a standby from getting WAL. PostgreSQL connects to an upstream only
 * when it has replayed all local WAL, and commits may wait for this standby.
 */
public record ReplayPlan(Safeguards safeguards) implements Plan<ReplayPlan.Facts, ReplayPlan.Step> {
  private static final Duration RECEIVING_INTERVAL = Duration.ofSeconds(1);

  /** What holds up the replay. */
  public enum Obstacle {
    /** Somebody has called {@code pg_wal_replay_pause}. */
    PAUSE,
    /** A query conflicts with the next record. */
    READER,
    /** The standby may be waiting for the archive of another site. */
    RESTORE_COMMAND
  }

  /**
   * @param getsWal whether a WAL receiver runs that does not wait for replay
   * @param acknowledges whether the node may be a synchronous standby
   */
  public record Facts(Set<Obstacle> obstacles, boolean getsWal, boolean acknowledges) {}

  /** A change that removes an obstacle. */
  public enum Step implements Change {
    RESUME,
    STOP_FOR_RESTART,
    TERMINATE_READERS,
    TERMINATE_RESTORE_COMMAND;

    @Override
    public ChangeKind kind() {
      return switch (this) {
        case STOP_FOR_RESTART -> ChangeKind.ROLE;
        case RESUME, TERMINATE_READERS, TERMINATE_RESTORE_COMMAND -> ChangeKind.REPLICATION;
      };
    }
  }

  /** Without an upstream, a standby has to replay only until the end of its WAL is known. */
  @Override
  public Schedule schedule(Turn turn) {
    return turn.standby()
        .filter(
            standby -> !turn.isPaused() && (standby.upstream().isPresent() || !standby.settled()))
        .map(standby ->
            standby.receiving() ? Schedule.every(RECEIVING_INTERVAL) : Schedule.EACH_TURN)
        .orElse(Schedule.NEVER);
  }

  @Override
  public List<Step> decide(Facts facts, Turn turn) {
    List<Step> steps = new ArrayList<>();
    // PostgreSQL pauses replay if a setting such as max_connections is lower than on the primary,
    // and only a restart ends that pause. While the standby streams, commits may need it, so the
    // agent waits until the managers detach it. It is then started with the primary's value.
    if (turn.facts().limits().tooLow()) {
      return facts.getsWal() && turn.goal() instanceof Goal.BeStandby
          ? List.of()
          : List.of(Step.STOP_FOR_RESTART);
    }
    if (facts.getsWal()) {
      return List.of();
    }
    if (facts.obstacles().contains(Obstacle.PAUSE)
        && safeguards.isOn(Safeguard.PAUSED_REPLAY_IS_RESUMED)) {
      steps.add(Step.RESUME);
    }
    if (facts.obstacles().contains(Obstacle.READER) && facts.acknowledges()) {
      steps.add(Step.TERMINATE_READERS);
    }
    // A detached standby must not wait for restore_command. If the archive was lost with the other
    // site, that wait would hold up a promotion.
    if (facts.obstacles().contains(Obstacle.RESTORE_COMMAND)
        && turn.standby().filter(ObservedServer.Standby::isDetached).isPresent()) {
      steps.add(Step.TERMINATE_RESTORE_COMMAND);
    }
    return List.copyOf(steps);
  }
}
