package dev.primacy.agent.local;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.platform.engine.discovery.DiscoverySelectors.selectClass;
import static org.junit.platform.engine.discovery.DiscoverySelectors.selectMethod;

import java.io.IOException;
import java.io.PrintStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.launcher.LauncherDiscoveryRequest;
import org.junit.platform.launcher.TagFilter;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;

/**
 * The JVM that {@link OrdinaryUser} starts. It runs each test class that its input names, and
 * writes a file of that name with one line per test.
 */
final class OrdinaryUserRun {

  static final String PASSED = "passed";

  private OrdinaryUserRun() {}

  public static void main(String[] arguments) throws IOException {
    for (String selection = IO.readln(); selection != null; selection = IO.readln()) {
      run(selection, "unfinished");
      Files.move(Path.of("unfinished"), Path.of(selection));
    }
  }

  private static void run(String selection, String file) throws IOException {
    LauncherDiscoveryRequest request =
        LauncherDiscoveryRequestBuilder.request()
            .selectors(selection.contains("#") ? selectMethod(selection) : selectClass(selection))
            // Otherwise the tests of a higher level would run too, and nobody would see the result.
            .filters(TagFilter.includeTags(System.getProperty("it.tags")))
            .build();
    try (PrintStream report = new PrintStream(file, UTF_8)) {
      LauncherFactory.create().execute(request, new Reporter(report));
    }
  }

  private record Reporter(PrintStream report) implements TestExecutionListener {

    @Override
    public void executionFinished(TestIdentifier test, TestExecutionResult result) {
      String text =
          result
              .getThrowable()
              .map(Reporter::text)
              .orElse(
                  result.getStatus() == TestExecutionResult.Status.SUCCESSFUL ? PASSED : "aborted");
      report.println(test.getUniqueId() + "\t" + text.replace("\n", "\u0001"));
      if (!test.isTest() && result.getThrowable().isPresent()) {
        System.err.println(text);
      }
    }

    private static String text(Throwable thrown) {
      StringWriter text = new StringWriter();
      thrown.printStackTrace(new PrintWriter(text));
      return text.toString();
    }
  }
}
