package dev.primacy.postgres.process;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.IntPredicate;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** Reads the running processes from {@code /proc}. */
public final class RunningProcesses {

  /**
   * One process.
   *
   * @param startTicks start time in clock ticks since boot; together with the process ID it is
   *     unique
   */
  public record ProcessInfo(int pid, String name, char state, int parent, long startTicks) {

    /**
     * Returns whether the process has ended, but its parent has not yet collected its exit status.
     */
    public boolean isZombie() {
      return state == 'Z' || state == 'X';
    }

    /** Parses {@code /proc/PID/stat}. The name may contain spaces and parentheses. */
    static ProcessInfo parse(String line) {
      int open = line.indexOf('(');
      int close = line.lastIndexOf(')');
      String[] rest = line.substring(close + 2).split(" ", -1);
      return new ProcessInfo(
          Integer.parseInt(line.substring(0, open - 1)),
          line.substring(open + 1, close),
          rest[0].charAt(0),
          Integer.parseInt(rest[1]),
          Long.parseLong(rest[19]));
    }
  }

  private static final Path PROC = Path.of("/proc");

  // Places in /proc/PID/stat behind the name.
  private static final int USER_TIME = 12;
  private static final int SYSTEM_TIME = 13;

  // Places in /proc/net/tcp.
  private static final int QUEUES = 4;
  private static final int INODE = 9;
  private static final int PAGE = 8192;

  private RunningProcesses() {}

  /** Returns the processor time that a process has used, in hundredths of a second. */
  public static long readCpuTicks(int pid) {
    String stat = readProcFile(pid, "stat").orElse("");
    String[] rest = stat.substring(stat.lastIndexOf(')') + 1).split(" ", -1);
    return rest.length > SYSTEM_TIME
        ? Long.parseLong(rest[USER_TIME]) + Long.parseLong(rest[SYSTEM_TIME])
        : 0;
  }

  public static Optional<ProcessInfo> find(int pid) {
    return readProcFile(pid, "stat").map(ProcessInfo::parse);
  }

  /** Lists the children of a process that has one thread. A failover waits for this. */
  static List<ProcessInfo> listChildrenOf(int parent) throws IOException {
    return listChildrenOf(parent, _ -> true);
  }

  /** Reads nothing else about a process that is not wanted. */
  static List<ProcessInfo> listChildrenOf(int parent, IntPredicate wanted) throws IOException {
    Optional<List<Integer>> pids = readCompletePids(() -> readChildrenFile(parent));
    Stream<ProcessInfo> candidates =
        pids.isPresent()
            ? pids.get().stream().filter(wanted::test).flatMap(pid -> find(pid).stream())
            : listAll().stream().filter(p -> p.parent() == parent && wanted.test(p.pid()));
    return candidates.filter(p -> p.parent() == parent).toList();
  }

  /** Returns the IDs of a process's children, separated by spaces. Some may be missing. */
  public static Optional<String> readChildrenFile(int parent) {
    return readProcFile(parent, "task/" + parent + "/children");
  }

  /**
   * Reads the kernel's list of children; empty if there is none, or if it may be incomplete. The
   * kernel can skip a living child when one that it has listed ends. Only a second reading shows
   * that.
   */
  static Optional<List<Integer>> readCompletePids(Supplier<Optional<String>> list) {
    return list.get()
        .filter(first -> list.get().filter(second -> second.startsWith(first)).isPresent())
        .map(text -> Stream.of(text.strip().split(" ", -1)).map(Integer::valueOf).toList());
  }

  public static List<ProcessInfo> listAll() throws IOException {
    List<ProcessInfo> seen = new ArrayList<>();
    try (DirectoryStream<Path> entries =
        Files.newDirectoryStream(
            PROC, p -> Character.isDigit(p.getFileName().toString().charAt(0)))) {
      for (Path entry : entries) {
        find(Integer.parseInt(entry.getFileName().toString())).ifPresent(seen::add);
      }
    }
    return seen;
  }

  /**
   * Returns a text that changes while a process reads or writes files, or while the peer of its
   * socket takes data. Processor time would not do: a logical walsender uses all that it gets while
   * it waits for a silent client.
   */
  public static String readIoProgress(ProcessInfo process) {
    int pid = process.pid();
    long pages = (readCounter(pid, "io", "rchar:") + readCounter(pid, "io", "wchar:")) / PAGE;
    // A long sync moves no bytes, but wakes the process whenever the disk has done a part.
    long wakeUps =
        process.state() == 'D' ? readCounter(pid, "status", "voluntary_ctxt_switches:") : 0;
    long unsent = readTitle(pid).contains(" walsender ") ? readUnsentBytes(pid) / PAGE : 0;
    return pid + " " + pages + " " + wakeUps + " " + unsent;
  }

  /**
   * Returns how often a sleeping process has gone to sleep; empty while it is runnable, or has
   * ended.
   */
  public static Optional<Long> countSleeps(int pid) {
    return find(pid)
        .filter(process -> process.state() != 'R')
        .map(_ -> readCounter(pid, "status", "voluntary_ctxt_switches:"));
  }

  private static long readCounter(int pid, String file, String name) {
    return readProcFile(pid, file)
        .orElse("")
        .lines()
        .filter(line -> line.startsWith(name))
        .mapToLong(line -> Long.parseLong(line.substring(name.length()).strip()))
        .sum();
  }

  /** Returns whether the peer of a TCP socket of this process is behind with reading. */
  public static boolean waitsForPeer(int pid) {
    return readUnsentBytes(pid) >= PAGE;
  }

  private static long readUnsentBytes(int pid) {
    List<String> open = new ArrayList<>();
    try (DirectoryStream<Path> files = Files.newDirectoryStream(PROC.resolve(pid + "/fd"))) {
      for (Path file : files) {
        open.add(Files.readSymbolicLink(file).toString());
      }
    } catch (IOException | DirectoryIteratorException e) {
      return 0; // it has closed a file, or has ended
    }
    return sumUnsentBytes(PROC.resolve(pid + "/net/tcp"), open)
        + sumUnsentBytes(PROC.resolve(pid + "/net/tcp6"), open);
  }

  /** The table has a line for each socket of the host, so it is not read as a whole. */
  private static long sumUnsentBytes(Path table, List<String> open) {
    try (Stream<String> lines = Files.lines(table, StandardCharsets.ISO_8859_1)) {
      return lines
          .map(line -> line.strip().split(" +", -1))
          .filter(row -> row.length > INODE && open.contains("socket:[" + row[INODE] + "]"))
          .mapToLong(row -> Long.parseLong(row[QUEUES].split(":", -1)[0], 16))
          .sum();
    } catch (IOException | UncheckedIOException e) {
      return 0; // the process has ended, or the host has no IPv6
    }
  }

  /** Returns the process title. PostgreSQL's child processes write their role there. */
  public static String readTitle(int pid) {
    return readProcFile(pid, "cmdline").orElse("").replace('\0', ' ');
  }

  public static Optional<Path> readWorkingDirectory(int pid) {
    try {
      return Optional.of(Files.readSymbolicLink(PROC.resolve(pid + "/cwd")));
    } catch (IOException e) {
      return Optional.empty(); // it has ended, or belongs to another user
    }
  }

  public static Optional<String> readProcFile(int pid, String file) {
    try {
      byte[] bytes = Files.readAllBytes(PROC.resolve(pid + "/" + file));
      return bytes.length == 0
          ? Optional.empty()
          : Optional.of(new String(bytes, StandardCharsets.UTF_8));
    } catch (IOException e) {
      return Optional.empty(); // it has ended meanwhile
    }
  }

  /** Whether a process of PostgreSQL works in the data directory, also one that is starting. */
  public static boolean hasPostgresIn(Path data) throws IOException {
    Path home = data.toRealPath();
    return listAll().stream()
        .filter(p -> p.name().startsWith("post") && !p.isZombie())
        .anyMatch(p -> readWorkingDirectory(p.pid()).filter(home::equals).isPresent());
  }
}
