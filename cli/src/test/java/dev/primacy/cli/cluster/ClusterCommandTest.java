package dev.primacy.cli.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.cli.command.CommandFixture;
import org.junit.jupiter.api.Test;

final class ClusterCommandTest extends CommandFixture {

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
