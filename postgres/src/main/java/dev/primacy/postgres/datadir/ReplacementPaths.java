package dev.primacy.postgres.datadir;

import dev.primacy.os.DurableFiles;
import dev.primacy.os.linux.MountPoints;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/**
 * The paths that Primacy uses while it replaces the data. They are inside the data directory,
 * because no other place is sure to be writable and on the same disk.
 */
public record ReplacementPaths(Path dataDir) {

  /** Begins the name of every work directory. Backup tools leave out names like this one. */
  public static final String WORK = AgentFile.WORK.path();

  private static final String REWIND = "rewind-";
  private static final int MAX_LINKS = 40;

  /**
   * Returns the paths for the configured data directory. If that is a link to another disk, the new
   * data go to that disk, too, and the link stays.
   */
  public static ReplacementPaths of(LocalServerSettings config) throws IOException {
    Path place = config.dataDir();
    for (int i = 0; i < MAX_LINKS && Files.isSymbolicLink(place); i++) {
      place = place.resolveSibling(Files.readSymbolicLink(place));
    }
    return new ReplacementPaths(place);
  }

  public static boolean isWork(Path directory) {
    return String.valueOf(directory.getFileName()).startsWith(WORK);
  }

  /**
   * Returns the work directory. It is two levels deep, because {@code pg_rewind} skips names of
   * this kind only below the top level of the data directory.
   */
  public Path workDirectory() {
    return dataDir.resolve(WORK).resolve("pgsql_tmp");
  }

  public void createWork() throws IOException {
    if (Files.notExists(DurableFiles.parentOf(dataDir))) {
      Files.createDirectories(DurableFiles.parentOf(dataDir));
    }
    DurableFiles.createPrivateDirectories(workDirectory());
  }

  public void deleteWorkIfEmpty() throws IOException {
    for (Path directory : List.of(workDirectory(), dataDir.resolve(WORK))) {
      if (Files.exists(directory) && DurableFiles.listNames(directory).isEmpty()) {
        Files.delete(directory);
      }
    }
  }

  /**
   * Returns a directory on the data's disk for files that are no part of them. If possible, it is
   * the parent, where they outlast an operator who empties the data directory.
   */
  public Path spareDirectory() throws IOException {
    Path parent = DurableFiles.parentOf(dataDir);
    return Files.isWritable(parent) && !MountPoints.isAt(dataDir) ? parent : workDirectory();
  }

  /**
   * Returns the file that lists the steps of a move. It exists from the moment when the old data
   * leave until the new data have arrived.
   */
  public Path moveLogFile() {
    return workDirectory().resolve("move");
  }

  public Path cloneDirectory() {
    return workDirectory().resolve("clone");
  }

  /** The data directory of a new cluster, until it is complete. */
  public Path bootstrapDirectory() {
    return workDirectory().resolve("new");
  }

  /** Holds the data that a clone replaced, until they are deleted. */
  public Path oldDataDirectory() {
    return workDirectory().resolve("old");
  }

  public RewindJournal journal() {
    return new RewindJournal(workDirectory().resolve("journal"));
  }

  public Path quarantineDirectory() throws IOException {
    return spareDirectory()
        .resolve(AgentFile.QUARANTINE.fileName(String.valueOf(dataDir.getFileName())));
  }

  /**
   * The path of a data directory while it is rewound. An interrupted rewind leaves damaged data
   * there, where no server is started from. A {@code pg_rewind} that outlives its agent also writes
   * only there.
   *
   * @param token the number of the attempt; each attempt that touches data has a new one
   */
  public Path rewindDirectory(long token) {
    return workDirectory().resolve(REWIND + token);
  }

  public static boolean isRewindDirectory(Path directory) {
    return String.valueOf(directory.getFileName()).startsWith(REWIND);
  }

  /** Returns the directories that interrupted rewinds left. */
  public List<Path> listRewindDirectories() throws IOException {
    return Files.notExists(workDirectory())
        ? List.of()
        : DurableFiles.listNames(workDirectory()).stream()
            .map(workDirectory()::resolve)
            .filter(ReplacementPaths::isRewindDirectory)
            .toList();
  }
}
