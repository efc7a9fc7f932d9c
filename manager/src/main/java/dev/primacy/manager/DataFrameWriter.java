package dev.primacy.manager;

import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.channel.ChannelFuture;
import io.grpc.netty.shaded.io.netty.channel.ChannelFutureListener;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2CodecUtil;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2Connection;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2Exception;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2FrameTypes;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2RemoteFlowController;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2Stream;
import java.util.concurrent.ScheduledExecutorService;
import org.jspecify.annotations.Nullable;

/**
 * Writes HTTP/2 DATA frames (RFC 9113, section 6.1) of one stream straight to its connection, past
 * the queues of gRPC and of Netty's flow control. Only the connection's thread may write.
 */
final class DataFrameWriter {

  private final ChannelHandlerContext context;
  private final Http2Connection http2;
  private final Http2RemoteFlowController flowController;
  private final Http2Stream connectionStream;
  private final int streamId;
  private @Nullable Http2Stream stream;

  /**
   * @param context that of the connection's {@link Http2ConnectionHandler}; TLS comes after it
   */
  DataFrameWriter(ChannelHandlerContext context, int streamId) {
    this.context = context;
    this.http2 = ((Http2ConnectionHandler) context.handler()).connection();
    this.flowController = http2.remote().flowController();
    this.connectionStream = http2.connectionStream();
    this.streamId = streamId;
  }

  /** Returns the thread that serves the connection. */
  ScheduledExecutorService thread() {
    return context.executor();
  }

  /** Whether HTTP/2 allows a frame with so many bytes now (sections 4.2, 5.1, 6.9 and 8.1). */
  boolean mayWrite(int bytes) {
    if (stream == null) {
      stream = http2.stream(streamId); // not in the constructor: only this thread may look it up
    }
    return stream != null
        && stream.isHeadersSent()
        && !stream.isTrailersSent()
        && !stream.isResetSent()
        && stream.state().localSideOpen()
        && bytes <= Http2CodecUtil.DEFAULT_MAX_FRAME_SIZE
        && bytes <= flowController.windowSize(stream)
        && bytes <= flowController.windowSize(connectionStream);
  }

  /**
   * Writes a frame that {@link #mayWrite} allows. If that fails, the connection is closed.
   *
   * @return whether the socket has taken all of it; otherwise Netty holds the rest
   */
  @SuppressWarnings("FutureReturnValueIgnored") // the listener cannot fail
  boolean write(byte[] payload) {
    // First, because it fails if the memory is used up.
    ByteBuf frame = context.alloc().ioBuffer(Http2CodecUtil.FRAME_HEADER_LENGTH + payload.length);
    frame.writeMedium(payload.length).writeByte(Http2FrameTypes.DATA).writeByte(0); // no flags
    frame.writeInt(streamId).writeBytes(payload);
    try {
      flowController.incrementWindowSize(stream, -payload.length);
      flowController.incrementWindowSize(connectionStream, -payload.length);
    } catch (Http2Exception e) {
      throw new IllegalStateException("a window that shrinks cannot overflow", e);
    }
    ChannelFuture written = context.writeAndFlush(frame);
    if (written.isSuccess()) {
      return true;
    }
    written.addListener(ChannelFutureListener.CLOSE_ON_FAILURE);
    return false;
  }
}
