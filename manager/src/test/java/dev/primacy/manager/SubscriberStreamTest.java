package dev.primacy.manager;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.primacy.api.ConnectionSecurity;
import dev.primacy.api.v1.TopologyHeartbeat;
import dev.primacy.api.v1.TopologyServiceGrpc;
import dev.primacy.api.v1.WatchTopologyRequest;
import dev.primacy.api.v1.WatchTopologyResponse;
import dev.primacy.manager.Http2Caller.Frame;
import dev.primacy.tls.CertificateHolder;
import dev.primacy.tls.CertificateRole;
import dev.primacy.tls.TestCa;
import dev.primacy.tls.TlsFiles;
import io.grpc.Attributes;
import io.grpc.ManagedChannel;
import io.grpc.Server;
import io.grpc.ServerInterceptors;
import io.grpc.ServerTransportFilter;
import io.grpc.Status;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2CodecUtil;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2FrameTypes;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntUnaryOperator;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests that the frames which bypass gRPC keep the rules of HTTP/2, on a manager's real port. */
final class SubscriberStreamTest {

  private static final int HUGE = 1 << 30;
  private static final int SMALL = 100;

  private final BlockingQueue<Call> calls = new LinkedBlockingQueue<>();
  private final GrpcMessageCounter sentByGrpc = new GrpcMessageCounter();
  private Optional<Server> running = Optional.empty();

  @AfterEach
  void stop() {
    running.ifPresent(Server::shutdownNow);
  }

  @Test
  void aGrpcClientGetsSmallAndLargeMessagesInOrder(@TempDir Path directory) throws Exception {
    TestCa ca = TestCa.create(directory);
    ca.issue(new CertificateHolder(CertificateRole.MANAGER, "m1"), 1);
    Optional<TlsFiles> tls =
        Optional.of(TlsFiles.open(directory, CertificateRole.MANAGER, _ -> {}));
    ManagedChannel channel =
        NettyChannelBuilder.forAddress("127.0.0.1", serve(tls), ConnectionSecurity.toManager(tls))
            .flowControlWindow(Http2CodecUtil.DEFAULT_WINDOW_SIZE)
            .build();
    try {
      Iterator<WatchTopologyResponse> received =
          TopologyServiceGrpc.newBlockingStub(channel)
              .withDeadlineAfter(1, TimeUnit.MINUTES)
              .watch(WatchTopologyRequest.getDefaultInstance());
      Call call = call();
      int count = 3000;
      call.onReady = () -> call.sendWhileReady(count, n -> n % 100 == 50 ? 20_000 : 1000);
      call.thread.execute(call.onReady);
      for (int n = 0; n < count; n++) {
        assertThat(received.next().getHeartbeat().getRevision()).isEqualTo(n);
      }
      assertThat(sentByGrpc.count()).isBetween(count / 100, count / 2);
    } finally {
      channel.shutdownNow();
    }
  }

  @ParameterizedTest
  @CsvSource({"3000, 1000000, 3000", "1000000, 65535, 65535"})
  void noMoreIsSentThanTheWindowsAllow(int ofStream, int ofConnection, int allowed)
      throws Exception {
    try (Http2Caller caller = new Http2Caller(serve(Optional.empty()), ofStream, ofConnection)) {
      Call call = begin(caller, 1);
      int before = call.bytesSent;
      call.on(() -> call.sendWhileReady(2000, _ -> SMALL));
      assertThat(before + dataBytes(caller.ping())).isEqualTo(allowed);
    }
  }

  /**
   * A small message must also wait for an earlier one that is no larger than gRPC's usual limit.
   */
  @Test
  void nothingOvertakesAMessageThatWaitsInGrpc() throws Exception {
    try (Http2Caller caller = new Http2Caller(serve(Optional.empty()), 500, HUGE)) {
      Call call = begin(caller, 1);
      int before = call.bytesSent;
      assertThat(call.on(() -> call.sendWhileReady(3, n -> n == 1 ? 600 : SMALL))).isEqualTo(2);
      caller.widen(1, 1000);
      awaitAll(caller, call, call.bytesSent - before);
    }
  }

  @Test
  void aSubscriberThatLeavesItsSocketFullIsSentNothingMoreUntilItReads() throws Exception {
    try (Http2Caller caller = new Http2Caller(serve(Optional.empty()), HUGE, HUGE)) {
      Call call = begin(caller, 1);
      int before = call.bytesSent;
      int farMoreThanASocketHolds = 4000;
      assertThat(call.on(() -> call.sendWhileReady(farMoreThanASocketHolds, _ -> 16_000)))
          .isLessThan(farMoreThanASocketHolds);
      awaitAll(caller, call, call.bytesSent - before);
    }
  }

  @Test
  void noFrameIsLargerThanEveryClientAccepts() throws Exception {
    try (Http2Caller caller = new Http2Caller(serve(Optional.empty()), HUGE, HUGE)) {
      Call call = begin(caller, 1);
      call.on(() -> call.sendWhileReady(2, _ -> 20_000));
      List<Frame> frames = caller.ping();
      assertThat(dataBytes(frames)).isGreaterThan(20_000);
      assertThat(frames).allMatch(frame -> frame.length() <= Http2CodecUtil.DEFAULT_MAX_FRAME_SIZE);
    }
  }

  /** Go's client does this, to measure the connection. */
  @Test
  void aSubscriberMayAnswerEachMessageWithAPing() throws Exception {
    try (Http2Caller caller = new Http2Caller(serve(Optional.empty()), HUGE, HUGE)) {
      Call call = begin(caller, 1);
      for (int i = 0; i < 20; i++) {
        call.on(() -> call.sendWhileReady(call.sent + 1, _ -> SMALL));
        assertThat(caller.ping()).singleElement().matches(Frame::isData);
      }
      assertThat(sentByGrpc.count()).isEqualTo(1);
    }
  }

  @Test
  void eachCallIsAnsweredOnItsOwnStreamWhateverItClaims() throws Exception {
    try (Http2Caller caller = new Http2Caller(serve(Optional.empty()), HUGE, HUGE)) {
      Call first = begin(caller, 1);
      Call second = begin(caller, 3);
      second.on(() -> second.sendWhileReady(2, _ -> SMALL));
      first.on(() -> first.sendWhileReady(2, _ -> SMALL));
      assertThat(caller.ping()).extracting(Frame::stream).containsExactly(3, 1);
      assertThat(sentByGrpc.count()).isEqualTo(2);
    }
  }

  @Test
  void aStreamThatHasEndedGetsNoFrame() throws Exception {
    try (Http2Caller caller = new Http2Caller(serve(Optional.empty()), HUGE, HUGE)) {
      Call cancelled = begin(caller, 1);
      Call failed = begin(caller, 3);
      Call reset = begin(caller, 5);
      caller.cancel(1);
      caller.widen(5, Integer.MAX_VALUE); // a mistake, which the manager answers with a reset
      failed.stream.fail(Status.NOT_FOUND.asRuntimeException());
      await().until(() -> caller.ping().stream().anyMatch(frame -> frame.stream() == 3));
      assertThat(cancelled.on(() -> cancelled.frames.mayWrite(SMALL))).isFalse();
      assertThat(reset.on(() -> reset.frames.mayWrite(SMALL))).isFalse();
      assertThat(failed.on(() -> failed.frames.mayWrite(SMALL))).isFalse();
    }
  }

  /** Netty calls a stream open until its last frame has left. */
  @Test
  void aStreamWhoseEndWaitsForAFullSocketGetsNoFrame() throws Exception {
    try (Http2Caller caller = new Http2Caller(serve(Optional.empty()), HUGE, HUGE)) {
      Call failed = begin(caller, 1);
      Call other = begin(caller, 3);
      String farMoreThanASocketHolds = "x".repeat(16 << 20);
      failed.stream.fail(
          Status.NOT_FOUND.withDescription(farMoreThanASocketHolds).asRuntimeException());
      assertThat(failed.on(() -> failed.frames.mayWrite(SMALL))).isFalse();

      assertThat(caller.ping()).isNotEmpty().noneMatch(Frame::isData);
      assertThat(failed.on(() -> failed.frames.mayWrite(SMALL))).isFalse();
      assertThat(other.on(() -> other.frames.mayWrite(SMALL))).isTrue();
    }
  }

  @Test
  void theConnectionOfADeadSubscriberIsClosedAlthoughItsSocketIsFull() throws Exception {
    CompletableFuture<Attributes> closed = new CompletableFuture<>();
    NettyServerBuilder port =
        port(Optional.empty())
            .keepAliveTime(1, TimeUnit.SECONDS)
            .keepAliveTimeout(3, TimeUnit.SECONDS)
            .addTransportFilter(
                new ServerTransportFilter() {
                  @Override
                  public void transportTerminated(Attributes transport) {
                    closed.complete(transport);
                  }
                });
    try (Http2Caller caller = new Http2Caller(serve(port), HUGE, HUGE)) {
      Call call = begin(caller, 1);
      String farMoreThanASocketHolds = "x".repeat(16 << 20);
      call.stream.fail(
          Status.NOT_FOUND.withDescription(farMoreThanASocketHolds).asRuntimeException());
      assertThat(closed).succeedsWithin(Duration.ofSeconds(30));
    }
  }

  /** Begins a call, and takes its first message. That one needs gRPC, which sends the headers. */
  private Call begin(Http2Caller caller, int stream) throws Exception {
    caller.watch(stream, 1);
    Call call = call();
    call.on(() -> call.sendWhileReady(1, _ -> SMALL));
    await().pollDelay(Duration.ZERO).until(() -> call.on(call.stream::isReady));
    assertThat(caller.ping().stream().filter(frame -> frame.stream() == stream))
        .extracting(frame -> (byte) frame.type())
        .containsExactly(Http2FrameTypes.HEADERS, Http2FrameTypes.DATA);
    return call;
  }

  /** Reads so many bytes, and waits until the call may send again. */
  private static void awaitAll(Http2Caller caller, Call call, int bytes) {
    AtomicInteger read = new AtomicInteger();
    await().until(() -> read.addAndGet(dataBytes(caller.ping())) == bytes);
    await().until(() -> call.on(call.stream::isReady));
  }

  private static int dataBytes(List<Frame> frames) {
    return frames.stream().filter(Frame::isData).mapToInt(Frame::length).sum();
  }

  private Call call() throws InterruptedException {
    return Optional.ofNullable(calls.poll(20, TimeUnit.SECONDS)).orElseThrow();
  }

  private int serve(Optional<TlsFiles> tls) throws IOException {
    return serve(port(tls));
  }

  private int serve(NettyServerBuilder port) throws IOException {
    var service =
        new TopologyServiceGrpc.TopologyServiceImplBase() {
          @Override
          public void watch(
              WatchTopologyRequest request, StreamObserver<WatchTopologyResponse> answer) {
            calls.add(new Call((ServerCallStreamObserver<WatchTopologyResponse>) answer));
          }
        };
    Server server =
        port.addService(ServerInterceptors.intercept(service, sentByGrpc)).build().start();
    running = Optional.of(server);
    return server.getPort();
  }

  private static NettyServerBuilder port(Optional<TlsFiles> tls) {
    return ApiPort.server(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), tls, _ -> {});
  }

  /** The manager's end of a call. It numbers its messages. */
  private static final class Call {
    final Executor thread = ApiPort.threadOfCall();
    final DataFrameWriter frames = DataFrameInterceptor.ofCall().orElseThrow();
    final SubscriberStream stream;
    volatile Runnable onReady = () -> {};
    int sent;
    int bytesSent;

    Call(ServerCallStreamObserver<WatchTopologyResponse> call) {
      stream = new SubscriberStream(call, Optional.of(frames));
      call.setOnReadyHandler(() -> thread.execute(onReady));
    }

    /** Runs on the connection's thread, and also waits for what gRPC has queued there. */
    <T> T on(Supplier<T> work) {
      return CompletableFuture.supplyAsync(work, thread)
          .thenApplyAsync(result -> result, thread)
          .orTimeout(20, TimeUnit.SECONDS)
          .join();
    }

    /** Sends until so many messages were sent in all, if it may. Returns how many those are. */
    int sendWhileReady(int inAll, IntUnaryOperator textBytes) {
      for (; sent < inAll && stream.isReady(); sent++) {
        String text = "x".repeat(textBytes.applyAsInt(sent));
        WatchTopologyResponse message =
            WatchTopologyResponse.newBuilder()
                .setHeartbeat(TopologyHeartbeat.newBuilder().setRevision(sent).setManager(text))
                .build();
        stream.send(new SubscriberStream.Messages(List.of(message)));
        bytesSent += 5 + message.getSerializedSize();
      }
      return sent;
    }
  }
}
