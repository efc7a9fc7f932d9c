package dev.primacy.manager;

import io.grpc.netty.shaded.io.netty.buffer.Unpooled;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import io.grpc.netty.shaded.io.netty.channel.ChannelOutboundBuffer;
import io.grpc.netty.shaded.io.netty.channel.nio.AbstractNioChannel.NioUnsafe;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslHandler;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.SocketChannel;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLEngineResult;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes to the socket of a Netty connection, past Netty's handlers and queues. If the connection
 * has TLS, it encrypts with the connection's own engine.
 *
 * <p>Only a task of the connection's thread may use it, and never a handler or a listener. While
 * Netty writes, it holds bytes that {@link #mayWrite} cannot see.
 */
final class SocketWriter {

  private static final Logger LOG = LoggerFactory.getLogger(SocketWriter.class);

  /** The most bytes of one write: enough for an HTTP/2 frame of 16 KiB and its header. */
  static final int LONGEST_WRITE = 20 * 1024;

  // Java's engine demands room for a whole TLS record of 16 KiB, however little it has to write.
  private static final ThreadLocal<ByteBuffer> ENCRYPTED =
      ThreadLocal.withInitial(() -> ByteBuffer.allocateDirect(2 * LONGEST_WRITE));

  private final SocketChannel socket;
  private final @Nullable SSLEngine tls;
  // Null if the connection had closed already.
  private final @Nullable ChannelOutboundBuffer unsent;
  // What is written here goes to the socket unchanged.
  private final ChannelHandlerContext afterTls;

  /**
   * @param context that of a handler; only TLS may lie between this handler and the socket
   */
  SocketWriter(ChannelHandlerContext context) {
    NioUnsafe connection = (NioUnsafe) context.channel().unsafe();
    socket = (SocketChannel) connection.ch();
    unsent = connection.outboundBuffer();
    SslHandler encryption = context.pipeline().get(SslHandler.class);
    tls = encryption == null ? null : encryption.engine();
    afterTls = encryption == null ? context : context.pipeline().context(encryption);
  }

  /** Whether Netty holds no bytes that a write would overtake, encrypted or not. */
  boolean mayWrite() {
    return unsent != null && unsent.totalPendingWriteBytes() == 0;
  }

  /**
   * Writes what {@link #mayWrite} allows. If the socket is full, Netty sends the rest later. If
   * anything fails, the connection is closed.
   */
  @SuppressWarnings("FutureReturnValueIgnored") // the listener cannot fail
  void write(ByteBuffer plain) {
    try {
      ByteBuffer bytes = tls == null ? plain : encrypt(tls, plain);
      socket.write(bytes);
      if (bytes.hasRemaining()) {
        afterTls
            .writeAndFlush(Unpooled.copiedBuffer(bytes))
            .addListener(rest -> {
              if (!rest.isSuccess()) {
                close(rest.cause());
              }
            });
      }
    } catch (IOException | RuntimeException | OutOfMemoryError e) {
      close(e);
    }
  }

  @SuppressWarnings("FutureReturnValueIgnored") // nothing is left to do if closing fails
  private void close(Throwable why) {
    boolean hasCallerGone = why instanceof IOException && !(why instanceof SSLException);
    if (!hasCallerGone) {
      LOG.error(
          "a subscriber could not be sent a message, and is disconnected so that it asks another"
              + " manager; no data is lost; if this repeats, restart this manager",
          why);
    }
    // Closing the channel would let gRPC send more bytes, and those cannot follow a lost one.
    afterTls.close();
  }

  private static ByteBuffer encrypt(SSLEngine tls, ByteBuffer plain) throws IOException {
    ByteBuffer encrypted = ENCRYPTED.get().clear();
    while (plain.hasRemaining()) {
      SSLEngineResult result = tls.wrap(plain, encrypted);
      if (result.getStatus() == SSLEngineResult.Status.CLOSED) {
        throw new ClosedChannelException();
      }
      if (result.bytesProduced() == 0) {
        throw new SSLException("cannot encrypt: " + result);
      }
    }
    return encrypted.flip();
  }
}
