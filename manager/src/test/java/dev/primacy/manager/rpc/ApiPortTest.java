package dev.primacy.manager.rpc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.primacy.api.v1.AgentMessage;
import dev.primacy.api.v1.AgentServiceGrpc;
import dev.primacy.api.v1.ManagerMessage;
import dev.primacy.api.v1.TopologyHeartbeat;
import dev.primacy.api.v1.TopologyServiceGrpc;
import dev.primacy.api.v1.WatchTopologyRequest;
import dev.primacy.api.v1.WatchTopologyResponse;
import dev.primacy.ports.ConnectionLimit;
import io.grpc.Attributes;
import io.grpc.BindableService;
import io.grpc.ConnectivityState;
import io.grpc.ManagedChannel;
import io.grpc.Server;
import io.grpc.ServerTransportFilter;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.grpc.netty.shaded.io.netty.bootstrap.Bootstrap;
import io.grpc.netty.shaded.io.netty.channel.Channel;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import io.grpc.netty.shaded.io.netty.channel.ChannelInitializer;
import io.grpc.netty.shaded.io.netty.channel.EventLoopGroup;
import io.grpc.netty.shaded.io.netty.channel.MultiThreadIoEventLoopGroup;
import io.grpc.netty.shaded.io.netty.channel.SimpleChannelInboundHandler;
import io.grpc.netty.shaded.io.netty.channel.nio.NioIoHandler;
import io.grpc.netty.shaded.io.netty.channel.socket.nio.NioSocketChannel;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.DefaultHttp2PingFrame;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2Frame;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2FrameCodecBuilder;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2GoAwayFrame;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2PingFrame;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2SettingsFrame;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.logging.Level;
import java.util.logging.Logger;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** Tests the limits and the threads of a manager's real port. */
final class ApiPortTest {

  private static final Logger GRPC = Logger.getLogger("io.grpc");
  private static final Duration SOON = Duration.ofSeconds(30);
  private static final InetAddress HOST = InetAddress.getLoopbackAddress();
  private static final int MORE_THAN_A_SOCKET_HOLDS = 16 << 20;

  private final NettyServerBuilder port =
      ApiPort.createServerBuilder(new InetSocketAddress(HOST, 0), Optional.empty(), _ -> {});
  private final EventLoopGroup clientThread =
      new MultiThreadIoEventLoopGroup(1, NioIoHandler.newFactory());
  private final List<AutoCloseable> open = new ArrayList<>();
  private final Set<Thread> blocked = ConcurrentHashMap.newKeySet();
  private final CompletableFuture<Boolean> released = new CompletableFuture<>();
  private int number;

  @BeforeAll
  static void silenceGrpc() {
    GRPC.setLevel(Level.OFF); // it prints a stack trace for each call that is cut off
  }

  @AfterEach
  void stop() throws Exception {
    released.complete(true);
    for (AutoCloseable part : open.reversed()) {
      part.close();
    }
    var _ = clientThread.shutdownGracefully();
  }

  @Test
  void aCallerMayPingOnceASecond() throws IOException {
    start(port);
    assertThat(ping(4, Duration.ofSeconds(1))).succeedsWithin(SOON).isEqualTo("answered");
  }

  @Test
  void aCallerThatPingsMoreOftenIsDisconnected() throws IOException {
    start(port);
    assertThat(ping(100, Duration.ZERO)).succeedsWithin(SOON).isEqualTo("too_many_pings");
  }

  @Test
  void oneConnectionTooManyIsRefusedWithAReason() throws IOException {
    start(port.handshakeTimeout(1, TimeUnit.HOURS));
    for (int i = 0; i < ConnectionLimit.MAX_PER_ADDRESS; i++) {
      Socket admitted = connectSilently(1).getFirst();
      admitted.setSoTimeout((int) SOON.toMillis());
      assertThat(admitted.getInputStream().read()).as("the server's settings").isNotNegative();
    }

    assertRefused(connectSilently(1).getFirst());
  }

  @Test
  void subscribersThatOccupyAllTheirThreadsDelayNoAgent() throws IOException {
    CompletableFuture<Boolean> heard = new CompletableFuture<>();
    start(port.addService(topology(_ -> block())).addService(agents(() -> heard.complete(true))));
    ManagedChannel channel = connect();
    for (int i = 0; i < 10; i++) {
      watch(channel);
    }
    await().atMost(SOON).until(() -> blocked.size() >= ApiPort.THREADS);

    var _ = AgentServiceGrpc.newBlockingV2Stub(channel).connect();

    assertThat(heard).succeedsWithin(SOON);
    assertThat(blocked).hasSize(ApiPort.THREADS);
  }

  @Test
  void aCrowdIsRefusedAndTheSenderWaitsWhileTheNetworkThreadsAreBusy() throws IOException {
    start(port.addTransportFilter(onDisconnect(this::block)));
    Stream.generate(this::connect)
        .limit(ApiPort.THREADS)
        .toList()
        .forEach(ManagedChannel::shutdownNow);
    await().atMost(SOON).until(() -> blocked.size() == ApiPort.THREADS);

    CompletableFuture<Void> sender = CompletableFuture.runAsync(ApiPort::awaitNetworkThreads);
    Socket waiting = connectSilently(100).get(50);
    await()
        .atMost(SOON)
        .until(() -> {
          var _ = connectSilently(1);
          return waiting.getInputStream().available() > 0;
        });
    assertRefused(waiting);
    assertThat(sender).isNotDone();
    released.complete(true);

    assertThat(sender).succeedsWithin(SOON);
  }

  @Test
  void theConnectionOfAFrozenSubscriberIsClosedAlthoughItsSocketIsFull() throws IOException {
    WatchTopologyResponse huge =
        WatchTopologyResponse.newBuilder()
            .setHeartbeat(
                TopologyHeartbeat.newBuilder().setManager("x".repeat(MORE_THAN_A_SOCKET_HOLDS)))
            .build();
    CompletableFuture<Boolean> closed = new CompletableFuture<>();
    start(
        new ApiPortLimiter(10, Long.MAX_VALUE, Duration.ofSeconds(2))
            .addTo(port, false, () -> false)
            .addService(
                topology(answer -> {
                  clientThread.execute(this::block);
                  answer.onNext(huge);
                }))
            .addTransportFilter(onDisconnect(() -> closed.complete(true))));
    watch(connect());
    assertThat(closed).succeedsWithin(SOON);
  }

  private static void assertRefused(Socket caller) throws IOException {
    caller.setSoTimeout((int) SOON.toMillis());
    assertThat(caller.getInputStream())
        .asString(StandardCharsets.ISO_8859_1)
        .contains("more new connections than it can serve");
  }

  private void start(NettyServerBuilder builder) throws IOException {
    Server server = builder.build().start();
    open.add(server::shutdownNow);
    number = server.getPort();
  }

  private void block() {
    blocked.add(Thread.currentThread());
    released.join();
  }

  private ManagedChannel connect() {
    ManagedChannel channel =
        NettyChannelBuilder.forAddress(new InetSocketAddress(HOST, number))
            .usePlaintext()
            .eventLoopGroup(clientThread)
            .channelType(NioSocketChannel.class)
            .flowControlWindow(2 * MORE_THAN_A_SOCKET_HOLDS)
            .build();
    open.add(channel::shutdownNow);
    await().atMost(SOON).until(() -> channel.getState(true) == ConnectivityState.READY);
    return channel;
  }

  private List<Socket> connectSilently(int count) throws IOException {
    List<Socket> sockets = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      sockets.add(new Socket(HOST, number));
    }
    open.addAll(sockets);
    return sockets;
  }

  /** Returns "answered", or why the port hung up. gRPC's own client cannot ping this often. */
  private CompletableFuture<String> ping(int count, Duration pause) {
    CompletableFuture<String> result = new CompletableFuture<>();
    var pinger =
        new SimpleChannelInboundHandler<Http2Frame>() {
          private int sent;

          @Override
          protected void channelRead0(ChannelHandlerContext context, Http2Frame frame) {
            if (frame instanceof Http2GoAwayFrame end) {
              result.complete(end.content().toString(StandardCharsets.UTF_8));
            } else if (frame instanceof Http2PingFrame && sent == count) {
              result.complete("answered");
            } else if (frame instanceof Http2PingFrame || frame instanceof Http2SettingsFrame) {
              Runnable ping =
                  () -> {
                    var _ = context.writeAndFlush(new DefaultHttp2PingFrame(++sent));
                  };
              var _ =
                  context
                      .executor()
                      .schedule(ping, sent == 0 ? 0 : pause.toMillis(), TimeUnit.MILLISECONDS);
            }
          }
        };
    var _ =
        new Bootstrap()
            .group(clientThread)
            .channel(NioSocketChannel.class)
            .handler(
                new ChannelInitializer<Channel>() {
                  @Override
                  protected void initChannel(Channel channel) {
                    channel.pipeline().addLast(Http2FrameCodecBuilder.forClient().build(), pinger);
                  }
                })
            .connect(HOST, number)
            .syncUninterruptibly();
    return result;
  }

  private static void watch(ManagedChannel channel) {
    var _ =
        TopologyServiceGrpc.newBlockingStub(channel)
            .watch(WatchTopologyRequest.getDefaultInstance());
  }

  /** Runs a task on the network thread of each connection that ends. */
  private static ServerTransportFilter onDisconnect(Runnable task) {
    return new ServerTransportFilter() {
      @Override
      public void transportTerminated(Attributes transport) {
        task.run();
      }
    };
  }

  private static BindableService topology(Consumer<StreamObserver<WatchTopologyResponse>> onCall) {
    return new TopologyServiceGrpc.TopologyServiceImplBase() {
      @Override
      public void watch(
          WatchTopologyRequest request, StreamObserver<WatchTopologyResponse> answer) {
        onCall.accept(answer);
      }
    };
  }

  private static BindableService agents(Runnable onCall) {
    return new AgentServiceGrpc.AgentServiceImplBase() {
      @Override
      public StreamObserver<AgentMessage> connect(StreamObserver<ManagerMessage> orders) {
        onCall.run();
        return super.connect(orders);
      }
    };
  }
}
