package dev.primacy.chaos;

import dev.primacy.core.cluster.Address;
import dev.primacy.tls.TlsFiles;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslContext;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.StandardSocketOptions;
import java.nio.ByteBuffer;
import java.nio.channels.ByteChannel;
import java.nio.channels.ClosedSelectorException;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.SocketChannel;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.locks.LockSupport;

/** Many subscribers on loopback, which one thread serves. */
final class BareSubscribers implements AutoCloseable {
  private static final int PER_ADDRESS = 100;

  private final Selector selector = Selector.open();
  private final ByteBuffer received = ByteBuffer.allocateDirect(64 * 1024);
  private final List<SocketChannel> sockets = new ArrayList<>();
  private final List<BareSubscriber> readers = new ArrayList<>();
  private final Optional<SslContext> tls;
  private volatile Optional<IOException> failure = Optional.empty();

  /**
   * @param certificate empty for connections without TLS
   */
  BareSubscribers(Optional<TlsFiles> certificate) throws IOException {
    tls =
        certificate.isEmpty()
            ? Optional.empty()
            : Optional.of(TlsChannel.context(certificate.get()));
    Thread.ofPlatform().name("subscribers").daemon().start(this::run);
  }

  void add(Address manager, boolean reads) throws IOException {
    SocketChannel socket = SocketChannel.open().setOption(StandardSocketOptions.TCP_NODELAY, true);
    sockets.add(socket);
    socket.bind(new InetSocketAddress("127.0.1." + (1 + sockets.size() / PER_ADDRESS), 0));
    socket.connect(new InetSocketAddress(manager.host(), manager.port()));
    ByteChannel connection = tls.isEmpty() ? socket : new TlsChannel(socket, tls.get());
    BareSubscriber subscriber = new BareSubscriber(connection, reads);
    socket.configureBlocking(false).register(selector, SelectionKey.OP_READ, subscriber);
    selector.wakeup();
    if (reads) {
      readers.add(subscriber);
    }
  }

  private void run() {
    try {
      while (selector.isOpen()) {
        selector.select(this::read);
      }
    } catch (IOException | ClosedSelectorException e) {
      failure = Optional.of(new IOException(e));
    }
  }

  private void read(SelectionKey key) {
    try {
      ((BareSubscriber) key.attachment()).read(received);
    } catch (IOException e) {
      failure = Optional.of(e);
      key.cancel();
    }
  }

  /** Waits until all that read know this epoch. Returns when each one learnt of it. */
  List<Long> awaitEpoch(long epoch, Duration limit) throws IOException {
    long deadline = System.nanoTime() + limit.toNanos();
    for (BareSubscriber reader : readers) {
      while (reader.informed().epoch() < epoch) {
        if (failure.isPresent() || deadline - System.nanoTime() < 0) {
          throw new IOException(
              "a subscriber was not told of epoch " + epoch, failure.orElse(null));
        }
        LockSupport.parkNanos(Duration.ofMillis(20).toNanos());
      }
    }
    return readers.stream().map(reader -> reader.informed().atMillis()).toList();
  }

  @Override
  public void close() throws IOException {
    selector.close();
    for (SocketChannel socket : sockets) {
      socket.close();
    }
  }
}
