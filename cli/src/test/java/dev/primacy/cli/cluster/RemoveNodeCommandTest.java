package dev.primacy.cli.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.cli.FakeOperators;
import dev.primacy.cli.command.CommandFixture;
import org.junit.jupiter.api.Test;

final class RemoveNodeCommandTest extends CommandFixture {

  @Test
  void aHarmlessRemovalNeedsNoConfirmation() {
    assertThat(run("remove-node", "n3")).isZero();
    assertThat(out()).isEqualTo("n3 was removed from orders\n");
    assertThat(manager.lastRequest()).doesNotContain("confirmed");
  }

  @Test
  void showsTheRiskAndConfirmsNothingByItself() {
    assertThat(run("remove-node", FakeOperators.NEEDED_NODE)).isEqualTo(2);
    assertThat(err()).contains("warning: this weakens durability", "needs --yes");
    assertThat(manager.lastRequest()).doesNotContain("confirmed");
  }

  @Test
  void yesConfirms() {
    assertThat(run("remove-node", FakeOperators.NEEDED_NODE, "--yes")).isZero();
    assertThat(manager.lastRequest()).contains("confirmed: true");
  }
}
