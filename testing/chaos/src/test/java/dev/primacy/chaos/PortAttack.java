package dev.primacy.chaos;

import static java.nio.charset.StandardCharsets.US_ASCII;

import dev.primacy.core.id.Address;
import dev.primacy.localcluster.LocalClusterLayout;
import dev.primacy.ports.ConnectionLimit;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Random;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;

/**
 * Strangers without a certificate who connect to every port again and again, from an address of
 * their own, and keep as many connections as they can. Some say nothing, the others random bytes,
 * the beginning of a TLS handshake, HTTP/2 without TLS, or an endless HTTP header.
 */
final class PortAttack implements AutoCloseable {

  /** The connections that each stranger keeps: far more than a manager could bear. */
  static final int CONNECTIONS = 1500;

  private static final String ORIGIN = "127.0.0.66";
  private static final byte[] CLIENT_HELLO = {22, 3, 1, 0, (byte) 248, 1, 0, 0, (byte) 244, 3, 3};
  private static final byte[] HTTP2 = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n".getBytes(US_ASCII);
  private static final byte[] HEADER = "GET /metrics HTTP/1.1\r\nEndless: ".getBytes(US_ASCII);
  // They come without a pause. A port closes most others at once, so on a slow machine those
  // would never reach its limit.
  private static final int FIRST_SILENT = 3 * ConnectionLimit.MAX_PER_ADDRESS;
  private static final int NOISE = 2000;
  private static final long FIRST_PACE = 1_000_000;
  private static final long PACE = 20_000_000;

  private final List<Thread> foreignStandbys = new ArrayList<>();
  private volatile boolean ended;

  private PortAttack() {}

  static PortAttack on(LocalClusterLayout plan) {
    PortAttack attack = new PortAttack();
    Stream.concat(
            plan.managers().stream().flatMap(m -> Stream.of(m.api(), m.raft(), m.http())),
            plan.nodes().stream().map(LocalClusterLayout.PlannedNode::http))
        .forEach(
            port -> attack.foreignStandbys.add(Thread.startVirtualThread(() -> attack.run(port))));
    return attack;
  }

  private void run(Address port) {
    Random random = new Random(port.port());
    Deque<Socket> kept = new ArrayDeque<>();
    while (!ended) {
      try {
        kept.add(connect(port, kept.size() < FIRST_SILENT ? new byte[0] : words(random)));
      } catch (IOException e) {
        // refused or closed: just go on
      }
      if (kept.size() >= FIRST_SILENT) {
        LockSupport.parkNanos(kept.size() < CONNECTIONS ? FIRST_PACE : PACE);
      }
      if (kept.size() > CONNECTIONS) {
        close(kept.remove());
      }
    }
    kept.forEach(PortAttack::close);
  }

  private static Socket connect(Address port, byte[] words) throws IOException {
    Socket socket = new Socket();
    try {
      socket.bind(new InetSocketAddress(InetAddress.ofLiteral(ORIGIN), 0));
      socket.connect(new InetSocketAddress(port.host(), port.port()), 100);
      socket.getOutputStream().write(words);
      return socket;
    } catch (IOException e) {
      socket.close();
      throw e;
    }
  }

  private static byte[] words(Random random) {
    byte[] noise = new byte[random.nextInt(NOISE)];
    random.nextBytes(noise);
    return switch (random.nextInt(5)) {
      case 0 -> new byte[0];
      case 1 -> CLIENT_HELLO;
      case 2 -> HTTP2;
      case 3 -> HEADER;
      default -> noise;
    };
  }

  private static void close(Socket socket) {
    try {
      socket.close();
    } catch (IOException e) {
      // it is gone anyway
    }
  }

  @Override
  public void close() {
    ended = true; // each stranger then closes its connections
  }
}
