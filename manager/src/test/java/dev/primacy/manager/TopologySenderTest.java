package dev.primacy.manager;

import static dev.primacy.core.given.ClusterBuilder.aCluster;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.primacy.api.v1.TopologyHeartbeat;
import dev.primacy.api.v1.WatchTopologyResponse;
import dev.primacy.core.cluster.ClusterTopology;
import dev.primacy.core.control.PublishedTopologies;
import dev.primacy.core.control.TopologyBuilder;
import dev.primacy.core.control.TopologySubscriber;
import io.grpc.stub.ServerCallStreamObserver;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests what happens in the middle of a round, which a real stream does not let a test reach. */
final class TopologySenderTest {

  private final ScheduledExecutorService thread = Executors.newSingleThreadScheduledExecutor();
  private final AtomicReference<PublishedTopologies> topologies =
      new AtomicReference<>(PublishedTopologies.NONE);
  private final AtomicLong nanoTime = new AtomicLong();
  private final TopologySender sender = new TopologySender(thread, topologies::get, nanoTime::get);
  private final ClusterTopology topology = TopologyBuilder.of(aCluster().withPrimary("a").view());
  private final List<ReadyStream> streams = new ArrayList<>();

  @AfterEach
  void stop() {
    thread.shutdownNow();
  }

  @Test
  void anAgentsMessageWaitsForOnlyOneCostlySubscriber() throws Exception {
    CompletableFuture<Long> toldBeforeTheAgent = new CompletableFuture<>();
    subscribe(
        TopologySender.BATCH,
        () -> {
          nanoTime.addAndGet(Duration.ofMillis(6).toNanos());
          thread.execute(() -> toldBeforeTheAgent.complete(told()));
        });
    publish();
    assertThat(toldBeforeTheAgent.get(20, TimeUnit.SECONDS)).isEqualTo(1);
    await().until(() -> told() == streams.size());
  }

  @Test
  void anAgentsMessageDoesNotWaitForACrowdOfNewSubscribers() throws Exception {
    publish();
    CompletableFuture<Long> toldBeforeTheAgent = new CompletableFuture<>();
    Runnable report = () -> thread.execute(() -> toldBeforeTheAgent.complete(told()));
    thread.execute(() -> {
      add(1, () -> {}); // the others queue up while this one is served
      add(3 * TopologySender.BATCH, report);
    });
    assertThat(toldBeforeTheAgent.get(20, TimeUnit.SECONDS)).isEqualTo(1 + TopologySender.BATCH);
    await().until(() -> told() == streams.size());
  }

  @Test
  void nobodyKeepsAClusterThatWasWithdrawnDuringARound() throws Exception {
    subscribe(
        2 * TopologySender.BATCH,
        () -> {
          if (told() == 1) {
            topologies.updateAndGet(all -> all.without(topology.cluster()));
            sender.disconnect(topology.cluster(), new IllegalStateException("withdrawn"));
          }
        });
    publish();
    await().until(() -> streams.getFirst().isDisconnected);
    settle(); // the second batch is queued already
    assertThat(streams).allMatch(stream -> stream.isDisconnected);
    assertThat(told()).isEqualTo(TopologySender.BATCH);
  }

  @Test
  void aSubscriberForWhichNoMemoryIsLeftDoesNotSilenceTheOthers() throws Exception {
    subscribe(
        1,
        () -> {
          throw new OutOfMemoryError("Cannot reserve direct buffer memory");
        });
    subscribe(1, () -> {});
    publish();
    await().until(() -> streams.getLast().wasTold);
    assertThat(streams).extracting(stream -> stream.isDisconnected).containsExactly(true, false);
  }

  @Test
  void aHeartbeatThatWaitsGoesAlongWithAnUrgentChange() throws Exception {
    subscribe(1, () -> nanoTime.addAndGet(Duration.ofSeconds(1).toNanos()));
    publish(); // a long round, after which the sender rests
    settle();
    int before = streams.getFirst().heartbeats.get();

    sender.beat(TopologyHeartbeat::getDefaultInstance);
    settle();
    assertThat(streams.getFirst().heartbeats).hasValue(before);

    publish();
    settle();
    assertThat(streams.getFirst().heartbeats).hasValue(before + 1);
  }

  private void subscribe(int count, Runnable onTopology)
      throws InterruptedException, ExecutionException {
    add(count, onTopology);
    await().until(() -> streams.getLast().heartbeats.get() > 0);
    settle();
  }

  private void add(int count, Runnable onTopology) {
    for (int i = 0; i < count; i++) {
      streams.add(new ReadyStream(onTopology));
      sender.add(
          streams.getLast(),
          Optional.empty(),
          TopologySubscriber.of(Optional.empty(), new TreeMap<>(), topologies.get()),
          TopologyHeartbeat::getDefaultInstance,
          () -> {});
    }
  }

  private void publish() {
    topologies.updateAndGet(all -> all.with(List.of(topology)));
    sender.changed(true);
  }

  private long told() {
    return streams.stream().filter(stream -> stream.wasTold).count();
  }

  private void settle() throws InterruptedException, ExecutionException {
    thread.submit(() -> {}).get();
  }

  /** A subscriber that is always ready for a message. */
  private static final class ReadyStream extends ServerCallStreamObserver<WatchTopologyResponse> {
    private final Runnable onTopology;
    final AtomicInteger heartbeats = new AtomicInteger();
    volatile boolean wasTold;
    volatile boolean isDisconnected;

    ReadyStream(Runnable onTopology) {
      this.onTopology = onTopology;
    }

    @Override
    public void onNext(WatchTopologyResponse message) {
      if (message.getUnknownFields().hasField(WatchTopologyResponse.TOPOLOGY_FIELD_NUMBER)) {
        wasTold = true;
        onTopology.run();
      } else {
        heartbeats.incrementAndGet();
      }
    }

    @Override
    public void onError(Throwable why) {
      isDisconnected = true;
    }

    @Override
    public boolean isReady() {
      return true;
    }

    @Override
    public boolean isCancelled() {
      return false;
    }

    @Override
    public void onCompleted() {}

    @Override
    public void setOnCancelHandler(Runnable handler) {}

    @Override
    public void setOnReadyHandler(Runnable handler) {}

    @Override
    public void setCompression(String name) {}

    @Override
    public void setMessageCompression(boolean enable) {}

    @Override
    public void disableAutoInboundFlowControl() {}

    @Override
    public void request(int count) {}
  }
}
