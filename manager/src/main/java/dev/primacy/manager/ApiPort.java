package dev.primacy.manager;

import dev.primacy.api.ConnectionSecurity;
import dev.primacy.api.v1.AgentServiceGrpc;
import dev.primacy.api.v1.OrderRecord;
import dev.primacy.core.cluster.Address;
import dev.primacy.tls.ConnectionLimit;
import dev.primacy.tls.TlsFiles;
import io.grpc.Attributes;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerTransportFilter;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.grpc.netty.shaded.io.netty.channel.Channel;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandler;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import io.grpc.netty.shaded.io.netty.channel.ChannelInboundHandlerAdapter;
import io.grpc.netty.shaded.io.netty.channel.EventLoopGroup;
import io.grpc.netty.shaded.io.netty.channel.MultiThreadIoEventLoopGroup;
import io.grpc.netty.shaded.io.netty.channel.ServerChannel;
import io.grpc.netty.shaded.io.netty.channel.nio.NioIoHandler;
import io.grpc.netty.shaded.io.netty.channel.socket.nio.NioServerSocketChannel;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2ConnectionHandler;
import java.net.InetSocketAddress;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Prepares the gRPC server of a manager's {@code api} port. Here are all limits on what its callers
 * may send. The server logs all orders. With TLS, it checks who calls.
 */
final class ApiPort {

  private static final Logger LOG = LoggerFactory.getLogger(ApiPort.class);

  private static final int LONGEST_MESSAGE = 256 * 1024;
  private static final int CALLS_PER_CONNECTION = 20;
  private static final int FLOW_CONTROL_WINDOW = 64 * 1024;
  private static final int HANDSHAKE_SECONDS = 5;
  private static final int IDLE_MINUTES = 10;
  private static final int CLOSING_MILLIS = 5000;

  // Of the whole process: a manager that waits for its group has a server of its own before.
  private static final EventLoopGroup ACCEPTORS = threads("api-accept", 1);
  private static final EventLoopGroup CONNECTIONS = threads("api", 2);

  private ApiPort() {}

  static NettyServerBuilder server(ManagerSettings settings, Consumer<OrderRecord> history) {
    Address address = settings.self().api();
    return server(new InetSocketAddress(address.host(), address.port()), settings.tls(), history);
  }

  static NettyServerBuilder server(
      InetSocketAddress address, Optional<TlsFiles> tls, Consumer<OrderRecord> history) {
    Limiter limiter = new Limiter();
    NettyServerBuilder builder =
        NettyServerBuilder.forAddress(address, ConnectionSecurity.ofManager(tls))
            .bossEventLoopGroup(ACCEPTORS)
            .workerEventLoopGroup(CONNECTIONS)
            .channelFactory(() -> listener(limiter))
            .addTransportFilter(limiter.afterHandshake(ApiPort::prepare))
            .handshakeTimeout(HANDSHAKE_SECONDS, TimeUnit.SECONDS)
            .maxConnectionIdle(IDLE_MINUTES, TimeUnit.MINUTES)
            // Finds callers whose host is gone.
            .keepAliveTime(1, TimeUnit.MINUTES)
            .maxInboundMessageSize(LONGEST_MESSAGE)
            .maxConcurrentCallsPerConnection(CALLS_PER_CONNECTION)
            .flowControlWindow(FLOW_CONTROL_WINDOW)
            // A client may answer each message with a ping. gRPC resets its count of pings only
            // when it sends data itself. With a limit, it would disconnect subscribers.
            .permitKeepAliveTime(0, TimeUnit.SECONDS)
            .permitKeepAliveWithoutCalls(true)
            .callExecutor(ApiPort::executor)
            // gRPC runs the last interceptor first.
            .intercept(new DataFrameInterceptor())
            .intercept(new RequestAudit(history))
            .intercept(new ControlCharacterFilter());
    return tls.isPresent() ? builder.intercept(new CallerCheck()) : builder;
  }

  private static Attributes prepare(ChannelHandlerContext http2, Attributes transport) {
    // gRPC closes a connection only after it has sent a last frame. If the caller is frozen and its
    // socket is full, that would never happen.
    ((Http2ConnectionHandler) http2.handler()).gracefulShutdownTimeoutMillis(CLOSING_MILLIS);
    return DataFrameInterceptor.prepare(http2, transport);
  }

  /**
   * An agent's messages are handled on the port's thread: none waits for more than a log line, and
   * waking another thread costs more than a report. Null selects the server's pool.
   */
  private static <Q, A> @Nullable Executor executor(ServerCall<Q, A> call, Metadata headers) {
    String service = call.getMethodDescriptor().getServiceName();
    return AgentServiceGrpc.SERVICE_NAME.equals(service) ? Runnable::run : null;
  }

  /** Returns the thread that serves the connection of the current call. */
  static ScheduledExecutorService threadOfCall() {
    return DataFrameInterceptor.ofCall().orElseThrow().thread();
  }

  private static EventLoopGroup threads(String name, int count) {
    return new MultiThreadIoEventLoopGroup(
        count,
        Thread.ofPlatform().name(name + "-", 0).daemon().factory(),
        NioIoHandler.newFactory());
  }

  private static ServerChannel listener(Limiter limiter) {
    ServerChannel listener = new NioServerSocketChannel();
    listener.pipeline().addLast(limiter, new HandshakePacer());
    return listener;
  }

  /** Sees each connection before anything is read from it or allocated for it. */
  @ChannelHandler.Sharable
  private static final class Limiter extends ChannelInboundHandlerAdapter {
    private final ConnectionLimit all =
        new ConnectionLimit("api", TopologyPublisher.MOST_SUBSCRIBERS, LOG::warn);
    // A handshake needs more memory than a subscriber, and no certificate.
    private final ConnectionLimit handshakes = new ConnectionLimit("api", LOG::warn);
    private final Map<InetSocketAddress, Channel> inHandshake = new ConcurrentHashMap<>();

    @Override
    @SuppressWarnings("FutureReturnValueIgnored") // the listener cannot fail
    public void channelRead(ChannelHandlerContext context, Object accepted) {
      Channel connection = (Channel) accepted;
      if (connection.remoteAddress() instanceof InetSocketAddress caller && accepts(caller)) {
        inHandshake.put(caller, connection);
        connection
            .closeFuture()
            .addListener(_ -> {
              handshakeEnded(caller, connection);
              all.closed(caller);
            });
        context.fireChannelRead(connection);
      } else {
        connection.unsafe().closeForcibly();
      }
    }

    private boolean accepts(InetSocketAddress caller) {
      if (inHandshake.containsKey(caller) || !handshakes.accepts(caller)) {
        return false;
      }
      if (!all.accepts(caller)) {
        handshakes.closed(caller);
        return false;
      }
      return true;
    }

    private void handshakeEnded(InetSocketAddress caller, Channel connection) {
      if (inHandshake.remove(caller, connection)) {
        handshakes.closed(caller);
      }
    }

    /**
     * @param prepare gets the context of the connection's HTTP/2 handler, and returns its
     *     attributes
     */
    ServerTransportFilter afterHandshake(
        BiFunction<ChannelHandlerContext, Attributes, Attributes> prepare) {
      return new ServerTransportFilter() {
        @Override
        public Attributes transportReady(Attributes transport) {
          if (!(transport.get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR)
              instanceof InetSocketAddress caller)) {
            return transport;
          }
          // If this connection has closed, the entry is missing, or that of a newer connection. A
          // newer one on this thread has no handler yet, because the thread is still here.
          Optional<ChannelHandlerContext> http2 =
              Optional.ofNullable(inHandshake.get(caller))
                  .map(connection -> connection.pipeline().context(Http2ConnectionHandler.class))
                  .filter(context -> context.executor().inEventLoop());
          http2.ifPresent(context -> handshakeEnded(caller, context.channel()));
          return http2.map(context -> prepare.apply(context, transport)).orElse(transport);
        }
      };
    }
  }
}
