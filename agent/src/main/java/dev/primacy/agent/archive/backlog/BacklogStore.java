package dev.primacy.agent.archive.backlog;

import dev.primacy.core.reconciliation.backlog.Backlog;
import dev.primacy.core.reconciliation.backlog.BacklogChange.SetStatus;
import dev.primacy.core.reconciliation.backlog.BacklogChange.Status;
import dev.primacy.core.reconciliation.backlog.BacklogPlan;
import dev.primacy.core.reconciliation.backlog.SegmentChain;
import dev.primacy.core.wal.Lineage;
import dev.primacy.core.wal.Position;
import dev.primacy.core.wal.Timeline;
import dev.primacy.core.wal.WalFileNames;
import dev.primacy.os.DurableFiles;
import dev.primacy.postgres.datadir.AgentFile;
import dev.primacy.postgres.datadir.DataDirectory;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.UnaryOperator;

/**
 * Holds this node's {@link Backlog}, and makes PostgreSQL's status files agree with it. A promotion
 * takes this object's lock, so no method holds it during a sync, a query or a command.
 */
final class BacklogStore {

  private final DataDirectory directory;
  private final ArchiveStatus status;
  private final Object saving = new Object();
  private final AtomicLong generation = new AtomicLong();
  private OptionalLong token = OptionalLong.empty();
  private Optional<Backlog> known = Optional.empty();

  /**
   * The server as an observation found it.
   *
   * @param end the number of its first segment that is not complete
   */
  record View(long generation, SegmentChain chain, long end) {}

  BacklogStore(DataDirectory directory) {
    this.directory = directory;
    this.status = new ArchiveStatus(directory.walDirectory());
  }

  long generation() {
    return generation.get();
  }

  /** Makes all work fail that began with an earlier observation. */
  void invalidateViews() {
    generation.incrementAndGet();
  }

  void requireCurrent(View view) throws IOException {
    if (view.generation() != generation()) {
      throw new InterruptedIOException("the node's role or data have changed");
    }
  }

  /** Returns the backlog, with all that this node's own archiver has done. */
  synchronized Optional<Backlog> read(View view) throws IOException {
    requireCurrent(view);
    refresh(view.chain());
    return known;
  }

  private void refresh(SegmentChain chain) throws IOException {
    OptionalLong present = directory.readToken();
    if (!present.equals(token)) {
      // A rewind replaces the file, but the old primary may know more than its successor.
      Optional<Backlog> earlier = known;
      known =
          DurableFiles.read(file())
              .flatMap(Backlog::parse)
              .filter(saved -> chain.hasTimelineOf(saved.next()))
              .map(saved -> earlier.map(old -> saved.merge(chain, old)).orElse(saved))
              .or(() -> earlier);
      token = present;
    }
    known = known.filter(backlog -> chain.hasTimelineOf(backlog.next()));
    if (known.isPresent() && known.get().owner().isPresent()) {
      known = Optional.of(known.get().withProgress(chain, token.orElse(0), status.read()));
    }
  }

  synchronized void update(View view, UnaryOperator<Backlog> change) throws IOException {
    known = read(view).map(change);
  }

  /** Takes in the backlog of this standby's primary. */
  synchronized Backlog mergeFromPrimary(View view, Backlog ofPrimary) throws IOException {
    SegmentChain chain = view.chain();
    // A standby that is behind may not have reached that timeline.
    Backlog reached =
        WalFileNames.parseTimeline(ofPrimary.next()) > chain.timeline()
            ? ofPrimary.withNext(chain.toFileName(view.end()))
            : ofPrimary;
    Backlog merged =
        read(view)
            .map(own -> own.merge(chain, reached))
            .orElse(reached)
            .withOwner(Optional.empty());
    known = Optional.of(merged);
    return merged;
  }

  /** Holds the lock, so that no round undoes what a promotion has set. */
  synchronized void setStatus(View view, SetStatus change) throws IOException {
    requireCurrent(view);
    status.set(change.name(), change.status());
  }

  /** Prepares the status files of a standby whose WAL ends at {@code end} for its promotion. */
  synchronized void takeOverAtPromotion(Position end, Timeline next) throws IOException {
    invalidateViews();
    Set<String> files = WalNames.read(directory.walDirectory());
    long bytes = readSegmentSize(files);
    Lineage lineage = directory.historyFiles().readLineage(end.timeline().number());
    SegmentChain chain = new SegmentChain(lineage.forkAt(end.lsn(), next), bytes);
    refresh(new SegmentChain(lineage, bytes));
    // Without .done, PostgreSQL renames the last segment to .partial and archives it. Two
    // promotions would offer that name with two contents, and pg_rewind would miss the file.
    String last = chain.toFileName(chain.findFirstOfNewestTimeline()).substring(8);
    for (String name : files) {
      if (name.endsWith(last) && WalFileNames.isSegment(name) && !chain.contains(name)) {
        status.set(name, Status.DONE);
      }
    }
    if (known.isPresent()) {
      takeOverEarlierTimelines(chain, known.get(), files);
    }
  }

  /**
   * Does the same for a primary that this agent has not promoted. Returns whether it was needed.
   */
  synchronized boolean takeOverRunningPrimary(View view) throws IOException {
    if (read(view).filter(backlog -> isOwner(view.chain(), backlog)).isPresent()) {
      return false;
    }
    Backlog backlog = known.orElse(Backlog.createInitial(view.chain(), view.end(), status.read()));
    // Leaves out the history files of skipped timeline numbers. Such a file may be offered to the
    // archiver already, and would then be mistaken for an archived file.
    WalNames files = new WalNames();
    DurableFiles.forEachName(
        directory.walDirectory(),
        name -> {
          if (!WalFileNames.isHistory(name) || view.chain().hasTimelineOf(name)) {
            files.include(name);
          }
        });
    takeOverEarlierTimelines(view.chain(), backlog, files);
    return true;
  }

  private long readSegmentSize(Set<String> files) throws IOException {
    // PostgreSQL removes only the oldest files meanwhile.
    Optional<String> newest = files.stream().filter(WalFileNames::isSegment).max(String::compareTo);
    return directory
        .segments()
        .readSegmentBytes(
            directory
                .walDirectory()
                .resolve(
                    newest.orElseThrow(
                        () -> new IOException(directory.walDirectory() + " has no segment"))));
  }

  /**
   * Reads an old primary's status files for the last time. Under its next token they prove nothing.
   */
  synchronized void readOwnStatus() throws IOException {
    if (known.isEmpty() ? Files.exists(file()) : known.get().owner().isPresent()) {
      refresh(
          new SegmentChain(
              directory.historyFiles().readNewestLineage(),
              readSegmentSize(WalNames.read(directory.walDirectory()))));
    }
  }

  synchronized boolean isOwner(SegmentChain chain, Backlog backlog) {
    return backlog.owner().equals(computeOwner(chain));
  }

  private Optional<Backlog.Owner> computeOwner(SegmentChain chain) {
    return Optional.of(new Backlog.Owner(token.orElse(0), chain.lineage().current()));
  }

  private void takeOverEarlierTimelines(SegmentChain chain, Backlog backlog, Set<String> files)
      throws IOException {
    for (SetStatus change : BacklogPlan.planTakeover(chain, backlog, files, status.read())) {
      status.set(change.name(), change.status());
    }
    List<Long> late = backlog.listWanted(chain, chain.findFirstOfNewestTimeline());
    known = Optional.of(backlog.withLate(late).withOwner(computeOwner(chain)));
  }

  /** Saves the backlog if it has changed, after the status files on which it relies. */
  void save(View view) throws IOException {
    synchronized (saving) {
      Optional<String> text = known().map(Backlog::format);
      if (text.isPresent() && !text.equals(DurableFiles.read(file()))) {
        status.sync();
        requireCurrent(view);
        DurableFiles.write(file(), text.get());
      }
    }
  }

  private synchronized Optional<Backlog> known() {
    return known;
  }

  /** Ends the bookkeeping, because nothing is archived. Returns whether there was any. */
  synchronized boolean forget(View view) throws IOException {
    requireCurrent(view);
    known = Optional.empty();
    return Files.deleteIfExists(file());
  }

  /**
   * Returns the backlog's file. It lies in the data directory, so that other nodes can read it and
   * a clone begins with it.
   */
  private Path file() {
    return directory.path().resolve(AgentFile.BACKLOG.path());
  }
}
