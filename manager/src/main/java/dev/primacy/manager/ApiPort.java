package dev.primacy.manager;

import dev.primacy.api.ConnectionSecurity;
import dev.primacy.api.v1.OrderRecord;
import dev.primacy.core.cluster.Address;
import dev.primacy.tls.ConnectionLimit;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.grpc.netty.shaded.io.netty.channel.Channel;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import io.grpc.netty.shaded.io.netty.channel.ChannelInboundHandlerAdapter;
import io.grpc.netty.shaded.io.netty.channel.EventLoopGroup;
import io.grpc.netty.shaded.io.netty.channel.MultiThreadIoEventLoopGroup;
import io.grpc.netty.shaded.io.netty.channel.ServerChannel;
import io.grpc.netty.shaded.io.netty.channel.nio.NioIoHandler;
import io.grpc.netty.shaded.io.netty.channel.socket.nio.NioServerSocketChannel;
import java.net.InetSocketAddress;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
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

  private ApiPort() {}

  static NettyServerBuilder server(ManagerSettings settings, Consumer<OrderRecord> history) {
    Address address = settings.self().api();
    NettyServerBuilder builder =
        NettyServerBuilder.forAddress(
                new InetSocketAddress(address.host(), address.port()),
                ConnectionSecurity.ofManager(settings.tls()))
            .bossEventLoopGroup(ACCEPTORS)
            .workerEventLoopGroup(CONNECTIONS)
            .channelFactory(ApiPort::listener)
            .handshakeTimeout(HANDSHAKE_SECONDS, TimeUnit.SECONDS)
            .maxConnectionIdle(IDLE_MINUTES, TimeUnit.MINUTES)
            // Finds callers whose host is gone.
            .keepAliveTime(IDLE_MINUTES, TimeUnit.MINUTES)
            .maxInboundMessageSize(LONGEST_MESSAGE)
            .maxConcurrentCallsPerConnection(CALLS_PER_CONNECTION)
            .flowControlWindow(FLOW_CONTROL_WINDOW)
            .permitKeepAliveTime(1, TimeUnit.SECONDS)
            .permitKeepAliveWithoutCalls(true)
            // gRPC runs the last interceptor first.
            .intercept(new OrderLog(history))
            .intercept(new ControlCharacterFilter());
    return settings.tls().isPresent() ? builder.intercept(new CallerCheck()) : builder;
  }

  private static EventLoopGroup threads(String name, int count) {
    return new MultiThreadIoEventLoopGroup(
        count,
        Thread.ofPlatform().name(name + "-", 0).daemon().factory(),
        NioIoHandler.newFactory());
  }

  private static ServerChannel listener() {
    ServerChannel listener = new NioServerSocketChannel();
    listener.pipeline().addLast(new Limiter());
    return listener;
  }

  /** Sees each connection before anything is read from it or allocated for it. */
  private static final class Limiter extends ChannelInboundHandlerAdapter {

    private final ConnectionLimit limit = new ConnectionLimit("api", LOG::warn);

    @Override
    @SuppressWarnings("FutureReturnValueIgnored") // the listener cannot fail
    public void channelRead(ChannelHandlerContext context, Object accepted) {
      Channel connection = (Channel) accepted;
      if (connection.remoteAddress() instanceof InetSocketAddress caller && limit.accepts(caller)) {
        connection.closeFuture().addListener(_ -> limit.closed(caller));
        context.fireChannelRead(connection);
      } else {
        connection.unsafe().closeForcibly();
      }
    }
  }
}
