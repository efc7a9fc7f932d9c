package dev.primacy.core.reconciliation.slots;

import dev.primacy.core.reconciliation.Schedule;
import dev.primacy.core.reconciliation.Turn;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.report.ObservedServer.Upstream;
import java.time.Duration;
import java.util.Optional;

/** The role in which a server keeps its slots. The rounds begin again when any of this changes. */
public record SlotSituation(long incarnation, boolean primary, Optional<Upstream> upstream) {

  /** No server runs. */
  public static final SlotSituation NONE = new SlotSituation(0, false, Optional.empty());

  static final Duration INTERVAL = Duration.ofSeconds(1);
  // The first round after a change is delayed. Writes wait until the WAL receiver has logged in,
  // and the work on slots would compete with that login.
  private static final Duration CHANGE_DELAY = Duration.ofMillis(400);
  private static final Duration WAITING_RECEIVER_DELAY = Duration.ofMillis(50);

  /** Returns the situation in this turn. A server that does not answer stays in its last one. */
  public SlotSituation withTurn(Turn turn) {
    if (!turn.answers()) {
      return turn.closed() || turn.server() instanceof ObservedServer.Unresponsive ? this : NONE;
    }
    return new SlotSituation(
        turn.facts().incarnation(),
        turn.primary().isPresent(),
        turn.standby().flatMap(ObservedServer.Standby::followedUpstream));
  }

  /** Whether the server is a standby that gets no WAL. Its slot may be the reason. */
  public static boolean waitsForWal(Turn turn) {
    return turn.standby().filter(ObservedServer.Standby::lacksWal).isPresent();
  }

  /**
   * Says when a {@link SlotPlan} is due.
   *
   * @param waitIsKnown whether a round has begun since the standby began to wait for WAL
   */
  public Schedule schedule(Turn turn, boolean waitIsKnown) {
    boolean waits = waitsForWal(turn);
    Duration ofStandby = waits ? WAITING_RECEIVER_DELAY : CHANGE_DELAY;
    return Schedule.every(waits && !waitIsKnown ? Duration.ZERO : INTERVAL)
        .rerunOnChange(this, primary ? Duration.ZERO : ofStandby)
        .onlyIf(turn.answers());
  }

  /** Says when a standby leader looks after its slot at the other site. */
  public Schedule scheduleAtSource(Turn turn) {
    return Schedule.every(INTERVAL)
        .rerunOnChange(this, WAITING_RECEIVER_DELAY)
        .onlyIf(turn.answers() && upstream.filter(Upstream::isSource).isPresent());
  }

  /** Whether this node is a standby leader. */
  public boolean leads() {
    return upstream.filter(Upstream::isOtherSite).isPresent();
  }

  /** Returns the upstream if it leads to the original slots: a primary's, or a standby leader's. */
  public Optional<Upstream> findWayToOriginals() {
    return upstream.filter(u -> !u.isOtherSite());
  }

  /** Returns the upstream if it is an ordinary standby, which has only copies of the slots. */
  public Optional<Upstream> findCascade() {
    return upstream.filter(u -> u.isStandby() && !u.isStandbyLeader());
  }
}
