package dev.primacy.postgres.disk;

import dev.primacy.api.v1.ServerFinding;
import dev.primacy.api.v1.ServerFindingKind;
import dev.primacy.postgres.Findings;
import dev.primacy.postgres.datadir.DataDirectory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A new file system has a directory {@code lost+found} that only root can read. Neither {@code
 * pg_basebackup} nor {@code pg_rewind} can copy from a server that has one among its files.
 */
public final class LostAndFound {

  private static final Logger LOGGER = LoggerFactory.getLogger(LostAndFound.class);

  private LostAndFound() {}

  /**
   * Returns the {@code lost+found} directories that PostgreSQL cannot read, beside the data, the
   * WAL or a tablespace.
   */
  public static List<Path> listUnreadable(DataDirectory data) throws IOException {
    return Stream.concat(
            DataFiles.listHostFiles(data.path()).stream(), // such as a disk for logs
            data.listStorageDirectories().stream())
        .map(place -> place.resolve("lost+found"))
        .filter(found ->
            Files.isDirectory(found, LinkOption.NOFOLLOW_LINKS) && !Files.isReadable(found))
        .toList();
  }

  /**
   * Replaces each unreadable {@code lost+found} by a directory of this user. The kernel allows that
   * only if the old directory is empty.
   */
  public static void makeReadable(DataDirectory data) throws IOException {
    for (Path found : listUnreadable(data)) {
      try {
        Files.delete(found);
        Files.createDirectory(
            found,
            PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwxr-x---")));
        LOGGER.info(
            "the empty {} now belongs to PostgreSQL's user, so that this node can be copied",
            found);
      } catch (IOException e) {
        LOGGER.debug("{} stays as it is, and is reported", found, e);
      }
    }
  }

  /**
   * Reports the {@code lost+found} directories that are still unreadable, and the host's other
   * files that PostgreSQL cannot read.
   */
  public static List<ServerFinding> review(DataDirectory data) throws IOException {
    return Stream.concat(listUnreadable(data).stream(), listOtherUnreadable(data).stream())
        .map(LostAndFound::createFinding)
        .toList();
  }

  public static List<Path> listOtherUnreadable(DataDirectory data) throws IOException {
    return DataFiles.listHostFiles(data.path()).stream()
        .filter(path -> !Files.isReadable(path) && Files.exists(path))
        .toList();
  }

  public static ServerFinding createFinding(Path unreadable) {
    return Findings.warning(
        ServerFindingKind.SERVER_FINDING_KIND_UNREADABLE_FILE,
        unreadable.toString(),
        "PostgreSQL cannot read %s, so a rewind or clone from this node would fail"
            .formatted(unreadable),
        "move it away, or type as root: chown -R %s %s"
            .formatted(System.getProperty("user.name"), unreadable));
  }
}
