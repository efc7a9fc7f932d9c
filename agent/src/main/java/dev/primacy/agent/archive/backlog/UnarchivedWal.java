package dev.primacy.agent.archive.backlog;

import dev.primacy.agent.replication.copy.CopySource;
import dev.primacy.agent.replication.copy.CopySpace;
import dev.primacy.core.id.Address;
import dev.primacy.core.reconciliation.backlog.BacklogChange.Status;
import dev.primacy.core.reconciliation.slots.SlotNames;
import dev.primacy.core.units.Amounts;
import dev.primacy.core.wal.Lsn;
import dev.primacy.core.wal.WalFileNames;
import dev.primacy.os.Deadline;
import dev.primacy.os.DurableFiles;
import dev.primacy.postgres.LocalInstance;
import dev.primacy.postgres.datadir.AgentFile;
import dev.primacy.postgres.datadir.DataDirectory;
import dev.primacy.postgres.datadir.StandbyMarkerFile;
import dev.primacy.postgres.disk.DataMover;
import dev.primacy.postgres.process.EffectOutcome;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Protects the waiting segments that only this node may have, when it joins another primary. A
 * rewind, a clone and a standby's restartpoint all remove WAL whatever its status is. So these
 * segments become {@link RetainedSegments}, which stay when the data are replaced. The primary
 * fetches them from there.
 */
public final class UnarchivedWal {

  private static final Logger LOGGER = LoggerFactory.getLogger(UnarchivedWal.class);

  // The archive's slot is left out, because it may soon pass its limit.
  private static final String OLDEST_NEEDED =
      """
      select greatest(0, least(redo_lsn - '0/0',
        (select min(restart_lsn - '0/0') from pg_replication_slots where slot_name <> '%s'),
        pg_last_wal_replay_lsn() - '0/0' - pg_size_bytes(current_setting('wal_keep_size'))))::bigint
      from pg_control_checkpoint()
      """
          .formatted(SlotNames.ARCHIVE);

  private final LocalInstance instance;
  private final Path wal;
  private final ArchiveStatus status;
  private final RetainedSegments kept;
  private volatile Optional<Deadline> commitTimeout = Optional.empty();

  /** Finds from where on the present data need their WAL in {@code pg_wal}. */
  public interface NeededWal {
    Lsn findStart() throws IOException;
  }

  public UnarchivedWal(LocalInstance instance) {
    this.instance = instance;
    this.wal = instance.directory().walDirectory();
    this.status = new ArchiveStatus(wal);
    this.kept = new RetainedSegments(wal);
  }

  /**
   * Keeps the waiting segments that the source lacks, and no others. The data stay usable: a
   * segment that they need is copied, and the others are renamed.
   */
  public void saveForRebuild(Address source, NeededWal needed) throws IOException, SQLException {
    List<String> ready = listReady();
    if (ready.isEmpty() && isEmpty()) {
      return;
    }

    long bytes = Math.max(measureSegment(wal, ready), measureKeptSegment());
    if (bytes == 0) {
      return;
    }
    SourceNeeds needs = SourceNeeds.read(instance.config(), source, bytes);
    deleteUnneeded(needs);
    if (!instance
        .directory()
        .inspectContents()
        .equals(new DataDirectory.Contents.Data(needs.systemId()))) {
      return;
    }

    List<String> lacking = ready.stream().filter(needs::includes).toList();
    if (!lacking.isEmpty()) {
      for (String name : moveBefore(needed.findStart(), lacking, bytes)) {
        copy(name, bytes, source);
        status.set(name, Status.NONE); // or a copy that was given up would be made again
      }
    }
  }

  /** Is called on a running former primary, before it gets the WAL for its first restartpoint. */
  void saveBeforeFollowing() throws IOException, SQLException {
    if (Files.exists(new StandbyMarkerFile(instance.directory()).file())) {
      return;
    }

    List<String> ready = listReady();
    long bytes = measureSegment(wal, ready);
    if (bytes > 0) {
      Lsn needed = new Lsn(instance.session().queryOne(OLDEST_NEEDED, row -> row.getLong(1)));
      var _ = moveBefore(needed, ready, bytes);
    }
  }

  /**
   * Gives the kept segments back to stopped data, because {@code pg_rewind} may read back to any of
   * them. {@link #saveForRebuild} must follow, and finds them by their status.
   */
  public void moveBack() throws IOException {
    if (isEmpty() || !hasTrustedStatus()) {
      return;
    }

    List<String> missing = listMissingInWal();
    for (String name : missing) {
      status.set(name, Status.READY);
    }
    status.sync();
    kept.moveAllIntoWal(missing);
  }

  /**
   * Runs a step that may call {@link #moveBack}, and undoes that if the step fails. Only kept
   * segments are deleted when the primary has fetched them, or when commits wait for their space.
   */
  public EffectOutcome setAsideAgainOnFailure(EffectOutcome.Attempt step)
      throws IOException, SQLException {
    List<String> lent = listMissingInWal();
    boolean isDone = false;
    try {
      EffectOutcome outcome = step.run();
      isDone = outcome instanceof EffectOutcome.Done;
      return outcome;
    } finally {
      if (!isDone) {
        setAside(lent.stream().filter(name -> Files.exists(wal.resolve(name))).toList());
      }
    }
  }

  private List<String> listMissingInWal() throws IOException {
    return kept.listSegments().stream().filter(name -> Files.notExists(wal.resolve(name))).toList();
  }

  /** Is called before other data move in. Their {@code pg_wal} may be on another disk. */
  public void prepareFor(DataDirectory next) throws IOException, SQLException {
    if (isEmpty() || !(next.inspectContents() instanceof DataDirectory.Contents.Data(long id))) {
      return;
    }

    kept.deleteUnlessOfDatabase(id);
    if (!DataMover.of(instance.config()).keepsWalDirectoryFor(next)) {
      RetainedSegments target = new RetainedSegments(next.walDirectory());
      for (String name : kept.listSegments()) {
        target.addCopyOf(kept.directory().resolve(name));
      }
    }
  }

  public boolean isEmpty() throws IOException {
    return kept.listSegments().isEmpty();
  }

  /** Deletes the segments that the source has by now. Returns whether there were any. */
  public boolean deleteFetched(Address source) throws IOException, SQLException {
    long bytes = measureKeptSegment();
    return bytes > 0 && deleteUnneeded(SourceNeeds.read(instance.config(), source, bytes));
  }

  /**
   * Is called again and again while the segments' space keeps this node from following. A new
   * backup repairs a hole in the archive, so they do not keep commits waiting for long.
   */
  public void discardIfCommitsWait(Address source) throws IOException, SQLException {
    if (!couldEndCommitWait(source)) {
      resetCommitTimeout();
    } else if (commitTimeout.isEmpty()) {
      commitTimeout = Optional.of(Deadline.after(instance.config().times().busyTimeout()));
    } else if (commitTimeout.filter(Deadline::hasPassed).isPresent() && !isEmpty()) {
      LOGGER.warn(
          "commits wait for this node, which lacks disk space, so the agent deletes {}; the archive keeps a hole, so take a new backup",
          describe());
      DurableFiles.deleteTree(kept.directory());
    }
  }

  /** The source's rule need not name this node: a node that is rebuilt has no grant. */
  private boolean couldEndCommitWait(Address source) throws IOException, SQLException {
    return instance.acknowledges() && new CopySource(instance.config(), source).lacksSyncStandbys();
  }

  public void resetCommitTimeout() {
    commitTimeout = Optional.empty();
  }

  /** Returns words such as "3 WAL files (48 MB) that the archive and the primary lack". */
  public String describe() throws IOException {
    int count = kept.listSegments().size();
    return "%d WAL files (%s) that the archive and the primary lack"
        .formatted(count, Amounts.formatBytes(count * measureKeptSegment()));
  }

  public Path directory() {
    return kept.directory();
  }

  private List<String> listReady() throws IOException {
    return hasTrustedStatus()
        ? status.read().ready().stream().filter(WalFileNames::isSegment).sorted().toList()
        : List.of();
  }

  /** A standby that has run as a primary has its own WAL under the names of the cluster's. */
  private boolean hasTrustedStatus() throws IOException {
    DataDirectory data = instance.directory();
    return data.inspectContents() instanceof DataDirectory.Contents.Data
        && Files.exists(AgentFile.BACKLOG.pathIn(data.path()))
        && Files.isDirectory(wal.resolve("archive_status"))
        && !new StandbyMarkerFile(data).hasDiverged();
  }

  private long measureKeptSegment() throws IOException {
    return measureSegment(kept.directory(), kept.listSegments());
  }

  /** Takes the largest file, because a rewind may have left some missing or cut short. */
  private static long measureSegment(Path directory, List<String> names) {
    return names.stream()
        .mapToLong(name -> directory.resolve(name).toFile().length())
        .reduce(0, Math::max);
  }

  private boolean deleteUnneeded(SourceNeeds needs) throws IOException {
    kept.deleteUnlessOfDatabase(needs.systemId());
    List<String> unneeded =
        kept.listSegments().stream().filter(name -> !needs.includes(name)).toList();
    for (String name : unneeded) {
      kept.delete(name);
    }
    return !unneeded.isEmpty();
  }

  /** Renames the segments that end at or before {@code needed}, and returns the others. */
  private List<String> moveBefore(Lsn needed, List<String> segments, long bytes)
      throws IOException {
    List<String> complete =
        segments.stream().filter(name -> wal.resolve(name).toFile().length() == bytes).toList();
    long first = needed.value() / bytes;
    setAside(
        complete.stream()
            .filter(name -> WalFileNames.parseSegmentNumber(name, bytes) < first)
            .toList());

    return complete.stream()
        .filter(name -> WalFileNames.parseSegmentNumber(name, bytes) >= first)
        .toList();
  }

  private void setAside(List<String> segments) throws IOException {
    if (!segments.isEmpty()) {
      kept.moveAllFromWal(segments);
      for (String name : segments) {
        status.set(name, Status.NONE);
      }
      LOGGER.info("{} WAL files wait for the archive in {}", segments.size(), kept.directory());
    }
  }

  private void copy(String name, long bytes, Address source) throws IOException, SQLException {
    if (!kept.has(name) && CopySpace.lacksSpace(wal, bytes) && couldEndCommitWait(source)) {
      LOGGER.warn(
          "commits wait for this node, which lacks disk space, so the agent does not keep {}; the archive keeps a hole, so take a new backup",
          name);
    } else {
      kept.addCopyOf(wal.resolve(name));
    }
  }
}
