package dev.primacy.agent.rebuild;

import dev.primacy.agent.archive.WalArchive;
import dev.primacy.agent.replication.copy.CloneSlots;
import dev.primacy.agent.replication.copy.CopySource;
import dev.primacy.agent.replication.copy.CopySpace;
import dev.primacy.agent.replication.copy.LongStatement;
import dev.primacy.api.v1.Copying;
import dev.primacy.core.id.Address;
import dev.primacy.core.units.Amounts;
import dev.primacy.core.wal.Lsn;
import dev.primacy.os.Deadline;
import dev.primacy.os.DurableFiles;
import dev.primacy.os.FailureText;
import dev.primacy.os.NoSpaceException;
import dev.primacy.postgres.LocalInstance;
import dev.primacy.postgres.WalFileBackups;
import dev.primacy.postgres.datadir.ControlData;
import dev.primacy.postgres.datadir.DataDirectory;
import dev.primacy.postgres.process.EffectOutcome;
import dev.primacy.postgres.wal.HistoryFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.OptionalInt;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * Brings stopped data up to the primary's WAL end: those of a standby that is far behind, a
 * restored backup, or rewound data. What the primary has removed comes from the archive. Success
 * proves that the data are consistent, and can follow the primary.
 *
 * <p>This is part of a rebuild, so the node has no grant. The agent promises no new epoch before it
 * has ended, and its server with it. So no archived WAL reaches a node that counts as detached.
 */
final class ArchiveReplay {

  private static final String METHOD = "replaying archived WAL";
  private static final Duration RETRY_INTERVAL = Duration.ofSeconds(1);

  // A start opens the segment of its checkpoint up to three times. A server that asks more often
  // has found the end of the valid WAL.
  private static final int REQUESTS_WHEN_STUCK = 5;
  private static final int SEGMENTS_AHEAD = 8;

  private final LocalInstance instance;
  private final CloneSlots slots;
  private final Address address;
  private final CopySource primary;
  private final DataDirectory data;
  private final Consumer<Copying> progress;
  private final Deadline deadline;
  private final long segmentBytes;
  private final ArchivedSegments archive;
  private final Duration archiveTimeout;

  private CopySource.Identity goal;
  private boolean reserved; // from then on the primary keeps its WAL, and the goal stays
  private boolean keptOriginal;

  // The starts of the first and the furthest segment that the server has asked for.
  private long first = Long.MAX_VALUE;
  private long furthest = -1;
  private int requests;
  private long previous;
  private int retriesBehind;
  private boolean supplied;

  ArchiveReplay(
      LocalInstance instance,
      CloneSlots slots,
      Address address,
      DataDirectory data,
      Consumer<Copying> progress,
      Deadline deadline)
      throws IOException, SQLException {
    this.instance = instance;
    this.slots = slots;
    this.address = address;
    this.primary = new CopySource(instance.config(), address);
    this.data = data;
    this.progress = progress;
    this.deadline = deadline;
    this.segmentBytes = ControlData.of(instance.config(), data, deadline).segmentBytes();
    this.archive = new ArchivedSegments(instance, data, segmentBytes);
    this.archiveTimeout = archive.computeWaitLimit(deadline);
    this.goal = primary.identifySystem();
  }

  /** Throws if the primary does not answer, which says nothing about the data or the archive. */
  EffectOutcome run() throws SQLException {
    progress.accept(Copying.newBuilder().setMethod(METHOD).build());
    try {
      return prepare().then(this::replay);
    } catch (IOException e) {
      return EffectOutcome.failed(FailureText.describe(e), e);
    }
  }

  private EffectOutcome prepare() throws IOException, SQLException {
    OptionalInt twin = primary.findTwinTimeline(data.historyFiles(), 1);
    if (twin.isPresent()) {
      return EffectOutcome.failed(
          "the data have another timeline %d than the primary (the same number, but a different history)"
              .formatted(twin.getAsInt()));
    }
    primary.fetchHistory(data.historyFiles(), goal.timeline());
    HistoryFiles.Fork checkpoint = ControlData.of(instance.config(), data, deadline).checkpoint();
    if (Stream.concat(
            data.historyFiles().readForks(goal.timeline()).stream(),
            Stream.of(new HistoryFiles.Fork(goal.timeline(), goal.end())))
        .noneMatch(end ->
            end.timeline() == checkpoint.timeline() && checkpoint.lsn().isBefore(end.lsn()))) {
      return EffectOutcome.failed(
          "the data are from %s on timeline %d, which is not in the primary's history; take a new backup"
              .formatted(checkpoint.lsn(), checkpoint.timeline()));
    }
    data.putStandbySignal();
    // Nobody advances these slots meanwhile, so they would keep all WAL that is replayed.
    Path ownSlots = Files.createDirectories(data.path().resolve("pg_replslot"));
    for (String slot : DurableFiles.listNames(ownSlots)) {
      Path dropped = ownSlots.resolve(slot + ".tmp"); // PostgreSQL deletes these when it starts
      DurableFiles.move(ownSlots.resolve(slot), dropped);
    }
    return EffectOutcome.DONE;
  }

  private EffectOutcome replay() throws IOException, SQLException {
    int timeline = goal.timeline();
    try (ReplayServer server = new ReplayServer(instance.config(), data, timeline);
        SegmentPrefetcher prefetcher = archive.prefetcher()) {
      while (true) {
        String name = server.awaitSegmentRequest(deadline);
        if (name.equals(archive.computeFileName(archive.computeStartPosition(name), timeline))
            && !supplySegmentIfNeeded(name)) {
          prefetcher.cancelAll(); // the stop deletes its directory
          return EffectOutcome.doneIf(
                  reserved && furthest + segmentBytes > goal.end().value(),
                  "replay does not get past "
                      + name
                      + ", which is damaged or belongs to another history")
              .then(() ->
                  EffectOutcome.doneIf(
                      server.isConsistent(), "the primary's WAL does not make the data consistent"))
              .then(() -> server.stop(deadline));
        }
        server.answerSegmentRequest();
      }
    }
  }

  /**
   * Supplies a segment unless the server's own will do. Returns false if replay gets no further.
   */
  private boolean supplySegmentIfNeeded(String name) throws IOException, SQLException {
    long start = archive.computeStartPosition(name);
    first = Math.min(first, start);
    // A start reads its checkpoint record first. Replay may then be stuck in an earlier segment.
    retriesBehind = start >= furthest ? 0 : retriesBehind + (start <= previous ? 1 : 0);
    previous = start;
    if (start > furthest || retriesBehind >= REQUESTS_WHEN_STUCK) {
      furthest = start;
      requests = 0;
      supplied = false;
    }
    if (start == furthest) {
      requests++;
    }
    boolean stuck = requests >= REQUESTS_WHEN_STUCK;
    if (stuck && supplied) {
      return false;
    }
    Path own = data.walDirectory().resolve(name);
    if (stuck && !keptOriginal && Files.exists(own)) {
      keptOriginal = true;
      new WalFileBackups(instance).saveCopy(own);
    }
    if (stuck || (Files.notExists(own) && !(supplied && start == furthest))) {
      fetchWithRetries(name);
      supplied |= start == furthest;
      requests = 0;
    }
    progress.accept(
        Copying.newBuilder()
            .setMethod(METHOD)
            .setDoneBytes(start - first)
            .setTotalBytes(Math.max(0, goal.end().value() - first))
            .build());
    return true;
  }

  private void fetchWithRetries(String name) throws IOException, SQLException {
    // A failure would lose the rewound data.
    if (lacksSpace() && instance.replacementPaths().listRewindDirectories().contains(data.path())) {
      progress.accept(Copying.newBuilder().setMethod("waiting for disk space").build());
      var _ = deadline.await(RETRY_INTERVAL, () -> !lacksSpace());
    }
    Deadline limit = deadline.limitTo(archiveTimeout);
    while (fetch(name) instanceof EffectOutcome.Failed(String reason, var cause)) {
      progress.accept(
          Copying.newBuilder()
              .setMethod(
                  "waiting up to %s before it is cloned: %s"
                      .formatted(Amounts.formatMillis(archiveTimeout.toMillis()), reason))
              .build());
      if (!WalArchive.of(instance).isConfigured() || !limit.sleep(RETRY_INTERVAL)) {
        if (!deadline.hasPassed()) {
          var _ = primary.identifySystem(); // throws if the primary is the one that fails
        }
        throw cause == EffectOutcome.Cause.NO_SPACE
            ? new NoSpaceException(reason)
            : new IOException(reason);
      }
    }
  }

  private boolean lacksSpace() throws IOException {
    return CopySpace.lacksSpace(data.walDirectory(), segmentBytes)
        || CopySpace.lacksSpace(data.path(), 0);
  }

  private EffectOutcome fetch(String name) throws IOException {
    if (lacksSpace()) {
      return new EffectOutcome.Failed(
          "the disk of %s is nearly full"
              .formatted(CopySpace.lacksSpace(data.path(), 0) ? data.path() : data.walDirectory()),
          EffectOutcome.Cause.NO_SPACE);
    }
    if (fetchFromPrimary(name)) {
      return EffectOutcome.DONE;
    }
    EffectOutcome fetched =
        archive.fetch(
            name,
            ReplayServer.inboxDirectory(data).resolve(name),
            deadline.limitTo(archiveTimeout));
    if (fetched instanceof EffectOutcome.Done
        && !CopySpace.lacksSpace(data.walDirectory(), 2 * SEGMENTS_AHEAD * segmentBytes)) {
      prefetchAfter(archive.computeStartPosition(name));
    }
    return fetched;
  }

  /** Leaves out the segment that the primary still writes, because no archive has it. */
  private void prefetchAfter(long start) throws IOException {
    long last = Math.min(start + SEGMENTS_AHEAD * segmentBytes, goal.end().value() - segmentBytes);
    for (long next = start + segmentBytes; next <= last; next += segmentBytes) {
      archive
          .prefetcher()
          .begin(
              archive.computeFileName(next, goal.timeline()),
              ReplayServer.inboxDirectory(data),
              deadline.limitTo(archiveTimeout));
    }
  }

  /**
   * The segment may be incomplete, so it does not go through the inbox, where it would pass for
   * archived.
   */
  private boolean fetchFromPrimary(String name) throws IOException {
    long start = archive.computeStartPosition(name);
    Path draft = ReplayServer.inboxDirectory(data).resolve("draft");
    AtomicBoolean available = new AtomicBoolean();
    try {
      // A primary that stalls must not keep the agent from its next order.
      if (!LongStatement.run(() -> available.set(copyFromPrimary(name, draft)), deadline)
          || !available.get()) {
        return false;
      }
    } catch (SQLException e) {
      return false; // the archive may have it, too
    }
    if (start < goal.end().value()) {
      DurableFiles.move(draft, data.walDirectory().resolve(name));
    }
    return true;
  }

  private boolean isBehindPrimary(long position) throws SQLException, IOException {
    if (position >= goal.end().value()) {
      goal = primary.identifySystem();
    }
    return position < goal.end().value();
  }

  private boolean copyFromPrimary(String name, Path draft) throws SQLException {
    long start = archive.computeStartPosition(name);
    try {
      if (!reserved) {
        if (!primary.hasWalFrom(new Lsn(start)) && isBehindPrimary(start)) {
          return false;
        }
        slots.reserve(address);
        goal = primary.identifySystem();
        reserved = true;
      }
      return primary.copySegment(
          name, Math.clamp(goal.end().value() - start, 0, segmentBytes), segmentBytes, draft);
    } catch (IOException e) {
      throw new SQLException(FailureText.describe(e), e);
    }
  }
}
