package dev.primacy.pooler.haproxy;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.core.id.Address;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

final class HaProxyConfigurationTest {

  private static final String KEEPALIVES = "option tcpka;srvtcpka-idle 4s;srvtcpka-intvl 2s";

  private static HaProxyConfiguration parse(String lines) {
    return new HaProxyConfiguration(lines.replace("KEEPALIVES", KEEPALIVES).replace(';', '\n'));
  }

  @ParameterizedTest
  @CsvSource({
    // the file, how many lines it lacks
    "listen p, 3",
    "defaults;KEEPALIVES;listen p, 0",
    "listen p;option srvtcpka # srvtcpka-idle 4s, 2",
    "defaults;KEEPALIVES;listen p;no option srvtcpka, 1",
    "defaults;KEEPALIVES;defaults;listen p, 3",
    "listen p;listen q;KEEPALIVES, 3",
    "defaults a;KEEPALIVES;defaults b from a;defaults c;backend p from b, 0"
  })
  void findsTheKeepalivesThatABackendLacks(String file, int missing) {
    assertThat(parse(file).listMissingKeepalives("p")).hasSize(missing);
  }

  @ParameterizedTest
  @CsvSource({
    // the section, the line as it should be
    "server a 10.0.0.1:5432 tcp-ut 1m,",
    "server a fd00::a:5432 tcp-ut 1m,",
    "server a ipv6@pg1:5432 check tcp-ut 10s,",
    "server a pg1:5432, server a ipv4@pg1:5432 ... tcp-ut 10s",
    "server a pg1:5432 tcp-ut 10s, server a ipv4@pg1:5432 ... tcp-ut 10s",
    "default-server tcp-ut 10s;server a 10.0.0.1:5432, server a 10.0.0.1:5432 ... tcp-ut 10s",
    "server a ipv4@a:1 tcp-ut 10s;server b ipv4@b:1, server b ipv4@b:1 ... tcp-ut 10s"
  })
  void findsAServerWithoutAWorkingUserTimeout(String lines, String expected) {
    assertThat(parse("listen p;" + lines).findMissingUserTimeout("p"))
        .isEqualTo(Optional.ofNullable(expected));
  }

  @ParameterizedTest
  @ValueSource(strings = {"primary", "standbys"})
  void theContainersLackNoLimit(String backend) throws IOException {
    HaProxyConfiguration configuration =
        new HaProxyConfiguration(
            Files.readString(Path.of("../packages/src/container/haproxy.cfg")));

    assertThat(configuration.listPorts(backend)).isNotEmpty();
    assertThat(configuration.listMissingKeepalives(backend)).isEmpty();
    assertThat(configuration.findMissingUserTimeout(backend)).isEmpty();
  }

  @Test
  void anOlderFileOfThePlaybookDoesNotStopItsUpgrade() throws IOException {
    String header =
        Files.readAllLines(Path.of("../ansible/roles/pooler/templates/haproxy.cfg.j2")).getFirst();

    assertThat(parse(header + ";listen p;server a pg1:5432").findMissingUserTimeout("p")).isEmpty();
  }

  @Test
  void findsThePortsOfABackendsFrontends() {
    HaProxyConfiguration configuration =
        parse(
            "frontend f;bind :1,ipv4@10.0.0.1:65535 ssl;bind :::3,[::1]:4,:0,:70000;bind /run/socket;default_backend p;"
                + "frontend g;bind :5;default_backend q;backend p");

    assertThat(configuration.listPorts("p"))
        .extracting(Address::toString)
        .containsExactly("0.0.0.0:1", "10.0.0.1:65535", "[::]:3", "[::1]:4");
  }
}
