package dev.primacy.manager;

import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2CodecUtil;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2Connection;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2Exception;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2FrameTypes;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2RemoteFlowController;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2Stream;
import java.nio.ByteBuffer;
import java.util.concurrent.ScheduledExecutorService;
import org.jspecify.annotations.Nullable;

/**
 * Writes HTTP/2 DATA frames (RFC 9113, section 6.1) of one stream straight to its socket, past the
 * queues of gRPC and of Netty. Only the connection's thread may write.
 */
final class DataFrameWriter {

  private static final ThreadLocal<ByteBuffer> FRAME =
      ThreadLocal.withInitial(() -> ByteBuffer.allocateDirect(SocketWriter.LONGEST_WRITE));

  private final ChannelHandlerContext context;
  private final SocketWriter socket;
  private final Http2Connection http2;
  private final Http2RemoteFlowController flowController;
  private final Http2Stream connectionStream;
  private final int streamId;
  private @Nullable Http2Stream stream;

  /**
   * @param context that of the connection's {@link Http2ConnectionHandler}
   */
  DataFrameWriter(ChannelHandlerContext context, SocketWriter socket, int streamId) {
    this.context = context;
    this.socket = socket;
    this.http2 = ((Http2ConnectionHandler) context.handler()).connection();
    this.flowController = http2.remote().flowController();
    this.connectionStream = http2.connectionStream();
    this.streamId = streamId;
  }

  /** Returns the thread that serves the connection. */
  ScheduledExecutorService thread() {
    return context.executor();
  }

  /**
   * Whether nothing waits for the socket, and HTTP/2 allows a frame with so many bytes now
   * (sections 4.2, 5.1, 6.9 and 8.1).
   */
  boolean mayWrite(int bytes) {
    if (stream == null) {
      stream = http2.stream(streamId); // not in the constructor: only this thread may look it up
    }
    return stream != null
        && socket.mayWrite() // Netty calls a stream open until its trailers or its reset have left
        && stream.isHeadersSent()
        && stream.state().localSideOpen()
        && bytes <= Http2CodecUtil.DEFAULT_MAX_FRAME_SIZE
        && bytes <= flowController.windowSize(stream)
        && bytes <= flowController.windowSize(connectionStream);
  }

  /** Writes a frame that {@link #mayWrite} allows. If that fails, the connection is closed. */
  void write(byte[] payload) {
    ByteBuffer frame = FRAME.get().clear(); // first, because it fails if the memory is used up
    frame.putInt(payload.length << 8 | Http2FrameTypes.DATA).put((byte) 0); // no flags
    frame.putInt(streamId).put(payload);
    try {
      flowController.incrementWindowSize(stream, -payload.length);
      flowController.incrementWindowSize(connectionStream, -payload.length);
    } catch (Http2Exception e) {
      throw new IllegalStateException("a window that shrinks cannot overflow", e);
    }
    socket.write(frame.flip());
  }
}
