package dev.primacy.simulation.postgres;

import dev.primacy.core.wal.Lsn;
import dev.primacy.core.wal.Timeline;
import dev.primacy.simulation.engine.SeededRandom;
import dev.primacy.simulation.engine.SimulatedProcess;
import dev.primacy.simulation.safeguard.SimulatedSafeguard;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** One run of a simulated PostgreSQL server, from its start to its end. */
final class SimulatedInstance {

  private final SimulatedHost host;
  private final SimulatedDataDirectory disk;
  private final long incarnation;
  private final SimulatedSyncWait sync;
  private final List<SimulatedReplicationConnection> links = new ArrayList<>();
  private final SimulatedProcess process;

  private long worksSince = Long.MAX_VALUE;
  private boolean ready;
  private boolean recovering;
  private boolean promoting;
  private @Nullable SimulatedShutdown shutdown;
  SimulatedShutdown.Obstacle obstacle = SimulatedShutdown.Obstacle.NONE;
  private int pids = SimulatedShutdown.LAST_OWN_PID;
  private boolean orphaned;
  private final SimulatedStartupProcess recovery;

  SimulatedInstance(
      SimulatedHost host, SimulatedDataDirectory disk, long incarnation, boolean recovering) {
    this.host = host;
    this.disk = disk;
    this.incarnation = incarnation;
    this.process = new SimulatedProcess(host.clock(), host.random(), host.pace().flush());
    this.recovering = recovering;
    this.sync = new SimulatedSyncWait(this, !disk.names.asksNobody());
    // Recovery begins at the last checkpoint.
    SimulatedWalRecord from = recovering ? disk.written.back(host.random().below(6)) : disk.written;
    if (recovering && host.isDelayed()) {
      // An apply delay holds only once the data are consistent.
      from = disk.consistentAt == null ? disk.written : disk.consistentAt;
      disk.consistentAt = from;
    }
    this.recovery = new SimulatedStartupProcess(this, from);
  }

  void start() {
    later(
        host.random().mostly(pace().start(), pace().start() * 8) + host.takeCrashRecoveryMicros(),
        () -> {
          ready = true;
          checkpointSoon();
          worksSince = host.clock().micros();
          if (recovering) {
            recovery.replaySoon();
          } else {
            disk.wasPrimary = true;
            host.witness().opened(host, disk.written);
          }
        });
  }

  /** A standby's restartpoints count as checkpoints here. */
  private void checkpointSoon() {
    later(
        2 * pace().status(),
        () -> {
          disk.slots.checkpoint(slotEnd().value(), host.walKept(), host.slotLimit());
          checkpointSoon();
        });
  }

  /** The end of the WAL, as far as slots and checkpoints are concerned. */
  Lsn slotEnd() {
    return (recovering ? recovery.replayed() : disk.flushed).lsn();
  }

  int nextPid() {
    return ++pids;
  }

  // --- the process ---

  void later(long delay, Runnable action) {
    process.later(delay, action);
  }

  void whenRunning(Runnable action) {
    process.whenRunning(action);
  }

  void freeze() {
    worksSince = Long.MAX_VALUE;
    process.freeze();
  }

  void thaw() {
    worksSince = ready ? host.clock().micros() : Long.MAX_VALUE;
    process.thaw();
  }

  /** The postmaster is killed; its sessions and some walsenders continue. */
  void orphan() {
    orphaned = true;
    for (SimulatedReplicationConnection link : List.copyOf(links)) {
      if (host.random().chance(0.3)) {
        link.endSender();
      }
    }
  }

  void end() {
    if (process.isEnded()) {
      return;
    }
    SimulatedWalRecord survives = disk.written;
    while (survives != disk.flushed && host.random().chance(0.5)) {
      survives = survives.back(1);
    }
    disk.written = survives;
    disk.flushed = survives;
    disk.partBytes = 0;
    for (SimulatedReplicationConnection link : List.copyOf(links)) {
      link.endSender();
    }
    recovery.endReceiver();
    process.end();
  }

  // --- as a primary ---

  /**
   * Begins a clean shutdown: takes no more commits, writes a last record, and sends the remaining
   * WAL.
   */
  void beginToStop() {
    if (shutdown == null) {
      shutdown = new SimulatedShutdown(this, obstacle);
      shutdown.advance();
    }
  }

  /** Begins a smart shutdown that the agent's session holds up. Returns whether the others end. */
  boolean endSessions() {
    if (shutdown == null) {
      shutdown = new SimulatedShutdown(this, obstacle);
      shutdown.holdForDrain();
      shutdown.advance();
    }
    return obstacle != SimulatedShutdown.Obstacle.DEAF_SESSION;
  }

  /** Whether a client has committed lately. That stands for many changed pages. */
  boolean isBusy() {
    return disk.written.content() instanceof SimulatedWalRecord.Payload.Commit;
  }

  Optional<SimulatedShutdown> shutdown() {
    return Optional.ofNullable(shutdown);
  }

  boolean isStopping() {
    return shutdown != null;
  }

  boolean hasOrphanedWalsender() {
    return links.stream().anyMatch(SimulatedReplicationConnection::isOrphaned);
  }

  void commit(SimulatedWalRecord.Payload content, Runnable acknowledged) {
    commit(content, SimulatedWalRecord.BYTES, acknowledged);
  }

  void commit(SimulatedWalRecord.Payload content, int bytes, Runnable acknowledged) {
    if (isStopping()) {
      return;
    }
    SimulatedWalRecord record = disk.written.followedBy(content, disk.written.timeline(), bytes);
    disk.written = record;
    later(
        host.random().mostly(pace().flush(), pace().flush() * 10),
        () -> {
          if (disk.flushed.end() < record.end()) {
            disk.flushed = record;
            links.forEach(SimulatedReplicationConnection::ship);
          }
          sync.flushed(record, acknowledged);
          releaseToConsumers();
        });
  }

  /** Simulates {@code synchronized_standby_slots}, which names all standbys of the rule. */
  void releaseToConsumers() {
    if (recovering || host.disk() != disk || disk.names.names().size() < disk.names.required()) {
      return;
    }
    long released = disk.flushed.end();
    if (host.safeguards().isOn(SimulatedSafeguard.CONSUMERS_WAIT_FOR_STANDBYS)) {
      for (String name : disk.names.names()) {
        released = Math.min(released, findFlushedBy(name));
      }
    }
    if (released > 0) {
      host.witness().releasedToConsumers(host, disk.flushed.upTo(released));
    }
  }

  private long findFlushedBy(String standby) {
    long flushed = 0;
    for (SimulatedReplicationConnection link : links) {
      flushed = link.name().equals(standby) ? Math.max(flushed, link.flushed()) : flushed;
    }
    return flushed;
  }

  /** Requests a promotion. A slow one goes on by itself, even if the agent ends meanwhile. */
  void promote() {
    promoting = true;
    if (pace().promotion() == 0) {
      endPromotion();
    } else {
      later(pace().replay() + random().between(1, pace().promotion()), this::endPromotion);
    }
  }

  boolean isPromoting() {
    return promoting;
  }

  private void endPromotion() {
    if (recovering) {
      host.witness().promoted(host, leaveRecovery());
    }
  }

  /** Continues as a primary, on a timeline with the next number that no history file takes. */
  SimulatedWalRecord leaveRecovery() {
    recovery.endReceiver();
    Timeline timeline = disk.timelineAfterPromotion(host.random(), host.safeguards());
    SimulatedWalRecord first =
        disk.written.followedBy(new SimulatedWalRecord.Payload.Promotion(), timeline);
    disk.written = first;
    disk.flushed = first;
    disk.histories.put(timeline.number(), new SimulatedDataDirectory.HistoryFile(first.lineage()));
    disk.standbySignal = false;
    disk.wasPrimary = true;
    disk.consistentAt = null;
    recovery.leave(first);
    recovering = false;
    worksSince = host.clock().micros();
    endWalsenders();
    host.trace().say(() -> "%s is promoted: %s".formatted(host, first.lineage()));
    host.witness().opened(host, first);
    return first;
  }

  /** Where the WAL begins that this server still has. */
  long oldestWal() {
    return host.walKept() == Long.MAX_VALUE ? 0 : disk.slots.oldestWal();
  }

  void joined(SimulatedReplicationConnection link) {
    List.copyOf(links).stream()
        .filter(old -> old.standby().host() == link.standby().host() && old.isSilent())
        .forEach(SimulatedReplicationConnection::endSender);
    links.add(link);
    disk.slots.setReader(link.slot(), link);
  }

  void gone(SimulatedReplicationConnection link) {
    links.remove(link);
    disk.slots.setReader(link.slot(), null);
  }

  boolean streamsTo(SimulatedHost standby) {
    return links.stream().anyMatch(l -> l.standby().host() == standby && !l.isSilent());
  }

  void endWalsender(int pid) {
    links.stream()
        .filter(l -> l.pid() == pid)
        .findFirst()
        .ifPresent(SimulatedReplicationConnection::endSender);
  }

  void endWalsenders() {
    List.copyOf(links).forEach(SimulatedReplicationConnection::endSender);
  }

  // --- settings ---

  /** SIGHUP: each process reads the files when it gets to it. */
  void reload() {
    links.forEach(SimulatedReplicationConnection::reload);
    later(host.random().mostly(pace().reload(), pace().reload() * 20), () -> sync.load(disk.names));
    later(host.random().mostly(pace().reload(), pace().reload() * 5), recovery::reconsiderUpstream);
  }

  /**
   * The WAL that a reader sees: on a primary all that is written, on a standby all that is
   * replayed.
   */
  SimulatedWalRecord visible() {
    return recovering ? recovery.replayed() : disk.written;
  }

  // --- its state ---

  SimulatedHost host() {
    return host;
  }

  SimulatedDataDirectory disk() {
    return disk;
  }

  long incarnation() {
    return incarnation;
  }

  SimulatedSyncWait sync() {
    return sync;
  }

  List<SimulatedReplicationConnection> links() {
    return links;
  }

  SimulatedStartupProcess recovery() {
    return recovery;
  }

  Timeline newestTimeline() {
    return recovering ? recovery.timeline() : disk.written.timeline();
  }

  /**
   * The WAL that it can send to standbys: its own flushed WAL, or as a standby, what it has
   * replayed. While its replay waits, it sends on what it has received.
   */
  SimulatedWalRecord sendable() {
    if (!recovering) {
      return disk.flushed;
    }
    return recovery.awaitsDelay() && recovery.seenEnd().timeline().equals(recovery.timeline())
        ? recovery.seenEnd()
        : recovery.replayed();
  }

  /** Time since which it has worked in its present role without a pause. */
  long worksSince() {
    return worksSince;
  }

  boolean isReady() {
    return ready;
  }

  boolean isRecovering() {
    return recovering;
  }

  boolean isFrozen() {
    return process.isFrozen();
  }

  boolean isOrphaned() {
    return orphaned;
  }

  boolean isEnded() {
    return process.isEnded();
  }

  SimulatedDurations pace() {
    return host.pace();
  }

  SeededRandom random() {
    return host.random();
  }

  SimulatedServerNetwork near() {
    return host.near();
  }
}
