package dev.primacy.agent.archive.timeline;

import static dev.primacy.api.v1.ServerFindingKind.SERVER_FINDING_KIND_HISTORY_NOT_STREAMED;

import dev.primacy.agent.archive.WalArchive;
import dev.primacy.agent.archive.backlog.Archiver;
import dev.primacy.api.v1.ServerFinding;
import dev.primacy.core.reconciliation.ChangeKind;
import dev.primacy.core.reconciliation.ReconciliationRunner;
import dev.primacy.core.reconciliation.Schedule;
import dev.primacy.core.reconciliation.backlog.HistoryOffer.ArchiverCounts;
import dev.primacy.core.report.LocalFacts;
import dev.primacy.core.report.ObservedServer;
import dev.primacy.core.wal.Lineage;
import dev.primacy.core.wal.Position;
import dev.primacy.os.Deadline;
import dev.primacy.postgres.Findings;
import dev.primacy.postgres.LocalInstance;
import dev.primacy.postgres.gate.ChangeGate;
import dev.primacy.postgres.gate.TaskWorker;
import dev.primacy.postgres.session.ActivityViews;
import dev.primacy.postgres.session.SuperuserSession;
import dev.primacy.postgres.wal.HistoryFiles;
import java.io.IOException;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Lets a restore find the cluster's timeline in the WAL archive, and reports what only an operator
 * can repair. It works in the background, so no failover waits for the archive.
 */
public final class TimelineWatch {
  private static final Logger LOGGER = LoggerFactory.getLogger(TimelineWatch.class);
  private static final String FOREIGN = "timelines in the archive";
  private static final String SKIPPED = "skipped timeline numbers";
  private static final Duration FIRST_SEARCH_DELAY = Duration.ofMillis(500);
  private static final Duration INTERVAL = Duration.ofSeconds(10);
  private static final Duration STANDBY_INTERVAL = Duration.ofSeconds(60);
  private static final Duration SWITCHOVER_SEARCH_TIMEOUT = Duration.ofSeconds(5);
  private static final String ARCHIVER =
      """
      select archived_count, coalesce(last_archived_wal, ''), failed_count,
        coalesce(last_failed_wal, '')
      from pg_stat_archiver where current_setting('archive_mode') <> 'off'
      """;
  // Finds programs that stream WAL, such as pg_receivewal. They report no replay position. Neither
  // does a base backup, but its slot is temporary.
  private static final String STREAMERS =
      """
      select distinct application_name
      from %s w left join pg_replication_slots on active_pid = pid
      where replay_lsn is null and (application_name ~ 'receive_?wal'
        or slot_type = 'physical' and not temporary and write_lsn is not null
          and slot_name !~ '^primacy' and application_name <> 'pg_basebackup')
      order by 1
      """
          .formatted(ActivityViews.REPLICATION);

  private final LocalInstance instance;
  private final ArchivedHistories archive;
  private final AtomicInteger runs = new AtomicInteger();
  private volatile Run newest = new Run(0, false, Lineage.FIRST); // stays when the run has ended
  private volatile boolean urgent;
  private volatile Optional<Run> current = Optional.empty();

  // Only the reconciliation task uses these.
  private Optional<Run> kept = Optional.empty();
  private final Map<Integer, SkippedHistory> skipped = new TreeMap<>();
  // Only the search task uses this.
  private Optional<Run> waited = Optional.empty();

  /** One start of the server, in one role and on one timeline. */
  private record Run(long incarnation, boolean primary, Lineage lineage) {
    int timeline() {
      return lineage.current().number();
    }
  }

  public TimelineWatch(LocalInstance instance, WalArchive archive) {
    this.instance = instance;
    this.archive = new ArchivedHistories(instance, archive);
  }

  /**
   * Returns the highest number that was found in the archive above the server's own; 0 for none.
   */
  public int archivedTimeline() {
    return archive.highestFound();
  }

  /** Searches the archive and looks after the history files, each in its own thread. */
  public void addTo(ReconciliationRunner reconciliation) {
    reconciliation.addCheck(turn -> recordRun(turn.facts()));
    reconciliation.addCheck(
        _ -> schedule(current.filter(Run::primary).isPresent() ? INTERVAL : STANDBY_INTERVAL),
        _ -> searchArchive(newest),
        new TaskWorker("archived-timelines"));
    reconciliation.addCheck(
        _ -> schedule(urgent ? FIRST_SEARCH_DELAY : INTERVAL),
        _ -> maintainHistoryFiles(newest),
        new TaskWorker("history-files"));
  }

  /** Delays the first round of each new {@link Run}, because the failover needs the CPU first. */
  private Schedule schedule(Duration interval) {
    return Schedule.every(interval)
        .rerunOnChange(runs.get(), FIRST_SEARCH_DELAY)
        .onlyIf(current.isPresent());
  }

  private void recordRun(LocalFacts facts) {
    switchToRun(
        switch (facts.server()) {
          case ObservedServer.Primary p ->
              Optional.of(new Run(facts.incarnation(), true, p.lineage()));
          case ObservedServer.Standby s ->
              Optional.of(new Run(facts.incarnation(), false, s.lineage()));
          case ObservedServer.Unresponsive _ -> current;
          case ObservedServer.Down _, ObservedServer.Absent _, ObservedServer.Unusable _ ->
              Optional.empty();
        });
  }

  private synchronized void switchToRun(Optional<Run> run) {
    if (!run.equals(current)) {
      current = run;
      newest = run.orElse(newest);
      instance.findings().publish(FOREIGN, List.of());
      instance.findings().publish(SKIPPED, List.of());
      runs.incrementAndGet();
    }
  }

  private synchronized void publish(Run run, String subject, List<ServerFinding> found) {
    if (isCurrent(run)) {
      instance.findings().publish(subject, found);
    }
  }

  private boolean isCurrent(Run run) {
    return current.filter(run::equals).isPresent();
  }

  /** Asks the archive now, and waits a few seconds at most. May be called from any thread. */
  public void searchArchiveBeforeSwitchover() {
    try {
      archive.findNewestTimelineAbove(
          instance.directory().historyFiles().findNewestNumber(),
          Deadline.after(SWITCHOVER_SEARCH_TIMEOUT));
    } catch (IOException e) {
      LOGGER.debug("the switchover relies on what was found in the archive earlier", e);
    }
  }

  private void searchArchive(Run run) throws IOException {
    Deadline deadline = Deadline.after(ArchivedHistories.FETCH_TIMEOUT, () -> !isCurrent(run));
    if (!run.primary()) {
      archive.findNewestTimelineAbove(run.timeline(), deadline);
    } else if (archive.isReadable()) {
      List<ServerFinding> found = archive.review(run.lineage(), deadline);
      if (!found.isEmpty() || !deadline.hasPassed()) {
        publish(run, FOREIGN, found);
      }
    } else {
      boolean stuck = waited.equals(Optional.of(run)) && archive.hasReadyFile(run.timeline());
      waited = Optional.of(run);
      publish(
          run,
          FOREIGN,
          stuck ? List.of(ArchivedHistories.describePossibleClash(run.timeline())) : List.of());
    }
  }

  private void maintainHistoryFiles(Run run) throws IOException, SQLException {
    urgent = false;
    if (!kept.equals(Optional.of(run))
        && instance.gate().run(ChangeKind.ARCHIVE, () -> restoreOriginals(run.lineage()))) {
      skipped.clear();
      kept = Optional.of(run);
    }
    if (run.primary() && !run.lineage().listSkippedNumbers().isEmpty()) {
      archiveSkippedHistories(run);
    }
  }

  /**
   * Undoes the changes that a promotion makes to history files. A standby may have fetched a
   * changed file during a promotion, or the agent may have ended during a promotion.
   */
  private void restoreOriginals(Lineage lineage) throws IOException {
    for (Position branch : lineage.branches()) {
      if (instance.directory().historyFiles().restoreOriginal(branch.timeline().number())) {
        Archiver.wake(instance);
      }
    }
  }

  private void archiveSkippedHistories(Run run) throws IOException, SQLException {
    List<ArchiverCounts> archiver;
    List<String> streamers;
    try (SuperuserSession session = SuperuserSession.openForPolls(instance.config(), INTERVAL)) {
      archiver =
          session.query(
              ARCHIVER,
              row ->
                  new ArchiverCounts(
                      row.getLong(1), row.getString(2), row.getLong(3), row.getString(4)));
      streamers = session.query(STREAMERS, row -> row.getString(1));
    }
    List<ServerFinding> found = new ArrayList<>();
    List<Integer> unstreamed = new ArrayList<>();
    int copied = instance.config().cluster().postgres().backup().historyCopiedUpTo();
    for (int number : run.lineage().listSkippedNumbers()) {
      Deadline deadline = Deadline.after(ArchivedHistories.FETCH_TIMEOUT, () -> !isCurrent(run));
      SkippedHistory file =
          skipped.computeIfAbsent(number, _ -> new SkippedHistory(instance, archive, number));
      if (!archiver.isEmpty() && isCurrent(run)) {
        ChangeGate gate = instance.gate();
        Deadline whileAllowed =
            new Deadline(
                deadline.atNanos(), () -> !gate.allows(ChangeKind.ARCHIVE) || !isCurrent(run));
        if (gate.run(
                ChangeKind.ARCHIVE,
                () -> file.advance(run.timeline(), archiver.getFirst(), whileAllowed))
            && file.isUrgent()) {
          urgent = true;
        }
      }
      file.findProblem().ifPresent(found::add);
      // Without an archiver, restore_command can only read what was streamed.
      if (!streamers.isEmpty()
          && number > copied
          && !(archiver.isEmpty() && archive.has(HistoryFiles.fileName(number), deadline))) {
        unstreamed.addFirst(number);
      }
    }
    if (!unstreamed.isEmpty()) {
      found.add(describeUnstreamedHistory(streamers, unstreamed));
    }
    publish(run, SKIPPED, found);
  }

  private ServerFinding describeUnstreamedHistory(List<String> streamers, List<Integer> numbers) {
    return Findings.problem(
        SERVER_FINDING_KIND_HISTORY_NOT_STREAMED,
        HistoryFiles.fileName(numbers.getLast()),
        "%s does not fetch the history files of skipped timeline numbers, so a restore from its WAL would end early without an error"
            .formatted(String.join(", ", streamers)),
        "copy %s from %s to that program's WAL directory if missing there, then type: primacy config set backup.history_copied_up_to=%d"
            .formatted(
                numbers.stream().map(HistoryFiles::fileName).collect(Collectors.joining(" ")),
                instance.directory().walDirectory(),
                numbers.getLast()));
  }

  /** Ends the work until the next observation. */
  public void stop() {
    switchToRun(Optional.empty());
  }
}
