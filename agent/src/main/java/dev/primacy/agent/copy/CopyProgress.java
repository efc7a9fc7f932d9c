package dev.primacy.agent.copy;

import dev.primacy.api.v1.Copying;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Parses the progress output of {@code pg_basebackup} and {@code pg_rewind}. */
public final class CopyProgress {

  private static final Pattern LINE = Pattern.compile("\\s*(\\d+)/(\\d+) kB \\(.*");

  private CopyProgress() {}

  /** Parses one line of output; empty if it does not show progress. */
  public static Optional<Copying> parse(String line) {
    Matcher progress = LINE.matcher(line);
    return progress.matches()
        ? Optional.of(
            Copying.newBuilder()
                .setDoneBytes(Long.parseLong(progress.group(1)) * 1024)
                .setTotalBytes(Long.parseLong(progress.group(2)) * 1024)
                .build())
        : Optional.empty();
  }
}
