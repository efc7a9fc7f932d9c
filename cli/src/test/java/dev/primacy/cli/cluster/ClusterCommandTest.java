package dev.primacy.cli.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.cli.command.CommandFixture;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class ClusterCommandTest extends CommandFixture {

  @Test
  void createTakesAFileAndKeysThatOverrideIt(@TempDir Path directory) throws IOException {
    Path file =
        Files.writeString(directory.resolve("f"), "failover: {delay: 5s, max_data_loss: 1MB}");
    assertThat(run("cluster", "create", "x", "-f", file.toString(), "failover.delay=9s")).isZero();
    assertThat(manager.lastRequest()).contains("\"1MB\"", "\"9s\"").doesNotContain("\"5s\"");
    assertThat(out()).startsWith("cluster x is created");
  }

  @Test
  void anOptionOfCreateLeadsToItsKey() {
    assertThat(run("cluster", "create", "x", "--max-failovers", "2")).isEqualTo(2);
    assertThat(run("cluster", "create", "--async", "x")).isEqualTo(2);
    assertThat(err()).contains("failover.max_in_a_row=N", "synchronous.standbys=0");
    assertThat(manager.lastRequest()).isEmpty();
  }

  @Test
  void deleteNeedsTheNameAndAConfirmation() {
    assertThat(run("cluster", "delete", "--yes")).isEqualTo(2);
    assertThat(run("cluster", "delete", "orders")).isEqualTo(2);
    assertThat(err()).contains("needs --yes");
  }

  @Test
  void deleteSaysWhereTheDataStay() {
    assertThat(run("cluster", "delete", "orders", "--yes")).isZero();
    assertThat(out()).contains("orders is deleted", "data on n1 are untouched");
  }
}
