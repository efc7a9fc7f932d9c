package dev.primacy.ports;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class ConnectionLimitTest {

  private final List<String> log = new ArrayList<>();
  private final ConnectionLimit limit = new ConnectionLimit("api", log::add);

  @Test
  void oneAddressCannotTakeTheConnectionsOfAnother() {
    assertThat(accepted("10.0.0.1", 5000)).isEqualTo(ConnectionLimit.MAX_PER_ADDRESS);
    assertThat(accepted("10.0.0.2", 1)).isEqualTo(1);
    assertThat(log)
        .containsExactly(
            "the api port refuses connections from 10.0.0.1, because too many are open");
  }

  @Test
  void aClosedConnectionMakesRoomForAnother() {
    assertThat(accepted("10.0.0.1", 5000)).isEqualTo(ConnectionLimit.MAX_PER_ADDRESS);
    limit.onClosed(new InetSocketAddress("10.0.0.1", 1));
    assertThat(accepted("10.0.0.1", 5000)).isEqualTo(1);
  }

  @Test
  void manyAddressesTogetherAreLimitedToo() {
    int all = 0;
    for (int host = 0; host < 250; host++) {
      all += accepted("10.0.0." + host, 100);
    }
    assertThat(all).isEqualTo(ConnectionLimit.MAX_TOTAL);
  }

  /** Otherwise many applications could keep the agents out. */
  @Test
  void aNewHostFindsRoomAlthoughManyConnectionsAreOpen() {
    for (int host = 0; host < 10; host++) {
      assertThat(accepted("10.0.0." + host, 100)).isEqualTo(100);
    }
    assertThat(accepted("10.0.0.1", 1)).isZero();
    assertThat(accepted("10.0.0.99", 100)).isEqualTo(ConnectionLimit.MAX_PER_ADDRESS_IF_CROWDED);
  }

  private int accepted(String host, int attempts) {
    int accepted = 0;
    for (int port = 1; port <= attempts; port++) {
      accepted += limit.tryAccept(new InetSocketAddress(host, port)) ? 1 : 0;
    }
    return accepted;
  }
}
