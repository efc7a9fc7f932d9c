package dev.primacy.postgres.datadir;

import dev.primacy.os.DurableFiles;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * The paths beside the data directory that Primacy uses while it replaces the data. They are on the
 * same file system, so that one atomic move puts new data in place.
 */
public record ReplacementPaths(Path dataDir) {

  private static final String REWIND = ".primacy-rewind-";
  private static final int MOST_LINKS = 40;

  /**
   * Returns the paths for the configured data directory. If that is a link to another disk, the new
   * data go to that disk, too, and the link stays.
   */
  public static ReplacementPaths of(LocalServerSettings config) throws IOException {
    Path place = config.dataDir();
    for (int i = 0; i < MOST_LINKS && Files.isSymbolicLink(place); i++) {
      place = place.resolveSibling(Files.readSymbolicLink(place));
    }
    return new ReplacementPaths(place);
  }

  /** Says why other data cannot take the place of the data directory; empty if they can. */
  public Optional<String> obstacle() throws IOException {
    return MountPoints.isAt(dataDir)
        ? Optional.of(
            "%s is a mount point, so no copy can take its place; use a directory below it, such as %s (agent.postgres.data_dir)"
                .formatted(dataDir, dataDir.resolve("main")))
        : Optional.empty();
  }

  public Path copy() {
    return named(".primacy-clone");
  }

  /** The data directory of a new cluster, until it is complete. */
  public Path created() {
    return named(".primacy-new");
  }

  /** Holds the data that a clone replaced, until they are deleted. */
  public Path old() {
    return named(".primacy-old");
  }

  public RewindJournal journal() {
    return new RewindJournal(named(".primacy-journal"));
  }

  public Path quarantine() {
    return named(".primacy-quarantine");
  }

  /**
   * The path of a data directory while it is rewound. An interrupted rewind leaves damaged data
   * there, where no server is started from. A {@code pg_rewind} that outlives its agent also writes
   * only there.
   *
   * @param token the number of the attempt; each attempt that touches data has a new one
   */
  public Path rewind(long token) {
    return named(REWIND + token);
  }

  /** Deletes the damaged data that interrupted rewinds left. No server may start on them. */
  public void deleteRewinds() throws IOException {
    journal().delete();
    for (Path rewind : rewinds()) {
      new DataDirectory(rewind).delete();
    }
  }

  /** Returns the directories that interrupted rewinds left. */
  List<Path> rewinds() throws IOException {
    Path parent = DurableFiles.parentOf(dataDir);
    List<Path> found = new ArrayList<>();
    if (Files.exists(parent)) {
      try (DirectoryStream<Path> rewinds = Files.newDirectoryStream(parent, this::isRewind)) {
        rewinds.forEach(found::add);
      }
    }
    return found;
  }

  private boolean isRewind(Path path) {
    return String.valueOf(path.getFileName()).startsWith(dataDir.getFileName() + REWIND);
  }

  private Path named(String suffix) {
    return dataDir.resolveSibling(dataDir.getFileName() + suffix);
  }
}
