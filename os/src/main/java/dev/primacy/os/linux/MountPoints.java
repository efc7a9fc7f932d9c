package dev.primacy.os.linux;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** Finds out where file systems are mounted. */
public final class MountPoints {

  private static final Path TABLE = Path.of("/proc/self/mountinfo");
  private static final int MOUNT_POINT = 4;

  private MountPoints() {}

  /** Returns whether a file system is mounted at this directory. */
  public static boolean isAt(Path directory) throws IOException {
    String wanted = Files.exists(directory) ? directory.toRealPath().toString() : "";
    return readAll().contains(wanted);
  }

  /** Returns the mount point of a real path; empty for the root, which is always mounted. */
  public static Optional<Path> findFor(Path path) throws IOException {
    List<String> all = readAll();
    for (Path at = path; at.getParent() != null; at = at.getParent()) {
      if (all.contains(at.toString())) {
        return Optional.of(at);
      }
    }
    return Optional.empty();
  }

  /** Returns a mount point at or below a real path. */
  public static Optional<Path> findWithin(Path path) throws IOException {
    return readAll().stream()
        .filter(point -> (point + "/").startsWith(path + "/"))
        .findFirst()
        .map(Path::of);
  }

  /**
   * Returns the IDs and devices of the mounts at and above a real path. It touches none of them.
   */
  public static List<String> identifyMountsOf(Path path) throws IOException {
    return readRows()
        .filter(row -> (path + "/").startsWith(toMountPoint(row) + "/"))
        .map(row -> row[0] + " " + row[2])
        .toList();
  }

  private static List<String> readAll() throws IOException {
    return readRows().map(MountPoints::toMountPoint).toList();
  }

  private static Stream<String[]> readRows() throws IOException {
    // Names may be in any encoding.
    return new String(Files.readAllBytes(TABLE), StandardCharsets.UTF_8)
        .lines()
        .map(line -> line.split(" ", MOUNT_POINT + 2));
  }

  private static String toMountPoint(String[] row) {
    return row[MOUNT_POINT].replace("\\040", " ");
  }
}
