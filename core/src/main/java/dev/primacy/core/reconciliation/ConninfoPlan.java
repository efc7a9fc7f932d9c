package dev.primacy.core.reconciliation;

import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * Decides when a standby gets a new IP address, TLS options or timeout in {@code primary_conninfo}.
 * Its facts are empty if the present value should stay.
 */
public record ConninfoPlan() implements Plan<Optional<ConninfoPlan.Facts>, ConninfoPlan.Write> {
  private static final Duration INTERVAL = Duration.ofSeconds(1);
  private static final long TURN_INTERVAL_SECONDS = 5;
  private static final long MAX_TURN_SECONDS = 2;
  private static final long MAX_BACKLOG_BYTES = 1 << 20;

  /**
   * @param wanted the new value
   * @param addsVerification whether only the new value verifies the upstream's certificate
   * @param changesTimeout whether the new value has another limit on the upstream's silence
   * @param isOwnTurn the result of {@link #isTurnOf} for this node
   */
  public record Facts(
      String wanted,
      boolean addsVerification,
      boolean changesTimeout,
      boolean isOwnTurn,
      boolean streams) {}

  /**
   * Whether the node at this index among all nodes may restart its stream now. All agents get a new
   * configuration at about the same time, and the pauses between their turns allow for the rest.
   */
  public static boolean isTurnOf(int index, int nodes, Duration sinceChange) {
    return index >= 0
        && Math.floorMod(
                sinceChange.toSeconds() - index * TURN_INTERVAL_SECONDS,
                nodes * TURN_INTERVAL_SECONDS)
            < MAX_TURN_SECONDS;
  }

  /** Sets {@code primary_conninfo}, which restarts the WAL receiver. */
  public record Write(String conninfo) implements Change {
    @Override
    public ChangeKind kind() {
      return ChangeKind.SETTINGS;
    }
  }

  @Override
  public Schedule schedule(Turn turn) {
    return Schedule.every(INTERVAL).onlyIf(turn.standby().isPresent());
  }

  /**
   * A change restarts the WAL receiver. So a standby that streams gets the new value only if it
   * adds the verification of the upstream's certificate. For a new timeout, it also needs its turn,
   * and no backlog: PostgreSQL would replay all of that before it connects again.
   */
  @Override
  public List<Write> decide(Optional<Facts> facts, Turn turn) {
    boolean isCaughtUp =
        turn.standby().filter(s -> s.unreplayedBytes() <= MAX_BACKLOG_BYTES).isPresent();
    return facts.stream()
        .filter(found ->
            found.addsVerification()
                || !found.streams()
                || (found.changesTimeout() && found.isOwnTurn() && isCaughtUp))
        .map(found -> new Write(found.wanted()))
        .toList();
  }
}
