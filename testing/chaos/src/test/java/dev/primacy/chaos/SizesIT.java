package dev.primacy.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.chaos.bench.SizesBench;
import dev.primacy.core.TestPostgres;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine;

/** Runs {@code primacy-bench sizes} at the full sizes. */
@Tag("nightly")
class SizesIT {

  @ParameterizedTest
  @ValueSource(strings = {"FILES", "SESSIONS", "DATABASES", "WAL_FILES"})
  void aLargeNodeSurvivesASwitchoverACrashAndARewind(String size) {
    assertThat(
            new CommandLine(new SizesBench()).execute(size, "--bin-dir=" + TestPostgres.selected()))
        .isZero();
  }
}
