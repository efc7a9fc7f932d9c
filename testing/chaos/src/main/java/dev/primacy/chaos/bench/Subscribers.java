package dev.primacy.chaos.bench;

import dev.primacy.api.ConnectionSecurity;
import dev.primacy.api.v1.TopologyServiceGrpc;
import dev.primacy.api.v1.WatchTopologyRequest;
import dev.primacy.api.v1.WatchTopologyResponse;
import dev.primacy.core.id.Address;
import dev.primacy.os.WallClock;
import dev.primacy.tls.TlsFiles;
import io.grpc.Attributes;
import io.grpc.ChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.ClientCallStreamObserver;
import io.grpc.stub.ClientResponseObserver;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/**
 * Many gRPC clients that follow the topology, each on a connection of its own. {@code
 * TopologyClient} would need a thread for each, and cannot choose its local address.
 */
final class Subscribers implements AutoCloseable {
  // A manager limits the handshakes from one address.
  private static final int PER_ADDRESS = 100;
  private static final Duration POLL = Duration.ofMillis(20);
  private static final int LONGEST_INTERVAL_MILLIS = 1000;

  /**
   * What a subscriber knows, and since when.
   *
   * @param hasMoved whether it has changed its manager since the epoch before
   */
  record Informed(long epoch, long atMillis, boolean hasMoved) {}

  private final List<Address> managers;
  private final ChannelCredentials credentials;
  private final List<Subscriber> all = new ArrayList<>();
  private final ScheduledExecutorService reconnects =
      new ScheduledThreadPoolExecutor(1, new ThreadPoolExecutor.DiscardPolicy());

  Subscribers(List<Address> managers, Optional<TlsFiles> certificate) {
    this.managers = managers;
    credentials = ConnectionSecurity.createChannelCredentials(certificate);
  }

  /** Connects one more subscriber, to each manager in turn. */
  void add(boolean reads) {
    all.add(new Subscriber(all.size(), reads));
    all.getLast().connect();
  }

  /** Waits until all that read know this epoch. */
  List<Informed> awaitEpoch(long epoch, Duration limit) throws IOException {
    long deadline = System.nanoTime() + limit.toNanos();
    List<Subscriber> readers = all.stream().filter(subscriber -> subscriber.reads).toList();
    for (Subscriber reader : readers) {
      while (reader.informed.epoch() < epoch) {
        if (deadline - System.nanoTime() < 0) {
          throw new IOException("a subscriber was not told of epoch " + epoch, reader.failure);
        }
        LockSupport.parkNanos(POLL.toNanos());
      }
    }
    return readers.stream().map(reader -> reader.informed).toList();
  }

  @Override
  public void close() {
    reconnects.shutdownNow();
    reconnects.close();
    all.forEach(Subscriber::disconnect);
  }

  /** One client. If its call ends, it goes to another manager after a random pause. */
  private final class Subscriber
      implements ClientResponseObserver<WatchTopologyRequest, WatchTopologyResponse> {
    private final InetSocketAddress local;
    private final boolean reads;
    private int manager;
    private volatile Optional<ManagedChannel> channel = Optional.empty();
    private volatile Informed informed = new Informed(0, 0, false);
    private volatile @Nullable Throwable failure;

    Subscriber(int number, boolean reads) {
      this.local = new InetSocketAddress("127.0.1." + (1 + number / PER_ADDRESS), 0);
      this.reads = reads;
      this.manager = number % managers.size();
    }

    void connect() {
      Address address = managers.get(manager);
      channel =
          Optional.of(
              NettyChannelBuilder.forAddress(
                      new InetSocketAddress(address.host(), address.port()), credentials)
                  .localSocketPicker(
                      new NettyChannelBuilder.LocalSocketPicker() {
                        @Override
                        public SocketAddress createSocketAddress(
                            SocketAddress remote, Attributes attributes) {
                          return local;
                        }
                      })
                  .directExecutor()
                  .build());
      TopologyServiceGrpc.newStub(channel.orElseThrow())
          .watch(WatchTopologyRequest.getDefaultInstance(), this);
    }

    void disconnect() {
      channel.ifPresent(ManagedChannel::shutdownNow);
    }

    @Override
    public void beforeStart(ClientCallStreamObserver<WatchTopologyRequest> call) {
      call.disableAutoRequestWithInitial(reads ? Integer.MAX_VALUE : 0);
    }

    @Override
    public void onNext(WatchTopologyResponse message) {
      long epoch = message.getTopology().getEpoch();
      if (epoch > informed.epoch()) {
        informed = new Informed(epoch, WallClock.millis(), failure != null);
        failure = null;
      }
    }

    @Override
    public void onError(Throwable why) {
      failure = why;
      disconnect();
      ThreadLocalRandom random = ThreadLocalRandom.current();
      manager = (manager + random.nextInt(1, managers.size())) % managers.size();
      var _ =
          reconnects.schedule(
              this::connect, random.nextInt(LONGEST_INTERVAL_MILLIS), TimeUnit.MILLISECONDS);
    }

    @Override
    public void onCompleted() {
      onError(new IOException("the manager ended the call"));
    }
  }
}
