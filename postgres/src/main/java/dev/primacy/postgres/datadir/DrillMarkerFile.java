package dev.primacy.postgres.datadir;

import dev.primacy.os.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * A file in the data directory which says that the data are those of a drill. It holds the number
 * of the drill's first timeline. It stays until a rebuild, whatever the managers order meanwhile.
 */
public record DrillMarkerFile(DataDirectory directory) {
  // A drill's timeline numbers begin this far ahead, and the sites' own timelines must not reach
  // them. pg_rewind cannot tell two timelines with the same number apart.
  private static final int TIMELINES_AHEAD = 100;

  /** Whether the data are those of a drill. */
  public boolean exists() {
    return Files.exists(file());
  }

  /** Must be called before the server is promoted for a drill. */
  public void write() throws IOException {
    if (!exists()) {
      DurableFiles.write(
          file(), (directory.historyFiles().findNewestNumber() + TIMELINES_AHEAD) + "\n");
    }
  }

  /** Returns the timeline number for the drill's next promotion. Each start makes one. */
  public int chooseNextTimeline() throws IOException {
    return Math.max(readFirstTimeline(), directory.historyFiles().findNewestNumber() + 1);
  }

  /** Whether the server was never promoted for the drill. It must be stopped. */
  public boolean isUnused() throws IOException {
    return exists() && directory.historyFiles().findNewestNumber() < readFirstTimeline();
  }

  /**
   * Deletes the marker, so that the data count as the node's normal data again. Call it only if the
   * marker {@link #isUnused}.
   */
  public void delete() throws IOException {
    DurableFiles.delete(file());
  }

  private int readFirstTimeline() throws IOException {
    return DurableFiles.read(file())
        .map(String::strip)
        .filter(text -> text.matches("\\d{1,9}"))
        .map(Integer::parseInt)
        .orElseThrow(
            () -> new IOException(file() + " is damaged; clone this node: primacy reinit"));
  }

  private Path file() {
    return AgentFile.DRILL.pathIn(directory.path());
  }
}
