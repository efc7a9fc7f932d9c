package dev.primacy.benchmarks;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;

/** The short form of {@code primacy-bench fleet}. */
@Tag("nightly")
@Tag("alone")
class FleetBenchIT {

  @Test
  void aThirdOfTenPrimariesIsReplacedAndNoOther() {
    assertThat(new CommandLine(new FleetBench()).execute("--clusters=10", "--trials=1", "--rest=1"))
        .isZero();
  }

  @Test
  void runsWithTls() {
    assertThat(
            new CommandLine(new FleetBench())
                .execute("--tls", "--clusters=1", "--trials=1", "--rest=1"))
        .isZero();
  }
}
