package dev.primacy.manager;

import dev.primacy.api.v1.TopologyServiceGrpc;
import dev.primacy.api.v1.WatchTopologyRequest;
import dev.primacy.api.v1.WatchTopologyResponse;
import io.grpc.ManagedChannel;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.ClientCallStreamObserver;
import io.grpc.stub.ClientResponseObserver;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** A subscriber that reads only as many messages as the test allows. */
public final class WatchingClient implements AutoCloseable {

  public static final int WINDOW = 4096;

  private static final long SOON_NANOS = 20_000_000_000L;

  private final ManagedChannel channel;
  private final CompletableFuture<ClientCallStreamObserver<WatchTopologyRequest>> call =
      new CompletableFuture<>();
  // Guarded by this.
  private final List<String> received = new ArrayList<>();
  private int heartbeats;
  private String address = "";

  /**
   * @param atFirst how many messages it reads before {@link #readOn} is called
   */
  public WatchingClient(int port, int atFirst) {
    channel =
        NettyChannelBuilder.forAddress("127.0.0.1", port)
            .usePlaintext()
            .flowControlWindow(WINDOW)
            .build();
    TopologyServiceGrpc.newStub(channel)
        .watch(WatchTopologyRequest.getDefaultInstance(), new Reader(atFirst));
  }

  private final class Reader
      implements ClientResponseObserver<WatchTopologyRequest, WatchTopologyResponse> {

    private final int atFirst;

    Reader(int atFirst) {
      this.atFirst = atFirst;
    }

    @Override
    public void beforeStart(ClientCallStreamObserver<WatchTopologyRequest> started) {
      call.complete(started);
      started.disableAutoRequestWithInitial(atFirst);
    }

    @Override
    public void onNext(WatchTopologyResponse message) {
      synchronized (WatchingClient.this) {
        if (message.hasTopology()) {
          address = message.getTopology().getNodes(1).getAddress();
          received.add(address);
          WatchingClient.this.notifyAll();
        } else {
          heartbeats++;
        }
      }
    }

    @Override
    public void onError(Throwable failure) {}

    @Override
    public void onCompleted() {}
  }

  public void readOn() {
    call.join().request(Integer.MAX_VALUE);
  }

  /** Returns the address of node b in each topology that was received. */
  public synchronized List<String> addresses() {
    return List.copyOf(received);
  }

  public synchronized int heartbeats() {
    return heartbeats;
  }

  /** Waits until the last received address of node b is {@code expected}. */
  public synchronized void awaitAddress(String expected) throws InterruptedException {
    long deadline = System.nanoTime() + SOON_NANOS;
    while (!address.equals(expected)) {
      long left = (deadline - System.nanoTime()) / 1_000_000;
      if (left <= 0) {
        throw new AssertionError(
            "was told %d times, last of %.20s, not of %s"
                .formatted(received.size(), address, expected));
      }
      wait(left);
    }
  }

  @Override
  public void close() {
    channel.shutdownNow();
  }
}
