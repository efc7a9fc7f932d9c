package dev.primacy.chaos;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.primacy.cli.Main;
import dev.primacy.cli.command.CommandContext;
import dev.primacy.harness.ChaosCluster;
import dev.primacy.harness.StartupCacheTraining;
import dev.primacy.os.linux.Libc;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;

/**
 * One run of the program as an operator starts it.
 *
 * @param out what went to standard output, {@code err} to standard error
 */
public record Run(int exit, List<String> out, List<String> err) {

  private static final Duration LIMIT = Duration.ofSeconds(30);
  private static final String JVM_OPTIONS = System.getenv().getOrDefault("PRIMACY_JAVA_OPTS", "");

  /** Runs an operator's command in this JVM, because starting another one takes a second or two. */
  static Run of(ChaosCluster cluster, String... arguments) {
    return inBackground(cluster, arguments).join();
  }

  /** The same, while the test goes on. */
  static CompletableFuture<Run> inBackground(ChaosCluster cluster, String... arguments) {
    return inBackground(cluster, Map.of(), arguments);
  }

  /** The same, with further environment variables. */
  static CompletableFuture<Run> inBackground(
      ChaosCluster cluster, Map<String, String> variables, String... arguments) {
    Map<String, String> environment = cluster.buildOperatorEnvironment();
    environment.putAll(variables);
    return CompletableFuture.supplyAsync(
            () -> call(environment, arguments), Thread.ofPlatform().daemon()::start)
        .orTimeout(RealCluster.RECOVERY_TIMEOUT.toSeconds(), TimeUnit.SECONDS);
  }

  private static Run call(Map<String, String> environment, String... arguments) {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    ByteArrayOutputStream err = new ByteArrayOutputStream();
    CommandContext context =
        new CommandContext(
            new PrintStream(out, true, UTF_8),
            new PrintStream(err, true, UTF_8),
            environment,
            false,
            false,
            true);
    int exit = Main.run(arguments, context);
    return new Run(
        exit, out.toString(UTF_8).lines().toList(), err.toString(UTF_8).lines().toList());
  }

  /** Runs the cluster's own copy of the program to its end. */
  static Run ofProcess(ChaosCluster cluster, String... arguments) {
    try (Started started = start(cluster, arguments)) {
      return started.end();
    }
  }

  /** Starts the cluster's own copy of the program, as the user that the cluster runs as. */
  static Started start(ChaosCluster cluster, String... arguments) {
    return start(cluster, cluster.plan().user().prefix(), arguments);
  }

  /** The same, through a command that chooses the user and the host. */
  static Started start(ChaosCluster cluster, List<String> prefix, String... arguments) {
    Path directory = cluster.plan().directory();
    List<String> command = new ArrayList<>(prefix);
    command.add(directory.resolve("program").resolve("primacy").toString());
    command.addAll(Arrays.asList(arguments));
    Map<String, String> environment = cluster.buildOperatorEnvironment();
    // An agent's cache has most classes that a command needs.
    List<Path> caches = StartupCacheTraining.listCacheFiles(directory.resolve("program/lib"));
    Path cache = arguments[0].equals("manager") ? caches.getFirst() : caches.getLast();
    if (Files.exists(cache)) {
      environment.put("PRIMACY_JAVA_OPTS", "-XX:AOTCache=" + cache);
    }
    return start(command, environment);
  }

  /** Starts the program of this source tree. */
  static Started start(Path home, String... arguments) {
    return start(launcher(), home, Map.of(), arguments);
  }

  /** The same, in such an environment. */
  static Started start(Path home, Map<String, String> environment, String... arguments) {
    return start(launcher(), home, environment, arguments);
  }

  /** Starts one of its example applications. */
  static Started startExample(Path home, String language) {
    return start(
        List.of(Path.of("../../docs/examples/run").toAbsolutePath().toString(), language),
        Map.of("HOME", home.toString(), "PRIMACY_BUILD", "never"));
  }

  /** Starts another script of this source tree. */
  public static Started startScript(String script, Path home, String... arguments) {
    return start(launcher().resolveSibling(script), home, Map.of(), arguments);
  }

  /** Starts the {@link Rehearsal} in a JVM of its own. */
  static Started startRehearsal(Path home, Path directory) {
    return start(
        Path.of(System.getProperty("java.home"), "bin", "java"),
        home,
        Map.of(),
        "@" + launcher().resolveSibling("cli/src/main/resources/launcher/lib/jvm.options"),
        "-Dprimacy.program=" + System.getProperty("primacy.program"),
        "-cp",
        System.getProperty("java.class.path"),
        Rehearsal.class.getName(),
        directory.toString());
  }

  private static Path launcher() {
    return Path.of(System.getProperty("primacy.launcher", "primacy"));
  }

  private static Started start(
      Path program, Path home, Map<String, String> environment, String... arguments) {
    List<String> command = new ArrayList<>();
    command.add(program.toString());
    command.addAll(Arrays.asList(arguments));
    Map<String, String> whole = new HashMap<>(environment);
    whole.put("HOME", home.toString());
    whole.putIfAbsent("PRIMACY_CLIENT_FILE", "none");
    whole.put("PRIMACY_BUILD", "never");
    return start(command, whole);
  }

  private static Started start(List<String> command, Map<String, String> environment) {
    try {
      return new Started(command, environment);
    } catch (IOException e) {
      throw new AssertionError(e);
    }
  }

  /** What it says of itself, without the lines of its log. */
  String sentence() {
    return err.stream()
        .filter(line -> line.startsWith("primacy: "))
        .collect(Collectors.joining("\n"));
  }

  /** A run that goes on. */
  public static final class Started implements AutoCloseable {
    private final Path out = Files.createTempFile("primacy-it-", ".out");
    private final Path err = Files.createTempFile("primacy-it-", ".err");
    private final Process process;

    private Started(List<String> command, Map<String, String> environment) throws IOException {
      ProcessBuilder builder = new ProcessBuilder(command).directory(Path.of("/").toFile());
      builder.redirectOutput(out.toFile()).redirectError(err.toFile());
      builder.environment().keySet().removeIf(Started::leadsElsewhere);
      builder.environment().put("PRIMACY_JAVA_HOME", System.getProperty("java.home", ""));
      builder.environment().put("PRIMACY_CACHE", "off");
      builder.environment().putAll(environment);
      // The start-up caches were made with the build's options, and fit only with them.
      builder.environment().merge("PRIMACY_JAVA_OPTS", JVM_OPTIONS, (own, all) -> all + " " + own);
      process = builder.start();
    }

    private static boolean leadsElsewhere(String variable) {
      return variable.startsWith("XDG_")
          || (variable.startsWith("PRIMACY_") && !variable.equals("PRIMACY_RUN_MARK"));
    }

    List<String> said() {
      return lines(out);
    }

    List<String> saidOnError() {
      return lines(err);
    }

    boolean hasEnded() {
      return !process.isAlive();
    }

    void kill() {
      process.destroyForcibly().onExit().join();
    }

    void signal(int number) {
      Libc.kill((int) process.pid(), number);
    }

    void terminate() {
      process.destroy();
    }

    public Run end() {
      return end(LIMIT);
    }

    public Run end(Duration limit) {
      try {
        if (!process.waitFor(limit.toSeconds(), TimeUnit.SECONDS)) {
          throw new AssertionError(
              "no end within %d s; it said %s".formatted(limit.toSeconds(), lines(err)));
        }
        return new Run(process.exitValue(), lines(out), lines(err));
      } catch (InterruptedException e) {
        throw new AssertionError(e);
      }
    }

    /** What is killed cannot stop what it started. */
    private void stopGracefully() {
      process.destroy();
      try {
        process.waitFor(LIMIT.toSeconds(), TimeUnit.SECONDS);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      }
      process.destroyForcibly();
    }

    private static List<String> lines(Path file) {
      try {
        return Files.readAllLines(file, UTF_8);
      } catch (IOException e) {
        throw new AssertionError(e);
      }
    }

    @Override
    public void close() {
      stopGracefully();
      try {
        Files.deleteIfExists(out);
        Files.deleteIfExists(err);
      } catch (IOException e) {
        throw new AssertionError(e);
      }
    }
  }
}
