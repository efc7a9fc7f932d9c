package dev.primacy.manager.topology;

import static dev.primacy.core.given.ClusterBuilder.aCluster;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.primacy.api.ConnectionSecurity;
import dev.primacy.api.v1.GetTopologyRequest;
import dev.primacy.api.v1.TopologyServiceGrpc;
import dev.primacy.api.v1.WatchTopologyRequest;
import dev.primacy.api.v1.WatchTopologyResponse;
import dev.primacy.consensus.LogStatus;
import dev.primacy.core.config.NodeSettings;
import dev.primacy.core.given.ClusterBuilder;
import dev.primacy.core.id.ClusterId;
import dev.primacy.core.id.ManagerId;
import dev.primacy.core.topology.ClusterTopology;
import dev.primacy.core.topology.TopologyBuilder;
import dev.primacy.manager.WatchingClient;
import dev.primacy.manager.control.ControlLoop;
import dev.primacy.manager.rpc.LoopbackServer;
import dev.primacy.tls.TestCa;
import io.grpc.BindableService;
import io.grpc.ManagedChannel;
import io.grpc.MethodDescriptor;
import io.grpc.ServerServiceDefinition;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.ServerCalls;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.logging.Level;
import java.util.logging.Logger;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests subscribers over real streams. */
final class TopologyPublisherTest {

  private static final Logger GRPC = Logger.getLogger("io.grpc");
  private static final Duration SOON = Duration.ofSeconds(20);
  private static final int CHANGES = 40;
  private static final int MAX_SUBSCRIBERS = 3;
  // So large that a client's flow-control window holds only a few of them.
  private static final String LARGE = "x".repeat(WatchingClient.WINDOW / 2);

  private final ClusterBuilder cluster = aCluster().withPrimary("a").withStandby("b");
  private final AtomicLong deletedRevision = new AtomicLong();
  private volatile Optional<ManagerId> leader = Optional.empty();
  private volatile Runnable network = () -> {};
  private final TopologyPublisher publisher =
      new TopologyPublisher(
          new ManagerId("m1"),
          this::log,
          deletedRevision::get,
          MAX_SUBSCRIBERS,
          Duration.ofMillis(700),
          this::awaitNetwork);
  private LoopbackServer server;
  private ManagedChannel channel;

  @BeforeAll
  static void silenceGrpc() {
    GRPC.setLevel(Level.OFF); // it prints a stack trace for each call that is cut off
  }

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
  }

  @Test
  void anOwnerCannotProbeForOtherClusters(@TempDir Path files) throws IOException {
    ClusterTopology own = TopologyBuilder.build(cluster.view());
    var request = WatchTopologyRequest.newBuilder();
    for (int i = 0; i < 40; i++) {
      ClusterId other = new ClusterId("other-" + i);
      publisher.publish(
          new ClusterTopology(
              other,
              own.epoch(),
              own.begun(),
              own.revision(),
              own.phase(),
              own.primary(),
              own.nodes()));
      request.addSeenBuilder().setCluster(other.name()).setEpoch(99).setRevision(1L << 50);
    }
    TestCa ca = TestCa.create(files);
    var owner =
        ConnectionSecurity.createChannelCredentials(
            Optional.of(ca.issueAndOpen("clusters/orders.shop/client/app")));
    try (var secure =
        new LoopbackServer(List.of(publisher), Optional.of(ca.issueAndOpen("manager/m1")))) {
      ManagedChannel limited =
          NettyChannelBuilder.forAddress("127.0.0.1", secure.port(), owner).build();
      try {
        assertThat(TopologyServiceGrpc.newBlockingStub(limited).watch(request.build()).hasNext())
            .isTrue();
      } finally {
        limited.shutdownNow();
      }
    }
  }

  @Test
  void theRevisionDoesNotFallBelowThatOfADeletedCluster() {
    long recovered = 1L << 50;
    deletedRevision.set(recovered);
    publisher.withdraw(cluster.state().id());
    var answer =
        TopologyServiceGrpc.newBlockingStub(channel).get(GetTopologyRequest.getDefaultInstance());
    assertThat(answer.getRevision()).isEqualTo(recovered);
  }

  @Test
  void aSubscriberReceivesEachChange() throws Exception {
    try (WatchingClient client = new WatchingClient(server.port(), Integer.MAX_VALUE)) {
      client.awaitAddress("b.example:5432");
      change("elsewhere:1");
      client.awaitAddress("elsewhere:1");
    }
  }

  @Test
  void oneThatDoesNotReadIsSentTheNewestWhenItDoesAndLittleOfWhatWasBetween() throws Exception {
    try (WatchingClient client = new WatchingClient(server.port(), 1);
        WatchingClient reader = new WatchingClient(server.port(), Integer.MAX_VALUE)) {
      client.awaitAddress("b.example:5432");
      for (int i = 0; i < CHANGES; i++) {
        change(i + LARGE);
        reader.awaitAddress(i + LARGE);
      }
      change("newest:1");
      reader.awaitAddress("newest:1");
      client.readOn();
      client.awaitAddress("newest:1");
      assertThat(client.addresses().size()).as("of %d changes", CHANGES).isLessThan(CHANGES / 3);
    }
  }

  /** Subscribers of other clusters would leave a manager that sends them nothing. */
  @Test
  void changesWithoutEndDoNotStopTheHeartbeats() throws Exception {
    try (WatchingClient client = new WatchingClient(server.port(), Integer.MAX_VALUE)) {
      client.awaitAddress("b.example:5432");
      await()
          .atMost(SOON)
          .pollInterval(Duration.ofMillis(5))
          .until(() -> {
            change("b:" + client.addresses().size());
            return client.heartbeats() > 1;
          });
    }
  }

  @Test
  void oneSubscriberTooManyIsSentToAnotherManagerUntilOneHasLeft() throws Exception {
    subscribe(MAX_SUBSCRIBERS - 1);
    try (WatchingClient last = new WatchingClient(server.port(), Integer.MAX_VALUE)) {
      last.awaitAddress("b.example:5432");
      assertThatThrownBy(() -> subscribe(1))
          .hasMessageContainingAll("RESOURCE_EXHAUSTED", "use another manager");
    }
    await().atMost(SOON).ignoreExceptions().untilAsserted(() -> subscribe(1));
  }

  /** Subscribers leave a manager that has no leader. */
  @Test
  void anElectionIsNotReportedButALongTimeWithoutALeaderIs() {
    long began = System.nanoTime();
    leader = Optional.of(new ManagerId("m2"));
    var stream =
        TopologyServiceGrpc.newBlockingStub(channel)
            .withDeadlineAfter(SOON)
            .watch(WatchTopologyRequest.getDefaultInstance());
    var heartbeats =
        Stream.generate(stream::next)
            .filter(WatchTopologyResponse::hasHeartbeat)
            .map(event -> event.getHeartbeat().getHasLeader())
            .iterator();
    await().atMost(SOON).until(heartbeats::next);

    leader = Optional.empty();

    await().atMost(SOON).until(() -> !heartbeats.next());
    assertThat(Duration.ofNanos(System.nanoTime() - began)).isGreaterThan(Duration.ofSeconds(3));
  }

  @Test
  void whileHeartbeatsAreLateANewSubscriberIsSentToAnotherManager() throws Exception {
    try (WatchingClient client = new WatchingClient(server.port(), Integer.MAX_VALUE)) {
      client.awaitAddress("b.example:5432");
      CompletableFuture<Boolean> caughtUp = new CompletableFuture<>();
      network = caughtUp::join;
      await()
          .atMost(SOON)
          .pollInterval(Duration.ofMillis(2))
          .until(() -> {
            change("b:" + client.addresses().size());
            return publisher.areHeartbeatsLate();
          });

      var stub = TopologyServiceGrpc.newBlockingStub(channel);
      var request = WatchTopologyRequest.getDefaultInstance();
      await()
          .atMost(SOON)
          .untilAsserted(() ->
              assertThatThrownBy(
                      () -> stub.withDeadlineAfter(Duration.ofSeconds(1)).watch(request).next())
                  .hasMessageContainingAll("RESOURCE_EXHAUSTED", "too slow"));

      caughtUp.complete(true);
      await().atMost(SOON).ignoreExceptions().untilAsserted(() -> subscribe(1));
    }
  }

  /** gRPC closes the call by itself then, and refuses to close it again. */
  @Test
  void aSubscriberForWhichGrpcHasNoMemoryDoesNotSilenceTheOthers() throws Exception {
    try (LoopbackServer tight = new LoopbackServer(failingOnceAt("too-much:1"));
        WatchingClient first = new WatchingClient(tight.port(), Integer.MAX_VALUE)) {
      first.awaitAddress("b.example:5432");
      try (WatchingClient second = new WatchingClient(server.port(), Integer.MAX_VALUE)) {
        second.awaitAddress("b.example:5432");
        change("too-much:1");
        second.awaitAddress("too-much:1");
        await().atMost(SOON).until(() -> publisher.countSubscribers() == 1);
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

  private LogStatus log() {
    return new LogStatus(LogStatus.Role.FOLLOWER, 1, leader, 1, 1, List.of(), -1, true);
  }

  private void awaitNetwork() {
    network.run();
  }

  private void subscribe(int count) {
    var stub = TopologyServiceGrpc.newBlockingStub(channel);
    Stream.generate(() -> stub.watch(WatchTopologyRequest.getDefaultInstance()))
        .limit(count)
        .forEach(Iterator::next);
  }

  private void change(String address) {
    var _ = cluster.settings("b", _ -> NodeSettings.forAddress(address));
    publish();
  }

  private void publish() {
    publisher.onSnapshot(snapshot());
  }

  private ControlLoop.Snapshot snapshot() {
    return new ControlLoop.Snapshot(cluster.view(), Optional.empty());
  }
}
