package dev.primacy.pooler.pgbouncer;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.api.v1.Role;
import dev.primacy.api.v1.Topology;
import dev.primacy.api.v1.TopologyNode;
import dev.primacy.core.id.Address;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class ReaderChoiceTest {

  /** Each word describes one of the nodes a, b and c. A number is a lag, whose limit is 100. */
  @ParameterizedTest
  @CsvSource(
      textBlock =
          """
          # nodes,             falls back, current, after seconds, choice
          primary 9 5,         false, none, 0, c
          primary 5 5,         false, none, 0, b
          primary unknown 5,   false, none, 0, c
          primary 100 0,       false, b,    9, b
          primary unknown 0,   false, b,    9, b
          primary 101 0,       false, b,    4, b
          primary 101 0,       false, b,    5, c
          primary down 0,      false, b,    4, b
          primary down 0,      false, b,    5, c
          down chosen 0,       false, b,    0, c
          down primary 0,      false, b,    0, c
          down primary down,   false, b,    0, none
          primary down 101,    false, b,    5, none
          primary down 101,    true,  b,    5, a
          primary down 100,    true,  a,    0, c
          """)
  void choosesTheServer(
      String nodes, boolean fallsBack, String current, int seconds, String expected) {
    assertThat(choose(createChoice(fallsBack), nodes, current, seconds)).isEqualTo(expected);
  }

  @Test
  void theGracePeriodBeginsWhenTheServerLastQualified() {
    ReaderChoice choice = createChoice(false);

    assertThat(choose(choice, "primary 0 0", "b", 60)).isEqualTo("b");
    assertThat(choose(choice, "primary down 0", "b", 64)).isEqualTo("b");
    assertThat(choose(choice, "primary down 0", "b", 65)).isEqualTo("c");
    assertThat(choose(choice, "primary down 0", "b", 66)).as("before the move").isEqualTo("c");
  }

  private static ReaderChoice createChoice(boolean fallsBack) {
    return new ReaderChoice(
        new ReaderSettings(Path.of("readers.ini"), 100, fallsBack, Duration.ofSeconds(5)), 0);
  }

  private static String choose(ReaderChoice choice, String nodes, String current, int seconds) {
    Topology.Builder topology = Topology.newBuilder();
    for (String word : nodes.split(" ", -1)) {
      String name = Character.toString('a' + topology.getNodesCount());
      TopologyNode.Builder node =
          topology.addNodesBuilder().setName(name).setAddress(name + ":5432");
      node.setMayServeReads(!word.equals("down"));
      node.setRole(
          switch (word) {
            case "primary" -> Role.ROLE_PRIMARY;
            case "chosen" -> Role.ROLE_UNKNOWN;
            default -> Role.ROLE_STANDBY;
          });
      if (word.matches("\\d+")) {
        node.setLagBytes(Long.parseLong(word));
      }
    }
    return choice
        .choose(
            topology.build(),
            address -> address.host().equals(current),
            Duration.ofSeconds(seconds).toNanos())
        .map(Address::host)
        .orElse("none");
  }
}
