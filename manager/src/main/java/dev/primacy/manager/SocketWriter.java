package dev.primacy.manager;

import io.grpc.netty.shaded.io.netty.buffer.Unpooled;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import io.grpc.netty.shaded.io.netty.channel.ChannelOutboundBuffer;
import io.grpc.netty.shaded.io.netty.channel.nio.AbstractNioChannel.NioUnsafe;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslHandler;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLEngineResult;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;

/**
 * Writes to the socket of a Netty connection, past Netty's handlers and queues. If the connection
 * has TLS, it encrypts with the connection's own engine. Only the connection's thread may use it.
 */
final class SocketWriter {

  /** The most bytes of one write. */
  static final int LONGEST_WRITE = 20 * 1024;

  // Java's engine demands room for a whole TLS record of 16 KiB, however little it has to write.
  private static final ThreadLocal<ByteBuffer> ENCRYPTED =
      ThreadLocal.withInitial(() -> ByteBuffer.allocateDirect(2 * LONGEST_WRITE));

  private final SocketChannel socket;
  private final @Nullable SSLEngine tls;
  // Null if the connection had closed already. It also counts what waits to be encrypted.
  private final @Nullable ChannelOutboundBuffer unsent;
  // What is written here goes to the socket unchanged.
  private final ChannelHandlerContext afterTls;

  /**
   * @param context that of a handler after which nothing but TLS changes the bytes
   */
  SocketWriter(ChannelHandlerContext context) {
    NioUnsafe connection = (NioUnsafe) context.channel().unsafe();
    socket = (SocketChannel) connection.ch();
    unsent = connection.outboundBuffer();
    SslHandler encryption = context.pipeline().get(SslHandler.class);
    tls = encryption == null ? null : encryption.engine();
    afterTls = encryption == null ? context : context.pipeline().context(encryption);
  }

  /** Whether Netty holds no bytes that a write would overtake. */
  boolean mayWrite() {
    return unsent != null && unsent.totalPendingWriteBytes() == 0;
  }

  /**
   * Writes what {@link #mayWrite} allows. If the socket is full, Netty sends the rest later. If
   * anything fails, the connection is closed, because its next bytes would make no sense.
   */
  @SuppressWarnings("FutureReturnValueIgnored") // neither closing nor the listener can fail
  void write(ByteBuffer plain) {
    boolean isTaken = false;
    try {
      ByteBuffer bytes = tls == null ? plain : encrypt(tls, plain);
      socket.write(bytes);
      if (bytes.hasRemaining()) {
        afterTls
            .writeAndFlush(Unpooled.copiedBuffer(bytes))
            .addListener(rest -> {
              if (!rest.isSuccess()) {
                afterTls.close();
              }
            });
      }
      isTaken = true;
    } catch (IOException _) {
      // The caller has gone. Closing tells gRPC.
    } finally {
      if (!isTaken) {
        afterTls.close();
      }
    }
  }

  private static ByteBuffer encrypt(SSLEngine tls, ByteBuffer plain) throws SSLException {
    ByteBuffer encrypted = ENCRYPTED.get().clear();
    while (plain.hasRemaining()) {
      SSLEngineResult result = tls.wrap(plain, encrypted);
      if (result.getStatus() != SSLEngineResult.Status.OK || result.bytesProduced() == 0) {
        throw new SSLException("cannot encrypt: " + result);
      }
    }
    return encrypted.flip();
  }
}
