package dev.primacy.agent.role;

import dev.primacy.core.units.Amounts;
import dev.primacy.os.FailureText;
import dev.primacy.os.ProgramRunner;
import dev.primacy.postgres.process.Libc;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.Writer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;

/** The operator's {@code on_role_change}: a shell command with a time limit. */
public record RoleChangeCommand(String command, Duration timeout) {

  public static final Duration DEFAULT_TIMEOUT = Duration.ofSeconds(30);

  private static final int LONGEST_OUTPUT = 8192;
  private static final Duration LAST_OUTPUT = Duration.ofSeconds(1);
  // The agent ends the command first, unless the agent was killed.
  private static final int SPARE_SECONDS = 2;

  /** Runs the command, and returns what went wrong. An interrupt kills it. */
  Optional<String> run(
      List<String> arguments, Map<String, String> variables, Consumer<String> output)
      throws InterruptedException {
    // The program timeout gives the command a process group, which also holds its orphans.
    List<String> words =
        new ArrayList<>(
            List.of("timeout", "-s", "KILL", Long.toString(timeout.toSeconds() + SPARE_SECONDS)));
    words.addAll(List.of("/bin/sh", "-c", "exec </dev/null; " + command.strip() + " \"$@\"", "sh"));
    words.addAll(arguments);
    Process process;
    try {
      process = new ProgramRunner(words).with(variables).inRootDirectory().start();
    } catch (IOException e) {
      return Optional.of("could not be started: " + FailureText.of(e));
    }
    try {
      Thread reader =
          Thread.ofPlatform()
              .name("role-change-output")
              .daemon()
              .start(() -> read(process, output));
      if (!process.waitFor(timeout)) {
        return Optional.of(
            "did not end in " + Amounts.millis(timeout.toMillis()) + ", and was killed");
      }
      var _ = reader.join(LAST_OUTPUT);
      return process.exitValue() == 0
          ? Optional.empty()
          : Optional.of("failed with exit code " + process.exitValue());
    } finally {
      kill(process);
    }
  }

  private static void kill(Process process) {
    if (process.isAlive()) {
      List<ProcessHandle> descendants =
          process.descendants().toList(); // some may have left the group
      Libc.killGroup(Math.toIntExact(process.pid()));
      process.toHandle().destroyForcibly();
      descendants.forEach(ProcessHandle::destroyForcibly);
    }
  }

  /** Endless output, even in one line, must fill neither the agent's memory nor the log. */
  private static void read(Process process, Consumer<String> output) {
    StringBuilder line = new StringBuilder();
    try (BufferedReader text = process.inputReader(StandardCharsets.UTF_8)) {
      int next = text.read();
      for (int count = 0; next >= 0 && count < LONGEST_OUTPUT; count++, next = text.read()) {
        if (next != '\n') {
          line.append((char) next);
        } else {
          pass(line, output);
        }
      }
      pass(line, output);
      if (next >= 0) {
        output.accept("(the rest is left out)");
        text.transferTo(Writer.nullWriter());
      }
    } catch (IOException e) {
      pass(line, output); // the command was killed
    }
  }

  private static void pass(StringBuilder line, Consumer<String> output) {
    if (!line.isEmpty()) {
      output.accept(line.toString());
      line.setLength(0);
    }
  }
}
