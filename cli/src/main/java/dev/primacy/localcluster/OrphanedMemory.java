package dev.primacy.localcluster;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import dev.primacy.os.ProgramRunner;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/**
 * Removes the System V shared memory segment that a killed postmaster leaves in the kernel.
 * PostgreSQL itself removes it only at the next start with the same data. The playground deletes
 * its data, and the number of segments on a host is limited.
 */
final class OrphanedMemory {

  private static final Path TABLE = Path.of("/proc/sysvipc/shm");
  private static final Duration LIMIT = Duration.ofSeconds(5);
  private static final int LINE = 6;
  private static final int ATTACHED = 6;

  private OrphanedMemory() {}

  /** Removes the segment that {@code postmaster.pid} names, if no process is attached to it. */
  static void remove(Path dataDir) {
    try {
      List<String> named =
          Files.readAllLines(dataDir.resolve("postmaster.pid"), ISO_8859_1).stream()
              .skip(LINE)
              .limit(1)
              .flatMap(line -> splitWords(line).stream())
              .toList();
      boolean orphaned =
          named.size() == 2
              && Files.readAllLines(TABLE).stream()
                  .map(OrphanedMemory::splitWords)
                  .anyMatch(
                      row -> row.subList(0, 2).equals(named) && row.get(ATTACHED).equals("0"));
      if (orphaned) {
        ProgramRunner.run(List.of("ipcrm", "-m", named.getLast()), "", LIMIT);
      }
    } catch (IOException e) {
      // No such file: the server was stopped cleanly and left no segment.
    }
  }

  private static List<String> splitWords(String line) {
    return List.of(line.strip().split("\\s+", -1));
  }
}
