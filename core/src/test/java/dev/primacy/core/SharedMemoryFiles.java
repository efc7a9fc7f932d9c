package dev.primacy.core;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Pattern;

/**
 * Removes the files that killed servers leave in {@code /dev/shm}. PostgreSQL does that only at the
 * next start with the same data directory, which many tests never reach.
 */
public final class SharedMemoryFiles {
  private static final Pattern FILE = Pattern.compile("/dev/shm/PostgreSQL\\.\\d+");

  private final Set<File> files = ConcurrentHashMap.newKeySet();

  /** Notes the files that a process of a server uses now. */
  public void note(long pid) {
    try {
      String maps = Files.readString(Path.of("/proc/" + pid + "/maps"), ISO_8859_1);
      FILE.matcher(maps).results().forEach(found -> files.add(new File(found.group())));
    } catch (IOException _) {
      // The process has ended, or a container hides it.
    }
  }

  /** Removes the noted files. Call it when their servers have ended. */
  public void remove() {
    files.forEach(File::delete);
    files.clear();
  }
}
