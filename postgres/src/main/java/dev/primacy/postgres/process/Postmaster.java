package dev.primacy.postgres.process;

import dev.primacy.os.DurableFiles;
import dev.primacy.os.linux.Libc;
import dev.primacy.os.linux.RunningProcesses;
import dev.primacy.os.linux.SharedMemory;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;

/**
 * One start of the server, as described by {@code postmaster.pid}, with its postmaster process.
 *
 * @param pid the postmaster's process ID; the negative number of a single-user server is made
 *     positive
 * @param startSeconds when the server started, in seconds of the wall clock
 * @param memory line 7 of the file; missing in the first moments of a start. As long as any process
 *     is attached to it, the server is not dead, even if its postmaster is.
 * @param status line 8 of the file: {@code starting}, {@code stopping}, {@code ready} or {@code
 *     standby}
 */
public record Postmaster(
    int pid, Path dataDir, long startSeconds, Optional<SharedMemory> memory, String status) {

  private static final Pattern WAL_FILE = Pattern.compile("[0-9A-F]{24}");

  private static final Pattern CLIENT_ADDRESS = Pattern.compile("(\\[local]|\\(\\d+\\))( |$)");
  // This many CPU ticks count as progress. A startup process that only waits for WAL uses a tenth
  // of them in ten seconds.
  private static final int TICKS_OF_WORK = 20;

  private static final int PID_BITS = 22; // the highest process ID of Linux is 2^22

  /** Reads the file; empty if it is missing or not yet complete. */
  public static Optional<Postmaster> of(Path dataDir) throws IOException {
    return DurableFiles.read(dataDir.resolve("postmaster.pid"))
        .flatMap(text -> parse(dataDir, text.lines().toList()));
  }

  public static Optional<Postmaster> parse(Path dataDir, List<String> lines) {
    if (lines.size() < 3) {
      return Optional.empty();
    }
    try {
      return Optional.of(
          new Postmaster(
              Math.abs(Integer.parseInt(lines.get(0).trim())),
              dataDir,
              Long.parseLong(lines.get(2).trim()),
              lines.size() > 6 ? parseMemory(lines.get(6)) : Optional.empty(),
              lines.size() > 7 ? lines.get(7).trim() : "starting"));
    } catch (NumberFormatException e) {
      return Optional.empty();
    }
  }

  private static Optional<SharedMemory> parseMemory(String line) {
    String[] words = line.trim().split("\\s+", -1);
    try {
      return words.length == 2
          ? Optional.of(new SharedMemory(Long.parseLong(words[0]), Long.parseLong(words[1])))
          : Optional.empty();
    } catch (NumberFormatException e) {
      return Optional.empty();
    }
  }

  /**
   * Returns whether this postmaster is still running. The process ID may have been reused, so the
   * working directory is checked too: it is the data directory only for this server's processes.
   */
  public boolean isAlive() {
    return RunningProcesses.find(pid)
        .filter(p -> !p.isZombie() && p.name().startsWith("post"))
        .flatMap(p -> RunningProcesses.readWorkingDirectory(pid))
        .filter(this::isDataDirectory)
        .isPresent();
  }

  private boolean isDataDirectory(Path directory) {
    try {
      return directory.equals(dataDir.toRealPath());
    } catch (IOException e) {
      return false; // the directory was moved away, so this process no longer serves this path
    }
  }

  public boolean isStarting() {
    return status.equals("starting");
  }

  /**
   * Whether it is in recovery with {@code hot_standby = off}. It accepts sessions only as a
   * primary.
   */
  public boolean isWarmStandby() {
    return status.equals("standby");
  }

  public boolean acceptsSessions() {
    return status.equals("ready");
  }

  /** Identifies this start of the server. The value is the same after a restart of the agent. */
  public long incarnation() {
    return startSeconds << PID_BITS | pid;
  }

  public boolean signal(int signal) {
    return isAlive() && Libc.kill(pid, signal);
  }

  public List<RunningProcesses.ProcessInfo> listChildren() throws IOException {
    return RunningProcesses.listChildrenOf(pid);
  }

  /**
   * Returns a text that changes while the startup process works: its title, which names the current
   * WAL file, and the CPU time that it has used. Empty before it reads WAL.
   */
  public String readRecoveryProgress() throws IOException {
    return listChildren().stream()
        .filter(child -> isOfKind(child.pid(), "startup"))
        .filter(child -> WAL_FILE.matcher(RunningProcesses.readTitle(child.pid())).find())
        .findFirst()
        .map(child ->
            RunningProcesses.readTitle(child.pid())
                + RunningProcesses.readCpuTicks(child.pid()) / TICKS_OF_WORK)
        .orElse("");
  }

  /**
   * Whether a child is this kind of PostgreSQL's own processes. A client can put any word into its
   * title as a user's name, even before it has logged in. But its title also has its address.
   */
  public static boolean isOfKind(int child, String kind) {
    String title = RunningProcesses.readTitle(child);
    return title.contains(kind) && !CLIENT_ADDRESS.matcher(title).find();
  }

  /** Returns the WAL file that the startup process names in its title. */
  public Optional<String> findReplayedSegment() throws IOException {
    return WAL_FILE.matcher(readRecoveryProgress()).results().map(MatchResult::group).findFirst();
  }

  /** Returns the CPU time that the startup process has used, in hundredths of a second. */
  public long readStartupCpuTicks() throws IOException {
    return listChildren().stream()
        .filter(child -> isOfKind(child.pid(), "startup"))
        .mapToLong(child -> RunningProcesses.readCpuTicks(child.pid()))
        .sum();
  }

  /** Returns whether a role's session on the local socket waits for a lock, as its title says. */
  public boolean hasWaitingLocalSession(String role) throws IOException {
    return listChildren().stream()
        .map(child -> RunningProcesses.readTitle(child.pid()).strip())
        .filter(title -> title.replace(": walsender ", ": ").contains(": " + role + " "))
        .anyMatch(title -> title.contains(" [local] ") && title.endsWith(" waiting"));
  }

  /**
   * Returns the WAL receiver processes, including one that is still connecting and is in no view.
   */
  public List<Integer> listWalReceiverPids() throws IOException {
    return RunningProcesses.listChildrenOf(pid, child -> isOfKind(child, "walreceiver")).stream()
        .filter(p -> !p.isZombie())
        .map(RunningProcesses.ProcessInfo::pid)
        .toList();
  }

  /**
   * Terminates a child as a fast shutdown does: with its process group, because it may wait for a
   * program, as in {@code COPY … PROGRAM}.
   */
  public static void terminateChild(int pid) {
    if (!Libc.signalGroup(pid, Libc.SIGTERM)) {
      Libc.kill(pid, Libc.SIGTERM); // it has only just started
    }
  }
}
