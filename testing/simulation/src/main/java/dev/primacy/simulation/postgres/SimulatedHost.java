package dev.primacy.simulation.postgres;

import static dev.primacy.simulation.safeguard.SimulatedSafeguard.SENTINEL_RULE_ON_STANDBY;

import dev.primacy.core.id.NodeId;
import dev.primacy.core.report.ObservedServer.Upstream;
import dev.primacy.core.report.ObservedSource;
import dev.primacy.core.safeguard.Safeguards;
import dev.primacy.core.wal.Lineage;
import dev.primacy.core.wal.OrderedTimeline;
import dev.primacy.core.wal.Timeline;
import dev.primacy.simulation.engine.EventScheduler;
import dev.primacy.simulation.engine.SeededRandom;
import dev.primacy.simulation.engine.Trace;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** One simulated database host: its data directory, and its PostgreSQL server if one is running. */
public final class SimulatedHost {

  private final NodeId id;
  private final EventScheduler clock;
  private final SeededRandom random;
  private final Trace trace;
  private final SimulatedServerNetwork near;
  private final GlobalObserver witness;
  private final SimulatedDurations pace;
  private final Safeguards safeguards;

  /** How a running server reacts to a new connection. */
  public enum PortState {
    OPEN,
    /** It rejects the connection, because there are too many. */
    FULL,
    /**
     * The kernel accepts the connection, but no server process is started, so it gets no answer.
     */
    MUTE
  }

  private PortState portState = PortState.OPEN;
  private long answersSince;
  private @Nullable SimulatedDataDirectory disk;
  private boolean halfRewound;
  private boolean delayed;
  private long walKept;
  private long slotLimit = Long.MAX_VALUE;
  // The agent's file with the slots of its clones and rewinds, and their sources.
  final SortedMap<String, String> cloneSlots = new TreeMap<>();

  private boolean acknowledges = true;
  private boolean fsync = true;
  private boolean limitTooLow;
  private @Nullable SimulatedInstance instance;
  private @Nullable SimulatedDataDirectory backup;
  private boolean survivesSignals;
  private long recoveryAfterDrainMicros;
  private long crashRecoveryMicros;
  private long incarnations;
  private long losses;
  private int archivedTimeline;
  private Optional<SimulatedWalRecord> lostWal = Optional.empty();
  private Runnable onEnd = () -> {};

  public SimulatedHost(
      NodeId id,
      EventScheduler clock,
      SeededRandom random,
      Trace trace,
      SimulatedServerNetwork near,
      GlobalObserver witness,
      SimulatedDurations pace,
      Safeguards safeguards) {
    this.id = id;
    this.clock = clock;
    this.random = random;
    this.trace = trace;
    this.near = near;
    this.witness = witness;
    this.pace = pace;
    this.walKept = pace.walKept();
    this.safeguards = safeguards;
  }

  public NodeId id() {
    return id;
  }

  /**
   * Sets the apply delay and the tag {@code acknowledge}. They belong to the host, not to its data.
   */
  public void configure(boolean hasApplyDelay, boolean mayAcknowledge) {
    delayed = hasApplyDelay;
    acknowledges = mayAcknowledge;
  }

  /** Sets only what the agent reads. The simulated disk still loses nothing. */
  public void setFsync(boolean on) {
    fsync = on;
  }

  boolean hasFsync() {
    return fsync;
  }

  /** Makes a running standby ask for a restart, as a low {@code max_connections} does. */
  public void setLimitTooLow(boolean tooLow) {
    limitTooLow = tooLow;
  }

  boolean isLimitTooLow() {
    return limitTooLow;
  }

  /** Ends the fault that WAL is removed which a standby still needs. */
  public void keepAllWal() {
    keepWal(Long.MAX_VALUE);
  }

  /** Sets {@code wal_keep_size}. */
  public void keepWal(long bytes) {
    walKept = bytes;
  }

  /** Sets {@code max_slot_wal_keep_size}. */
  public void limitSlots(long bytes) {
    slotLimit = bytes;
  }

  long slotLimit() {
    return slotLimit;
  }

  /** Returns the slots in its data directory. Other data have another object. */
  public Optional<SimulatedSlots> slots() {
    return Optional.ofNullable(disk).map(d -> d.slots);
  }

  /** Sets what the shutdown of the running server will wait for, unless that has begun. */
  public void obstructShutdown(SimulatedShutdown.Obstacle obstacle) {
    running().ifPresent(server -> server.obstacle = obstacle);
  }

  /** Returns the server at this address, if it would answer a new connection from here. */
  Optional<SimulatedInstance> connectTo(String address) {
    return near.at(address)
        .filter(h -> h != this && near.reaches(this, h) && near.reaches(h, this))
        .filter(near::isPortOpen)
        .flatMap(SimulatedHost::running)
        .filter(i -> !i.isFrozen());
  }

  long walKept() {
    return walKept;
  }

  public boolean isDelayed() {
    return delayed;
  }

  boolean acknowledges() {
    return acknowledges;
  }

  /** Lets the apply delay of all WAL end that the standby has now. */
  public void passDelay() {
    running()
        .filter(i -> i.isRecovering() && !i.isFrozen())
        .ifPresent(i -> i.recovery().passDelay());
  }

  /** Sets the action that runs when the postmaster has ended. */
  public void onEnd(Runnable action) {
    onEnd = action;
  }

  // --- what clients can do ---

  /** Whether a session, new or old, could begin a transaction that writes. */
  public boolean takesWrites() {
    SimulatedInstance server = instance;
    return server != null && server.isReady() && !server.isFrozen() && !server.isRecovering();
  }

  /** The upstream in the settings of a running standby. */
  public Optional<Upstream> upstreamOfStandby() {
    return running().filter(SimulatedInstance::isRecovering).flatMap(i -> i.disk().upstream);
  }

  /** Returns what the running server tells an agent of another site. */
  public Optional<ObservedSource.Server> observeAsSource(String address) {
    return running()
        .map(server ->
            new ObservedSource.Server(
                address,
                !server.isRecovering(),
                server.disk().systemId,
                server.sendable().lineage(),
                server.sendable().lsn(),
                false));
  }

  /** Whether a new connection would be answered. */
  public boolean answers() {
    return running().filter(i -> !i.isFrozen()).isPresent();
  }

  public void portState(PortState next) {
    answersSince = portState == PortState.MUTE ? clock.micros() : answersSince;
    portState = next;
  }

  /**
   * Time since which new connections to a running server have been answered; far in the future
   * while they are not.
   */
  public long answersSince() {
    return portState == PortState.MUTE ? Long.MAX_VALUE : answersSince;
  }

  public PortState portState() {
    return portState;
  }

  /**
   * Time since which its server has worked without a pause; far in the future while it does not.
   */
  public long worksSince() {
    return running().map(SimulatedInstance::worksSince).orElse(Long.MAX_VALUE);
  }

  /** When this standby last received a message from {@code upstream}. */
  public Optional<Long> lastHeard(SimulatedHost upstream) {
    return receiverFrom(upstream).flatMap(SimulatedWalReceiver::heardAt);
  }

  /** Time since which it has received messages from {@code upstream} without a gap. */
  public Optional<Long> heardSince(SimulatedHost upstream) {
    return receiverFrom(upstream).flatMap(SimulatedWalReceiver::heardSince);
  }

  private Optional<SimulatedWalReceiver> receiverFrom(SimulatedHost upstream) {
    return running()
        .flatMap(i -> i.recovery().receiver())
        .filter(r -> near.at(r.upstream().address()).filter(upstream::equals).isPresent());
  }

  /** Whether the kernel refuses connections because no process listens. */
  public boolean refuses() {
    return running().isEmpty();
  }

  public void commit(long number, Runnable acknowledged) {
    commit(number, SimulatedWalRecord.BYTES, acknowledged);
  }

  public void commit(long number, int bytes, Runnable acknowledged) {
    if (instance != null) {
      instance.commit(new SimulatedWalRecord.Payload.Commit(number), bytes, acknowledged);
    }
  }

  /** Writes {@code bytes} of WAL that contain no commit. */
  public void load(int bytes) {
    if (instance != null) {
      instance.commit(new SimulatedWalRecord.Payload.Noise(), bytes, () -> {});
    }
  }

  /** Whether a reader sees the row of this commit. */
  public boolean shows(long number) {
    SimulatedWalRecord at = running().map(SimulatedInstance::visible).orElse(null);
    while (at != null && !at.content().equals(new SimulatedWalRecord.Payload.Commit(number))) {
      at = at.parent();
    }
    return at != null;
  }

  // --- what can happen to it ---

  /** Kills all processes of the server, as a power failure does. */
  public void killServer() {
    if (instance != null) {
      instance.end();
      instance = null;
      onEnd.run();
    }
  }

  /** Tells all processes of the server to end at once. A frozen one reacts only after it thaws. */
  public void quit() {
    SimulatedInstance told = instance;
    if (told != null) {
      told.whenRunning(() -> {
        if (instance == told) {
          killServer();
        }
      });
    }
  }

  /** Called when the server has shut down cleanly. */
  void stoppedCleanly() {
    if (disk != null) {
      disk.cleanEnd = Optional.of(disk.flushed.position());
    }
    killServer();
  }

  /** Kills only the postmaster. Its sessions continue, unnoticed. */
  public void killPostmaster() {
    if (instance == null) {
      return;
    }
    if (instance.isRecovering()) {
      killServer();
    } else {
      instance.orphan();
      onEnd.run();
    }
  }

  public void freeze() {
    if (instance != null) {
      instance.freeze();
    }
  }

  public void thaw() {
    survivesSignals = false;
    if (instance != null && instance.isFrozen()) {
      instance.thaw();
    }
  }

  /** Freezes the server so that no signal reaches it. It cannot even be killed until it thaws. */
  public void freezeBeyondSignals() {
    freeze();
    survivesSignals = instance != null;
  }

  /** Makes the server so busy that its start after a drain takes this much longer. */
  public void recoversFromDrainIn(long micros) {
    recoveryAfterDrainMicros = micros;
  }

  void noteDrain() {
    crashRecoveryMicros = recoveryAfterDrainMicros;
  }

  long takeCrashRecoveryMicros() {
    long micros = crashRecoveryMicros;
    crashRecoveryMicros = 0;
    return micros;
  }

  public boolean isReplayHeld() {
    return disk != null && disk.hold != SimulatedReplayBlockReason.NONE;
  }

  public void holdReplay(SimulatedReplayBlockReason hold) {
    if (disk != null) {
      disk.hold = hold;
    }
    if (instance != null) {
      instance.recovery().replayAgain();
    }
  }

  /**
   * Lets the standby restore WAL from an archive, as a person would configure it, without its
   * agent.
   */
  public void restoreFrom(SimulatedArchive archive) {
    if (disk != null) {
      disk.archive = Optional.of(archive);
      running().ifPresent(SimulatedInstance::reload);
    }
  }

  /** Clears the upstream setting and lets the server reload it, without ending the receiver. */
  public void clearUpstream() {
    if (disk != null) {
      disk.upstream = Optional.empty();
      running().ifPresent(SimulatedInstance::reload);
    }
  }

  public void wipe() {
    killServer();
    lostWal = wal().or(() -> lostWal);
    disk = null;
    losses++;
  }

  public void backUp() {
    backup = disk == null ? backup : disk.copy();
  }

  /** The end of the last backup, if there is one. */
  public Optional<SimulatedWalRecord> backedUp() {
    return Optional.ofNullable(backup).map(b -> b.written);
  }

  /** Restores the data directory from its last backup. Returns false if there is none. */
  public boolean restore() {
    if (backup == null) {
      return false;
    }
    killServer();
    lostWal = wal().or(() -> lostWal);
    disk = backup.copy();
    losses++;
    return true;
  }

  /** Actions of people who do not use the agent. */
  public ManualOperations byHand() {
    return new ManualOperations();
  }

  // --- its state, as tests and other parts see it ---

  /** How often its data was lost, or restored from a backup. */
  public long losses() {
    return losses;
  }

  /** The end of the WAL that it held before its data was last lost or restored. */
  public Optional<SimulatedWalRecord> lostWal() {
    return lostWal;
  }

  /** Whether it holds data of this cluster. Data of an unfinished bootstrap does not count. */
  public boolean hasDataOf(OptionalLong systemId) {
    return disk != null
        && !disk.founding
        && systemId.isPresent()
        && disk.systemId == systemId.getAsLong();
  }

  /** How often its server was started. */
  public long starts() {
    return incarnations;
  }

  public boolean hasData() {
    return disk != null;
  }

  public boolean isRunning() {
    return running().isPresent();
  }

  /** Whether the server is shutting down: it takes no more connections, but still runs. */
  public boolean isStopping() {
    return instance != null && instance.isStopping();
  }

  /** Whether a walsender has not noticed yet that its standby is gone, as after a power cut. */
  public boolean hasOrphanedWalsender() {
    return instance != null && instance.hasOrphanedWalsender();
  }

  public boolean isFrozen() {
    return instance != null && instance.isFrozen();
  }

  public boolean isPrimary() {
    return instance != null && instance.isReady() && !instance.isRecovering();
  }

  /** Whether the other host could stream from this one, without a rewind or a clone. */
  public boolean canSendWalTo(SimulatedHost other) {
    long oldest = running().map(SimulatedInstance::oldestWal).orElse(0L);
    return other
        .wal()
        .filter(end -> end.end() >= oldest && wal().filter(end::isIn).isPresent())
        .isPresent();
  }

  /** Its WAL, without what it cannot know of until its apply delay is over. */
  public Optional<SimulatedWalRecord> findKnownWal() {
    return running()
        .map(SimulatedInstance::recovery)
        .filter(SimulatedStartupProcess::awaitsDelay)
        .map(SimulatedStartupProcess::seenEnd)
        .or(this::wal);
  }

  /** Its WAL, up to the last written record. */
  public Optional<SimulatedWalRecord> wal() {
    return Optional.ofNullable(disk).map(d -> d.written);
  }

  /** The highest timeline number above its own that its agent has found in the archive. */
  public int archivedTimeline() {
    return archivedTimeline;
  }

  public void foundInArchive(int timeline) {
    archivedTimeline = Math.max(archivedTimeline, timeline);
  }

  /** Returns the timeline that its history file of this number describes or stands for, if any. */
  public Optional<OrderedTimeline> historyFile(int number) {
    SimulatedDataDirectory.HistoryFile file = disk == null ? null : disk.histories.get(number);
    if (file == null) {
      return Optional.empty();
    }
    Lineage lineage = file.lineage();
    return lineage == null
        ? file.standsFor()
        : Optional.of(new OrderedTimeline(lineage.current(), lineage.branches().getLast()));
  }

  // --- for this package ---

  Optional<SimulatedInstance> running() {
    return Optional.ofNullable(instance)
        .filter(SimulatedInstance::isReady)
        .filter(i -> !i.isOrphaned() && !i.isStopping());
  }

  SimulatedInstance begin(boolean asStandby) {
    if (disk == null) {
      throw new IllegalStateException("nothing to start on " + id);
    }
    disk.cleanEnd = Optional.empty();
    limitTooLow = false;
    if (delayed && disk.hold == SimulatedReplayBlockReason.NONE) {
      disk.hold = SimulatedReplayBlockReason.DELAYED;
    }
    SimulatedInstance next = new SimulatedInstance(this, disk, ++incarnations, asStandby);
    instance = next;
    survivesSignals = false;
    next.start();
    return next;
  }

  @Nullable SimulatedInstance instance() {
    return instance;
  }

  @Nullable SimulatedDataDirectory disk() {
    return disk == null || clock.micros() < disk.mountedAt ? null : disk;
  }

  /** Removes the data directory from its place while it is rewound. */
  void moveDiskAside() {
    disk = null;
    halfRewound = true;
  }

  boolean isHalfRewound() {
    return halfRewound;
  }

  void disk(SimulatedDataDirectory next) {
    halfRewound = false;
    disk = next;
  }

  boolean survivesSignals() {
    return survivesSignals;
  }

  EventScheduler clock() {
    return clock;
  }

  SeededRandom random() {
    return random;
  }

  Trace trace() {
    return trace;
  }

  SimulatedServerNetwork near() {
    return near;
  }

  GlobalObserver witness() {
    return witness;
  }

  SimulatedDurations pace() {
    return pace;
  }

  Safeguards safeguards() {
    return safeguards;
  }

  @Override
  public String toString() {
    return id.name();
  }

  /** Simulates people who act on a server without its agent, for example with {@code pg_ctl}. */
  public final class ManualOperations {

    /** Starts the server in the role that its files define. */
    public void start() {
      SimulatedDataDirectory disk = disk();
      if (disk != null && !disk.founding && instance == null && disk.canStart()) {
        begin(disk.standbySignal);
      }
    }

    /** Lets a primary acknowledge commits without a standby. */
    public void clearStandbyNames() {
      running().filter(i -> !i.isFrozen() && !i.isRecovering()).ifPresent(_ -> resetRule());
    }

    /**
     * Restores the backup for a start as a primary that waits for no standby, perhaps on a new
     * timeline.
     */
    public void restoreAsPrimary(boolean newTimeline) {
      if (!restore()) {
        throw new IllegalStateException("no backup of " + id);
      }
      makePrimary(newTimeline);
    }

    /** Does the same with the data that the stopped server has. */
    public void makePrimary(boolean newTimeline) {
      SimulatedDataDirectory data = Optional.ofNullable(disk()).orElseThrow();
      if (newTimeline) {
        Timeline timeline = data.timelineAfterPromotion(random, safeguards);
        data.written =
            data.written.followedBy(new SimulatedWalRecord.Payload.Promotion(), timeline);
        data.flushed = data.written;
        data.histories.put(
            timeline.number(), new SimulatedDataDirectory.HistoryFile(data.written.lineage()));
      }
      data.upstream = Optional.empty();
      data.standbySignal = false;
      data.names = SimulatedSyncStandbyNames.EMPTY;
    }

    /** Replaces the data by those of another database, as a major upgrade does. */
    public void createOtherDatabase() {
      restoreEmptyDatabase(random.between(1, 1L << 40));
    }

    /** Replaces the data by those from before the first commit. */
    public void restoreEmptyDatabase(long systemId) {
      wipe();
      SimulatedDataDirectory data =
          new SimulatedDataDirectory(systemId, SimulatedWalRecord.initial());
      data.names = SimulatedSyncStandbyNames.EMPTY;
      disk(data);
    }

    /** Stops the server in fast mode. */
    public void stop() {
      running()
          .ifPresent(told ->
              told.whenRunning(() -> {
                if (told.isRecovering()) {
                  quit();
                } else {
                  told.beginToStop();
                }
              }));
    }

    /** Restarts the server. It waits for the stop as long as an agent's effect would. */
    public void restart() {
      running()
          .ifPresent(before -> {
            stop();
            startAfter(before, pace.polls());
          });
    }

    private void startAfter(SimulatedInstance before, int polls) {
      clock.after(
          pace.step(),
          () -> {
            if (instance != before) {
              start();
            } else if (polls > 0) {
              startAfter(before, polls - 1);
            }
          });
    }

    /** Streams under a standby's name, like {@code pg_receivewal --synchronous}. */
    public void streamAs(String applicationName) {
      running().ifPresent(i -> i.sync().foreignStandbys().add(applicationName));
    }

    /** Ends a stream that {@link #streamAs} began. */
    public void endStream(String applicationName) {
      Optional.ofNullable(instance)
          .ifPresent(i -> i.sync().foreignStandbys().remove(applicationName));
    }

    /** Hides the data directory of a server that is down, like a volume that is mounted late. */
    public void mountAfter(long micros) {
      SimulatedDataDirectory disk = disk();
      if (disk != null && !disk.founding && instance == null) {
        disk.mountedAt = clock.micros() + micros;
      }
    }

    /** Whether there are data that {@link #mountAfter} still hides. */
    public boolean isUnmounted() {
      return hasData() && disk() == null;
    }

    /**
     * Changes a setting that Primacy owns, and reloads. A standby loses its upstream. A primary
     * gets {@code synchronous_commit = off}, or waits for a standby that does not exist.
     */
    public void changeSetting() {
      running()
          .filter(i -> !i.isFrozen())
          .ifPresent(server -> {
            if (server.isRecovering()) {
              server.disk().upstream = Optional.empty();
            } else if (random.chance(0.5)) {
              server.disk().synchronousCommit = false;
            } else {
              server.disk().names = SimulatedSyncStandbyNames.SENTINEL;
            }
            server.reload();
          });
    }

    /**
     * Promotes a standby. A former primary that was restarted by hand is left out until its agent
     * has looked at it: with its old durability rule, it would acknowledge commits that no manager
     * knows of. That is a known gap.
     */
    public void promote() {
      running()
          .filter(SimulatedInstance::isRecovering)
          .filter(i -> !i.isFrozen())
          .filter(i ->
              safeguards.isOff(SENTINEL_RULE_ON_STANDBY)
                  || i.disk().names.equals(SimulatedSyncStandbyNames.SENTINEL))
          .ifPresent(_ -> promoteWithAnyRule());
    }

    /** Empties the running server's rule with {@code ALTER SYSTEM SET}, and reloads. */
    public void resetRule() {
      SimulatedInstance server = running().orElseThrow();
      server.disk().names = SimulatedSyncStandbyNames.EMPTY;
      server.reload();
    }

    /** Promotes the running standby, whatever its durability rule is. */
    public void promoteWithAnyRule() {
      running().orElseThrow().recovery().promoteByHand();
    }
  }
}
