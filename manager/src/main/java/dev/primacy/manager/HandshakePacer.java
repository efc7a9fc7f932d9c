package dev.primacy.manager;

import io.grpc.netty.shaded.io.netty.channel.Channel;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import io.grpc.netty.shaded.io.netty.channel.ChannelInboundHandlerAdapter;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.TimeUnit;

/**
 * Gives accepted connections to the port's threads one at a time. In between, the threads serve the
 * connections that they have already. Only the thread that accepts connections uses this.
 *
 * <p>When a manager is lost, thousands of subscribers connect to the others, often during a
 * failover. All their handshakes at once would delay agents and connected subscribers for seconds.
 */
final class HandshakePacer extends ChannelInboundHandlerAdapter {

  // The newest comes first, because a caller that has waited long has probably given up. The port's
  // limit of handshakes also limits this queue.
  private final Deque<Channel> waiting = new ArrayDeque<>();
  private boolean isStarting;

  @Override
  public void channelRead(ChannelHandlerContext listener, Object accepted) {
    waiting.push((Channel) accepted);
    startNext(listener);
  }

  private void startNext(ChannelHandlerContext listener) {
    if (isStarting || waiting.isEmpty()) {
      return;
    }
    Channel connection = waiting.pop();
    listener.fireChannelRead(connection); // gives the connection a thread
    // Netty reads its sockets before a scheduled task. Nothing here waits for the caller, so a
    // silent one cannot hold up the others.
    Runnable report = () -> listener.executor().execute(() -> started(listener));
    var _ = connection.eventLoop().schedule(report, 0, TimeUnit.NANOSECONDS);
    isStarting = true;
  }

  private void started(ChannelHandlerContext listener) {
    isStarting = false;
    startNext(listener);
  }

  /** Netty calls this when the port has closed. */
  @Override
  public void handlerRemoved(ChannelHandlerContext listener) {
    waiting.forEach(connection -> connection.unsafe().closeForcibly());
    waiting.clear();
  }
}
