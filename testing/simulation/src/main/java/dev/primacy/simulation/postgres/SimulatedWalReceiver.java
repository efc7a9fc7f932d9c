package dev.primacy.simulation.postgres;

import static dev.primacy.simulation.safeguard.SimulatedSafeguard.ONE_STREAM_PER_STANDBY;

import dev.primacy.core.report.ObservedServer.Upstream;
import dev.primacy.core.wal.Position;
import dev.primacy.core.wal.Timeline;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The simulated walreceiver process of a standby. It runs until it is ended, even if the settings
 * have changed.
 */
final class SimulatedWalReceiver {

  // In microseconds. A message that follows after a longer gap may not have been reported yet.
  private static final long GAP = 20_000;

  private final SimulatedInstance standby;
  private final Upstream upstream;
  private final String slot;
  private @Nullable SimulatedReplicationConnection link;
  private boolean ended;
  private Optional<Long> heardSince = Optional.empty();
  private Optional<Long> heardAt = Optional.empty();

  SimulatedWalReceiver(SimulatedInstance standby, Upstream upstream) {
    this.standby = standby;
    this.upstream = upstream;
    this.slot = standby.disk().slotName;
  }

  SimulatedInstance standby() {
    return standby;
  }

  Upstream upstream() {
    return upstream;
  }

  String slot() {
    return slot;
  }

  boolean isEnded() {
    return ended;
  }

  Optional<Long> heardAt() {
    return heardAt;
  }

  /** Time since which it has received messages from its upstream without a gap. */
  Optional<Long> heardSince() {
    return heardSince;
  }

  private void hear() {
    long now = standby.host().clock().micros();
    if (heardAt.filter(at -> now - at <= GAP).isEmpty()) {
      heardSince = Optional.of(now);
    }
    heardAt = Optional.of(now);
  }

  void connect() {
    if (ended) {
      return;
    }
    Optional<SimulatedHost> host = standby.near().at(upstream.address());
    boolean reachable =
        host.filter(h -> standby.near().reaches(standby.host(), h))
            .filter(h -> standby.near().reaches(h, standby.host()))
            .filter(h -> standby.near().isPortOpen(h))
            .isPresent();
    SimulatedInstance target =
        host.map(SimulatedHost::running).orElse(Optional.empty()).orElse(null);
    // A cascading standby connects with target_session_attrs=standby.
    if (!reachable || target == null || (upstream.isStandby() && !target.isRecovering())) {
      end();
    } else if (target.isFrozen()) {
      // It is alive, but blocked in connect() to a frozen server.
      standby.later(standby.pace().retry(), this::connect);
    } else {
      meet(target);
    }
  }

  private void meet(SimulatedInstance target) {
    Timeline theirs = target.newestTimeline();
    Timeline ours = standby.recovery().replayed().timeline();
    // PostgreSQL counts walsenders, not names: with two streams, one standby would satisfy W = 2.
    boolean related =
        target.disk().systemId == standby.disk().systemId
            && !theirs.isBelow(ours)
            && fetchHistories(target, ours.number(), theirs.number())
            && !(standby.host().safeguards().isOn(ONE_STREAM_PER_STANDBY)
                && target.streamsTo(standby.host()));
    if (!related) {
      refused(target, "timelines %s and %s".formatted(ours, theirs));
      end();
      return;
    }
    long end = standby.recovery().replayed().end();
    long start = end - end % standby.pace().segmentBytes();
    Optional<Long> reach = reach(target, ours);
    // PostgreSQL compares only positions, rounded down to the start of a segment. So a standby with
    // slightly too much WAL can connect, and reports the surplus as if it had been sent.
    if (reach.isEmpty() || start > reach.get()) {
      refused(target, "too far for " + target.disk().flushed.lineage());
      end();
      return;
    }
    boolean lacksSlot = !slot.isEmpty() && !target.disk().slots.isUsable(slot);
    if (lacksSlot || end < target.oldestWal()) {
      refused(
          target, lacksSlot ? "its slot is missing, lost or in use" : "its WAL has been removed");
      standby.recovery().lackWal();
      end();
      return;
    }
    boolean hopeless = ours.number() != theirs.number() && end > reach.get();
    hear();
    standby.recovery().attachedAgain();
    link = new SimulatedReplicationConnection(target, this, hopeless);
    target.joined(link);
    standby
        .host()
        .trace()
        .say(() ->
            "%s streams from %s as %s from %s"
                .formatted(
                    standby.host(),
                    target.host(),
                    upstream.applicationName(),
                    standby.recovery().replayed()));
    link.open();
  }

  private void refused(SimulatedInstance target, String why) {
    standby
        .host()
        .trace()
        .say(() ->
            "%s is refused by %s at %s: %s"
                .formatted(standby.host(), target.host(), standby.recovery().replayed(), why));
  }

  private boolean fetchHistories(SimulatedInstance target, int from, int to) {
    for (int t = from + 1; t <= to; t++) {
      if (!standby.disk().histories.containsKey(t)) {
        SimulatedDataDirectory.HistoryFile file = target.disk().histories.get(t);
        if (file == null) {
          return false;
        }
        standby.disk().histories.put(t, file);
      }
    }
    return true;
  }

  /**
   * How far the upstream has the timeline with the requested number. Empty if that timeline is not
   * in its history.
   */
  private static Optional<Long> reach(SimulatedInstance target, Timeline timeline) {
    SimulatedWalRecord wal = target.sendable();
    if (wal.timeline().number() == timeline.number()) {
      return Optional.of(wal.end());
    }
    return wal.lineage().branches().stream()
        .filter(b -> b.timeline().number() == timeline.number())
        .map(Position::lsn)
        .map(l -> l.value())
        .findFirst();
  }

  /**
   * @param partBytes number of bytes of the next record that came with it
   */
  void receive(SimulatedWalRecord record, long partBytes, SimulatedReplicationConnection from) {
    if (ended || link != from) {
      return;
    }
    hear();
    standby.recovery().received(record, partBytes);
    from.reply();
  }

  /**
   * Ends the receiver: after SIGTERM or a lost connection, or because recovery wants another
   * upstream.
   */
  void end() {
    if (ended) {
      return;
    }
    ended = true;
    standby.recovery().receiverGone(this);
    if (link != null) {
      link.receiverEnded();
    }
  }
}
