package dev.primacy.consensus.transport;

import dev.primacy.ports.ConnectionLimit;
import java.net.InetSocketAddress;
import org.apache.ratis.thirdparty.io.netty.buffer.ByteBuf;
import org.apache.ratis.thirdparty.io.netty.channel.Channel;
import org.apache.ratis.thirdparty.io.netty.channel.ChannelFutureListener;
import org.apache.ratis.thirdparty.io.netty.channel.ChannelHandlerContext;
import org.apache.ratis.thirdparty.io.netty.channel.ChannelInboundHandlerAdapter;
import org.apache.ratis.thirdparty.io.netty.channel.ServerChannel;
import org.apache.ratis.thirdparty.io.netty.channel.epoll.Epoll;
import org.apache.ratis.thirdparty.io.netty.channel.epoll.EpollServerSocketChannel;
import org.apache.ratis.thirdparty.io.netty.channel.socket.nio.NioServerSocketChannel;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.SslHandler;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Limits the connections to the Raft port, and the bytes of their handshakes. The managers' other
 * ports have their own limiters, because Ratis has its own copy of Netty.
 */
public final class RaftPortLimiter extends ChannelInboundHandlerAdapter {

  private static final Logger LOGGER = LoggerFactory.getLogger(RaftPortLimiter.class);

  private static final int MAX_HANDSHAKE_BYTES = 16 << 10;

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
      connection.pipeline().addFirst(new HandshakeLimit());
      context.fireChannelRead(connection);
    } else {
      // Netty closes only a connection that has a thread.
      context.channel().eventLoop().register(connection).addListener(ChannelFutureListener.CLOSE);
    }
  }

  /** Netty keeps up to 64 KiB of an unfinished TLS record, in the direct memory of all ports. */
  private static final class HandshakeLimit extends ChannelInboundHandlerAdapter {
    private long received;

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
      received += ((ByteBuf) message).readableBytes();
      context.fireChannelRead(message); // first, because calls may follow in the same buffer
      if (received > MAX_HANDSHAKE_BYTES) {
        SslHandler tls = context.pipeline().get(SslHandler.class);
        if (tls == null || tls.handshakeFuture().isSuccess()) {
          context.pipeline().remove(this);
        } else {
          var _ = context.close();
        }
      }
    }
  }
}
