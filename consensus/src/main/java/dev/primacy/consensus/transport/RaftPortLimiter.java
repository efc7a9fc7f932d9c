package dev.primacy.consensus.transport;

import dev.primacy.ports.ConnectionLimit;
import java.net.InetSocketAddress;
import org.apache.ratis.thirdparty.io.netty.channel.Channel;
import org.apache.ratis.thirdparty.io.netty.channel.ChannelFutureListener;
import org.apache.ratis.thirdparty.io.netty.channel.ChannelHandlerContext;
import org.apache.ratis.thirdparty.io.netty.channel.ChannelInboundHandlerAdapter;
import org.apache.ratis.thirdparty.io.netty.channel.ServerChannel;
import org.apache.ratis.thirdparty.io.netty.channel.epoll.Epoll;
import org.apache.ratis.thirdparty.io.netty.channel.epoll.EpollServerSocketChannel;
import org.apache.ratis.thirdparty.io.netty.channel.socket.nio.NioServerSocketChannel;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Refuses connections to the Raft port beyond a limit, before anything is read from them. The
 * managers' other port has the same limiter, but Ratis has its own copy of Netty.
 */
public final class RaftPortLimiter extends ChannelInboundHandlerAdapter {

  private static final Logger LOGGER = LoggerFactory.getLogger(RaftPortLimiter.class);

  private final ConnectionLimit limit = new ConnectionLimit("raft", LOGGER::warn);

  private RaftPortLimiter() {}

  public static ServerChannel createServerChannel() {
    // Ratis chooses its threads in the same way, and both must fit.
    ServerChannel listener =
        Epoll.isAvailable() ? new EpollServerSocketChannel() : new NioServerSocketChannel();
    listener.pipeline().addLast(new RaftPortLimiter());
    return listener;
  }

  @Override
  @SuppressWarnings("FutureReturnValueIgnored") // the listener cannot fail
  public void channelRead(ChannelHandlerContext context, Object accepted) {
    Channel connection = (Channel) accepted;
    if (connection.remoteAddress() instanceof InetSocketAddress caller && limit.tryAccept(caller)) {
      connection.closeFuture().addListener(_ -> limit.onClosed(caller));
      context.fireChannelRead(connection);
    } else {
      // Netty closes only a connection that has a thread.
      context.channel().eventLoop().register(connection).addListener(ChannelFutureListener.CLOSE);
    }
  }
}
