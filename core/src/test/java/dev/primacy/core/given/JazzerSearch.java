package dev.primacy.core.given;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/**
 * Lets Jazzer search for input that breaks a parser. It follows the coverage of the code, so it
 * gets further than random damage. Jazzer can start only once in a JVM, so {@code make fuzz} runs
 * each test on its own.
 */
public final class JazzerSearch {

  private static Consumer<byte[]> parser = _ -> {};

  private JazzerSearch() {}

  /** Jazzer calls this method by its name. */
  public static void fuzzerTestOneInput(byte[] input) {
    parser.accept(input);
  }

  static void run(Consumer<byte[]> tested, Duration time, byte[]... valid) {
    parser = tested;
    try {
      Path corpus = Files.createTempDirectory(Path.of("target"), "corpus");
      for (int i = 0; i < valid.length; i++) {
        Files.write(corpus.resolve("valid-" + i), valid[i]);
      }
      System.setProperty("jazzer.target_class", JazzerSearch.class.getName());
      System.setProperty("jazzer.instrumentation_includes", "dev.primacy.**");
      System.setProperty("jazzer.reproducer_path", "target");
      List<String> arguments =
          new ArrayList<>(
              List.of(
                  "jazzer",
                  "-max_total_time=" + time.toSeconds(),
                  "-artifact_prefix=target/",
                  corpus.toString()));
      // Only the Maven profile `jazzer` puts this class on the class path.
      Object exit =
          Class.forName("com.code_intelligence.jazzer.driver.Driver")
              .getMethod("start", List.class, boolean.class)
              .invoke(null, arguments, false);
      assertThat(exit).as("Jazzer's exit code").isEqualTo(0);
    } catch (IOException | ReflectiveOperationException e) {
      throw new IllegalStateException("Jazzer does not start", e);
    }
  }
}
