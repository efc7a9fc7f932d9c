package dev.primacy.manager;

import static dev.primacy.core.given.ClusterBuilder.aCluster;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.primacy.api.v1.TopologyServiceGrpc;
import dev.primacy.api.v1.WatchTopologyRequest;
import dev.primacy.api.v1.WatchTopologyResponse;
import dev.primacy.consensus.LogStatus;
import dev.primacy.core.cluster.ManagerId;
import dev.primacy.core.cluster.NodeSettings;
import dev.primacy.core.given.ClusterBuilder;
import io.grpc.BindableService;
import io.grpc.ManagedChannel;
import io.grpc.MethodDescriptor;
import io.grpc.ServerServiceDefinition;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.ServerCalls;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests subscribers over real streams. The test can block the thread that pushes to them. */
final class TopologyPublisherTest {

  private static final Duration SOON = Duration.ofSeconds(20);
  private static final int CHANGES = 300;
  // So large that the network buffers hold only a few dozen of them.
  private static final String LARGE = "x".repeat(100_000);

  private final ClusterBuilder cluster = aCluster().withPrimary("a").withStandby("b");
  // Subscribers still leave after a test has ended.
  private final ScheduledThreadPoolExecutor pusher =
      new ScheduledThreadPoolExecutor(1, new ThreadPoolExecutor.DiscardPolicy());
  private final AtomicLong nanoTime = new AtomicLong();
  private final TopologyPublisher publisher =
      new TopologyPublisher(
          new ManagerId("m1"), TopologyPublisherTest::log, () -> pusher, nanoTime::get);
  private LoopbackServer server;
  private ManagedChannel channel;

  @BeforeEach
  void serve() throws IOException {
    publish();
    server = new LoopbackServer(publisher);
    channel = NettyChannelBuilder.forAddress("127.0.0.1", server.port()).usePlaintext().build();
  }

  @AfterEach
  void stop() {
    channel.shutdownNow();
    server.close();
    publisher.close();
    pusher.shutdownNow();
  }

  @Test
  void aSubscriberIsToldOfEachChange() throws Exception {
    try (WatchingClient client = new WatchingClient(server.port(), Integer.MAX_VALUE)) {
      client.awaitAddress("b.example:5432");
      change("elsewhere:1");
      client.awaitAddress("elsewhere:1");
    }
  }

  @Test
  void oneThatDoesNotReadIsSentTheNewestWhenItDoesAndLittleOfWhatWasBetween() throws Exception {
    try (WatchingClient client = new WatchingClient(server.port(), 1)) {
      client.awaitAddress("b.example:5432");
      for (int i = 0; i < CHANGES; i++) {
        change(i + LARGE);
        settle();
      }
      change("newest:1");
      settle();
      client.readOn();
      client.awaitAddress("newest:1");
      assertThat(client.addresses().size()).as("of %d changes", CHANGES).isLessThan(CHANGES / 3);
    }
  }

  @Test
  void whatIsPublishedWhileThePushingThreadIsBusyIsOneThingToDo() throws Exception {
    subscribe(1);
    CountDownLatch busy = blockThread();
    for (int i = 0; i < CHANGES; i++) {
      change("b:" + i);
    }
    assertThat(pusher.getQueue()).hasSizeLessThan(CHANGES / 10);
    busy.countDown();
  }

  @Test
  void afterALongRoundOnlyAChangeOfThePrimaryIsSentAtOnce() throws Exception {
    subscribe(TopologySender.BATCH);
    try (WatchingClient client = new WatchingClient(server.port(), Integer.MAX_VALUE)) {
      client.awaitAddress("b.example:5432");
      longRound(() -> change("first:1"));
      change("waits:1");
      settle();
      change("goes-along:1");
      var _ = cluster.begin();
      publish();
      client.awaitAddress("goes-along:1");
      assertThat(client.addresses()).contains("first:1").doesNotContain("waits:1");

      // The primary is uncertain already. The holder of its virtual IP address needs each epoch.
      change("next-epoch:1");
      var _ = cluster.begin();
      publish();
      client.awaitAddress("next-epoch:1");

      settle();
      change("after-the-rest:1");
      nanoTime.addAndGet(Duration.ofMillis(500).toNanos());
      client.awaitAddress("after-the-rest:1");
    }
  }

  /** Subscribers of other clusters would leave a manager that sends them nothing. */
  @Test
  void urgentChangesWithoutEndDoNotStopTheHeartbeats() throws Exception {
    subscribe(TopologySender.BATCH);
    try (WatchingClient client = new WatchingClient(server.port(), Integer.MAX_VALUE)) {
      client.awaitAddress("b.example:5432");
      await()
          .atMost(SOON)
          .until(() -> {
            longRound(() -> {
              var _ = cluster.settings("a", _ -> NodeSettings.at("a" + nanoTime + ":1"));
              publish();
            });
            return client.heartbeats() > 2;
          });
    }
  }

  @Test
  void oneSubscriberTooManyIsSentToAnotherManagerUntilOneHasLeft() throws Exception {
    subscribe(TopologyPublisher.MOST_SUBSCRIBERS - 1);
    try (WatchingClient last = new WatchingClient(server.port(), Integer.MAX_VALUE)) {
      last.awaitAddress("b.example:5432");
      assertThatThrownBy(() -> subscribe(1))
          .hasMessageContainingAll("RESOURCE_EXHAUSTED", "use another manager");
    }
    await().atMost(SOON).ignoreExceptions().untilAsserted(() -> subscribe(1));
  }

  /** gRPC closes the call by itself then, and refuses to close it again. */
  @Test
  void aSubscriberForWhichGrpcHasNoMemoryDoesNotSilenceTheOthers() throws Exception {
    try (LoopbackServer tight = new LoopbackServer(failingOnceAt("too-much:1"));
        WatchingClient first = new WatchingClient(tight.port(), Integer.MAX_VALUE)) {
      first.awaitAddress("b.example:5432");
      try (WatchingClient second = new WatchingClient(tight.port(), Integer.MAX_VALUE)) {
        second.awaitAddress("b.example:5432");
        change("too-much:1");
        second.awaitAddress("too-much:1");
        change("later:1");
        second.awaitAddress("later:1");
        assertThat(first.addresses()).containsExactly("b.example:5432");
      }
    }
  }

  /** Serves the publisher. The first message with this address finds no memory. */
  private BindableService failingOnceAt(String address) {
    var watch = TopologyServiceGrpc.getWatchMethod();
    AtomicBoolean hasFailed = new AtomicBoolean();
    var marshaller =
        new MethodDescriptor.Marshaller<WatchTopologyResponse>() {
          @Override
          public InputStream stream(WatchTopologyResponse message) {
            if (new String(message.toByteArray(), StandardCharsets.ISO_8859_1).contains(address)
                && !hasFailed.getAndSet(true)) {
              throw new OutOfMemoryError("Cannot reserve direct buffer memory");
            }
            return watch.streamResponse(message);
          }

          @Override
          public WatchTopologyResponse parse(InputStream stream) {
            return watch.parseResponse(stream);
          }
        };
    return () ->
        ServerServiceDefinition.builder(TopologyServiceGrpc.SERVICE_NAME)
            .addMethod(
                watch.toBuilder().setResponseMarshaller(marshaller).build(),
                ServerCalls.asyncServerStreamingCall(publisher::watch))
            .build();
  }

  private static LogStatus log() {
    return new LogStatus(LogStatus.Role.FOLLOWER, 1, Optional.empty(), 1, 1, List.of(), -1, true);
  }

  private void subscribe(int count) {
    var stub = TopologyServiceGrpc.newBlockingStub(channel);
    Stream.generate(() -> stub.watch(WatchTopologyRequest.getDefaultInstance()))
        .limit(count)
        .forEach(Iterator::next);
  }

  /** Keeps the pushing thread busy until the returned latch is counted down. */
  private CountDownLatch blockThread() throws InterruptedException {
    CountDownLatch busy = new CountDownLatch(1);
    CountDownLatch begun = new CountDownLatch(1);
    var _ =
        pusher.submit(() -> {
          begun.countDown();
          busy.await();
          return true;
        });
    begun.await();
    return busy;
  }

  /** Lets a second pass between the two batches of the round that sends a change. */
  private void longRound(Runnable change) throws InterruptedException, ExecutionException {
    CountDownLatch busy = blockThread();
    change.run();
    pusher.execute(() -> nanoTime.addAndGet(Duration.ofSeconds(1).toNanos()));
    busy.countDown();
    settle();
  }

  private void change(String address) {
    var _ = cluster.settings("b", _ -> NodeSettings.at(address));
    publish();
  }

  private void publish() {
    publisher.published(snapshot());
  }

  private ControlLoop.Snapshot snapshot() {
    return new ControlLoop.Snapshot(cluster.view(), Optional.empty());
  }

  /** Returns when every push that is due now has been made. */
  private void settle() throws InterruptedException, ExecutionException {
    // A round of heartbeats may come first, and each round has up to two batches.
    for (int task = 0; task < 4; task++) {
      pusher.submit(() -> {}).get();
    }
  }
}
