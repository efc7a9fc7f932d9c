package dev.primacy.benchmarks;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.core.TestPostgres;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;

/** Tests the bounds on what Primacy asks of a cluster without clients. */
@Tag("nightly")
@Tag("alone")
class IdleClusterIT {
  @Test
  void thePrimaryGetsFewStatementsAndLogsLittle() {
    assertThat(new CommandLine(new IdleBench()).execute("--bin-dir=" + TestPostgres.selected()))
        .isZero();
  }
}
