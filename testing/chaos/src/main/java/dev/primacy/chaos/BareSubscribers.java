package dev.primacy.chaos;

import dev.primacy.chaos.BareSubscriber.Behaviour;
import dev.primacy.core.cluster.Address;
import dev.primacy.tls.TlsFiles;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslContext;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.StandardSocketOptions;
import java.nio.ByteBuffer;
import java.nio.channels.ByteChannel;
import java.nio.channels.CancelledKeyException;
import java.nio.channels.ClosedSelectorException;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.SocketChannel;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Predicate;

/** Many subscribers on loopback, which one thread serves. */
final class BareSubscribers implements AutoCloseable {
  private static final int PER_ADDRESS = 100;
  private static final Duration PAUSE = Duration.ofMillis(20);
  // The Java client, too, leaves a manager that is silent for so long.
  private static final Duration FIRST_MESSAGE = Duration.ofSeconds(3);
  private static final Duration BETWEEN_ATTEMPTS = Duration.ofSeconds(1);

  private final Selector selector = Selector.open();
  private final ByteBuffer received = ByteBuffer.allocateDirect(64 * 1024);
  // Each has its subscriber attached, and is cancelled when the manager hangs up.
  private final List<SelectionKey> connections = new ArrayList<>();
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

  void add(Address manager, Behaviour behaviour) throws IOException {
    connections.add(connect(connections.size(), manager, behaviour));
  }

  private SelectionKey connect(int number, Address manager, Behaviour behaviour)
      throws IOException {
    SocketChannel socket = SocketChannel.open().setOption(StandardSocketOptions.TCP_NODELAY, true);
    try {
      socket.bind(new InetSocketAddress("127.0.1." + (1 + number / PER_ADDRESS), 0));
      socket.connect(new InetSocketAddress(manager.host(), manager.port()));
      ByteChannel connection = tls.isEmpty() ? socket : new TlsChannel(socket, tls.get());
      BareSubscriber subscriber = new BareSubscriber(connection, behaviour);
      SelectionKey key =
          socket.configureBlocking(false).register(selector, SelectionKey.OP_READ, subscriber);
      selector.wakeup();
      return key;
    } catch (IOException e) {
      socket.close();
      throw e;
    }
  }

  private static BareSubscriber subscriber(SelectionKey connection) {
    return (BareSubscriber) connection.attachment();
  }

  private void run() {
    try {
      while (selector.isOpen()) {
        selector.select(this::read);
      }
    } catch (IOException | ClosedSelectorException | CancelledKeyException e) {
      failure = Optional.of(new IOException(e));
    }
  }

  private void read(SelectionKey key) {
    try {
      subscriber(key).read(received);
      if (subscriber(key).hasDied()) {
        key.interestOps(0);
      }
    } catch (IOException e) {
      failure = Optional.of(e);
      key.cancel();
    }
  }

  /** Waits until all that read know this epoch. Returns when each one learnt of it. */
  List<Long> awaitEpoch(long epoch, Duration limit) throws IOException {
    long deadline = System.nanoTime() + limit.toNanos();
    for (SelectionKey connection : connections) {
      while (subscriber(connection).waitsFor(epoch)) {
        if (!connection.isValid() || deadline - System.nanoTime() < 0) {
          throw new IOException(
              "a subscriber was not told of epoch " + epoch, failure.orElse(null));
        }
        LockSupport.parkNanos(PAUSE.toNanos());
      }
    }
    return connections.stream()
        .map(BareSubscribers::subscriber)
        .filter(BareSubscriber::reads)
        .map(reader -> reader.informed().atMillis())
        .toList();
  }

  /**
   * Gives the subscribers of one manager away. The other's thread serves their next connections.
   */
  void giveAway(Address manager, BareSubscribers other) {
    Predicate<SelectionKey> isAtManager =
        connection -> ((SocketChannel) connection.channel()).socket().getPort() == manager.port();
    connections.stream().filter(isAtManager).forEach(other.connections::add);
    connections.removeIf(isAtManager);
  }

  /** Like {@link #awaitEpoch}, but those that lose their connection go to one of these managers. */
  List<Long> reconnectUntilEpoch(long epoch, List<Address> managers, Duration limit)
      throws IOException {
    long deadline = System.nanoTime() + limit.toNanos();
    while (deadline - System.nanoTime() > 0
        && connections.stream().anyMatch(connection -> subscriber(connection).waitsFor(epoch))) {
      LockSupport.parkNanos(PAUSE.toNanos());
      for (int i = 0; i < connections.size(); i++) {
        if (needsNewConnection(connections.get(i))) {
          reconnect(i, managers.get(i % managers.size()));
        }
      }
    }
    return awaitEpoch(epoch, Duration.ZERO);
  }

  private static boolean needsNewConnection(SelectionKey connection) {
    BareSubscriber subscriber = subscriber(connection);
    return connection.isValid()
        ? subscriber.waitsFor(1) && subscriber.isOlderThan(FIRST_MESSAGE)
        : subscriber.isOlderThan(BETWEEN_ATTEMPTS);
  }

  private void reconnect(int number, Address manager) {
    SelectionKey lost = connections.get(number);
    try {
      lost.channel().close();
      connections.set(number, connect(number, manager, subscriber(lost).behaviour()));
    } catch (IOException e) {
      failure = Optional.of(e); // a crowded port refuses; the next pass tries again
    }
  }

  @Override
  public void close() throws IOException {
    selector.close();
    for (SelectionKey connection : connections) {
      connection.channel().close();
    }
  }
}
