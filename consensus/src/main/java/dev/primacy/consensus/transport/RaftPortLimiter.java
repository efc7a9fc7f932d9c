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
    // The type of the channel must match Ratis' event loop, which Ratis chooses by the same test.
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
      // Netty can close a connection only after it is registered with an event loop.
      context.channel().eventLoop().register(connection).addListener(ChannelFutureListener.CLOSE);
    }
  }

  /**
   * Closes a connection that sends too many bytes before its TLS handshake is complete. Netty keeps
   * up to 64 KiB of an unfinished TLS record in direct memory, which all ports share.
   */
  private static final class HandshakeLimit extends ChannelInboundHandlerAdapter {
    private long received;

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
      received += ((ByteBuf) message).readableBytes();
      // Pass the bytes on before the check, because calls may follow the handshake in the same
      // buffer.
      context.fireChannelRead(message);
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
