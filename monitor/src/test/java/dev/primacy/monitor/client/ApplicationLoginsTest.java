package dev.primacy.monitor.client;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class ApplicationLoginsTest {

  @ParameterizedTest(name = "{0}")
  @CsvSource({
    "the same interface, eth0, eth0, true",
    "the bridge of a container, docker0, eth0, false",
    "behind NAT, eth0, '', true",
    "the host name leads to the loopback interface, eth0, lo, true"
  })
  void aLoginCountsOnlyOnTheInterfaceForClients(
      String why, String ofLogin, String ofClients, boolean counts) {
    List<String> forClients = ofClients.isEmpty() ? List.of() : List.of(ofClients);
    assertThat(ApplicationLogins.isOnClientsInterface(List.of(ofLogin), forClients))
        .as(why)
        .isEqualTo(counts);
  }
}
