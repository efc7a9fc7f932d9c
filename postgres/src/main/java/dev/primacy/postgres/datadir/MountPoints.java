package dev.primacy.postgres.datadir;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;

/** Finds out where file systems are mounted. */
public final class MountPoints {

  private static final Path TABLE = Path.of("/proc/self/mountinfo");
  private static final int MOUNT_POINT = 4;

  private MountPoints() {}

  /** Returns whether a file system is mounted at this directory. */
  public static boolean isAt(Path directory) throws IOException {
    String wanted = Files.exists(directory) ? directory.toRealPath().toString() : "";
    // Names may be in any encoding.
    return new String(Files.readAllBytes(TABLE), StandardCharsets.UTF_8)
        .lines()
        .map(line -> line.split(" ", MOUNT_POINT + 2)[MOUNT_POINT])
        .anyMatch(point -> point.replace("\\040", " ").equals(wanted));
  }
}
