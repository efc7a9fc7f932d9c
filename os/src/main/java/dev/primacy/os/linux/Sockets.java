package dev.primacy.os.linux;

import dev.primacy.os.DurableFiles;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/** Reads the kernel's tables of sockets. They may be long, so none is held in memory. */
public final class Sockets {

  private static final Path TABLES = Path.of("/proc/net");

  // The columns of the tables "tcp" and "tcp6".
  private static final int LOCAL_ADDRESS = 1;
  private static final int STATE = 3;
  private static final int QUEUES = 4;
  private static final int INODE = 9;
  private static final String LISTEN = "0A";

  private Sockets() {}

  /** Whether the process listens on this TCP port, in the caller's network namespace. */
  public static boolean isListening(int pid, int port) {
    String suffix = ":%04X".formatted(port);
    return listTcpRows(pid, TABLES).stream()
        .anyMatch(row -> row[STATE].equals(LISTEN) && row[LOCAL_ADDRESS].endsWith(suffix));
  }

  /** Returns the bytes in the send queues of a process's TCP sockets. */
  public static long readUnsentBytes(int pid) {
    return listTcpRows(pid, RunningProcesses.toPath(pid, "net")).stream()
        .mapToLong(row -> Long.parseLong(row[QUEUES].split(":", -1)[0], 16))
        .sum();
  }

  /** Whether a Unix socket with this file name is open, in any directory. */
  public static boolean hasUnixSocket(String fileName) throws IOException {
    try (Stream<String> lines = Files.lines(TABLES.resolve("unix"), StandardCharsets.ISO_8859_1)) {
      return lines.anyMatch(line -> line.endsWith("/" + fileName));
    }
  }

  private static List<String[]> listTcpRows(int pid, Path tables) {
    Set<String> open = listOpenFiles(pid);
    if (open.isEmpty()) {
      return List.of();
    }
    List<String[]> rows = new ArrayList<>();
    for (String table : List.of("tcp", "tcp6")) {
      try (Stream<String> lines = Files.lines(tables.resolve(table), StandardCharsets.ISO_8859_1)) {
        lines
            .map(line -> line.strip().split(" +", -1))
            .filter(row -> row.length > INODE && open.contains("socket:[" + row[INODE] + "]"))
            .forEach(rows::add);
      } catch (IOException | UncheckedIOException e) {
        // The process has ended, or the host has no IPv6.
      }
    }
    return List.copyOf(rows);
  }

  private static Set<String> listOpenFiles(int pid) {
    Set<String> open = new HashSet<>();
    try {
      for (String descriptor : DurableFiles.listNames(RunningProcesses.toPath(pid, "fd"))) {
        RunningProcesses.readLink(pid, "fd/" + descriptor)
            .ifPresent(file -> open.add(file.toString()));
      }
    } catch (IOException e) {
      // The process has ended, or belongs to another user.
    }
    return open;
  }
}
