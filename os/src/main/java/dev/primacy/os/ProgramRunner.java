package dev.primacy.os;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedReader;
import java.io.File;
import java.io.IOException;
import java.io.Writer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * Starts a child process, or runs it until it ends or a deadline passes. Standard output and
 * standard error are read together. An instance serves for one run.
 */
public final class ProgramRunner {

  /** A shell command that ends the protection from the OOM killer that a unit passes on. */
  public static final String DROP_OOM_PROTECTION = "echo 0 2>/dev/null >/proc/self/oom_score_adj";

  private static final int MAX_OUTPUT_LENGTH = 1 << 16;
  private static final int SIGNAL_OFFSET = 128;
  private static final int LINES_IN_MESSAGE = 5;
  private static final int MAX_QUOTED_LINE_BYTES = 1000;
  // A process that the program left behind may keep the output open.
  private static final Duration LAST_OUTPUT_TIMEOUT = Duration.ofSeconds(2);
  private static final Duration INTERVAL = Duration.ofMillis(50);

  // The input is a pipe from this process, so "read" returns when this process has ended.
  private static final String WATCH_PARENT =
      """
      exec 3<&0 </dev/null
      { read -r _ <&3; kill -KILL 0; } >/dev/null 2>&1 &
      %s
      exec "$@" 3<&-
      """
          .formatted(DROP_OOM_PROTECTION);

  private final ProcessBuilder builder;
  private final String programName;
  private final StringBuilder output = new StringBuilder(); // guarded by this
  private Consumer<String> onLine = line -> {};
  private String input = "";
  private boolean endsWithThisProcess;
  private volatile boolean outputComplete;

  /**
   * The result of a run.
   *
   * @param failure what went wrong, with the program's name; empty after a success
   * @param output the end of the output; for a program that did not finish, the reason
   * @param exitCode empty for a program that did not finish
   */
  public record Ended(Optional<String> failure, String output, OptionalInt exitCode) {

    private static Ended unfinished(String reason) {
      return new Ended(Optional.of(reason), reason, OptionalInt.empty());
    }

    public boolean succeeded() {
      return failure.isEmpty();
    }

    public String lastLine() {
      return output.lines().filter(line -> !line.isBlank()).reduce("", (earlier, line) -> line);
    }
  }

  public ProgramRunner(List<String> command) {
    this(command, ChildEnvironment::prepareForProgram);
  }

  /** For a server on these data, or an operator's command that works on them. */
  public ProgramRunner(List<String> command, Path data) {
    this(command, variables -> ChildEnvironment.prepareForData(variables, data));
  }

  private ProgramRunner(List<String> command, Consumer<Map<String, String>> prepare) {
    builder = new ProcessBuilder(List.copyOf(command)).redirectErrorStream(true);
    programName = new File(command.getFirst()).getName();
    prepare.accept(builder.environment());
  }

  /** Returns the path of a program. */
  public static Optional<Path> find(String name) {
    String path = System.getenv("PATH");
    // Some users' PATH lacks the directories of the administration programs.
    String everywhere = (path == null ? "" : path) + ":/usr/sbin:/sbin:/usr/bin:/bin";
    for (String folder : everywhere.split(":", -1)) {
      Path program = Path.of(folder).resolve(name);
      if (!folder.isEmpty() && Files.isExecutable(program)) {
        return Optional.of(program);
      }
    }
    return Optional.empty();
  }

  /** Adds environment variables. */
  public ProgramRunner withEnvironment(Map<String, String> variables) {
    builder.environment().putAll(variables);
    return this;
  }

  /** Replaces all environment variables. */
  public ProgramRunner withOnlyEnvironment(Map<String, String> variables) {
    builder.environment().clear();
    return withEnvironment(variables);
  }

  /** Asks for English output, for a caller that parses it. */
  public ProgramRunner withEnglishOutput() {
    return withEnvironment(Map.of("LC_ALL", "C"));
  }

  /** Asks for English messages, but keeps the host's locale for everything else. */
  public ProgramRunner withEnglishMessages() {
    return withEnvironment(Map.of("LANGUAGE", "C"));
  }

  /** Leaves the caller's working directory, which another user may not be allowed to enter. */
  public ProgramRunner inRootDirectory() {
    builder.directory(new File("/"));
    return this;
  }

  /**
   * Lets the program and its children be killed when this process ends, even by {@code SIGKILL}.
   * The program then gets no input, and no protection from the OOM killer.
   */
  public ProgramRunner endingWithThisProcess() {
    // setsid gives the program a process group of its own.
    List<String> command = new ArrayList<>(List.of("setsid", "/bin/sh", "-c", WATCH_PARENT, "sh"));
    command.addAll(builder.command());
    builder.command(command);
    endsWithThisProcess = true;
    return this;
  }

  /** Passes on each line of output while the program runs, from another thread. */
  public ProgramRunner onLine(Consumer<String> listener) {
    onLine = listener;
    return this;
  }

  /** Starts the program. The caller writes its input, reads its output, and ends it. */
  public Process start() throws IOException {
    return builder.start();
  }

  /** Starts a program that may outlive this process, and appends its output to a file. */
  public Process start(Path outputFile) throws IOException {
    return builder
        .redirectInput(new File("/dev/null"))
        .redirectOutput(ProcessBuilder.Redirect.appendTo(outputFile.toFile()))
        .start();
  }

  /** Runs a program that talks to the user, for as long as it takes, and returns its exit code. */
  public int runOnTerminal() throws IOException {
    return builder.redirectErrorStream(false).inheritIO().start().onExit().join().exitValue();
  }

  /** Runs a command with a short input in the root directory. One that cannot start has failed. */
  public static Ended run(List<String> command, String input, Duration limit) {
    return run(command, input, Deadline.after(limit));
  }

  public static Ended run(List<String> command, String input, Deadline deadline) {
    return new ProgramRunner(command).runWithInput(input, deadline);
  }

  /** Like {@link #run(List, String, Deadline)}, for a runner with further options. */
  public Ended runWithInput(String text, Deadline deadline) {
    input = text;
    try {
      return inRootDirectory().run(deadline);
    } catch (IOException e) {
      return Ended.unfinished(FailureText.describe(e));
    }
  }

  /** Runs the program to its end. Kills it when the deadline passes. */
  public Ended run(Deadline deadline) throws IOException {
    return runUntil(line -> false, deadline);
  }

  /**
   * Runs the program to its end, or kills it once a line matches {@code enough}. Both count as
   * success.
   */
  public Ended runUntil(Predicate<String> enough, Deadline deadline) throws IOException {
    Process process = start();
    try {
      Thread reader = new Thread(() -> readOutput(process, enough), programName + "-output");
      reader.setDaemon(true);
      reader.start();
      if (!endsWithThisProcess) {
        writeInput(process);
      }
      while (!process.waitFor(
          deadline.limitTo(INTERVAL).remaining().toNanos(), TimeUnit.NANOSECONDS)) {
        if (deadline.hasPassed()) {
          return Ended.unfinished(
              programName + (deadline.isCancelled() ? " was cancelled" : " did not end in time"));
        }
      }
      reader.join(LAST_OUTPUT_TIMEOUT.toMillis());
      return buildResult(process.exitValue());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return Ended.unfinished(programName + " was interrupted");
    } finally {
      kill(process);
    }
  }

  /** Also kills its children: {@code pg_basebackup} receives WAL in one, which would go on. */
  private static void kill(Process process) {
    List<ProcessHandle> children = process.isAlive() ? process.descendants().toList() : List.of();
    process.destroyForcibly();
    children.forEach(ProcessHandle::destroyForcibly);
  }

  private void writeInput(Process process) {
    try (Writer writer = process.outputWriter(UTF_8)) {
      writer.write(input);
    } catch (IOException e) {
      // The program ended without reading its input; its output says why.
    }
  }

  private void readOutput(Process process, Predicate<String> enough) {
    try (BufferedReader lines = process.inputReader(UTF_8)) {
      StringBuilder line = new StringBuilder();
      // readLine() has no limit, and pg_waldump prints all subtransactions of a commit in one line.
      for (int last = 0, next = 0; next >= 0; last = next) {
        next = lines.read();
        if (next == '\r' || (next == '\n' && last != '\r') || (next < 0 && !line.isEmpty())) {
          String text = line.toString();
          line.setLength(0);
          onLine.accept(text);
          appendOutput(text);
          if (enough.test(text)) {
            outputComplete = true;
            kill(process);
            return;
          }
        } else if (next != '\n' && line.length() < MAX_OUTPUT_LENGTH) {
          line.append((char) next);
        }
      }
    } catch (IOException e) {
      appendOutput(FailureText.describe(e));
    }
  }

  private synchronized void appendOutput(String line) {
    output.append(line).append('\n');
    if (output.length() > 2 * MAX_OUTPUT_LENGTH) {
      output.delete(0, output.length() - MAX_OUTPUT_LENGTH);
    }
  }

  private synchronized Ended buildResult(int exitCode) {
    String text = output.toString();
    if (outputComplete || exitCode == 0) {
      return new Ended(Optional.empty(), text, OptionalInt.of(exitCode));
    }
    List<String> lines =
        text.lines().map(line -> TextLimit.truncate(line, MAX_QUOTED_LINE_BYTES)).toList();
    List<String> last = lines.subList(Math.max(0, lines.size() - LINES_IN_MESSAGE), lines.size());
    // The shell that watches for the end of this process reports a signal in its exit code.
    boolean hasSignal = endsWithThisProcess && exitCode > SIGNAL_OFFSET;
    String how = hasSignal ? " was ended by signal " + (exitCode - SIGNAL_OFFSET) : " failed";
    return new Ended(
        Optional.of(programName + how + ": " + String.join(" / ", last)),
        text,
        OptionalInt.of(exitCode));
  }
}
