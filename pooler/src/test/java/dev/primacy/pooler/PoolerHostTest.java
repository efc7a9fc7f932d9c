package dev.primacy.pooler;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.core.id.Address;
import dev.primacy.os.linux.Sysctl;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The addresses are multicast ones, because no host has such an address as its own. */
final class PoolerHostTest {

  @ParameterizedTest
  @CsvSource({
    // where the port listens, a node, what applications use
    "*, localhost, localhost",
    "0.0.0.0, localhost, localhost",
    "::, localhost, localhost",
    "*, 233.252.0.2, THIS-HOST",
    "127.0.0.1, localhost, localhost",
    "233.252.0.100, localhost, 233.252.0.100"
  })
  void namesItsPortAsCertificatesDo(String bound, String node, String expected) throws IOException {
    List<Address> nodes = List.of(new Address("233.252.0.1", 5432), new Address(node, 5432));

    assertThat(PoolerHost.findAddressForClients(new Address(bound, 5000), nodes))
        .contains(new Address(expected.replace("THIS-HOST", Sysctl.HOST.readHostName()), 5000));
  }
}
