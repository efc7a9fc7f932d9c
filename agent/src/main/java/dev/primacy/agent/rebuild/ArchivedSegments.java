package dev.primacy.agent.rebuild;

import dev.primacy.agent.archive.ExpectedFiles;
import dev.primacy.agent.archive.WalArchive;
import dev.primacy.agent.replication.copy.CopyProgress;
import dev.primacy.agent.replication.copy.CopySource;
import dev.primacy.agent.replication.copy.CopySpace;
import dev.primacy.agent.replication.source.SourceComparison;
import dev.primacy.api.v1.Copying;
import dev.primacy.core.id.Address;
import dev.primacy.core.reconciliation.backlog.SegmentChain;
import dev.primacy.core.units.Amounts;
import dev.primacy.core.wal.Lsn;
import dev.primacy.core.wal.WalFileNames;
import dev.primacy.os.Deadline;
import dev.primacy.os.DurableFiles;
import dev.primacy.os.NoSpaceException;
import dev.primacy.postgres.LocalInstance;
import dev.primacy.postgres.datadir.AgentFile;
import dev.primacy.postgres.datadir.DataDirectory;
import dev.primacy.postgres.datadir.LocalServerSettings;
import dev.primacy.postgres.process.EffectOutcome;
import dev.primacy.postgres.wal.DuplicateTimelines;
import dev.primacy.postgres.wal.HistoryFiles;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Fetches WAL segments of one data directory's history from the archive, and refuses others. */
final class ArchivedSegments {

  private static final Logger LOGGER = LoggerFactory.getLogger(ArchivedSegments.class);

  // The header of a segment's first page.
  private static final int PAGE_ADDRESS = 8;
  private static final int SYSTEM_ID = 24;

  private static final long BYTES_PER_SECOND_OF_TIMEOUT = 1L << 30;
  private static final Duration RETRY_INTERVAL = Duration.ofSeconds(1);
  private static final Duration MAX_EXTRA_TIMEOUT = Duration.ofMinutes(30);
  private static final int OUTAGE_FACTOR = 48; // so that the largest data wait for a day

  private final LocalInstance instance;
  private final Optional<Address> source;
  private final WalArchive archive;
  private final SegmentNames names;
  private final DataDirectory data;
  private final Set<Integer> checkedTimelines = new HashSet<>(Set.of(1));

  private ExpectedFiles expected = ExpectedFiles.UNKNOWN;
  private String logged = "";
  private long dataBytes;

  ArchivedSegments(LocalInstance instance, Optional<Address> source, SegmentNames names) {
    this.instance = instance;
    this.source = source;
    this.archive = WalArchive.of(instance, names.data().path());
    this.names = names;
    this.data = names.data();
  }

  /** Returns how long to wait for a segment: about a tenth of the time that a clone would take. */
  Duration computeWaitLimit(Deadline deadline) {
    if (dataBytes == 0) {
      dataBytes = CopySpace.measureSize(data.path(), deadline);
    }

    long seconds = Math.min(dataBytes / BYTES_PER_SECOND_OF_TIMEOUT, MAX_EXTRA_TIMEOUT.toSeconds());
    return instance.config().times().busyTimeout().plusSeconds(seconds);
  }

  /**
   * Returns how long to wait for an archive that does not answer: several times as long as a clone
   * would take, because the archive may be lost for good. Writes never wait that long.
   */
  Duration computeOutageLimit(Deadline deadline) throws IOException {
    if (doCommitsWait()) {
      return computeWaitLimit(deadline);
    }

    LocalServerSettings.Times times = instance.config().times();
    Duration forSize = computeWaitLimit(deadline).minus(times.busyTimeout());
    return times.stallTimeout().plus(forSize.multipliedBy(OUTAGE_FACTOR));
  }

  private boolean doCommitsWait() throws IOException {
    LocalServerSettings config = instance.config();
    try {
      return source.isPresent()
          && !config.isOfSource(source.get())
          && new CopySource(config, source.get()).lacksSyncStandbys();
    } catch (SQLException e) {
      return false; // a source that does not answer cannot be cloned either
    }
  }

  /** Sets the files by which later fetches tell a missing file from an outage. */
  void expectUpTo(int timeline, Lsn end) throws SQLException, IOException {
    var chain =
        new SegmentChain(
            data.historyFiles().readLineageWithoutSaving(timeline), names.segmentBytes());
    expected = ExpectedFiles.upTo(chain, end, source.isPresent() && mayBeEmpty(source.get()));
  }

  /** Without {@code source.archive}, a standby cluster may have an archive that nobody fills. */
  private boolean mayBeEmpty(Address address) throws SQLException, IOException {
    LocalServerSettings config = instance.config();
    try (Connection server = new CopySource(config, address).connectToWatch()) {
      boolean isStandbyCluster =
          config.source().isConfigured()
              && (config.isOfSource(address) || !CopySource.isPrimary(server));
      return (isStandbyCluster && !config.source().archive())
          || !SourceComparison.hasArchiver(server);
    }
  }

  /** Returns why the archive does not answer; empty if it has the file, or really lacks it. */
  Optional<String> findOutage(String name, Deadline deadline) throws IOException {
    Path target = AgentFile.REWIND_WAL.pathIn(data.path());
    try {
      return describeOutage(name, archive.fetch(name, target, expected, limitFetch(deadline)));
    } finally {
      Files.deleteIfExists(target);
    }
  }

  private Optional<String> describeOutage(String name, WalArchive.Answer answer)
      throws NoSpaceException {
    if (!(answer instanceof WalArchive.Answer.NoAnswer(String reason, String output))) {
      return Optional.empty();
    }

    if (RewindAttempts.lacksSpace(new EffectOutcome.Failed(output, EffectOutcome.Cause.PROGRAM))) {
      throw new NoSpaceException("backup.restore_command finds a disk full, or exceeds a quota");
    }

    String outage = "the archive does not answer: %s is needed, and %s".formatted(name, reason);
    EffectOutcome _ = logAndFail(outage, output);
    return Optional.of(outage);
  }

  private Deadline limitFetch(Deadline deadline) {
    return deadline.limitTo(instance.config().times().busyTimeout());
  }

  /** No clone follows an error of this host, so a replay has no reason to wait for one. */
  static void failIfHostIsCause(String outage) throws IOException {
    IOException failure = new IOException(outage);
    if (HostErrors.isCauseOf(failure)) {
      throw failure;
    }
  }

  /** Describes a wait for the operator. */
  static Copying describeWait(Duration limit, String reason) {
    return CopyProgress.ofPhase(
        "waiting up to %s before it is cloned: %s"
            .formatted(Amounts.formatMillis(limit.toMillis()), reason));
  }

  private interface Fetch {
    WalArchive.Answer run(Deadline deadline) throws IOException;
  }

  /** Repeats a fetch until the archive answers, and throws if it does not. */
  private WalArchive.Answer awaitAnswer(
      String name, Fetch fetch, Consumer<Copying> progress, Deadline deadline) throws IOException {
    long begunNanos = System.nanoTime();

    while (true) {
      WalArchive.Answer answer = fetch.run(deadline.limitTo(computeWaitLimit(deadline)));
      Optional<String> outage = describeOutage(name, answer);
      if (outage.isEmpty()) {
        return answer;
      }

      failIfHostIsCause(outage.get());
      Duration limit = computeOutageLimit(deadline);
      progress.accept(describeWait(limit, outage.get()));
      if (!archive.isConfigured()
          || System.nanoTime() - begunNanos > limit.toNanos()
          || !deadline.sleep(RETRY_INTERVAL)) {
        throw new IOException(outage.get());
      }
    }
  }

  /** Fetches all history files, for data without a source. Returns the newest timeline. */
  int fetchHistory(int ofData, Consumer<Copying> progress, Deadline deadline) throws IOException {
    Path fetched = AgentFile.REWIND_WAL.pathIn(data.path());

    for (int timeline = 2; ; timeline++) {
      String name = HistoryFiles.fileName(timeline);
      Fetch fetch = limit -> archive.fetch(name, fetched, expected, limit);
      if (awaitAnswer(name, fetch, progress, deadline) instanceof WalArchive.Answer.Found) {
        DurableFiles.copy(fetched, data.historyFiles().file(timeline));
        Files.delete(fetched);
      } else if (timeline > ofData) {
        return data.historyFiles().findNewestNumber();
      }
    }
  }

  /**
   * Throws if the archive has another history than the data for one of these timelines. It waits
   * for an archive that does not answer.
   */
  void checkHistory(int oldest, int newest, Consumer<Copying> progress, Deadline deadline)
      throws IOException {
    for (int timeline : IntStream.rangeClosed(Math.max(2, oldest), newest).toArray()) {
      if (!data.historyFiles().readForks(timeline).isEmpty()) {
        Fetch fetch = limit -> compareHistory(timeline, limit);
        var _ = awaitAnswer(HistoryFiles.fileName(timeline), fetch, progress, deadline);
      }
    }
  }

  /**
   * Repeats {@link #fetch} for as long as a replay would wait for the segment. Returns whether the
   * segment is at the target.
   */
  boolean awaitSegment(String name, Path target, Consumer<Copying> progress, Deadline deadline)
      throws IOException {
    ArchiveWait wait = new ArchiveWait(this);
    long begunNanos = System.nanoTime();

    while (!(fetch(name, target, deadline) instanceof EffectOutcome.Done)) {
      Duration stalled = Duration.ofNanos(System.nanoTime() - begunNanos);
      wait.update(name, stalled, deadline);
      Duration limit = wait.computeLimit(deadline);
      wait.outage().ifPresent(reason -> progress.accept(describeWait(limit, reason)));
      if (!archive.isConfigured()
          || stalled.compareTo(limit) > 0
          || !deadline.sleep(RETRY_INTERVAL)) {
        return false;
      }
    }
    return true;
  }

  /** Fails if another attempt may succeed, and throws if the archive has foreign WAL. */
  EffectOutcome fetch(String name, Path target, Deadline deadline) throws IOException {
    int timeline = WalFileNames.parseTimeline(name);
    Deadline limit = deadline.limitTo(computeWaitLimit(deadline));
    WalArchive.Answer answer = archive.fetch(name, target, limit);
    if (answer instanceof WalArchive.Answer.Found
        && !checkedTimelines.contains(timeline)
        && compareHistory(timeline, limit) instanceof WalArchive.Answer.NoAnswer none) {
      Files.delete(target);
      answer = none;
    }
    return switch (answer) {
      case WalArchive.Answer.Found _ -> validateSegment(name, target);
      case WalArchive.Answer.NotFound(String output) ->
          logAndFail("backup.restore_command does not find " + name, output);
      case WalArchive.Answer.NoAnswer(String reason, String output) ->
          logAndFail(name + " is needed, and " + reason, output);
    };
  }

  private EffectOutcome logAndFail(String reason, String output) {
    if (!reason.equals(logged)) {
      logged = reason;
      LOGGER.warn("{}{}", reason, output.isEmpty() ? "" : ": " + output);
    }
    return EffectOutcome.failed(reason);
  }

  private WalArchive.Answer compareHistory(int timeline, Deadline deadline) throws IOException {
    Path scratch = AgentFile.REWIND_HISTORY.pathIn(data.path());
    HistoryFiles archived = new HistoryFiles(Files.createDirectories(scratch));
    Path file = archived.file(timeline);
    try {
      WalArchive.Answer answer =
          archive.fetch(String.valueOf(file.getFileName()), file, expected, deadline);
      if (answer instanceof WalArchive.Answer.Found
          && (!archived.readForks(timeline).equals(data.historyFiles().readForks(timeline))
              || new DuplicateTimelines(data.historyFiles())
                  .isTwin(timeline, DurableFiles.read(file).orElse("")))) {
        throw new IOException(
            "the archive has another timeline %d than the cluster (the same number, but a different history)"
                .formatted(timeline));
      }
      if (!(answer instanceof WalArchive.Answer.NoAnswer)) {
        checkedTimelines.add(timeline);
      }
      return answer;
    } finally {
      DurableFiles.deleteTree(scratch);
    }
  }

  private EffectOutcome validateSegment(String name, Path file) throws IOException {
    if (Files.size(file) != names.segmentBytes()) {
      Files.delete(file);
      return logAndFail(name + " in the archive has the wrong size", "");
    }
    try (InputStream content = Files.newInputStream(file)) {
      ByteBuffer header =
          ByteBuffer.wrap(content.readNBytes(SYSTEM_ID + Long.BYTES))
              .order(ByteOrder.nativeOrder());
      if (header.getLong(PAGE_ADDRESS) != names.computeStart(name).value()
          || !data.inspectContents()
              .equals(new DataDirectory.Contents.Data(header.getLong(SYSTEM_ID)))) {
        throw new IOException(name + " in the archive is damaged, or belongs to another database");
      }
    }
    return EffectOutcome.DONE;
  }
}
