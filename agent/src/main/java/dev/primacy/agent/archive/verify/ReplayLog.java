package dev.primacy.agent.archive.verify;

import dev.primacy.agent.config.shell.ShellCommand;
import dev.primacy.core.wal.WalFileNames;
import dev.primacy.os.Deadline;
import dev.primacy.postgres.datadir.DataDirectory;
import dev.primacy.postgres.wal.HistoryFiles;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Reads the log of a copy's server, and says how far replay has come and why it has ended. */
final class ReplayLog {

  /** Precedes the name of each file for which the server asks the archive. */
  static final String FETCHING = "primacy-fetches:";

  private static final Duration FILE_REPLAY_TIMEOUT = Duration.ofHours(1);
  private static final Pattern ASKED = Pattern.compile(FETCHING + "([0-9A-F]{24})");
  private static final Pattern RESTORED =
      Pattern.compile("restored log file \"([0-9A-F]{24}|[0-9A-F]{8}\\.history)\"");
  private static final Pattern FATAL = Pattern.compile("(?:FATAL|PANIC):  (.*)");
  private static final Pattern END_OF_WAL =
      Pattern.compile("recovery ended before|WAL ends before|could not (locate|find) .*checkpoint");
  private static final Pattern LAST_COMMIT =
      Pattern.compile(
          "(?:LOG:  l|DETAIL:  L)ast completed transaction was at log time ([-\\d]+) ([-+:.\\d]+\\d)\\.?");
  private static final int TIMELINE_DIGITS = 8;

  private Deadline progressDeadline = Deadline.after(FILE_REPLAY_TIMEOUT);
  private String segment = "";
  private boolean isSegmentRestored;
  private int newestHistory = 1;
  private boolean hasReachedTarget;
  private boolean isPromoted;
  private Optional<Instant> lastCommit = Optional.empty();
  private String fatal = "";
  private String output = "";

  synchronized void parseLine(String line) {
    Matcher asked = ASKED.matcher(line);
    Matcher restored = RESTORED.matcher(line);
    Matcher failed = FATAL.matcher(line);
    Matcher committed = LAST_COMMIT.matcher(line);
    if (asked.find()) {
      // PostgreSQL asks for the right timeline first, and then for the same segment of older ones.
      if (!segment.endsWith(asked.group(1).substring(TIMELINE_DIGITS))) {
        segment = asked.group(1);
        isSegmentRestored = false;
      }
      progressDeadline = Deadline.after(FILE_REPLAY_TIMEOUT);
    } else if (restored.find()) {
      isSegmentRestored |= restored.group(1).equals(segment);
      newestHistory = Math.max(newestHistory, WalFileNames.parseTimeline(restored.group(1)));
    } else if (committed.matches()) {
      lastCommit =
          Optional.of(
              OffsetDateTime.parse(committed.group(1) + "T" + committed.group(2)).toInstant());
    } else if (fatal.isEmpty() && failed.matches() && !line.contains("the database system is")) {
      fatal = failed.group(1);
    }
    hasReachedTarget |= line.contains("recovery stopping at restore point");
    isPromoted |= line.contains("database system is ready to accept connections");
  }

  synchronized void onServerExit(ShellCommand.Ended server) {
    output = fatal.isEmpty() ? server.output() : fatal;
  }

  synchronized boolean hasReachedTarget() {
    return hasReachedTarget;
  }

  synchronized boolean isPromoted() {
    return isPromoted;
  }

  /** Returns the time of the last replayed commit that the log has named. */
  synchronized Optional<Instant> findLastCommit() {
    return lastCommit;
  }

  synchronized boolean hasFoundNewerTimeline(TargetCommits.Commit target) {
    return newestHistory > target.timeline();
  }

  synchronized boolean isStalled() {
    return progressDeadline.hasPassed();
  }

  synchronized String describeProgress(String rest) {
    return segment.isEmpty() ? rest : "at %s, %s".formatted(segment, rest);
  }

  /** Returns the WAL file for lack of which replay has ended. */
  synchronized Optional<String> findMissingFile() {
    return !segment.isEmpty() && !isSegmentRestored && END_OF_WAL.matcher(fatal).find()
        ? Optional.of(segment)
        : Optional.empty();
  }

  /** Says why a verification has not reached its commit. */
  synchronized VerificationFailure explainFailure(
      TargetCommits.Commit target, DataDirectory copy, HistoryFiles live) throws IOException {
    if (isStalled()) {
      return explainStall();
    }
    if (hasFailedAtNewTablespace()) {
      return new VerificationFailure(
          "a tablespace was created after the backup, and the copy must not write into its live directory; take a new backup");
    }
    int followed = Math.max(newestHistory, copy.readCheckpointTimeline());
    if (followed > target.timeline() || isForeign(followed, target, copy.historyFiles(), live)) {
      return new VerificationFailure(
          "a restore would get wrong data: it follows timeline %1$d of the archive, which is not the history of the primary (timeline %2$d); stop any restored server that archives there, move to a higher timeline with primacy switchover, and take a new backup"
              .formatted(followed, target.timeline()));
    }
    if (fatal.contains("requested timeline")) {
      return new VerificationFailure(
          "the backup is of a timeline branch that a failover has discarded; take a new backup",
          output);
    }
    if (!END_OF_WAL.matcher(fatal).find()) {
      return new VerificationFailure(
          "PostgreSQL failed on the copy; the agent's log has its message; if the backup or the archive is damaged, take a new backup",
          output);
    }
    Optional<String> missing =
        followed < target.timeline()
            ? Optional.of(HistoryFiles.fileName(followed + 1))
            : findMissingFile();
    return new VerificationFailure(
        missing
            .map(
                "the archive has a hole: it lacks %s, so a restore would end there; take a new backup now"
                    ::formatted)
            .orElse(
                "WAL file %s in the archive is damaged or of another server, so a restore would end there; take a new backup now"
                    .formatted(segment)));
  }

  /** Says why a copy has not reached its time. */
  synchronized VerificationFailure explainMissedTime() {
    if (isStalled()) {
      return explainStall();
    }
    if (hasFailedAtNewTablespace()) {
      return new VerificationFailure(
          "a tablespace was created between the backup and that time, and the copy must not write into its live directory; restore with your backup tool on a host outside the cluster");
    }
    if (fatal.contains("requested timeline")) {
      return new VerificationFailure(
          "the backup is of a timeline branch that a failover or a restore has discarded; choose a time before that backup or after the next one",
          output);
    }
    if (fatal.contains("before consistent recovery point")) {
      return new VerificationFailure(PointInTimeCopy.BACKUP_TOO_NEW);
    }
    if (END_OF_WAL.matcher(fatal).find()) {
      return new VerificationFailure(
          "replay ended before that time, because WAL file %s is %s the archive; choose an earlier time%s, or one after the next backup"
              .formatted(
                  segment,
                  isSegmentRestored ? "damaged in" : "not in",
                  lastCommit.map(time -> " than " + time).orElse("")));
    }
    return new VerificationFailure(
        "PostgreSQL failed on the copy; if the backup or the archive is damaged, choose a time before that backup or after the next one",
        output);
  }

  private VerificationFailure explainStall() {
    return new VerificationFailure(
        "replay made no progress for an hour at WAL file %s; try backup.restore_command on this node's host"
            .formatted(segment));
  }

  private boolean hasFailedAtNewTablespace() {
    return fatal.matches(
        "(?s).*(symbolic link|create directory) \"pg_tblspc/\\d+\".*|directory \".*\" does not exist");
  }

  private static boolean isForeign(
      int timeline, TargetCommits.Commit target, HistoryFiles copy, HistoryFiles live)
      throws IOException {
    return timeline == target.timeline()
        && timeline > 1
        && copy.exists(timeline)
        && live.exists(timeline)
        && !copy.readForks(timeline).equals(live.readForks(timeline));
  }
}
