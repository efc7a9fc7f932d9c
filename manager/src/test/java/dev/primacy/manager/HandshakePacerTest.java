package dev.primacy.manager;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.primacy.api.v1.TopologyServiceGrpc;
import dev.primacy.api.v1.WatchTopologyRequest;
import dev.primacy.api.v1.WatchTopologyResponse;
import dev.primacy.tls.ConnectionLimit;
import io.grpc.Attributes;
import io.grpc.Grpc;
import io.grpc.Server;
import io.grpc.ServerTransportFilter;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A crowd arrives at a manager's real port, while both threads of the port are busy. */
final class HandshakePacerTest {

  private static final int THREADS = 2;
  private static final int CALLERS = 100;
  private static final int FEW = 5;

  private record Handshake(Thread thread, int callersPort) {}

  private final List<Handshake> handshakes = new CopyOnWriteArrayList<>();
  private final List<ScheduledExecutorService> threads = new CopyOnWriteArrayList<>();
  private final CompletableFuture<Boolean> released = new CompletableFuture<>();
  private final AtomicInteger mostInOneTurn = new AtomicInteger();
  private final AtomicInteger counted = new AtomicInteger();
  private final List<Http2Caller> callers = new ArrayList<>();
  private final List<Socket> silent = new ArrayList<>();
  private final Server server =
      ApiPort.server(
              new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), Optional.empty(), _ -> {})
          .addService(new ThreadRecorder())
          .addTransportFilter(new HandshakeRecorder())
          .build();

  @BeforeEach
  void letACrowdArrive() throws IOException {
    server.start();
    for (int i = 0; i < THREADS; i++) {
      call().watch(1, 1);
    }
    await().until(() -> threads.stream().distinct().count() == THREADS);
    handshakes.clear();
    threads.forEach(thread -> thread.execute(released::join));
    for (int i = 0; i < CALLERS; i++) {
      var _ = call();
    }
    while (callers.size() + silent.size() <= ConnectionLimit.FROM_ONE_ADDRESS) {
      silent.add(new Socket(InetAddress.getLoopbackAddress(), server.getPort()));
    }
    assertHungUp(silent.getLast()); // so the port has accepted and counted all others
  }

  @AfterEach
  void stop() throws IOException {
    released.complete(true);
    server.shutdownNow();
    for (Http2Caller caller : callers) {
      caller.close();
    }
    for (Socket socket : silent) {
      socket.close();
    }
  }

  @Test
  void aThreadDoesItsOtherWorkBetweenHandshakes() {
    threads.forEach(thread -> thread.execute(() -> countInEachTurn(thread, 0)));
    released.complete(true);

    await().atMost(60, SECONDS).until(() -> counted.get() == CALLERS);
    assertThat(mostInOneTurn.get()).isLessThan(FEW);
  }

  @Test
  void theNewestCallerComesFirstAndSilentOnesHoldUpNobody() {
    released.complete(true);

    await().atMost(60, SECONDS).until(() -> handshakes.size() == CALLERS);
    assertThat(handshakes.subList(0, 2 * FEW))
        .extracting(Handshake::callersPort)
        .contains(callers.getLast().localPort());
  }

  @Test
  void aPortThatClosesHangsUpOnThoseThatWait() throws IOException {
    server.shutdown();

    assertHungUp(silent.getFirst());
  }

  /** Takes turns on a thread, as a round of {@link TopologySender} does. */
  private void countInEachTurn(ScheduledExecutorService thread, int before) {
    int now =
        (int) handshakes.stream().filter(h -> h.thread().equals(Thread.currentThread())).count();
    mostInOneTurn.accumulateAndGet(now - before, Math::max);
    counted.addAndGet(now - before);
    if (!server.isShutdown()) {
      var _ = thread.schedule(() -> countInEachTurn(thread, now), 0, SECONDS);
    }
  }

  private Http2Caller call() throws IOException {
    callers.add(new Http2Caller(server.getPort(), 0, 0));
    return callers.getLast();
  }

  private static void assertHungUp(Socket socket) throws IOException {
    socket.setSoTimeout(20_000);
    assertThat(socket.getInputStream().read()).isEqualTo(-1);
  }

  private final class ThreadRecorder extends TopologyServiceGrpc.TopologyServiceImplBase {
    @Override
    public void watch(WatchTopologyRequest request, StreamObserver<WatchTopologyResponse> answer) {
      threads.add(ApiPort.threadOfCall());
    }
  }

  private final class HandshakeRecorder extends ServerTransportFilter {
    @Override
    public Attributes transportReady(Attributes transport) {
      var caller = (InetSocketAddress) transport.get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR);
      handshakes.add(
          new Handshake(Thread.currentThread(), Objects.requireNonNull(caller).getPort()));
      return transport;
    }
  }
}
