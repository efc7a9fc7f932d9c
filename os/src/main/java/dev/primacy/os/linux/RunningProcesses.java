package dev.primacy.os.linux;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.IntPredicate;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** Reads the running processes from {@code /proc}. */
public final class RunningProcesses {

  /** One process. */
  public record ProcessInfo(int pid, String name, char state, int parent) {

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
          Integer.parseInt(rest[1]));
    }
  }

  private static final Path PROC = Path.of("/proc");

  // Places in /proc/PID/stat behind the name.
  private static final int USER_TIME = 12;
  private static final int SYSTEM_TIME = 13;

  private RunningProcesses() {}

  /** Returns the CPU time that a process has used, in hundredths of a second. */
  public static long readCpuTicks(int pid) {
    String stat = readProcFile(pid, "stat").orElse("");
    String[] rest = stat.substring(stat.lastIndexOf(')') + 1).split(" ", -1);
    return rest.length > SYSTEM_TIME
        ? Long.parseLong(rest[USER_TIME]) + Long.parseLong(rest[SYSTEM_TIME])
        : 0;
  }

  /** Returns false if that is unknown, as for a process of another user. */
  public static boolean isInOtherNetworkNamespace(long pid) {
    try {
      return !Files.readSymbolicLink(PROC.resolve(pid + "/ns/net"))
          .equals(Files.readSymbolicLink(PROC.resolve("self/ns/net")));
    } catch (IOException e) {
      return false;
    }
  }

  public static Optional<ProcessInfo> find(int pid) {
    return readProcFile(pid, "stat").map(ProcessInfo::parse);
  }

  /** Lists the children of a process that has one thread. A failover waits for this. */
  public static List<ProcessInfo> listChildrenOf(int parent) throws IOException {
    return listChildrenOf(parent, _ -> true);
  }

  /** Reads nothing else about a process that is not wanted. */
  public static List<ProcessInfo> listChildrenOf(int parent, IntPredicate wanted)
      throws IOException {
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
    return listPids().stream().flatMap(pid -> find(pid).stream()).toList();
  }

  /** Lists the IDs of all processes, and reads nothing else about them. */
  public static List<Integer> listPids() throws IOException {
    List<Integer> pids = new ArrayList<>();
    try (DirectoryStream<Path> entries =
        Files.newDirectoryStream(
            PROC, p -> Character.isDigit(p.getFileName().toString().charAt(0)))) {
      entries.forEach(entry -> pids.add(Integer.valueOf(entry.getFileName().toString())));
    }
    return pids;
  }

  /** Returns how many bytes a process has read and written. */
  public static long readIoBytes(int pid) {
    return readCounter(pid, "io", "rchar:") + readCounter(pid, "io", "wchar:");
  }

  /** Returns how often a process has gone to sleep. */
  public static long readVoluntarySwitches(int pid) {
    return readCounter(pid, "status", "voluntary_ctxt_switches:");
  }

  /**
   * Returns how often a sleeping process has gone to sleep; empty while it is runnable, or has
   * ended.
   */
  public static Optional<Long> countSleeps(int pid) {
    return find(pid).filter(process -> process.state() != 'R').map(_ -> readVoluntarySwitches(pid));
  }

  private static long readCounter(int pid, String file, String name) {
    return readProcFile(pid, file)
        .orElse("")
        .lines()
        .filter(line -> line.startsWith(name))
        .mapToLong(line -> Long.parseLong(line.substring(name.length()).strip()))
        .sum();
  }

  /** Returns the process title: its arguments with spaces, unless it has overwritten them. */
  public static String readTitle(int pid) {
    return readProcFile(pid, "cmdline").orElse("").replace('\0', ' ');
  }

  /** Returns the program and its arguments. */
  public static List<String> readArguments(int pid) {
    return readEntries(pid, "cmdline");
  }

  /** Returns the environment with which a process was started, as entries NAME=VALUE. */
  public static List<String> readEnvironment(int pid) {
    return readEntries(pid, "environ");
  }

  private static List<String> readEntries(int pid, String file) {
    return readProcFile(pid, file).map(text -> List.of(text.split("\0"))).orElse(List.of());
  }

  /** Returns a line for each cgroup of a process; an empty text if it has ended. */
  public static String readControlGroups(int pid) {
    return readProcFile(pid, "cgroup").orElse("");
  }

  /** Returns the program file that a process runs. */
  public static Path readExecutable(int pid) throws IOException {
    return Files.readSymbolicLink(toPath(pid, "exe"));
  }

  public static Optional<Path> readWorkingDirectory(int pid) {
    return readLink(pid, "cwd");
  }

  /** Returns a path that leads to a process's working directory, even in a container. */
  public static Path toWorkingDirectoryLink(int pid) {
    return toPath(pid, "cwd");
  }

  /** Returns a path that leads to a process's root directory, even in a container. */
  public static Path toRootLink(int pid) {
    return toPath(pid, "root");
  }

  /** Whether a process runs as the user who owns this file. */
  public static boolean runsAsOwnerOf(int pid, Path file) {
    try {
      return Files.getOwner(toPath(pid, "")).equals(Files.getOwner(file));
    } catch (IOException e) {
      return false;
    }
  }

  /** Returns how long the calling thread has waited for a CPU since its start. */
  public static Duration readOwnCpuWait() {
    try {
      String counters = Files.readString(PROC.resolve("thread-self/schedstat"));
      return Duration.ofNanos(Long.parseLong(counters.split(" ", -1)[1]));
    } catch (IOException e) {
      return Duration.ZERO; // not every kernel counts it
    }
  }

  /** Returns the device and inode of this process's standard error, as DEVICE:INODE. */
  public static String identifyOwnStandardError() throws IOException {
    Map<String, Object> stream = Files.readAttributes(PROC.resolve("self/fd/2"), "unix:dev,ino");
    return stream.get("dev") + ":" + stream.get("ino");
  }

  static Optional<Path> readLink(int pid, String link) {
    try {
      return Optional.of(Files.readSymbolicLink(toPath(pid, link)));
    } catch (IOException e) {
      return Optional.empty(); // it has ended, or belongs to another user
    }
  }

  static Optional<String> readProcFile(int pid, String file) {
    try {
      byte[] bytes = Files.readAllBytes(toPath(pid, file));
      return bytes.length == 0
          ? Optional.empty()
          : Optional.of(new String(bytes, StandardCharsets.UTF_8));
    } catch (IOException e) {
      return Optional.empty(); // it has ended meanwhile
    }
  }

  static Path toPath(int pid, String file) {
    return PROC.resolve(pid + "/" + file);
  }
}
