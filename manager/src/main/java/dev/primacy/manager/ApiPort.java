package dev.primacy.manager;

import dev.primacy.api.ConnectionSecurity;
import dev.primacy.api.v1.AgentServiceGrpc;
import dev.primacy.api.v1.OrderRecord;
import dev.primacy.core.cluster.Address;
import dev.primacy.tls.ConnectionLimit;
import dev.primacy.tls.TlsFiles;
import io.grpc.Attributes;
import io.grpc.Context;
import io.grpc.Contexts;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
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
import io.grpc.netty.shaded.io.netty.util.concurrent.EventExecutor;
import java.net.InetSocketAddress;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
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

  // Of the whole process: a manager that waits for its group has a server of its own before.
  private static final EventLoopGroup ACCEPTORS = threads("api-accept", 1);
  private static final EventLoopGroup CONNECTIONS = threads("api", 2);
  private static final Context.Key<ScheduledExecutorService> THREAD_OF_CALL = Context.key("thread");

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
            .addTransportFilter(limiter.afterHandshake())
            .addTransportFilter(new ConnectionThread())
            .handshakeTimeout(HANDSHAKE_SECONDS, TimeUnit.SECONDS)
            .maxConnectionIdle(IDLE_MINUTES, TimeUnit.MINUTES)
            // Finds callers whose host is gone.
            .keepAliveTime(1, TimeUnit.MINUTES)
            .maxInboundMessageSize(LONGEST_MESSAGE)
            .maxConcurrentCallsPerConnection(CALLS_PER_CONNECTION)
            .flowControlWindow(FLOW_CONTROL_WINDOW)
            .permitKeepAliveTime(1, TimeUnit.SECONDS)
            .permitKeepAliveWithoutCalls(true)
            .callExecutor(ApiPort::executor)
            // gRPC runs the last interceptor first.
            .intercept(new ConnectionThread())
            .intercept(new OrderLog(history))
            .intercept(new ControlCharacterFilter());
    return tls.isPresent() ? builder.intercept(new CallerCheck()) : builder;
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
    return THREAD_OF_CALL.get();
  }

  /** Notes the thread of each connection, and passes it to the connection's calls. */
  private static final class ConnectionThread extends ServerTransportFilter
      implements ServerInterceptor {
    private static final Attributes.Key<EventExecutor> KEY = Attributes.Key.create("thread");

    @Override
    public Attributes transportReady(Attributes transport) {
      for (EventExecutor thread : CONNECTIONS) {
        if (thread.inEventLoop()) {
          return transport.toBuilder().set(KEY, thread).build();
        }
      }
      throw new IllegalStateException("gRPC prepares a connection on a thread of its own");
    }

    @Override
    public <Q, A> ServerCall.Listener<Q> interceptCall(
        ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
      Context context = Context.current().withValue(THREAD_OF_CALL, call.getAttributes().get(KEY));
      return Contexts.interceptCall(context, call, headers, next);
    }
  }

  private static EventLoopGroup threads(String name, int count) {
    return new MultiThreadIoEventLoopGroup(
        count,
        Thread.ofPlatform().name(name + "-", 0).daemon().factory(),
        NioIoHandler.newFactory());
  }

  private static ServerChannel listener(Limiter limiter) {
    ServerChannel listener = new NioServerSocketChannel();
    listener.pipeline().addLast(limiter);
    return listener;
  }

  /** Sees each connection before anything is read from it or allocated for it. */
  @ChannelHandler.Sharable
  private static final class Limiter extends ChannelInboundHandlerAdapter {
    private final ConnectionLimit all =
        new ConnectionLimit("api", TopologyPublisher.MOST_SUBSCRIBERS, LOG::warn);
    // A handshake needs more memory than a subscriber, and no certificate.
    private final ConnectionLimit handshakes = new ConnectionLimit("api", LOG::warn);
    private final Set<InetSocketAddress> strangers = ConcurrentHashMap.newKeySet();

    @Override
    @SuppressWarnings("FutureReturnValueIgnored") // the listener cannot fail
    public void channelRead(ChannelHandlerContext context, Object accepted) {
      Channel connection = (Channel) accepted;
      if (connection.remoteAddress() instanceof InetSocketAddress caller && accepts(caller)) {
        connection
            .closeFuture()
            .addListener(_ -> {
              handshakeEnded(caller);
              all.closed(caller);
            });
        context.fireChannelRead(connection);
      } else {
        connection.unsafe().closeForcibly();
      }
    }

    private boolean accepts(InetSocketAddress caller) {
      if (strangers.contains(caller) || !handshakes.accepts(caller)) {
        return false;
      }
      if (!all.accepts(caller)) {
        handshakes.closed(caller);
        return false;
      }
      return strangers.add(caller);
    }

    private void handshakeEnded(InetSocketAddress caller) {
      if (strangers.remove(caller)) {
        handshakes.closed(caller);
      }
    }

    ServerTransportFilter afterHandshake() {
      return new ServerTransportFilter() {
        @Override
        public Attributes transportReady(Attributes transport) {
          if (transport.get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR) instanceof InetSocketAddress caller) {
            handshakeEnded(caller);
          }
          return transport;
        }
      };
    }
  }
}
