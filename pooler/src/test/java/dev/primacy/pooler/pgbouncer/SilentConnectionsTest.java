package dev.primacy.pooler.pgbouncer;

import static org.assertj.core.api.Assertions.assertThat;

import dev.primacy.os.linux.Sockets.TcpConnection;
import dev.primacy.os.linux.Sockets.Unanswered;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class SilentConnectionsTest {

  private static final InetSocketAddress SERVER =
      new InetSocketAddress(InetAddress.getLoopbackAddress(), 5432);
  private static final TcpConnection CONNECTION = new TcpConnection(40000, SERVER);

  /** Each digit is the count of unanswered packets at one look, from the first second on. */
  @ParameterizedTest
  @CsvSource({
    // what happens, packets, are they probes, new connections work from, dead at, unreached at
    "forgotten while it sends, 2344445555556666, false, 0, 10, 0",
    "forgotten while it awaits an answer, 0001122334455667, true, 0, 10, 0",
    "a stall of 15 s, 2344445555556666666666666000, false, 15, 0, 10",
    "a stall of 15 s on an idle connection, 00011223344556670000, true, 15, 0, 10",
    "a firewall that restarts for 8 s, 2344445555556666, false, 8, 13, 0",
    "the way to the server is cut, 23444455555566666666666677777777, false, 99, 30, 10",
    "a lossy link, 1212121212121212121212, false, 0, 0, 0",
    "a slow query, 0000000000000000, true, 0, 0, 0"
  })
  void aConnectionIsDeadOnlyIfItStaysSilentWhileNewOnesWork(
      String what, String packets, boolean areProbes, int worksFrom, int deadAt, int unreachedAt) {
    var silent = new SilentConnections();
    Map<InetSocketAddress, Long> reachedAt = new HashMap<>();
    int firstDead = 0;
    int firstUnreached = 0;

    for (int second = 1; second <= packets.length() && firstDead == 0; second++) {
      int count = packets.charAt(second - 1) - '0';
      var unanswered = areProbes ? new Unanswered(0, count) : new Unanswered(count, 0);
      long now = Duration.ofSeconds(second).toNanos();
      silent.update(count == 0 ? Map.of() : Map.of(CONNECTION, unanswered), reachedAt, now);
      if (second >= worksFrom) {
        silent.listUnreached(false).forEach(server -> reachedAt.put(server, now));
      }
      firstDead = silent.findIfDead(CONNECTION).isPresent() ? second : 0;
      if (firstUnreached == 0 && !silent.listUnreached(true).isEmpty()) {
        firstUnreached = second;
      }
    }

    assertThat(firstDead).as(what).isEqualTo(deadAt);
    assertThat(firstUnreached).as(what).isEqualTo(unreachedAt);
  }
}
