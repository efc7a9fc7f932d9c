package dev.primacy.agent.clients.virtualip;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.net.Inet4Address;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class VirtualIpAddressTest {
  @Test
  void theInterfaceIsTheOneOfItsSubnet() throws IOException {
    assertThat(VirtualIpAddress.of(Inet4Address.ofLiteral("127.200.0.9")).device()).isEqualTo("lo");
  }

  @ParameterizedTest
  @CsvSource({"127.0.0.1, is a fixed address", "126.0.0.1, lies in no subnet"})
  void refuses(String address, String why) {
    assertThatThrownBy(() -> VirtualIpAddress.of(Inet4Address.ofLiteral(address)))
        .hasMessageContaining(why);
  }
}
