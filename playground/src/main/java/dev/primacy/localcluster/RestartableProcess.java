package dev.primacy.localcluster;

import dev.primacy.operatorclient.CommandFailure;
import dev.primacy.operatorclient.Exit;
import dev.primacy.os.ProgramRunner;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/** A process of the playground, which can be restarted: a manager or an agent. */
public final class RestartableProcess {

  private static final Duration TIMEOUT = Duration.ofSeconds(5);

  private final String name;
  private final List<String> command;
  private final Map<String, String> environment;
  private final Supplier<List<String>> lastLogLines;
  private Optional<Process> process = Optional.empty();
  private boolean isRetired;
  private boolean isKilledByUs;

  /**
   * Describes a process without starting it.
   *
   * @param command a command that writes its own log; its output is discarded
   */
  RestartableProcess(
      String name,
      List<String> command,
      Map<String, String> environment,
      Supplier<List<String>> lastLogLines) {
    this.name = name;
    this.command = wrapInSetsid(command);
    this.environment = Map.copyOf(environment);
    this.lastLogLines = lastLogLines;
  }

  /**
   * Keeps Ctrl-C from the process: the playground itself stops its processes in the right order.
   */
  private static List<String> wrapInSetsid(List<String> command) {
    List<String> whole = new ArrayList<>();
    ProgramRunner.find("setsid").ifPresent(setsid -> whole.add(setsid.toString()));
    whole.addAll(command);
    return List.copyOf(whole);
  }

  String name() {
    return name;
  }

  public synchronized void start() {
    if (isAlive() || isRetired) {
      return;
    }
    try {
      process =
          Optional.of(
              new ProgramRunner(command)
                  .withOnlyEnvironment(environment)
                  .inRootDirectory()
                  .start(Path.of("/dev/null")));
      isKilledByUs = false;
    } catch (IOException e) {
      throw new CommandFailure(Exit.FAILED, "cannot start %s: %s".formatted(name, e.getMessage()));
    }
  }

  public synchronized boolean isAlive() {
    return process.map(Process::isAlive).orElse(false);
  }

  /** Whether the process ended by itself, or was killed by others. */
  synchronized boolean hasEnded() {
    return process.isPresent() && !isAlive() && !isKilledByUs && !isRetired;
  }

  public synchronized Optional<ProcessHandle> findProcess() {
    return process.filter(Process::isAlive).map(Process::toHandle);
  }

  /** Returns false if the process has not ended in time. */
  public boolean awaitEnd(Duration limit) throws InterruptedException {
    Optional<Process> ending;
    synchronized (this) {
      ending = process;
    }
    return ending.isEmpty() || ending.get().waitFor(limit.toMillis(), TimeUnit.MILLISECONDS);
  }

  /** Sends SIGTERM and prevents any later start. */
  public synchronized void terminate() {
    isRetired = true;
    process.ifPresent(Process::destroy);
  }

  /** Sends SIGKILL, and waits until the process has ended. */
  public synchronized void kill() {
    isKilledByUs = true;
    process.ifPresent(Process::destroyForcibly);
    awaitEnd();
  }

  /**
   * Waits until the process has ended after {@link #terminate}, and kills it if that takes long.
   */
  synchronized void awaitEnd() {
    process.ifPresent(p -> {
      try {
        if (!p.waitFor(TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)) {
          p.destroyForcibly().waitFor(TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
        }
      } catch (InterruptedException e) {
        p.destroyForcibly();
        Thread.currentThread().interrupt();
      }
    });
  }

  /** Returns the last line of the log. If the process ended by itself, it usually says why. */
  String readLastLogLine() {
    return lastLogLines.get().stream()
        .filter(line -> !line.isBlank() && !line.startsWith("\tat "))
        .reduce((_, line) -> line)
        .orElse("its log is empty or cannot be read");
  }
}
