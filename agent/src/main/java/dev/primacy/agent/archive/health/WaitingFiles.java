package dev.primacy.agent.archive.health;

import java.io.IOException;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;

/**
 * The files that have a {@code .ready} file. They show a stuck archiver whatever the cause is, and
 * unlike PostgreSQL's statistics they survive a crash.
 *
 * @param segments how many of the files are complete or partial segments
 * @param next the file that PostgreSQL takes next; empty if none waits
 * @param since when the oldest began to wait, in milliseconds since 1970
 */
record WaitingFiles(long count, long segments, String next, long since) {
  private static final String READY = ".ready";
  private static final Pattern SEGMENT = Pattern.compile("[0-9A-F]{24}(\\.partial)?");

  /** Reads at most two files' times, and keeps no list: there may be 100,000 of them. */
  static WaitingFiles scan(Path statusDirectory, long now) throws IOException {
    long count = 0;
    long segments = 0;
    String history = "";
    String other = "";
    try (DirectoryStream<Path> entries = Files.newDirectoryStream(statusDirectory)) {
      for (Path entry : entries) {
        String name = String.valueOf(entry.getFileName());
        if (name.endsWith(READY)) {
          String file = name.substring(0, name.length() - READY.length());
          count++;
          segments += SEGMENT.matcher(file).matches() ? 1 : 0;
          if (file.endsWith(".history")) {
            history = pickOlder(history, file);
          } else {
            other = pickOlder(other, file);
          }
        }
      }
    } catch (DirectoryIteratorException e) {
      throw new IOException(e);
    }
    long since =
        Math.min(
            readStatusTime(statusDirectory, history, now),
            readStatusTime(statusDirectory, other, now));
    return new WaitingFiles(count, segments, history.isEmpty() ? other : history, since);
  }

  private static String pickOlder(String known, String file) {
    return known.isEmpty() || file.compareTo(known) < 0 ? file : known;
  }

  /** The archiver may have renamed the status file meanwhile, which keeps its time. */
  private static long readStatusTime(Path statusDirectory, String file, long now) {
    for (String suffix : List.of(READY, ".done")) {
      long time = statusDirectory.resolve(file + suffix).toFile().lastModified();
      if (time != 0) {
        return Math.min(time, now);
      }
    }
    return now;
  }
}
