package dev.primacy.agent.archive.health;

import static dev.primacy.api.v1.ServerFindingKind.SERVER_FINDING_KIND_ARCHIVER_FAILS;
import static dev.primacy.api.v1.ServerFindingKind.SERVER_FINDING_KIND_ARCHIVER_LAGS;
import static dev.primacy.api.v1.ServerFindingKind.SERVER_FINDING_KIND_ARCHIVER_OFF;

import dev.primacy.api.v1.Archiver;
import dev.primacy.api.v1.ServerFinding;
import dev.primacy.core.units.Amounts;
import dev.primacy.postgres.Findings;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;

/** Decides from successive readings whether an active archiver fails or lags, without any I/O. */
final class ArchiverReview {
  private static final long GRACE_MILLIS = 10_000;
  private static final String MEANING = "a restore would lack the newest commits, and pg_wal grows";

  private Optional<ArchiverStatistics> previous = Optional.empty();
  private long failures; // since the last success

  record Result(Archiver figures, Optional<ServerFinding> finding) {}

  /**
   * Judges the next reading.
   *
   * @param log where PostgreSQL writes the command's output
   */
  Result review(
      ArchiverStatistics read, WaitingFiles waiting, long now, Duration maxDelay, Path log) {
    countFailures(read, waiting);
    Archiver.Builder figures =
        Archiver.newBuilder()
            .setActive(true)
            .setWaitingFiles(waiting.count())
            .setWaitingBytes(waiting.segments() * read.segmentBytes())
            .setOldestWaitingMillis(now - waiting.since())
            .setLastFile(read.lastFile());
    if (read.lastSuccess() != 0) {
      figures.setLastSuccessMillisAgo(Math.max(0, now - read.lastSuccess()));
    }
    long stuck = now - Math.max(waiting.since(), read.lastSuccess());
    if (failures > 1 && stuck >= Math.min(GRACE_MILLIS, maxDelay.toMillis())) {
      figures.setFailingMillis(stuck);
      figures.setFailingFile(read.failedFile().isEmpty() ? waiting.next() : read.failedFile());
    }
    Archiver found = figures.build();
    Optional<ServerFinding> finding =
        switch (read.command()) {
          case MISSING -> Optional.of(describeMissingCommand(read.mode()));
          case DISCARDS -> Optional.of(describeDiscardedWal());
          case SET ->
              found.getFailingFile().isEmpty()
                  ? checkLag(found, waiting.next(), stuck, maxDelay)
                  : Optional.of(describeFailure(found, log));
        };
    return new Result(found, finding);
  }

  /**
   * A command that is not found or dies by a signal never raises {@code failed_count}. It ends the
   * archiver, which PostgreSQL starts again at most every 10 s.
   */
  private void countFailures(ArchiverStatistics read, WaitingFiles waiting) {
    ArchiverStatistics before = previous.orElse(read);
    if (waiting.count() == 0 || read.lastSuccess() != before.lastSuccess()) {
      failures = 0;
    }
    if (waiting.count() > 0 && !read.failedFile().isEmpty()) {
      failures +=
          Math.max(
              0, read.failedCount() - previous.map(ArchiverStatistics::failedCount).orElse(0L));
    }
    if (waiting.count() > 0
        && (read.pid() == 0 || (before.pid() != 0 && before.pid() != read.pid()))) {
      failures++;
    }
    previous = Optional.of(read);
  }

  private static ServerFinding describeMissingCommand(String mode) {
    return Findings.problem(
        SERVER_FINDING_KIND_ARCHIVER_FAILS,
        "archive_command",
        "archive_mode is %s, but archive_command is empty; nothing is archived, and pg_wal grows until its disk is full"
            .formatted(mode),
        "to set the command: primacy config edit");
  }

  /**
   * Describes an {@code archive_command} that stores nothing. It is only a warning: many clusters
   * without an archive use such a command to avoid a later restart.
   */
  private static ServerFinding describeDiscardedWal() {
    return Findings.warning(
        SERVER_FINDING_KIND_ARCHIVER_OFF,
        "archive_command",
        "archive_command reports success and stores nothing, so there is no archive to restore from",
        "to set a real command: primacy config edit");
  }

  private static ServerFinding describeFailure(Archiver found, Path log) {
    return Findings.problem(
        SERVER_FINDING_KIND_ARCHIVER_FAILS,
        found.getFailingFile(),
        "the archiver has been failing on %s for %s, and %s; %s"
            .formatted(
                found.getFailingFile(),
                Amounts.formatMillis(found.getFailingMillis()),
                describeQueue(found),
                MEANING),
        "PostgreSQL's log on this host says why: tail -n 50 %s".formatted(log));
  }

  private static Optional<ServerFinding> checkLag(
      Archiver found, String next, long stuck, Duration maxDelay) {
    if (found.getOldestWaitingMillis() <= maxDelay.toMillis()) {
      return Optional.empty();
    }
    return Optional.of(
        stuck > maxDelay.toMillis()
            ? Findings.problem(
                SERVER_FINDING_KIND_ARCHIVER_LAGS,
                "",
                "the archiver has not finished %s in %s, and %s; %s; its command may hang"
                    .formatted(next, Amounts.formatMillis(stuck), describeQueue(found), MEANING),
                "to see the command, type on this host: ps axf | grep -A3 '[a]rchiver'")
            : Findings.problem(
                SERVER_FINDING_KIND_ARCHIVER_LAGS,
                "",
                "the archiver works, but is behind: %s, the oldest for %s (more than backup.max_archive_delay); %s"
                    .formatted(
                        describeQueue(found),
                        Amounts.formatMillis(found.getOldestWaitingMillis()),
                        MEANING),
                "if it does not catch up, make archive_command faster (pgBackRest: archive-async, process-max)"));
  }

  private static String describeQueue(Archiver found) {
    return (found.getWaitingFiles() == 1 ? "%d file (%s) waits" : "%d files (%s) wait")
        .formatted(found.getWaitingFiles(), Amounts.formatBytes(found.getWaitingBytes()));
  }
}
