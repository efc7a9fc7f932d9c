package dev.primacy.chaos;

import dev.primacy.chaos.BareSubscriber.Behaviour;
import dev.primacy.core.cluster.Address;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.StandardSocketOptions;
import java.nio.ByteBuffer;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Measures the physical floor for many subscribers: one finished message is written to each socket,
 * without Raft and gRPC, while the cluster is at rest.
 */
final class PlainSocketBroadcast {
  private static final int ROUNDS = 10;

  private PlainSocketBroadcast() {}

  /** Returns the delay of each subscriber in each round, in milliseconds. */
  static List<Long> measure(int subscribers, Duration limit) throws IOException {
    List<SocketChannel> accepted = new ArrayList<>();
    try (ServerSocketChannel server =
            ServerSocketChannel.open()
                .bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
        BareSubscribers all = new BareSubscribers(Optional.empty())) {
      for (int i = 0; i < subscribers; i++) {
        all.add(new Address("127.0.0.1", server.socket().getLocalPort()), Behaviour.READS);
        accepted.add(server.accept().setOption(StandardSocketOptions.TCP_NODELAY, true));
      }
      List<Long> delays = new ArrayList<>();
      for (int epoch = 1; epoch <= ROUNDS; epoch++) {
        ByteBuffer frame = BareSubscriber.frameOf(epoch);
        long begun = WallClock.millis();
        for (SocketChannel socket : accepted) {
          socket.write(frame.rewind());
        }
        all.awaitEpoch(epoch, limit).forEach(at -> delays.add(at - begun));
      }
      return delays;
    } finally {
      for (SocketChannel socket : accepted) {
        socket.close();
      }
    }
  }
}
