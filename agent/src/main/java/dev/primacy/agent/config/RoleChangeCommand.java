package dev.primacy.agent.config;

import dev.primacy.agent.config.shell.ShellCommand;
import dev.primacy.os.Deadline;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;

/** The operator's {@code on_role_change}: a shell command with a time limit. */
public record RoleChangeCommand(String command, Duration timeout) {

  public static final Duration DEFAULT_TIMEOUT = Duration.ofSeconds(30);

  private static final int MAX_OUTPUT_LENGTH = 8192;

  /** Runs the command, and returns what went wrong. An interrupt kills it. */
  public Optional<String> run(
      List<String> arguments, Map<String, String> variables, Consumer<String> output)
      throws InterruptedException {
    ShellCommand.Ended ended =
        new ShellCommand(command.strip() + " \"$@\"")
            .withArguments(arguments)
            .withEnvironment(variables)
            .onLine(limitOutput(output))
            .mayLeaveProcesses()
            .run(Deadline.after(timeout));
    if (Thread.interrupted()) {
      throw new InterruptedException();
    }
    return ended.failure();
  }

  /** Endless output must not fill the log. */
  private static Consumer<String> limitOutput(Consumer<String> output) {
    AtomicLong length = new AtomicLong();
    return line -> {
      if (length.getAndAdd(line.length() + 1L) <= MAX_OUTPUT_LENGTH) {
        output.accept(length.get() <= MAX_OUTPUT_LENGTH ? line : "(the rest is left out)");
      }
    };
  }
}
