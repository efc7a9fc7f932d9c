package dev.primacy.manager.topology;

import static dev.primacy.core.given.ClusterBuilder.aCluster;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.primacy.api.v1.TopologyPoint;
import dev.primacy.api.v1.TopologyServiceGrpc;
import dev.primacy.api.v1.WatchTopologyRequest;
import dev.primacy.api.v1.WatchTopologyResponse;
import dev.primacy.consensus.LogStatus;
import dev.primacy.core.id.ClusterId;
import dev.primacy.core.id.ManagerId;
import dev.primacy.core.id.NodeId;
import dev.primacy.core.topology.ClusterTopology;
import dev.primacy.core.topology.ClusterTopology.Member;
import dev.primacy.core.topology.TopologyBuilder;
import dev.primacy.manager.GrpcMessageCounter;
import dev.primacy.manager.WatchingClient;
import dev.primacy.manager.rpc.ApiPort;
import io.grpc.ManagedChannel;
import io.grpc.Server;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.logging.Level;
import java.util.logging.Logger;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests subscribers that follow hundreds of clusters, on a manager's real port. */
final class SubscriberOfManyClustersTest {

  private static final Logger GRPC = Logger.getLogger("io.grpc");
  private static final int CLUSTERS = 300;
  private static final int SMALL_WINDOW = 4096;
  private static final ClusterTopology ONE =
      TopologyBuilder.build(aCluster().withPrimary("a").view());

  private final GrpcMessageCounter sentByGrpc = new GrpcMessageCounter();
  private final TopologyPublisher publisher =
      new TopologyPublisher(
          new ManagerId("m1"),
          this::log,
          () -> 0,
          TopologyPublisher.MAX_SUBSCRIBERS,
          Duration.ofMillis(700),
          this::awaitNetwork);
  private volatile Runnable network = ApiPort::awaitNetworkThreads;
  private volatile Runnable whileSubscribing = () -> {};
  private Server server;
  private ManagedChannel channel;

  @BeforeAll
  static void silenceGrpc() {
    GRPC.setLevel(Level.OFF); // it prints a stack trace for each call that is cut off
  }

  @BeforeEach
  void serve() throws IOException {
    for (int i = 0; i < CLUSTERS; i++) {
      publish("c" + i, 0);
    }
    InetSocketAddress address = new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
    server =
        ApiPort.createServerBuilder(address, Optional.empty(), _ -> {})
            .intercept(sentByGrpc)
            .addService(publisher)
            .build()
            .start();
    channel =
        NettyChannelBuilder.forAddress("127.0.0.1", server.getPort())
            .usePlaintext()
            .flowControlWindow(SMALL_WINDOW)
            .build();
  }

  @AfterEach
  void stop() {
    channel.shutdownNow();
    server.shutdownNow();
    publisher.close();
  }

  @Test
  void theManagerHoldsOnlyAFewMessagesForOneThatDoesNotRead() {
    try (var _ = new WatchingClient(server.getPort(), 0)) {
      await().until(() -> sentByGrpc.count() > 0);
      // Subscribers take turns. So the first one has had its turns when this one has got all.
      int toReader = untilHeartbeat(watch()).size();
      assertThat(sentByGrpc.count() - toReader).isLessThan(CLUSTERS / 2);
      assertThat(publisher.countSubscribers()).isEqualTo(2);
    }
    await().until(() -> publisher.countSubscribers() == 1);
  }

  @Test
  void anAgentsReportWaitsBehindALimitedNumberOfMessages() {
    AtomicInteger queued = new AtomicInteger();
    duringTheFirstUpdate(() -> queued.set(sentByGrpc.count()));
    var _ = untilHeartbeat(watch());
    assertThat(queued).hasValue(TopologySender.MAX_QUEUED_MESSAGES);
  }

  @Test
  void aClusterThatIsWithdrawnInTheMiddleOfAnUpdateEndsTheCall() {
    duringTheFirstUpdate(() -> publisher.withdraw(new ClusterId("c0")));
    assertThatThrownBy(() -> untilHeartbeat(watch())).hasMessageContaining("NOT_FOUND");
  }

  @Test
  void aHeartbeatIsNotOlderThanTheTopologiesBeforeIt() {
    duringTheFirstUpdate(() -> publish("c0", 0, 777));
    assertThat(
            Stream.generate(watch()::next)
                .filter(WatchTopologyResponse::hasHeartbeat)
                .findFirst()
                .map(message -> message.getHeartbeat().getRevision()))
        .hasValue(777L);
  }

  @Test
  void theFirstHeartbeatFollowsAllTopologies() {
    assertThat(untilHeartbeat(watch())).hasSize(CLUSTERS).doesNotHaveDuplicates().isSorted();
  }

  @Test
  void aChangeOfTheLagComesWithAHeartbeat() {
    Iterator<WatchTopologyResponse> received = watch();
    var _ = untilHeartbeat(received);
    publish("c50", 99);
    assertThat(await().until(() -> untilHeartbeat(received), clusters -> !clusters.isEmpty()))
        .containsExactly("c50");
  }

  @Test
  void noHeartbeatOvertakesAChangeThatCameInTheMiddleOfAnUpdate() {
    duringTheFirstUpdate(() -> publish("before-c0", 0));
    assertThat(untilHeartbeat(watch())).endsWith("before-c0");
  }

  @Test
  void oneThatIsFarAheadIsSentToAnotherManager() {
    WatchTopologyRequest.Builder request = havingSeenAll(ONE.revision() + 1);
    assertThatThrownBy(() -> watch(request).next())
        .hasMessageContainingAll("UNAVAILABLE", "behind this subscriber in 300 clusters");
    assertThat(untilHeartbeat(watch(request.setCluster("c7")))).isEmpty();
  }

  @Test
  void aClusterThatTheManagerLearnsOfLaterDoesNotGoBack() {
    Iterator<WatchTopologyResponse> received =
        watch(havingSeenAll(ONE.revision()).addSeen(point("late", ONE.revision() + 1)));
    var _ = untilHeartbeat(received);
    publish("late", 0);
    publish("later", 0);
    assertThat(await().until(() -> untilHeartbeat(received), clusters -> !clusters.isEmpty()))
        .containsExactly("later");
  }

  @Test
  void oneWhoseClusterIsWithdrawnWhileItSubscribesIsDisconnected() {
    whileSubscribing = () -> publisher.withdraw(new ClusterId("c7"));
    assertThatThrownBy(() ->
            watch(WatchTopologyRequest.newBuilder().setCluster("c7")).forEachRemaining(_ -> {}))
        .hasMessageContainingAll("NOT_FOUND", "and more");
  }

  private static WatchTopologyRequest.Builder havingSeenAll(long revision) {
    WatchTopologyRequest.Builder request = WatchTopologyRequest.newBuilder();
    for (int i = 0; i < CLUSTERS; i++) {
      request.addSeen(point("c" + i, revision));
    }
    return request;
  }

  private static TopologyPoint.Builder point(String cluster, long revision) {
    return TopologyPoint.newBuilder().setCluster(cluster).setEpoch(1).setRevision(revision);
  }

  private LogStatus log() {
    whileSubscribing.run();
    return new LogStatus(LogStatus.Role.FOLLOWER, 1, Optional.empty(), 1, 1, List.of(), -1, true);
  }

  private void awaitNetwork() {
    network.run();
  }

  /** Runs a task when the sender waits for the network for the first time. */
  private void duringTheFirstUpdate(Runnable task) {
    network =
        () -> {
          network = ApiPort::awaitNetworkThreads;
          task.run();
        };
  }

  private Iterator<WatchTopologyResponse> watch() {
    return watch(WatchTopologyRequest.newBuilder());
  }

  private Iterator<WatchTopologyResponse> watch(WatchTopologyRequest.Builder request) {
    return TopologyServiceGrpc.newBlockingStub(channel)
        .withDeadlineAfter(20, TimeUnit.SECONDS)
        .watch(request.build());
  }

  private static List<String> untilHeartbeat(Iterator<WatchTopologyResponse> received) {
    List<String> clusters = new ArrayList<>();
    for (var message = received.next(); message.hasTopology(); message = received.next()) {
      clusters.add(message.getTopology().getCluster());
    }
    return clusters;
  }

  private void publish(String cluster, long lag) {
    publish(cluster, lag, ONE.revision());
  }

  private void publish(String cluster, long lag, long revision) {
    Member standby =
        new Member(
            new NodeId("b"),
            "b.example:5432",
            ClusterTopology.Role.STANDBY,
            true,
            OptionalLong.of(lag),
            "");
    publisher.publish(
        new ClusterTopology(
            new ClusterId(cluster),
            ONE.epoch(),
            ONE.begun(),
            revision,
            ONE.phase(),
            ONE.primary(),
            List.of(standby)));
  }
}
