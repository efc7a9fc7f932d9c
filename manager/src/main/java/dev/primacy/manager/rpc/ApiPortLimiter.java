package dev.primacy.manager.rpc;

import dev.primacy.ports.ConnectionLimit;
import io.grpc.Attributes;
import io.grpc.Grpc;
import io.grpc.ServerTransportFilter;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.grpc.netty.shaded.io.netty.channel.Channel;
import io.grpc.netty.shaded.io.netty.channel.ChannelFutureListener;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandler;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import io.grpc.netty.shaded.io.netty.channel.ChannelInboundHandlerAdapter;
import io.grpc.netty.shaded.io.netty.channel.ServerChannel;
import io.grpc.netty.shaded.io.netty.channel.socket.nio.NioServerSocketChannel;
import io.grpc.netty.shaded.io.netty.handler.timeout.ReadTimeoutHandler;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Refuses connections to the {@code api} port beyond a limit, before anything is read from them,
 * and closes silent ones. gRPC has no setting for the number of connections.
 */
@ChannelHandler.Sharable
final class ApiPortLimiter extends ChannelInboundHandlerAdapter {

  private static final Logger LOGGER = LoggerFactory.getLogger(ApiPortLimiter.class);

  private final ConnectionLimit all;
  // A handshake needs more memory than a subscriber, and no certificate.
  private final ConnectionLimit handshakes = new ConnectionLimit("api", LOGGER::warn);
  private final Map<InetSocketAddress, Channel> inHandshake = new ConcurrentHashMap<>();
  private final Duration longestSilence;

  /**
   * @param subscribers the port has room for so many more connections that have ended their
   *     handshake
   */
  ApiPortLimiter(int subscribers, Duration longestSilence) {
    this.all = new ConnectionLimit("api", subscribers, LOGGER::warn);
    this.longestSilence = longestSilence;
  }

  NettyServerBuilder addTo(NettyServerBuilder server) {
    return server
        .channelFactory(this::createServerChannel)
        .addTransportFilter(
            new ServerTransportFilter() {
              @Override
              public Attributes transportReady(Attributes transport) {
                if (transport.get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR)
                        instanceof InetSocketAddress caller
                    && inHandshake.remove(caller) != null) {
                  handshakes.onClosed(caller);
                }
                return transport;
              }
            });
  }

  private ServerChannel createServerChannel() {
    ServerChannel listener = new NioServerSocketChannel();
    listener.pipeline().addLast(this);
    return listener;
  }

  @Override
  @SuppressWarnings("FutureReturnValueIgnored") // the listeners cannot fail
  public void channelRead(ChannelHandlerContext context, Object accepted) {
    Channel connection = (Channel) accepted;
    if (connection.remoteAddress() instanceof InetSocketAddress caller && tryAccept(caller)) {
      inHandshake.put(caller, connection);
      connection.closeFuture().addListener(_ -> onClosed(caller, connection));
      // gRPC closes a connection only after it has sent a last frame. If the caller is frozen and
      // its socket is full, that never happens.
      connection
          .pipeline()
          .addFirst(new ReadTimeoutHandler(longestSilence.toMillis(), TimeUnit.MILLISECONDS));
      context.fireChannelRead(connection);
    } else {
      // Netty closes only a connection that has a thread.
      context.channel().eventLoop().register(connection).addListener(ChannelFutureListener.CLOSE);
    }
  }

  private boolean tryAccept(InetSocketAddress caller) {
    if (inHandshake.containsKey(caller) || !handshakes.tryAccept(caller)) {
      return false;
    }
    if (!all.tryAccept(caller)) {
      handshakes.onClosed(caller);
      return false;
    }
    return true;
  }

  private void onClosed(InetSocketAddress caller, Channel connection) {
    if (inHandshake.remove(caller, connection)) {
      handshakes.onClosed(caller);
    }
    all.onClosed(caller);
  }
}
