package dev.primacy.manager;

import static java.nio.charset.StandardCharsets.US_ASCII;

import dev.primacy.api.v1.TopologyServiceGrpc;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2CodecUtil;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2Flags;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2FrameTypes;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/** Subscribes over plain HTTP/2, and shows the frames that a gRPC client would hide. */
final class Http2Caller implements AutoCloseable {

  record Frame(int type, int flags, int stream, int length) {
    boolean isData() {
      return type == Http2FrameTypes.DATA;
    }
  }

  private final Socket socket;
  private final DataInputStream in;

  /** Connects. The windows, in bytes, grow only with {@link #widen}. */
  Http2Caller(int port, int streamWindow, int connectionWindow) throws IOException {
    socket = new Socket(InetAddress.getLoopbackAddress(), port);
    socket.setSoTimeout(20_000);
    socket.setTcpNoDelay(true);
    in = new DataInputStream(socket.getInputStream());
    socket.getOutputStream().write("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n".getBytes(US_ASCII));
    ByteBuffer window = ByteBuffer.allocate(6).putChar(Http2CodecUtil.SETTINGS_INITIAL_WINDOW_SIZE);
    send(Http2FrameTypes.SETTINGS, 0, 0, window.putInt(streamWindow).array());
    int more = connectionWindow - Http2CodecUtil.DEFAULT_WINDOW_SIZE;
    if (more > 0) {
      widen(0, more);
    }
  }

  int localPort() {
    return socket.getLocalPort();
  }

  /** Begins a call that claims to be on stream {@code claimed}. */
  void watch(int stream, int claimed) throws IOException {
    String headers =
        header(":method", "POST")
            + header(":scheme", "http")
            + header(":authority", "manager")
            + header(":path", "/" + TopologyServiceGrpc.getWatchMethod().getFullMethodName())
            + header("content-type", "application/grpc")
            + header("te", "trailers")
            + header(DataFrameInterceptor.STREAM_ID.name(), Integer.toString(claimed));
    send(Http2FrameTypes.HEADERS, Http2Flags.END_HEADERS, stream, headers.getBytes(US_ASCII));
    send(Http2FrameTypes.DATA, Http2Flags.END_STREAM, stream, new byte[5]);
  }

  private static String header(String name, String value) {
    return "\0" + (char) name.length() + name + (char) value.length() + value;
  }

  void widen(int stream, int bytes) throws IOException {
    send(Http2FrameTypes.WINDOW_UPDATE, 0, stream, ByteBuffer.allocate(4).putInt(bytes).array());
  }

  void cancel(int stream) throws IOException {
    send(Http2FrameTypes.RST_STREAM, 0, stream, new byte[] {0, 0, 0, 8});
  }

  /** Sends a ping, and returns the frames that arrive before its answer. */
  List<Frame> ping() throws IOException {
    send(Http2FrameTypes.PING, 0, 0, new byte[8]);
    List<Frame> frames = new ArrayList<>();
    while (true) {
      int first = in.readInt();
      Frame frame = new Frame(first & 0xFF, in.readByte(), in.readInt(), first >>> 8);
      in.skipNBytes(frame.length());
      if (frame.type() == Http2FrameTypes.PING && frame.flags() == Http2Flags.ACK) {
        return frames;
      }
      frames.add(frame);
    }
  }

  private void send(int type, int flags, int stream, byte[] payload) throws IOException {
    ByteBuffer frame = ByteBuffer.allocate(Http2CodecUtil.FRAME_HEADER_LENGTH + payload.length);
    frame.putInt(payload.length << 8 | type).put((byte) flags).putInt(stream).put(payload);
    socket.getOutputStream().write(frame.array());
  }

  @Override
  public void close() throws IOException {
    socket.close();
  }
}
