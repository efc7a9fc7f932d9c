package dev.primacy.manager.rpc;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.primacy.api.ConnectionSecurity;
import dev.primacy.api.v1.AgentMessage;
import dev.primacy.api.v1.AgentServiceGrpc;
import dev.primacy.api.v1.GetTopologyRequest;
import dev.primacy.api.v1.GetTopologyResponse;
import dev.primacy.api.v1.Hello;
import dev.primacy.api.v1.OperatorServiceGrpc;
import dev.primacy.api.v1.TopologyHeartbeat;
import dev.primacy.api.v1.TopologyPoint;
import dev.primacy.api.v1.TopologyServiceGrpc;
import dev.primacy.api.v1.WatchTopologyRequest;
import dev.primacy.api.v1.WatchTopologyResponse;
import dev.primacy.manager.topology.TopologyPublisher;
import dev.primacy.ports.ConnectionLimit;
import dev.primacy.tls.CertificateRole;
import dev.primacy.tls.TestCa;
import dev.primacy.tls.TlsFiles;
import io.grpc.Attributes;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ConnectivityState;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Server;
import io.grpc.ServerCall;
import io.grpc.ServerServiceDefinition;
import io.grpc.ServerTransportFilter;
import io.grpc.Status;
import io.grpc.health.v1.HealthCheckRequest;
import io.grpc.health.v1.HealthGrpc;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.grpc.protobuf.services.HealthStatusManager;
import io.grpc.stub.StreamObserver;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.logging.Level;
import java.util.logging.Logger;
import java.util.stream.Stream;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.SSLSocketFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that one certificate cannot use up a manager's real port. All callers share an address. */
final class GreedyCallerTest {

  private static final Logger GRPC = Logger.getLogger("io.grpc");
  private static final Duration SOON = Duration.ofSeconds(30);
  private static final InetAddress HOST = InetAddress.getLoopbackAddress();
  private static final int DATA = 0;
  private static final int HEADERS = 1;
  private static final int SETTINGS = 4;
  private static final int END_HEADERS = 4;

  private final List<AutoCloseable> open = new ArrayList<>();
  private final AtomicInteger closedConnections = new AtomicInteger();
  private final AtomicInteger subscribers = new AtomicInteger();
  private volatile String answerToSubscribers = "";
  private TestCa ca;
  private TlsFiles greedy;
  private TlsFiles other;
  private NettyServerBuilder port;
  private int number;

  @BeforeEach
  void prepare(@TempDir Path directory) throws IOException {
    GRPC.setLevel(Level.OFF); // it prints a stack trace for each call that is cut off
    ca = TestCa.create(directory);
    greedy = ca.issueAndOpen("read-only/clusters/demo/client/greedy");
    other = ca.issueAndOpen("client/other");
    port =
        ApiPort.createServerBuilder(
                new InetSocketAddress(HOST, 0), Optional.of(ca.issueAndOpen("manager/m1")), _ -> {})
            .addService(new Topology())
            .addService(new HealthStatusManager().getHealthService())
            .addService(new OperatorServiceGrpc.OperatorServiceImplBase() {})
            .addTransportFilter(
                new ServerTransportFilter() {
                  @Override
                  public void transportTerminated(Attributes transport) {
                    closedConnections.incrementAndGet();
                  }
                });
  }

  @AfterEach
  void stop() throws Exception {
    for (AutoCloseable part : open.reversed()) {
      part.close();
    }
  }

  /** The message has only a few KiB, but each byte keeps a large buffer alive. */
  @Test
  void unfinishedRequestsCostOnlyTheirSenderItsConnection() throws IOException {
    start();
    CompletableFuture<Status> subscriber = subscribe(connect(other));
    long bytesSent = 0;
    try (SSLSocket socket = connectWithoutGrpc()) {
      sendFrame(socket, SETTINGS, 0, 0, new byte[0]);
      sendFrame(socket, HEADERS, END_HEADERS, 1, encodeHeaders());
      sendFrame(socket, DATA, 0, 1, new byte[] {0, 0, 1, 0, 0}); // announces 64 KiB
      for (int i = 0; i < 4000; i++) {
        bytesSent += 16_000;
        ByteArrayOutputStream record = new ByteArrayOutputStream();
        record.writeBytes(encodeFrame(DATA, 0, 1, new byte[1]));
        record.writeBytes(encodeFrame(0xee, 0, 0, new byte[16_000])); // an unknown type is ignored
        socket.getOutputStream().write(record.toByteArray());
      }
      await().atMost(SOON).until(() -> closedConnections.get() == 1);
    } catch (IOException _) {
      // The manager has not waited for the rest.
      await().atMost(SOON).until(() -> closedConnections.get() == 1);
    }
    assertThat(bytesSent).as("not closed for a malformed frame").isGreaterThan(4 << 20);
    assertServed(other);
    assertThat(subscriber).isNotDone();
  }

  @Test
  void unreadAnswersCostOnlyTheirReceiverItsConnection() throws IOException {
    start();
    CompletableFuture<Status> subscriber = subscribe(connect(other));
    answerToSubscribers = "x".repeat(1 << 20);
    ManagedChannel channel = connect(greedy);
    for (int i = 0; i < 20; i++) {
      var _ = watch(channel);
    }
    await().atMost(SOON).until(() -> closedConnections.get() > 0);
    assertServed(other);
    assertThat(subscriber).isNotDone();
  }

  @Test
  void aFullPortClosesAConnectionOfTheCertificateThatHasTheMost() throws IOException {
    TlsFiles sameName = ca.issueAndOpen("read-only/client/other");
    port =
        new ApiPortLimiter(5, Long.MAX_VALUE, Duration.ofHours(1)).addTo(port, true, () -> false);
    start();
    CompletableFuture<Status> oldest = subscribe(connect(other));
    for (int i = 0; i < 8; i++) {
      var _ = connect(sameName);
    }
    await().atMost(SOON).until(() -> closedConnections.get() == 4);
    assertServed(other);
    assertThat(oldest).isNotDone();
  }

  @Test
  void strangersAtManyAddressesCloseNoConnectionOfACertificate() throws IOException {
    port =
        new ApiPortLimiter(5, Long.MAX_VALUE, Duration.ofHours(1)).addTo(port, true, () -> false);
    start();
    CompletableFuture<Status> oldest = subscribe(connect(other));
    var _ = connect(other);
    List<SocketChannel> strangers = new ArrayList<>();
    for (int i = 2; i < 6; i++) {
      SocketChannel stranger = SocketChannel.open().bind(new InetSocketAddress("127.0.0." + i, 0));
      open.add(stranger);
      stranger.connect(new InetSocketAddress(HOST, number));
      stranger.configureBlocking(false);
      strangers.add(stranger);
    }
    await()
        .atMost(SOON)
        .until(() -> {
          for (SocketChannel stranger : strangers) {
            if (stranger.read(ByteBuffer.allocate(64)) < 0) {
              return true;
            }
          }
          return false;
        });
    assertThat(oldest).isNotDone();
  }

  @Test
  void manyApplicationsMayShareAnAddressAndACertificate() throws IOException {
    start();
    for (int i = 0; i <= ConnectionLimit.MAX_PER_ADDRESS; i++) {
      assertServed(other);
    }
    assertThat(closedConnections).hasValue(0);
  }

  @Test
  void oneCertificateCannotTakeThePlacesOfAllSubscribers() throws IOException {
    port.maxConcurrentCallsPerConnection(Integer.MAX_VALUE); // saves hundreds of handshakes
    start();
    List<ManagedChannel> channels = List.of(connect(greedy), connect(greedy));
    List<Status> refused = new CopyOnWriteArrayList<>();
    for (int i = 0; i < TopologyPublisher.MAX_SUBSCRIBERS; i++) {
      var _ = watch(channels.get(i % 2)).thenAccept(refused::add);
    }
    await().atMost(SOON).until(() -> subscribers.get() + refused.size() == 6000);
    assertThat(subscribers).hasValue(5500);
    assertThat(subscribe(connect(other))).isNotDone();
  }

  @Test
  void aCertificateMayHaveOnlySoManyOpenRequests() throws IOException {
    start();
    TlsFiles reader = ca.issueAndOpen("read-only/operator/reader");
    assertLimit(reader, OperatorServiceGrpc.getStatusMethod(), 10);
    assertLimit(reader, OperatorServiceGrpc.getSwitchoverMethod(), 10);
  }

  /** gRPC keeps such a request unparsed. If it parsed it, the port's budget would not see it. */
  @Test
  void requestsWithoutAHalfCloseCostTheirSenderItsConnection() throws IOException {
    start();
    var large =
        WatchTopologyRequest.newBuilder()
            .setCluster("demo")
            .addSeen(TopologyPoint.newBuilder().setCluster("x".repeat(250_000)))
            .build();
    for (int i = 0; i < 3; i++) {
      ManagedChannel channel = connect(greedy);
      for (int j = 0; j < ApiPort.CALLS_PER_CONNECTION; j++) {
        var call =
            channel.newCall(asStream(TopologyServiceGrpc.getWatchMethod()), CallOptions.DEFAULT);
        var _ = startCall(call);
        call.sendMessage(large);
      }
    }
    await().atMost(SOON).until(() -> closedConnections.get() > 0);
    assertServed(other);
  }

  /** The health service keeps each name that is watched. */
  @Test
  void theOpenCallsOfACertificateShareALimitForTheirRequests() throws IOException {
    start();
    ManagedChannel channel = connect(greedy);
    List<CompletableFuture<Status>> ends = new ArrayList<>();
    for (int i = 0; i < 6; i++) {
      var call = channel.newCall(HealthGrpc.getWatchMethod(), CallOptions.DEFAULT);
      ends.add(startCall(call));
      call.sendMessage(HealthCheckRequest.newBuilder().setService("x".repeat(250_000) + i).build());
      call.halfClose();
    }
    await().atMost(SOON).until(() -> ends.stream().filter(CompletableFuture::isDone).count() >= 2);
    assertServed(other);
    assertThat(ends.stream().filter(CompletableFuture::isDone).map(CompletableFuture::join))
        .hasSize(2)
        .allMatch(end -> end.getCode() == Status.Code.RESOURCE_EXHAUSTED);
  }

  /** An agent's stream keeps its last complete report, whatever follows. */
  @Test
  void aSmallRequestDoesNotMakeUpForALargeOne() throws IOException {
    AtomicInteger received = new AtomicInteger();
    port.addService(
        ServerServiceDefinition.builder(AgentServiceGrpc.SERVICE_NAME)
            .addMethod(
                AgentServiceGrpc.getConnectMethod(),
                (call, _) -> {
                  call.request(2);
                  return new ServerCall.Listener<>() {
                    @Override
                    public void onMessage(AgentMessage message) {
                      received.incrementAndGet();
                    }
                  };
                })
            .build());
    start();
    ManagedChannel channel = connect(ca.issueAndOpen("agent/demo/n1"));
    AgentMessage large =
        AgentMessage.newBuilder().setHello(Hello.newBuilder().setNode("x".repeat(250_000))).build();
    List<CompletableFuture<Status>> ends = new ArrayList<>();
    for (int i = 1; i <= 5; i++) {
      var call = channel.newCall(AgentServiceGrpc.getConnectMethod(), CallOptions.DEFAULT);
      ends.add(startCall(call));
      call.sendMessage(large);
      call.sendMessage(AgentMessage.getDefaultInstance());
      int all = 2 * i;
      await().atMost(SOON).until(() -> received.get() == all || ends.getLast().isDone());
    }
    assertThat(ends)
        .map(CompletableFuture::isDone)
        .containsExactly(false, false, false, false, true);
  }

  @Test
  void theRequestsOfSubscribersDoNotCount() throws IOException {
    start();
    ManagedChannel channel = connect(other);
    var large = WatchTopologyRequest.newBuilder().setCluster("x".repeat(250_000)).build();
    for (int i = 1; i <= 6; i++) {
      var call = channel.newCall(TopologyServiceGrpc.getWatchMethod(), CallOptions.DEFAULT);
      var _ = startCall(call);
      call.sendMessage(large);
      call.halfClose();
      int expected = i;
      await().atMost(SOON).until(() -> subscribers.get() == expected);
    }
  }

  @Test
  void aCompressedRequestIsRefused() throws IOException {
    start();
    var topology = TopologyServiceGrpc.newBlockingStub(connect(other)).withCompression("gzip");
    assertThatThrownBy(() -> topology.get(GetTopologyRequest.getDefaultInstance()))
        .hasMessageStartingWith("UNIMPLEMENTED");
  }

  /** Otherwise gRPC would send a call and its request only with the half-close. */
  private static <Q, A> MethodDescriptor<Q, A> asStream(MethodDescriptor<Q, A> method) {
    return method.toBuilder().setType(MethodDescriptor.MethodType.BIDI_STREAMING).build();
  }

  private void assertLimit(TlsFiles caller, MethodDescriptor<?, ?> unary, int limit) {
    MethodDescriptor<?, ?> method = asStream(unary);
    List<ClientCall<?, ?>> calls = new ArrayList<>();
    List<CompletableFuture<Status>> ends = new ArrayList<>();
    List<ManagedChannel> channels = Stream.generate(() -> connect(caller)).limit(6).toList();
    for (int i = 0; i <= limit; i++) {
      calls.add(channels.get(i % channels.size()).newCall(method, CallOptions.DEFAULT));
      ends.add(startCall(calls.getLast()));
    }
    await().atMost(SOON).until(() -> ends.stream().anyMatch(CompletableFuture::isDone));
    assertServed(other);
    assertThat(ends.stream().filter(CompletableFuture::isDone).map(end -> end.join().getCode()))
        .containsExactly(Status.Code.RESOURCE_EXHAUSTED);

    calls.forEach(call -> call.cancel("enough", null));
    await()
        .atMost(SOON)
        .until(() -> {
          ClientCall<?, ?> call = channels.getFirst().newCall(method, CallOptions.DEFAULT);
          CompletableFuture<Status> end = startCall(call);
          call.halfClose();
          return end.join().getCode() != Status.Code.RESOURCE_EXHAUSTED;
        });
  }

  private void start() throws IOException {
    Server server = port.build().start();
    open.add(server::shutdownNow);
    number = server.getPort();
  }

  private ManagedChannel connect(TlsFiles caller) {
    ManagedChannel channel =
        NettyChannelBuilder.forAddress(
                new InetSocketAddress(HOST, number),
                ConnectionSecurity.createChannelCredentials(Optional.of(caller)))
            .flowControlWindow(1 << 16)
            .disableRetry()
            .build();
    open.add(channel::shutdownNow);
    await()
        .atMost(SOON)
        .pollInSameThread()
        .pollInterval(Duration.ofMillis(1))
        .until(() -> channel.getState(true) == ConnectivityState.READY);
    return channel;
  }

  private void assertServed(TlsFiles caller) {
    assertThat(
            TopologyServiceGrpc.newBlockingStub(connect(caller))
                .withDeadlineAfter(SOON.toSeconds(), TimeUnit.SECONDS)
                .get(GetTopologyRequest.getDefaultInstance())
                .getManager())
        .isEqualTo("m1");
  }

  private CompletableFuture<Status> subscribe(ManagedChannel channel) {
    int before = subscribers.get();
    CompletableFuture<Status> end = watch(channel);
    await().atMost(SOON).until(() -> subscribers.get() > before);
    return end;
  }

  /** Begins a subscription that reads nothing, and returns its end. */
  private static CompletableFuture<Status> watch(ManagedChannel channel) {
    var call = channel.newCall(TopologyServiceGrpc.getWatchMethod(), CallOptions.DEFAULT);
    CompletableFuture<Status> end = startCall(call);
    call.sendMessage(WatchTopologyRequest.getDefaultInstance());
    call.halfClose();
    return end;
  }

  private static <A> CompletableFuture<Status> startCall(ClientCall<?, A> call) {
    CompletableFuture<Status> end = new CompletableFuture<>();
    call.start(
        new ClientCall.Listener<A>() {
          @Override
          public void onClose(Status status, Metadata trailers) {
            end.complete(status);
          }
        },
        new Metadata());
    return end;
  }

  private SSLSocket connectWithoutGrpc() throws IOException {
    SSLSocketFactory tls =
        greedy.createSslContext(Set.of(CertificateRole.MANAGER)).getSocketFactory();
    SSLSocket socket = (SSLSocket) tls.createSocket(HOST, number);
    SSLParameters parameters = socket.getSSLParameters();
    parameters.setApplicationProtocols(new String[] {"h2"});
    socket.setSSLParameters(parameters);
    socket.getOutputStream().write("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n".getBytes(US_ASCII));
    return socket;
  }

  private static byte[] encodeHeaders() {
    ByteArrayOutputStream block = new ByteArrayOutputStream();
    Stream.of(
            List.of(":method", "POST"),
            List.of(":scheme", "https"),
            List.of(":path", "/" + TopologyServiceGrpc.getGetMethod().getFullMethodName()),
            List.of(":authority", "m1"),
            List.of("content-type", "application/grpc"),
            List.of("te", "trailers"))
        .forEach(header -> {
          block.write(0); // a literal name and value, each after its length
          for (String text : header) {
            block.write(text.length());
            block.writeBytes(text.getBytes(US_ASCII));
          }
        });
    return block.toByteArray();
  }

  private static void sendFrame(SSLSocket socket, int type, int flags, int stream, byte[] body)
      throws IOException {
    socket.getOutputStream().write(encodeFrame(type, flags, stream, body));
  }

  private static byte[] encodeFrame(int type, int flags, int stream, byte[] body) {
    return ByteBuffer.allocate(9 + body.length)
        .putInt((body.length << 8) | type)
        .put((byte) flags)
        .putInt(stream)
        .put(body)
        .array();
  }

  private final class Topology extends TopologyServiceGrpc.TopologyServiceImplBase {
    @Override
    public void get(GetTopologyRequest request, StreamObserver<GetTopologyResponse> answer) {
      answer.onNext(GetTopologyResponse.newBuilder().setManager("m1").build());
      answer.onCompleted();
    }

    @Override
    public void watch(WatchTopologyRequest request, StreamObserver<WatchTopologyResponse> answer) {
      if (!answerToSubscribers.isEmpty()) {
        answer.onNext(
            WatchTopologyResponse.newBuilder()
                .setHeartbeat(TopologyHeartbeat.newBuilder().setManager(answerToSubscribers))
                .build());
      }
      subscribers.incrementAndGet();
    }
  }
}
