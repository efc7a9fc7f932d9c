package dev.primacy.agent.rebuild;

import dev.primacy.agent.replication.copy.CloneSlots;
import dev.primacy.agent.replication.copy.CopyProgress;
import dev.primacy.agent.replication.copy.CopySource;
import dev.primacy.agent.replication.copy.CopySpace;
import dev.primacy.api.v1.Copying;
import dev.primacy.core.id.Address;
import dev.primacy.core.units.Amounts;
import dev.primacy.core.wal.Lsn;
import dev.primacy.core.wal.Position;
import dev.primacy.core.wal.Timeline;
import dev.primacy.core.wal.WalFileNames;
import dev.primacy.os.Deadline;
import dev.primacy.os.DurableFiles;
import dev.primacy.postgres.LocalInstance;
import dev.primacy.postgres.WalFileBackups;
import dev.primacy.postgres.datadir.ControlData;
import dev.primacy.postgres.datadir.DataDirectory;
import dev.primacy.postgres.process.EffectOutcome;
import dev.primacy.postgres.wal.HistoryFiles.Fork;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.sql.SQLTransientException;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.SequencedSet;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Lets stopped data catch up with the source, on a {@link CatchUpServer}. PostgreSQL replays their
 * own or the archived WAL, and then streams. Success proves that the data are consistent, and can
 * follow the source.
 *
 * <p>This is part of a rebuild, so the node has no grant. The agent promises no new epoch before it
 * has ended, and its server with it. So no archived WAL reaches a node that counts as detached.
 */
final class RebuildCatchUp {
  private static final Logger LOGGER = LoggerFactory.getLogger(RebuildCatchUp.class);
  private static final Duration INTERVAL = Duration.ofMillis(100);
  private static final Duration WAITING_THRESHOLD = Duration.ofSeconds(2);
  private static final Duration STALLED_INTERVAL = Duration.ofSeconds(1);
  private static final int MAX_RECENT_SEGMENTS = 64;
  private static final int MIN_LONG_BACKLOG_SEGMENTS = 4;

  private final LocalInstance instance;
  private final CloneSlots slots;
  private final Optional<Address> address;
  private final Optional<CopySource> source;
  private final DataDirectory data;
  private final Consumer<Copying> progress;
  private final Deadline deadline;
  private final RecoveryWal recovery;
  private final SegmentNames names;
  private final ArchivedSegments archive;

  private final SequencedSet<Lsn> recentSegments = new LinkedHashSet<>();

  private int timeline;
  private Lsn sourceEnd = Lsn.ZERO; // when the source was last asked
  private Lsn slotPosition = Lsn.ZERO;
  private Lsn replayed = Lsn.ZERO; // the start of a segment; zero while the server starts
  private long advancedNanos = System.nanoTime();

  /**
   * @param address empty in a standby cluster that has only an archive
   */
  RebuildCatchUp(
      LocalInstance instance,
      CloneSlots slots,
      Optional<Address> address,
      DataDirectory data,
      Consumer<Copying> progress,
      Deadline deadline)
      throws IOException {
    this.instance = instance;
    this.slots = slots;
    this.address = address;
    this.source = address.map(server -> new CopySource(instance.config(), server));
    this.data = data;
    this.progress = progress;
    this.deadline = deadline;
    this.recovery = RecoveryWal.read(instance, data);
    this.names = new SegmentNames(data, recovery.control().segmentBytes());
    this.archive = new ArchivedSegments(instance, names);
  }

  /**
   * Whether a slot on the source outlasts the replay of this much WAL. A standby that can catch up
   * at all replays faster than its source writes.
   */
  static boolean isBacklogShort(CopySource source, long backlogBytes, long segmentBytes)
      throws SQLException, IOException {
    return backlogBytes <= MIN_LONG_BACKLOG_SEGMENTS * segmentBytes
        || backlogBytes <= source.findSlotLimit().orElse(Long.MAX_VALUE) / 2;
  }

  /**
   * Throws an {@link SQLException} if the source does not answer, or if another attempt should
   * follow at once. Neither says anything about the data or the archive.
   *
   * @param receiver continues the data's own WAL; empty if they may lack some. Only then does the
   *     server get the archive, because PostgreSQL prefers even a slow or broken archive to its own
   *     WAL.
   */
  EffectOutcome run(Optional<RebuildWalReceiver> receiver) throws SQLException, IOException {
    progress.accept(CopyProgress.ofPhase("catching up"));
    if (source.isPresent()) {
      fetchHistory(source.get());
    } else {
      timeline = archive.fetchHistory(recovery.control().timeline(), deadline);
    }

    Optional<String> restoreCommand = receiver.isEmpty() ? findRestoreCommand() : Optional.empty();
    if (restoreCommand.isPresent()) {
      archive.checkHistory(
          WalFileNames.parseTimeline(names.computeName(recovery.start(), timeline)),
          timeline,
          deadline);
      slots.releaseAll(); // it would stand still for hours
    }

    if (deadline.hasPassed()) {
      return EffectOutcome.failed("the replay was cancelled");
    }

    instance.replacementPaths().journal().delete(); // it cannot undo a replay
    removeDivergedWal();
    dropOwnSlots();

    try (CatchUpServer server =
        new CatchUpServer(instance.config(), names, timeline, address, restoreCommand)) {
      awaitCaughtUp(server, receiver, restoreCommand);
      progress.accept(CopyProgress.ofPhase("stopping PostgreSQL"));
      return server.stop(deadline);
    }
  }

  private Optional<String> findRestoreCommand() {
    return instance.config().cluster().postgres().backup().restoreCommand();
  }

  /** Gives the data the source's history files, and throws if they belong to another history. */
  private void fetchHistory(CopySource server) throws SQLException, IOException {
    OptionalInt twin = server.findTwinTimeline(data.historyFiles(), 1);
    if (twin.isPresent()) {
      throw new IOException(
          "the data have another timeline %d than the primary (the same number, but a different history)"
              .formatted(twin.getAsInt()));
    }

    CopySource.Identity identity = server.identifySystem();
    timeline = identity.timeline();
    sourceEnd = identity.end();

    ControlData control = recovery.control();
    Fork checkpoint = control.checkpoint();
    for (Fork reached :
        List.of(
            new Fork(checkpoint.timeline(), new Lsn(checkpoint.lsn().value() + 1)),
            new Fork(control.timeline(), control.consistentFrom()))) {
      if (!server.hasInHistory(reached.timeline(), reached.lsn())) {
        throw new IOException(
            "the data are from %s on timeline %d, which is not in the primary's history"
                .formatted(reached.lsn(), reached.timeline()));
      }
    }

    server.fetchHistory(data.historyFiles(), timeline);
  }

  /**
   * Removes what the data have of a former primary's WAL after its fork. They have not replayed it.
   * PostgreSQL would do so without a complaint, as long as it lacks the newer timeline's segment.
   */
  private void removeDivergedWal() throws IOException {
    WalFileBackups backups = new WalFileBackups(instance);

    for (Fork fork : data.historyFiles().readForks(timeline)) {
      if (data.segments().hasRecordAt(fork.timeline(), fork.lsn())) {
        data.segments()
            .removeIncomplete(
                new Position(new Timeline(fork.timeline(), 0), fork.lsn()), backups::saveCopy);
      }

      String last = names.computeLastName(fork);
      for (String name :
          DurableFiles.listNames(
              data.walDirectory(),
              file ->
                  WalFileNames.isSegment(file)
                      && WalFileNames.parseTimeline(file) == fork.timeline()
                      && file.compareTo(last) > 0)) {
        DurableFiles.delete(data.walDirectory().resolve(name));
      }
    }
  }

  /** Nobody advances these slots meanwhile, so they would keep all WAL that is replayed. */
  private void dropOwnSlots() throws IOException {
    Path ownSlots = Files.createDirectories(data.path().resolve("pg_replslot"));
    for (String slot : DurableFiles.listNames(ownSlots)) {
      Path dropped = ownSlots.resolve(slot + ".tmp"); // PostgreSQL deletes these when it starts
      DurableFiles.move(ownSlots.resolve(slot), dropped);
    }
  }

  private void awaitCaughtUp(
      CatchUpServer server, Optional<RebuildWalReceiver> receiver, Optional<String> restoreCommand)
      throws SQLException, IOException {
    while (deadline.sleep(INTERVAL)) {
      server.requireRunning();
      Duration stalled = measureStall(server);
      boolean isStalled = stalled.compareTo(WAITING_THRESHOLD) > 0;
      Optional<Lsn> streamed = server.findStreamedEnd();
      if (hasCaughtUp(server, streamed, isStalled)) {
        return;
      }

      if (streamed.isPresent()) {
        followStream(streamed.get(), receiver);
      }

      // A replay of the data's own WAL goes on, because it frees space.
      if (streamed.isPresent() || isStalled) {
        makeRoomIfFull(server, data.walDirectory(), names.segmentBytes());
      }
      if (receiver.isEmpty()) {
        makeRoomIfFull(server, data.path(), 0);
        if (!findRestoreCommand().equals(restoreCommand)) {
          throw new SQLTransientException("backup.restore_command has changed");
        }
      }

      if (isStalled) {
        awaitSegment(server, stalled, receiver);
      } else {
        reportProgress(restoreCommand.isPresent());
      }
    }

    throw new IOException("the replay was cancelled");
  }

  /** Reads the position of the replay, and returns the time since it last advanced. */
  private Duration measureStall(CatchUpServer server) throws IOException {
    replayed = server.findReplayPosition().orElse(replayed);

    // A server that cannot read a record goes back and forth between the segments of that record.
    boolean isNew = recentSegments.add(replayed);
    if (recentSegments.size() > MAX_RECENT_SEGMENTS) {
      recentSegments.removeFirst();
    }

    // A replay that passes the source's former end without becoming consistent never will.
    boolean isInVain = source.isPresent() && !server.isConsistent() && replayed.isAfter(sourceEnd);
    if (replayed.equals(Lsn.ZERO) || (isNew && !isInVain)) {
      advancedNanos = System.nanoTime();
    }

    return Duration.ofNanos(System.nanoTime() - advancedNanos);
  }

  private boolean hasCaughtUp(CatchUpServer server, Optional<Lsn> streamed, boolean isStalled)
      throws SQLException, IOException {
    if (!server.isConsistent() || source.isEmpty()) {
      return server.isConsistent(); // without a source, the node goes on to follow the archive
    }

    // An idle source sends nothing to a server that has all its WAL. That server then rests in the
    // source's last segment.
    Lsn received =
        streamed.orElse(
            isStalled ? new Lsn(replayed.value() + names.segmentBytes() - 1) : Lsn.ZERO);
    if (received.isBefore(sourceEnd)) {
      return false;
    }

    sourceEnd = readSourceEnd(source.get());
    if ((streamed.isEmpty() && received.isBefore(sourceEnd))
        || !isBacklogShort(source.get(), sourceEnd.bytesSince(replayed), names.segmentBytes())) {
      return false;
    }

    advanceSlot(received);
    return true;
  }

  private Lsn readSourceEnd(CopySource server) throws SQLException, IOException {
    CopySource.Identity identity = server.identifySystem();
    if (identity.timeline() != timeline) {
      throw new SQLTransientException("the primary has begun the timeline " + identity.timeline());
    }

    return identity.end();
  }

  /**
   * The agent advances the slot, because the stream must also work without one: the source may have
   * no free slot, or may have invalidated this one.
   */
  private void followStream(Lsn streamed, Optional<RebuildWalReceiver> receiver)
      throws IOException {
    if (receiver.isPresent()) {
      receiver.get().yieldToServer();
    }

    try {
      advanceSlot(streamed);
    } catch (SQLException e) {
      // The slot keeps the WAL until the next round.
    }
  }

  private void advanceSlot(Lsn received) throws SQLException, IOException {
    Lsn start = new Lsn(received.value() / names.segmentBytes() * names.segmentBytes());
    if (!start.equals(slotPosition)) {
      slots.advance(address.orElseThrow(), start);
      slotPosition = start;
    }
  }

  /** The restartpoint of a clean stop removes the WAL that was replayed. */
  private void makeRoomIfFull(CatchUpServer server, Path disk, long neededBytes)
      throws SQLException, IOException {
    if (CopySpace.lacksSpace(disk, neededBytes)) {
      EffectOutcome _ = server.stop(deadline);
      CopySpace.require(disk, neededBytes);
      throw new SQLTransientException("the replay was interrupted to remove old WAL");
    }
  }

  private void reportProgress(boolean hasArchive) {
    progress.accept(
        Copying.newBuilder()
            .setMethod(
                hasArchive
                    ? "replaying archived WAL"
                    : "replaying the WAL that was written meanwhile")
            .setDoneBytes(Math.max(0, replayed.bytesSince(recovery.start())))
            .setTotalBytes(Math.max(0, sourceEnd.bytesSince(recovery.start())))
            .build());
  }

  /** Shows that replay stalls. Throws if it has done so for too long, or if nobody has the WAL. */
  private void awaitSegment(
      CatchUpServer server, Duration stalled, Optional<RebuildWalReceiver> receiver)
      throws SQLException, IOException {
    String name = names.computeName(replayed, timeline);
    boolean isRemoved =
        source.isEmpty()
            || (replayed.isBefore(readSourceEnd(source.get()))
                && source.get().mayReadFiles()
                && !source.get().hasWalFrom(replayed));
    boolean isMissing = isRemoved && Files.notExists(data.walDirectory().resolve(name));
    if (isMissing && findRestoreCommand().isEmpty()) {
      throw new IOException(
          "the primary has removed %s, and backup.restore_command is not set".formatted(name));
    }

    Duration limit = archive.computeWaitLimit(deadline);
    boolean isOver = stalled.compareTo(limit) > 0;
    if ((isMissing || isOver) && receiver.isPresent() && findRestoreCommand().isPresent()) {
      receiver.get().yieldToServer();
      throw new SQLTransientException("the next attempt reads the archive");
    }

    String reason =
        isRemoved
            ? "replay waits for %s, and gets no intact copy of it from backup.restore_command"
                .formatted(name)
            : "replay does not get past %s, which is damaged or belongs to another history"
                .formatted(name);
    if (isOver) {
      LOGGER.warn("{}; PostgreSQL said: {}", reason, server.abort());
      throw new IOException(reason);
    }

    if (isRemoved && receiver.isEmpty()) {
      progress.accept(
          CopyProgress.ofPhase(
              "waiting up to %s before it is cloned: %s"
                  .formatted(Amounts.formatMillis(limit.toMillis()), reason)));
    }
    var _ = deadline.sleep(STALLED_INTERVAL);
  }
}
