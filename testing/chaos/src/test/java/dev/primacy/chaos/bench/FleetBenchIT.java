package dev.primacy.chaos.bench;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.chaos.SetupCommand;
import dev.primacy.localcluster.StartupCacheTraining;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;

/** The short form of {@code primacy-bench fleet}. */
@Tag("nightly")
class FleetBenchIT {

  private static final String PROGRAM = "primacy.program";

  @Test
  void aThirdOfTenPrimariesIsReplacedAndNoOther() {
    assertThat(new CommandLine(new FleetBench()).execute("--clusters=10", "--trials=1", "--rest=1"))
        .isZero();
  }

  /** A benchmark then makes the start-up caches itself, in a cluster that has no certificates. */
  @Test
  void runsWithTlsDirectlyAfterABuild(@TempDir Path withoutCaches) throws IOException {
    Path built = Path.of(System.getProperty(PROGRAM));
    for (String file : List.of("primacy-cli.jar", "classpath", "lib")) {
      SetupCommand.require(
          List.of("cp", "-a", built.resolve(file).toString(), withoutCaches.toString()), "");
    }
    System.setProperty(PROGRAM, withoutCaches.toString());
    try {
      assertThat(
              new CommandLine(new FleetBench())
                  .execute("--tls", "--clusters=1", "--trials=1", "--rest=1"))
          .isZero();
      assertThat(StartupCacheTraining.listCacheFiles(withoutCaches)).allMatch(Files::exists);
    } finally {
      System.setProperty(PROGRAM, built.toString());
    }
  }
}
