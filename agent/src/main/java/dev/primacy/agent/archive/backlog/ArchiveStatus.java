package dev.primacy.agent.archive.backlog;

import dev.primacy.agent.archive.backlog.BacklogChange.Status;
import dev.primacy.os.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.regex.Pattern;

/**
 * Reads and changes the status files in {@code pg_wal/archive_status}. Only {@link #sync} waits for
 * the disk.
 */
record ArchiveStatus(Path wal) {

  private static final Pattern ARCHIVABLE =
      Pattern.compile("[0-9A-F]{24}(\\.partial|\\.[0-9A-F]{8}\\.backup)?|[0-9A-F]{8}\\.history");

  static boolean isArchivable(String name) {
    return ARCHIVABLE.matcher(name).matches();
  }

  StatusFiles read() throws IOException {
    return StatusFiles.read(visitor -> DurableFiles.forEachName(directory(), visitor));
  }

  /** Looks in the order in which the archiver renames a status file, so that it misses none. */
  boolean exists(String name) {
    return Files.exists(resolve(name, StatusFiles.READY))
        || Files.exists(resolve(name, StatusFiles.DONE));
  }

  void set(String name, Status status) throws IOException {
    Path ready = resolve(name, StatusFiles.READY);
    Path done = resolve(name, StatusFiles.DONE);
    switch (status) {
      case READY -> replace(done, ready);
      case DONE -> replace(ready, done);
      case NONE -> {
        Files.deleteIfExists(ready);
        Files.deleteIfExists(done);
      }
    }
  }

  void sync() throws IOException {
    DurableFiles.syncDirectory(directory());
  }

  Path resolve(String name, String suffix) {
    return directory().resolve(name + suffix);
  }

  private Path directory() {
    return wal.resolve("archive_status");
  }

  /** A rename keeps the status file's time, which tells how long the file has waited. */
  private static void replace(Path old, Path target) throws IOException {
    try {
      DurableFiles.moveWithoutSync(old, target);
    } catch (NoSuchFileException e) {
      Files.writeString(target, "");
    }
  }
}
