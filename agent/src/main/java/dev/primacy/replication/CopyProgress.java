package dev.primacy.replication;

import dev.primacy.core.node.LocalFacts.Copying;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Parses the progress output of {@code pg_basebackup} and {@code pg_rewind}. */
final class CopyProgress {

  private static final Pattern LINE = Pattern.compile("\\s*(\\d+)/(\\d+) kB \\(.*");

  private CopyProgress() {}

  /** Parses one line of output; empty if it does not show progress. */
  static Optional<Copying> parse(String line) {
    Matcher progress = LINE.matcher(line);
    return progress.matches()
        ? Optional.of(
            new Copying(Long.parseLong(progress.group(1)), Long.parseLong(progress.group(2))))
        : Optional.empty();
  }
}
