package dev.primacy.localcluster;

import dev.primacy.os.ProgramRunner;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/** Processes that are frozen with SIGSTOP, until this object is closed. */
public final class FrozenProcesses implements AutoCloseable {

  private static final Duration TIMEOUT = Duration.ofSeconds(10);

  private final List<ProcessHandle> processes;

  private FrozenProcesses(List<ProcessHandle> processes) {
    this.processes = processes;
  }

  /** Freezes the processes. */
  public static FrozenProcesses of(List<ProcessHandle> processes) {
    signal("-STOP", processes);
    return new FrozenProcesses(List.copyOf(processes));
  }

  @Override
  public void close() {
    signal("-CONT", processes);
  }

  /**
   * Signals all processes that still exist. Some may end meanwhile, such as PostgreSQL's workers.
   */
  private static void signal(String signal, List<ProcessHandle> processes) {
    List<ProcessHandle> alive = processes.stream().filter(ProcessHandle::isAlive).toList();
    // The shell's own kill, because a small system has no such program.
    List<String> command = new ArrayList<>(List.of("sh", "-c", "kill \"$@\"", "sh", signal));
    alive.forEach(process -> command.add(Long.toString(process.pid())));
    if (alive.isEmpty()) {
      return;
    }
    ProgramRunner.Ended ended = ProgramRunner.run(command, "", TIMEOUT);
    if (!ended.succeeded() && alive.stream().allMatch(ProcessHandle::isAlive)) {
      throw new IllegalStateException(
          "'%s' failed: %s".formatted(String.join(" ", command), ended.lastLine()));
    }
  }
}
