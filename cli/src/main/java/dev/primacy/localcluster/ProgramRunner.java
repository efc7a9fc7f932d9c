package dev.primacy.localcluster;

import dev.primacy.operatorclient.CommandFailure;
import dev.primacy.operatorclient.Exit;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Runs other programs of this host, and waits until they have ended. */
public final class ProgramRunner {

  private static final int LONGEST_OUTPUT = 1 << 16;
  private static final Duration REQUIRED = Duration.ofSeconds(10);

  /**
   * The result of a program.
   *
   * @param isGood whether it ended in time with exit code 0
   * @param output its standard output and standard error
   */
  public record Ended(boolean isGood, String output) {

    public String lastLine() {
      return output.lines().filter(line -> !line.isBlank()).reduce((_, line) -> line).orElse("");
    }
  }

  private ProgramRunner() {}

  /** Returns the path of a program. */
  public static Optional<Path> find(String name) {
    @Nullable String path = System.getenv("PATH");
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

  /** Runs a command with the given input, and returns its output. */
  public static Ended run(List<String> command, String input, Duration limit) {
    try {
      Path output = Files.createTempFile("primacy-", ".output");
      try {
        Process process = builder(command).redirectOutput(output.toFile()).start();
        boolean ended = ends(process, input, limit);
        return ended
            ? new Ended(process.exitValue() == 0, text(output))
            : new Ended(false, "not finished within " + limit.toSeconds() + " s");
      } finally {
        Files.deleteIfExists(output);
      }
    } catch (IOException e) {
      return new Ended(false, e.toString());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return new Ended(false, "interrupted");
    }
  }

  /** Runs a command, and throws if it fails. */
  public static void require(List<String> command, String input) {
    Ended ended = run(command, input, REQUIRED);
    if (!ended.isGood()) {
      throw new CommandFailure(
          Exit.FAILED, "'%s' failed: %s".formatted(String.join(" ", command), ended.lastLine()));
    }
  }

  /** Kills the process if it does not end in time, or if this thread is interrupted. */
  private static boolean ends(Process process, String input, Duration limit)
      throws InterruptedException {
    try {
      feed(process, input);
      return process.waitFor(limit.toMillis(), TimeUnit.MILLISECONDS);
    } finally {
      process.destroyForcibly();
    }
  }

  private static void feed(Process process, String input) {
    try (var in = process.outputWriter(StandardCharsets.UTF_8)) {
      in.write(input);
    } catch (IOException e) {
      // The program ended without reading its input; its output says why.
    }
  }

  private static String text(Path output) throws IOException {
    byte[] bytes = Files.readAllBytes(output);
    int from = Math.max(0, bytes.length - LONGEST_OUTPUT);
    return new String(bytes, from, bytes.length - from, StandardCharsets.UTF_8);
  }

  private static ProcessBuilder builder(List<String> command) {
    ProcessBuilder builder = new ProcessBuilder(command).redirectErrorStream(true);
    // The caller's PGHOST or PGSERVICE would connect to another server.
    builder.environment().keySet().removeIf(name -> name.startsWith("PG"));
    builder.directory(Path.of("/").toFile());
    return builder;
  }
}
