package dev.primacy.suites;

import static java.nio.file.StandardOpenOption.APPEND;
import static java.nio.file.StandardOpenOption.CREATE;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Locale;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * Runs a test JVM in a control group of its own, and appends a line for each test class to {@code
 * target/profile.tsv}. {@code .ci/profile} describes the columns, and sums them up.
 */
public final class SuiteProfiler implements BeforeAllCallback {

  private static final double TICKS_PER_SECOND = 100; // the unit of /proc/stat

  private final String suite = System.getProperty("suite.name").replace("primacy-", "");
  private final ControlGroup own =
      new ControlGroup("primacy-tests-%s-%s".formatted(suite, System.getProperty("suite.fork")));

  /** All three are in seconds, and only the difference of two readings has a meaning. */
  private record Reading(double uptime, double idle, double cpu) {}

  @Override
  public void beforeAll(ExtensionContext context) throws IOException {
    if (context.getEnclosingTestClasses().isEmpty()) {
      enterOwnGroup();
      Reading start = read();
      AutoCloseable afterClass = () -> append(context.getRequiredTestClass(), start, read());
      context
          .getStore(ExtensionContext.Namespace.create(SuiteProfiler.class))
          .put(this, afterClass);
    }
  }

  private void enterOwnGroup() {
    try {
      own.enter(Integer.getInteger("suite.weight", 1));
    } catch (IOException e) {
      System.out.println("the CPU time is not measured, because that needs a control group: " + e);
    }
  }

  private Reading read() throws IOException {
    Duration cpu = own.readCpuTime();
    if (Boolean.getBoolean("suite.has.containers")) {
      cpu = cpu.plus(new ControlGroup("docker").readCpuTime());
    }
    String uptime = Files.readString(Path.of("/proc/uptime")).split(" ", -1)[0];
    // The line is "cpu", user, nice, system, idle, iowait, and more.
    String[] ticks = Files.readAllLines(Path.of("/proc/stat")).getFirst().split(" +", -1);
    return new Reading(
        Double.parseDouble(uptime),
        (Long.parseLong(ticks[4]) + Long.parseLong(ticks[5])) / TICKS_PER_SECOND,
        cpu.toMillis() / 1000.0);
  }

  private void append(Class<?> test, Reading start, Reading end) throws IOException {
    String line =
        String.format(
            Locale.ROOT,
            "%s\t%s\t%.1f\t%.1f\t%.1f\t%.1f\t%.1f%n",
            suite,
            test.getSimpleName(),
            start.uptime(),
            start.idle(),
            end.uptime(),
            end.idle(),
            end.cpu() - start.cpu());
    Files.writeString(
        Path.of(System.getProperty("suite.directory"), "profile.tsv"), line, CREATE, APPEND);
  }
}
