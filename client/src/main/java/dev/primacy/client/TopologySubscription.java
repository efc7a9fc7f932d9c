package dev.primacy.client;

import dev.primacy.api.v1.TopologyServiceGrpc;
import dev.primacy.api.v1.WatchTopologyRequest;
import dev.primacy.api.v1.WatchTopologyResponse;
import io.grpc.ChannelCredentials;
import io.grpc.Grpc;
import io.grpc.ManagedChannel;
import io.grpc.stub.ClientCallStreamObserver;
import io.grpc.stub.ClientResponseObserver;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * A subscription to topology changes at one manager. It passes all its events to the owner's
 * thread.
 */
final class TopologySubscription {

  /**
   * Receives the subscription's events on the owner's thread. Events may still arrive after the
   * owner has closed the subscription, and the owner has to ignore them.
   */
  interface Owner {
    void onResponse(TopologySubscription stream, WatchTopologyResponse response);

    void onEnded(TopologySubscription stream, String why, @Nullable Throwable cause);
  }

  private final String manager;
  private final ManagedChannel channel;

  private TopologySubscription(String manager, ManagedChannel channel) {
    this.manager = manager;
    this.channel = channel;
  }

  /**
   * @param thread runs the owner's methods
   */
  static TopologySubscription open(
      String manager,
      ChannelCredentials credentials,
      WatchTopologyRequest request,
      Owner owner,
      Executor thread) {
    // Loaded first, so that an error in the libraries leaves no channel open.
    var unused = TopologyServiceGrpc.getWatchMethod();
    ManagedChannel channel =
        Grpc.newChannelBuilder("dns:///" + manager, credentials)
            .proxyDetector(address -> null) // the JDBC driver ignores https.proxyHost too
            .directExecutor()
            .build();
    TopologySubscription stream = new TopologySubscription(manager, channel);
    TopologyServiceGrpc.newStub(channel).watch(request, stream.new Observer(owner, thread));
    return stream;
  }

  String manager() {
    return manager;
  }

  void close() {
    channel.shutdownNow();
  }

  /**
   * Requests the next message only when the last one was processed, so that no messages pile up.
   */
  private final class Observer
      implements ClientResponseObserver<WatchTopologyRequest, WatchTopologyResponse> {

    private final Owner owner;
    private final Executor thread;
    private @Nullable ClientCallStreamObserver<WatchTopologyRequest> call;

    Observer(Owner owner, Executor thread) {
      this.owner = owner;
      this.thread = thread;
    }

    @Override
    public void beforeStart(ClientCallStreamObserver<WatchTopologyRequest> started) {
      call = started;
      started.disableAutoRequestWithInitial(1);
    }

    @Override
    public void onNext(WatchTopologyResponse response) {
      thread.execute(() -> {
        owner.onResponse(TopologySubscription.this, response);
        if (call != null) {
          call.request(1);
        }
      });
    }

    @Override
    public void onError(Throwable failure) {
      String why = String.valueOf(failure.getMessage()).lines().findFirst().orElse("");
      thread.execute(() -> owner.onEnded(TopologySubscription.this, why, failure));
    }

    @Override
    public void onCompleted() {
      thread.execute(() -> owner.onEnded(TopologySubscription.this, "the manager hung up", null));
    }
  }
}
