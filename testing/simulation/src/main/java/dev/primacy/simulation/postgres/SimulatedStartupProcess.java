package dev.primacy.simulation.postgres;

import dev.primacy.core.wal.Timeline;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The simulated startup process of a server in recovery. It replays the WAL that it has, and gets
 * more from the upstream or the archive in the settings.
 */
final class SimulatedStartupProcess {

  private final SimulatedInstance server;
  private final SimulatedDataDirectory disk;
  private final ArchiveRestore restoring;

  private boolean promoting;
  private boolean replaying;
  private SimulatedWalRecord replayed;
  private boolean receivedSince;
  private boolean connecting;
  private boolean lacksWal;
  private @Nullable SimulatedWalReceiver receiver;

  SimulatedStartupProcess(SimulatedInstance server, SimulatedWalRecord from) {
    this.server = server;
    this.disk = server.disk();
    this.restoring = new ArchiveRestore(server);
    this.replayed = from;
    disk.hold = disk.hold.afterRestart();
  }

  private boolean goesOn() {
    return server.isRecovering();
  }

  private boolean isHeld() {
    return disk.hold.holds(hasReplayedAll());
  }

  /**
   * Ends a receiver with an outdated upstream. The startup process checks this only while it waits
   * for WAL, not while replay is held.
   */
  void reconsiderUpstream() {
    if (!goesOn() || isHeld()) {
      return;
    }
    if (receiver != null
        && (disk.upstream.filter(receiver.upstream()::equals).isEmpty()
            || !receiver.slot().equals(disk.slotName))) {
      receiver.end();
    }
    receiveSoon();
  }

  /** Called when the reason for holding the replay may be gone. */
  void replayAgain() {
    if (promoting) {
      promoteByHand();
    }
    if (!isHeld()) {
      replaySoon();
      reconsiderUpstream();
    }
  }

  /**
   * Promotes the server. If a reader conflicts with the next record, the promotion waits until that
   * reader has ended.
   */
  void promoteByHand() {
    promoting = disk.hold.holdsPromotion();
    if (!promoting) {
      server.leaveRecovery();
    }
  }

  /** Ends the readers that block the replay. */
  void endReaders() {
    disk.hold = disk.hold.withoutReaders();
  }

  /**
   * @param partBytes number of bytes of the next record that came with it; they cannot be replayed
   *     and count for nothing
   */
  void received(SimulatedWalRecord record, long partBytes) {
    boolean isNews = record.end() > disk.flushed.end();
    hold(record);
    disk.partBytes = isNews ? partBytes : disk.partBytes;
    receivedSince = true;
    if (awaitsDelay()) {
      if (!timeline().equals(disk.flushed.timeline())) {
        replayAll(); // only commits are delayed, not the start of a timeline
      }
      server.links().forEach(SimulatedReplicationConnection::ship);
    }
    replaySoon();
  }

  /** Called when WAL from the archive is on disk. The receiver does not know of it. */
  void restored(SimulatedWalRecord record) {
    hold(record);
    disk.partBytes = 0;
    receivedSince = false;
    replaySoon();
  }

  private void hold(SimulatedWalRecord record) {
    disk.written = disk.written.extendedBy(record);
    disk.flushed = disk.written;
  }

  /** Called when the upstream no longer has the WAL that this server needs. */
  void lackWal() {
    lacksWal = true;
  }

  boolean lacksWal() {
    return lacksWal && disk.upstream.isPresent() && receiver == null && hasReplayedAll();
  }

  /**
   * Called when a new stream begins. Until WAL arrives, the received position is known only up to
   * the start of the segment. The first reply names the replayed position (walreceiver.c), so it
   * has no part of a record from an earlier stream.
   */
  void attachedAgain() {
    disk.partBytes = 0;
    receivedSince = false;
    lacksWal = false;
  }

  void replaySoon() {
    if (replaying || isHeld() || !goesOn()) {
      return;
    }
    replaying = true;
    server.later(
        server.random().mostly(server.pace().replay(), server.pace().replay() * 10),
        () -> {
          replaying = false;
          if (goesOn() && !isHeld()) {
            replayAll();
          }
        });
  }

  void passDelay() {
    replayAll();
    reconsiderUpstream();
  }

  boolean awaitsDelay() {
    return goesOn() && disk.hold == SimulatedReplayBlockReason.DELAYED && isHeld();
  }

  private void replayAll() {
    boolean newTimeline = !replayed.timeline().equals(disk.flushed.timeline());
    replayed = disk.flushed;
    disk.consistentAt = replayed;
    if (newTimeline) {
      server.endWalsenders(); // standbys reconnect and fetch the history first
    }
    server.links().forEach(SimulatedReplicationConnection::ship);
    receiveSoon();
  }

  void receiveSoon() {
    boolean parked = hasReplayedAll() && !isHeld();
    if (!goesOn() || !server.isReady() || !parked || receiver != null || connecting) {
      return;
    }
    restoring.begin();
    if (disk.upstream.isEmpty()) {
      return;
    }
    connecting = true;
    server.later(
        server.pace().retry() / 2 + server.near().latency(),
        () -> {
          connecting = false;
          if (goesOn() && receiver == null && disk.upstream.isPresent()) {
            receiver = new SimulatedWalReceiver(server, disk.upstream.get());
            receiver.connect();
          }
        });
  }

  void receiverGone(SimulatedWalReceiver gone) {
    if (receiver == gone) {
      receiver = null;
      server.later(server.pace().retry() / 2, this::receiveSoon);
    }
  }

  void endReceiver() {
    if (receiver != null) {
      receiver.end();
    }
  }

  void leave(SimulatedWalRecord first) {
    replayed = first;
  }

  Optional<SimulatedWalReceiver> receiver() {
    return Optional.ofNullable(receiver);
  }

  SimulatedWalRecord replayed() {
    return replayed;
  }

  Timeline timeline() {
    return replayed.timeline();
  }

  private boolean hasReplayedAll() {
    return replayed == disk.flushed;
  }

  boolean knowsItsEnd() {
    boolean nothingComes = disk.archive.isEmpty() && !restoring.isUnderWay();
    return nothingComes && (receivedSince || hasReplayedAll());
  }

  /** The same as {@code greatest(receive, replay)} in SQL. */
  SimulatedWalRecord seenEnd() {
    return receivedSince ? disk.flushed : replayed;
  }

  /**
   * Simulates how a standby's startup process restores WAL from an archive, if the standby has one.
   */
  private static final class ArchiveRestore {

    private final SimulatedInstance standby;
    private boolean underWay;

    ArchiveRestore(SimulatedInstance standby) {
      this.standby = standby;
    }

    /**
     * Whether a restore command is running. It ends in its own time, even if the settings have
     * changed.
     */
    boolean isUnderWay() {
      return underWay;
    }

    void begin() {
      if (!underWay) {
        standby.disk().archive.ifPresent(this::ask);
      }
    }

    private void ask(SimulatedArchive archive) {
      Optional<SimulatedWalRecord> more = archive.beyond(standby.disk().flushed);
      underWay = more.isPresent() && archive.isStalled();
      if (underWay) {
        standby.later(standby.pace().retry(), () -> ask(archive));
      } else if (more.isPresent()) {
        standby.recovery().restored(more.get());
      } else {
        standby.later(standby.pace().retry(), standby.recovery()::receiveSoon);
      }
    }
  }
}
