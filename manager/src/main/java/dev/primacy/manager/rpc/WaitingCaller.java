package dev.primacy.manager.rpc;

import dev.primacy.api.ConnectionRefusal;
import dev.primacy.api.PriorityCaller;
import io.grpc.netty.shaded.io.netty.buffer.Unpooled;
import io.grpc.netty.shaded.io.netty.channel.Channel;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import io.grpc.netty.shaded.io.netty.channel.ChannelInboundHandlerAdapter;
import io.grpc.netty.shaded.io.netty.channel.socket.nio.NioSocketChannel;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.time.Duration;
import java.util.Arrays;

/** An accepted connection that Netty does not know yet, so that it costs little. */
final class WaitingCaller {

  // A ClientHello with a post-quantum key has about 1,700 bytes.
  private static final int MAX_FIRST_BYTES = 4096;

  private final SocketChannel socket;
  private final long acceptedAt = System.nanoTime();
  private byte[] firstBytes = {};

  WaitingCaller(SocketChannel socket) {
    this.socket = socket;
  }

  InetSocketAddress address() {
    return (InetSocketAddress) socket.socket().getRemoteSocketAddress();
  }

  boolean hasWaited(Duration time) {
    return System.nanoTime() - acceptedAt >= time.toNanos();
  }

  /** Reads what has arrived, and returns whether it asks for priority. Call it at most once. */
  boolean readPriority() {
    ByteBuffer received = ByteBuffer.allocate(MAX_FIRST_BYTES);
    try {
      socket.configureBlocking(false);
      socket.read(received);
    } catch (IOException _) {
      return false; // the caller has left
    }
    firstBytes = Arrays.copyOf(received.array(), received.position());
    return PriorityCaller.isNamedIn(firstBytes);
  }

  /** Returns the connection for Netty, which also gets the bytes that were read here. */
  Channel toChannel(Channel listener) {
    Channel connection = new NioSocketChannel(listener, socket);
    byte[] read = firstBytes;
    if (read.length > 0) {
      connection
          .pipeline()
          .addLast(
              new ChannelInboundHandlerAdapter() {
                @Override
                public void channelActive(ChannelHandlerContext first) {
                  first.fireChannelActive();
                  first.fireChannelRead(Unpooled.wrappedBuffer(read)).fireChannelReadComplete();
                  first.pipeline().remove(this);
                }
              });
    }
    return connection;
  }

  /** Says that the manager is too busy, and closes the connection. */
  void refuse(boolean hasTls) {
    try (socket) {
      socket.configureBlocking(false);
      socket.write(ConnectionRefusal.encode(hasTls));
    } catch (IOException _) {
      // The caller has left.
    }
  }

  void close() {
    try {
      socket.close();
    } catch (IOException _) {
      // The descriptor is released anyway.
    }
  }
}
