package dev.primacy.agent.archive;

import dev.primacy.core.order.Goal;
import dev.primacy.core.reconciliation.backlog.SegmentChain;
import dev.primacy.core.report.LocalFacts;
import dev.primacy.core.report.ObservedServer.Standby;
import dev.primacy.core.report.ObservedSource;
import dev.primacy.core.report.ObservedSource.Archive;
import dev.primacy.core.wal.Lineage;
import dev.primacy.core.wal.Position;
import dev.primacy.core.wal.WalFileNames;
import dev.primacy.os.BackgroundTask;
import dev.primacy.os.Deadline;
import dev.primacy.postgres.LocalInstance;
import dev.primacy.postgres.datadir.AgentFile;
import dev.primacy.postgres.datadir.ControlData;
import dev.primacy.postgres.wal.HistoryFiles;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Asks the archive whether it has WAL that the standby leader lacks, while no server of the source
 * answers. The link may have failed long before the source did.
 *
 * <p>PostgreSQL overwrites its own segment with the archived one before it validates it. So it gets
 * a {@code restore_command} only after this class has seen that the archive continues its WAL.
 */
public final class NewerWalWatch implements AutoCloseable {

  private static final Duration INTERVAL = Duration.ofSeconds(3);
  // Without source.hosts, the outage never ends, and PostgreSQL reads the archive anyway.
  private static final Duration ARCHIVE_ONLY_INTERVAL = Duration.ofSeconds(15);
  // If the archive hangs, a promotion waits this long for its answer.
  private static final Duration ANSWER_TIMEOUT = Duration.ofSeconds(30);
  private static final Duration CHECK_TIMEOUT = Duration.ofMinutes(10);
  // A proof may download a segment, and a site without source.hosts checks forever.
  private static final Duration ARCHIVE_ONLY_PROOF_TTL = Duration.ofMinutes(2);

  private final LocalInstance instance;
  private final WalArchive archive;
  private final BackgroundTask task = BackgroundTask.create("newer-wal");
  private volatile @Nullable Outage outage;

  /** One period without a source. An answer from an earlier one does not count. */
  static final class Outage {
    volatile Archive found = Archive.CHECKING;
    private Archive previous = Archive.CHECKING;
    private WalArchive.Proof proof = new WalArchive.Proof();
    private Deadline proofEnd = Deadline.after(Duration.ZERO);

    /** Returns the proof for one check. It is that of an earlier check until its lifetime ends. */
    WalArchive.Proof takeProof(Duration lifetime) {
      if (proofEnd.hasPassed()) {
        proof = new WalArchive.Proof();
        proofEnd = Deadline.after(lifetime);
      }
      return proof;
    }

    /** One failed fetch must not end a replay, because a waiting promotion would then begin. */
    void record(Archive answer) {
      if (previous != Archive.NEWER_WAL) {
        found = answer;
      }
      previous = answer;
    }
  }

  private interface Fetcher {
    WalArchive.Answer fetch(String name) throws IOException;
  }

  public NewerWalWatch(LocalInstance instance) {
    this.instance = instance;
    this.archive = WalArchive.of(instance);
  }

  /** Adds the last answer to the facts. */
  public synchronized LocalFacts addTo(LocalFacts facts, Goal goal) {
    Optional<ObservedSource> source =
        isArchiveOnly()
            ? Optional.of(new ObservedSource(List.of(), List.of()))
            : facts.source().filter(found -> found.servers().isEmpty());
    if (source.isEmpty() || !(goal instanceof Goal.FollowSource) || !archive.isConfigured()) {
      outage = null;
      return facts;
    }
    Outage current = Objects.requireNonNullElseGet(outage, Outage::new);
    outage = current;
    return facts.withSource(Optional.of(source.get().withArchive(current.found)));
  }

  /** Begins a check, if the last observation has found an outage. It never waits. */
  public void startIfDue(LocalFacts facts) {
    Outage current = outage;
    if (current != null
        && facts.server() instanceof Standby standby
        && facts.systemId().isPresent()) {
      task.start(
          isArchiveOnly() ? ARCHIVE_ONLY_INTERVAL : INTERVAL,
          () -> check(current, standby, facts.systemId().getAsLong()));
    }
  }

  private boolean isArchiveOnly() {
    return instance.config().source().hosts().isEmpty();
  }

  private void check(Outage during, Standby standby, long systemId) throws IOException {
    Position end = standby.end();
    Path scratch = AgentFile.TRIAL_FETCH.pathIn(instance.config().stateDir());
    Archive found = Archive.NO_ANSWER;
    try {
      Deadline deadline = Deadline.after(CHECK_TIMEOUT, () -> !during.equals(outage));
      Supplier<Deadline> ofRun = () -> deadline.limitTo(ANSWER_TIMEOUT);
      long bytes =
          ControlData.of(instance.config(), instance.directory(), ofRun.get()).segmentBytes();
      // An archive that seems empty gets the warning too, because the source cannot be asked.
      ExpectedFiles expected =
          ExpectedFiles.upTo(new SegmentChain(standby.lineage(), bytes), end.lsn(), false);
      WalArchive.Proof proof =
          during.takeProof(isArchiveOnly() ? ARCHIVE_ONLY_PROOF_TTL : Duration.ZERO);
      Fetcher fetcher = name -> archive.fetch(name, scratch, expected, proof, ofRun);
      found =
          switch (compareTimelines(end, fetcher)) {
            case NOTHING_NEWER -> compareSegments(end, systemId, bytes, fetcher);
            case DIVERGED ->
                compareSegments(end, systemId, bytes, fetcher) == Archive.NEWER_WAL
                    ? Archive.NEWER_WAL
                    : Archive.DIVERGED;
            case LATER_TIMELINE -> Archive.LATER_TIMELINE;
            case CHECKING, NEWER_WAL, NO_ANSWER -> Archive.NO_ANSWER;
          };
    } finally {
      during.record(found);
      Files.deleteIfExists(scratch);
    }
  }

  /** Reads the history files as PostgreSQL does, up to the first number that is missing. */
  private Archive compareTimelines(Position end, Fetcher fetcher) throws IOException {
    Archive found = Archive.NOTHING_NEWER;
    for (int next = end.timeline().number() + 1; ; next++) {
      WalArchive.Answer answer = fetcher.fetch(HistoryFiles.fileName(next));
      if (!(answer instanceof WalArchive.Answer.Found(Path file))) {
        boolean isUnknown =
            answer instanceof WalArchive.Answer.NoAnswer && found == Archive.NOTHING_NEWER;
        return isUnknown ? Archive.NO_ANSWER : found;
      }
      String history = Files.readString(file, StandardCharsets.ISO_8859_1);
      if (!history.startsWith(HistoryFiles.NEUTRAL)) {
        found = judge(HistoryFiles.parseLineage(next, history), end).orElse(found);
      }
    }
  }

  /**
   * Judges a later timeline in the archive. Returns empty if it forks before {@code end} and no
   * failover has made it: it is then from a restore, or from a discarded promotion.
   */
  static Optional<Archive> judge(Lineage later, Position end) {
    if (later.branches().stream()
        .anyMatch(fork ->
            fork.timeline().number() == end.timeline().number()
                && !end.lsn().isAfter(fork.lsn()))) {
      return Optional.of(Archive.LATER_TIMELINE);
    }
    return later.current().isOrdered() && !later.current().isSitePromotion()
        ? Optional.of(Archive.DIVERGED)
        : Optional.empty();
  }

  /**
   * Compares this node's WAL with the archive in two segments. If the last record continues in the
   * second segment, {@code end} still lies in the first.
   */
  private Archive compareSegments(Position end, long systemId, long bytes, Fetcher fetcher)
      throws IOException {
    int timeline = end.timeline().number();
    if (instance.directory().historyFiles().findNewestNumber() > timeline) {
      return Archive.NOTHING_NEWER; // the rest of this timeline may be discarded WAL
    }
    long first = end.lsn().value() / bytes;
    for (long number = first; number <= first + 1; number++) {
      String name = WalFileNames.formatSegmentName(timeline, number, bytes);
      WalArchive.Answer answer = fetcher.fetch(name);
      if (answer instanceof WalArchive.Answer.NoAnswer) {
        return Archive.NO_ANSWER;
      }
      if (!(answer instanceof WalArchive.Answer.Found(Path file))
          || !WalArchive.isSegmentOf(file, systemId, bytes)) {
        return Archive.NOTHING_NEWER;
      }
      try {
        long differs = Files.mismatch(file, instance.directory().walDirectory().resolve(name));
        if (differs >= 0) {
          // A difference before the end shows another history with the same timeline number.
          return number * bytes + differs < end.lsn().value()
              ? Archive.NOTHING_NEWER
              : Archive.NEWER_WAL;
        }
      } catch (NoSuchFileException e) {
        return Archive.NEWER_WAL;
      }
    }
    return Archive.NEWER_WAL; // PostgreSQL fetches faster than this task
  }

  @Override
  public synchronized void close() {
    outage = null;
    task.shutDown();
  }
}
