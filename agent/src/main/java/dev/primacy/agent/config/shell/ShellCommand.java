package dev.primacy.agent.config.shell;

import dev.primacy.core.units.Amounts;
import dev.primacy.os.Deadline;
import dev.primacy.os.FailureText;
import dev.primacy.os.ProgramRunner;
import dev.primacy.os.TaskSupervisor;
import dev.primacy.os.linux.Libc;
import java.io.BufferedReader;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * One run of an operator's command by {@code /bin/sh}, in {@code /}. Its processes are killed when
 * the deadline passes, when the thread is interrupted, and when the agent dies.
 */
public final class ShellCommand {

  // The input is a pipe from the agent, so "read" returns when the agent has died.
  private static final String SUPERVISOR =
      """
      signal=$1; shift
      exec 3<&0 </dev/null
      { read -r _ <&3; kill -"$signal" 0; } &
      trap : QUIT
      %s
      /bin/sh -c "$@" 3<&-
      code=$?
      { kill -KILL $!; wait; } 2>/dev/null
      exit $code
      """
          .formatted(ProgramRunner.DROP_OOM_PROTECTION);

  private static final Pattern PLACEHOLDER = Pattern.compile("%(.)");
  private static final int MAX_LINE_LENGTH = 1000;
  private static final int LAST_LINES = 5;
  private static final Duration LAST_OUTPUT_TIMEOUT = Duration.ofSeconds(1);
  private static final Duration INTERVAL = Duration.ofMillis(50);

  private final String text;
  private final Deque<String> lastLines = new ArrayDeque<>(); // guarded by this
  private List<String> arguments = List.of();
  private Map<String, String> variables = Map.of();
  private Consumer<String> onLine = _ -> {};
  private Function<List<String>, ProgramRunner> runner = ProgramRunner::new;
  private boolean mayLeaveProcesses;
  private String signal = "KILL"; // what the processes get when the agent dies
  private Duration lastOutput = LAST_OUTPUT_TIMEOUT;

  /**
   * The result of a run.
   *
   * @param exitCode empty if the command did not start, or was killed
   * @param failure such as "failed with exit code 1"; never holds a secret
   * @param output the last lines, as one; may hold secrets, so it is for the log and for operators
   */
  public record Ended(OptionalInt exitCode, Optional<String> failure, String output) {}

  public ShellCommand(String text) {
    this.text = text;
  }

  /**
   * Replaces placeholders such as {@code %f}, as PostgreSQL does: without quoting, and with {@code
   * %%} for a percent sign. Unknown ones stay.
   */
  public static String fillPlaceholders(String template, Map<Character, String> values) {
    return PLACEHOLDER
        .matcher(template)
        .replaceAll(found -> {
          char letter = found.group(1).charAt(0);
          return Matcher.quoteReplacement(
              letter == '%' ? "%" : values.getOrDefault(letter, found.group()));
        });
  }

  /** Sets {@code $1} and the following. */
  public ShellCommand withArguments(List<String> values) {
    arguments = List.copyOf(values);
    return this;
  }

  /** Adds environment variables. */
  public ShellCommand withEnvironment(Map<String, String> values) {
    variables = Map.copyOf(values);
    return this;
  }

  /** Gives the command the server's environment, with these data as {@code PGDATA}. */
  public ShellCommand withData(Path data) {
    runner = words -> new ProgramRunner(words, data).withEnglishMessages();
    return this;
  }

  /** Passes on each line of output, from another thread. Long lines come in pieces. */
  public ShellCommand onLine(Consumer<String> listener) {
    onLine = listener;
    return this;
  }

  /** Spares what the command has started in the background, if the command ends by itself. */
  public ShellCommand mayLeaveProcesses() {
    mayLeaveProcesses = true;
    return this;
  }

  /** Sends {@code SIGQUIT} when the agent dies, so that a postmaster can end its children. */
  public ShellCommand quitWhenAgentDies() {
    signal = "QUIT";
    return this;
  }

  /** Waits longer for the end of the output, for a caller that takes the result from it. */
  public ShellCommand awaitAllOutput() {
    lastOutput = Duration.ofSeconds(30);
    return this;
  }

  /** Runs the command. After an interrupt, the thread is still marked as interrupted. */
  public Ended run(Deadline deadline) {
    long limit = Math.ceilDiv(deadline.remaining().toMillis(), 100) * 100;
    // setsid gives the command a process group, which also holds its orphans.
    List<String> words =
        new ArrayList<>(List.of("setsid", "/bin/sh", "-c", SUPERVISOR, "sh", signal, text, "sh"));
    words.addAll(arguments);
    Process process;
    try {
      process = runner.apply(words).withEnvironment(variables).inRootDirectory().start();
    } catch (IOException e) {
      return buildUnfinishedResult("could not be started: " + FailureText.describe(e));
    }
    try {
      Thread reader = TaskSupervisor.spawn("command-output", () -> readOutput(process));
      while (!process.waitFor(deadline.limitTo(INTERVAL).remaining())) {
        if (deadline.hasPassed()) {
          return buildUnfinishedResult(
              deadline.isCancelled()
                  ? "was cancelled"
                  : "did not end in " + Amounts.formatMillis(limit) + ", and was killed");
        }
      }
      var _ = reader.join(lastOutput);
      int code = process.exitValue();
      return new Ended(
          OptionalInt.of(code),
          code == 0 ? Optional.empty() : Optional.of("failed with exit code " + code),
          output());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return buildUnfinishedResult("was cancelled");
    } finally {
      kill(process);
    }
  }

  private Ended buildUnfinishedResult(String failure) {
    return new Ended(OptionalInt.empty(), Optional.of(failure), output());
  }

  private void kill(Process process) {
    int group = Math.toIntExact(process.pid());
    if (process.isAlive()) {
      // Some descendants may have left the process group.
      List<ProcessHandle> descendants = process.descendants().toList();
      process.toHandle().destroyForcibly();
      Libc.killGroup(group);
      descendants.forEach(ProcessHandle::destroyForcibly);
    } else if (!mayLeaveProcesses) {
      Libc.killGroup(group);
    }
  }

  /** Endless output, even in one line, must not fill the agent's memory. */
  private void readOutput(Process process) {
    StringBuilder line = new StringBuilder();
    try (BufferedReader output = process.inputReader(StandardCharsets.UTF_8)) {
      for (int next = output.read(); next >= 0; next = output.read()) {
        if (next == '\n' || line.append((char) next).length() >= MAX_LINE_LENGTH) {
          emitLine(line);
        }
      }
    } catch (IOException e) {
      // The command was killed.
    }
    emitLine(line);
  }

  private void emitLine(StringBuilder line) {
    if (!line.isEmpty()) {
      rememberLine(line.toString().strip());
      onLine.accept(line.toString());
      line.setLength(0);
    }
  }

  private synchronized void rememberLine(String line) {
    if (line.startsWith("HINT:")) {
      // pgBackRest prints so many hints that they would push the cause out of the last lines.
      return;
    }
    lastLines.addLast(line);
    if (lastLines.size() > LAST_LINES) {
      lastLines.removeFirst();
    }
  }

  private synchronized String output() {
    return String.join(" / ", lastLines);
  }
}
