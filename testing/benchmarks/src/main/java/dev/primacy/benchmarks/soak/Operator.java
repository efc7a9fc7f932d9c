package dev.primacy.benchmarks.soak;

import dev.primacy.cli.Main;
import dev.primacy.cli.command.CommandContext;
import dev.primacy.harness.ChaosCluster;
import dev.primacy.os.Deadline;
import dev.primacy.os.WallClock;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Runs the commands of {@code primacy} in this JVM, and writes them and their output to {@code
 * soak.log}.
 */
final class Operator {
  record Answer(boolean succeeded, String output) {}

  private static final Pattern LOST_SLOT = Pattern.compile("--slot '(\\w+)'");

  private final ChaosCluster cluster;
  private volatile CompletableFuture<?> repair = CompletableFuture.completedFuture(true);

  Operator(ChaosCluster cluster) {
    this.cluster = cluster;
  }

  /** A failed command is repeated only after this repair. */
  void expectRepair(CompletableFuture<?> next) {
    repair = next;
  }

  void awaitRepair() {
    repair.join();
  }

  /** Runs a command once. Only the further arguments may contain spaces. */
  Answer run(String command, String... further) {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    PrintStream out = new PrintStream(bytes, true, StandardCharsets.UTF_8);
    log("$ primacy " + command);
    int exit =
        Main.run(
            Stream.concat(Stream.of(command.split(" ")), Stream.of(further)).toArray(String[]::new),
            new CommandContext(out, out, cluster.buildOperatorEnvironment(), false, false, true));
    String output = bytes.toString(StandardCharsets.UTF_8).strip();
    log("exit code " + exit + "\n" + output.indent(4));
    Check.HEALS.require(!output.contains("this is a bug"), output);
    return new Answer(exit == 0, output);
  }

  void repeat(String command) {
    repeat(command, () -> {});
  }

  /** Runs a command until it succeeds. */
  void repeat(String command, Runnable beforeRepetition) {
    var _ = repeatUntil(Answer::succeeded, command, beforeRepetition);
  }

  /** Returns the JSON of a check that the managers have answered, whether it has passed or not. */
  String fetchVerdict() {
    return repeatUntil(
            answer -> answer.output().contains("\"diagnostics\""), "check --output json", () -> {})
        .output();
  }

  private Answer repeatUntil(Predicate<Answer> isFinal, String command, Runnable beforeRepetition) {
    Answer answer = run(command);
    if (!isFinal.test(answer)) {
      awaitRepair();
    }
    Deadline deadline = Deadline.after(Check.WAIT_TIMEOUT);
    while (!isFinal.test(answer)) {
      Check.HEALS.require(
          !deadline.hasPassed() && !Thread.currentThread().isInterrupted(),
          "'primacy %s' keeps failing: %s".formatted(command, answer.output()));
      LockSupport.parkNanos(Duration.ofSeconds(1).toNanos());
      beforeRepetition.run();
      answer = run(command);
    }
    return answer;
  }

  /** {@link ChangeConsumer} judges whether a slot was allowed to be lost. */
  void awaitPassedCheck() {
    repeat(
        "check --quiet --poolers 1",
        () ->
            LOST_SLOT
                .matcher(run("check --quiet").output())
                .results()
                .forEach(slot -> repeat("dismiss --slot " + slot.group(1))));
  }

  synchronized void log(String text) {
    try {
      Files.writeString(
          cluster.plan().directory().resolve("soak.log"),
          WallClock.now() + " " + text.strip() + "\n",
          StandardOpenOption.CREATE,
          StandardOpenOption.APPEND);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
