package dev.primacy.benchmarks.patroni;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.primacy.benchmarks.fixtures.Timeouts;
import dev.primacy.operatorclient.CommandFailure;
import java.util.List;
import org.junit.jupiter.api.Test;

final class PatroniProgramTest {
  @Test
  void getsItsDefaultTimeoutsOrTheLowestAndStaysSynchronous() {
    assertThat(new PatroniProgram(List.of(), "4.1.4", "", Timeouts.DEFAULT).settings())
        .startsWith("ttl: 30", "loop_wait: 10", "retry_timeout: 10", "primary_start_timeout: 300")
        .contains("synchronous_mode: quorum");
    assertThat(new PatroniProgram(List.of(), "4.1.4", "", Timeouts.LOWEST).settings())
        .startsWith("ttl: 20", "loop_wait: 1", "retry_timeout: 3", "primary_start_timeout: 0")
        .contains("synchronous_mode: quorum");
  }

  @Test
  void aMissingProgramOfPatroniNamesItsPackages() {
    assertThatThrownBy(() -> PatroniProgram.require("no-such-patroni"))
        .isInstanceOf(CommandFailure.class)
        .hasMessageStartingWith("no-such-patroni is not installed: sudo apt-get install patroni");
  }
}
