package dev.primacy.postgres;

import dev.primacy.os.DurableFiles;
import dev.primacy.os.FailureText;
import dev.primacy.os.NoSpaceException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps a copy of a file of {@code pg_wal} in the quarantine, before Primacy overwrites or deletes
 * anything in it. Each copy has a numbered directory, because {@code pg_waldump} needs the file's
 * own name.
 */
public record WalFileBackups(LocalInstance instance) {
  private static final Logger LOGGER = LoggerFactory.getLogger(WalFileBackups.class);

  private static final int KEPT_SEGMENTS = 5;
  private static final int KEPT_HISTORIES = 100;
  // A copy must not take the room that the server needs for its next segments.
  private static final int SPARE_FILES = 4;

  /**
   * Copies the file, or logs that it could not. The change goes ahead in both cases: writes may be
   * waiting for it, and it touches no commit.
   */
  public void saveCopy(Path file) {
    String name = String.valueOf(file.getFileName());
    try {
      Path quarantine = instance.replacementPaths().quarantineDirectory();
      Path copy =
          name.endsWith(".history")
              ? copy(file, quarantine.resolve("changed-histories"), KEPT_HISTORIES)
              : copy(file, quarantine.resolve("changed-segments"), KEPT_SEGMENTS);
      LOGGER.info("the agent changes the WAL file {}, and keeps the original as {}", name, copy);

    } catch (IOException e) {
      LOGGER.warn(
          "the agent changes the WAL file {} without keeping a copy ({}); no commit is affected",
          name,
          FailureText.describe(e));
    }
  }

  /** Two copies at once would take the same number. */
  private static synchronized Path copy(Path file, Path all, int most) throws IOException {
    Files.createDirectories(
        all, PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------")));
    List<Long> numbers =
        DurableFiles.listNames(all).stream()
            .filter(name -> name.matches("[1-9]\\d{0,9}"))
            .map(Long::valueOf)
            .sorted()
            .toList();
    for (long old : numbers.subList(0, Math.max(0, numbers.size() - most + 1))) {
      DurableFiles.deleteTree(all.resolve(Long.toString(old)));
    }
    if (Files.getFileStore(all).getUsableSpace() < (1 + SPARE_FILES) * Files.size(file)) {
      throw new NoSpaceException("the disk of " + all + " is nearly full");
    }
    Path directory = all.resolve(Long.toString(numbers.isEmpty() ? 1 : numbers.getLast() + 1));
    Path copy = Files.createDirectory(directory).resolve(file.getFileName());
    try {
      DurableFiles.copy(file, copy);
    } catch (IOException e) {
      DurableFiles.deleteTree(directory);
      throw e;
    }
    DurableFiles.syncDirectory(all);
    return copy;
  }
}
