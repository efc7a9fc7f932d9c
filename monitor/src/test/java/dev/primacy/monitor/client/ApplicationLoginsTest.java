package dev.primacy.monitor.client;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.InetAddress;
import java.net.SocketException;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class ApplicationLoginsTest {

  @ParameterizedTest(name = "{0}")
  @CsvSource({
    "the same interface, 127.0.0.1, 127.0.0.1, true",
    "another one, 203.0.113.77, 127.0.0.1, false",
    "behind NAT, 127.0.0.1, 203.0.113.77, true"
  })
  void aLoginCountsOnlyOnTheInterfaceForClients(
      String why, String own, String forClients, boolean counts) throws SocketException {
    assertThat(
            ApplicationLogins.isOnClientsInterface(
                InetAddress.ofLiteral(own), List.of(InetAddress.ofLiteral(forClients))))
        .as(why)
        .isEqualTo(counts);
  }
}
