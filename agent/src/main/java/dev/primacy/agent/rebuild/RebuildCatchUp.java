package dev.primacy.agent.rebuild;

import dev.primacy.agent.replication.copy.CloneSlots;
import dev.primacy.agent.replication.copy.CopyProgress;
import dev.primacy.agent.replication.copy.CopySource;
import dev.primacy.agent.replication.copy.CopySpace;
import dev.primacy.api.v1.Copying;
import dev.primacy.core.id.Address;
import dev.primacy.core.wal.Lsn;
import dev.primacy.core.wal.Position;
import dev.primacy.core.wal.Timeline;
import dev.primacy.core.wal.WalFileNames;
import dev.primacy.os.Deadline;
import dev.primacy.os.DurableFiles;
import dev.primacy.postgres.LocalInstance;
import dev.primacy.postgres.WalFileBackups;
import dev.primacy.postgres.datadir.AgentFile;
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
  private Lsn shownEnd = Lsn.ZERO; // the end of the progress bar, which moves when it is reached
  private Lsn slotPosition = Lsn.ZERO;
  private Lsn replayed = Lsn.ZERO; // the start of a segment; zero while the server starts
  private long measuredNanos;
  private Duration idle = Duration.ZERO; // since the replay last advanced
  private ArchiveWait wait;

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
    this.archive = new ArchivedSegments(instance, address, names);
    this.wait = new ArchiveWait(archive);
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
   * <p>The server gets the archive only if the data's own WAL and the source's do not suffice,
   * because PostgreSQL prefers even a slow or broken archive to both.
   *
   * @param receiver continues the data's own WAL; empty if they may lack some
   */
  EffectOutcome run(Optional<RebuildWalReceiver> receiver) throws SQLException, IOException {
    progress.accept(CopyProgress.ofPhase("catching up"));
    if (source.isPresent()) {
      fetchHistory(source.get());
    } else {
      archive.expectUpTo(recovery.control().timeline(), recovery.start());
      timeline = archive.fetchHistory(recovery.control().timeline(), progress, deadline);
    }

    String first = names.computeName(recovery.start(), timeline);
    if (findRestoreCommand().isEmpty()
        || receiver.isPresent()
        || isAvailableWithoutArchive(first)) {
      try {
        return replay(receiver, Optional.empty());
      } catch (IOException e) {
        if (findRestoreCommand().isEmpty() || deadline.hasPassed() || HostErrors.isCauseOf(e)) {
          throw e;
        }
        LOGGER.info("the replay goes on with the archive: {}", e.getMessage());
      }
    }

    if (receiver.isPresent()) {
      receiver.get().yieldToServer();
    }
    if (source.isPresent()) {
      archive.expectUpTo(timeline, sourceEnd);
    }
    slots.releaseAll(); // the slot on the source would stand still for hours
    slotPosition = Lsn.ZERO;
    archive.checkHistory(WalFileNames.parseTimeline(first), timeline, progress, deadline);
    return replay(Optional.empty(), findRestoreCommand());
  }

  /**
   * Whether the data or the source have the WAL that the replay needs. Returns false for a source
   * that does not let this node read its files, because a gap would not be noticed soon.
   */
  private boolean isAvailableWithoutArchive(String segment) throws SQLException, IOException {
    return source.isPresent()
        && source.get().mayReadFiles()
        && (Files.exists(data.walDirectory().resolve(segment))
            || source.get().hasWalFrom(recovery.start()));
  }

  private EffectOutcome replay(
      Optional<RebuildWalReceiver> receiver, Optional<String> restoreCommand)
      throws SQLException, IOException {
    if (deadline.hasPassed()) {
      return EffectOutcome.failed("the replay was cancelled");
    }

    instance.replacementPaths().journal().delete(); // the journal cannot undo a replay
    removeDivergedWal();
    dropOwnSlots();
    recentSegments.clear();
    replayed = Lsn.ZERO;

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
    Path kept = AgentFile.ARCHIVE_SETTINGS.pathIn(data.path());
    for (String slot :
        DurableFiles.listNames(ownSlots, name -> !ownSlots.resolve(name).equals(kept))) {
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

      // A replay of the data's own WAL is never stopped for space, because it frees some.
      boolean hasArchive = restoreCommand.isPresent();
      boolean needsRoom = streamed.isPresent() || isStalled;
      if (needsRoom || hasArchive) {
        makeRoomIfFull(server, data.path(), 0);
      }
      if (needsRoom) {
        makeRoomIfFull(server, data.walDirectory(), names.segmentBytes());
      }

      if (hasArchive && !findRestoreCommand().equals(restoreCommand)) {
        throw new SQLTransientException("backup.restore_command has changed");
      }

      if (isStalled) {
        awaitSegment(server, stalled, hasWholeSegment(streamed, receiver), hasArchive);
        var _ = deadline.sleep(STALLED_INTERVAL);
      } else {
        reportProgress(hasArchive);
      }
    }

    throw new IOException("the replay was cancelled");
  }

  /**
   * Reads the position of the replay, and returns for how long it has been idle there. A server
   * that works, or that a disk or the processor holds up, lacks no WAL.
   */
  private Duration measureStall(CatchUpServer server) throws IOException {
    replayed = server.findReplayPosition().orElse(replayed);

    // A server that cannot read a record goes back and forth between the segments of that record.
    boolean isNew = recentSegments.add(replayed);
    if (recentSegments.size() > MAX_RECENT_SEGMENTS) {
      recentSegments.removeFirst();
    }

    // A replay that passes the source's former WAL end without becoming consistent will never
    // become consistent. So it does not count as progress.
    boolean isInVain = source.isPresent() && !server.isConsistent() && replayed.isAfter(sourceEnd);
    long now = System.nanoTime();
    if (replayed.equals(Lsn.ZERO) || (isNew && !isInVain)) {
      idle = Duration.ZERO;
      wait = new ArchiveWait(archive);
    } else if (server.isIdle()) {
      idle = idle.plusNanos(now - measuredNanos);
    }

    measuredNanos = now;
    return idle;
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

  private void reportProgress(boolean hasArchive) throws IOException {
    if (source.isPresent() && replayed.isAfter(shownEnd)) {
      try {
        shownEnd = source.get().identifySystem().end();
      } catch (SQLException e) {
        shownEnd = replayed; // a replay from the archive can go on without the source
      }
    }

    progress.accept(
        Copying.newBuilder()
            .setMethod(
                hasArchive
                    ? "replaying archived WAL"
                    : "replaying the WAL that was written meanwhile")
            .setDoneBytes(replayed.bytesSince(recovery.start()))
            .setTotalBytes(shownEnd.bytesSince(recovery.start()))
            .build());
  }

  /**
   * The file of the replayed segment may be incomplete or recycled, unless later WAL has arrived.
   */
  private boolean hasWholeSegment(Optional<Lsn> streamed, Optional<RebuildWalReceiver> receiver)
      throws IOException {
    if (streamed.isPresent()) {
      return streamed.get().bytesSince(replayed) >= names.segmentBytes();
    }

    return receiver.isPresent() && receiver.get().hasPassed(replayed);
  }

  /**
   * Shows that replay stalls. Throws if it has done so for too long, or if the server has no way to
   * get the segment.
   */
  private void awaitSegment(
      CatchUpServer server, Duration stalled, boolean hasWholeSegment, boolean hasArchive)
      throws SQLException, IOException {
    String name = names.computeName(replayed, timeline);
    boolean isRemoved =
        source.isEmpty()
            || (replayed.isBefore(readSourceEnd(source.get()))
                && source.get().mayReadFiles()
                && !source.get().hasWalFrom(replayed));
    if (isRemoved && !hasArchive) {
      boolean exists = Files.exists(data.walDirectory().resolve(name));
      if (findRestoreCommand().isEmpty() && !exists) {
        throw new IOException(
            "the primary has removed %s, and backup.restore_command is not set".formatted(name));
      }
      if (findRestoreCommand().isPresent() && !(exists && hasWholeSegment)) {
        throw new IOException("the primary has removed " + name);
      }
    }

    if (hasArchive) {
      if (isRemoved && server.isRepeatingFetch()) {
        wait.requestFirstProbe(); // the cause decides whether status may promise a clone
      }
      wait.update(name, stalled, deadline);
    }

    if (isRemoved && hasArchive && wait.outage().isEmpty() && !server.isRepeatingFetch()) {
      if (stalled.compareTo(instance.config().times().stallTimeout()) > 0) {
        throw new SQLTransientException("one fetch of %s hangs".formatted(name));
      }
      return; // no fetch has failed yet, so this one is only slow
    }

    Duration limit = wait.computeLimit(deadline);
    String cause =
        isRemoved && hasArchive
            ? "replay waits for %s, and gets no intact copy of it from backup.restore_command"
                .formatted(name)
            : "replay does not get past %s, which is damaged or belongs to another history"
                .formatted(name);
    String reason = wait.outage().orElse(cause);
    ArchivedSegments.failIfHostIsCause(reason);
    // The replay may have gone on while the archive was asked.
    if (stalled.compareTo(limit) > 0 && measureStall(server).compareTo(limit) > 0) {
      LOGGER.warn("{}; PostgreSQL said: {}", reason, server.abort());
      throw new IOException(reason);
    }

    if ((isRemoved && hasArchive) || wait.outage().isPresent()) {
      progress.accept(ArchivedSegments.describeWait(limit, reason));
    }
  }
}
