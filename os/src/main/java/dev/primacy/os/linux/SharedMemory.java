package dev.primacy.os.linux;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.regex.Pattern;

/** A System V shared memory segment. It outlives the processes that are attached to it. */
public record SharedMemory(long key, long id) {

  private static final Path TABLE = Path.of("/proc/sysvipc/shm");
  private static final Pattern SPACE = Pattern.compile("\\s+");

  public boolean isAttached() throws IOException {
    return countAttachedProcesses() > 0;
  }

  /** Whether the segment still exists, although no process is attached to it. */
  public boolean isOrphaned() throws IOException {
    return findAttachedCount(Files.readAllLines(TABLE)).equals(OptionalLong.of(0));
  }

  /** Returns how many processes are attached; 0 if the segment is gone. */
  public long countAttachedProcesses() throws IOException {
    return findAttachedCount(Files.readAllLines(TABLE)).orElse(0);
  }

  /** Returns empty if the kernel's table lacks the segment. */
  OptionalLong findAttachedCount(List<String> table) {
    String wanted = Long.toString(id);
    for (String row : table) {
      if (!row.contains(wanted)) {
        continue; // skips nearly all rows cheaply: a host may have thousands
      }
      String[] columns = SPACE.split(row.trim(), -1);
      if (columns.length > 6
          && columns[0].equals(Integer.toString((int) key))
          && columns[1].equals(wanted)) {
        return OptionalLong.of(Long.parseLong(columns[6]));
      }
    }
    return OptionalLong.empty();
  }

  /** Returns the processes that have the segment mapped. This is slow. */
  public List<Integer> listAttachedPids() throws IOException {
    String mapping = "/SYSV%08x".formatted((int) key);
    List<Integer> holders = new ArrayList<>();
    for (int pid : RunningProcesses.listPids()) {
      boolean holds =
          RunningProcesses.readProcFile(pid, "maps").stream()
              .flatMap(String::lines)
              .anyMatch(l ->
                  l.contains(mapping) && SPACE.split(l.trim(), -1)[4].equals(Long.toString(id)));
      if (holds) {
        holders.add(pid);
      }
    }
    return holders;
  }
}
