package dev.primacy.agent.local;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.primacy.core.TestPostgres;
import dev.primacy.os.DurableFiles;
import dev.primacy.os.linux.EffectiveUser;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.management.ManagementFactory;
import java.lang.reflect.Method;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.InvocationInterceptor;
import org.junit.jupiter.api.extension.ReflectiveInvocationContext;

/**
 * Runs a test class as an ordinary user, because PostgreSQL refuses to run as root. If the build
 * runs as root, the class runs again in a JVM of the user {@code postgres}, which all classes
 * share. Each test here then reports the result from there. For other users this extension does
 * nothing.
 *
 * <p>The class path is copied to a directory that all users can read, because root's home directory
 * is closed to others.
 */
public final class OrdinaryUser implements BeforeAllCallback, InvocationInterceptor {

  private static final String USER = "postgres";
  private static final Duration LIMIT = Duration.ofMinutes(10);
  private static final boolean SWITCH = EffectiveUser.isRoot();

  // Not in JUnit's root store: with several forks, Maven closes that after each class.
  private static @Nullable Jvm shared;

  private Map<String, String> results = Map.of();

  private record Jvm(Process process, Path copies) {
    static Jvm start() throws IOException {
      Path copies = Files.createTempDirectory("primacy-it");
      Files.setPosixFilePermissions(copies, PosixFilePermissions.fromString("rwxrwxrwx"));
      Process child =
          new ProcessBuilder(command(copies))
              .directory(copies.toFile())
              .redirectErrorStream(true)
              .start();
      Thread.ofPlatform()
          .daemon()
          .start(() -> child.inputReader().lines().forEach(System.out::println));
      return new Jvm(child, copies);
    }

    Map<String, String> run(String selection) throws IOException {
      Path report = copies.resolve(selection);
      process.outputWriter().append(selection).append('\n').flush();
      try {
        await().atMost(LIMIT).until(() -> Files.exists(report) || !process.isAlive());
        return read(report);
      } finally {
        if (!Files.deleteIfExists(report)) {
          process.destroyForcibly().onExit().join();
        }
      }
    }

    void stop() {
      process.destroy();
      process.onExit().join();
      try {
        DurableFiles.deleteTree(copies);
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
  }

  @Override
  public void beforeAll(ExtensionContext context) throws IOException {
    if (SWITCH) {
      results = jvm().run(selection(context.getRequiredTestClass()));
    }
  }

  private static synchronized Jvm jvm() throws IOException {
    if (shared == null || !shared.process().isAlive()) {
      shared = Jvm.start();
      Runtime.getRuntime().addShutdownHook(new Thread(shared::stop));
    }
    return shared;
  }

  private static List<String> command(Path copies) throws IOException {
    List<String> command =
        new ArrayList<>(
            List.of(
                "setpriv",
                "--reuid=" + USER,
                "--regid=" + USER,
                "--clear-groups",
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "--enable-native-access=ALL-UNNAMED",
                "--sun-misc-unsafe-memory-access=allow",
                "-Xmx256m",
                "-D%s=%s"
                    .formatted(TestPostgres.OPTION, System.getProperty(TestPostgres.OPTION, "")),
                "-Dit.tags=" + System.getProperty("it.tags", "any() | none()"),
                "-XX:+UseSerialGC",
                "-XX:TieredStopAtLevel=1"));
    // These Java agents measure the coverage.
    ManagementFactory.getRuntimeMXBean().getInputArguments().stream()
        .filter(option -> option.startsWith("-javaagent:") && option.contains("/target/coverage/"))
        .forEach(command::add);
    command.addAll(List.of("-cp", copyOfClassPath(copies), OrdinaryUserRun.class.getName()));
    return command;
  }

  /**
   * Returns the single method that the build selected, as in {@code
   * -Dit.test=ProbeIT#tellsARefusal}.
   */
  private static String selection(Class<?> test) {
    String asked = System.getProperty("it.test", "");
    String method = test.getSimpleName() + "#\\w+";
    return asked.matches(method)
        ? test.getName() + asked.substring(asked.indexOf('#'))
        : test.getName();
  }

  private static String copyOfClassPath(Path copies) throws IOException {
    List<String> copied = new ArrayList<>();
    String path =
        System.getProperty("surefire.test.class.path", System.getProperty("java.class.path"));
    for (String entry : path.split(File.pathSeparator, -1)) {
      Path from = Path.of(entry);
      if (Files.exists(from)) {
        Path to = copies.resolve(copied.size() + "-" + from.getFileName());
        copy(from, to);
        copied.add(to.toString());
      }
    }
    return String.join(File.pathSeparator, copied);
  }

  private static void copy(Path from, Path to) throws IOException {
    try (Stream<Path> files = Files.walk(from)) {
      for (Path file : files.toList()) {
        Path target = to.resolve(from.relativize(file).toString());
        if (Files.isDirectory(file)) {
          Files.createDirectories(target);
        } else {
          Files.copy(file, target);
          Files.setPosixFilePermissions(target, PosixFilePermissions.fromString("rw-r--r--"));
        }
      }
    }
  }

  private static Map<String, String> read(Path report) throws IOException {
    Map<String, String> results = new TreeMap<>();
    for (String line : Files.readAllLines(report)) {
      int tab = line.indexOf('\t');
      results.put(line.substring(0, tab), line.substring(tab + 1).replace('\u0001', '\n'));
    }
    return results;
  }

  @Override
  public void interceptTestMethod(
      Invocation<@Nullable Void> invocation,
      ReflectiveInvocationContext<Method> method,
      ExtensionContext context)
      throws Throwable {
    if (!SWITCH) {
      invocation.proceed();
      return;
    }
    invocation.skip();
    assertThat(results.getOrDefault(context.getUniqueId(), "it did not run"))
        .as("as user " + USER)
        .isEqualTo(OrdinaryUserRun.PASSED);
  }

  @Override
  public void interceptTestTemplateMethod(
      Invocation<@Nullable Void> invocation,
      ReflectiveInvocationContext<Method> method,
      ExtensionContext context)
      throws Throwable {
    interceptTestMethod(invocation, method, context);
  }

  @Override
  public void interceptBeforeAllMethod(
      Invocation<@Nullable Void> invocation,
      ReflectiveInvocationContext<Method> method,
      ExtensionContext context)
      throws Throwable {
    proceedUnlessSwitched(invocation);
  }

  @Override
  public void interceptBeforeEachMethod(
      Invocation<@Nullable Void> invocation,
      ReflectiveInvocationContext<Method> method,
      ExtensionContext context)
      throws Throwable {
    proceedUnlessSwitched(invocation);
  }

  @Override
  public void interceptAfterEachMethod(
      Invocation<@Nullable Void> invocation,
      ReflectiveInvocationContext<Method> method,
      ExtensionContext context)
      throws Throwable {
    proceedUnlessSwitched(invocation);
  }

  @Override
  public void interceptAfterAllMethod(
      Invocation<@Nullable Void> invocation,
      ReflectiveInvocationContext<Method> method,
      ExtensionContext context)
      throws Throwable {
    proceedUnlessSwitched(invocation);
  }

  private static void proceedUnlessSwitched(Invocation<@Nullable Void> invocation)
      throws Throwable {
    if (SWITCH) {
      invocation.skip();
    } else {
      invocation.proceed();
    }
  }
}
