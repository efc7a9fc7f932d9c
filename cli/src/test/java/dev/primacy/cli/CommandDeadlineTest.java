package dev.primacy.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.cli.command.CommandFixture;
import dev.primacy.operatorclient.Exit;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.time.Duration;
import java.util.Collections;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class CommandDeadlineTest extends CommandFixture {
  @Test
  void aSlowInspectionIsNotBegunAgain() {
    manager.inspectForMillis(2_200);

    var _ = run("check", "--wait", "0");

    assertThat(manager.countInspections()).isEqualTo(1);
  }

  @ParameterizedTest
  @ValueSource(strings = {"status", "check --wait 1", "cluster create x"})
  void theTimeoutHoldsForAllSilentManagersTogether(String command) throws IOException {
    var _ = run("status"); // loading the classes takes long on a busy machine
    try (ServerSocket frozen = new ServerSocket(0, 50, InetAddress.getLoopbackAddress())) {
      String managers =
          String.join(",", Collections.nCopies(9, "127.0.0.1:" + frozen.getLocalPort()));
      long began = System.nanoTime();

      int exit = run((command + " --timeout 1 --managers " + managers).split(" ", -1));

      assertThat(Duration.ofNanos(System.nanoTime() - began)).isLessThan(Duration.ofSeconds(7));
      assertThat(exit).isEqualTo(Exit.NO_MANAGER.code());
      assertThat(err()).contains("no manager answers within 1 s");
    }
  }
}
