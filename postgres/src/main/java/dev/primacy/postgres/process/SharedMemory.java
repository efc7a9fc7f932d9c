package dev.primacy.postgres.process;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * The System V shared memory segment to which a postmaster and all its child processes are
 * attached. As long as any process is attached, the server is not dead, even if its postmaster is.
 */
public record SharedMemory(long key, long id) {

  private static final Path TABLE = Path.of("/proc/sysvipc/shm");
  private static final Pattern SPACE = Pattern.compile("\\s+");

  /** Parses line 7 of {@code postmaster.pid}. */
  static Optional<SharedMemory> parse(String line) {
    String[] words = SPACE.split(line.trim(), -1);
    if (words.length != 2) {
      return Optional.empty();
    }
    try {
      return Optional.of(new SharedMemory(Long.parseLong(words[0]), Long.parseLong(words[1])));
    } catch (NumberFormatException e) {
      return Optional.empty();
    }
  }

  public boolean isAttached() throws IOException {
    return countAttachedProcesses() > 0;
  }

  public long countAttachedProcesses() throws IOException {
    return countAttachedProcesses(Files.readAllLines(TABLE));
  }

  /**
   * Returns how many processes are attached, according to the kernel's table; 0 if the segment is
   * gone.
   */
  long countAttachedProcesses(List<String> table) {
    String wanted = Long.toString(id);
    for (String row : table) {
      if (!row.contains(wanted)) {
        continue; // skips nearly all rows cheaply: a host may have thousands
      }
      String[] columns = SPACE.split(row.trim(), -1);
      if (columns.length > 6
          && columns[0].equals(Integer.toString((int) key))
          && columns[1].equals(wanted)) {
        return Long.parseLong(columns[6]);
      }
    }
    return 0;
  }

  /**
   * Returns the processes that have the segment mapped. This is slow, and is used only to kill
   * processes that outlived their postmaster.
   */
  public List<Integer> listAttachedPids() throws IOException {
    String mapping = "/SYSV%08x".formatted((int) key);
    List<Integer> holders = new ArrayList<>();
    for (RunningProcesses.ProcessInfo process : RunningProcesses.listAll()) {
      boolean holds =
          RunningProcesses.readProcFile(process.pid(), "maps").stream()
              .flatMap(String::lines)
              .anyMatch(l ->
                  l.contains(mapping) && SPACE.split(l.trim(), -1)[4].equals(Long.toString(id)));
      if (holds) {
        holders.add(process.pid());
      }
    }
    return holders;
  }
}
