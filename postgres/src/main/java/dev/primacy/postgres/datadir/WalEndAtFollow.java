package dev.primacy.postgres.datadir;

import dev.primacy.core.wal.Lsn;
import dev.primacy.core.wal.Position;
import dev.primacy.core.wal.Timeline;
import dev.primacy.os.DurableFiles;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * Saves, in a file of the data directory, the WAL end that a server had when it began to follow an
 * upstream.
 *
 * <p>A standby that follows to a new timeline receives the current segment again from its
 * beginning, into a file of the new timeline. If this is interrupted early, the new file holds less
 * WAL than the old one, but PostgreSQL prefers it. The server's WAL then ends before WAL that it
 * has acknowledged, and it cannot be promoted. The common part of both files is identical, so the
 * old file can complete the new one.
 */
public record WalEndAtFollow(DataDirectory directory) {

  private Path file() {
    return AgentFile.WAL_END_AT_FOLLOW.pathIn(directory.path());
  }

  /** Must be called before the server gets its new upstream. */
  public void record(Position end) throws IOException {
    DurableFiles.write(
        file(), "%d %d %s%n".formatted(end.timeline().number(), end.timeline().id(), end.lsn()));
  }

  private static Position parse(String text) {
    String[] words = text.strip().split(" ", 3);
    if (words.length < 3 || !text.endsWith("\n")) {
      throw new IllegalArgumentException("it is cut short");
    }
    Timeline timeline = new Timeline(Integer.parseInt(words[0]), Long.parseLong(words[1]));
    return new Position(timeline, Lsn.parse(words[2]));
  }

  /**
   * Completes the segments of the new timeline. Must be called while the server receives no WAL.
   */
  public void restore(Consumer<Path> beforeChange) throws IOException {
    Optional<Position> held =
        DurableFiles.parse(file(), WalEndAtFollow::parse, "clone this node: primacy reinit");
    if (held.isPresent()) {
      directory.segments().fillForkSegments(held.get(), beforeChange);
    }
  }
}
