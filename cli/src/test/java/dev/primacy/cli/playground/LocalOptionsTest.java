package dev.primacy.cli.playground;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

final class LocalOptionsTest {

  @Test
  void withoutPostgresqlTheMessageNamesTheCommandThatInstallsIt() {
    assertThat(LocalOptions.buildMissingPostgresFailure())
        .hasMessageContaining("PostgreSQL 15 to 19 is missing")
        .hasMessageContaining("sudo apt-get install postgresql")
        .hasMessageContaining("--bin-dir");
  }
}
