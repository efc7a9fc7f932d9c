package dev.primacy.chaos;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.OffsetDateTime;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Reads from the managers' logs when their leader began to apply a committed Raft entry. */
final class LoggedCommits {
  private static final Pattern COMMIT =
      Pattern.compile("(\\S+) DEBUG RatisStateMachine the log entry \\d+ is committed");

  private LoggedCommits() {}

  /**
   * Returns the time of the first commit that is not before a proposal. It may belong to an earlier
   * proposal. Times are milliseconds since 1970.
   *
   * @param firstInformed when the first subscriber knew. The result is no later, because the log is
   *     late if the leader's thread had to wait, or if the leader has changed
   * @throws IOException if a log cannot be read, or none has such a commit
   */
  static long firstSince(long proposed, long firstInformed, List<Path> logs) throws IOException {
    List<Long> commits = new ArrayList<>();
    for (Path log : logs) {
      for (String line : Files.readAllLines(log)) {
        Matcher commit = COMMIT.matcher(line);
        if (commit.lookingAt()) {
          commits.add(OffsetDateTime.parse(commit.group(1)).toInstant().toEpochMilli());
        }
      }
    }
    return commits.stream()
        .filter(at -> at >= proposed)
        .min(Long::compare)
        .map(at -> Math.min(at, firstInformed))
        .orElseThrow(() -> new IOException("no commit of the confirmation is logged in " + logs));
  }
}
